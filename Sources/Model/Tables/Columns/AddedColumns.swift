import Values

/// The answer columns that an earlier check has added to the owner's own columns. Any of them may be missing.
struct AddedColumns {
    let positions: [AnswerColumn: Int]
    let all: Set<Int>
    /// Whether the table has the four columns that every check writes.
    let isComplete: Bool
    /// Whether the rows take their ids from the column `accountID`. The user may have chosen another id column, or
    /// none.
    let usesIDs: Bool
    /// Whether a spreadsheet has rounded those ids.
    private let areIDsRounded: Bool
    /// The most digits that any of the rounded ids has kept.
    private let keptDigits: Int

    /// `nil` if the header is not that of an answer table.
    init?(_ header: [String], rows: ArraySlice<Record>, idColumn: String?, options: ReadingOptions) {
        guard options.choices.findsAnswers else { return nil }
        let search = AnswerSearch(header, rows: rows, withGroups: options.choices.renewsGroups)
        // Programs send lists of users with such headings, and rely on the strict reading of their ids.
        guard options.purpose == .dataset || search.isComplete, let positions = search.positions() else { return nil }
        self.positions = positions
        all = Set(positions.values)
        isComplete = search.isComplete
        guard let ids = positions[.accountID] else {
            (usesIDs, areIDsRounded, keptDigits) = (idColumn == nil, false, 0)
            return
        }
        usesIDs = [nil, header[ids], String(ids + 1)].contains(idColumn)
        let shape = IDShape(rows, column: ids)
        let areRounded: Bool = idColumn == nil ? shape.hasProbablyLostDigits : shape.hasSurelyLostDigits
        areIDsRounded = areRounded
        keptDigits =
            rows.filter { areRounded || !$0[ids].isDigits }.compactMap { RoundedID($0[ids])?.digits }.max() ?? 0
    }

    func areLabels(in column: Int, of rows: ArraySlice<Record>) -> Bool {
        let named: [Record] = rows.filter { !text(.currentName, $0).isEmpty && !text(.flags, $0).contains("renamed") }
        let labels: Int = named.count { row in
            let cell: String = row.account(at: column)
            return CellShape(cell).certainty < 2 && cell.lowercased() != text(.currentName, row)
        }
        return labels > 1 && labels * 2 > named.count
    }

    /// The account id in the row's earlier answer; `nil` if it is missing or may have been rounded.
    func accountID(in record: Record) -> AccountID? {
        let text: String = text(.accountID, record)
        if text.hasSuffix(".0"), let id = AccountID(String(text.dropLast(2))), !AccountCell.mayBeRounded(id) {
            return id
        }
        guard case .known(let id) = AccountCell.Identifier(text) else { return nil }
        // dmcheck writes ids as text, so a numeric cell has been converted by another program and may be rounded.
        let isNumber: Bool = positions[.accountID].map { record.cells[$0].kind == .number } ?? false
        return (areIDsRounded || isNumber) && AccountCell.mayBeRounded(id) ? nil : id
    }

    func currentName(in record: Record) -> ScreenName? { ScreenName(text(.currentName, record)) }

    /// Whether a check has answered the row. To have a corrected name looked up, its owner empties the id and the date.
    func isAnswered(_ record: Record) -> Bool {
        let date: String = text(.checkedAt, record)
        // Below the list, the column may have a count.
        guard date.isEmpty || date.isDigits && CellDate(date) == .unreadable else { return true }
        guard positions[.checkedAt] == nil || !text(.accountID, record).isEmpty else { return false }
        return [.verdict, .canWrite].contains { $0.word(like: text($0, record)) != nil }
    }

    /// Whether the flags that a check wrote may be gone: the column is deleted, or the owner has typed a mark over them.
    func mayLackFlags(in record: Record) -> Bool {
        let known: Set<AnswerFlag> = FlagCell(text(.flags, record)).known
        return positions[.flags] == nil || !known.isEmpty && known.isSubset(of: FlagCell.marks)
    }

    func answer(in record: Record) -> EarlierAnswer {
        var answer = EarlierAnswer(
            verdict: word(.verdict, record), checkedAt: date(.checkedAt, record), changedAt: date(.changedAt, record),
            previousVerdict: word(.previousVerdict, record))
        answer.currentName = text(.currentName, record)
        answer.flags = text(.flags, record)
        answer.followings = count(.followings, record)
        answer.followers = count(.followers, record)
        answer.details = positions[.bio].map { _ in
            ProfileField.allCases.map { field in
                switch field.kind {
                case .text: cell(.profile(field), record)
                case .count: count(.profile(field), record) ?? ""
                case .time: date(.profile(field), record)
                }
            }
        }
        if AnswerColumn.reach.contains(where: { positions[$0] != nil }) {
            answer.reach = AnswerColumn.reach.map { $0 == .via ? text($0, record) : word($0, record) }
            // To take a mark back, its owner empties `why`. The `no` beside it is still the mark's, not the platform's.
            if positions[.why] != nil, text(.why, record).isEmpty, word(.canWrite, record) == "no",
                let why = AnswerColumn.reach.firstIndex(of: .why)
            {
                answer.reach?[why] = AnswerFlag.doNotContact.rawValue
            }
        }
        if usesIDs, accountID(in: record) == nil {
            answer.hasLostID = positions[.accountID] == nil || !text(.accountID, record).isEmpty
            answer.roundedID = RoundedID(text(.accountID, record), keptDigits: keptDigits)
        }
        return answer
    }

    func lastingCells(in record: Record) -> LastingCells {
        // A check renews the answers, so other text that the owner has typed over one moves into the flags.
        let typed: [String] = [AnswerColumn.verdict, .canWrite].compactMap { column in
            let cell: String = text(column, record)
            return cell.isEmpty || cell.hasPrefix("=") || column.word(like: cell) != nil ? nil : cell
        }
        let flags = FlagCell((typed + [text(.flags, record)]).filter { !$0.isEmpty }.joined(separator: " "))
        return LastingCells(
            marks: flags.known.intersection(FlagCell.marks), words: flags.otherWords + typedOverReach(in: record),
            joinedAt: text(.joinedAt, record),
            leftAt: text(.leftAt, record), groups: cell(.groups, record))
    }

    /// What the owner has typed over `why` or `canWrite`. A check renews those cells, so it moves into the flags.
    private func typedOverReach(in record: Record) -> [String] {
        guard positions[.why] != nil else { return [] }
        let why: String = word(.why, record)
        if why.isEmpty { return FlagCell(text(.why, record)).otherWords }
        return (why == "open" || why == "followsYou") && word(.canWrite, record) == "no" ? ["canWrite=no"] : []
    }

    private func cell(_ column: AnswerColumn, _ record: Record) -> String { positions[column].map { record[$0] } ?? "" }
    private func text(_ column: AnswerColumn, _ record: Record) -> String { cell(column, record).answerText }

    private func word(_ column: AnswerColumn, _ record: Record) -> String {
        let text: String = text(column, record)
        return text.isEmpty ? "" : column.word(like: text) ?? (column.condition == .senders ? "" : text)
    }

    /// The date as dmcheck writes it, or else the cell as it is.
    private func date(_ column: AnswerColumn, _ record: Record) -> String {
        let text: String = text(column, record)
        return text.isEmpty || text.hasSuffix("Z") ? text : CellDate(text).time?.text ?? text
    }

    /// pandas writes `12.0` in a column that has empty cells.
    private func count(_ column: AnswerColumn, _ record: Record) -> String? {
        guard positions[column] != nil else { return nil }
        let text: String = text(column, record)
        return text.hasSuffix(".0") ? String(text.dropLast(2)) : text
    }
}
