import CheckClient

/// How much of a group was read.
package struct GroupReport: Encodable, Sendable {
    package let title: String
    package let members: Int
    /// Members that are left out because they have opted out.
    package let hidden: Int
    /// The platform's count, which includes accounts that are gone.
    package let expected: Int?
    let isCutShort: Bool
    /// Whether `--limit`, or the cost that was agreed to, has stopped the reading.
    let isAtLimit: Bool
    /// Why the platform has given no further page.
    private var refusal: String?
    /// The failure that has stopped the reading, such as used-up credit. The next run continues from there.
    let interruption: String?
    /// On Bluesky, the group's address with the id of its owner.
    package let address: String?

    init(_ progress: GroupProgress, interruptedBy failure: PlatformFailure? = nil) {
        title = String(progress.group.title.unicodeScalars.prefix(Self.titleLength))
        expected = progress.group.size
        address = progress.group.address
        members = progress.members
        hidden = progress.hidden
        isCutShort = progress.isCutShort
        isAtLimit = progress.ending == nil && failure == nil
        interruption = progress.ending == nil ? failure?.description : nil
        if case .refused(let reason) = progress.ending { refusal = reason }
    }

    /// In code points. Even at four bytes each, the title fits into a dataset's title.
    private static let titleLength: Int = 50

    package var facts: [(name: String, value: String)] {
        [("group", title), ("members", (["\(members) read"] + omissions).joined(separator: ", "))]
    }

    /// The members that have no row.
    var omissions: [String] {
        let gone: Int = (expected ?? 0) - members - hidden
        let notes: [String?] = [
            hidden > 0 ? "\(hidden) hidden because they have opted out" : nil,
            gone > 0 && fault == nil ? "\(gone) more are counted but not listed, probably gone or blocked" : nil,
        ]
        return notes.compactMap(\.self)
    }

    /// Why the table lacks members, and what to do; `nil` if the group is complete.
    package var fault: String? {
        let read: String = "\(members + hidden)\(expected.map { " of about \($0)" } ?? "") members"
        if let interruption {
            return "the group is not whole after \(read): \(interruption); the same command reads the next ones"
        }
        if isAtLimit {
            return "the group is not whole: --limit is reached after \(read); the same command reads the next ones"
        }
        if let refusal { return "the group is cut short after \(read): \(refusal)" }
        guard isCutShort else { return nil }
        return
            "the group is cut short: the platform gave \(read); the others may be gone, or come if you try again in a minute"
    }

    /// Why a complete group gives no rows.
    var reasonForNoRows: String {
        hidden > 0
            ? "the group has no member that can be shown: all its \(hidden) members have opted out"
            : "the group has no members"
    }
}
