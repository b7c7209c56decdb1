/// A lenient parser for the cells of one record.
///
/// A quotation mark is special only at the start of a cell (not in `6'2" and growing`).
struct CSVFields {
    let separator: UInt8

    /// - Returns: `isOpen` if a quotation mark is not closed. That mark is then read as part of its cell.
    func cells(of record: ArraySlice<UInt8>) -> (cells: [Cell], isOpen: Bool) {
        record.withUnsafeBufferPointer { bytes in
            var cells: [Cell] = []
            var separators = 0
            for byte in bytes where byte == separator { separators += 1 }
            cells.reserveCapacity(separators + 1)
            let isOpen: Bool = split(bytes) { cell, marks in
                let text: String =
                    marks.map { Self.quoted(bytes, cell, marks: $0) }
                    ?? String(decoding: UnsafeBufferPointer(rebasing: bytes[cell]), as: UTF8.self)
                cells.append(Cell(FormulaGuard.removed(from: text, between: separator)))
            }
            return (cells, isOpen)
        }
    }

    /// The bytes of each cell, as they are written.
    func written(in record: [UInt8]) -> [ArraySlice<UInt8>] {
        var cells: [ArraySlice<UInt8>] = []
        _ = record.withUnsafeBufferPointer { split($0) { cell, _ in cells.append(record[cell]) } }
        return cells
    }

    /// Calls `each` with the place of every cell and of its quotation marks. Returns whether a mark is not closed.
    private func split(_ bytes: UnsafeBufferPointer<UInt8>, each: (Range<Int>, (open: Int, close: Int)?) -> Void)
        -> Bool
    {
        var isOpen: Bool = false
        var start: Int = 0
        while start <= bytes.count {
            var first: Int = start
            while first < bytes.count, bytes[first] == .space, separator != .space { first += 1 }
            var close: Int?
            if !isOpen, first < bytes.count, bytes[first] == .quote {
                close = Self.closingQuote(in: bytes, from: first + 1)
                isOpen = close == nil
            }
            var end: Int = close ?? first
            while end < bytes.count, bytes[end] != separator { end += 1 }
            each(start..<end, close.map { (first, $0) })
            start = end + 1
        }
        return isOpen
    }

    /// Where a quoted text ends: at the first quotation mark that is not doubled.
    static func closingQuote(in bytes: UnsafeBufferPointer<UInt8>, from start: Int) -> Int? {
        var index = start
        while index < bytes.count {
            if bytes[index] == .quote {
                guard index + 1 < bytes.count, bytes[index + 1] == .quote else { return index }
                index += 1
            }
            index += 1
        }
        return nil
    }

    private static func quoted(_ bytes: UnsafeBufferPointer<UInt8>, _ cell: Range<Int>, marks: (open: Int, close: Int))
        -> String
    {
        // With text after the closing mark, the marks are the writer's own: `"Red" Smith`.
        guard bytes[(marks.close + 1)..<cell.upperBound].allSatisfy({ $0 <= .space }) else {
            return String(decoding: UnsafeBufferPointer(rebasing: bytes[cell]), as: UTF8.self)
        }
        let text = UnsafeBufferPointer(rebasing: bytes[(marks.open + 1)..<marks.close])
        guard text.contains(.quote) else { return String(decoding: text, as: UTF8.self) }
        var isDoubled = false
        let plain = text.filter { byte in
            isDoubled = byte == .quote && !isDoubled
            return !isDoubled
        }
        return String(decoding: plain, as: UTF8.self)
    }
}
