extension [UInt8] {
    /// Appends a cell of a sheet. A text is always a string, and so is a number that a spreadsheet would round.
    ///
    /// - Parameter prefix: that of the sheet's namespace.
    mutating func append(sheetCell cell: Cell, at place: String, style: String?, prefix: String = "") {
        beginCell(at: place, style: style, prefix: prefix)
        guard !cell.text.isEmpty else { return self += "/>".utf8 }
        if let value = cell.sheetValue {
            self += "\(cell.kind == .flag ? " t=\"b\"" : "")><\(prefix)v>\(value)</\(prefix)v></\(prefix)c>".utf8
            return
        }
        self += " t=\"inlineStr\"><\(prefix)is><\(prefix)t".utf8
        if cell.text.utf8.contains(where: { $0 <= .space }) { self += " xml:space=\"preserve\"".utf8 }
        append(UInt8(ascii: ">"))
        append(xml: SheetText.escaped(cell.text))
        self += "</\(prefix)t></\(prefix)is></\(prefix)c>".utf8
    }

    /// Appends a cell with a formula, which has no value yet.
    mutating func append(formula: String, isArray: Bool, at place: String, style: String?, prefix: String) {
        beginCell(at: place, style: style, prefix: prefix)
        self += "><\(prefix)f\(isArray ? " t=\"array\" ref=\"\(place)\"" : "")>".utf8
        append(xml: formula)
        self += "</\(prefix)f></\(prefix)c>".utf8
    }

    private mutating func beginCell(at place: String, style: String?, prefix: String) {
        self += "<\(prefix)c r=\"\(place)\"".utf8
        guard let style else { return }
        self += " s=\"".utf8
        append(xml: style)
        append(.quote)
    }
}

extension Cell {
    /// The number that a sheet has for it; `nil` if it is written as a string.
    fileprivate var sheetValue: String? {
        switch kind {
        case .text, .json: return nil
        case .flag: return text.lowercased() == "true" ? "1" : "0"
        case .date: return SheetDate(iso: text).map { "\($0.serial)" }
        case .number:
            guard let number = Double(text), number.isFinite else { return nil }
            guard text.utf8.dropFirst().allSatisfy(\.isDigit) else { return "\(number)" }
            return text.utf8.count(where: \.isDigit) <= AccountCell.exactDigits ? text : nil
        }
    }
}

extension Int {
    /// The letters of a column from 0: `A`, `Z`, `AA`.
    var columnLetters: String {
        (self < 26 ? "" : (self / 26 - 1).columnLetters) + String(Unicode.Scalar(UInt8(65 + self % 26)))
    }
}
