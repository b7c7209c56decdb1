import Checks
import Coordinator
import Pages
import Tables

import struct API.DatasetNetwork

/// Writes who follows whom: one edge for each pair, from the follower to the followed.
///
/// A follow can stand in two lists, which may be in different shards and have other names for its accounts. So all lists are first collected in a temporary
/// database, and memory stays bounded.
package struct FollowGraph: Sendable {
    /// The attributes of every node.
    private static let answerAttributes: [AnswerColumn] = [.accountID, .verdict, .flags]
    /// Pieces of lists that are read at a time: at most some ten thousand names.
    private static let piecesPerPage: Int = 32

    private let access: DatasetAccess
    private let lists: FollowFilter
    /// The dataset whose rows are the nodes. Without one, the nodes are the users that were asked about.
    private let dataset: DatasetRecord?
    /// Keeps only the dataset's own accounts.
    package var isWithin: Bool = false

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
        if format == .html {
            let network: DatasetNetwork = try await network()
            try await write(NetworkFile.bytes(of: network))
            return network.follows
        }
        let collection = try FollowCollection(in: access.environment.scratchFolder, isClosed: isWithin)
        var kinds: [GraphWriter.Kind?] = (dataset?.headings ?? []).map { _ in nil }
        var bytes: [UInt8] = []
        func flush() async throws {
            if !bytes.isEmpty { try await write(bytes) }
            bytes.removeAll(keepingCapacity: true)
        }
        func declare(_ answer: AccountAnswer, _ further: @autoclosure () -> [String]) throws {
            let values: [String] = [answer.verdict?.name ?? "", answer.flags.text]
            try collection.declare(answer, values: format == .graphml ? values + further() : [])
        }
        if let dataset {
            var rows = DatasetRows(of: dataset, asOf: lists.asOf, with: access)
            while let page = try await rows.next() {
                for (_, row) in page {
                    guard let answer = row.answer else { continue }
                    try declare(answer, ["true"] + (row.ownCells + AnswerTable.cells(details, of: row)).map(\.text))
                    for (column, cell) in zip(kinds.indices, row.ownCells) where !cell.text.isEmpty {
                        kinds[column] = max(kinds[column] ?? .integer, GraphWriter.Kind(of: cell.text))
                    }
                }
            }
        }
        if lists.dataset == nil, !isWithin {
            try await access.readAll(.askedAccounts(lists.service, asOf: lists.asOf), pageSize: CommonLimits.pageItems)
            {
                for answer in $0 { try declare(answer, outside) }
            }
        }
        try await addFollows(to: collection)
        let writer = GraphWriter(format, attributes: attributes(ofKinds: kinds))
        bytes = writer.header
        while format == .graphml, let nodes = try collection.nextNodes() {
            for node in nodes {
                writer.node(
                    node.name, values: [node.account] + (node.values ?? ["", ""] + outside) + [node.name], into: &bytes)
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

    /// What a picture of the dataset's own accounts needs.
    func network() async throws -> DatasetNetwork {
        guard let dataset else { throw Refusal.conflict("only a dataset has a picture; choose another format") }
        let folder: String = access.environment.scratchFolder
        let collection = try FollowCollection(in: folder, isClosed: isWithin)
        var rows = DatasetRows(of: dataset, asOf: lists.asOf, with: access)
        while let page = try await rows.next() {
            for (_, row) in page {
                guard let answer = row.answer else { continue }
                try collection.declare(answer, values: NetworkSummary.values(of: row, answer))
            }
        }
        try await addFollows(to: collection)
        return try await NetworkSummary(of: dataset, in: folder).summarise(collection)
    }

    private func addFollows(to collection: FollowCollection) async throws {
        try await access.readAll(.follows(lists), pageSize: Self.piecesPerPage) { try $0.forEach(collection.add) }
        while try collection.resolveSome() { await Task.yield() }
        try await removeAbsentAccounts(from: collection)
    }

    /// An account that is gone or has opted out has no edges, although older lists still have it. If a list has shown it since, it
    /// is back. For a dataset's own accounts, the graph goes by their checks alone, as the table does.
    private func removeAbsentAccounts(from collection: FollowCollection) async throws {
        guard try await access.hasJobs() else { return }
        let finder = AccountFinder(access: access)
        try await finder.catchUp()
        while let accounts = try collection.nextAccounts() {
            for case (let account, let time?) in try await zip(
                accounts, finder.absences(of: accounts.map(\.id), asOf: lists.asOf))
            {
                let isOwn: Bool = account.isDeclared && lists.dataset != nil
                try collection.removeEdges(of: account.label, upTo: isOwn ? Timestamp(milliseconds: .max) : time)
            }
        }
    }

    /// - Parameter kinds: those of the dataset's own columns; `nil` for one that is empty.
    private func attributes(ofKinds kinds: [GraphWriter.Kind?]) -> [GraphWriter.Attribute] {
        let own: [String] = dataset?.headings ?? []
        var all: [GraphWriter.Attribute] = Self.answerAttributes.map {
            .init(AnswerTable.heading($0.rawValue, beside: own))
        }
        if let dataset {
            all.append(.init(AnswerTable.heading("inDataset", beside: own), kind: .flag))
            all += own.indices.map { .init(own[$0], kind: $0 == dataset.accountColumn ? .text : kinds[$0] ?? .text) }
            all += details.map { column in
                let isCount: Bool = [.followersCount, .followingsCount, .postsCount].contains(column)
                return .init(AnswerTable.heading(column.rawValue, beside: own), kind: isCount ? .integer : .text)
            }
        }
        return all + [.init(AnswerTable.heading("label", beside: own))]
    }

    /// The further values of a node that is not in the dataset.
    private var outside: [String] {
        dataset.map { ["false"] + repeatElement("", count: $0.headings.count + details.count) } ?? []
    }

    /// The answer columns that only the dataset's own accounts have.
    private var details: [AnswerColumn] {
        (dataset?.hasSenders == true ? AnswerColumn.reach : [])
            + (dataset?.hasDetails == true ? AnswerColumn.details : [])
    }
}
