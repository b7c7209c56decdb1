import Coding
import ShardStore

/// Reads the edges of a resolved ``FollowCollection``, in the order of their names. Where two lists disagree, the newer one wins.
struct FollowEdges {
    /// One end of an edge.
    struct Node {
        let label: String
        /// Its number among the declared nodes, if it is one and the reader was asked for that.
        let number: Int?
    }

    typealias Follows = (source: Node, targets: [Node])

    /// A node with what can end its edges in one direction.
    private struct End {
        let node: Node
        /// The time of its last own list, and of the last that was read by id.
        let listAt: Int64, listByIDAt: Int64
        /// When its own check has found it gone.
        let absentAt: Int64

        init(_ row: StoredRow) throws {
            node = try Node(label: row[0], number: row[1])
            (listAt, listByIDAt, absentAt) = try (row[2] ?? .min, row[3] ?? .min, row[4] ?? .min)
        }

        func ends(_ claim: Claim) -> Bool { (claim.hasID ? listByIDAt : listAt) > claim.at || absentAt >= claim.at }
    }

    /// What a list says about one edge.
    private struct Claim {
        /// The target's number in the ``AccountDirectory``.
        let target: Int
        var at: Int64
        /// Whether the list has given the id of the account in it.
        var hasID: Bool
    }

    private let sql: StatementCache
    private let isClosed: Bool
    private let findsNumbers: Bool
    /// The source that was read last. No name is empty.
    private var last: String = ""
    private var targets: [Int: End] = [:]

    /// - Parameter isClosed: keeps only the edges between declared nodes.
    init(in sql: StatementCache, isClosed: Bool, findsNumbers: Bool) {
        self.sql = sql
        self.isClosed = isClosed
        self.findsNumbers = findsNumbers || isClosed
    }

    /// How the tables `entries` and `claims` keep an account of a list.
    static func code(of account: Int, hasID: Bool) -> Int { 2 * account + (hasID ? 1 : 0) }

    /// The edges of the next sources; `nil` after the last.
    mutating func next() async throws -> [Follows]? {
        try Task.checkCancellation()
        await Task.yield()
        var sources: [(label: String, claims: [Claim])] = []
        var count: Int = 0
        let _: Bool? = try sql.scan("SELECT source, at, targets FROM claims WHERE source > ? ORDER BY 1", last) { row in
            let label: String = try row[0]
            if label != sources.last?.label {
                guard count < AccountDirectory.rowsAtOnce else { return true }
                sources.append((label, []))
            }
            let claims: [Claim] = try Self.claims(in: row)
            sources[sources.count - 1].claims += claims
            count += claims.count
            return nil
        }
        guard let end = sources.last?.label else { return nil }
        last = end
        return try sources.compactMap { try follows(of: $0.label, by: $0.claims) }
    }

    /// The accounts that one account follows.
    mutating func targets(of label: String) throws -> [Node] {
        let claims: [[Claim]] = try sql.all(
            "SELECT source, at, targets FROM claims WHERE source = ?", label, read: Self.claims)
        return try follows(of: label, by: Array(claims.joined()))?.targets ?? []
    }

    private static func claims(in row: StoredRow) throws -> [Claim] {
        let at: Int64 = try row[1]
        return try [Int](encoded: row[2] as [UInt8]).map { Claim(target: $0 / 2, at: at, hasID: $0 % 2 == 1) }
    }

    private mutating func follows(of label: String, by claims: [Claim]) throws -> Follows? {
        let source: End? = try sql.first(
            """
            SELECT ?1, iif(?2, (SELECT id FROM nodes WHERE label = ?1 AND mention NOT NULL), NULL), at, idsAt,
                (SELECT at FROM absent WHERE label = ?1)
            FROM (SELECT 1) LEFT JOIN owners ON outgoing = 1 AND label = ?1
            """, label, findsNumbers, read: End.init)
        guard let source, !isClosed || source.node.number != nil else { return nil }

        let ends: [End] = try claims.map { try target($0.target) }
        let order: [Int] = ends.indices.sorted { ends[$0].node.label < ends[$1].node.label }
        var kept: [Node] = []
        var rest: ArraySlice<Int> = order[...]
        while let first = rest.popFirst() {
            var claim: Claim = claims[first]
            while let other = rest.first, ends[other].node.label == ends[first].node.label {
                (claim.at, claim.hasID) = (max(claim.at, claims[other].at), claim.hasID || claims[other].hasID)
                rest.removeFirst()
            }
            let node: Node = ends[first].node
            guard node.label != label, !isClosed || node.number != nil else { continue }
            if !source.ends(claim), !ends[first].ends(claim) { kept.append(node) }
        }
        return kept.isEmpty ? nil : (source.node, kept)
    }

    private mutating func target(_ account: Int) throws -> End {
        if let known = targets[account] { return known }
        let found: End? = try sql.first(
            """
            SELECT own.label, iif(?2, (SELECT id FROM nodes WHERE label = own.label AND mention NOT NULL), NULL),
                owners.at, idsAt, (SELECT at FROM absent WHERE label = own.label)
            FROM mentions own LEFT JOIN owners ON outgoing = 0 AND owners.label = own.label WHERE own.id = ?1
            """, account, findsNumbers, read: End.init)
        guard let found else { throw sql.damage("account \(account) is missing in `mentions`") }
        if targets.count == AccountDirectory.accountsInMemory { targets.removeAll(keepingCapacity: true) }
        targets[account] = found
        return found
    }
}
