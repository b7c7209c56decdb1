import Coding
import ShardMessages
import ShardStore
import Values

/// A chunk that may contain a name or an id. The fields are in the order of the index.
struct KeyPlace: Equatable {
    /// Known answers have negative owners.
    static let first: KeyPlace = KeyPlace(owner: OwnerID(rawValue: .min), chunk: 0)
    static let last: KeyPlace = KeyPlace(segment: .max, owner: OwnerID(rawValue: .max), chunk: .max)

    var segment: Int = 0
    var owner: OwnerID
    var chunk: Int

    var next: KeyPlace { KeyPlace(segment: segment, owner: owner, chunk: chunk + 1) }
    var previous: KeyPlace {
        chunk > 0
            ? KeyPlace(segment: segment, owner: owner, chunk: chunk - 1)
            : KeyPlace(segment: segment, owner: OwnerID(rawValue: owner.rawValue - 1), chunk: .max)
    }
}

/// The entries of all lists of this shard's users, readable from both ends.
///
/// `list_chunks` has the entries, and answers "who is in this user's lists". `list_keys` leads from 32 bits of the key of
/// a name or an id to the chunks that may have it. An index in the order of a hash would cost a page for each row. So it
/// is cut into segments: new owners all write into the last one, which is small enough to stay in the cache. An owner
/// keeps its segment, and an entry that is read again changes only its chunk.
final class RelationsTable {
    /// The segment that new owners get, and the number of its keys.
    private struct OpenSegment: PackedRecord {
        var number: Int = 1
        var keys: Int = 0

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(number: coder.next(\.number), keys: coder.next(\.keys))
        }
    }

    static let tables: String = """
        CREATE TABLE list_chunks(
            id INTEGER PRIMARY KEY, owner INTEGER NOT NULL, chunk INTEGER NOT NULL, list INTEGER NOT NULL,
            segment INTEGER NOT NULL, entries BLOB NOT NULL, UNIQUE(owner, chunk)
        ) STRICT;
        CREATE TABLE list_keys(
            key INTEGER NOT NULL, owner INTEGER NOT NULL, chunk INTEGER NOT NULL, PRIMARY KEY(key, owner, chunk)
        ) STRICT, WITHOUT ROWID;
        """

    let named: NamedRelations
    private let context: ShardContext
    private let sql: StatementCache
    private let tombstones: Tombstones
    private var open: OpenSegment
    private var newKeys: NewOwnersKeys = NewOwnersKeys()

    init(_ context: ShardContext, tombstones: Tombstones) throws {
        self.context = context
        self.tombstones = tombstones
        sql = context.sql
        named = NamedRelations(sql: sql, tombstones: tombstones)
        open = try context.load("segment") ?? OpenSegment()
    }

    // MARK: Chunks

    /// The owner's first chunk in the range, or its last. `lastList` is the number of its last list, if that is known.
    func chunk(of owner: OwnerID, in numbers: ClosedRange<Int>, isLast: Bool = false, lastList: Int? = nil) throws
        -> EntryChunk?
    {
        let text: StaticString =
            isLast
            ? "SELECT * FROM list_chunks WHERE owner = ? AND chunk BETWEEN ? AND ? ORDER BY chunk DESC"
            : "SELECT * FROM list_chunks WHERE owner = ? AND chunk BETWEEN ? AND ? ORDER BY chunk"
        let found: EntryChunk? = try sql.first(text, owner, numbers.lowerBound, numbers.upperBound) { row in
            var chunk = try EntryChunk(owner: row[1], number: row.count(2), list: row.count(3), segment: row.count(4))
            try row.require((1...open.number).contains(chunk.segment), at: 4)
            try chunk.unpackEntries(row[5])
            return chunk
        }
        guard found?.number != (isLast ? numbers.upperBound : numbers.lowerBound) else { return found }
        let nearer: ClosedRange<Int> =
            found.map { isLast ? $0.number...numbers.upperBound : numbers.lowerBound...$0.number } ?? numbers
        return try named.chunk(of: owner, in: nearer, isLast: isLast, lastList: lastList) ?? found
    }

    func chunk(of owner: ListOwner, from number: Int) throws -> EntryChunk? {
        try chunk(of: owner.id, in: number...Int.max, lastList: owner.lists)
    }

    func chunk(at place: KeyPlace) throws -> EntryChunk? { try chunk(of: place.owner, in: place.chunk...place.chunk) }

    /// The entries at a place, among which are those with this label.
    func entries(at place: KeyPlace, for label: ScreenName) throws -> [ListEntry] {
        try place.segment == 0 ? [named.entry(label, of: place.owner)] : chunk(at: place)?.entries ?? []
    }

    /// Writes chunks of one owner, each beside its stored state. A chunk without entries is deleted.
    ///
    /// - Parameter knownKeys: for new chunks, by their numbers, the keys of all labels, if the caller has them. A label that
    ///   occurs twice counts twice towards the size of the segment, which is stored.
    func save(_ changes: [(chunk: EntryChunk, stored: EntryChunk?)], knownKeys: [Int: [NameKey]] = [:]) throws {
        guard let owner = changes.first?.chunk.owner else { return }
        let earlierSegment: Int? = try segment(of: owner)
        let segment: Int = earlierSegment ?? open.number
        var added: [(key: Int64, chunk: Int)] = []
        for case (let chunk, var stored) in changes {
            if let stored { try named.forgetAccounts(in: stored, keeping: chunk) }
            guard context.version.includes(.accounts) else {
                try named.save(chunk, replacing: stored)
                continue
            }
            if let old = stored, old.segment == 0 {
                var emptied: EntryChunk = old
                emptied.entries = old.entries.map { _ in ListEntry() }
                try named.save(emptied, replacing: old)
                stored = nil
            }
            try write(chunk, in: segment)
            let gained =
                try knownKeys[chunk.number]?.map { Self.indexKey($0, segment) }
                ?? replaceKeys(of: stored, by: chunk, in: segment)
            added += gained.map { ($0, chunk.number) }
        }
        guard !added.isEmpty else { return }

        try insert(added, of: owner)
        newKeys.add(added.map { $0.key }, of: owner, areFirst: earlierSegment == nil)
        guard segment == open.number else { return }
        open.keys += added.count
        if open.keys >= Limits.keysPerSegment { open = OpenSegment(number: segment + 1) }
        try context.store("segment", open)
    }

    /// Adds a list to a whole chunk, if it has just these forms. Returns the lists that they were in before.
    func add(_ list: ListID, toChunk number: Int, ifEqualTo forms: ArraySlice<ListEntry.Form>) throws -> ListSet? {
        let stored: [UInt8]? = try sql.first(
            "SELECT entries FROM list_chunks WHERE owner = ? AND chunk = ?", list.owner, number
        ) { try $0[0] }
        guard let stored, let (packed, earlier) = EntryChunk.adding(list: list.number, to: stored, ifEqualTo: forms)
        else {
            return nil
        }
        try sql.run("UPDATE list_chunks SET entries = ? WHERE owner = ? AND chunk = ?", packed, list.owner, number)
        return earlier
    }

    func noteEndOfList(of owner: OwnerID) { newKeys.forget(owner) }

    private func write(_ chunk: EntryChunk, in segment: Int) throws {
        if chunk.isEmpty {
            try sql.run("DELETE FROM list_chunks WHERE owner = ? AND chunk = ?", chunk.owner, chunk.number)
        } else {
            try sql.run(
                "INSERT INTO list_chunks VALUES(NULL, ?1, ?2, ?3, ?4, ?5) ON CONFLICT DO UPDATE SET entries = ?5",
                chunk.owner, chunk.number, chunk.list, segment, chunk.packedEntries)
        }
    }

    // MARK: Keys

    /// Deletes the keys that a chunk has lost. Returns those that it has gained.
    private func replaceKeys(of stored: EntryChunk?, by chunk: EntryChunk, in segment: Int) throws -> [Int64] {
        func keys(of chunk: EntryChunk) -> [Int64] {
            chunk.entries.flatMap(\.forms).flatMap(\.labels).map { Self.indexKey(tombstones.key($0), segment) }
        }
        guard let stored else { return keys(of: chunk) }
        let hasSameLabels: Bool = chunk.entries.elementsEqual(stored.entries) {
            $0.forms.elementsEqual($1.forms) { $0.isNamedLike($1) }
        }
        if hasSameLabels { return [] }
        let (before, after) = (Set(keys(of: stored)), Set(keys(of: chunk)))
        for key in before.subtracting(after).sorted() {
            try sql.run(
                "DELETE FROM list_keys WHERE key = ? AND owner = ? AND chunk = ?", key, chunk.owner, chunk.number)
        }
        return Array(after.subtracting(before))
    }

    /// Starting a statement costs about as much as inserting a row, so one statement takes ten.
    private func insert(_ keys: [(key: Int64, chunk: Int)], of owner: OwnerID) throws {
        var values: [Int64] = []
        for (key, chunk) in keys.sorted(by: { $0.key == $1.key ? $0.chunk < $1.chunk : $0.key < $1.key }) {
            values.append(key)
            values.append(owner.rawValue)
            values.append(Int64(chunk))
        }

        let oneRow: StaticString = "INSERT OR IGNORE INTO list_keys VALUES(?, ?, ?)"
        let tenRows: StaticString = """
            INSERT OR IGNORE INTO list_keys VALUES
            (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?), (?, ?, ?)
            """
        let columns = 3
        var rest = values[...]
        while !rest.isEmpty {
            let (text, count) = rest.count >= 10 * columns ? (tenRows, 10 * columns) : (oneRow, columns)
            try sql.run(text, integers: rest.prefix(count))
            rest = rest.dropFirst(count)
        }
    }

    private static func indexKey(_ key: NameKey, _ segment: Int) -> Int64 {
        Int64(segment) << 32 | key >> 32 & 0xFFFF_FFFF
    }

    /// `nil` if the owner has no chunk in `list_chunks`.
    func segment(of owner: OwnerID) throws -> Int? {
        try sql.first("SELECT segment FROM list_chunks WHERE owner = ?", owner) { try $0.count(0) }
    }

    /// The owner's newest chunks that may have the key.
    func chunkNumbers(with key: NameKey, of owner: OwnerID, in segment: Int) throws -> [Int] {
        if newKeys.excludes(Self.indexKey(key, segment), of: owner) { return [] }
        return try sql.all(
            "SELECT chunk FROM list_keys WHERE key = ? AND owner = ? ORDER BY chunk DESC LIMIT ?",
            Self.indexKey(key, segment), owner, Limits.chunksPerKey
        ) { try $0.count(0) }
    }

    /// The first place of a key from `start` on, or the last up to it. O(segments).
    func place(of key: NameKey, from start: KeyPlace = .first, backward: Bool = false) throws -> KeyPlace? {
        let text: StaticString =
            backward
            ? "SELECT owner, chunk FROM list_keys WHERE key = ? AND (owner, chunk) <= (?, ?) ORDER BY 1 DESC, 2 DESC"
            : "SELECT owner, chunk FROM list_keys WHERE key = ? AND (owner, chunk) >= (?, ?) ORDER BY 1, 2"
        let first: Int = backward ? min(start.segment, open.number) : start.segment
        for segment in stride(from: first, through: backward ? 0 : open.number, by: backward ? -1 : 1) {
            let bound: KeyPlace = segment == start.segment ? start : backward ? .last : .first
            let found: KeyPlace? =
                try segment == 0
                ? named.place(of: key, from: bound, backward: backward)
                : sql.first(text, Self.indexKey(key, segment), bound.owner, bound.chunk) {
                    try KeyPlace(segment: segment, owner: $0[0], chunk: $0.count(1))
                }
            if let found { return found }
        }
        return nil
    }
}
