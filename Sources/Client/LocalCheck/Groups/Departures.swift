import AnswerRules
import ShardMessages
import Tables
import Values

import struct Values.AccountGroup

/// What a reading of groups says about the rows of their earlier answer table.
struct Departures: Sendable {
    private struct Group: Sendable {
        let kind: AccountGroup.Kind
        let isWhole: Bool
        /// The owner's position among the senders. The check then reads these ties anyway.
        let sender: Int?
        /// For another owner: the missing accounts that are members by their ties, or whose ties could not be read.
        var unconfirmed: [AccountID: GroupMembership.OwnerTies] = [:]
    }

    private let platform: Platform
    private var groups: [Group] = []
    private let titles: GroupTitles
    /// Whether the table was made from a group, and not from a list that may always have had others.
    private let isGroupTable: Bool
    let readAt: Timestamp

    /// - Parameter missing: for each group, the accounts on Bluesky that may have left it.
    init(
        after report: GroupReport, on platform: Platform, isGroupTable: Bool, readAt: Timestamp, missing: [[AccountID]],
        senders: Senders?, asking asked: CheckSenders
    ) async throws {
        self.platform = platform
        self.isGroupTable = isGroupTable
        self.readAt = readAt
        titles = report.titles
        for (part, missing) in zip(report.parts, missing) {
            let kind: AccountGroup.Kind = part.kind
            var group = Group(
                kind: kind, isWhole: part.fault == nil, sender: senders?.position(ofOwnerOf: kind, on: platform))
            if group.isWhole, group.sender == nil, let owner = kind.ownerOfFollows, !missing.isEmpty {
                group.unconfirmed = Dictionary(missing.map { ($0, .notRead) }) { first, _ in first }
                try await asked.readTies(of: missing, with: owner) { account, ties in
                    group.unconfirmed[account] = ties.isMember(of: kind, ownerAt: 0) ? .member : nil
                }
            }
            groups.append(group)
        }
    }

    /// Whether only a check can decide the row's membership.
    func mayHaveLeft(_ row: InputRow) -> Bool { membership(of: row, presence: .notChecked, ties: nil) == nil }

    /// The row's membership after the reading; `nil` if it cannot be decided.
    ///
    /// - Parameter ties: the account's ties with the senders.
    func membership(of row: InputRow, presence: GroupMembership.Presence, ties: Ties?) -> GroupMembership? {
        guard !row.isNewcomer else { return GroupMembership(isNew: true) }
        // The date still tells who has left if the owner has deleted the flags.
        let dated: Set<AnswerFlag> = CellDate(row.table.lasting.leftAt) == .unreadable ? [] : [.left]
        return GroupMembership(flags: row.table.earlierFlags.union(dated))
            .after(evidence(about: row, presence: presence, ties: ties))
    }

    func isMember(_ row: InputRow, ties: Ties?) -> Bool {
        evidence(about: row, presence: .notChecked, ties: ties).showsMember
    }

    /// The row's cell in the column `groups`.
    ///
    /// - Parameter showsProfile: ties count only then. They outlast an account, and must not tell of one that has opted out.
    func groups(of row: InputRow, ties: Ties?, showsProfile: Bool) -> String {
        let named: Set<Int> = titles.positions(in: row.table.lasting.groups)
        let standings: [GroupMembership.Standing] = standings(of: row, ties: ties, countsTies: showsProfile)
        return titles.cell { standings[$0].isNamed(wasNamed: named.contains($0)) }
    }

    private func evidence(about row: InputRow, presence: GroupMembership.Presence, ties: Ties?)
        -> GroupMembership.Evidence
    {
        let isOnPlatform: Bool = row.table.user?.screenName.platform == platform
        // The row's earlier tie is overwritten now, so no later reading could tell that it has ended. On X, ties cost
        // money, and are not read only for this.
        let tiesDecide: Bool = groups.allSatisfy { $0.sender != nil } && (platform == .bluesky || ties != nil)
        return GroupMembership.Evidence(
            in: standings(of: row, ties: ties, tiesDecide: tiesDecide), presence: presence,
            isTypedIn: row.table.isTypedIn || !row.table.wasFound || !isOnPlatform)
    }

    /// - Parameter tiesDecide: whether a row with an earlier tie counts as missing even from a reading that was cut short.
    private func standings(of row: InputRow, ties: Ties?, countsTies: Bool = true, tiesDecide: Bool = false)
        -> [GroupMembership.Standing]
    {
        let countsTies: Bool = countsTies && row.table.user?.screenName.platform == platform
        return groups.enumerated().map { position, group in
            let ownerTies: GroupMembership.OwnerTies? =
                group.sender.map { GroupMembership.OwnerTies(ties, of: group.kind, ownerAt: $0) }
                ?? row.table.user?.accountID.flatMap { group.unconfirmed[$0] }
            let tie: AnswerColumn = if case .followers = group.kind { .followsYou } else { .youFollow }
            let isMissing: Bool = group.isWhole || tiesDecide && row.table.earlierCell(tie)?.isEmpty == false
            return GroupMembership.Standing(
                listing: row.member?.isListed(in: position) == true ? .listed : isMissing ? .missing : .notReached,
                ownerTies: countsTies ? ownerTies ?? .unavailable : .unavailable,
                wasStranger: group.sender != nil
                    && row.table.earlierCell(tie).map { $0 == Reach.word(for: false) } ?? !isGroupTable)
        }
    }
}
