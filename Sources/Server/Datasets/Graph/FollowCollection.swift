import Coding
import ShardMessages
import ShardStore
import Values

/// A temporary database of what lists say about follows. Where two lists disagree, the newer one wins.
final class FollowCollection {
    private static let rowsAtOnce: Int = AccountDirectory.rowsAtOnce

    private let directory: AccountDirectory
    private let isClosed: Bool
    private var lastNode: Int = 0
    /// The last edge that ``nextEdges()`` returned. No name is empty.
    private var lastEdge: (source: String, target: String) = ("", "")
    /// The last edge whose two accounts were added as nodes; `nil` when that is done for all edges.
    private var declaredEdge: (source: String, target: String)?

    private var sql: StatementCache { directory.sql }
    var steps: CrawlSteps { CrawlSteps(directory: directory) }

    /// - Parameter isClosed: keeps only the edges between declared nodes.
    init(in folder: String, isClosed: Bool) throws {
        self.isClosed = isClosed
        declaredEdge = isClosed ? nil : ("", "")
        directory = try AccountDirectory(
            in: folder,
            tables: """
                CREATE TABLE declared(mention INTEGER PRIMARY KEY, cells BLOB);
                CREATE TABLE counted(mention INTEGER, outgoing INTEGER, PRIMARY KEY(mention, outgoing)) WITHOUT ROWID;
                CREATE TABLE lists(owner INTEGER, outgoing INTEGER, at INTEGER, ids INTEGER, PRIMARY KEY(owner, outgoing, at))
                    WITHOUT ROWID;
                CREATE TABLE entries(owner INTEGER, outgoing INTEGER, other INTEGER, at INTEGER);
                CREATE TABLE owners(label TEXT, outgoing INTEGER, at INTEGER, idsAt INTEGER, PRIMARY KEY(label, outgoing))
                    WITHOUT ROWID;
                CREATE TABLE follows(source TEXT, target TEXT, at INTEGER, hasID INTEGER, PRIMARY KEY(source, target))
                    WITHOUT ROWID;
                CREATE TABLE nodes(id INTEGER PRIMARY KEY, label TEXT UNIQUE, mention INTEGER);
                CREATE TABLE absences(mention INTEGER PRIMARY KEY, at INTEGER);
                CREATE TABLE absent(label TEXT PRIMARY KEY, at INTEGER) WITHOUT ROWID;
                CREATE VIEW edges AS SELECT source, target FROM follows
                WHERE NOT EXISTS(SELECT 1 FROM owners
                        WHERE label = source AND outgoing = 1 AND iif(hasID, idsAt, owners.at) > follows.at)
                    AND NOT EXISTS(SELECT 1 FROM owners
                        WHERE label = target AND outgoing = 0 AND iif(hasID, idsAt, owners.at) > follows.at)
                    AND NOT EXISTS(SELECT 1 FROM absent WHERE label = source AND absent.at >= follows.at)
                    AND NOT EXISTS(SELECT 1 FROM absent WHERE label = target AND absent.at >= follows.at);
                \(CrawlSteps.tables)
                """)
    }

    // MARK: Collecting

    /// Adds a node that is exported even without edges. If an account is added twice, its first values are kept.
    ///
    /// - Parameter lists: the lists that the account's row in the table counts.
    func declare(_ answer: AccountAnswer, values: [String], lists: [Question] = []) throws {
        let id: Int = try directory.add(answer)
        try sql.run("INSERT OR IGNORE INTO declared VALUES(?, ?)", id, values.encoded())
        for list in lists { try sql.run("INSERT OR IGNORE INTO counted VALUES(?, ?)", id, list == .followings) }
    }

    /// Whether this piece belongs to a list that a declared row counts. A row can show an unconfirmed id; its list is
    /// then stored under the name only.
    func counts(_ piece: FollowPiece) throws -> Bool {
        try sql.exists(
            """
            SELECT 1 FROM counted WHERE outgoing = ?2
                AND mention IN (SELECT id FROM mentions WHERE key = ?1 UNION ALL SELECT mention FROM holders WHERE name = ?1)
            """, piece.owner.key, piece.direction == .followings)
    }

    func add(_ piece: FollowPiece) throws {
        let owner: Int = try directory.add(piece.owner)
        let isOutgoing: Bool = piece.direction == .followings
        try sql.run(
            "INSERT OR IGNORE INTO lists VALUES(?, ?, ?, ?)", owner, isOutgoing, piece.at.milliseconds, piece.isByID)
        for (entry, at) in piece.entries.map({ ($0, piece.at) }) + piece.carried.map({ ($0, $0.at) }) {
            try sql.run(
                "INSERT INTO entries VALUES(?, ?, ?, ?)", owner, isOutgoing, directory.add(entry), at.milliseconds)
        }
    }

    /// Applies the accounts' own checks. An account that is gone or has opted out loses its edges, unless a newer list
    /// contains it.
    ///
    /// - Parameter rowsDecide: if set, a newer list does not bring back an account that has a row; only its own check
    ///   does.
    func addChecks(from finder: AccountFinder, asOf: Timestamp?, rowsDecide: Bool) async throws {
        for first in stride(from: 0, through: directory.count, by: Self.rowsAtOnce) {
            let accounts: [(entry: AccountDirectory.Entry, id: AccountID?, isDeclared: Bool)] = try sql.all(
                """
                SELECT id, at, name, account, mention NOT NULL FROM mentions LEFT JOIN declared ON mention = id
                WHERE id >= ? AND id < ? AND account NOT NULL AND (NOT ? OR mention NOT NULL OR EXISTS(
                    SELECT 1 FROM mentions named CROSS JOIN declared own ON own.mention = named.id
                    WHERE named.key = mentions.name))
                """, first, first + Self.rowsAtOnce, isClosed
            ) { try (AccountDirectory.Entry($0), AccountID($0[3] as String), $0[4]) }
            let found: [AccountID: AccountFinder.Account] = try await finder.accounts(
                accounts.compactMap(\.id), asOf: asOf)
            for case (var entry, let id?, let isDeclared) in accounts {
                guard let account = found[id] else { continue }
                for mention in account.mentions { try directory.add(mention, to: &entry) }
                guard let at = account.absentAt?.milliseconds else { continue }
                try sql.run("INSERT INTO absences VALUES(?, ?)", entry.id, isDeclared && rowsDecide ? Int64.max : at)
            }
        }
    }

    /// Turns the mentions into nodes and the entries into edges, after all were collected.
    func resolve() async throws {
        try await directory.assignLabels()
        try await steps.resolveStates()
        try await directory.run(
            """
            INSERT INTO owners SELECT label, outgoing, lists.at, iif(ids, lists.at, 0)
            FROM lists CROSS JOIN mentions ON id = owner WHERE owner BETWEEN ? AND ?
            ON CONFLICT DO UPDATE SET at = max(at, excluded.at), idsAt = max(idsAt, excluded.idsAt)
            """, upTo: directory.count)
        try await directory.run(
            """
            INSERT OR IGNORE INTO nodes(label, mention) SELECT label, id FROM declared CROSS JOIN mentions ON id = mention
            WHERE mention BETWEEN ? AND ? ORDER BY mention
            """, upTo: directory.count)
        try await directory.run(
            """
            REPLACE INTO absent SELECT label, absences.at FROM absences CROSS JOIN mentions ON id = mention
            WHERE mention BETWEEN ? AND ?
            """, upTo: directory.count)
        try await directory.run(
            """
            INSERT INTO follows
            SELECT iif(outgoing, own.label, far.label), iif(outgoing, far.label, own.label), entries.at, far.account NOT NULL
            FROM entries CROSS JOIN mentions own ON own.id = owner CROSS JOIN mentions far ON far.id = other
            WHERE entries.rowid BETWEEN ? AND ? AND own.label != far.label
            ON CONFLICT DO UPDATE SET at = max(at, excluded.at), hasID = max(hasID, excluded.hasID)
            """, upTo: sql.value("SELECT max(rowid) FROM entries") ?? 0)
    }

    // MARK: Reading

    /// Passes on the values of each declared node.
    func forEachDeclared(_ take: ([String]) -> Void) throws {
        try sql.forEach("SELECT cells FROM declared") { take(try [String](encoded: $0[0] as [UInt8])) }
    }

    /// The next nodes: the declared ones in their order, then the other ends of edges, which have no `values`.
    func nextNodes() throws -> [(name: String, account: String, values: [String]?)]? {
        let nodes: [(id: Int, name: String, account: String, values: [String]?)] = try sql.all(
            """
            SELECT nodes.id, nodes.label, coalesce(own.account, iif(nodes.label GLOB 'id:*', substr(nodes.label, 4),
                (SELECT account FROM holders CROSS JOIN mentions holder ON holder.id = holders.mention
                WHERE holders.name = nodes.label AND holder.label = nodes.label)), ''), cells
            FROM nodes LEFT JOIN declared USING(mention) LEFT JOIN mentions own ON own.id = nodes.mention
            WHERE nodes.id > ? ORDER BY nodes.id LIMIT ?
            """, lastNode, Self.rowsAtOnce / 8
        ) { row in try (row[0], row[1], row[2], (row[3] as [UInt8]?).map { try [String](encoded: $0) }) }
        lastNode = nodes.last?.id ?? lastNode
        guard nodes.isEmpty else { return nodes.map { ($0.name, $0.account, $0.values) } }
        guard let start = declaredEdge else { return nil }
        let edges: [(source: String, target: String)] = try edges(after: start)
        var lastSource: String = start.source
        for (source, target) in edges {
            if source != lastSource { try addNode(source) }
            try addNode(target)
            lastSource = source
        }
        declaredEdge = edges.last
        return []
    }

    private func addNode(_ label: String) throws { try sql.run("INSERT OR IGNORE INTO nodes(label) VALUES(?)", label) }

    /// The next edges, in the order of their names.
    func nextEdges() throws -> [(source: String, target: String)]? {
        let edges: [(source: String, target: String)] = try edges(after: lastEdge)
        lastEdge = edges.last ?? lastEdge
        return edges.isEmpty ? nil : edges
    }

    private func edges(after last: (source: String, target: String)) throws -> [(source: String, target: String)] {
        try sql.all(
            """
            SELECT source, target FROM edges WHERE (source, target) > (?, ?)
                AND (NOT ? OR EXISTS(SELECT 1 FROM nodes WHERE label = source)
                    AND EXISTS(SELECT 1 FROM nodes WHERE label = target))
            ORDER BY source, target LIMIT ?
            """, last.source, last.target, isClosed, Self.rowsAtOnce
        ) { try ($0[0], $0[1]) }
    }
}
