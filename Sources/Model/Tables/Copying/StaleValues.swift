import Files

/// Removes the saved values of the formulas that may read an answer or a new row, on all sheets of a workbook.
///
/// Excel obeys the workbook's request to compute everything when it is opened. LibreOffice does not, but computes each
/// formula that has no value. The test is cautious: it follows formulas by whole columns, and gives up at defined names.
final class StaleValues {
    /// Columns of one sheet.
    private struct Area: Hashable {
        let sheet: Int
        let columns: ClosedRange<Int>
    }

    /// What a formula reads; `nil` if it is stale whatever other formulas are.
    private typealias Sources = [Area]?

    /// Beyond these limits, every formula counts as stale.
    private static let mostSources: Int = 100_000, longestChain: Int = 32

    private let outline: SheetOutline
    private let ranges: ListRanges
    private let answers: [Int]
    private let newLines: Range<Int>
    /// The cells of the list whose values dmcheck needs to read it again.
    private let isRead: (_ line: Int, _ column: Int) -> Bool
    private let sheetNumbers: [String: Int]
    /// For each sheet, the columns that have a stale formula.
    private var stale: [Int: Set<Int>] = [:]
    private var isAllStale: Bool = false
    /// By sheet and text, the formulas that name columns of a table. A calculated column has the same text in each row.
    private var withAddresses: [Int: [[UInt8]: Formula]] = [:]

    /// Reads the formulas of all sheets.
    init(
        in archive: Archive, outline: SheetOutline, editor: SheetEditor,
        isRead: @escaping (_ line: Int, _ column: Int) -> Bool
    ) async throws {
        self.outline = outline
        ranges = editor.ranges
        answers = editor.answerColumns
        newLines = editor.newLines
        self.isRead = isRead
        sheetNumbers = Dictionary(outline.sheets.enumerated().map { ($1.name.lowercased(), $0) }) { first, _ in first }
        var readers: [Area: Set<Area>] = [:]
        var count: Int = 0
        for (number, sheet) in outline.sheets.enumerated() where archive.contains(sheet.path) {
            guard try await archive.mentions("f>", in: sheet.path) else { continue }
            stale[number] = []
            let cells = FormulaCells { cell in
                guard let formula = cell.formula, !self.isAllStale else { return }
                guard let sources = self.sources(of: formula, inSheet: number) else {
                    self.stale[number]?.formUnion(formula.columns)
                    return
                }
                let own = Area(sheet: number, columns: formula.columns)
                for source in sources where readers[own, default: []].insert(source).inserted { count += 1 }
                self.isAllStale = count > Self.mostSources
            }
            try await archive.parse(sheet.path, with: cells)
        }
        for _ in 0..<Self.longestChain {
            let reached: [Area] = readers.filter { $0.value.contains(where: isStale) }.map(\.key)
            guard !reached.isEmpty else { return }
            for area in reached {
                stale[area.sheet]?.formUnion(area.columns)
                readers[area] = nil
            }
        }
        isAllStale = true
    }

    private func isStale(_ area: Area) -> Bool { stale[area.sheet]?.contains(where: area.columns.contains) == true }

    private func formula(_ text: [UInt8], inSheet sheet: Int) -> Formula {
        guard text.contains(.openBracket) else { return Formula(text) }
        if let known = withAddresses[sheet]?[text] { return known }
        guard withAddresses[sheet]?.count ?? 0 < SheetOutline.mostRanges else { return Formula(text) }
        let plain: String = ranges.withAddresses(
            String(decoding: text, as: UTF8.self), isBesideTable: outline.sheets[sheet].path == outline.path)
        let formula = Formula(Array(plain.utf8))
        withAddresses[sheet, default: [:]][text] = formula
        return formula
    }

    private func sources(of written: FormulaCells.Written, inSheet own: Int) -> Sources {
        let formula: Formula = self.formula(written.text, inSheet: own)
        guard !formula.hasHiddenReferences else { return nil }
        var areas: [Area] = []
        for reference in formula.references {
            guard let sheet = reference.sheet.map({ sheetNumbers[$0.lowercased()] }) ?? own else { return nil }
            // The cells that share the formula read further to the right and further down.
            let columns = reference.columns.lowerBound...reference.columns.upperBound + written.columns.count - 1
            let rows = reference.rows.lowerBound...reference.rows.upperBound + written.rows.count - 1
            let isChanged: Bool = answers.contains(where: columns.contains) || rows.overlaps(newLines)
            if outline.sheets[sheet].path == outline.path, isChanged { return nil }
            areas.append(Area(sheet: sheet, columns: columns))
        }
        return areas
    }

    /// Takes the stale values out of the parts that are written, and adds the other parts that must change.
    ///
    /// - Parameter hasNewFormulas: whether formulas were written, which have no value yet.
    func remove(from parts: inout [String: ScratchFile], of archive: Archive, hasNewFormulas: Bool, in folder: String)
        async throws
    {
        func part(_ path: String) async throws -> ScratchFile {
            if let changed = parts[path] { changed } else { try await archive.unpack(path, in: folder) }
        }
        var needsComputing: Bool = hasNewFormulas
        for (number, columns) in stale where isAllStale || !columns.isEmpty {
            let path: String = outline.sheets[number].path
            parts[path] = try await withoutStaleValues(part(path), sheet: number, in: folder)
            needsComputing = true
        }
        guard needsComputing else { return }
        let listing: ScratchFile = try await part(outline.listing.path)
        let setting = CalculationSetting()
        try await listing.parse(with: setting)
        parts[outline.listing.path] = try EditedPart(listing, in: folder).finish(with: setting.edits(in: listing))
    }

    private func withoutStaleValues(_ part: ScratchFile, sheet: Int, in folder: String) async throws -> ScratchFile {
        let copy = try EditedPart(part, in: folder)
        let isList: Bool = outline.sheets[sheet].path == outline.path
        let cells = FormulaCells { cell throws(TableError) in
            guard let value = cell.value, !(isList && self.isRead(cell.line, cell.column)) else { return }
            // A cell that shares another's formula, or shows a part of its result, goes with its column.
            let isStale: Bool =
                cell.formula.map { self.sources(of: $0, inSheet: sheet)?.contains(where: self.isStale) ?? true }
                ?? self.isStale(Area(sheet: sheet, columns: cell.column...cell.column))
            guard isStale || self.isAllStale else { return }
            var tag: KeptTag = cell.tag
            tag["t"] = nil
            try copy.apply(Edit(span: tag.span, bytes: tag.bytes(isEmpty: false)))
            try copy.apply(Edit(span: value, bytes: []))
        }
        try await part.parse(with: cells)
        return try copy.finish()
    }
}

/// Finds the cells of a sheet whose values are computed.
private final class FormulaCells: XMLHandler {
    struct Written {
        let text: [UInt8]
        /// The cells that share it, or that show its result.
        let columns: ClosedRange<Int>, rows: ClosedRange<Int>
    }

    struct Computed {
        let tag: KeptTag
        let line: Int, column: Int
        /// `nil` if the formula is written in another cell.
        let formula: Written?
        /// The bytes of its saved value.
        let value: Range<Int>?
    }

    private let each: (Computed) throws(TableError) -> Void
    private var line: Int = 0, column: Int = -1
    /// The results of array formulas that reach down to this row.
    private var arrays: [CellRange] = []
    private var cell: KeptTag?
    private var formulaTag: KeptTag?
    private var formula: [UInt8] = []
    private var isInFormula: Bool = false
    private var value: Range<Int>?

    init(_ each: @escaping (Computed) throws(TableError) -> Void) { self.each = each }

    func start(_ tag: XMLTag) {
        if tag.isCalled("c") {
            column = tag["r"].flatMap(SheetParser.column) ?? column + 1
            (cell, formulaTag, formula, value) = (tag.kept, nil, [], nil)
        } else if tag.isCalled("row") {
            line = max(tag["r"].flatMap { Int32($0) }.map { Int($0) } ?? 0, line + 1)
            column = -1
            arrays.removeAll { $0.rows.upperBound < line }
        } else if cell != nil, tag.isCalled("f") {
            (formulaTag, isInFormula) = (tag.kept, true)
        } else if tag.isCalled("v") {
            value = tag.span
        }
    }

    func text(_ bytes: UnsafeRawBufferPointer) {
        if isInFormula, formula.count < TableLimits.cellBytes { formula += bytes }
    }

    func end(_ tag: XMLTag) throws(TableError) {
        isInFormula = false
        if tag.isCalled("v") { value = value.map { $0.lowerBound..<max($0.upperBound, tag.span.upperBound) } }
        guard tag.isCalled("c"), let cell = cell.take() else { return }
        guard formulaTag != nil || arrays.contains(where: { $0.columns.contains(column) }) else { return }
        let range: CellRange? = formulaTag?.range
        if let range, formulaTag?["t"] == "array", arrays.count < SheetOutline.mostRanges { arrays.append(range) }
        let written: Written? =
            formula.isEmpty
            ? nil
            : Written(
                text: formula, columns: range?.columns ?? column...column, rows: range?.rows ?? line...line)
        try each(Computed(tag: cell, line: line, column: column, formula: written, value: value))
    }
}

/// Finds a workbook's setting for recalculation, or the place where it belongs.
private final class CalculationSetting: XMLHandler {
    private var tag: KeptTag?
    private var prefix: String = ""
    private var place: Int?

    func start(_ tag: XMLTag) {
        if tag.isCalled("calcPr") { self.tag = tag.kept }
        if tag.isCalled("sheets") { prefix = tag.kept.prefix }
    }

    func end(_ tag: XMLTag) {
        // The schema puts these before it.
        let earlier: [StaticString] = ["sheets", "functionGroups", "externalReferences", "definedNames"]
        if earlier.contains(where: tag.isCalled) { place = tag.span.upperBound }
    }

    func text(_ bytes: UnsafeRawBufferPointer) {}

    func edits(in listing: ScratchFile) throws(TableError) -> [Edit] {
        var new: KeptTag = tag ?? KeptTag(name: prefix + "calcPr")
        new["fullCalcOnLoad"] = "1"
        guard tag == nil else { return [try Edit(replacing: new, in: listing)] }
        return place.map { [Edit(span: $0..<$0, bytes: new.bytes(isEmpty: true))] } ?? []
    }
}
