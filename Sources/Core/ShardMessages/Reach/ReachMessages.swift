import AnswerRules
import Coding
import HashRing
import Values

/// The id of a private lease: a lease for work on senders, ties or a group, which only a vouched client gets.
package struct PrivateLeaseID: Hashable, Sendable, PackedRecord, CustomStringConvertible {
    package let dataset: DatasetID
    package let shard: ShardID
    /// Random, and not negative.
    package let number: Int64

    package init(dataset: DatasetID, shard: ShardID, number: Int64) {
        self.dataset = dataset
        self.shard = shard
        self.number = number
    }

    /// Accepts only the exact ``description``.
    package init?(_ text: String) {
        let parts: [Substring] = text.split(separator: "-")
        guard parts.count == 3, let dataset = Int(parts[0]).flatMap(DatasetID.init(columnValue:)),
            let shard = UInt16(parts[1]).flatMap(ShardID.init(rawValue:)), let number = Int64(parts[2], radix: 16)
        else { return nil }
        self.init(dataset: dataset, shard: shard, number: number)
        guard description == text else { return nil }
    }

    package var description: String { "\(dataset.rawValue)-\(shard.rawValue)-\(String(number, radix: 16))" }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(dataset: coder.next(\.dataset), shard: coder.next(\.shard), number: coder.next(\.number))
    }
}

package struct PrivateLeaseRecord: Hashable, Sendable, NumberedRecord {
    /// The raw values are stored: never renumber them.
    package enum Kind: UInt8, Sendable, CodedByProxy {
        /// Look the senders up.
        case senders = 1
        case ties = 2
        /// Find the ids of the groups' owners, and the titles.
        case source = 3
        /// Read the groups.
        case members = 4
    }

    package let id: PrivateLeaseID
    package let kind: Kind
    package let deadline: Timestamp
    package var senders: [String] = []
    package var accounts: [AccountID] = []
    /// Those accounts whose verdict does not tell whether they accept messages from accounts that they follow.
    package var unknownSettings: [AccountID] = []
    /// More than one from state version 10 on.
    package var groups: [AccountGroup.Kind] = []
    /// When the senders were last looked up. What a volunteer has learnt about block lists before then is outdated.
    package var freshSince: Timestamp?

    package init(
        id: PrivateLeaseID, kind: Kind, deadline: Timestamp, senders: [String] = [], accounts: [AccountID] = [],
        unknownSettings: [AccountID] = [], group: AccountGroup.Kind? = nil, freshSince: Timestamp? = nil
    ) {
        self.id = id
        self.kind = kind
        self.deadline = deadline
        self.senders = senders
        self.accounts = accounts
        self.unknownSettings = unknownSettings
        groups = group.map { [$0] } ?? []
        self.freshSince = freshSince
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var lease = try Self(
            id: coder.field(1, \.id), kind: coder.field(2, \.kind), deadline: coder.field(3, \.deadline),
            senders: coder.repeated(4, \.senders), accounts: coder.rows(5, \.accounts),
            unknownSettings: coder.rows(6, \.unknownSettings), group: coder.field(7, \.groups.first),
            freshSince: coder.field(8, \.freshSince))
        lease.groups += try coder.rows(9) { Array($0.groups.dropFirst()) }
        return lease
    }
}

/// The report that ends a private lease. Work that it does not mention is handed out again.
package struct PrivateReport: Hashable, Sendable, NumberedRecord {
    package struct AccountTies: Hashable, Sendable, PackedRecord {
        package let account: AccountID
        /// `nil` if the platform has failed for this account.
        package let ties: Ties?

        package init(account: AccountID, ties: Ties?) {
            self.account = account
            self.ties = ties
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(account: coder.next(\.account), ties: coder.next(\.ties))
        }
    }

    /// The results for the senders, in the lease's order.
    package var senders: [FoundSender] = []
    package var ties: [AccountTies] = []
    /// A lone group with the id of its owner, and how its reading has ended.
    package var group: AccountGroup.Kind?
    package var ending: DatasetGroup.Ending?
    package var fault: String = ""
    /// The members that the reading has left out because they have opted out. From state version 10 on.
    package var optedOut: Int?
    /// Takes the place of `group`, `ending` and `fault` if the lease has several groups. From state version 10 on.
    package var groups: [DatasetGroup.Finding] = []

    package init() {}

    /// What was found about each group of the lease.
    var findings: [DatasetGroup.Finding] {
        groups.isEmpty ? [DatasetGroup.Finding(kind: group, ending: ending, fault: fault)] : groups
    }

    fileprivate var stateVersion: UInt32 {
        optedOut == nil && groups.isEmpty ? group?.stateVersion ?? StateVersion.reach : StateVersion.contacts
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var report = Self()
        report.senders = try coder.rows(1, \.senders)
        report.ties = try coder.rows(2, \.ties)
        report.group = try coder.field(3, \.group)
        report.ending = try coder.field(4, \.ending)
        report.fault = try coder.field(5, \.fault)
        report.optedOut = try coder.field(6, \.optedOut)
        report.groups = try coder.repeated(7, \.groups)
        return report
    }
}

/// A command about senders, ties, groups or notes. Each is idempotent.
package enum ReachCommand: Hashable, Sendable, Coded {
    // For every shard
    /// Grants a private lease, if the shard has such work and the client is vouched for.
    ///
    /// - Parameter allGroups: whether the client can read several groups, and a post's audience.
    case lease(ClientID, allGroups: Bool = false)
    case report(PrivateLeaseID, ClientID, PrivateReport)
    /// Notes that a reading of the dataset's group has shown these users. The answer has those that are in the dataset.
    ///
    /// - Parameter group: the key of the source that has listed them, if the dataset has several.
    case seeMembers(DatasetID, ClientID, reading: Timestamp, uids: [Int64], group: Int? = nil)
    /// Adds rows for new members. `uids` has each row's user, or 0 if the node has found none.
    case addMembers(DatasetID, ClientID, reading: Timestamp, [DatasetRow], uids: [Int64], group: Int? = nil)
    /// Stores the contacts of an upload beside their rows.
    case file(DatasetID, [Filed<Int>])

    // For the catalog
    /// Renews the lease on a group, and reserves row numbers for `newRows` new rows.
    case continueReading(PrivateLeaseID, ClientID, newRows: Int)
    /// Changes the note about an account. A value that is `nil` stays unchanged.
    case note(DatasetName, AccountID, contacted: Bool?, text: String?)
    /// Takes the place of `note` from state version 10 on.
    case edit(DatasetName, AccountID, NoteEdit)
    /// Removes the mark `doNotContact`.
    case unmark(AccountID)

    package var stateVersion: UInt32 {
        switch self {
        case .continueReading, .note: StateVersion.reach
        case .lease(_, let allGroups): allGroups ? StateVersion.contacts : StateVersion.reach
        case .seeMembers(_, _, _, _, let group), .addMembers(_, _, _, _, _, let group):
            group == nil ? StateVersion.reach : StateVersion.contacts
        case .report(_, _, let report): report.stateVersion
        case .file, .edit, .unmark: StateVersion.contacts
        }
    }

    private enum Tag: UInt8, CaseTag {
        case lease = 1, report = 2, seeMembers = 3, addMembers = 4, continueReading = 5, note = 6
        case file = 7, edit = 8, unmark = 9, leaseWithAllGroups = 10, seeMembersOfGroup = 11, addMembersOfGroup = 12
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .lease(let client, let allGroups): writer.put(allGroups ? Tag.leaseWithAllGroups : Tag.lease, client)
        case .report(let lease, let client, let report): writer.put(Tag.report, lease, client, Counted(report))
        case .seeMembers(let id, let client, let reading, let uids, let group):
            writer.put(group == nil ? Tag.seeMembers : Tag.seeMembersOfGroup, id, client, reading, uids)
            if let group { writer.put(group) }
        case .addMembers(let id, let client, let reading, let rows, let uids, let group):
            writer.put(group == nil ? Tag.addMembers : Tag.addMembersOfGroup, id, client, reading, rows, uids)
            if let group { writer.put(group) }
        case .continueReading(let lease, let client, let rows): writer.put(Tag.continueReading, lease, client, rows)
        case .note(let name, let account, let contacted, let text): writer.put(Tag.note, name, account, contacted, text)
        case .file(let id, let contacts): writer.put(Tag.file, id, contacts)
        case .edit(let name, let account, let edit): writer.put(Tag.edit, name, account, Counted(edit))
        case .unmark(let account): writer.put(Tag.unmark, account)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        let tag: Tag = try reader.take(Tag.self)
        switch tag {
        case .lease, .leaseWithAllGroups: self = try .lease(reader.take(), allGroups: tag != .lease)
        case .report: self = try .report(reader.take(), reader.take(), reader.take(Counted<PrivateReport>.self).value)
        case .seeMembers, .seeMembersOfGroup:
            self = try .seeMembers(
                reader.take(), reader.take(), reading: reader.take(), uids: reader.take(),
                group: tag == .seeMembers ? nil : .some(reader.take(Int.self)))
        case .addMembers, .addMembersOfGroup:
            self = try .addMembers(
                reader.take(), reader.take(), reading: reader.take(), reader.take(), uids: reader.take(),
                group: tag == .addMembers ? nil : .some(reader.take(Int.self)))
        case .continueReading: self = try .continueReading(reader.take(), reader.take(), newRows: reader.take())
        case .note: self = try .note(reader.take(), reader.take(), contacted: reader.take(), text: reader.take())
        case .file: self = try .file(reader.take(), reader.take())
        case .edit: self = try .edit(reader.take(), reader.take(), reader.take(Counted<NoteEdit>.self).value)
        case .unmark: self = try .unmark(reader.take())
        }
    }
}

package enum ReachQuery: Hashable, Sendable, Coded {
    /// Whether a request for a private lease would get one.
    case offer(ClientID, allGroups: Bool = false)
    case activity([DatasetID])
    /// Which of these users are in the dataset.
    case members(DatasetID, uids: [Int64])
    /// Asks the catalog for the accounts' notes. A large answer may cover only the first accounts.
    case notes(DatasetName, [AccountID])

    private enum Tag: UInt8, CaseTag { case offer = 1, activity = 2, members = 3, notes = 4, offerWithAllGroups = 5 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .offer(let client, let allGroups): writer.put(allGroups ? Tag.offerWithAllGroups : Tag.offer, client)
        case .activity(let ids): writer.put(Tag.activity, ids)
        case .members(let id, let uids): writer.put(Tag.members, id, uids)
        case .notes(let name, let accounts): writer.put(Tag.notes, name, accounts)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .offer: self = try .offer(reader.take())
        case .offerWithAllGroups: self = try .offer(reader.take(), allGroups: true)
        case .activity: self = try .activity(reader.take())
        case .members: self = try .members(reader.take(), uids: reader.take())
        case .notes: self = try .notes(reader.take(), reader.take())
        }
    }
}

/// What a shard offers to a client that asks for a private lease. The raw values are sent: never renumber them.
package enum PrivateOffer: UInt8, Sendable, CodedByProxy {
    case notVouched = 0
    /// No dataset has senders or a group, so the other shards need not be asked.
    case neverAny = 1
    case nothingNow = 2
    case work = 3
}

/// The progress of a dataset's private leases, in one shard or in all.
package struct PrivateActivity: Hashable, Sendable, PackedRecord {
    /// The time of the last private lease or report.
    package var lastAt: Timestamp?
    /// Whether a volunteer is reading the dataset's group.
    package var isReadingGroup: Bool = false
    /// Whether any task for ties is unfinished. The dataset's counts cannot tell, because they leave out aliases.
    package var hasOpenTies: Bool = false
    /// The oldest version of the terms that has been applied to all rows.
    package var appliedTerms: Int = .max

    package init() {}

    package mutating func add(_ other: PrivateActivity) {
        lastAt = [lastAt, other.lastAt].compactMap(\.self).max()
        isReadingGroup = isReadingGroup || other.isReadingGroup
        hasOpenTies = hasOpenTies || other.hasOpenTies
        appliedTerms = min(appliedTerms, other.appliedTerms)
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var activity = Self()
        activity.lastAt = try coder.next(\.lastAt)
        activity.isReadingGroup = try coder.next(\.isReadingGroup)
        activity.hasOpenTies = try coder.next(\.hasOpenTies)
        activity.appliedTerms = try coder.next(\.appliedTerms)
        return activity
    }
}

/// The answer to a ``ReachCommand`` or a ``ReachQuery``. Only what applies is set.
package struct ReachAnswer: Hashable, Sendable, NumberedRecord {
    package var offer: PrivateOffer = .notVouched
    package var lease: PrivateLeaseRecord?
    /// When the group's current reading began, and the first row number that was reserved for new members.
    package var reading = Timestamp(milliseconds: 0)
    package var firstRow: Int = 0
    /// The keys of the sources that are being read, if there are several.
    package var groupKeys: [Int] = []
    package var members: [Int64] = []
    /// `activities` and `notes` are in the order of the query's datasets or accounts.
    package var activities: [PrivateActivity] = []
    package var notes: [RowNote] = []
    /// The account after an `edit`.
    package var contact: Contact?

    package init(
        offer: PrivateOffer = .notVouched, lease: PrivateLeaseRecord? = nil,
        reading: Timestamp = Timestamp(milliseconds: 0), firstRow: Int = 0, members: [Int64] = [],
        activities: [PrivateActivity] = [], notes: [RowNote] = []
    ) {
        self.offer = offer
        self.lease = lease
        self.reading = reading
        self.firstRow = firstRow
        self.members = members
        self.activities = activities
        self.notes = notes
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var answer = try Self(
            offer: coder.field(1, \.offer), lease: coder.field(2, \.lease), reading: coder.field(3, \.reading),
            firstRow: coder.field(4, \.firstRow), members: coder.rows(5, \.members),
            activities: coder.rows(6, \.activities), notes: coder.rows(7, \.notes))
        answer.contact = try coder.field(8, \.contact)
        answer.groupKeys = try coder.rows(9, \.groupKeys)
        return answer
    }
}
