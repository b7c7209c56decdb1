import Checks
import Tables

/// Writes who follows whom: one edge for each pair, from the follower to the followed.
///
/// A follow can stand in two lists, which may be in different shards and have other names for its accounts. So all lists are first collected in a temporary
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
            let values: [String] = [answer.verdict?.name ?? "", answer.flags.text]
            try collection.declare(answer, values: format == .graphml ? values + further() : [])
        }
        try await flush()
        if let dataset {
            var rows = DatasetRows(of: dataset, asOf: lists.asOf, with: access)
            while let page = try await rows.next() {
                for (_, row) in page {
                    if let answer = row.answer { try declare(answer, ["true"] + row.ownCells.map(\.text)) }
                }
            }
        }
        if lists.dataset == nil {
            try await access.readAll(.askedAccounts(lists.service, asOf: lists.asOf), pageSize: CommonLimits.pageItems)
            {
                for answer in $0 { try declare(answer, outside) }
            }
        }
        try await access.readAll(.follows(lists), pageSize: Self.piecesPerPage) { try $0.forEach(collection.add) }
        while try collection.resolveSome() { await Task.yield() }
        while format == .graphml, let nodes = try collection.nextNodes() {
            for node in nodes {
                writer.node(node.name, values: [node.account] + (node.values ?? ["", ""] + outside), into: &bytes)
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
