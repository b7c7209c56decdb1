import Foundation
import Values

/// Reads one sheet of an `.xlsx` file (ECMA-376, SpreadsheetML).
struct Workbook {
    private struct Sheet {
        var name: String
        var relation: String
        var isHidden: Bool
    }

    /// A relationship from one part of the workbook to another part, or to a URL.
    private struct Relation {
        var kind: String
        var target: String
    }

    private let archive: Archive

    /// The memory limit for each list of sheets, formats or links. Excel allows about 65,000 of each.
    private static let listBytes: Int = 32 << 20
    private static let computing = Remedy(
        "Its formulas have no saved values; open it in a spreadsheet, recalculate it, and save it again as .xlsx")

    init(_ archive: Archive) { self.archive = archive }

    /// Reads the chosen sheet. If that has no accounts, the remedy names a sheet that has some.
    func read(_ options: ReadingOptions, each: (TableLayout, [TableRow]) async throws -> Void) async throws
        -> TableLayout
    {
        var hasAccount: Bool = false
        do {
            var layout: TableLayout = try await readSheet(options) { layout, rows in
                hasAccount = hasAccount || rows.contains { $0.user != nil }
                try await each(layout, rows)
            }
            if !hasAccount, let remedy = await otherSheet(options) { layout.notes.remedy = remedy }
            return layout
        } catch var error as TableError where !hasAccount && !error.isTooLarge && !error.isLocal {
            if error.remedy == nil || error.remedy?.isGuess == true, let remedy = await otherSheet(options) {
                error.remedy = remedy
            }
            throw error
        }
    }

    private func otherSheet(_ options: ReadingOptions) async -> Remedy? {
        /// Thrown to stop reading after the first batch of rows. The reader has no other way to stop early.
        struct FirstRows: Error { let hasAccount: Bool }
        let all: [Sheet] = (try? await sheets(in: mainPart()).sheets) ?? []
        for (number, sheet) in zip(1...TableLimits.shownColumns, all)
        where all.count > 1 || options.choices.sheet != nil {
            var other: ReadingOptions = options
            other.choices.sheet = sheet.name
            do {
                _ = try await readSheet(other) { _, rows in
                    throw FirstRows(hasAccount: rows.contains { $0.user != nil })
                }
            } catch {
                let further: String? = (error as? TableError)?.remedy.flatMap { $0.isGuess ? nil : $0.options }
                guard further != nil || (error as? FirstRows)?.hasAccount == true else { continue }
                return Remedy(
                    if: "the accounts are in the sheet \(TableError.quoted(sheet.name))",
                    use: "--sheet \(Remedy.word(sheet.name) ?? String(number))" + (further.map { " " + $0 } ?? ""))
            }
        }
        return nil
    }

    private func readSheet(_ options: ReadingOptions, each: (TableLayout, [TableRow]) async throws -> Void) async throws
        -> TableLayout
    {
        let main = try await mainPart()
        let relations = try await relations(of: main)
        func part(_ kind: String) -> String? {
            relations.values.first { $0.kind == kind }.map { Self.path($0.target, from: main) }.flatMap {
                archive.contains($0) ? $0 : nil
            }
        }
        let (all, countsFrom1904) = try await sheets(in: main)
        let sheets = all.filter { relations[$0.relation]?.kind == "worksheet" }
        let sheet = try Self.choose(options.choices.sheet, from: sheets)
        let path = Self.path(relations[sheet.relation]?.target ?? "", from: main)
        // This reads the whole sheet, so damage is found before the first row is handed out.
        var merged = MergedCells(try await mergedRanges(in: path))

        let strings = try StringsParser(scratchFolder: options.scratchFolder)
        if let path = part("sharedStrings") { try await archive.parse(path, with: strings) }
        let collector = RowCollector(options)
        collector.origin = .workbook
        collector.notes.sheet = sheet.name
        for other in sheets.filter({ $0.relation != sheet.relation }).prefix(TableLimits.shownColumns + 1)
        where await hasValues(Self.path(relations[other.relation]?.target ?? "", from: main)) {
            collector.notes.otherSheets.append(other.name)
        }
        let attached: [Relation] = try await self.relations(of: path).values.filter { $0.kind != "hyperlink" }
        func paths(of kind: String) -> [String] {
            attached.filter { $0.kind == kind }.map { Self.path($0.target, from: path) }
        }
        let outline = SheetOutline(
            path: path, allSheets: all.count,
            sheets: sheets.map { ($0.name, Self.path(relations[$0.relation]?.target ?? "", from: main)) },
            listing: (main, all.firstIndex { $0.relation == sheet.relation } ?? 0),
            tablePaths: paths(of: "table"), pivotTablePaths: paths(of: "pivotTable"))
        let parser = SheetParser(
            collector, strings: strings.strings, styles: try await styles(in: part("styles")),
            countsFrom1904: countsFrom1904, links: try await links(in: path), outline: outline)
        collector.shape.kind = .workbook(parser.outline)
        var hasRows = false
        func handOut() async throws {
            while var rows = collector.takeBatch() {
                hasRows = true
                merged.addValues(to: &rows, of: collector.layout)
                try await each(collector.layout, rows)
            }
        }
        do {
            try await archive.parse(path, with: parser, afterPiece: handOut)
            try collector.finish()
        } catch var error as TableError where !hasRows && !error.isTooLarge {
            if sheets.count > 1 {
                error.advice += ". That is the sheet \(TableError.quoted(sheet.name)); \(Self.advice(sheets))"
            }
            if parser.lacksFormulaValues, error.remedy?.isGuess ?? true { error.remedy = Self.computing }
            throw error
        }
        if parser.lacksFormulaValues { collector.notes.remedy = Self.computing }
        if let cell = parser.firstUncomputed, options.purpose == .dataset {
            let warning: String =
                "some formulas have no saved value, so the table has their text instead; the first is in \(cell). "
                + "Open the workbook in a spreadsheet, save it, and give it again"
            collector.notes.formulaWarning = warning
            collector.notes.hints.append(warning)
        }
        collector.shape.kind = .workbook(parser.outline)
        if archive.contains("_xmlsignatures/origin.sigs") {
            collector.shape.obstacle = "it is signed, and adding answers would invalidate the signature"
        }
        try await handOut()
        return collector.layout
    }

    // MARK: Sheets

    func sheetNames(withHidden: Bool) async throws -> [String] {
        let main: String = try await mainPart()
        let relations: [String: Relation] = try await relations(of: main)
        return try await sheets(in: main).sheets.filter {
            (withHidden || !$0.isHidden) && relations[$0.relation]?.kind == "worksheet"
        }
        .map(\.name)
    }

    private func mainPart() async throws -> String {
        let named = try await relations(of: "").values.first { $0.kind == "officeDocument" }
        let path = named.map { Self.path($0.target, from: "") } ?? "xl/workbook.xml"
        if archive.contains(path), path.hasSuffix(".xml"), !path.hasPrefix("word/"), !path.hasPrefix("ppt/") {
            return path
        }
        let kinds: [(part: String, advice: String)] = [
            ("content.xml", "it is an OpenDocument file, such as .ods; save it as .xlsx or CSV"),
            ("xl/workbook.bin", "it is a binary workbook (.xlsb); save it as .xlsx or CSV"),
            ("Index/Document.iwa", "it is an Apple Numbers file; export it as .xlsx or CSV"),
            (
                "word/document.xml",
                "it is a Word document; copy the table into a spreadsheet, and save that as .xlsx or CSV"
            ),
        ]
        throw TableError(
            kinds.first { archive.contains($0.part) }?.advice
                ?? "it is a ZIP archive, not a spreadsheet; unpack it, and give the CSV or .xlsx file in it")
    }

    private func sheets(in path: String) async throws -> (sheets: [Sheet], countsFrom1904: Bool) {
        var sheets: [Sheet] = []
        var countsFrom1904 = false
        var room = Self.listBytes
        try await archive.tags(in: path) { tag throws(TableError) in
            if tag.isCalled("workbookPr"), tag["date1904"].isOn { countsFrom1904 = true }
            guard tag.isCalled("sheet"), let name = tag["name"], let relation = tag["id"] else { return }
            try Self.take(name, relation, from: &room)
            sheets.append(Sheet(name: name, relation: relation, isHidden: (tag["state"] ?? "visible") != "visible"))
        }
        return (sheets, countsFrom1904)
    }

    /// Whether a sheet has a cell with a value. Only its beginning is examined; if that is inconclusive, returns
    /// `true`.
    private func hasValues(_ path: String) async -> Bool {
        var room: Int = TableLimits.blockBytes
        do {
            try await archive.tags(in: path) { tag throws(TableError) in
                room -= 1
                // Throw to stop parsing early. The `catch` below then returns `true`.
                if tag.isCalled("v") || tag.isCalled("is") || room == 0 { throw .empty }
            }
            return false
        } catch {
            return true
        }
    }

    /// The sheet with the wanted name or number. The default is the first sheet that is not hidden.
    private static func choose(_ wanted: String?, from sheets: [Sheet]) throws(TableError) -> Sheet {
        guard let first = sheets.first(where: { !$0.isHidden }) ?? sheets.first else { throw .empty }
        guard let wanted else { return first }
        if let index = ColumnChoice.columns(called: wanted, in: sheets.map(\.name)).first { return sheets[index] }
        if let number = Int(wanted), (1...sheets.count).contains(number) { return sheets[number - 1] }
        throw TableError("it has no sheet \(TableError.quoted(wanted))", advice: "; \(advice(sheets))", field: "sheet")
    }

    private static func advice(_ sheets: [Sheet]) -> String {
        "choose one with --sheet (over HTTP: sheet=). The sheets are: "
            + TableError.listing(sheets.map { TableError.quoted($0.name) })
    }

    // MARK: Other parts

    static func relationsPath(of part: String) -> String {
        path("_rels/\(part.split(separator: "/").last ?? "").rels", from: part)
    }

    /// The relations of a part by their ids.
    private func relations(of part: String) async throws -> [String: Relation] {
        let path = Self.relationsPath(of: part)
        guard archive.contains(path) else { return [:] }
        var relations: [String: Relation] = [:]
        var room = Self.listBytes
        try await archive.tags(in: path) { tag throws(TableError) in
            guard let id = tag["Id"], let target = tag["Target"], let kind = tag["Type"]?.split(separator: "/").last,
                kind != "hyperlink" || CellShape(target).isCertain || WrittenName.isOnPlatform(target)
            else { return }
            try Self.take(id, target, String(kind), from: &room)
            relations[id] = Relation(kind: String(kind), target: target)
        }
        return relations
    }

    /// The number format of each cell style.
    private func styles(in path: String?) async throws -> [NumberStyle] {
        guard let path else { return [] }
        var codes: [Int: String] = [:]
        var known: [Int: NumberStyle] = [:]
        var styles: [NumberStyle] = []
        var isInCellStyles = false
        var room = Self.listBytes
        try await archive.tags(in: path) { tag throws(TableError) in
            if tag.isCalled("cellXfs") || tag.isCalled("cellStyleXfs") { isInCellStyles = tag.isCalled("cellXfs") }
            let id = tag["numFmtId"].flatMap { Int($0) } ?? 0
            if tag.isCalled("numFmt"), styles.isEmpty, let code = tag["formatCode"] {
                try Self.take(code, from: &room)
                codes[id] = code
            } else if tag.isCalled("xf"), isInCellStyles {
                try Self.take(from: &room)
                let style: NumberStyle = known[id] ?? NumberStyle(format: id, code: codes[id])
                known[id] = style
                styles.append(style)
            }
        }
        return styles
    }

    /// The profiles that cells link to, by row and column. A sheet lists its links after its rows.
    private func links(in sheet: String) async throws -> [Int: [Int: String]] {
        let targets = try await relations(of: sheet).filter { $0.value.kind == "hyperlink" }
        guard !targets.isEmpty else { return [:] }
        var links: [Int: [Int: String]] = [:]
        var room = Self.listBytes
        try await archive.tags(in: sheet) { tag throws(TableError) in
            guard tag.isCalled("hyperlink"), let target = tag["id"].flatMap({ targets[$0] })?.target,
                let place = tag["ref"], let column = SheetParser.column(of: place),
                let row = Int(place.drop(while: \.isLetter).prefix(while: \.isNumber))
            else { return }
            try Self.take(target, from: &room)
            links[row, default: [:]][column] = target
        }
        return links
    }

    /// The merged cells that cover several rows. A sheet lists them after its rows.
    private func mergedRanges(in sheet: String) async throws -> [CellRange] {
        guard try await archive.mentions("mergeCell", in: sheet) else { return [] }
        var ranges: [CellRange] = []
        try await archive.tags(in: sheet) { tag throws(TableError) in
            guard tag.isCalled("mergeCell"), let range = tag.kept.range, range.rows.count > 1 else { return }
            if ranges.count < TableLimits.sheetRows { ranges.append(range) }
        }
        return ranges
    }

    /// Subtracts the approximate size of a list entry from `room`, and throws if the list exceeds ``listBytes``.
    private static func take(_ texts: String..., from room: inout Int) throws(TableError) {
        room -= texts.reduce(128) { $0 + $1.utf8.count }
        guard room >= 0 else {
            throw .tooLarge("the workbook has too many sheets, formats or links; save the table as CSV")
        }
    }

    /// Resolves a relationship's target to a path in the archive. A relative target is relative to the folder of
    /// `part`.
    private static func path(_ target: String, from part: String) -> String {
        var names = target.hasPrefix("/") ? [] : Array(part.split(separator: "/").dropLast())
        for name in target.split(separator: "/") where name != "." {
            if name == ".." { _ = names.popLast() } else { names.append(name) }
        }
        return names.joined(separator: "/")
    }
}
