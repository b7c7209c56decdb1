import Files

/// Extends the choices (data validations) and the colour rules (conditional formats) of a list's last account over new
/// rows.
final class RuleRanges: XMLHandler {
    private struct Rule {
        let isChoice: Bool
        /// The start tag that lists its cells. Rules that need Excel 2010 list them in an element of their own.
        let tag: KeptTag?
        var span: Range<Int>
        var cells: String
    }

    /// Excel allows about this many validations in a sheet.
    private static let mostRules: Int = 65_536

    private var rules: [Rule] = []
    private var isInChoice: Bool = false
    /// Whether the parser is in a rule whose cells are still to come.
    private var isInLaterRule: Bool = false
    private var open: Rule?

    func start(_ tag: XMLTag) {
        let isRule: Bool = tag.isCalled("dataValidation") || tag.isCalled("conditionalFormatting")
        if isRule { isInChoice = tag.isCalled("dataValidation") }
        guard rules.count < Self.mostRules else { return }
        if isRule, let cells = tag["sqref"] {
            rules.append(Rule(isChoice: isInChoice, tag: tag.kept, span: tag.span, cells: cells))
        } else if isRule {
            isInLaterRule = true
        } else if isInLaterRule, tag.isCalled("sqref") {
            open = Rule(isChoice: isInChoice, tag: nil, span: tag.span.upperBound..<tag.span.upperBound, cells: "")
        }
    }

    func text(_ bytes: UnsafeRawBufferPointer) { open?.cells += String(decoding: bytes, as: UTF8.self) }

    func end(_ tag: XMLTag) {
        guard var rule = open.take() else { return }
        isInLaterRule = false
        rule.span = rule.span.lowerBound..<max(rule.span.lowerBound, tag.span.lowerBound)
        rules.append(rule)
    }

    func edits(from model: Int, to lines: Range<Int>, in sheet: ScratchFile) throws(TableError) -> [Edit] {
        func ranges(of rule: Rule) -> [CellRange] { rule.cells.split(separator: " ").compactMap { CellRange($0) } }
        let choices: [CellRange] = rules.filter(\.isChoice).flatMap(ranges).filter { $0.rows.overlaps(lines) }
        var edits: [Edit] = []
        for rule in rules {
            let old: [CellRange] = ranges(of: rule)
            var new: [CellRange] = old
            for (index, range) in old.enumerated() where range.rows.contains(model) {
                let missing: Range<Int> = lines.drop { $0 <= range.rows.upperBound }
                guard let first = missing.first, let last = missing.last else { continue }
                let added: CellRange = range.moved(toRows: first...last)
                // A cell can have only one list of choices.
                guard !(rule.isChoice ? choices : old).contains(where: added.overlaps) else { continue }
                if first == range.rows.upperBound + 1 {
                    new[index] = range.extended(toColumn: 0, row: last)
                } else {
                    new.append(added)
                }
            }
            guard new != old, old.count == rule.cells.split(separator: " ").count else { continue }
            let cells: String = new.map(\.text).joined(separator: " ")
            if var tag = rule.tag {
                tag["sqref"] = cells
                edits.append(try Edit(replacing: tag, in: sheet))
            } else {
                edits.append(Edit(span: rule.span, bytes: Array(cells.utf8)))
            }
        }
        return edits
    }
}
