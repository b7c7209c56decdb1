import Coding
import Values

/// A question about ticks, notes and marks.
package enum ContactQuery: Hashable, Sendable, Coded {
    /// How much of a ``Contact`` is read, and when.
    package struct Options: Hashable, Sendable, PackedRecord {
        /// Whether the notes of other datasets are wanted.
        package let withHistory: Bool
        /// Whether the contacts that other shards have handed over must arrive first.
        package let waitsForFiles: Bool

        package init(withHistory: Bool, waitsForFiles: Bool) {
            self.withHistory = withHistory
            self.waitsForFiles = waitsForFiles
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(withHistory: coder.next(\.withHistory), waitsForFiles: coder.next(\.waitsForFiles))
        }
    }

    /// A user that probably has this id.
    package struct Candidate: Hashable, Sendable, PackedRecord {
        package let user: UserAddress
        package let account: AccountID

        package init(user: UserAddress, account: AccountID) {
            self.user = user
            self.account = account
        }

        package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(user: coder.next(\.user), account: coder.next(\.account))
        }
    }

    // For the catalog
    /// The accounts as a dataset sees them. Without one, all notes are those of other datasets. A large answer may cover
    /// only the first accounts.
    case contacts([AccountID], in: DatasetName?, Options)
    /// The marks whose numbers are lower, newest first.
    case marks(before: Int, limit: Int)
    /// The accounts whose contacts have changed since a ``ContactChanges/version``.
    case changes(after: Int)

    // For every shard
    case tallies([DatasetID])
    /// How each dataset counts these accounts.
    case standings(of: [Candidate], in: [DatasetID])

    var needs: Needs {
        if case .contacts(_, _, let options) = self { Needs(pendingEvents: options.waitsForFiles) } else { Needs() }
    }

    private enum Tag: UInt8, CaseTag { case contacts = 1, marks = 2, changes = 3, tallies = 4, standings = 5 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .contacts(let accounts, let name, let options): writer.put(Tag.contacts, accounts, name, options)
        case .marks(let number, let limit): writer.put(Tag.marks, number, limit)
        case .changes(let version): writer.put(Tag.changes, version)
        case .tallies(let ids): writer.put(Tag.tallies, ids)
        case .standings(let candidates, let ids): writer.put(Tag.standings, candidates, ids)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .contacts: self = try .contacts(reader.take(), in: reader.take(), reader.take())
        case .marks: self = try .marks(before: reader.take(), limit: reader.take())
        case .changes: self = try .changes(after: reader.take())
        case .tallies: self = try .tallies(reader.take())
        case .standings: self = try .standings(of: reader.take(), in: reader.take())
        }
    }
}

/// The answer to the ``ContactQuery`` of the same name. Lists are in the order of the query.
package enum ContactResult: Hashable, Sendable, Coded {
    case contacts([Contact])
    case marks([ContactMark])
    case changes(ContactChanges)
    case tallies([DatasetTally])
    case standings([DatasetProgress])

    private enum Tag: UInt8, CaseTag { case contacts = 1, marks = 2, changes = 3, tallies = 4, standings = 5 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .contacts(let contacts): writer.put(Tag.contacts, contacts.map(Counted.init))
        case .marks(let marks): writer.put(Tag.marks, marks)
        case .changes(let changes): writer.put(Tag.changes, changes)
        case .tallies(let tallies): writer.put(Tag.tallies, tallies.map(Counted.init))
        case .standings(let standings): writer.put(Tag.standings, standings)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .contacts: self = try .contacts(reader.take([Counted<Contact>].self).map(\.value))
        case .marks: self = try .marks(reader.take())
        case .changes: self = try .changes(reader.take())
        case .tallies: self = try .tallies(reader.take([Counted<DatasetTally>].self).map(\.value))
        case .standings: self = try .standings(reader.take())
        }
    }
}

/// What a copy of an answer table needs to bring its ticks, notes and marks up to date.
package struct ContactChanges: Hashable, Sendable, PackedRecord {
    /// Rises with every change in the cluster.
    package let version: Int
    /// `nil` if too many accounts have changed, or it is no longer known which.
    package let accounts: [AccountID]?

    package init(version: Int, accounts: [AccountID]?) {
        self.version = version
        self.accounts = accounts
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(version: coder.next(\.version), accounts: coder.next(\.accounts))
    }
}

/// The counts of a dataset that came with state version 10, in one shard or in all.
package struct DatasetTally: Hashable, Sendable, NumberedRecord {
    package var ticks: Int = 0
    /// The notes that have a text.
    package var texts: Int = 0
    /// The accounts that the last reading of the group has added, and those that it has flagged `left`.
    package var joined: Int = 0
    package var left: Int = 0
    /// The marks whose rows have no id yet. Unlike the others, they would be erased with the dataset.
    package var waitingMarks: Int = 0

    package init() {}

    package mutating func count(_ note: RowNote, times: Int = 1) {
        if note.contactedAt != nil { ticks += times }
        if !note.text.isEmpty { texts += times }
    }

    package mutating func add(_ other: DatasetTally) {
        ticks += other.ticks
        texts += other.texts
        joined += other.joined
        left += other.left
        waitingMarks += other.waitingMarks
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var tally = Self()
        tally.ticks = try coder.field(1, \.ticks)
        tally.texts = try coder.field(2, \.texts)
        tally.joined = try coder.field(3, \.joined)
        tally.left = try coder.field(4, \.left)
        tally.waitingMarks = try coder.field(5, \.waitingMarks)
        return tally
    }
}
