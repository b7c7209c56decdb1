import AnswerRules
import CheckClient
import CommandIO
import ShardMessages
import Values

/// How much of a group was read, or of several groups together.
package struct GroupReport: Encodable, Sendable {
    package private(set) var title: String
    /// Each account counts once.
    package private(set) var members: Int
    /// Members that are left out because they have opted out.
    package private(set) var hidden: Int
    /// The platform's count, which includes accounts that are gone.
    package private(set) var expected: Int?
    private(set) var isCutShort: Bool
    /// Whether `--limit`, or the cost that was agreed to, has stopped the reading.
    private(set) var isAtLimit: Bool
    /// Why the platform has given no further page.
    private var refusal: String?
    /// The failure that has stopped the reading, such as used-up credit. The next run continues from there.
    private(set) var interruption: String?
    /// On Bluesky, the (first) group's address with the id of its owner.
    package let address: String?
    /// The (first) group, on Bluesky with the id of its owner.
    let kind: AccountGroup.Kind
    /// `nil` for one group.
    private var groups: [GroupReport]?
    private(set) var titles = GroupTitles([])

    private enum CodingKeys: CodingKey {
        case title, members, hidden, expected, isCutShort, isAtLimit, refusal, interruption, address, groups
    }

    /// In code points. Even at four bytes each, the title fits into a dataset's title.
    private static let titleLength: Int = 50

    /// - Parameter progress: `nil` if the group was not even found.
    init(_ group: AccountGroup, _ progress: GroupProgress?, title: String, interruptedBy failure: PlatformFailure?) {
        kind = (progress?.group.address.flatMap(AccountGroup.init(address:)) ?? group).kind
        self.title = title
        expected = progress?.group.size
        address = progress?.group.address
        members = progress?.members ?? 0
        hidden = progress?.hidden ?? 0
        isCutShort = progress?.isCutShort ?? false
        isAtLimit = progress?.ending == nil && failure == nil
        interruption = progress?.ending == nil ? failure?.description : nil
        if case .refused(let reason) = progress?.ending { refusal = reason }
    }

    /// - Parameter entries: the different accounts in all groups, also those that have opted out.
    init(of parts: [GroupReport], titles: GroupTitles, members: Int, entries: Int) {
        self = parts[0]
        self.titles = titles
        let more: String = parts.count > 1 ? " and \(Wording.count(parts.count - 1, "more group"))" : ""
        title = String(title.unicodeScalars.prefix(Self.titleLength - more.count)) + more
        guard parts.count > 1 else { return }
        groups = parts
        self.members = members
        hidden = max(0, entries - members)
        expected = nil
        refusal = nil
        isCutShort = parts.contains(where: \.isCutShort)
        isAtLimit = parts.contains(where: \.isAtLimit)
        interruption = parts.compactMap(\.interruption).first
    }

    /// The report of each group, in order.
    package var parts: [GroupReport] { groups ?? [self] }

    package var facts: [(name: String, value: String)] {
        let read: String = (["\(members) read"] + omissions).joined(separator: ", ")
        return [("group", summaryTitle), ("members", read)]
    }

    /// The title, or that of each group with its members.
    var summaryTitle: String { groups?.map { "\($0.title) (\($0.members))" }.joined(separator: "; ") ?? title }

    /// The members that have no row.
    var omissions: [String] {
        let gone: Int = (expected ?? 0) - members - hidden
        let notes: [String?] = [
            hidden > 0 ? "\(hidden) not listed because they hide from logged-out viewers" : nil,
            gone > 0 && fault == nil ? "\(gone) more are counted but not listed, probably \(reasonsForGap)" : nil,
        ]
        return notes.compactMap(\.self)
    }

    private var reasonsForGap: String {
        switch kind {
        case .pack, .shortLink: "gone or blocked, or they have opted out of this pack"
        case .followers, .followings, .list, .likes, .reposts: "gone or blocked"
        }
    }

    /// Why the table lacks members, and what to do; `nil` if every group is complete.
    package var fault: String? {
        guard let groups else { return fault(of: "the group") }
        let faults: [String] = groups.compactMap { $0.fault(of: "the group \"\($0.title)\"") }
        return faults.isEmpty ? nil : faults.joined(separator: "; ")
    }

    private func fault(of group: String) -> String? {
        let read: String = "\(members + hidden)\(expected.map { " of about \($0)" } ?? "") members"
        if let interruption {
            return "\(group) is not whole after \(read): \(interruption); the same command reads the next ones"
        }
        if isAtLimit {
            return "\(group) is not whole: --limit is reached after \(read); the same command reads the next ones"
        }
        if let refusal { return "\(group) is cut short after \(read): \(refusal)" }
        guard isCutShort else { return nil }
        return
            "\(group) is cut short: the platform gave \(read); the others may be gone, or come if you try again in a minute"
    }

    /// The error for `--except` if the platform has listed far fewer members than it counts, even in a small group.
    var largeGap: String? {
        let listed: Int = members + hidden
        guard let expected, listed == 0 ? expected > 1 : listed * 2 < expected && expected - listed >= 5 else {
            return nil
        }
        return "the platform gave only \(listed) of about \(expected) members; try again in a minute, or if the "
            + "others are gone, save the group with check -o FILE, and give --except FILE"
    }

    /// Why complete groups give no rows.
    var reasonForNoRows: String {
        let (have, their): (String, String) = groups == nil ? ("the group has", "its") : ("the groups have", "their")
        return hidden > 0
            ? "\(have) no member that can be shown: all \(their) \(hidden) members have opted out"
            : "\(have) no members"
    }
}
