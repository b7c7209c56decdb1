import AnswerRules
import CheckClient
import CommandIO
import Datasets
import ShardMessages
import Tables
import Values

import enum Values.Question
import enum Values.Verdict

/// The summary of a check, for one column of accounts. It counts rows, including those that `--only` leaves out.
struct CheckSummary: Encodable, Sendable {
    let column: String
    let reading: FileReading
    private let group: GroupReport?
    private let isOfFile: Bool
    private let columnNumber: Int
    private let questions: [Question]
    /// Whether the terminal shows the whole table, so that counts would only repeat it.
    var isBrief: Bool = false
    private(set) var accounts: Int
    private(set) var byQuestion: Dataset.ByQuestion?
    private(set) var coverage: Dataset.Coverage?
    private(set) var rows: Int = 0
    private(set) var invalid: Int = 0
    private(set) var notChecked: Int = 0
    /// Unchecked rows with an id. If the name now has another id, every run refuses the result.
    private var uncheckedWithID: Int = 0
    private(set) var failed: Int = 0
    /// Rows that have kept an earlier answer without the details that are asked for.
    private var withoutDetails: Int?
    /// The rows and the found accounts whose list is too long, and those accounts alone.
    private(set) var listSkipped: Int = 0
    private var skippedOfFound: Int = 0
    private(set) var byVerdict: [String: Int] = [:]
    /// `nil` without senders.
    private var byCanWrite: Dataset.ByCanWrite?
    /// The rows with `canWrite` that a work list has, contacted or not.
    private var writable: Int = 0
    /// For a work list: where the file's refusals came from.
    private var refusals: String?
    private var byWhy: [String: Int]?
    /// The table of `--update`.
    private let updated: String?
    private(set) var byFlag: [String: Int] = [:]
    /// Rows with the answer that the file had already.
    private(set) var kept: Int = 0
    private var keptWithoutID: Int = 0
    /// Rows that are flagged `failed` or `notChecked`, and have the answer that the file had.
    private var notRenewed: Int = 0
    /// The kept accounts, as hashes of their names to save memory.
    private var keptAccounts: Set<Int> = []
    /// The rows that are doubtful because most ids of the file do not lead to their names.
    var doubtfulIDs: Int = 0
    /// The edges of the graph.
    private(set) var follows: Int?
    /// The lists that `--depth` asks for and that were not read.
    var unreadLists: Int = 0
    var output: String?
    /// The length of the table, if an option may have left rows out.
    var rowsWritten: Int?
    let graph: String?
    /// Why answers are missing, and what to do.
    var remarks: [String] = []
    /// What the owner should know about the file that is written.
    var advice: String?
    /// What was wrong with the earlier table, and what could not be written.
    var notes: [String] = []
    /// The rows with a wanted answer that a work list has left out, by the flag that is the reason.
    private var flaggedLeftOut: [String: Int] = [:]
    private var doubtfulLeftOut: Int = 0
    /// The same for rows that are marked `doNotContact`.
    private var doNotContactLeftOut: Int = 0
    /// The rows that `--not-contacted` has left out as contacted, or else the contacted rows that `--only` has kept.
    private var contactedLeftOut: Int?, contacted: Int?
    /// The same for the rows that have the account of an earlier row.
    private var repeatedLeftOut: Int?, repeated: Int?
    /// What the user must not overlook, and therefore stands last.
    var closingWarnings: [String]
    private let hasExceptions: Bool
    /// The rows that `--except` has left out; `nil` without that option. The other counts do not include them.
    var exceptLeftOut: Int?
    /// The rows that keep a rounded id, and how many of them have a name that is now another account's.
    private var roundedIDs: Int = 0, namesTaken: Int = 0
    /// With `--column` for several platforms, the summaries of the columns after the first.
    var otherColumns: [CheckSummary]?

    private var allColumns: [CheckSummary] { [self] + (otherColumns ?? []) }

    private func total(_ count: (CheckSummary) -> Int) -> Int { allColumns.map(count).reduce(0, +) }

    private enum CodingKeys: CodingKey {
        case column, reading, accounts, byQuestion, coverage, rows, invalid, notChecked, uncheckedWithID, failed
        case listSkipped, byVerdict, byFlag, kept, follows, unreadLists, output, graph, remarks, advice
        case group, withoutDetails, byCanWrite, byWhy, doubtfulLeftOut, flaggedLeftOut, otherColumns, doubtfulIDs
        case doNotContactLeftOut, exceptLeftOut, roundedIDs, notes, contactedLeftOut, contacted, repeatedLeftOut
        case repeated, closingWarnings, refusals
    }

    init(_ plan: CheckPlan, of file: SourceFile, layout: TableLayout, dataset: Dataset?) {
        group = file.group
        closingWarnings = plan.warnings
        hasExceptions = !plan.source.exceptions.isEmpty
        isOfFile = file.source.origin.isFile || plan.update != nil
        withoutDetails = plan.source.details ? 0 : nil
        column = layout.headings[layout.accountColumn]
        var read: ReadingNotes = layout.notes
        read.otherSheets = layout.unreadSheets
        // A copy of the file keeps the formulas themselves.
        if plan.isLikeInput { read.hints.removeAll { $0 == layout.notes.formulaWarning } }
        reading = FileReading(read)
        updated = plan.update
        columnNumber = layout.accountColumn + 1
        questions = plan.source.questions
        byCanWrite = plan.source.hasSenders ? Dataset.ByCanWrite() : nil
        byWhy = plan.source.hasSenders ? [:] : nil
        accounts = dataset?.accounts ?? 0
        byQuestion = dataset?.byQuestion
        coverage = dataset?.coverage
        output = plan.output == "-" ? nil : plan.output
        graph = plan.graph
    }

    private static let roundedIDRemedy: String =
        "type the present name into such a row, and empty its accountID and currentName"

    /// Whether every row has its answers.
    var isAnswered: Bool { total { $0.notChecked + $0.failed + $0.unreadLists } == 0 }

    /// Counts a row that a group's page answers. Every member has one row.
    ///
    /// - Parameter isNew: whether the dataset does not already count its account.
    mutating func countMember(isNew: Bool) {
        guard isNew else { return }
        accounts += 1
        byQuestion?.dm?.done += 1
    }

    /// Counts a row that keeps its earlier answer.
    mutating func countKept(_ answer: AccountAnswer, wasFound: Bool, isNew: Bool) {
        guard group == nil else { return countMember(isNew: isNew) }
        kept += 1
        if !wasFound { keptWithoutID += 1 }
        if isNew, keptAccounts.insert((answer.currentName ?? answer.user.screenName).hashValue).inserted {
            accounts += 1
        }
    }

    mutating func count(_ graph: FollowGraph.Summary) {
        follows = graph.follows
        skippedOfFound = graph.skippedLists
        listSkipped += graph.skippedLists
    }

    /// Counts the rows that the options have left out of a new table.
    mutating func count(_ omissions: CheckOutput.Omissions, of input: CheckInput, for plan: CheckPlan) {
        let rows: RowSelection = omissions.rows
        if plan.filter.leavesRowsOut || hasExceptions { rowsWritten = omissions.remaining }
        if hasExceptions { exceptLeftOut = input.excepted + rows.excepted }
        for (flag, count) in rows.unsure { flaggedLeftOut[flag.rawValue] = count }
        doubtfulLeftOut = rows.unsure[.doubtful] ?? 0
        doNotContactLeftOut = rows.marked
        if plan.filter.isWorkList {
            refusals = isOfFile ? input.survey.sourcesOfRefusals : "none are known, because no file of yours was read"
        }
        if plan.filter.notContacted {
            (contactedLeftOut, repeatedLeftOut) = (rows.contacted, rows.repeated)
        } else if plan.filter.only != nil {
            (contacted, repeated) = (rows.contacted, rows.repeated)
        }
    }

    mutating func countRoundedID(isNameTaken: Bool) {
        roundedIDs += 1
        if isNameTaken { namesTaken += 1 }
    }

    /// - Parameter isEarlier: the row has the file's answer, because the check has found none.
    mutating func count(_ row: AnswerRow, isEarlier: Bool) {
        rows += 1
        if isEarlier { notRenewed += 1 }
        for flag in row.flags { byFlag[flag.rawValue, default: 0] += 1 }
        if let verdict = row.answer?.verdict { byVerdict[verdict.name, default: 0] += 1 }
        byCanWrite?.count(row.reach.canWrite)
        if byCanWrite != nil, RowFilter.writable.keeps(row) { writable += 1 }
        if let why = row.reach.why { byWhy?[why.rawValue, default: 0] += 1 }
        if row.answer?.showsProfile == true, row.profile?.followersCount == nil { withoutDetails? += 1 }
        if row.flags.contains(.invalid) { invalid += 1 }
        if row.flags.contains(.notChecked), row.answer?.user.accountID != nil, isEarlier || row.answer?.checkedAt == nil
        {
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
        let fileWithNewRows: String? = byFlag[AnswerFlag.new.rawValue] == nil ? nil : updated?.shellWord
        let groupFault: String? = group?.fault.map { fault in
            fileWithNewRows.map { "\(fault); another --update would clear the flag new, so copy \($0) first" } ?? fault
        }
        guard !isAnswered else {
            if let groupFault { throw CommandFailure(groupFault) }
            return
        }
        let missing: [String] = [
            (total(\.notChecked), "flagged notChecked"), (total(\.failed), "flagged failed"),
        ].compactMap { $0 > 0 ? "\($0) \($0 == 1 ? "row is" : "rows are") \($1)" : nil }
        let unread: String =
            "\(Wording.count(unreadLists, "list")) of the graph \(unreadLists == 1 ? "is" : "are") not read"
        let lists: [String] = unreadLists > 0 ? [unread] : []
        var reasons: [String] = remarks
        if total(\.namesTaken) > 0 {
            reasons.append(
                "in \(Wording.count(total(\.namesTaken), "row")) the id is rounded, and the name now belongs to another "
                    + "account; \(Self.roundedIDRemedy)")
        }
        if reasons.isEmpty { reasons = ["the same command asks only for what is missing"] }
        let notRenewed: Int = total(\.notRenewed)
        if notRenewed > 0 {
            reasons.insert("\(notRenewed) of these rows keep their earlier answer and its date", at: 0)
        }
        if let groupFault {
            reasons.append(groupFault)
        } else if let file = fileWithNewRows {
            reasons.append("another --update would clear the flag new; to keep it, give \"\(file) -o \(file)\" instead")
        }
        if total(\.uncheckedWithID) > 0, isOfFile {
            reasons.append("if a name now belongs to another account, clear the id in its row")
        }
        throw CommandFailure(([(missing + lists).joined(separator: ", ")] + reasons).joined(separator: "; "))
    }
}

/// The summary for people: the answer, then a line each for the other counts, the source and the files. Only what needs
/// attention adds a line. Rows without an answer are left to the error message that follows.
extension CheckSummary {
    private typealias Fact = (name: String, value: String)

    private var text: String {
        let closing: [Fact] = closingWarnings.map { ("warning", $0) }
        guard otherColumns != nil else { return section(with: fileFacts, closing: closing) }
        let sections: [String] = allColumns.map { "\(TableError.quoted($0.column).shown()): \($0.section(with: []))" }
        return (sections + [TextTable.facts(fileFacts + closing)]).filter { !$0.isEmpty }.joined(separator: "\n\n")
    }

    private func section(with files: [Fact], closing: [Fact] = []) -> String {
        let facts: [Fact] = countFacts + sourceFacts + files + warningFacts + closing
        let headline: String =
            hasExceptions && exceptLeftOut != 0 && rows == invalid
            ? "Nobody remains, because --except leaves out every account"
            : questions.map(answer(to:)).joined(separator: "; ")
        return [headline, adviceOnSenders, TextTable.facts(facts)]
            .filter { !$0.isEmpty }.joined(separator: "\n")
    }

    /// Whether several rows have one account.
    private var hasRepeats: Bool { rows - invalid > accounts }

    private func answer(to question: Question) -> String {
        guard question == .dm else {
            var coverage: Dataset.Coverage = byQuestion?[question]?.coverage ?? Dataset.Coverage()
            // Skipped lists are counted among the flags.
            coverage.skippedLists = 0
            let done: Int = byQuestion?[question]?.done ?? 0
            return "\(question.rawValue) of \(Wording.count(done, "account")): \(coverage.text)"
        }
        if let byCanWrite {
            guard byCanWrite.yes + byCanWrite.no > 0 else { return "It is not known whom you can write to" }
            let known: Int = byCanWrite.yes + byCanWrite.no
            let rest: String = rows > known ? "; no answer for \(Wording.count(rows - known, "more row"))" : ""
            let unsure: String =
                writable < byCanWrite.yes ? "; for \(byCanWrite.yes - writable) more the answer is not sure enough" : ""
            return
                "You can write to \(writable) of \(Wording.count(known, hasRepeats ? "row" : "account"))\(unsure)\(rest)"
                + effectOfFilters
        }
        let answered: Int = byVerdict.values.reduce(0, +)
        guard answered > 0 else { return "no account has a verdict" }
        let open: Int = byVerdict[Verdict.dm.name] ?? 0
        return "\(open) of \(Wording.count(answered, hasRepeats ? "row" : "account")) "
            + "\(open == 1 ? "accepts" : "accept") direct messages"
    }

    /// Explains why the first line's numbers differ from the lengths of the input and of the new table.
    private var effectOfFilters: String {
        var clauses: String = ""
        if let exceptLeftOut, exceptLeftOut > 0 {
            clauses += "; --except has left out \(Wording.count(exceptLeftOut, "more row"))"
        }
        if let contactedLeftOut, contactedLeftOut > 0, let rowsWritten {
            clauses += "; without those already contacted, the new table has \(Wording.count(rowsWritten, "row"))"
        }
        return clauses
    }

    /// A verdict is the answer for a stranger, but most people who ask are not strangers.
    private var adviceOnSenders: String {
        guard byCanWrite == nil, let count = byFlag[AnswerFlag.followingOnly.rawValue] else { return "" }
        return "\(count) more \(count == 1 ? "accepts" : "accept") them from accounts that they follow; "
            + "--from YOUR-HANDLE shows whom you can write to"
    }

    /// The other verdicts and the flags, in one line.
    private var countFacts: [Fact] {
        let others: [String] = RowFilter.verdicts.filter { ($0 != .dm || byCanWrite != nil) && questions.contains(.dm) }
            .compactMap { verdict in byVerdict[verdict.name].map { "\($0) \(verdict.name)" } }
        let flags: [String] = AnswerFlag.allCases.compactMap { flag in
            guard let count = byFlag[flag.rawValue], flag != .notChecked, flag != .failed else { return nil }
            if flag == .invalid { return reading.invalidCells > 0 ? nil : "\(count) invalid (empty)" }
            return "\(count) \(flag.rawValue)" + (flag == .listSkipped ? " (give a higher --max-connections)" : "")
        }
        let keptRows: String =
            "\(kept == 1 ? "1 row has" : "\(kept) rows have") the answers and dates that the file had"
        return Self.line(of: [
            ("why", Wording.tally(byWhy ?? [:])),
            (byCanWrite == nil ? "others" : "verdicts", others.joined(separator: ", ")),
            ("flags", flags.joined(separator: ", ")),
            ("kept", kept > 0 ? keptRows : ""),
        ])
    }

    private var sourceFacts: [Fact] {
        var parts: [String?] = group.map { [$0.summaryTitle] + $0.omissions } ?? []
        if isOfFile {
            parts += [
                "column \(columnNumber) \(TableError.quoted(column))",
                reading.idColumn.map { "ids from \(TableError.quoted($0))" },
                reading.sheet.map { "sheet \(TableError.quoted($0))" }, reading.encoding,
            ]
        }
        if hasRepeats { parts.append(Wording.count(accounts, "different account")) }
        return Self.line(of: [("read", parts.compactMap(\.self).joined(separator: ", "))])
    }

    private var fileFacts: [Fact] {
        let edges: String? = graph.flatMap { graph in follows.map { "\(graph), with \(Wording.count($0, "follow"))" } }
        let leftOut: [String] =
            [
                exceptLeftOut.map { "\(Wording.count($0, "row")) by --except" },
                contactedLeftOut.map { "\(Wording.count($0, "row")) already contacted" },
                repeatedLeftOut.flatMap { $0 > 0 ? Wording.count($0, "repeated row") : nil },
                doNotContactLeftOut > 0 ? "\(Wording.count(doNotContactLeftOut, "row")) flagged doNotContact" : nil,
            ].compactMap(\.self) + unsureRows
        let table: String = [output, rowsWritten.map { Wording.count($0, "row") }].compactMap(\.self).joined(
            separator: ", with ")
        return Self.line(of: [("answers", table), ("graph", edges ?? ""), ("note", advice ?? "")])
            + Self.line(of: [("left out", leftOut.joined(separator: ", "))])
            + Self.line(of: [("refusals", refusals ?? "")]) + contactFacts + notes.map { ("note", $0) }
    }

    private var unsureRows: [String] {
        let counts: [String] = AnswerFlag.allCases.compactMap { flag in
            flaggedLeftOut[flag.rawValue].map { Wording.count($0, "\(flag.rawValue) row") }
        }
        let options: String = contactedLeftOut == nil ? "--only" : "--only and --not-contacted"
        return counts.isEmpty ? [] : ["\(counts.joined(separator: ", ")); run it without \(options) to see them"]
    }

    private var contactFacts: [Fact] {
        [(contacted ?? 0, "already contacted"), (repeated ?? 0, "about the account of an earlier row")].compactMap {
            (count: Int, what: String) -> Fact? in
            let rows: String = "\(Wording.count(count, "row")) of the table \(count == 1 ? "was" : "were")"
            return count > 0 ? ("note", "\(rows) \(what); --not-contacted leaves such rows out") : nil
        }
    }

    private var warningFacts: [Fact] {
        var facts: [Fact] = isOfFile ? reading.omissionFacts : []
        if reading.invalidCells > 0 {
            let cells: [String] = reading.firstInvalid.map { "row \($0.line) \(TableError.quoted($0.value))" }
            let empty: String = reading.emptyCells > 0 ? "\(Wording.count(reading.emptyCells, "empty cell")), and " : ""
            let more: String = reading.invalidCells > cells.count ? ", ..." : ""
            let others: String = "\(Wording.count(reading.invalidCells, "cell")) without an account"
            facts.append(("invalid", "\(empty)\(others): \(cells.joined(separator: ", "))\(more)"))
        }
        if let count = withoutDetails, count > 0 {
            facts.append(("details", "missing in \(Wording.count(count, "row"))"))
        }
        if skippedOfFound > 0 {
            let accounts = Wording.count(skippedOfFound, "found account")
            facts.append(("skipped", "the graph lacks the lists of \(accounts); give a higher --max-connections"))
        }
        if keptWithoutID > 0 {
            let remedy: String = "if you have corrected such a name, clear its checkedAt to have it looked up"
            facts.append(("note", "an earlier check found no account for \(keptWithoutID) of the kept rows; \(remedy)"))
        }
        if roundedIDs > 0 {
            let remedy: String = "if the account was renamed, \(Self.roundedIDRemedy)"
            facts.append(("ids", "still rounded in \(Wording.count(roundedIDs, "row")); \(remedy)"))
        }
        if doubtfulIDs > 0 {
            let cause: String =
                "\(Wording.count(doubtfulIDs, "row")), because most ids belong to other names or to nobody; "
                + "--id-column none looks up the names, and --id-column with the heading of the ids trusts them"
            facts.append(("doubtful", cause))
        }
        return facts
    }

    /// Joins the facts that are not empty, under the name of the first.
    private static func line(of facts: [Fact]) -> [Fact] {
        let given: [Fact] = facts.filter { !$0.value.isEmpty }
        guard let first = given.first else { return [] }
        return [(first.name, first.value + given.dropFirst().map { "; \($0.name): \($0.value)" }.joined())]
    }
}
