import Files

/// What a new row of a sheet takes from the last rows of its list: their styles and their calculated columns.
struct RowModel {
    struct Calculation {
        let formula: PlacedFormula
        let isArray: Bool
    }

    private(set) var styles: [Int: String] = [:]
    private(set) var calculations: [Int: Calculation] = [:]

    /// - Parameter tableFormulas: the calculated columns that the list's Excel table declares.
    init(of end: ListEnd, in sheet: ScratchFile, outline: SheetOutline, tableFormulas: [PlacedFormula])
        throws(TableError)
    {
        var styles: [Int: [String]] = [:]
        var found: [Int: [Calculation]] = [:]
        for (line, span) in end.accounts {
            for cell in try WrittenRow(sheet.read(span.count, at: span.lowerBound)).cells {
                if let style = cell.style { styles[cell.column, default: []].append(style) }
                guard let tag = cell.formula else { continue }
                let own = PlacedFormula(formula: Formula(cell.formulaText), line: line, column: cell.column)
                let formula: PlacedFormula = tag["si"].flatMap { outline.sharedFormulas[$0] } ?? own
                // A formula that ignores its row, such as `TRUE()` or `12+5`, is a value of that one account.
                guard formula.formula.isAboutOwnRow(formula.line) else { continue }
                found[cell.column, default: []].append(Calculation(formula: formula, isArray: tag["t"] == "array"))
            }
        }
        let majority: Int = end.accounts.count / 2 + 1
        self.styles = styles.compactMapValues { all in all.first { style in all.count { $0 == style } >= majority } }
        for formula in tableFormulas { calculations[formula.column] = Calculation(formula: formula, isArray: false) }
        for (column, all) in found {
            let texts: [String?] = all.map { $0.formula.text(inLine: end.lastAccountLine, column: column) }
            guard let usual = texts.firstIndex(where: { text in texts.count { $0 == text } >= majority }) else {
                continue
            }
            calculations[column] = all[usual]
        }
    }
}
