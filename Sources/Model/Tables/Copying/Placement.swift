import Values

typealias PlacedCell = (column: Int, cell: Cell)

/// The answer columns that a check writes for one column of accounts.
package struct AnswerHeadings: Sendable {
    /// What every heading begins with. It is empty unless the file has answers for several columns.
    let prefix: String
    /// The headings without that prefix.
    let columns: [(column: AnswerColumn, heading: String)]
    /// The positions in the file of the earlier answers, which the new answers replace.
    let earlier: [AnswerColumn: Int]

    /// - Parameter shape: the result of reading the file for this column of accounts; `nil` to replace no earlier
    ///   answers.
    package init(_ columns: [(column: AnswerColumn, heading: String)], prefix: String = "", replacing shape: FileShape?)
    {
        self.prefix = prefix
        self.columns = columns
        earlier = shape?.added ?? [:]
    }

    package var answerColumns: [AnswerColumn] { columns.map(\.column) }
    package var texts: [String] { columns.map { prefix + $0.heading } }

    /// Whether the check asks for more or less than the earlier one. Otherwise every earlier column keeps its place.
    package var hasOtherQuestions: Bool {
        Set(earlier.keys.map(\.condition)).union([.always, .group, .severalGroups])
            != Set(columns.map(\.column.condition)).union([.always, .group, .severalGroups])
    }

    /// The columns that the earlier answers must have had, and that the file lacks.
    package var restored: [(column: AnswerColumn, heading: String)] {
        guard !earlier.isEmpty else { return [] }
        var asked: Set<AnswerColumn.Condition> = Set(earlier.keys.map(\.condition)).union([.always])
        if asked.contains(.senders) { asked.insert(.asked(.dm)) }
        return columns.filter { earlier[$0.column] == nil && asked.contains($0.column.condition) }.map {
            ($0.column, prefix + $0.heading)
        }
    }
}

/// Decides in which columns of a file the answers go. None of the owner's columns moves.
struct Placement {
    /// For each answer, its column and its heading. The heading is `nil` if the file has it already.
    private(set) var columns: [(index: Int, heading: String?)] = []
    /// The columns of earlier answers that are not requested this time.
    private(set) var emptied: [Int] = []

    /// - Parameters:
    ///   - width: the first column that is free.
    ///   - header: the file's headings.
    ///   - isExcelTable: whether the list is an Excel table. Its existing columns keep their headings, and all headings
    ///     must be unique, ignoring case.
    init(_ sets: [AnswerHeadings], after width: Int, header: [String], isExcelTable: Bool = false) throws(TableError) {
        let reserved: Set<String> = isExcelTable ? Set(header.map { $0.lowercased() }) : []
        var free: Int = width
        for set in sets {
            let first: Int = set.earlier.values.min() ?? free
            // If the earlier answers are the file's last columns, they can be rearranged in the standard order.
            let isInOrder: Bool =
                set.earlier.isEmpty || set.hasOtherQuestions && first + set.earlier.count == free && !isExcelTable
            for (offset, (column, heading)) in set.columns.enumerated() {
                if !isInOrder, let index = set.earlier[column] {
                    let old: String = header.dropFirst(index).first ?? heading
                    let name: String = heading == column.rawValue ? old : heading
                    columns.append(
                        (index, old.foldedHeading.hasPrefix(set.prefix.foldedHeading) ? nil : set.prefix + name))
                    continue
                }
                // When the file is read again, a count is recognised only by its neighbours or by the prefix `dmcheck_`.
                let isCount: Bool = column == .followings || column == .followers
                let staysPlain: Bool = isInOrder || !isCount && (isExcelTable || column.condition != .details)
                let isMarked: Bool =
                    !staysPlain && heading == column.rawValue || reserved.contains((set.prefix + heading).lowercased())
                let index: Int = isInOrder ? first + offset : free
                columns.append((index, set.prefix + (isMarked ? AnswerColumn.prefix : "") + heading))
                free = max(free, index + 1)
            }
        }
        emptied = Set(sets.flatMap(\.earlier.values)).subtracting(columns.map(\.index)).sorted()
        guard end <= TableLimits.columns else {
            throw TableError("it has no room for the answers: the limit is \(TableLimits.columns) columns")
        }
    }

    /// The number of columns up to the last answer.
    var end: Int { (columns.map(\.index).max() ?? 0) + 1 }

    /// Pairs each cell that is not `nil` with the column of its answer.
    func placed(_ cells: [Cell?]) -> [PlacedCell] {
        zip(columns, cells).compactMap { column, cell in cell.map { (column.index, $0) } }
    }

    /// For each answer, the heading that must be written.
    var newHeadings: [Cell?] { columns.map { $0.heading.map { Cell($0) } } }
}

extension TableLayout {
    /// The position in the file of each of ``headings``.
    package var filePositions: [Int] {
        let answers: Set<Int> = answerPositions
        return (0..<headings.count + answers.count).filter { !answers.contains($0) }
    }

    /// The positions in the file of the earlier answers for the column of accounts.
    package var answerPositions: Set<Int> { Set(shape.added.values) }

    /// Whether the column `groups` has dmcheck's prefix, or stands where the check of groups has put it.
    package var hasGroupsInPlace: Bool {
        guard let position = shape.added[.groups] else { return false }
        return shape.keys[position].foldedHeading.hasSuffix(AnswerColumn.prefix + AnswerColumn.groups.rawValue)
            || headings[accountColumn] == "account" && shape.keys[...position].suffix(2) == ["bio", "groups"]
    }

    /// Whether the column `groups` stands where a check puts it, even if the owner has changed the columns around it.
    package var hasGroupsBeforeAnswers: Bool {
        guard let position = shape.added[.groups], let ids = shape.added[.accountID] else { return false }
        return position < ids && headings[accountColumn].foldedHeading == "account"
    }

    /// Names a cell of the earlier answers, for a message.
    package func place(of column: AnswerColumn, line: Int) -> String {
        guard let position = shape.added[column] else { return "row \(line)" }
        let place: String = "row \(line), column \(TableError.quoted(shape.keys[position]))"
        return shape.isText || shape.isWorkbook ? "cell \(position.columnLetters)\(line) (\(place))" : place
    }

    /// Whether the file's encoding can represent a text.
    package func canHold(_ text: String) -> Bool {
        guard let encoding = notes.encoding, !encoding.uppercased().hasPrefix("UTF"), !text.allSatisfy(\.isASCII) else {
            return true
        }
        // Some code pages put a similar character in the place of one that they lack.
        do {
            let (there, back) = (try Converter(to: encoding), try Converter(from: encoding))
            let bytes: [UInt8] = try there.convert(ArraySlice(text.utf8)) + there.finish()
            return try back.convert(bytes[...]) + back.finish() == Array(text.utf8)
        } catch {
            return false
        }
    }

    /// `false` if the file has no header, so that ``headings`` are generated.
    package var hasHeader: Bool { shape.header != nil || !shape.keys.isEmpty }
}

extension TableRow {
    /// The answer cells to write into this row of a copy; `nil` keeps the existing cell. In a row without an account,
    /// the owner may have put something in the answer columns, such as a count.
    package func replacements(_ answers: [Cell]) -> [Cell?] {
        guard !isBesideList else { return withoutFlag(answers) }
        return answers.map { user == nil && !wasAnswered && $0.text.isEmpty ? nil : $0 }
    }
}
