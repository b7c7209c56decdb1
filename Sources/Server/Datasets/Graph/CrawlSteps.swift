import ShardMessages
import ShardStore
import Values

/// The part of a ``FollowCollection`` that gives each node its `depth` and `list`.
///
/// The depth is found by a breadth-first search over the graph's own edges. So it is right for accounts that are no users,
/// and after renames, reverts and deletions. Only an account that another service has found brings a depth with it, because
/// that service's edges may be missing from the graph.
struct CrawlSteps {
    static let tables: String = """
        CREATE TABLE asked(mention INTEGER, outgoing INTEGER, state INTEGER, origin INTEGER);
        CREATE TABLE states(label TEXT, outgoing INTEGER, state INTEGER, origin INTEGER, PRIMARY KEY(label, outgoing))
            WITHOUT ROWID;
        CREATE TABLE entrances(depth INTEGER, mention INTEGER, PRIMARY KEY(depth, mention)) WITHOUT ROWID;
        CREATE TABLE depths(id INTEGER PRIMARY KEY, label TEXT UNIQUE, depth INTEGER);
        CREATE TABLE edges(source TEXT, target TEXT, PRIMARY KEY(source, target)) WITHOUT ROWID;
        """

    /// The accounts whose lists one statement goes through. It keeps their entries in memory.
    private static let listsAtOnce: Int = 16

    let directory: AccountDirectory

    private var sql: StatementCache { directory.sql }

    func add(_ list: AskedList) throws {
        let mention = try directory.add(list.owner)
        try sql.run(
            "INSERT INTO asked VALUES(?, ?, ?, ?)", mention, list.direction == .followings, Int(list.state.rawValue),
            Int(list.origin.rawValue))
        if let depth = list.entranceDepth {
            try sql.run("INSERT OR IGNORE INTO entrances VALUES(?, ?)", depth, mention)
        }
    }

    /// Call it when the mentions have their labels, and before there are edges.
    ///
    /// If several users or services have the same list, the best state counts, since the graph has that list's edges.
    func resolveStates() async throws {
        try await directory.run(
            """
            INSERT INTO states SELECT label, outgoing, state, origin FROM asked CROSS JOIN mentions ON id = mention
            WHERE asked.rowid BETWEEN ? AND ?
            ON CONFLICT DO UPDATE SET state = min(state, excluded.state), origin = min(origin, excluded.origin)
            """, upTo: sql.value("SELECT max(rowid) FROM asked") ?? 0)
        if try hasListsOfFollowers { try sql.run("CREATE INDEX followers ON edges(target)") }
    }

    private var hasListsOfFollowers: Bool {
        get throws { try sql.exists("SELECT 1 FROM asked WHERE NOT outgoing AND origin != ?", Self.dataset) }
    }

    private static let seed: Int = Int(AskedList.Origin.seed.rawValue)
    private static let dataset: Int = Int(AskedList.Origin.dataset.rawValue)

    /// Call it when the collection is resolved.
    func findDepths() async throws {
        var edges = FollowEdges(in: sql, isClosed: false, findsNumbers: false)
        while let page = try await edges.next() {
            for (source, targets) in page {
                for target in targets { try sql.run("INSERT INTO edges VALUES(?, ?)", source.label, target.label) }
            }
        }
        try sql.run(
            "INSERT OR IGNORE INTO depths(label, depth) SELECT label, 0 FROM states WHERE origin = ?", Self.seed)
        let hasListsOfFollowers = try hasListsOfFollowers
        // The accounts of one depth have consecutive ids.
        var first = 1
        var depth: Int? = 0
        while let present = depth {
            try sql.run(
                """
                INSERT OR IGNORE INTO depths(label, depth)
                SELECT label, depth FROM entrances CROSS JOIN mentions ON id = mention WHERE depth = ?
                """, present)
            let last: Int = try sql.value("SELECT max(id) FROM depths") ?? 0
            for start in stride(from: first, through: last, by: Self.listsAtOnce) {
                try step(from: start...min(last, start + Self.listsAtOnce - 1), alsoBackward: hasListsOfFollowers)
                try Task.checkCancellation()
                await Task.yield()
            }
            depth =
                try first <= last ? present + 1 : sql.value("SELECT min(depth) FROM entrances WHERE depth > ?", present)
            first = last + 1
        }
    }

    private func step(from ids: ClosedRange<Int>, alsoBackward: Bool) throws {
        try sql.run(
            """
            INSERT OR IGNORE INTO depths(label, depth)
            SELECT target, depth + 1 FROM depths CROSS JOIN states USING(label) CROSS JOIN edges ON source = label
            WHERE id BETWEEN ? AND ? AND outgoing AND origin != ?
            """, ids.lowerBound, ids.upperBound, Self.dataset)
        guard alsoBackward else { return }
        try sql.run(
            """
            INSERT OR IGNORE INTO depths(label, depth)
            SELECT source, depth + 1 FROM depths CROSS JOIN states USING(label) CROSS JOIN edges ON target = label
            WHERE id BETWEEN ? AND ? AND NOT outgoing AND origin != ?
            """, ids.lowerBound, ids.upperBound, Self.dataset)
    }

    /// Of an account's followings and followers, the worse state counts.
    func place(of label: String) throws -> (depth: Int?, list: ListState) {
        let (depth, state): (Int?, Int?) =
            try sql.first(
                "SELECT (SELECT depth FROM depths WHERE label = ?1), (SELECT max(state) FROM states WHERE label = ?1)",
                label
            ) { try ($0[0], $0[1]) } ?? (nil, nil)
        return (depth, state.flatMap { ListState(rawValue: UInt8($0)) } ?? .notRead)
    }

    /// The accounts that are no seeds, and have a list that was skipped.
    func foundAccountsWithSkippedLists() throws -> Int {
        try sql.value(
            "SELECT count(DISTINCT label) FROM states WHERE state = ? AND origin != ?", Int(ListState.skipped.rawValue),
            Self.seed) ?? 0
    }
}
