import Checks
import Coding
import Foundation
import ShardStore

/// A temporary database of what lists say about follows. Where two lists disagree, the newer one wins.
///
/// An account is its id (I12). It is shown under the last name that was seen for it, or as `id:ID` if that name was seen
/// with another id since. A name without an id means the account that last had it, unless it is seen after a rename.
final class FollowCollection {
    /// The steps from mentions to edges. Each goes through its table range by range, so that no statement takes long.
    private enum Resolution: Int, CaseIterable { case accounts, names, follows }

    private static let rowsAtOnce: Int = 2000

    private let sql: StatementCache
    private let isClosed: Bool
    /// The last mention that ``nextAccounts()`` has looked at.
    private var lastAccount: Int = 0
    private var resolution: (step: Resolution?, first: Int) = (.accounts, 0)
    private var lastMention: Int = 0
    private var lastNode: Int = 0
    /// The last edge that ``nextEdges()`` returned. No name is empty.
    private var lastEdge: (source: String, target: String) = ("", "")
    /// The last edge whose ends are among the nodes; `nil` when all are.
    private var declaredEdge: (source: String, target: String)? = ("", "")

    /// - Parameter isClosed: keeps only the edges between declared nodes.
    init(in folder: String, isClosed: Bool) throws {
        self.isClosed = isClosed
        // The `key` of a mention is `id:ID`, or a name without an id. `label` is the node that it belongs to.
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE mentions(id INTEGER PRIMARY KEY, key TEXT UNIQUE, account TEXT, name TEXT, at INTEGER, label TEXT);
                CREATE TABLE holders(name TEXT PRIMARY KEY, mention INTEGER, at INTEGER) WITHOUT ROWID;
                CREATE TABLE declared(mention INTEGER PRIMARY KEY, cells BLOB);
                CREATE TABLE lists(owner INTEGER, outgoing INTEGER, at INTEGER, ids INTEGER, PRIMARY KEY(owner, outgoing, at))
                    WITHOUT ROWID;
                CREATE TABLE entries(owner INTEGER, outgoing INTEGER, other INTEGER, at INTEGER);
                CREATE TABLE owners(label TEXT, outgoing INTEGER, at INTEGER, idsAt INTEGER, PRIMARY KEY(label, outgoing))
                    WITHOUT ROWID;
                CREATE TABLE follows(source TEXT, target TEXT, at INTEGER, hasID INTEGER, PRIMARY KEY(source, target))
                    WITHOUT ROWID;
                CREATE TABLE nodes(id INTEGER PRIMARY KEY, label TEXT UNIQUE, mention INTEGER);
                CREATE TABLE absent(label TEXT PRIMARY KEY, at INTEGER) WITHOUT ROWID;
                """)
    }

    // MARK: Collecting

    /// Adds a node that is there without edges too. The first values of an account stay.
    func declare(_ answer: AccountAnswer, values: [String]) throws {
        var mention: Mention = answer.mention
        if mention.account == nil { mention.at = answer.checkedAt ?? mention.at }
        let id: Int = try number(of: mention)
        try sql.run("INSERT OR IGNORE INTO declared VALUES(?, ?)", id, values.encoded())
        // A name that nobody has is no longer that of the account which lists once showed under it.
        guard mention.account == nil, answer.verdict == .nonexistent, let name = mention.name else { return }
        try noteHolder(id, of: name.folded, at: mention.at.milliseconds)
    }

    func add(_ piece: FollowPiece) throws {
        let (owner, isOutgoing) = (try number(of: piece.owner), piece.direction == .followings)
        try sql.run(
            "INSERT OR IGNORE INTO lists VALUES(?, ?, ?, ?)", owner, isOutgoing, piece.at.milliseconds, piece.isByID)
        for (entry, at) in piece.entries.map({ ($0, piece.at) }) + piece.carried.map({ ($0, $0.at) }) {
            try sql.run("INSERT INTO entries VALUES(?, ?, ?, ?)", owner, isOutgoing, number(of: entry), at.milliseconds)
        }
    }

    private func number(of mention: Mention) throws -> Int {
        let key: String = mention.account.map { ScreenName(id: $0).folded } ?? mention.name?.folded ?? ""
        let (name, at) = (mention.name?.folded, mention.name == nil ? -1 : mention.at.milliseconds)
        let known: (id: Int, at: Int64, name: String?)? = try sql.first(
            "SELECT id, at, name FROM mentions WHERE key = ?", key
        ) {
            try ($0[0], $0[1], $0[2])
        }
        let id: Int = known?.id ?? lastMention + 1
        if let known {
            if known.at < at { try sql.run("UPDATE mentions SET name = ?, at = ? WHERE id = ?", name, at, id) }
            if known.at >= at, known.name == name { return id }
        } else {
            try sql.run("INSERT INTO mentions VALUES(?, ?, ?, ?, ?, NULL)", id, key, mention.account?.text, name, at)
            lastMention = id
        }
        if mention.account != nil, let name { try noteHolder(id, of: name, at: at) }
        return id
    }

    private func noteHolder(_ mention: Int, of name: String, at: Int64) throws {
        try sql.run(
            "INSERT INTO holders VALUES(?1, ?2, ?3) ON CONFLICT DO UPDATE SET mention = ?2, at = ?3 WHERE at < ?3",
            name, mention, at)
    }

    // MARK: Resolving

    /// Does a part of the work between collecting and reading. Returns `false` when all is done.
    func resolveSome() throws -> Bool {
        guard let step = resolution.step else { return false }
        let (first, last) = (resolution.first, resolution.first + Self.rowsAtOnce - 1)
        var end: Int = lastMention
        switch step {
        case .accounts:
            try sql.run(
                """
                UPDATE mentions SET label = iif((SELECT mention FROM holders WHERE name = mentions.name) = id, name, key)
                WHERE id BETWEEN ? AND ? AND account NOT NULL
                """, first, last)
        case .names: try resolveNames(first, last)
        case .follows:
            end = try sql.value("SELECT max(rowid) FROM entries") ?? 0
            try sql.run(
                """
                INSERT INTO follows
                SELECT iif(outgoing, own.label, far.label), iif(outgoing, far.label, own.label), entries.at, far.account NOT NULL
                FROM entries CROSS JOIN mentions own ON own.id = owner CROSS JOIN mentions far ON far.id = other
                WHERE entries.rowid BETWEEN ? AND ? AND own.label != far.label
                ON CONFLICT DO UPDATE SET at = max(at, excluded.at), hasID = max(hasID, excluded.hasID)
                """, first, last)
        }
        resolution = last < end ? (step, last + 1) : (Resolution(rawValue: step.rawValue + 1), 0)
        return true
    }

    /// Labels the names without ids. Then all labels of the range are known, and its lists and nodes can go by them.
    private func resolveNames(_ first: Int, _ last: Int) throws {
        try sql.run(
            """
            UPDATE mentions SET label = ifnull(
                (SELECT holder.label FROM holders CROSS JOIN mentions holder ON holder.id = holders.mention
                WHERE holders.name = mentions.key AND (holder.name = mentions.key OR holder.at > mentions.at)), key)
            WHERE id BETWEEN ? AND ? AND account IS NULL
            """, first, last)
        try sql.run(
            """
            INSERT INTO owners SELECT label, outgoing, lists.at, iif(ids, lists.at, 0)
            FROM lists CROSS JOIN mentions ON id = owner WHERE owner BETWEEN ? AND ?
            ON CONFLICT DO UPDATE SET at = max(at, excluded.at), idsAt = max(idsAt, excluded.idsAt)
            """, first, last)
        try sql.run(
            """
            INSERT OR IGNORE INTO nodes(label, mention) SELECT label, id FROM declared CROSS JOIN mentions ON id = mention
            WHERE mention BETWEEN ? AND ? ORDER BY mention
            """, first, last)
    }

    // MARK: Accounts without edges

    /// The next accounts that have an id, after resolving.
    func nextAccounts() throws -> [(id: AccountID, label: String, isDeclared: Bool)]? {
        guard lastAccount < lastMention else { return nil }
        defer { lastAccount += Self.rowsAtOnce }
        let rows: [(id: String, label: String, isDeclared: Bool)] = try sql.all(
            """
            SELECT account, label, EXISTS(SELECT 1 FROM nodes WHERE nodes.label = mentions.label) FROM mentions
            WHERE id > ? AND id <= ? AND account NOT NULL
            """, lastAccount, lastAccount + Self.rowsAtOnce
        ) { try ($0[0], $0[1], $0[2]) }
        return rows.compactMap { row in
            row.isDeclared || !isClosed ? AccountID(row.id).map { ($0, row.label, row.isDeclared) } : nil
        }
    }

    /// Takes away an account's edges, except those of lists that have shown it after `time`.
    func removeEdges(of label: String, upTo time: Timestamp) throws {
        try sql.run("REPLACE INTO absent VALUES(?, ?)", label, time.milliseconds)
    }

    // MARK: Reading

    /// The next nodes: the declared ones in their order, then the other ends of edges, which have no `values`.
    func nextNodes() throws -> [(name: String, account: String, values: [String]?)]? {
        let nodes: [(id: Int, name: String, account: String, values: [String]?)] = try sql.all(
            """
            SELECT nodes.id, label, ifnull(iif(label GLOB 'id:*', substr(label, 4), (SELECT account FROM holders
                CROSS JOIN mentions holder ON holder.id = holders.mention
                WHERE holders.name = nodes.label AND holder.label = nodes.label)), ''), cells
            FROM nodes LEFT JOIN declared USING(mention) WHERE nodes.id > ? ORDER BY nodes.id LIMIT ?
            """, lastNode, Self.rowsAtOnce / 8
        ) { row in try (row[0], row[1], row[2], (row[3] as [UInt8]?).map { try [String](encoded: $0) }) }
        lastNode = nodes.last?.id ?? lastNode
        guard nodes.isEmpty else { return nodes.map { ($0.name, $0.account, $0.values) } }
        guard let start = declaredEdge else { return nil }
        let edges: [(source: String, target: String)] = try edges(after: start)
        for name in edges.flatMap({ [$0.source, $0.target] }) {
            try sql.run("INSERT OR IGNORE INTO nodes(label) VALUES(?)", name)
        }
        declaredEdge = edges.last
        return []
    }

    /// The next edges, in the order of their names.
    func nextEdges() throws -> [(source: String, target: String)]? {
        let edges: [(source: String, target: String)] = try edges(after: lastEdge)
        lastEdge = edges.last ?? lastEdge
        return edges.isEmpty ? nil : edges
    }

    private func edges(after last: (source: String, target: String)) throws -> [(source: String, target: String)] {
        try sql.all(
            """
            SELECT source, target FROM follows WHERE (source, target) > (?, ?)
                AND NOT EXISTS(SELECT 1 FROM owners
                    WHERE label = source AND outgoing = 1 AND iif(hasID, idsAt, owners.at) > follows.at)
                AND NOT EXISTS(SELECT 1 FROM owners
                    WHERE label = target AND outgoing = 0 AND iif(hasID, idsAt, owners.at) > follows.at)
                AND NOT EXISTS(SELECT 1 FROM absent WHERE label IN (source, target) AND absent.at >= follows.at)
                AND (NOT ? OR (SELECT count(*) FROM nodes WHERE label IN (source, target)) = 2)
            ORDER BY source, target LIMIT ?
            """, last.source, last.target, isClosed, Self.rowsAtOnce
        ) { try ($0[0], $0[1]) }
    }
}

extension StatementCache {
    /// A database for one export. Its open file stays usable without a name, so nothing is left after a crash.
    static func scratch(in folder: String, tables: String) throws -> StatementCache {
        let path: String = "\(folder)/export-\(UUID().uuidString).db"
        defer { unlink(path) }
        let connection = try Connection(path: path)
        try connection.execute(
            """
            PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA locking_mode = EXCLUSIVE;
            PRAGMA cache_size = -8192;
            \(tables)
            BEGIN;
            """)
        return StatementCache(connection)
    }
}
