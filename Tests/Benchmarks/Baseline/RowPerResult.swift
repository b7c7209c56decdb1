/// The limit that the node is compared with: SQLite alone, in C, when every result is a row of its own.
///
/// One writer, WAL, `synchronous=FULL`. A submit updates 180 neighbouring tasks and inserts 180 results; 16 submits
/// share a transaction, as they could if 16 volunteers reported at the same moment. A result is keyed by its user and lease,
/// the least by which it can be found again. There is no network, no JSON, no lease,
/// nobody is authenticated and nothing is looked up: whatever does those things as well can hardly be faster.
struct RowPerResult {
    private let database: Database

    /// Makes the file and stores the tasks that will be checked.
    init(path: String, tasks: Int) throws {
        database = try Database(path: path)
        try database.execute(
            "CREATE TABLE tasks(uid INTEGER PRIMARY KEY, name TEXT NOT NULL, state INTEGER NOT NULL, lease INTEGER) STRICT"
        )
        try database.execute(
            """
            CREATE TABLE results(uid INTEGER NOT NULL, lease INTEGER NOT NULL, client INTEGER NOT NULL, \
            verdict INTEGER NOT NULL, at INTEGER NOT NULL, PRIMARY KEY(uid, lease)) STRICT, WITHOUT ROWID
            """)
        try database.execute(
            """
            WITH RECURSIVE n(i) AS (VALUES(1) UNION ALL SELECT i + 1 FROM n WHERE i < \(tasks)) \
            INSERT INTO tasks SELECT i, 'name_' || i, 2, i / \(Limits.bucketSize) FROM n
            """)
        try database.checkpoint()
    }

    /// Stores the results of all tasks; answers users a second, the last checkpoint included.
    func storeAll(tasks: Int) throws -> Double {
        let update = try database.prepare("UPDATE tasks SET state = 3 WHERE uid = ?1")
        let insert = try database.prepare(
            "INSERT INTO results(uid, client, lease, verdict, at) VALUES(?1, ?2, ?3, ?4, ?5)")
        let submits = tasks / Limits.bucketSize
        let clock = ContinuousClock()
        let began = clock.now
        for first in stride(from: 0, to: submits, by: Limits.submitsPerTransaction) {
            try database.execute("BEGIN IMMEDIATE")
            for submit in first..<min(first + Limits.submitsPerTransaction, submits) {
                for position in 1...Limits.bucketSize {
                    let uid = submit * Limits.bucketSize + position
                    update.bind(1, uid)
                    try update.run()
                    insert.bind(1, uid)
                    insert.bind(2, submit % Limits.volunteers)
                    insert.bind(3, submit)
                    insert.bind(4, uid % 6)
                    insert.bind(5, 1_700_000_000_000 + uid)
                    try insert.run()
                }
            }
            try database.execute("COMMIT")
        }
        try database.checkpoint()
        return Double(submits * Limits.bucketSize) / (clock.now - began).seconds
    }
}

extension Duration {
    /// The duration as seconds, exact to a nanosecond for anything measured here.
    var seconds: Double {
        Double(components.seconds) + Double(components.attoseconds) / 1e18
    }
}
