import Coding
import Values

/// A query for what deleting an account would erase from one shard.
///
/// Other queries leave out what does not count or has no name. These leave out nothing.
package enum PersonalDataQuery: Hashable, Sendable, Coded {
    /// Asks the key's shard about its user and its known answers.
    case user(ScreenName)
    /// Asks the key's shard for its user's rows in datasets.
    case rows(of: ScreenName, Page)
    /// Asks the key's shard for the entries of its user's lists.
    case listEntries(of: ScreenName, Page)
    /// Asks every shard for the list entries that stand for the account.
    case listEntriesNaming(AccountLabels, Page)
    /// Asks the catalog which datasets name the account outside their rows.
    case roles(of: AccountLabels)

    private enum Tag: UInt8, CaseTag { case user = 1, rows = 2, listEntries = 3, listEntriesNaming = 4, roles = 5 }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .user(let key): writer.put(Tag.user, key)
        case .rows(let key, let page): writer.put(Tag.rows, key, Counted(page))
        case .listEntries(let key, let page): writer.put(Tag.listEntries, key, Counted(page))
        case .listEntriesNaming(let labels, let page): writer.put(Tag.listEntriesNaming, labels, Counted(page))
        case .roles(let labels): writer.put(Tag.roles, labels)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .user: self = try .user(reader.take())
        case .rows: self = try .rows(of: reader.take(), reader.take(Counted<Page>.self).value)
        case .listEntries: self = try .listEntries(of: reader.take(), reader.take(Counted<Page>.self).value)
        case .listEntriesNaming: self = try .listEntriesNaming(reader.take(), reader.take(Counted<Page>.self).value)
        case .roles: self = try .roles(of: reader.take())
        }
    }
}

/// The names and the id under which a deletion finds an account.
package struct AccountLabels: Hashable, Sendable, PackedRecord {
    package let names: [ScreenName]
    package let account: AccountID?

    package init(names: [ScreenName], account: AccountID?) {
        self.names = names
        self.account = account
    }

    /// The id as `id:ID`, and then the names.
    package var all: [ScreenName] { (account.map { [ScreenName(id: $0)] } ?? []) + names }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(names: coder.next(\.names), account: coder.next(\.account))
    }
}

/// The answer to a ``PersonalDataQuery``. Only what applies is set.
package struct PersonalDataResult: Hashable, Sendable, PackedRecord {
    package var isUser: Bool = false
    /// All names that the user has had.
    package var names: [ScreenName] = []
    /// As ``AnsweredRow/profile``, but also if no table shows it.
    package var profile: String = ""
    package var knownAnswers: [StoredKnownAnswer] = []
    package var rows: [RowPlace] = []
    package var listEntries: [StoredListEntry] = []
    package var roles: [DatasetRole] = []
    /// The cursor of the next page of rows or list entries.
    package var next: [UInt8]?

    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var result = Self()
        result.isUser = try coder.next(\.isUser)
        result.names = try coder.next(\.names)
        result.profile = try coder.next(\.profile)
        result.knownAnswers = try coder.next(\.knownAnswers)
        result.rows = try coder.next(\.rows)
        result.listEntries = try coder.next(\.listEntries)
        result.roles = try coder.next(\.roles)
        result.next = try coder.next(\.next)
        return result
    }
}

/// A known answer, with what the clients that were shown it have reported.
package struct StoredKnownAnswer: Hashable, Sendable, PackedRecord {
    package let service: ServiceName
    package let answer: KnownAnswer
    package let reports: [EventRecord]

    package init(service: ServiceName, answer: KnownAnswer, reports: [EventRecord]) {
        self.service = service
        self.answer = answer
        self.reports = reports
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(service: coder.next(\.service), answer: coder.next(\.answer), reports: coder.next(\.reports))
    }
}

package struct RowPlace: Hashable, Sendable, PackedRecord {
    package let dataset: DatasetID
    package let number: Int

    package init(dataset: DatasetID, number: Int) {
        self.dataset = dataset
        self.number = number
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(dataset: coder.next(\.dataset), number: coder.next(\.number))
    }
}

/// One account in the lists that one service has read of one owner.
package struct StoredListEntry: Hashable, Sendable, PackedRecord {
    package let service: ServiceName
    package let owner: Mention
    /// The entry's last name, and its id.
    package let listed: Mention
    /// All names that these lists have given it.
    package let names: [ScreenName]
    /// Empty if no list that has the entry counts, such as one that still needs confirmation.
    package let relations: [Relation]

    package init(service: ServiceName, owner: Mention, listed: Mention, names: [ScreenName], relations: [Relation]) {
        self.service = service
        self.owner = owner
        self.listed = listed
        self.names = names
        self.relations = relations
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            service: coder.next(\.service), owner: coder.next(\.owner), listed: coder.next(\.listed),
            names: coder.next(\.names), relations: coder.next(\.relations))
    }
}

/// A way in which a dataset names an account outside its rows.
package struct DatasetRole: Hashable, Sendable, PackedRecord {
    package enum Kind: String, Hashable, Sendable, CaseIterable, CodedByPosition {
        case sender, groupOwner, title
    }

    package let dataset: DatasetName
    package let kind: Kind
    /// The sender's name, the group's address, or the title.
    package let text: String

    package init(dataset: DatasetName, kind: Kind, text: String) {
        self.dataset = dataset
        self.kind = kind
        self.text = text
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(dataset: coder.next(\.dataset), kind: coder.next(\.kind), text: coder.next(\.text))
    }
}
