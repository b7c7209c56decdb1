import Coding
import ShardMessages
import ShardStore
import Values

/// A temporary database of what lists say about follows. ``FollowEdges`` reads its edges.
final class FollowCollection {
    private static let rowsAtOnce: Int = AccountDirectory.rowsAtOnce
    /// A longer row of `claims` would not fit into its page, and be copied for each comparison.
    private static let accountsPerRow: Int = 200

    private let directory: AccountDirectory
    private let isClosed: Bool
    private var lastNode: Int = 0
    private var claims: Int = 0

    private var sql: StatementCache { directory.sql }
    var steps: CrawlSteps { CrawlSteps(directory: directory) }

    /// - Parameter isClosed: keeps only the edges between declared nodes.
    init(in folder: String, isClosed: Bool) throws {
        self.isClosed = isClosed
        directory = try AccountDirectory(
            in: folder,
            tables: """
                CREATE TABLE declared(mention INTEGER PRIMARY KEY, cells BLOB);
                CREATE TABLE counted(mention INTEGER, outgoing INTEGER, PRIMARY KEY(mention, outgoing)) WITHOUT ROWID;
                CREATE TABLE lists(owner INTEGER, outgoing INTEGER, at INTEGER, ids INTEGER);
                CREATE TABLE entries(owner INTEGER, outgoing INTEGER, at INTEGER, others BLOB);
                CREATE TABLE owners(label TEXT, outgoing INTEGER, at INTEGER, idsAt INTEGER, PRIMARY KEY(outgoing, label))
                    WITHOUT ROWID;
                CREATE TABLE claims(source TEXT, number INTEGER, at INTEGER, targets BLOB, PRIMARY KEY(source, number))
                    WITHOUT ROWID;
                CREATE TABLE nodes(id INTEGER PRIMARY KEY, label TEXT UNIQUE, mention INTEGER);
                CREATE TABLE absences(mention INTEGER PRIMARY KEY, at INTEGER);
                CREATE TABLE absent(label TEXT PRIMARY KEY, at INTEGER) WITHOUT ROWID;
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
        func isCounted(_ account: Int?) throws -> Bool {
            try sql.exists(
                "SELECT 1 FROM counted WHERE mention = ? AND outgoing = ?", account, piece.direction == .followings)
        }
        return try isCounted(directory.number(of: piece.owner)) || isCounted(directory.holder(of: piece.owner))
    }

    func add(_ piece: FollowPiece) throws {
        let owner: Int = try directory.add(piece.owner)
        let isOutgoing: Bool = piece.direction == .followings
        func add(_ entries: ArraySlice<Mention>, at: Timestamp) throws {
            let others: [Int] = try entries.map {
                FollowEdges.code(of: try directory.add($0), hasID: $0.account != nil)
            }
            try sql.run("INSERT INTO entries VALUES(?, ?, ?, ?)", owner, isOutgoing, at.milliseconds, others.encoded())
        }
        try sql.run("INSERT INTO lists VALUES(?, ?, ?, ?)", owner, isOutgoing, piece.at.milliseconds, piece.isByID)
        for first in stride(from: 0, to: piece.entries.count, by: Self.accountsPerRow) {
            try add(piece.entries[first...].prefix(Self.accountsPerRow), at: piece.at)
        }
        for entry in piece.carried { try add([entry], at: entry.at) }
    }

    /// Applies the accounts' own checks. An account that is gone or has opted out loses its edges, unless a newer list
    /// contains it.
    ///
    /// - Parameter rowsDecide: if set, a newer list does not bring back an account that has a row; only its own check
    ///   does.
    func addChecks(from finder: AccountFinder, asOf: Timestamp?, rowsDecide: Bool, upTo end: Double) async throws {
        try directory.flush()
        finder.access.meter.begin(upTo: end, units: directory.count)
        for first in stride(from: 0, through: directory.count, by: Self.rowsAtOnce) {
            let accounts: [(number: Int, id: AccountID?, isDeclared: Bool)] = try sql.all(
                """
                SELECT id, account, mention NOT NULL FROM mentions LEFT JOIN declared ON mention = id
                WHERE id >= ? AND id < ? AND account NOT NULL AND (NOT ? OR mention NOT NULL OR EXISTS(
                    SELECT 1 FROM mentions named CROSS JOIN declared own ON own.mention = named.id
                    WHERE named.key = mentions.name))
                """, first, first + Self.rowsAtOnce, isClosed
            ) { try ($0[0], AccountID($0[1] as String), $0[2]) }
            let found: [AccountID: AccountFinder.Account] = try await finder.accounts(
                accounts.compactMap(\.id), asOf: asOf)
            for case (let number, let id?, let isDeclared) in accounts {
                guard let account = found[id] else { continue }
                for mention in account.mentions { try directory.add(mention) }
                guard let at = account.absentAt?.milliseconds else { continue }
                try sql.run("INSERT INTO absences VALUES(?, ?)", number, isDeclared && rowsDecide ? Int64.max : at)
            }
            try Task.checkCancellation()
            finder.access.meter.advance(by: Self.rowsAtOnce)
        }
    }

    /// Turns the mentions into nodes and the entries into edges, after all were collected.
    func resolve(showingOn meter: WorkMeter, upTo end: Double) async throws {
        try await directory.assignLabels()
        try await steps.resolveStates()
        try await directory.run(
            """
            INSERT INTO owners SELECT label, outgoing, lists.at, iif(ids, lists.at, 0)
            FROM lists CROSS JOIN mentions ON id = owner WHERE lists.rowid BETWEEN ? AND ?
            ON CONFLICT DO UPDATE SET at = max(at, excluded.at), idsAt = max(idsAt, excluded.idsAt)
            """, upTo: sql.value("SELECT max(rowid) FROM lists") ?? 0)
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
        let rows: Int = try sql.value("SELECT max(rowid) FROM entries") ?? 0
        let rowsAtOnce: Int = Self.rowsAtOnce / 16
        meter.begin(upTo: end, units: rows)
        for first in stride(from: 1, through: rows, by: rowsAtOnce) {
            try addClaims(ofEntries: first..<first + rowsAtOnce)
            meter.advance(by: rowsAtOnce)
            try Task.checkCancellation()
            await Task.yield()
        }
    }

    /// Files the entries under the labels of those who follow.
    private func addClaims(ofEntries rows: Range<Int>) throws {
        let entries: [(owner: Int, isOutgoing: Bool, at: Int64, others: [UInt8])] = try sql.all(
            "SELECT * FROM entries WHERE rowid >= ? AND rowid < ?", rows.lowerBound, rows.upperBound
        ) { try ($0[0], $0[1], $0[2], $0[3]) }
        func claim(_ targets: [UInt8], of source: Int, at: Int64) throws {
            claims += 1
            try sql.run(
                "INSERT INTO claims SELECT label, ?, ?, ? FROM mentions WHERE id = ?", claims, at, targets, source)
        }
        for (owner, isOutgoing, at, others) in entries {
            if isOutgoing { try claim(others, of: owner, at: at) }
            for other in isOutgoing ? [] : try [Int](encoded: others) {
                try claim([FollowEdges.code(of: owner, hasID: other % 2 == 1)].encoded(), of: other / 2, at: at)
            }
        }
    }

    // MARK: Reading

    /// - Parameter findsNumbers: whether the reader tells which ends are declared nodes.
    func edges(findsNumbers: Bool) -> FollowEdges {
        FollowEdges(in: sql, isClosed: isClosed, findsNumbers: findsNumbers)
    }

    /// About the number of accounts that follow somebody.
    var sources: Int { min(claims, directory.count) }

    /// Passes on the values of each declared node.
    func forEachDeclared(_ take: ([String]) -> Void) throws {
        try sql.forEach("SELECT cells FROM declared") { take(try [String](encoded: $0[0] as [UInt8])) }
    }

    /// Makes nodes of the other ends of edges. They come after the declared ones, and have no `values`.
    func addUndeclaredNodes() async throws {
        var edges: FollowEdges = edges(findsNumbers: true)
        while !isClosed, let page = try await edges.next() {
            for (source, targets) in page {
                for node in [source] + targets where node.number == nil {
                    try sql.run("INSERT OR IGNORE INTO nodes(label) VALUES(?)", node.label)
                }
            }
        }
    }

    /// The next nodes, in the order in which they were added.
    func nextNodes() throws -> [(number: Int, name: String, account: String, values: [String]?)]? {
        let nodes: [(number: Int, name: String, account: String, values: [String]?)] = try sql.all(
            """
            SELECT nodes.id, nodes.label, coalesce(own.account, iif(nodes.label GLOB 'id:*', substr(nodes.label, 4),
                (SELECT account FROM holders CROSS JOIN mentions holder ON holder.id = holders.mention
                WHERE holders.name = nodes.label AND holder.label = nodes.label)), ''), cells
            FROM nodes LEFT JOIN declared USING(mention) LEFT JOIN mentions own ON own.id = nodes.mention
            WHERE nodes.id > ? ORDER BY nodes.id LIMIT ?
            """, lastNode, Self.rowsAtOnce / 8
        ) { row in try (row[0], row[1], row[2], (row[3] as [UInt8]?).map { try [String](encoded: $0) }) }
        lastNode = nodes.last?.number ?? lastNode
        return nodes.isEmpty ? nil : nodes
    }
}
