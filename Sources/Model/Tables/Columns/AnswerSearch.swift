import Values

/// Finds the columns of an earlier answer table, whose owner may have moved, respelt, overwritten or deleted some.
///
/// A column that is found is replaced by the next check, and any other is kept. So in doubt a column is the owner's.
struct AnswerSearch {
    /// The columns that are dmcheck's by their headings alone.
    private static let byHeading: [AnswerColumn] = [.accountID, .currentName, .checkedAt, .changedAt, .flags]
    /// The least number of dmcheck's headings in an answer table.
    private static let leastHeadings: Int = 3
    /// One cell in this many may hold something else, and the column is still dmcheck's.
    private static let cellsPerOddOne: Int = 10

    private let header: [String]
    /// For each column, the heading that is most like dmcheck's.
    private let found: [AnswerColumn: Int]
    /// The rows that show an answer. Totals and rows that the owner has typed say nothing about a column.
    private var rows: [Record]

    init(_ header: [String], rows: ArraySlice<Record>, withGroups: Bool) {
        let folded: [String] = header.map(\.foldedHeading)
        var found: [AnswerColumn: Int] = [:]
        for column in AnswerColumn.allCases where column != .groups || withGroups {
            let forms: [String] = [2, 1, 0].map { String(repeating: AnswerColumn.prefix, count: $0) + column.rawValue }
            found[column] = forms.compactMap { header.lastIndex(of: $0) ?? folded.lastIndex(of: $0.lowercased()) }.first
        }
        self.header = header
        self.found = found
        self.rows = []
        guard found.count >= Self.leastHeadings else { return }
        let answered: [Record] = rows.filter(showsAnswer)
        self.rows = answered.isEmpty ? Array(rows) : answered
    }

    /// Whether the header has the four columns that every check writes.
    var isComplete: Bool { AnswerColumn.allCases.allSatisfy { $0.condition != .always || isExact($0) } }

    /// The position of each answer column; `nil` if this is no answer table.
    func positions() -> [AnswerColumn: Int]? {
        guard isAnswerTable else { return nil }
        let hasSenders: Bool =
            hasValues(.canWrite) || hasValues(.why) || AnswerColumn.reach.allSatisfy { found[$0] != nil }
        let hasVerdicts: Bool =
            hasSenders || hasValues(.verdict) || found[.previousVerdict] != nil || isAmongAnswers(.verdict)
        let hasDetails: Bool = ProfileField.original.allSatisfy { followsOwnColumns(.profile($0)) }
        return found.filter { column, position in
            let isPrefixed: Bool = header[position].foldedHeading != column.rawValue.lowercased()
            switch column {
            case .accountID, .currentName, .checkedAt, .flags:
                return isPrefixed || isExact(column) || followsOwnColumns(column) || fits(column)
            case .changedAt:
                return isPrefixed || isAmongAnswers(column) || hasVerdicts && (isExact(column) || fits(column))
            case .verdict, .previousVerdict: return isPrefixed || hasVerdicts && fits(column)
            case .canWrite, .why, .via, .followsYou, .youFollow:
                return isPrefixed || (hasSenders || isAmongAnswers(column)) && fits(column)
            case .followings, .followers: return isPrefixed || isInPlaceOfCounts(column)
            case .profile(let field):
                // An older table lacks a later field, so its owner may have added a column of that name.
                return hasDetails
                    && (ProfileField.original.contains(field) || isPrefixed || followsPreviousField(field))
            case .groups: return true
            case .joinedAt, .leftAt:
                // A list of members may have had such a column before its first check, but hardly with milliseconds.
                let isSpeltLikeOthers: Bool =
                    isExact(column) || ![.accountID, .checkedAt, .flags].contains(where: isExact)
                return isPrefixed || followsOwnColumns(column) && isSpeltLikeOthers
                    || rows.map { text(column, $0) }.allSatisfy { $0.isEmpty || $0.drop { $0 != ":" }.contains(".") }
            }
        }
    }

    private var isAnswerTable: Bool {
        if AnswerColumn.allCases.allSatisfy({ $0.condition != .always || found[$0] != nil }) { return true }
        guard found[.verdict] ?? found[.canWrite] != nil, found.count >= Self.leastHeadings else { return false }
        // `Verdict`, `Followers` and `Flags` could all be the owner's.
        return hasValues(.verdict) || hasValues(.canWrite) || Self.byHeading.count { found[$0] != nil } > 1
    }

    // MARK: Headings

    private func isExact(_ column: AnswerColumn) -> Bool {
        found[column].map { header[$0].hasSuffix(column.rawValue) } ?? false
    }

    /// Whether the column stands after the first answer column, where the file had none before its first check.
    private func followsOwnColumns(_ column: AnswerColumn) -> Bool {
        let first: Int? = [.accountID, .currentName, .checkedAt].compactMap { found[$0] }.min()
        guard let position = found[column], let start = first ?? found[.verdict] ?? found[.canWrite] else {
            return false
        }
        return position > start
    }

    private func isAmongAnswers(_ column: AnswerColumn) -> Bool {
        followsOwnColumns(column) && [.checkedAt, .flags].contains { found[$0] ?? 0 > found[column] ?? 0 }
    }

    private func followsPreviousField(_ field: ProfileField) -> Bool {
        let previous: ProfileField? = ProfileField.allCases.prefix { $0 != field }.last
        return isExact(.profile(field)) && fits(.profile(field))
            && found[.profile(field)] == previous.flatMap { found[.profile($0)] }.map { $0 + 1 }
    }

    /// The owner's own counts of followers look the same, so only the neighbours tell.
    private func isInPlaceOfCounts(_ column: AnswerColumn) -> Bool {
        guard let position = found[column], isAmongAnswers(column), isExact(column) || !isExact(.checkedAt) else {
            return false
        }
        let between: [Int] = ([.verdict, .followings, .followers] + AnswerColumn.reach).compactMap { found[$0] }
        let before: Int = (0..<position).last { !between.contains($0) } ?? position
        let after: Int = (position..<header.count).first { !between.contains($0) } ?? position
        // A column `checkedAt` that was added again is the last one, whatever stands before it.
        return before == found[.currentName] || after == found[.checkedAt] && after + 1 < header.count
    }

    // MARK: Cells

    private func text(_ column: AnswerColumn, _ row: Record) -> String {
        found[column].map { row[$0].answerText } ?? ""
    }

    private func showsAnswer(_ row: Record) -> Bool {
        let (name, id): (String, String) = (text(.currentName, row), text(.accountID, row))
        return ScreenName(name) != nil && !name.isDigits || AccountCell.certainID(in: id) != nil
            || CellDate(text(.checkedAt, row)).time != nil
    }

    private func hasValues(_ column: AnswerColumn) -> Bool {
        rows.contains { !text(column, $0).isEmpty } && fits(column)
    }

    /// Whether nearly all of the column's filled cells are values that dmcheck writes there.
    private func fits(_ column: AnswerColumn) -> Bool {
        let filled: [Record] = rows.filter { !text(column, $0).isEmpty }
        let odd: Int = filled.count { !isWritten(text(column, $0), in: column, of: $0) }
        guard odd * Self.cellsPerOddOne <= filled.count else { return false }
        // Words such as `phone` and `email` are names on X too, but there a table has only one sender.
        return column != .via || isAmongAnswers(column)
            || Set(filled.compactMap { ScreenName(text(column, $0)) }.filter { $0.platform == .x }).count < 2
    }

    private func isWritten(_ cell: String, in column: AnswerColumn, of row: Record) -> Bool {
        func isOnPlatformOfRow(_ platform: Platform?) -> Bool {
            let own: Platform? =
                ScreenName(text(.currentName, row))?.platform ?? AccountID(text(.accountID, row))?.platform
            return platform != nil && own ?? platform == platform
        }
        switch column {
        case .verdict, .previousVerdict, .canWrite, .why, .followsYou, .youFollow: return column.word(like: cell) != nil
        case .via:
            return cell.split(separator: " ").allSatisfy {
                isOnPlatformOfRow(AccountCell.account(in: String($0))?.platform)
            }
        case .accountID: return isOnPlatformOfRow(AccountID(cell)?.platform) || RoundedID(cell) != nil
        case .currentName: return ScreenName(cell) != nil
        case .checkedAt, .changedAt, .joinedAt, .leftAt: return CellDate(cell) != .unreadable
        case .flags: return !FlagCell(cell).known.isEmpty
        case .followings, .followers: return cell.isDigits
        case .groups: return true
        case .profile(let field):
            switch field.kind {
            case .text: return true
            case .count: return cell.isDigits
            case .time: return CellDate(cell) != .unreadable
            }
        }
    }
}

extension AnswerColumn {
    private static let verdicts: [String] = Service.Schema.verdict.verdicts.map(\.name)
    /// The values of the column `why`.
    package static let reasons: [String] = [
        "open", "followsYou", "gone", "closed", "blocked", "notFollowing", "optedOut", "doNotContact", "self",
    ]

    /// In a column of fixed words, the word that a cell has in any letter case.
    func word(like cell: String) -> String? {
        let words: [String] = self == .why ? Self.reasons : condition == .senders ? ["yes", "no"] : Self.verdicts
        return words.contains(cell) ? cell : words.first { $0.lowercased() == cell.lowercased() }
    }

    /// Whether a heading is this column's, with any prefix, and letter case and spaces aside.
    package func isNamed(by heading: String) -> Bool {
        ("_" + heading.foldedHeading).hasSuffix("_" + rawValue.lowercased())
    }
}

extension String {
    /// The heading in lower case, without spaces.
    package var foldedHeading: String {
        String(String.UnicodeScalarView(unicodeScalars.filter { !$0.isBlank })).lowercased()
    }

    /// The text of a cell among the answers; empty for what R and pandas write in place of an empty cell.
    package var answerText: String {
        guard let first = unicodeScalars.first, let last = unicodeScalars.last else { return "" }
        // This runs for every cell, and substrings are slow to make and to compare.
        let plain: String = first.isBlank || last.isBlank ? String(withoutBlanks) : self
        return plain.utf8.count <= 4 && Self.missingValues.contains(plain) ? "" : plain
    }

    private static let missingValues: Set<String> = ["NA", "NaN", "NaT", "<NA>", "#N/A", "NULL"]
}
