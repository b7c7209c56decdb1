import CheckClient
import Checks
import Node
import Tables

/// What a check tells about its answer table. The counts are of rows, also of those that `--only` leaves out.
struct CheckSummary: Encodable, Sendable {
    let column: String
    let reading: FileReading
    private let group: GroupReport?
    private let isOfFile: Bool
    /// Whether a person has the whole table before their eyes, so that counts would only repeat it.
    var isBrief: Bool = false
    private(set) var accounts: Int
    private(set) var byQuestion: Dataset.ByQuestion?
    private(set) var coverage: Dataset.Coverage?
    private(set) var rows: Int = 0
    private(set) var invalid: Int = 0
    private(set) var notChecked: Int = 0
    /// A result that has another id than its row is refused, in every run.
    private var uncheckedWithID: Int = 0
    private(set) var failed: Int = 0
    /// Rows that have kept an earlier answer without the details that are asked for.
    private var withoutDetails: Int?
    private(set) var listSkipped: Int = 0
    private(set) var byVerdict: [String: Int] = [:]
    private(set) var byFlag: [String: Int] = [:]
    /// Rows with the answer that the file had already.
    private(set) var kept: Int = 0
    private var keptWithoutID: Int = 0
    /// The hashes of their names, which take little memory.
    private var keptAccounts: Set<Int> = []
    /// The answered rows that have a name and an id, and those of them whose id is nobody's or has another name.
    private var byID: Int = 0, doubtfulByID: Int = 0
    /// The edges of the graph.
    var follows: Int?
    /// The lists that `--depth` asks for and that were not read.
    var unreadLists: Int = 0
    var output: String?
    let graph: String?
    /// Why answers are missing, and what to do.
    var remarks: [String] = []
    /// About the file that is written.
    var advice: String?
    private(set) var warning: String?

    private enum CodingKeys: CodingKey {
        case column, reading, accounts, byQuestion, coverage, rows, invalid, notChecked, uncheckedWithID, failed
        case listSkipped, byVerdict, byFlag, kept, follows, unreadLists, output, graph, remarks, advice, warning
        case group, withoutDetails
    }

    init(_ command: CheckCommand, of file: SourceFile, layout: TableLayout, progress: DatasetProgress) {
        (group, isOfFile, withoutDetails) = (file.group, file.origin.isFile, command.source.details ? 0 : nil)
        (column, reading) = (layout.headings[layout.accountColumn], FileReading(layout.notes))
        accounts = progress.accounts()
        (output, graph) = (command.output == "-" ? nil : command.output, command.graph)
    }

    static func choice(in layout: TableLayout) -> String {
        "accounts are in column \(layout.accountColumn + 1), \"\(layout.headings[layout.accountColumn].shown())\""
    }

    private static let wrongIDs: String =
        "by their ids, most rows are renamed or nonexistent; if those are not the platform's ids, the answers are about "
        + "strangers, and --id-column none goes by the names"

    /// Whether every row has its answers.
    var isAnswered: Bool { notChecked + failed + unreadLists == 0 }

    mutating func take(_ dataset: Dataset) {
        (accounts, byQuestion, coverage) = (dataset.accounts, dataset.byQuestion, dataset.coverage)
    }

    /// - Parameter isNew: the dataset does not count its account.
    mutating func countKept(_ answer: AccountAnswer, isNew: Bool) {
        guard group == nil else {
            // The answer is from this check's own pages, and every member has one row.
            guard isNew else { return }
            accounts += 1
            byQuestion?.dm?.done += 1
            return
        }
        kept += 1
        if answer.user.accountID == nil { keptWithoutID += 1 }
        if isNew, keptAccounts.insert((answer.currentName ?? answer.user.screenName).hashValue).inserted {
            accounts += 1
        }
    }

    /// - Parameter isByID: the file has given the row a name and an id.
    mutating func count(_ row: AnswerRow, isByID: Bool) {
        rows += 1
        for flag in row.flags { byFlag[flag.rawValue, default: 0] += 1 }
        if isByID, row.answer?.checkedAt != nil {
            byID += 1
            if row.answer?.verdict == .nonexistent || !row.flags.isDisjoint(with: [.renamed, .nonexistent]) {
                doubtfulByID += 1
            }
            warning = doubtfulByID * 2 > byID ? Self.wrongIDs : nil
        }
        if let verdict = row.answer?.verdict { byVerdict[verdict.name, default: 0] += 1 }
        if row.answer?.showsProfile == true, row.profile?.followersCount == nil { withoutDetails? += 1 }
        if row.flags.contains(.invalid) { invalid += 1 }
        if row.flags.contains(.notChecked), row.answer?.user.accountID != nil, row.answer?.checkedAt == nil {
            uncheckedWithID += 1
        }
        if row.flags.contains(.listSkipped) { listSkipped += 1 }
        if row.flags.contains(.failed) { failed += 1 } else if row.flags.contains(.notChecked) { notChecked += 1 }
    }

    /// - Throws: if answers are missing.
    func show(asJSON: Bool, onStandardOutput: Bool) throws {
        if asJSON, onStandardOutput {
            Terminal.output(try line)
        } else if !isBrief || graph != nil {
            Terminal.printError(asJSON ? try line : text)
        }
        guard !isAnswered else {
            if let fault = group?.fault { throw CommandFailure(fault) }
            return
        }
        let missing: [String] = [
            (notChecked, "flagged notChecked"), (failed, "flagged failed"),
        ].compactMap { $0 > 0 ? "\($0) \($0 == 1 ? "row is" : "rows are") \($1)" : nil }
        let lists: [String] = unreadLists > 0 ? ["\(unreadLists) lists of the graph are not read"] : []
        var reasons: [String] = remarks.isEmpty ? ["the same command asks only for what is missing"] : remarks
        if let fault = group?.fault { reasons.append(fault) }
        if uncheckedWithID > 0, isOfFile {
            reasons.append("if a name has passed to another account, empty the id in its row")
        }
        throw CommandFailure(([(missing + lists).joined(separator: ", ")] + reasons).joined(separator: "; "))
    }

    private var text: String {
        var facts: [(name: String, value: String)] = group?.facts ?? []
        if isOfFile { facts += [("column of accounts", TableError.quoted(column))] + reading.sourceFacts }
        facts += [("rows", "\(rows), with \(accounts) different accounts")]
        facts += RowFilter.verdicts.compactMap { verdict in
            byVerdict[verdict.name].map { ("  \(verdict.name)", "\($0)") }
        }
        for flag in AnswerFlag.allCases {
            guard let count = byFlag[flag.rawValue] else { continue }
            let note: String = flag == .listSkipped ? " (to read them, give a higher --max-connections)" : ""
            facts += [("  \(flag.rawValue)", "\(count)\(note)")] + (flag == .invalid ? reading.invalidFacts : [])
        }
        if kept > 0 { facts.append(("kept", "\(kept) rows have the answers and dates that the file had")) }
        if let count = withoutDetails, count > 0 { facts.append(("details", "missing in \(count) rows")) }
        if keptWithoutID > 0 {
            facts.append(
                (
                    "",
                    "nobody was found for \(keptWithoutID) of them; if you have corrected such a name, empty its checkedAt"
                ))
        }
        facts +=
            byQuestion?.lines(ofAccounts: accounts - keptAccounts.count).map { ("question \($0.question)", $0.text) }
            ?? []
        if let output { facts.append(("answers", output)) }
        if let graph, let follows { facts.append(("graph", "\(graph), with \(follows) follows")) }
        if let advice { facts.append(("note", advice)) }
        if let warning { facts.append(("warning", warning)) }
        return TextTable.facts(facts)
    }
}
