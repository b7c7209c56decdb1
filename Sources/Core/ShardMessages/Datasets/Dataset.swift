import Coding
import HashRing
import Values

/// One upload of a dataset. A replacement has a new id, and no id is used twice.
package struct DatasetID: Hashable, Comparable, Sendable, CodedByProxy {
    /// The shard that keeps the names and descriptions of all datasets.
    package static let catalog: ShardID = ShardID(index: 0)

    package let rawValue: Int

    package init(rawValue: Int) { self.rawValue = rawValue }

    package var proxy: Int { rawValue }
    package init?(proxy: Int) {
        guard proxy < Int32.max else { return nil }
        rawValue = proxy
    }

    package static func < (lhs: DatasetID, rhs: DatasetID) -> Bool { lhs.rawValue < rhs.rawValue }
    package var columnValue: Int { rawValue }

    package init?(columnValue: Int) {
        guard columnValue >= 0 else { return nil }
        self.init(proxy: columnValue)
    }
}

/// What the catalog says about a dataset.
package struct DatasetRecord: Hashable, Sendable, NumberedRecord {
    package var id: DatasetID
    package var name: DatasetName
    package var title: String = ""
    package var about: String = ""
    package var questions: [Question] = []
    /// The owner's headings.
    package var headings: [String] = []
    /// The index of the heading above the accounts.
    package var accountColumn: Int = 0
    /// Set by the catalog.
    package var createdAt: Timestamp = Timestamp(milliseconds: 0)
    package var terms: DatasetTerms?
    package var hasNotes: Bool = false
    /// Before state version 10: counts the changes of its notes, so that a copy of its table is known to be outdated.
    package var noteEdits: Int = 0
    /// Whether its file had a ``FiledContact``, and whether any of them was a tick or a text.
    package var hasFiledContacts: Bool = false, hasFiledNotes: Bool = false
    /// The first and the last row that 0.11.0 stored with an unknown word. Nothing reads them, but all replicas must
    /// store the same bytes.
    package var rowsWithUnknownFlags: [Int] = []
    /// Where its file has refusals and contacts, as the owner has named them. From state version 17 on.
    package var refusedPlaces: [String] = [], contactedPlaces: [String] = []
    /// The encoding that was named for its file; empty if none was. From state version 17 on.
    package var encoding: String = ""
    /// Whether its file seemed to have records, about which nobody was asked because it did not ask `dm`.
    package var hasUnaskedRecords: Bool = false

    package var stateVersion: UInt32 {
        refusedPlaces.isEmpty && contactedPlaces.isEmpty && encoding.isEmpty && !hasUnaskedRecords
            ? StateVersion.datasets : StateVersion.namedRecords
    }
    package var hasDetails: Bool { terms?.hasDetails == true }
    package var hasSenders: Bool { terms?.senders != nil }
    package var hasGroup: Bool { terms?.group != nil }
    package var hasSeveralGroups: Bool { terms?.group?.areSeveral == true }
    /// Whether its table has the columns `contactedAt` and `note`.
    package var showsNotes: Bool { hasNotes || hasFiledNotes }

    package init(id: DatasetID, name: DatasetName) {
        self.id = id
        self.name = name
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        var record = try Self(id: coder.field(1, \.id), name: coder.field(2, \.name))
        record.title = try coder.field(3, \.title)
        record.about = try coder.field(4, \.about)
        record.questions = try coder.rows(5, \.questions)
        record.headings = try coder.rows(6, \.headings)
        record.accountColumn = try coder.field(7, \.accountColumn)
        record.createdAt = try coder.field(8, \.createdAt)
        record.terms = try coder.field(9, \.terms)
        record.hasNotes = try coder.field(10, \.hasNotes)
        record.noteEdits = try coder.field(11, \.noteEdits)
        record.hasFiledContacts = try coder.field(12, \.hasFiledContacts)
        record.hasFiledNotes = try coder.field(13, \.hasFiledNotes)
        record.rowsWithUnknownFlags = try coder.rows(14, \.rowsWithUnknownFlags)
        record.refusedPlaces = try coder.rows(15, \.refusedPlaces)
        record.contactedPlaces = try coder.rows(16, \.contactedPlaces)
        record.encoding = try coder.field(17, \.encoding)
        record.hasUnaskedRecords = try coder.field(18, \.hasUnaskedRecords)
        return record
    }
}

/// One row of a dataset. It lives in its account's shard, so that answers, counts and erasure are local.
package struct DatasetRow: Hashable, Sendable, PackedRecord {
    /// The position in the file, from 0.
    package var number: Int
    /// `nil` if the row names no account.
    package var user: UserReference?
    /// The name in the file, if the row's user is stored under another key. It is not part of the row's encoding.
    package var writtenName: ScreenName?
    package var binding: RowBinding = .bound
    /// When a later file or the dataset's group added the account. `nil` if it came with the first upload, or before state version 9.
    package var addedAt: Timestamp?
    /// The user that the node has found for the row. The row is stored in that user's shard.
    package var knownUser: UserAddress?
    /// The row's tick, note and mark. They are sent in a command of their own.
    package var contact: FiledContact?
    /// The owner's cells. A shard does not look into them.
    package var cells: [UInt8]

    package init(number: Int, user: UserReference?, cells: [UInt8]) {
        self.number = number
        self.user = user
        self.cells = cells
    }

    /// The row with the user that the node has found for it.
    package func known(as uid: Int64) -> DatasetRow {
        var row: DatasetRow = self
        row.binding = .known(uid: max(1, uid))
        return row
    }

    package func written(as name: ScreenName) -> DatasetRow {
        var row: DatasetRow = self
        row.writtenName = name
        return row
    }

    /// An upper bound of the encoded size.
    package var size: Int {
        cells.count + (user?.screenName.ascii.count ?? 0) + (user?.accountID?.ascii.count ?? 0) + 16
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        let row = try Self(number: coder.next(\.number), user: coder.next(\.user), cells: coder.next(\.cells))
        try coder.require(row.number <= UInt32.max, "row number")
        return row
    }
}

/// A row with the answers about its account.
package struct AnsweredRow: Hashable, Sendable, PackedRecord {
    package var number: Int
    package var cells: [UInt8]
    /// `nil` if the row names no account.
    package var answer: AccountAnswer?
    /// The row's user and its aliases. ``AnsweredPage`` encodes them, from state version 8 on.
    package var users: [UserAddress] = []
    /// Empty unless the dataset asks for details and the account has some. ``AnsweredPage`` encodes it too.
    package var profile: String = ""
    /// Empty unless the dataset has senders, a group or contacts from a file. ``AnsweredPage`` encodes them too.
    package var facts = PrivateFacts()

    package init(number: Int, cells: [UInt8], answer: AccountAnswer?) {
        self.number = number
        self.cells = cells
        self.answer = answer
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(number: coder.next(\.number), cells: coder.next(\.cells), answer: coder.next(\.answer))
    }
}

/// The rows of a dataset from some number on, without a gap.
package struct AnsweredPage: Hashable, Sendable, PackedRecord {
    package var rows: [AnsweredRow]
    /// The number of the next row; `nil` at the end.
    package var next: Int?

    package init(rows: [AnsweredRow], next: Int?) {
        self.rows = rows
        self.next = next
    }

    /// Merges the pages of all shards. It ends where the first of them ends, because later rows may have gaps.
    package init(merging pages: [AnsweredPage]) {
        let end: Int? = pages.compactMap(\.next).min()
        next = end
        // Rows are costly to move, so only their places are sorted.
        let places: [(number: Int, page: Int, row: Int)] = pages.indices.flatMap { page in
            pages[page].rows.indices.map { (pages[page].rows[$0].number, page, $0) }
        }
        rows = places.filter { $0.number < end ?? .max }.sorted { $0.number < $1.number }
            .map { pages[$0.page].rows[$0.row] }
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var page = try Self(rows: coder.next(\.rows), next: coder.next(\.next))
        // A trailing field can only be written after all the fields before it. A row with a profile always has `users`.
        func hasFacts(_ page: Self) -> Bool { page.rows.contains { $0.facts != PrivateFacts() } }
        let users: [[UserAddress]]? = try coder.trailing {
            $0.rows.allSatisfy(\.users.isEmpty) && !hasFacts($0) ? nil : $0.rows.map(\.users)
        }
        for (index, users) in zip(page.rows.indices, users ?? []) { page.rows[index].users = users }
        let profiles: [String]? = try coder.trailing {
            $0.rows.allSatisfy(\.profile.isEmpty) && !hasFacts($0) || users == nil ? nil : $0.rows.map(\.profile)
        }
        for (index, profile) in zip(page.rows.indices, profiles ?? []) { page.rows[index].profile = profile }
        let facts: [Counted<PrivateFacts>]? = try coder.trailing {
            profiles != nil && hasFacts($0) ? $0.rows.map { Counted($0.facts) } : nil
        }
        for (index, facts) in zip(page.rows.indices, facts ?? []) { page.rows[index].facts = facts.value }
        return page
    }
}
