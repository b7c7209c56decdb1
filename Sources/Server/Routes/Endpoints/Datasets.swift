import API
import Coding
import Coordinator
import Cryptography
import Datasets
import HTTPServer
import ShardMessages
import Tables
import Values

/// Datasets: adding them, and reading their progress, their answer tables and their graphs.
extension Endpoints {
    /// A filtered page of rows ends after this many reads of the shards, even if it is short: 12,000 rows at most.
    private static let readsPerPage: Int = 6
    /// A page of rows also ends at this size.
    private static let bytesPerPage: Int = 4 << 20

    private static let askRule: String =
        "ask takes some of \(Question.allCases.map(\.rawValue).joined(separator: ", ")), with commas."

    package var datasets: [Route] {
        [
            jobs.long(Route(custom: AddDataset.self, handler: add)),
            Route(PreviewDataset.self, handler: preview),
            Route(ListDatasets.self) { _, call in
                let after = String(decoding: call.page.cursor ?? [], as: UTF8.self)
                guard after.isEmpty || DatasetName(after) != nil else { throw MalformedCall.invalidCursor }
                let (records, hasMore) = try await call.run(QueryCall.datasets(after: after, limit: call.page.limit))
                return API.Page(
                    items: try await access(call).summaries(of: records),
                    nextCursor: hasMore ? records.last.map { Base64URL.encode($0.name.text.utf8) } : nil)
            },
            Route(ShowDataset.self) { try await summary(of: $0.name, $1, patiently: false) },
            jobs.long(Route(custom: ExportDataset.self, handler: export)),
            Route(custom: ListDatasetRows.self, handler: listRows),
        ] + passes.map(jobs.long)
    }

    private var passes: [Route] {
        [
            Route(custom: ExportDatasetGraph.self) { operation, call in
                let format: GraphFormat = operation.format ?? .graphml
                let record: DatasetRecord = try await pace(of: operation.name, call).record
                var graph = FollowGraph(of: record, asOf: operation.asOf, with: access(call))
                graph.isWithin = operation.within
                try graph.take(columns: operation.columns)
                return .stream(format.contentType) { [graph] write in
                    let summary: FollowGraph.Summary = try await graph.write(format, to: write)
                    var counts: ExportCounts = summary.counts
                    counts.follows = summary.follows
                    if operation.counts { try await write(counts.trailer) }
                }
            },
            Route(custom: ExportDatasetChanges.self) { operation, call in
                let format: TableFormat = operation.format ?? .csv
                let record: DatasetRecord = try await pace(of: operation.name, call).record
                let changes = try await DatasetChanges(of: record, since: operation.since, with: access(call))
                return .stream(format.contentType) { try await changes.write(format, to: $0) }
            },
            Route(ChangeDataset.self) { operation, call in
                guard let questions = operation.ask.map(Question.list) ?? [] else {
                    throw MalformedCall(.invalidFields(Self.askRule, field: "ask"))
                }
                var change = DatasetChange(questions: questions)
                (change.maxConnections, change.maxAgeSeconds) = (operation.maxConnections, operation.maxAgeSeconds)
                (change.everySeconds, change.details) = (operation.everySeconds, operation.details)
                try change.take(from: operation.from, source: operation.source) { .invalidFields($0, field: $1) }
                try await access(call).apply(change, to: operation.name)
                return try await summary(of: operation.name, call, patiently: true)
            },
            Route(RecheckDataset.self) { operation, call in
                let sum = try await access(call).recheck(operation.name, olderThanSeconds: operation.olderThanSeconds)
                return .with { ($0.requeued, $0.running, $0.unsuitable) = (sum.requeued, sum.running, []) }
            }.withOptionalBody,
            Route(DeleteDataset.self) { operation, call in
                if !operation.force { try await requireNoRecords(in: operation.name, call) }
                try await access(call).remove(operation.name)
                return Done()
            },
        ]
    }

    func access(_ call: Call) -> DatasetAccess {
        var access: DatasetAccess = environment.datasets(for: call.caller, stale: call.stale)
        if let meter = call.meter { access.meter = meter }
        return access
    }

    private func requireNoRecords(in name: DatasetName, _ call: Call) async throws {
        let lost: [String] = try await access(call).recordsLost(with: access(call).record(named: name))
        guard !lost.isEmpty else { return }
        let reason: String =
            "the dataset \(name) has \(lost.joinedWithAnd), which would be lost, so other datasets could offer "
            + "these people again"
        var problem = HTTPProblem(
            slug: .conflict, detail: "\(reason); keep it, or delete it with --force (force=true)", field: "force")
        problem.reasons = [reason]
        throw problem
    }

    private func add(_ operation: AddDataset, _ call: Call) async throws -> Answer {
        guard let name = DatasetName(operation.name) else {
            throw MalformedCall(
                .invalidFields("The name is invalid: \(DatasetName.fieldFormat).", field: "name").closing())
        }
        guard let questions = Question.list(operation.ask ?? Question.dm.rawValue) else {
            throw MalformedCall(.invalidRequest(Self.askRule, field: "ask").closing())
        }
        guard let file = call.rows else { throw MalformedCall(.invalidRequest("The body must be the file.")) }
        var upload = DatasetUpload(name: name, questions: questions)
        (upload.title, upload.about, upload.replaces) = (operation.title, operation.about, operation.replace)
        upload.choices = ReadingChoices(
            column: operation.column, idColumn: operation.idColumn, sheet: operation.sheet,
            encoding: operation.encoding, headerRow: operation.headerRow
        )
        upload.lane = operation.priority ?? .normal
        (upload.settings.maxConnections, upload.settings.maxAgeSeconds) = (
            operation.maxConnections, operation.maxAgeSeconds
        )
        upload.settings.everySeconds = operation.everySeconds
        upload.settings.details = operation.details ? true : nil
        try upload.settings.take(from: operation.from, source: operation.source, titles: operation.sourceTitles) {
            HTTPProblem.invalidRequest($0, field: $1).closing()
        }
        upload.choices.records = RecordPlaces(refused: operation.refused, contacted: operation.contactedColumn)
        upload.settings.group?.optedOut = operation.optedOut
        let stored: (hasReplaced: Bool, notes: ReadingNotes)
        call.meter?.begin(upTo: 0.3, units: file.length ?? .max)
        let pieces = file.bytes.map { piece in
            call.meter?.advance(by: piece.count)
            return piece
        }
        do {
            stored = try await upload.store(pieces, with: access(call))
        } catch let error as TableError {
            throw HTTPProblem(error).closing()
        } catch let refusal as Refusal {
            throw HTTPProblem(refusal, trace: call.trace.traceID).closing()
        }
        do {
            var dataset: Dataset = try await summary(of: name, call, patiently: true)
            dataset.reading = FileReading(stored.notes)
            return Answer(stored.hasReplaced ? 200 : 201, dataset)
        } catch let refusal as Refusal {
            throw refusal.afterAChange
        }
    }

    private func preview(_ operation: PreviewDataset, _ call: Call) async throws -> DatasetPreview {
        guard let file = call.rows else { throw MalformedCall(.invalidRequest("The body must be the file.")) }
        var choices = ReadingChoices(
            column: operation.column, idColumn: operation.idColumn, sheet: operation.sheet,
            encoding: operation.encoding, headerRow: operation.headerRow
        )
        choices.records = RecordPlaces(refused: operation.refused, contacted: operation.contactedColumn)
        choices.recordUse = .workList
        let options = ReadingOptions(purpose: .dataset, choices: choices, scratchFolder: environment.scratchFolder)
        var preview: DatasetPreview = DatasetPreview()
        var survey = RecordSurvey(for: .workList)
        var campaign = EarlierCampaign()
        let removed: RemovedRows? = try await removedRows(of: operation.replaces, call)
        do {
            let whole: TableLayout = try await TableReader.read(file.bytes, options) { layout, rows in
                for user in rows.compactMap(\.user) {
                    preview.byPlatform[user.screenName.platform.rawValue, default: 0] += 1
                }
                (preview.columns, preview.column) = (layout.headings, layout.accountColumn + 1)
                (preview.otherSheets, preview.reading) = (layout.shape.otherSheets, FileReading(layout.notes))
                survey.add(rows, of: layout)
                campaign.add(rows)
                try removed?.add(rows, of: layout)
                preview.add(rows, of: layout)
            }
            preview.reading = FileReading(whole.notes)
        } catch let error as TableError {
            // A preview gets a truncated file, so an error after the first rows is expected. A count needs the whole file.
            if preview.rows.isEmpty || removed != nil || error.isAboutInvalidBytes {
                throw HTTPProblem(error).closing()
            }
        }
        if !preview.rows.isEmpty { preview.add(survey) }
        if !campaign.senders.isEmpty { preview.senders = campaign.senders }
        preview.removedRows = try await removed?.count()
        return preview
    }

    private func removedRows(of dataset: String?, _ call: Call) async throws -> RemovedRows? {
        guard let dataset else { return nil }
        guard let name = DatasetName(dataset) else {
            throw MalformedCall(.invalidRequest("replaces must be a dataset's name.", field: "replaces").closing())
        }
        do {
            return try await RemovedRows(of: access(call).record(named: name), with: access(call))
        } catch let refusal as Refusal {
            throw HTTPProblem(refusal, trace: call.trace.traceID).closing()
        }
    }

    private func summary(of name: DatasetName, _ call: Call, patiently: Bool) async throws -> Dataset {
        let record: DatasetRecord = try await access(call).record(named: name, patiently: patiently)
        guard let dataset = try await access(call).summaries(of: [record], patiently: patiently).first else {
            throw Self.replacedMeanwhile
        }
        return dataset
    }

    static let replacedMeanwhile: HTTPProblem = .unavailable("The dataset has just been replaced or deleted.")

    private func export(_ operation: ExportDataset, _ call: Call) async throws -> Answer {
        let format: TableFormat = operation.format ?? .csv
        var filter = try RowFilter(only: operation.only, changedSince: operation.changedSince)
        filter.notContacted = operation.notContacted
        let dataset: DatasetPace = try await pace(of: operation.name, call)
        let record: DatasetRecord = dataset.record
        try filter.requireColumns(in: record)
        if format == .xlsx, !filter.leavesRowsOut, dataset.progress.rows >= TableLimits.sheetRows {
            throw Refusal.conflict("a sheet holds \(TableLimits.sheetRows) rows, and this table has more; choose csv")
        }
        let rows = DatasetRows(of: record, with: access(call))
        return .stream(format.contentType) { [filter] write in
            let counts: ExportCounts = try await rows.writeTable(format, keeping: filter, to: write)
            if operation.counts { try await write(counts.trailer) }
        }
    }

    /// The whole table, if an account has several rows in it.
    private func copyIfRepeating(_ record: DatasetRecord, _ call: Call) async throws -> AnswerCopy? {
        guard case let progress?? = try await access(call).progress(of: [record]).first,
            progress.rows - progress.invalid > progress.accounts()
        else { return nil }
        return try await answerCopies.copy(
            of: record, progress, mayBeBehind: true, with: environment.datasets(for: call.caller)
        ).copy
    }

    private func listRows(_ operation: ListDatasetRows, _ call: Call) async throws -> Answer {
        var filter = try RowFilter(only: operation.only, changedSince: operation.changedSince)
        filter.text = operation.q?.lowercased()
        filter.notContacted = operation.notContacted
        let record: DatasetRecord = try await access(call).record(named: operation.name)
        try filter.requireColumns(in: record)
        let table = AnswerTable(of: record)
        let keys: [String] = TableWriter.keys(for: table.headings)
        let first: Int = try RowCursor.row(call.page.cursor, of: record)
        var rows = DatasetRows(of: record, from: first, with: access(call))
        let earlier: AnswerCopy? = filter.notContacted && first > 0 ? try await copyIfRepeating(record, call) : nil
        var offered = OfferedAccounts()
        var (items, bytes, next): ([[UInt8]], Int, Int?) = ([], 0, nil)
        for _ in 0..<Self.readsPerPage where next == nil {
            let page: [DatasetRows.Row] = try await rows.next(patiently: false) ?? []
            try await earlier?.addOffered(before: first, among: page, by: filter, to: &offered, reading: rows)
            for (number, row) in page where next == nil {
                guard let row = filter.shown(row), filter.omission(of: row, after: &offered) == nil else { continue }
                guard items.count < call.page.limit, bytes < Self.bytesPerPage else {
                    next = number
                    continue
                }
                items.append(TableWriter.jsonObject(keys: keys, cells: table.cells(of: row)))
                bytes += items[items.count - 1].count
            }
        }
        let cursor: String? = (next ?? rows.position).map {
            Base64URL.encode(RowCursor(dataset: record.id, row: $0).encoded())
        }
        return .json { json in
            json.key(named: "items")
            json.raw([UInt8(ascii: "[")] + items.joined(separator: [UInt8(ascii: ",")]) + [UInt8(ascii: "]")])
            json.field("nextCursor", orNull: cursor)
        }
    }
}

/// The cursor of a listing of rows. It includes the dataset's id, so that it is invalid after `--replace`.
private struct RowCursor: PackedRecord {
    let dataset: DatasetID
    let row: Int

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(dataset: coder.next(\.dataset), row: coder.next(\.row))
    }

    static func row(_ bytes: [UInt8]?, of record: DatasetRecord) throws(MalformedCall) -> Int {
        guard let bytes else { return 0 }
        guard let cursor = try? Self(encoded: bytes), cursor.dataset == record.id else { throw .invalidCursor }
        return cursor.row
    }
}

extension RecordPlaces {
    /// Each parameter has one place on each line.
    fileprivate init(refused: String?, contacted: String?) {
        func lines(_ text: String?) -> [String] { text?.split(whereSeparator: \.isNewline).map(String.init) ?? [] }
        self.init(refused: lines(refused), contacted: lines(contacted))
    }
}

extension DatasetPreview {
    /// So many of the first rows are shown, and half as many again of the later ones that have a record.
    private static let firstRows: Int = 8
    /// A column's values are offered if they are no more than this.
    private static let mostValues: Int = 20

    fileprivate mutating func add(_ batch: [TableRow], of layout: TableLayout) {
        let records = RecordColumns(of: layout)
        values += layout.headings.dropFirst(values.count).map { _ in [] }
        for row in batch {
            for (column, cell) in zip(values.indices, row.cells) where values[column].count <= Self.mostValues {
                let isShort: Bool = (1...TableLimits.shownCharacters).contains(cell.text.utf8.count)
                if isShort, !values[column].contains(cell.text) { values[column].append(cell.text) }
            }
            guard rows.count < Self.firstRows * 3 / 2 else { continue }
            var shown = Row()
            shown.refused = row.lasting.marks.contains(.doNotContact) ? true : nil
            shown.contacted = records.contact(in: row) == .no ? nil : true
            guard rows.count < Self.firstRows || shown != Row() else { continue }
            shown.cells = row.cells.map(\.text)
            shown.account = row.user?.screenName.folded
            shown.doubtful = row.isDoubtful ? true : nil
            rows.append(shown)
        }
    }

    /// Call it after the last row.
    fileprivate mutating func add(_ survey: RecordSurvey) {
        let (question, faults): (RecordPlaces, [String]) = (survey.question, survey.faults.map(\.text))
        values = values.map { $0.count > Self.mostValues ? [] : $0 }
        possibleRefusals = question.refused.isEmpty ? nil : question.refused
        possibleContacts = question.contacted.isEmpty ? nil : question.contacted
        fault = faults.isEmpty ? nil : "The file cannot be used: \(faults.joined(separator: ". Also, "))."
        // A place that is only guessed is no source yet, so "the file has none" would be wrong.
        let hints: [String] =
            (reading?.hints ?? []) + (question.refused.isEmpty ? ["refusals: \(survey.sourcesOfRefusals)"] : [])
            + (question.contacted.isEmpty ? ["contacts: \(survey.sourcesOfContacts)"] : [])
        reading?.hints = hints.isEmpty ? nil : hints
    }
}

extension MalformedCall {
    static let invalidCursor: MalformedCall = MalformedCall(
        .invalidRequest("cursor must be a nextCursor of this listing.", field: "cursor"))
}

extension RowFilter {
    init(only: String?, changedSince: Timestamp?) throws(MalformedCall) {
        self.init(only: only.flatMap(Answers.init))
        self.changedSince = changedSince
        guard (only == nil) == (self.only == nil) else {
            throw MalformedCall(.invalidRequest("only takes some of \(Answers.words), with commas.", field: "only"))
        }
    }
}

extension DatasetChange {
    /// Takes the values of `from` and `source`. Senders need the question `dm`.
    ///
    /// - Parameter problem: makes the answer to a value that cannot be used, from a sentence and the field's name.
    fileprivate mutating func take(
        from: String?, source: String?, titles: String? = nil, problem: (String, String) -> HTTPProblem
    ) throws {
        do { if let from { senders = try Senders(list: from, isForDataset: true) } } catch {
            throw MalformedCall(problem("from \(error).", "from"))
        }
        do { if let source { group = try DatasetGroup(links: source, titles: titles) } } catch {
            throw MalformedCall(problem("source \(error).", "source"))
        }
        if senders?.all.isEmpty == false, !questions.contains(.dm) { questions.insert(.dm, at: 0) }
    }
}
