/// The cells that a formula refers to (ECMA-376 part 1, 18.17). Nothing is computed.
struct Formula: Sendable {
    /// One end of a reference: `B$2`, or only `B` or `2` in a range of whole columns or rows.
    fileprivate struct Corner: Sendable {
        let span: Range<Int>
        var column: Int?, row: Int?
        var isColumnFixed: Bool = false, isRowFixed: Bool = false
    }

    struct Reference: Sendable {
        /// `nil` for the formula's own sheet.
        let sheet: String?
        fileprivate let first: Corner, last: Corner

        /// Counted from 0.
        var columns: ClosedRange<Int> { Self.range(first.column, last.column) ?? 0...SheetOutline.allColumns - 1 }
        var rows: ClosedRange<Int> { Self.range(first.row, last.row) ?? 1...TableLimits.sheetRows }

        private static func range(_ one: Int?, _ other: Int?) -> ClosedRange<Int>? {
            guard let one, let other else { return nil }
            return min(one, other)...max(one, other)
        }
    }

    private let bytes: [UInt8]
    private(set) var references: [Reference] = []
    /// Whether it may read other cells too: through a defined name, a table's column or a computed address.
    private(set) var hasHiddenReferences: Bool = false
    private var namesOwnRow: Bool = false
    private var namesTableColumn: Bool = false

    /// How a formula names the cells of its own row in an Excel table.
    static let thisRow: String = "[#This Row]"

    /// - Parameter text: as a sheet stores it, without `=`.
    init(_ text: [UInt8]) {
        bytes = text
        var index: Int = 0
        var sheet: String?
        while index < bytes.count {
            let (start, byte): (Int, UInt8) = (index, bytes[index])
            if byte == .quote || byte == .apostrophe {
                index = endOfQuoted(from: start)
                guard byte == .apostrophe else { continue }
                sheet = self.text(in: (start + 1..<index).dropLast()).replacing("''", with: "'")
            } else if byte == .openBracket {
                index = endOfBrackets(from: start)
                hasHiddenReferences = true
                if self.text(in: start..<index).contains(Self.thisRow) {
                    namesOwnRow = true
                } else {
                    namesTableColumn = true
                }
            } else if Self.isInWord(byte) {
                index = endOfWord(from: start)
                if isAt(index, "!") {
                    sheet = self.text(in: start..<index)
                } else {
                    index = read(word: start..<index, in: sheet.take())
                }
            } else {
                // This colon joins several sheets, or the results of functions.
                if isAt(index, ":") { hasHiddenReferences = true }
                index += 1
            }
        }
    }

    /// Whether it is computed from the other cells of its row, as in a calculated column.
    func isAboutOwnRow(_ line: Int) -> Bool {
        namesOwnRow || references.contains { $0.sheet == nil && $0.rows == line...line && !$0.first.isRowFixed }
    }

    /// Whether it is computed from several rows of its sheet, as a total is.
    func sumsUpRows(in line: Int) -> Bool {
        !isAboutOwnRow(line) && (namesTableColumn || references.contains { $0.sheet == nil && $0.rows.count > 1 })
    }

    /// Its text after it is copied by so many rows and columns; `nil` if a reference would leave the sheet.
    func moved(rows: Int, columns: Int = 0) -> String? {
        var result: [UInt8] = []
        var position: Int = 0
        for corner in references.flatMap({ [$0.first, $0.last] }) where corner.span.lowerBound >= position {
            result += bytes[position..<corner.span.lowerBound]
            if let column = corner.column.map({ corner.isColumnFixed ? $0 : $0 + columns }) {
                guard (0..<SheetOutline.allColumns).contains(column) else { return nil }
                result += ((corner.isColumnFixed ? "$" : "") + column.columnLetters).utf8
            }
            if let row = corner.row.map({ corner.isRowFixed ? $0 : $0 + rows }) {
                guard (1...TableLimits.sheetRows).contains(row) else { return nil }
                result += ((corner.isRowFixed ? "$" : "") + String(row)).utf8
            }
            position = corner.span.upperBound
        }
        return String(decoding: result + bytes[position...], as: UTF8.self)
    }

    // MARK: Reading

    /// Reads a function's name, a reference, a constant or a defined name, and returns its end.
    private mutating func read(word: Range<Int>, in sheet: String?) -> Int {
        let end: Int = word.upperBound
        if isAt(end, "(") {
            let name: String = text(in: word).uppercased()
            if name == "INDIRECT" || name == "OFFSET" { hasHiddenReferences = true }
            if name == "ROW", isAt(end + 1, ")") { namesOwnRow = true }
            return end
        }
        if let first = corner(in: word), !isAt(end, "[") {
            if isAt(end, ":"), let last = corner(in: end + 1..<endOfWord(from: end + 1)),
                !isAt(last.span.upperBound, "!"), !isAt(last.span.upperBound, "("),
                (first.row == nil) == (last.row == nil), (first.column == nil) == (last.column == nil)
            {
                references.append(Reference(sheet: sheet, first: first, last: last))
                return last.span.upperBound
            }
            if first.row != nil, first.column != nil {
                references.append(Reference(sheet: sheet, first: first, last: first))
                return end
            }
        }
        let isConstant: Bool =
            bytes[word.lowerBound].isDigit || ["TRUE", "FALSE"].contains(text(in: word).uppercased())
        if !isConstant { hasHiddenReferences = true }
        return end
    }

    private func corner(in word: Range<Int>) -> Corner? {
        var corner = Corner(span: word)
        var rest: ArraySlice<UInt8> = bytes[word]
        func take(_ belongs: (UInt8) -> Bool) -> (text: String, isFixed: Bool)? {
            let isFixed: Bool = rest.first == UInt8(ascii: "$")
            let part: ArraySlice<UInt8> = rest.dropFirst(isFixed ? 1 : 0).prefix(while: belongs)
            guard !part.isEmpty else { return nil }
            rest = rest[part.endIndex...]
            return (String(decoding: part, as: UTF8.self), isFixed)
        }
        if let (letters, isFixed) = take({ $0.isLetter }) {
            guard let column = SheetParser.column(of: letters), column < SheetOutline.allColumns else { return nil }
            (corner.column, corner.isColumnFixed) = (column, isFixed)
        }
        if let (digits, isFixed) = take({ $0.isDigit }) {
            guard let row = Int(digits), (1...TableLimits.sheetRows).contains(row) else { return nil }
            (corner.row, corner.isRowFixed) = (row, isFixed)
        }
        return rest.isEmpty && !word.isEmpty ? corner : nil
    }

    private func isAt(_ index: Int, _ character: Unicode.Scalar) -> Bool {
        index < bytes.count && bytes[index] == UInt8(ascii: character)
    }

    private func text(in span: Range<Int>) -> String { String(decoding: bytes[span], as: UTF8.self) }

    private static func isInWord(_ byte: UInt8) -> Bool {
        byte.isLetter || byte.isDigit || byte >= 0x80 || "$_.\\".utf8.contains(byte)
    }

    private func endOfWord(from start: Int) -> Int { bytes[start...].prefix(while: Self.isInWord).endIndex }

    /// Inside the text, its quotation mark is doubled.
    private func endOfQuoted(from start: Int) -> Int {
        var index: Int = start
        while index < bytes.count, bytes[index] == bytes[start] {
            index = bytes[(index + 1)...].firstIndex(of: bytes[start]).map { $0 + 1 } ?? bytes.count
        }
        return index
    }

    /// Inside brackets, an apostrophe escapes the next character.
    private func endOfBrackets(from start: Int) -> Int {
        var (index, depth): (Int, Int) = (start, 0)
        repeat {
            depth += bytes[index] == .openBracket ? 1 : bytes[index] == .closeBracket ? -1 : 0
            index += bytes[index] == .apostrophe ? 2 : 1
        } while depth > 0 && index < bytes.count
        return min(index, bytes.count)
    }
}

/// A formula and the cell that it was written for. The cells that share it have the same formula, moved to them.
struct PlacedFormula: Sendable {
    let formula: Formula
    let line: Int, column: Int

    func text(inLine line: Int, column: Int) -> String? {
        formula.moved(rows: line - self.line, columns: column - self.column)
    }
}
