/// The baseline for relations: SQLite alone, with a row for each relation and an index for the other direction.
///
/// It looks up each name, adds unknown users, compares a list with the stored one, and keeps history. A transaction
/// holds 16 reports, and the page cache has 64 MiB. There is no network, JSON, authentication, lease or log.
final class RowPerRelation {
    let database: Database
    private let graph: SocialGraph
    private let findUser, addUser, finishTask, readList, open, close, readFollowers: Database.Statement
    private var reports = 0

    /// Creates the file with the first `users` users of the graph.
    init(file: String, graph: SocialGraph, users: Int) throws {
        self.graph = graph
        database = try Database(path: file)
        try database.execute(
            """
            PRAGMA cache_size=-65536; PRAGMA wal_autocheckpoint=16384;
            CREATE TABLE users(uid INTEGER PRIMARY KEY, name TEXT NOT NULL UNIQUE, checked INTEGER) STRICT;
            CREATE TABLE relations(
                source INTEGER NOT NULL, target INTEGER NOT NULL, since INTEGER NOT NULL, until INTEGER,
                client INTEGER NOT NULL, lease INTEGER NOT NULL, PRIMARY KEY(source, target, since)
            ) STRICT, WITHOUT ROWID;
            CREATE INDEX relations_target ON relations(target);
            """)
        findUser = try database.prepare("SELECT uid FROM users WHERE name = ?1")
        addUser = try database.prepare("INSERT INTO users(name) VALUES(?1)")
        finishTask = try database.prepare("UPDATE users SET checked = ?3 WHERE uid = ?1")
        readList = try database.prepare("SELECT target FROM relations WHERE source = ?1 AND until IS NULL")
        open = try database.prepare("INSERT INTO relations VALUES(?1, ?2, ?3, NULL, ?4 % 16, ?4)")
        close = try database.prepare(
            "UPDATE relations SET until = ?3 WHERE source = ?1 AND target = ?2 AND until IS NULL")
        readFollowers = try database.prepare(
            """
            SELECT name, since, until, client, lease FROM relations JOIN users ON uid = source
            WHERE target = (SELECT uid FROM users WHERE name = ?1) ORDER BY source DESC LIMIT \(Limits.pageSize)
            """)
        try database.execute("BEGIN")
        for name in graph.names.prefix(users) { _ = try identify(name) }
        try database.execute("COMMIT")
    }

    /// Stores the lists of the first `lists` users, and of all users that are new in them. Returns the number of
    /// relations that it opened and the seconds that it took, including the final checkpoint.
    func store(lists: Int, round: Int = 0, bucketSize: Int) throws -> (opened: Int, seconds: Double) {
        let began = ContinuousClock.now
        var queue = Array(0..<lists)
        var (next, opened) = (0, 0)
        while next < queue.count {
            try database.execute("BEGIN IMMEDIATE")
            for position in next..<min(queue.count, next + bucketSize * Limits.submitsPerTransaction) {
                if position.isMultiple(of: bucketSize) { reports += 1 }
                opened += try storeList(of: queue[position], round: round, found: &queue)
                next += 1
            }
            try database.execute("COMMIT")
        }
        try database.checkpoint()
        return (opened, (ContinuousClock.now - began).seconds)
    }

    /// The times to read the first page of a user's followers. Nothing writes meanwhile.
    func firstPages(of name: String) throws -> Latencies {
        var latencies = Latencies()
        readFollowers.bind(1, name)
        for _ in 0..<Limits.pageReads {
            latencies.record(Int64(try ContinuousClock().measure { try readFollowers.run() }.seconds * 1e9))
        }
        return latencies
    }

    private func storeList(of user: Int, round: Int, found: inout [Int]) throws -> Int {
        let source = try identify(graph.names[user]).uid
        for statement in [finishTask, open, close] {
            statement.bind(1, source)
            statement.bind(3, 1_700_000_000_000 + reports)
        }
        open.bind(4, reports)
        var former: Set<Int> = []
        readList.bind(1, source)
        try readList.run { former.insert($0.integer(0)) }
        var opened = 0
        for other in graph.list(of: user, round: round) {
            let (target, isNew) = try identify(graph.names[other])
            if isNew { found.append(other) }
            guard former.remove(target) == nil else { continue }
            open.bind(2, target)
            try open.run()
            opened += 1
        }
        for target in former {
            close.bind(2, target)
            try close.run()
        }
        try finishTask.run()
        return opened
    }

    private func identify(_ name: String) throws -> (uid: Int, isNew: Bool) {
        var known: Int?
        findUser.bind(1, name)
        try findUser.run { known = $0.integer(0) }
        if let known { return (known, false) }
        addUser.bind(1, name)
        try addUser.run()
        return (database.lastInsertedRow, true)
    }
}
