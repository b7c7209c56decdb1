import Coordinator
import Pages
import ShardMessages
import Tables
import Values

import struct API.DatasetNetwork
import struct API.ExportCounts

/// Writes who follows whom: one edge for each pair, from the follower to the followed.
///
/// A follow can stand in two lists, which may be in different shards and have other names for its accounts. So all lists are first collected in a temporary
/// database, and memory stays bounded.
package struct FollowGraph: Sendable {
    private typealias OwnColumn = (column: Int, kind: GraphWriter.Kind)

    /// A node's values begin with its verdict, its flags and `inDataset`. The details and the own cells follow.
    private static let leadingValues: Int = 3
    /// The attributes of every node.
    private static let answerAttributes: [AnswerColumn] = [.accountID, .verdict, .flags]

    private let access: DatasetAccess
    private let lists: FollowFilter
    /// The dataset whose rows are the nodes. Without one, the nodes are the users that were asked about.
    private let dataset: DatasetRecord?
    /// Whether the graph keeps only the dataset's own accounts.
    package var isWithin: Bool = false
    /// The headings of own columns that the nodes have.
    package var columns: [String] = []
    /// Which rows count as if the dataset did not have them.
    package var omits: @Sendable (AccountAnswer) -> Bool = { _ in false }

    /// The graph of the whole cluster, or of one service.
    package init(service: ServiceName?, asOf: Timestamp?, with access: DatasetAccess) {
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

    /// Sets ``columns`` from a list with commas. It refuses one that the graph cannot have, so that no download begins.
    package mutating func take(columns list: String?) throws(Refusal) {
        columns = list?.split(separator: ",").map(String.init) ?? []
        do { _ = try ownColumns() } catch { throw .conflict(error.description) }
    }

    private func ownColumns() throws(TableError) -> [Int] {
        try GraphColumns.named(columns, among: dataset?.headings ?? [], accountColumn: dataset?.accountColumn ?? 0)
    }

    /// The bytes with which every graph in this format begins, and no file of another program.
    package static func beginning(of format: GraphFormat) throws -> [UInt8] {
        format == .html
            ? Array(try NetworkFile.bytes(of: DatasetNetwork()).prefix(220))
            : Array(GraphWriter(format, attributes: [.init("")]).header.prefix(120))
    }

    /// What a written graph has.
    package struct Summary: Sendable {
        package var follows: Int
        /// The found accounts whose lists are too long. Only GraphML and the graph of a check count them.
        package var skippedLists: Int = 0
        /// Of the dataset's rows.
        package var counts: ExportCounts
    }

    @discardableResult
    package func write(_ format: GraphFormat, to write: ([UInt8]) async throws -> Void) async throws -> Summary {
        if format == .html {
            let (network, counts) = try await countedNetwork()
            try await write(NetworkFile.bytes(of: network))
            return Summary(follows: network.follows, counts: counts)
        }
        let collection = try FollowCollection(in: access.environment.scratchFolder, isClosed: isWithin)
        var bytes: [UInt8] = []
        func flush() async throws {
            if !bytes.isEmpty { try await write(bytes) }
            bytes.removeAll(keepingCapacity: true)
        }
        func values(of answer: AccountAnswer, _ further: @autoclosure () -> [String]) -> [String] {
            [answer.verdict?.name ?? "", answer.flags.text] + (format == .graphml ? further() : [])
        }
        let counts: ExportCounts = try await declareRows(in: collection) { row, answer in
            values(of: answer, ["true"] + (AnswerTable.cells(details, of: row) + row.ownCells).map(\.text))
        }
        let own: [OwnColumn] = format == .graphml ? try chooseColumns(in: collection) : []
        try await declareAskedAccounts(in: collection) { values(of: $0, outside) }
        // Whether the nodes have `depth` and `list`.
        let hasSteps = lists.dataset == nil && (format == .graphml || dataset != nil)
        if hasSteps { try await addListStates(to: collection) }
        try await addFollows(to: collection)
        if hasSteps, format == .graphml { try await collection.steps.findDepths() }
        if format == .graphml { try await collection.addUndeclaredNodes() }

        let writer = GraphWriter(format, attributes: attributes(with: own) + (hasSteps ? stepAttributes : []))
        let firstOwn: Int = firstOwnValue
        bytes = writer.header
        while format == .graphml, let nodes = try collection.nextNodes() {
            for node in nodes {
                let place = try hasSteps ? collection.steps.place(of: node.name) : nil
                let steps = place.map { [$0.depth.map(String.init) ?? "", $0.list.name] } ?? []
                let all: [String] = node.values ?? ["", ""] + outside
                var values: [String] = Array(all.prefix(firstOwn))
                if !own.isEmpty {
                    values.insert(contentsOf: own.map { all[firstOwn + $0.column] }, at: Self.leadingValues)
                }
                writer.node(node.name, values: [node.account] + values + [node.name] + steps, into: &bytes)
            }
            try await flush()
        }
        var count: Int = 0
        var edges: FollowEdges = collection.edges(findsNumbers: false)
        access.meter.begin(upTo: 1, units: collection.sources)
        while let page = try await edges.next() {
            for (source, targets) in page {
                for target in targets { writer.edge(from: source.label, to: target.label, into: &bytes) }
                count += targets.count
            }
            access.meter.advance(by: page.count)
            try await flush()
        }
        bytes += writer.footer
        try await flush()
        return Summary(
            follows: count, skippedLists: try collection.steps.foundAccountsWithSkippedLists(), counts: counts)
    }

    /// Writes the nodes as a table, in CSV or NDJSON.
    package func writeAccounts(asCSV: Bool, to write: ([UInt8]) async throws -> Void) async throws {
        let collection = try FollowCollection(in: access.environment.scratchFolder, isClosed: false)
        try await declareAskedAccounts(in: collection) { _ in [] }
        try await addListStates(to: collection)
        try await addFollows(to: collection)
        try await collection.steps.findDepths()
        try await collection.addUndeclaredNodes()

        let writer = NodeTableWriter(isCSV: asCSV)
        var bytes = writer.header
        while let nodes = try collection.nextNodes() {
            for node in nodes {
                let (depth, list) = try collection.steps.place(of: node.name)
                writer.row(name: node.name, id: node.account, depth: depth, list: list.name, into: &bytes)
            }
            if !bytes.isEmpty { try await write(bytes) }
            bytes.removeAll(keepingCapacity: true)
        }
        if !bytes.isEmpty { try await write(bytes) }
    }

    /// The data for the console's picture of the follows among the dataset's accounts.
    package func network() async throws -> DatasetNetwork { try await countedNetwork().network }

    private func countedNetwork() async throws -> (network: DatasetNetwork, counts: ExportCounts) {
        guard let dataset else { throw Refusal.conflict("only a dataset has a picture; choose another format") }
        let folder: String = access.environment.scratchFolder
        let collection = try FollowCollection(in: folder, isClosed: isWithin)
        let summary = try NetworkSummary(of: dataset, with: ownColumns(), in: folder)
        let counts: ExportCounts = try await declareRows(in: collection, values: summary.values)
        try await addFollows(to: collection)
        return (try await summary.summarise(collection, showingOn: access.meter), counts)
    }

    private func declareRows(in collection: FollowCollection, values: (AnswerRow, AccountAnswer) -> [String])
        async throws -> ExportCounts
    {
        var counts = ExportCounts()
        guard let dataset else { return counts }
        let asked: [Question] = dataset.questions.filter { question in
            lists.asOf.map { dataset.terms?.firstAsked(question) ?? $0 <= $0 } ?? true
        }
        var rows = DatasetRows(of: dataset, asOf: lists.asOf, contacts: .omitted, with: access)
        try await access.beginStage(upTo: 0.3, over: dataset)
        while let page = try await rows.next() {
            try Task.checkCancellation()
            for (_, row) in page {
                guard let answer = row.answer, !omits(answer) else { continue }
                try collection.declare(answer, values: values(row, answer), lists: asked.filter(answer.hasList))
                counts.count(row)
            }
        }
        return counts
    }

    private func declareAskedAccounts(in collection: FollowCollection, values: (AccountAnswer) -> [String]) async throws
    {
        guard lists.dataset == nil, !isWithin else { return }
        access.meter.begin(upTo: 0.3, units: try await access.countOfLists())
        try await access.readAll(.askedAccounts(lists.service, asOf: lists.asOf), pageSize: CommonLimits.pageItems) {
            access.meter.advance(by: $0.count)
            for answer in $0 { try collection.declare(answer, values: values(answer)) }
        }
    }

    private func addListStates(to collection: FollowCollection) async throws {
        try await access.readAll(.askedLists(lists.service, asOf: lists.asOf), pageSize: CommonLimits.pageItems) {
            try $0.forEach(collection.steps.add)
        }
    }

    private var stepAttributes: [GraphWriter.Attribute] {
        let own = dataset?.headings ?? []
        return [
            .init(AnswerTable.heading("depth", beside: own), kind: .integer),
            .init(AnswerTable.heading("list", beside: own)),
        ]
    }

    /// Adds the follows. A dataset's graph uses only the lists that its rows count.
    private func addFollows(to collection: FollowCollection) async throws {
        try await access.readFollows(lists, upTo: 0.55) { pieces in
            for piece in pieces where try lists.dataset == nil || collection.counts(piece) { try collection.add(piece) }
        }
        let finder = AccountFinder(access: access)
        try await finder.catchUp()
        try await collection.addChecks(from: finder, asOf: lists.asOf, rowsDecide: lists.dataset != nil, upTo: 0.8)
        try await collection.resolve(showingOn: access.meter, upTo: 0.9)
    }

    private var firstOwnValue: Int { Self.leadingValues + details.count }

    /// The own columns that the nodes have. Call it when only the dataset's rows are declared.
    private func chooseColumns(in collection: FollowCollection) throws -> [OwnColumn] {
        guard let dataset else { return [] }
        let (named, first): ([Int], Int) = (try ownColumns(), firstOwnValue)
        var kinds: [Int: GraphWriter.Kind] = [:]
        if !named.isEmpty {
            try collection.forEachDeclared { values in
                for column in named where !values[first + column].isEmpty {
                    kinds[column] = max(kinds[column] ?? .integer, GraphWriter.Kind(of: values[first + column]))
                }
            }
        }
        return (named + [dataset.accountColumn]).sorted().map { ($0, kinds[$0] ?? .text) }
    }

    private func attributes(with chosen: [OwnColumn]) -> [GraphWriter.Attribute] {
        let own: [String] = dataset?.headings ?? []
        var all: [GraphWriter.Attribute] = Self.answerAttributes.map {
            .init(AnswerTable.heading($0.rawValue, beside: own))
        }
        if dataset != nil {
            all.append(.init(AnswerTable.heading("inDataset", beside: own), kind: .flag))
            all += chosen.map { .init(own[$0.column], kind: $0.kind) }
            all += details.map { column in
                let isCount: Bool = if case .profile(let field) = column { field.kind == .count } else { false }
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
            // Only the present members of each group are kept.
            + (dataset?.hasSeveralGroups == true && lists.asOf == nil ? [AnswerColumn.groups] : [])
    }
}

extension DatasetAccess {
    /// Pieces of lists that are read at a time: at most some ten thousand names.
    private static let piecesPerPage: Int = 32

    /// Passes on all lists, as a stage of ``meter``.
    func readFollows(_ filter: FollowFilter, upTo end: Double, each: ([FollowPiece]) throws -> Void) async throws {
        let dataset: DatasetProgress? = try await run(QueryCall.progress(of: filter.dataset.map { [$0] } ?? []))
            .first?.flatMap(\.self)
        meter.begin(upTo: end, units: min(dataset?.rows ?? .max, try await countOfLists()))
        try await readAll(.follows(filter), pageSize: Self.piecesPerPage) {
            try each($0)
            meter.advance(by: $0.count)
        }
    }

    /// About the number of lists that the cluster has.
    fileprivate func countOfLists() async throws -> Int {
        var count: Int = 0
        for service in environment.registry()?.services ?? [] where service.direction != nil {
            let counts: ShardCounts = try await run(QueryCall.counts(of: service.name))
            count += counts.pending + counts.bucketed + counts.leased + counts.done
        }
        return count
    }
}
