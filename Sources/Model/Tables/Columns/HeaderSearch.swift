import Values

/// Finds the header among the first rows of a text file or a sheet. There may be title rows above the header, or no
/// header at all.
struct HeaderSearch {
    struct Finding {
        /// The position of the header among the records.
        var header: Int?
        /// The position of the first record that is neither a title nor the header.
        var body: Int
        /// The number of columns to the left of the first heading.
        var offset: Int = 0
    }

    /// A row that may be the header, because one of its cells is a known heading for accounts or ids.
    private struct Candidate {
        var position: Int
        var column: Int
        var meaning: Heading.Meaning
    }

    private let records: [Record]
    /// The usual number of filled cells in a row.
    private let width: Int

    /// - Parameter records: the first rows that are not empty; at least one.
    init(_ records: [Record]) {
        self.records = records
        width = records.map(\.filled).sorted()[records.count / 2]
    }

    private var top: Range<Int> { records.indices.prefix(TableLimits.titleRows + 1) }

    func find(_ choices: ReadingChoices, isText: Bool) throws(TableError) -> Finding {
        guard choices.headerRow != ReadingChoices.noColumn else { return Finding(header: nil, body: 0) }
        var found: Finding = find(column: choices.column)
        if let wanted = choices.headerRow {
            guard let header = records.firstIndex(where: { $0.line == Int(wanted) }) else {
                throw TableError(
                    "row \(TableError.quoted(wanted)) is empty, or too far down for a header; give --header-row "
                        + "(over HTTP: headerRow=) the number of the row with the headings, or none", field: "headerRow"
                )
            }
            found = Finding(header: header, body: header + 1)
        }
        let header: Int = found.header ?? 0
        // Above numbered rows, a short first row is the header even if it looks like a title.
        let isHeader: Bool =
            found.header != nil
            || (records[0].filled > 1 || Heading(records[0][0]).isExact)
                && !records[0][0].isDigits && records.dropFirst().allSatisfy { $0[0].isDigits }
        return isText && isHeader && lacksFirstHeading(header)
            ? Finding(header: header, body: header + 1, offset: 1) : found
    }

    /// Whether every row begins with a cell that has no heading, like the row names that R writes. The rows then have
    /// one cell more than the header. The extra cell is assumed to be the last one instead if the last cell is always
    /// empty, or if shifting the headings would move the account heading away from the accounts.
    private func lacksFirstHeading(_ position: Int) -> Bool {
        let headings: [Cell] = records[position].cells
        let rows: ArraySlice<Record> = records[(position + 1)...]
        guard rows.count(where: { $0.cells.count == headings.count + 1 }) * 10 > rows.count * 9 else { return false }
        let isLastFilled: Bool =
            rows.contains { !$0[headings.count].withoutBlanks.isEmpty }
            || headings.last?.text.hasSuffix(AnswerColumn.flags.rawValue) == true
        let meanings: [Heading.Meaning] = headings.map { Heading($0.text).meaning }
        guard let best = meanings.max(), best >= .phrase, let column = meanings.firstIndex(of: best) else {
            return isLastFilled
        }
        let below = ColumnShape(rows, column: column)
        let next = ColumnShape(rows, column: column + 1)
        func hasSigns(_ column: Int) -> Bool { rows.contains { $0[column].contains(where: "_.@".contains) } }
        let isWeaker: Bool =
            next.isProse && !below.isProse || below.isMostlyNames && hasSigns(column) && !hasSigns(column + 1)
        let isLoss: Bool =
            next.names == 0 && next.filled > 0 && below.names > 0 || below.isCertain && !next.isCertain
            || isWeaker && !rows.allSatisfy { $0[0].isDigits }
        return isLastFilled ? !isLoss : below.names == 0 && next.names > 0
    }

    /// - Parameter column: what the user gave as the column of accounts.
    private func find(column: String?) -> Finding {
        let known = byHeadings()
        if let column, Int(column) == nil {
            let naming = top.filter { ColumnChoice.columns(called: column, in: records[$0].cells.map(\.text)) != [] }
            // A title can have the same word as the heading below it.
            let full = naming.first { $0 == known } ?? naming.first { records[$0].filled >= min(width, 2) }
            if let header = full ?? naming.first, header <= known ?? header {
                return Finding(header: header, body: header + 1)
            }
        }
        if let known { return Finding(header: known, body: known + 1) }
        return byShape(column: column.flatMap { Int($0) }.flatMap { $0 > 0 ? $0 - 1 : nil })
    }

    // MARK: Known headings

    private func byHeadings() -> Int? {
        var best: Candidate?
        for position in top {
            guard let found = candidate(at: position), (0..<position).allSatisfy({ isTitle($0, above: found) }) else {
                continue
            }
            if best.map({ isTitle($0, ratherThan: found) }) ?? true { best = found }
        }
        return best?.position
    }

    private func candidate(at position: Int) -> Candidate? {
        let record = records[position]
        let texts = record.cells.prefix(TableLimits.columns).map(\.text)
        let shapes = texts.map(CellShape.init)
        let isAlone = record.filled == 1
        var best: Candidate?
        var hasAccount = false
        for (column, text) in texts.enumerated() where shapes[column] != .empty {
            let heading = Heading(text)
            let isValidName = shapes[column].isName
            if heading.meaning == .screenName, !(isAlone && isValidName && text.utf8.contains(where: \.isDigit)) {
                // A heading may be written as `@handle`.
            } else if shapes[column].isCertain || ScreenName(text.prefix { $0 != " " })?.isUnmistakable == true {
                hasAccount = true
                continue
            } else if !isHeading(heading, text, shapes[column], in: shapes, isAlone: isAlone) {
                continue
            }
            guard heading.meaning > best?.meaning ?? .none, !isValue(at: position, column, heading) else { continue }
            best = Candidate(position: position, column: column, meaning: heading.meaning)
        }
        // A single cell such as `Twitter accounts` above a wider table is a title, unless its column contains accounts.
        let mayBeTitle: Bool = isAlone && width > 1 && best?.column == 0 && best?.meaning != .screenName
        if mayBeTitle, ColumnShape(records[(position + 1)...], column: 0).isProse { return nil }
        return hasAccount && (position > 0 || best?.meaning != .screenName) ? nil : best
    }

    /// Distinguishes headings from account names that consist of the same words, such as `user_1`, `x` or `old_handle`.
    private func isHeading(_ heading: Heading, _ text: String, _ shape: CellShape, in row: [CellShape], isAlone: Bool)
        -> Bool
    {
        if shape.isName, text.utf8.contains(where: \.isDigit) || text == "x" && isAlone { return false }
        if heading.isExact { return !(isAlone && shape == .domain && heading.meaning == .account) }
        guard heading.meaning == .phrase, !isAlone, shape != .domain else { return false }
        return !row.contains { $0.isNumeric || $0 == .domain }
    }

    /// Whether a word such as `Twitter` is a data value and not a heading, as in a column headed `Platform`.
    private func isValue(at position: Int, _ column: Int, _ heading: Heading) -> Bool {
        guard heading.meaning != .screenName || position > 0 else { return false }
        let below = records[(position + 1)...].prefix(TableLimits.titleRows).map { $0[column] }.filter { !$0.isEmpty }
        return below.count { !$0.utf8.contains(where: \.isDigit) && Heading($0).isExact } * 3 > below.count * 2
    }

    /// Whether a row can be a title or a note, and not data, if the candidate is the header.
    private func isTitle(_ position: Int, above header: Candidate) -> Bool {
        let (record, below) = (records[position], records[header.position])
        if record.filled < below.filled || isComment(record) { return true }
        let shape = CellShape(record[header.column])
        if below.followsGap, header.position <= 2 && record.filled > 1 || shape.certainty == 0 {
            return !shape.isCertain
        }
        guard shape.certainty < 2 else { return false }
        if below.filled > 1 { return header.meaning == .screenName || shape.certainty == 0 && isPair(record, below) }
        return shape.certainty == 0 && (shape != .word || position == 0 && header.position == 1 || record.filled > 1)
            && (width == 1 || header.meaning == .screenName)
    }

    /// Whether a row is a title with a comma or a note such as `Exported,2026-03-01`, above two headings.
    private func isPair(_ record: Record, _ header: Record) -> Bool {
        let headings = header.cells.map { Heading($0.text) }
        let isSentence = [record, header].map { $0[1].hasPrefix(" ") } == [true, false]
        return record.filled == 2 && (isSentence || headings.count { $0.isExact || $0.isCommon } == 2)
    }

    /// Whether the first candidate is only a title that looks like a heading, such as `Twitter accounts`, so that the
    /// second candidate is the header.
    private func isTitle(_ first: Candidate, ratherThan second: Candidate) -> Bool {
        let (upper, lower) = (records[first.position], records[second.position])
        let between = records[(first.position + 1)..<second.position].map { CellShape($0[first.column]) }
        guard !between.contains(where: { $0.certainty > 0 || $0 == .word && !lower.followsGap }) else { return false }
        let shapes = lower.cells.map { CellShape($0.text) }
        if second.meaning != .screenName, shapes.contains(where: { $0.isNumeric || $0 == .domain }) { return false }
        if upper.filled < lower.filled { return first.meaning != .screenName || upper.filled == 1 }
        guard first.meaning != .screenName else { return false }
        let hasMoreHeadings = [upper, lower].map {
            $0.cells.map { Heading($0.text) }.count { $0.isExact || $0.isCommon }
        }
        return second.meaning == .screenName || hasMoreHeadings[1] > hasMoreHeadings[0]
            || upper.filled > width && width == 1
    }

    private func isComment(_ record: Record) -> Bool { record[0].hasPrefix("# ") || record[0].hasPrefix("//") }

    // MARK: Other headings

    /// Without a known heading, a row is the header if it looks different from the rows below it.
    private func byShape(column: Int?) -> Finding {
        let first = top.first { !isLoneText($0) } ?? 0
        if isHeader(first, column: column) { return Finding(header: first, body: first + 1) }
        // In a list with one column, the last title row is used as the header.
        if width == 1, first > 0, records[first - 1].filled == 1, !isComment(records[first - 1]) {
            let title = records[first - 1]
            let column = title.cells.firstIndex { !$0.isBlank } ?? 0
            if !records[first][column].isEmpty { return Finding(header: first - 1, body: first) }
        }
        // A data row with an empty account cell can look like a title, but it has as many cells as the other rows.
        let body = (0..<first).first { position in
            width > 1 && records[position].cells.count == records[first].cells.count && !records[first].followsGap
                && !isComment(records[position])
        }
        return Finding(header: nil, body: body ?? first)
    }

    /// Whether a row looks like a title: it contains only a comment or some text, and no account.
    private func isLoneText(_ position: Int) -> Bool {
        let record = records[position]
        if isComment(record) { return true }
        let texts = record.cells.filter { !$0.isBlank }.map(\.text)
        let shapes = texts.map(CellShape.init)
        guard record.fault == nil, let text = texts.first, !shapes.contains(where: { $0.certainty > 0 || $0.isCertain })
        else { return false }
        if width > 1 {
            return texts.count == 1 && text != "0" && CellShape.ofWords(in: text).first?.certainty != 2
                || texts.count * 2 <= width && records[min(position + 1, records.count - 1)].followsGap
        }
        guard !containsAccount(text) else { return false }
        return texts.count > 1
            || shapes == [.other] && (text.withoutBlanks.contains(" ") || !text.utf8.contains(where: \.isLetter))
    }

    /// Whether the text seems to contain an account, possibly misspelt or with a remark beside it. Such a row is not
    /// skipped as a title, so that it is reported as invalid.
    private func containsAccount(_ text: String) -> Bool {
        let words: [CellShape] = CellShape.ofWords(in: text)
        return text.contains("@") || text.contains("://") || words.contains { $0.certainty == 2 || $0.isCertain }
            || words.count > 1 && words.first == .plain && text.contains(where: "_(".contains)
    }

    private func isHeader(_ position: Int, column chosen: Int?) -> Bool {
        let record = records[position]
        let shapes = record.cells.indices.prefix(TableLimits.columns).map { CellShape(record.account(at: $0)) }
        let below = records[(position + 1)...]
        guard !below.isEmpty, !shapes.contains(where: { $0.isCertain || $0 == .domain }) else { return false }
        let hasNumber = shapes.contains(where: \.isNumeric)
        // Without headings, pandas numbers the columns from 0.
        let texts: [String] = record.cells.map(\.text).filter { !$0.isEmpty }
        let isCounting: Bool = !texts.isEmpty && texts == texts.indices.map { String($0) }
        if isCounting, texts.count > 1 || record[0].isEmpty || width == 1 && below.first?[0] != "1" { return true }
        return shapes.indices.contains { column in
            let shape: CellShape = shapes[column]
            let text: String = record[column]
            guard shape.isName || shape == .other, !containsAccount(text) else { return false }
            let (rest, heading): (ColumnShape, Heading) = (ColumnShape(below, column: column), Heading(text))
            // A generated or a common heading is a value if a later cell is spelt like it.
            let isNumbered: Bool = text.utf8.contains(where: \.isDigit)
            let hasLike: Bool = below.lazy.map { $0[column] }.contains {
                isNumbered ? $0.utf8.map(\.isLetter) == text.utf8.map(\.isLetter) : $0 == text
            }
            if !hasNumber, !hasLike, isNumbered ? Heading.isGenerated(text) : heading.isCommon { return true }
            if rest.isNumbers { return width > 1 && !hasNumber }
            if rest.isCertainIDs { return true }
            if shape == .other {
                return rest.isMostlyNames && rest[.word] == 0
                    && (heading.meaning != .none || width > 1 && !hasNumber && (rest.isCertain || column == chosen))
            }
            // A valid account name is taken as a heading only if no cell below it has the same shape.
            guard rest.names > 1 || width > 1 && rest.names > 0, rest[.word] == 0 else { return false }
            if shape == .word { return !hasNumber && (rest[.plain] == 0 || column == chosen && width > 1) }
            guard text.utf8.allSatisfy(\.isLetter), rest[.plain] == 0, rest.isCertain, !hasNumber else { return false }
            return width > 1 || below.allSatisfy { $0[column].contains("@") || $0[column].contains("/") }
        }
    }
}
