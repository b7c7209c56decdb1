import Checks
import Foundation
import ShardStore
import Tables

/// Writes who follows whom: one edge for each pair, from the follower to the followed.
///
/// A follow can stand in two lists, which may be in different shards. So all lists are first collected in a temporary
/// database, and memory stays bounded.
package struct FollowGraph: Sendable {
    /// The attributes of every node.
    private static let answerAttributes: [String] = ["accountID", "verdict", "flags"]
    /// Pieces of lists that are read at a time: at most some ten thousand names.
    private static let piecesPerPage: Int = 32

    private let access: DatasetAccess
    private let lists: FollowFilter
    /// The dataset whose rows are the nodes. Without one, the nodes are the users that were asked about.
    private let dataset: DatasetRecord?

    /// The graph of the whole cluster, or of one service.
    init(service: ServiceName?, asOf: Timestamp?, with access: DatasetAccess) {
        self.access = access
        lists = FollowFilter(service: service, asOf: asOf)
        dataset = nil
    }

    /// - Parameter withAllLists: also takes the lists of accounts that are not in the dataset.
    package init(
        of dataset: DatasetRecord, asOf: Timestamp? = nil, withAllLists: Bool = false, with access: DatasetAccess
    ) {
        self.access = access
        self.dataset = dataset
        lists = FollowFilter(dataset: withAllLists ? nil : dataset.id, asOf: asOf)
    }

    /// Returns the number of edges.
    @discardableResult
    package func write(_ format: GraphFormat, to write: ([UInt8]) async throws -> Void) async throws -> Int {
        let writer = GraphWriter(format, attributes: attributes)
        let collection = try FollowCollection(in: access.environment.scratchFolder)
        var bytes: [UInt8] = writer.header
        func flush() async throws {
            if !bytes.isEmpty { try await write(bytes) }
            bytes.removeAll(keepingCapacity: true)
        }
        func declare(_ answer: AccountAnswer, _ further: @autoclosure () -> [String]) throws {
            guard try collection.declare(answer.user.screenName.folded) else { return }
            let values: [String] = [answer.user.accountID?.text ?? "", answer.verdict?.name ?? "", answer.flags.text]
            writer.node(answer.user.screenName.folded, values: values + further(), into: &bytes)
        }

        try await flush()
        if format == .graphml, let dataset {
            var rows = DatasetRows(of: dataset, asOf: lists.asOf, with: access)
            while let page = try await rows.next() {
                for (_, row) in page {
                    if let answer = row.answer { try declare(answer, ["true"] + row.ownCells.map(\.text)) }
                }
                try await flush()
            }
        }
        if format == .graphml, lists.dataset == nil {
            try await access.readAll(.askedAccounts(lists.service, asOf: lists.asOf), pageSize: CommonLimits.pageItems)
            {
                for answer in $0 { try declare(answer, outside) }
                try await flush()
            }
        }
        try await access.readAll(.follows(lists), pageSize: Self.piecesPerPage) { try $0.forEach(collection.add) }
        while format == .graphml, let edges = try collection.nextEdges() {
            for name in edges.flatMap({ [$0.source, $0.target] }) where try collection.declare(name) {
                writer.node(name, values: Self.answerAttributes.map { _ in "" } + outside, into: &bytes)
            }
            try await flush()
        }
        var count: Int = 0
        while let edges = try collection.nextEdges() {
            for edge in edges { writer.edge(from: edge.source, to: edge.target, into: &bytes) }
            count += edges.count
            try await flush()
        }
        bytes += writer.footer
        try await flush()
        return count
    }

    private var attributes: [GraphWriter.Attribute] {
        let own: [String] = dataset?.headings ?? []
        let answers: [GraphWriter.Attribute] = Self.answerAttributes.map { .init(AnswerTable.heading($0, beside: own)) }
        guard dataset != nil else { return answers }
        return answers + [.init(AnswerTable.heading("inDataset", beside: own), isFlag: true)] + own.map { .init($0) }
    }

    /// The further values of a node that is not in the dataset.
    private var outside: [String] { dataset.map { ["false"] + $0.headings.map { _ in "" } } ?? [] }
}

/// A temporary database of what lists say about follows. Where two lists disagree, the newer one wins.
private final class FollowCollection {
    private static let edgesAtOnce: Int = 2000

    private let sql: StatementCache
    /// The last edge that ``nextEdges()`` returned. No name is empty.
    private var lastEdge: (source: String, target: String) = ("", "")
    private var isAtEnd: Bool = false

    init(in folder: String) throws {
        let path: String = "\(folder)/graph-\(UUID().uuidString).db"
        // The open file stays usable, and nothing is left after a crash.
        defer { unlink(path) }
        let connection = try Connection(path: path)
        try connection.execute(
            """
            PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA locking_mode = EXCLUSIVE;
            PRAGMA cache_size = -32768;
            CREATE TABLE nodes(name TEXT PRIMARY KEY) WITHOUT ROWID;
            CREATE TABLE lists(owner TEXT, outgoing INTEGER, at INTEGER, PRIMARY KEY(owner, outgoing)) WITHOUT ROWID;
            CREATE TABLE follows(source TEXT, target TEXT, at INTEGER, PRIMARY KEY(source, target)) WITHOUT ROWID;
            BEGIN;
            """)
        sql = StatementCache(connection)
    }

    /// Returns whether the node is new.
    func declare(_ name: String) throws -> Bool { try sql.run("INSERT OR IGNORE INTO nodes VALUES(?)", name) == 1 }

    func add(_ piece: FollowPiece) throws {
        let (owner, isOutgoing) = (piece.owner.folded, piece.direction == .followings)
        try sql.run(
            "INSERT INTO lists VALUES(?, ?, ?) ON CONFLICT DO UPDATE SET at = max(at, excluded.at)", owner, isOutgoing,
            piece.at.milliseconds)
        for name in piece.names {
            try sql.run(
                "INSERT INTO follows VALUES(?, ?, ?) ON CONFLICT DO UPDATE SET at = max(at, excluded.at)",
                isOutgoing ? owner : name.folded, isOutgoing ? name.folded : owner, piece.at.milliseconds)
        }
    }

    /// The next edges, in the order of their names. After `nil` it begins again.
    func nextEdges() throws -> [(source: String, target: String)]? {
        guard !isAtEnd else {
            (isAtEnd, lastEdge) = (false, ("", ""))
            return nil
        }
        let edges: [(source: String, target: String)] = try sql.all(
            """
            SELECT source, target FROM follows WHERE (source, target) > (?, ?)
                AND NOT EXISTS(SELECT 1 FROM lists WHERE owner = source AND outgoing = 1 AND lists.at > follows.at)
                AND NOT EXISTS(SELECT 1 FROM lists WHERE owner = target AND outgoing = 0 AND lists.at > follows.at)
            ORDER BY source, target LIMIT ?
            """, lastEdge.source, lastEdge.target, Self.edgesAtOnce
        ) { try ($0[0], $0[1]) }
        (isAtEnd, lastEdge) = (edges.count < Self.edgesAtOnce, edges.last ?? lastEdge)
        return edges
    }
}
