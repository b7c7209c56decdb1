import Datasets
import ShardMessages
import Tables
import Values

/// The rows of one column of accounts, stored in the check's private node.
///
/// The rows that are looked up are one dataset. A row that keeps its verdict, from a group's page or under `--max-age`,
/// may still need its ties. Such rows are a second dataset, which asks no question. Both keep the file's row numbers.
struct CheckDatasets: Sendable {
    let access: DatasetAccess
    let main: DatasetRecord
    private let kept: DatasetRecord?

    fileprivate var all: [DatasetRecord] { [main] + (kept.map { [$0] } ?? []) }

    /// Reuses the datasets of an earlier run, or creates them.
    ///
    /// - Parameter upload: with the questions of the check.
    init(
        of input: CheckInput, keeping answers: KeptAnswers, senders: Senders?, upload: DatasetUpload,
        in access: DatasetAccess
    ) async throws {
        // The graph is made from these rows.
        let marked: [Int] = input.layout.columnsWithMarks
        var layout: TableLayout = input.layout
        if input.titles != nil {
            layout.headings.append(AnswerTable.heading(AnswerColumn.groups.rawValue, beside: layout.headings))
        }
        func stored(_ given: InputRow) -> TableRow {
            var row: TableRow = given.table.withoutMarks(in: marked)
            guard let groups = input.groups(of: given, ties: given.member?.ties) else { return row }
            row.cells +=
                repeatElement(Cell(""), count: max(0, layout.headings.count - 1 - row.cells.count)) + [Cell(groups)]
            return row
        }
        let earlier: [DatasetRecord] = try await access.allRecords()
        func dataset(_ upload: DatasetUpload, senders: Senders?, takes: (Int, InputRow) -> Bool) async throws
            -> DatasetRecord
        {
            var upload: DatasetUpload = upload
            upload.settings.senders = senders
            if !earlier.contains(where: { $0.name == upload.name }) {
                try await upload.store(with: access) { store in
                    var count: Int = 0
                    try await input.forEachBatch { rows in
                        try await store(
                            zip(count..., rows).map { takes($0, $1) ? stored($1) : nil })
                        count += rows.count
                    }
                    return layout
                }
            } else if let senders {
                // This updates the senders' names, and retries the ties that failed.
                try await access.apply(DatasetChange(senders: senders), to: upload.name)
            }
            return try await access.record(named: upload.name)
        }
        self.access = access
        main = try await dataset(upload, senders: answers.lookUpsNeedTies ? senders : nil) { !answers.keeps($0, $1) }
        // The answers that an interrupted run has kept may be too old by now.
        guard let name = DatasetName(upload.name.text.replacing("check", with: "kept")),
            answers.needTies || earlier.contains(where: { $0.name == name })
        else {
            kept = nil
            return
        }
        kept = try await dataset(
            DatasetUpload(name: name, questions: []), senders: senders, takes: answers.keepsAndNeedsTies)
    }

    /// Makes the next run read all ties again.
    func forgetTies() async throws {
        if main.hasSenders { try await access.apply(DatasetChange(senders: Senders([])), to: main.name) }
        // Other rows may lack their ties then.
        if let kept { try await access.remove(kept.name) }
    }

    /// Reads the rows of both datasets in the file's order.
    struct Rows {
        private var main: Cursor
        private var kept: Cursor?

        init(of datasets: CheckDatasets) {
            main = Cursor(rows: DatasetRows(of: datasets.main, with: datasets.access))
            kept = datasets.kept.map { Cursor(rows: DatasetRows(of: $0, with: datasets.access)) }
        }

        /// Call it with increasing row numbers.
        mutating func row(_ number: Int) async throws -> (lookedUp: AnswerRow?, kept: AnswerRow?) {
            (try await main.row(number), try await kept?.row(number))
        }
    }

    private struct Cursor {
        var rows: DatasetRows
        var page: ArraySlice<(number: Int, row: AnswerRow)> = []

        mutating func row(_ number: Int) async throws -> AnswerRow? {
            while page.isEmpty, let next = try await rows.next() { page = next[...] }
            return page.first?.number == number ? page.popFirst()?.row : nil
        }
    }
}

extension [CheckDatasets] {
    /// The progress of reading ties on Bluesky, over all columns; `nil` without a sender there.
    func ties() async throws -> Workload.Ties? {
        let records: [DatasetRecord] = flatMap(\.all).filter(\.hasSenders)
        guard let first, let senders = records.first?.terms?.senders?.on(.bluesky), !senders.isEmpty else { return nil }
        let isOpen: Bool = try await first.access.hasOpenTies(in: records)
        var sum = DatasetProgress()
        for case let progress? in try await first.access.progress(of: records) { sum.add(progress) }
        let unfinished: Int = sum.accounts { $0.platform == .bluesky && ($0.waits(for: .dm) || $0.waitsForTies) }
        return Workload.Ties(
            finished: sum.accounts { $0.platform == .bluesky } - unfinished, unfinished: unfinished,
            senders: senders.count, isOpen: isOpen)
    }
}
