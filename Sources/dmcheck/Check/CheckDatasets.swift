import Checks
import Node
import Tables

/// The rows of a check in its private node.
///
/// The rows that are looked up are one dataset. A row that keeps its verdict, from a group's page or under `--max-age`,
/// still needs its ties. Such rows are a second dataset, which asks no question. Both keep the file's row numbers.
struct CheckDatasets: Sendable {
    let access: DatasetAccess
    let main: DatasetRecord
    private let kept: DatasetRecord?

    private var all: [DatasetRecord] { [main] + (kept.map { [$0] } ?? []) }

    /// Takes the datasets of an earlier run, or adds them.
    ///
    /// - Parameter upload: with the questions and the choices of the check.
    init(
        of input: CheckInput, keeping answers: KeptAnswers, senders: Senders?, upload: DatasetUpload,
        in access: DatasetAccess
    ) async throws {
        let earlier: [DatasetRecord] = try await access.allRecords()
        func dataset(_ upload: DatasetUpload) async throws -> DatasetRecord {
            var upload: DatasetUpload = upload
            upload.settings.senders = senders
            if !earlier.contains(where: { $0.name == upload.name }) {
                try await upload.store(input.contents(), with: access)
            } else if let senders {
                // That gives them their present names, and asks again for the ties that have failed.
                try await access.apply(DatasetChange(senders: senders), to: upload.name)
            }
            return try await access.record(named: upload.name)
        }
        var lookedUp: DatasetUpload = upload
        lookedUp.isAnswered = { answers.keeps($0, $1) }
        self.access = access
        main = try await dataset(lookedUp)
        // The answers that an interrupted run has kept may be too old by now.
        guard let name = DatasetName("kept"), answers.needTies || earlier.contains(where: { $0.name == name }) else {
            kept = nil
            return
        }
        var others = DatasetUpload(name: name, questions: [])
        others.choices = upload.choices
        others.isAnswered = { !answers.keepsAndNeedsTies($0, $1) }
        kept = try await dataset(others)
    }

    /// The accounts on Bluesky whose ties are read or not needed, and those that may still need them.
    func ties() async throws -> Workload.Ties? {
        guard let senders = main.terms?.senders?.on(.bluesky), !senders.isEmpty else { return nil }
        let isOpen: Bool = try await access.hasOpenTies(in: all)
        var sum = DatasetProgress()
        for case let progress? in try await access.progress(of: all) { sum.add(progress) }
        let unfinished: Int = sum.accounts { $0.platform == .bluesky && ($0.waits(for: .dm) || $0.waitsForTies) }
        return Workload.Ties(
            finished: sum.accounts { $0.platform == .bluesky } - unfinished, unfinished: unfinished,
            senders: senders.count, isOpen: isOpen)
    }

    /// Has the next run read all ties anew.
    func forgetTies() async throws {
        for record in all where record.hasSenders {
            try await access.apply(DatasetChange(senders: Senders([])), to: record.name)
        }
    }

    /// Reads the rows of both datasets in the file's order.
    struct Rows {
        private var main: Cursor
        private var kept: Cursor?

        init(of datasets: CheckDatasets) {
            main = Cursor(rows: DatasetRows(of: datasets.main, with: datasets.access))
            kept = datasets.kept.map { Cursor(rows: DatasetRows(of: $0, with: datasets.access)) }
        }

        /// The numbers must rise.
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
