import Coding
import ShardMessages
import ShardStore

struct ListOwner {
    /// The depth of a user that no crawl has reached, such as a dataset's. It is above every `maxDepth`, so its lists discover nobody.
    static let outsideCrawl: Int = 2_000_000_000

    let id: OwnerID
    /// The length of the shortest known path from a user that an operator marked.
    var depth = 0
    /// The number of its last list.
    var lists = 0
    /// The number of its next ``EntryChunk``.
    var chunks = 0
}

/// What one lease has reported as the list of one user. The names are in ``RelationsTable``.
struct StoredList: PackedRecord {
    /// The raw values are stored: never renumber them.
    enum State: Int, ColumnProxy {
        case open = 0, complete = 1, dropped = 2
        /// Complete, and discovery has taken it up.
        case followed = 3
        /// Discovery had taken it up, but it leads nowhere now: it was replaced or reverted, or its run has ended.
        case interrupted = 4
    }

    var id: ListID
    /// The lease's number.
    var lease: Int64
    var state = State.open
    /// Distinct names.
    var size = 0
    /// The first chunk with one of its names.
    var firstChunk = 0
    /// Whether account ids wait for discovery in ``NamedRelations``.
    var hasAccounts = false
    /// Whether it was found to exceed `maxConnections`. Further names are not stored.
    var isTooLong = false
    /// A keyed checksum of each part that has arrived whole.
    var parts: [Int] = []
    /// The keyed checksum of the part that is arriving, once for each of its pieces so far.
    var pieces: [Int] = []
    /// Names received, including repeated ones.
    var received = 0
    /// While it is open: the names in common with each of the lists before it, nearest first.
    var overlaps: [Int] = []

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        // The other fields have columns of their own.
        var list = Self(id: ListID(owner: OwnerID(rawValue: 0), number: 0), lease: 0)
        list.firstChunk = try coder.next(\.firstChunk)
        list.hasAccounts = try coder.next(\.hasAccounts)
        list.isTooLong = try coder.next(\.isTooLong)
        list.parts = try coder.next(\.parts)
        list.pieces = try coder.next(\.pieces)
        list.received = try coder.next(\.received)
        list.overlaps = try coder.next(\.overlaps)
        return list
    }
}

/// The owners and their lists.
struct ListsTable {
    static let tables = """
        CREATE TABLE list_owners(
            id INTEGER PRIMARY KEY, depth INTEGER NOT NULL, lists INTEGER NOT NULL, chunks INTEGER NOT NULL
        ) STRICT;
        CREATE TABLE lists(
            owner INTEGER NOT NULL, number INTEGER NOT NULL, lease INTEGER NOT NULL, state INTEGER NOT NULL,
            size INTEGER NOT NULL, progress BLOB NOT NULL, PRIMARY KEY(owner, number)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX lists_open ON lists(lease) WHERE state = 0;
        """

    let sql: StatementCache

    func owner(_ id: OwnerID) throws -> ListOwner? {
        try sql.first("SELECT * FROM list_owners WHERE id = ?", id, read: Self.owner)
    }

    func firstOwner(from id: OwnerID) throws -> ListOwner? {
        try sql.first("SELECT * FROM list_owners WHERE id >= ? ORDER BY id", id, read: Self.owner)
    }

    func owners(of uid: Int64) throws -> [ListOwner] {
        try OwnerID.all(of: uid).flatMap { ids in
            try sql.all(
                "SELECT * FROM list_owners WHERE id BETWEEN ? AND ? ORDER BY id", ids.lowerBound, ids.upperBound,
                read: Self.owner)
        }
    }

    func save(_ owner: ListOwner) throws {
        try sql.run("REPLACE INTO list_owners VALUES(?, ?, ?, ?)", owner.id, owner.depth, owner.lists, owner.chunks)
    }

    /// Adds an owner. One that was withdrawn keeps its lists.
    func add(_ id: OwnerID, depth: Int) throws {
        try sql.run("INSERT INTO list_owners VALUES(?1, ?2, 0, 0) ON CONFLICT DO UPDATE SET depth = ?2", id, depth)
    }

    /// Adds an owner that no crawl has reached, unless it is there.
    func addOutsideCrawl(_ id: OwnerID) throws {
        try sql.run("INSERT OR IGNORE INTO list_owners VALUES(?, ?, 0, 0)", id, ListOwner.outsideCrawl)
    }

    func delete(_ owner: OwnerID) throws {
        try sql.run("DELETE FROM list_owners WHERE id = ?", owner)
        try sql.run("DELETE FROM lists WHERE owner = ?", owner)
    }

    func list(_ id: ListID) throws -> StoredList? {
        try sql.first("SELECT * FROM lists WHERE owner = ? AND number = ?", id.owner, id.number, read: Self.list)
    }

    func list(of owner: OwnerID, lease: Int64) throws -> StoredList? {
        try sql.first(
            "SELECT * FROM lists WHERE owner = ? AND lease = ? ORDER BY number DESC", owner, lease, read: Self.list)
    }

    /// The numbers of an owner's lists, by their leases.
    func numbers(of owner: OwnerID) throws -> [Int64: Int] {
        let rows: [(Int64, Int)] = try sql.all("SELECT lease, number FROM lists WHERE owner = ?", owner) {
            try ($0[0], $0.count(1))
        }
        return Dictionary(rows, uniquingKeysWith: max)
    }

    /// Whether any work of a lease that brought one of the owner's lists was ever reverted.
    func hasRevertedLease(_ owner: OwnerID) throws -> Bool {
        try sql.exists("SELECT 1 FROM lists CROSS JOIN revert_marks USING(lease) WHERE owner = ?", owner)
    }

    func followed(of owner: OwnerID) throws -> [StoredList] {
        try sql.all(
            "SELECT * FROM lists WHERE owner = ? AND state = ? ORDER BY number", owner, StoredList.State.followed,
            read: Self.list)
    }

    func open(under lease: Int64) throws -> [StoredList] {
        try sql.all("SELECT * FROM lists WHERE state = 0 AND lease = ? ORDER BY owner", lease, read: Self.list)
    }

    func save(_ list: StoredList) throws {
        try sql.run(
            "REPLACE INTO lists VALUES(?, ?, ?, ?, ?, ?)", list.id.owner, list.id.number, list.lease,
            list.state, list.size, list.encoded())
    }

    /// Takes a deleted name out of the sizes, so that these lists can still agree with later ones.
    func shorten(_ numbers: ListSet, of owner: OwnerID) throws {
        for run in numbers.runs {
            try sql.run(
                "UPDATE lists SET size = size - 1 WHERE owner = ? AND number BETWEEN ? AND ?", owner, run.lowerBound,
                run.upperBound - 1)
        }
    }

    private static func owner(_ row: StoredRow) throws -> ListOwner {
        try ListOwner(id: row[0], depth: row.count(1), lists: row.count(2), chunks: row.count(3))
    }

    private static func list(_ row: StoredRow) throws -> StoredList {
        var list: StoredList = try row.record(5)
        list.id = try ListID(owner: row[0], number: row.count(1))
        (list.lease, list.state, list.size) = try (row[2], row[3], row[4])
        return list
    }
}
