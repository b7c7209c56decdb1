/// A baseline: SQLite alone, with one row for each result.
///
/// One writer, WAL, `synchronous=FULL`. A report updates 180 adjacent tasks and inserts 180 results, keyed by user and
/// lease. 16 reports share a transaction. There is no network, JSON, authentication or lease check.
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

    /// Stores the results of all tasks. Returns users per second, including the last checkpoint.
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
