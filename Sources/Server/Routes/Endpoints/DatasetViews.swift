import API
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Tables
import Values

/// The routes behind a dataset's page in the console: its filtered table, its network and its progress.
extension Endpoints {
    private static let viewedRows: Int = 25

    var datasetViews: [Route] {
        [
            jobs.long(Route(custom: ViewDataset.self, handler: view)),
            jobs.long(
                Route(ShowDatasetNetwork.self) { operation, call in
                    var graph = try await FollowGraph(of: pace(of: operation.name, call).record, with: access(call))
                    try graph.take(columns: operation.columns)
                    return try await graph.network()
                }),
            Route(ShowDatasetCurve.self) { try await pace(of: $0.name, $1).curve() },
            Route(ShowDatasetWaits.self) { try await pace(of: $0.name, $1).waits() },
        ]
    }

    /// An export begins with this too, so that a shard that cannot answer fails the call before its stream starts.
    func pace(of name: DatasetName, _ call: Call) async throws -> DatasetPace {
        let record: DatasetRecord = try await access(call).record(named: name)
        guard case let progress?? = try await access(call).progress(of: [record]).first else {
            throw Self.replacedMeanwhile
        }
        return DatasetPace(record: record, progress: progress, access: access(call))
    }

    private func view(_ operation: ViewDataset, _ call: Call) async throws -> Answer {
        if let numbers = try operation.rowNumbers() {
            let record: DatasetRecord = try await access(call).record(named: operation.name)
            return Answer(200, try await DatasetView(rows: numbers, of: record, with: access(call)))
        }
        let dataset: DatasetPace = try await pace(of: operation.name, call)
        let record: DatasetRecord = dataset.record
        let folder: String = environment.scratchFolder
        let filter = try RowFilter(operation)
        try filter.requireColumns(in: record)
        let copy: AnswerCopy
        var outdatedSince: Timestamp?
        if operation.glimpse, operation.format == nil {
            copy = try AnswerCopy(of: record, in: folder)
            var rows = DatasetRows(of: record, with: access(call))
            try await copy.add(rows.next() ?? [])
        } else {
            // The copy is shared with other callers, so it is always read with full consistency.
            (copy, outdatedSince) = try await answerCopies.copy(
                of: record, dataset.progress, mayBeBehind: operation.format == nil,
                with: environment.datasets(for: call.caller))
        }
        let view = try AnswerView(operation, filter, of: copy, in: record)
        guard let format = operation.format else {
            var first: Int = operation.offset ?? 0
            if let row = operation.after { first += try await view.position(afterRow: row) }
            var page: DatasetView = try await view.page(
                first..<first + (operation.limit ?? Self.viewedRows), scratchFolder: folder)
            page.offset = first
            page.accountColumn = copy.keys[record.accountColumn]
            page.groupTitles = record.groupTitles
            page.outdatedSince = outdatedSince?.date
            if operation.glimpse { page.preparedRows = await answerCopies.rowsCopiedSoFar(of: record) }
            let numbers: [Int] = page.rows.compactMap(\.number)
            page.rows = try await DatasetView(rows: numbers, of: record, respecting: filter, with: access(call)).rows
            return Answer(200, page)
        }
        if format == .xlsx, dataset.progress.rows >= TableLimits.sheetRows,
            try await view.page(0..<0, scratchFolder: folder).matching >= TableLimits.sheetRows
        {
            throw Refusal.conflict("a sheet holds \(TableLimits.sheetRows) rows, and this table has more; choose csv")
        }
        let meter: WorkMeter = access(call).meter
        return .stream(format.contentType) {
            try await view.write(format, scratchFolder: folder, showingOn: meter, to: $0)
        }
    }
}

extension RowFilter {
    fileprivate init(_ operation: ViewDataset) throws {
        try self.init(only: operation.only, changedSince: operation.changedSince)
        leftSince = operation.leftSince
        reachable = operation.worklist
        notContacted = operation.notContacted || operation.worklist
        contacted = operation.contacted
        for word in operation.flags?.split(separator: ",", omittingEmptySubsequences: false) ?? [] {
            guard let flag = AnswerFlag(rawValue: String(word)) else {
                throw MalformedCall.notOneOf(AnswerFlag.allCases.map(\.rawValue), in: "flags")
            }
            flags.insert(flag)
        }
    }
}

extension AnswerView {
    fileprivate init(
        _ operation: ViewDataset, _ filter: RowFilter, of copy: AnswerCopy, in record: DatasetRecord
    ) throws {
        func column(_ heading: String, in field: String) throws -> Int {
            guard let column = copy.keys.firstIndex(of: heading) else {
                throw MalformedCall(.invalidRequest("\(field) names a column that the table lacks.", field: field))
            }
            return column
        }
        self.init(of: copy)
        self.filter = filter
        texts = [operation.q ?? ""].filter { !$0.isEmpty } + Self.texts(inSearch: operation.words ?? "")
        if let via = operation.via {
            let senders: [Sender] = record.terms?.senders?.all ?? []
            guard let found = senders.first(where: { $0.label == via.lowercased() || $0.id?.text == via }) else {
                throw MalformedCall(.invalidRequest("via must be one of the dataset's senders.", field: "via"))
            }
            sender = found.label
        }
        if let title = operation.group, !record.groupTitles.contains(title) {
            throw MalformedCall(
                .invalidRequest("group must be the title of one of the dataset's groups.", field: "group"))
        }
        groupTitle = operation.group
        isDescending = operation.descending
        sortColumn = try operation.sort.map { try column($0, in: "sort") }
        groupColumn = try operation.by.map { try column($0, in: "by") }
        guard let wanted = try? JSONCoding.decode([String: String].self, from: Array((operation.cells ?? "{}").utf8))
        else { throw MalformedCall(.invalidRequest("cells must be a JSON object of texts.", field: "cells")) }
        for (heading, text) in wanted { cells[try column(heading, in: "cells")] = text }
    }
}

extension DatasetRecord {
    fileprivate var groupTitles: [String] { GroupColumn(of: terms?.group)?.allTitles ?? [] }
}

extension ViewDataset {
    fileprivate func rowNumbers() throws(MalformedCall) -> [Int]? {
        guard let words = rows?.split(separator: ",", omittingEmptySubsequences: false) else { return nil }
        let numbers: [Int] = words.compactMap { UInt32($0).map(Int.init) }
        guard numbers.count == words.count, numbers.count <= Self.mostRows, format == nil else {
            throw MalformedCall(
                .invalidRequest("rows takes up to \(Self.mostRows) numbers, with commas, and no format.", field: "rows")
            )
        }
        return numbers
    }
}

extension MalformedCall {
    fileprivate static func notOneOf(_ words: [String], in field: String) -> Self {
        Self(.invalidRequest("\(field) takes some of \(words.joined(separator: ", ")), with commas.", field: field))
    }
}
