import ShardMessages
import Tables

import struct Values.AccountGroup

/// What a reading of a group says about the rows of its earlier answer table that it lacks.
struct Departures: Sendable {
    private let group: AccountGroup
    private let isWhole: Bool
    /// Whether the table was made from a group, and not from a list that may always have had others.
    private let isGroupTable: Bool
    /// The owner's position among the senders. The check then reads these ties anyway.
    private let sender: Int?
    /// For another owner: the missing accounts that are members by their ties, or whose ties could not be read.
    private var unconfirmed: [AccountID: GroupMembership.OwnerTies] = [:]
    private var hasReadTies: Bool = false
    let readAt: Timestamp

    /// - Parameter missing: the accounts on Bluesky that the reading lacks.
    init(
        from group: AccountGroup, isWhole: Bool, isGroupTable: Bool, readAt: Timestamp, missing: [AccountID],
        senders: Senders?,
        asking platform: CheckSenders
    ) async throws {
        self.group = group
        self.isWhole = isWhole
        self.isGroupTable = isGroupTable
        self.readAt = readAt
        sender = senders?.position(ofOwnerOf: group.kind, on: group.platform)
        guard isWhole, sender == nil, group.platform == .bluesky, let owner = group.kind.ownerOfFollows,
            !missing.isEmpty
        else { return }
        var unconfirmed = Dictionary(missing.map { ($0, GroupMembership.OwnerTies.notRead) }) { first, _ in first }
        try await platform.readTies(of: missing, with: owner) { account, ties in
            unconfirmed[account] = ties.isMember(of: group.kind, ownerAt: 0) ? .member : nil
        }
        self.unconfirmed = unconfirmed
        hasReadTies = true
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

    private func evidence(about row: InputRow, presence: GroupMembership.Presence, ties: Ties?)
        -> GroupMembership.Evidence
    {
        let ownerTies: GroupMembership.OwnerTies =
            sender.map { GroupMembership.OwnerTies(ties, of: group.kind, ownerAt: $0) }
            ?? row.table.user?.accountID.flatMap { unconfirmed[$0] } ?? (hasReadTies ? .stranger : .unavailable)
        let isOnPlatform: Bool = row.table.user?.screenName.platform == group.platform
        let tie: AnswerColumn = if case .followers = group.kind { .followsYou } else { .youFollow }
        return GroupMembership.Evidence(
            listing: row.member != nil ? .listed : isWhole ? .missing : .notReached, presence: presence,
            ownerTies: isOnPlatform ? ownerTies : .unavailable,
            isTypedIn: row.table.isTypedIn || !row.table.wasFound || !isOnPlatform,
            wasStranger: sender != nil
                && row.table.earlierCell(tie).map { $0 == Reach.word(for: false) } ?? !isGroupTable)
    }
}
