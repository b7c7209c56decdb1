import CheckClient
import Checks
import Node
import Tables

/// What a check tells about its answer table. The counts are of rows, also of those that `--only` leaves out.
struct CheckSummary: Encodable, Sendable {
    let column: String
    private(set) var accounts: Int
    private(set) var byQuestion: Dataset.ByQuestion?
    private(set) var coverage: Dataset.Coverage?
    private(set) var rows: Int = 0
    private(set) var invalid: Int = 0
    private(set) var notChecked: Int = 0
    /// A result that has another id than its row is refused, in every run.
    private var uncheckedWithID: Int = 0
    private(set) var failed: Int = 0
    private(set) var listSkipped: Int = 0
    private(set) var byVerdict: [String: Int] = [:]
    /// The edges of the graph.
    var follows: Int?
    /// The lists that `--depth` asks for and that were not read.
    var unreadLists: Int = 0
    let output: String?
    let graph: String?
    /// Why answers are missing, and what to do.
    var remarks: [String] = []

    init(_ command: CheckCommand, column: String, progress: DatasetProgress) {
        self.column = column
        accounts = progress.accounts()
        (output, graph) = (command.output == "-" ? nil : command.output, command.graph)
    }

    static func choice(in layout: TableLayout) -> String {
        "accounts are in column \(layout.accountColumn + 1), \"\(layout.headings[layout.accountColumn].shown())\""
    }

    var isComplete: Bool { notChecked + failed + unreadLists == 0 }

    mutating func take(_ dataset: Dataset) {
        (accounts, byQuestion, coverage) = (dataset.accounts, dataset.byQuestion, dataset.coverage)
    }

    mutating func count(_ row: AnswerRow) {
        rows += 1
        if let verdict = row.answer?.verdict { byVerdict[verdict.name, default: 0] += 1 }
        if row.flags.contains(.invalid) { invalid += 1 }
        if row.flags.contains(.notChecked), row.answer?.user.accountID != nil, row.answer?.checkedAt == nil {
            uncheckedWithID += 1
        }
        if row.flags.contains(.listSkipped) { listSkipped += 1 }
        if row.flags.contains(.failed) { failed += 1 } else if row.flags.contains(.notChecked) { notChecked += 1 }
    }

    /// - Throws: if answers are missing.
    func show(asJSON: Bool, onStandardOutput: Bool) throws {
        if asJSON, onStandardOutput { Terminal.output(try line) } else { Terminal.printError(asJSON ? try line : text) }
        guard !isComplete else { return }
        let missing: [String] = [
            (notChecked, "flagged notChecked"), (failed, "flagged failed"),
        ].compactMap { $0 > 0 ? "\($0) \($0 == 1 ? "row is" : "rows are") \($1)" : nil }
        let lists: [String] = unreadLists > 0 ? ["\(unreadLists) lists of the graph are not read"] : []
        var reasons: [String] = remarks.isEmpty ? ["the same command asks only for what is missing"] : remarks
        if uncheckedWithID > 0 { reasons.append("if a name has passed to another account, empty the id in its row") }
        throw CommandFailure(([(missing + lists).joined(separator: ", ")] + reasons).joined(separator: "; "))
    }

    private var text: String {
        var facts: [(name: String, value: String)] = [("rows", "\(rows), with \(accounts) different accounts")]
        facts += RowFilter.verdicts.compactMap { verdict in
            byVerdict[verdict.name].map { ("  \(verdict.name)", "\($0)") }
        }
        let flagged: [(flag: AnswerFlag, rows: Int, note: String)] = [
            (.invalid, invalid, " (the cell is no account)"), (.notChecked, notChecked, ""), (.failed, failed, ""),
            (.listSkipped, listSkipped, " (to read them, give a higher --max-connections)"),
        ]
        facts += flagged.filter { $0.rows > 0 }.map { ("  \($0.flag.rawValue)", "\($0.rows)\($0.note)") }
        facts += byQuestion?.lines(ofAccounts: accounts).map { ("question \($0.question)", $0.text) } ?? []
        if let output { facts.append(("answers", output)) }
        if let graph, let follows { facts.append(("graph", "\(graph), with \(follows) follows")) }
        return TextTable.facts(facts)
    }
}
