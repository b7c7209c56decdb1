import Files
import Values

/// Writes a workbook of one sheet, with a bold and frozen header, a filter, fitting widths and links to profiles.
///
/// The rows wait in a temporary file, because the widths stand before them.
final class WorkbookWriter {
    private struct Column {
        let letters: String
        /// In characters.
        var width: Int = 0
        var isHidden: Bool = false
    }

    private static let widths: ClosedRange<Int> = 8...50
    /// Room for the button of the filter, and for what a format adds to a number.
    private static let margin: Int = 4
    /// Excel takes a few more.
    private static let mostFormats: Int = 200
    /// The styles before those of the number formats: the plain one, the header's, and that of links.
    private static let fixedStyles: Int = 3

    private let folder: String
    private let body: ScratchFile
    /// What is not in ``body`` yet.
    private var bytes: [UInt8] = []
    private var columns: [Column] = []
    private var formats: [String] = []
    private var rows: Int = 0
    private let linked: LinkedColumns
    private let links: ProfileLinks

    init(headings: [String], accountColumns: [Int], scratchFolder: String) throws(TableError) {
        folder = scratchFolder
        body = try .nameless(in: scratchFolder)
        linked = LinkedColumns(accounts: accountColumns, headings: headings)
        links = try ProfileLinks(in: scratchFolder)
        try add(headings.map { Cell($0) }, look: nil)
    }

    func add(_ cells: [Cell], look: RowLook?) throws(TableError) {
        guard rows < TableLimits.sheetRows else {
            throw .tooLarge("a sheet of .xlsx holds at most \(TableLimits.sheetRows - 1) rows; write .csv instead")
        }
        rows += 1
        let number = String(rows)
        while columns.count < cells.count { columns.append(Column(letters: columns.count.columnLetters)) }
        bytes += "<row r=\"\(number)\"\(look?.isHidden == true ? " hidden=\"1\"" : "")>".utf8
        let profiles: [Int: ScreenName] = rows == 1 ? [:] : linked.links(in: cells)
        for (index, cell) in cells.enumerated() {
            let place: RowLook.Place = look?[index] ?? RowLook.Place()
            if place.isHidden { columns[index].isHidden = true }
            guard !cell.text.isEmpty else { continue }
            guard cell.text.utf16.count <= TableLimits.sheetCellCharacters else {
                throw .tooLarge(
                    "a cell of .xlsx holds at most \(TableLimits.sheetCellCharacters) characters, and the one in row "
                        + "\(rows), column \(index + 1) has more; write .csv instead")
            }
            let style: String? = rows == 1 ? "1" : style(of: cell, format: place.format)
            let address: String = columns[index].letters + number
            let isLinked: Bool = if let name = profiles[index] { try links.add(name, at: address) } else { false }
            bytes.append(sheetCell: cell, at: address, style: style ?? (isLinked ? "2" : nil))
            // A format shows few of a number's decimals, and may spell a month out.
            let digits: Int = cell.kind == .number && style != nil ? cell.text.prefix { $0 != "." }.count + 3 : .max
            let shown: Int = max(min(cell.text.unicodeScalars.count, digits), place.format.utf8.count + 2)
            columns[index].width = max(columns[index].width, shown + (rows == 1 || style != nil ? Self.margin : 2))
        }
        bytes += "</row>".utf8
        guard bytes.count >= TableLimits.blockBytes else { return }
        try body.write(bytes)
        bytes.removeAll(keepingCapacity: true)
    }

    private func style(of cell: Cell, format: String) -> String? {
        let usual: String? = cell.kind == .date ? SheetDate(iso: cell.text)?.form.rawValue : nil
        let hasRoom: Bool = formats.count < Self.mostFormats
        guard let wanted = !format.isEmpty && (hasRoom || formats.contains(format)) ? format : usual else { return nil }
        if !formats.contains(wanted) { formats.append(wanted) }
        return formats.firstIndex(of: wanted).map { String($0 + Self.fixedStyles) }
    }

    func finish(_ write: ([UInt8]) async throws -> Void) async throws {
        let last: String = columns.last?.letters ?? "A"
        let sheet: ScratchFile = try part(sheetBeginning(lastColumn: last))
        try await body.pieces { try sheet.write($0) }
        try body.truncate(to: 0)
        try sheet.write(bytes + "</sheetData><autoFilter ref=\"A1:\(last)\(rows)\"/>".utf8)
        if links.count > 0 {
            try sheet.write(Array("<hyperlinks>".utf8))
            try await links.elements.pieces { try sheet.write($0) }
            try sheet.write(Array("</hyperlinks>".utf8))
        }
        try sheet.write(Array("</worksheet>".utf8))
        let workbook: String = """
            <workbook xmlns="\(Self.main)" xmlns:r="\(Self.office)"><bookViews><workbookView/></bookViews>\
            <sheets><sheet name="Answers" sheetId="1" r:id="rId1"/></sheets><definedNames>\
            <definedName name="_xlnm._FilterDatabase" localSheetId="0" hidden="1">Answers!$A$1:$\(last)$\(rows)\
            </definedName></definedNames></workbook>
            """
        var parts: [(path: String, file: ScratchFile)] = try [
            ("[Content_Types].xml", part(Self.contentTypes)),
            ("_rels/.rels", part(Self.relations([("officeDocument", "xl/workbook.xml")]))),
            ("xl/workbook.xml", part(workbook)),
            (
                "xl/_rels/workbook.xml.rels",
                part(Self.relations([("worksheet", "worksheets/sheet1.xml"), ("styles", "styles.xml")]))
            ), ("xl/styles.xml", part(styles)), ("xl/worksheets/sheet1.xml", sheet),
        ]
        if links.count > 0 {
            let addresses: ScratchFile = try part(Self.relationsBeginning)
            try await links.relations.pieces { try addresses.write($0) }
            try addresses.write(Array("</Relationships>".utf8))
            parts.append(("xl/worksheets/_rels/sheet1.xml.rels", addresses))
        }
        try await Archive.pack(parts, scratchFolder: folder, to: write)
    }

    // MARK: The parts (ECMA-376)

    private static let schemas: String = "http://schemas.openxmlformats.org"
    private static let main: String = "\(schemas)/spreadsheetml/2006/main"
    private static let office: String = "\(schemas)/officeDocument/2006/relationships"
    private static let relationsBeginning: String = "<Relationships xmlns=\"\(schemas)/package/2006/relationships\">"

    private func part(_ text: String) throws(TableError) -> ScratchFile {
        let file: ScratchFile = try .nameless(in: folder)
        try file.write(Array(("<?xml version=\"1.0\" encoding=\"UTF-8\" standalone=\"yes\"?>\n" + text).utf8))
        return file
    }

    private func sheetBeginning(lastColumn: String) -> String {
        let tags: [String] = zip(1..., columns).map { number, column in
            let width: Int = min(max(column.width, Self.widths.lowerBound), Self.widths.upperBound)
            let hidden: String = column.isHidden ? " hidden=\"1\"" : ""
            return "<col min=\"\(number)\" max=\"\(number)\" width=\"\(width)\"\(hidden) customWidth=\"1\"/>"
        }
        return """
            <worksheet xmlns="\(Self.main)"><dimension ref="A1:\(lastColumn)\(rows)"/><sheetViews>\
            <sheetView workbookViewId="0"><pane ySplit="1" topLeftCell="A2" activePane="bottomLeft" state="frozen"/>\
            </sheetView></sheetViews>\(tags.isEmpty ? "" : "<cols>\(tags.joined())</cols>")<sheetData>
            """
    }

    private var styles: String {
        var codes: [[UInt8]] = []
        let ids: [String] = formats.map { format in
            guard format.first != RowLook.builtIn else { return format.filter(\.isNumber) }
            let id = String(NumberStyle.firstOwn + codes.count)
            codes.append(
                KeptTag(name: "numFmt", attributes: [("numFmtId", id), ("formatCode", format)]).bytes(isEmpty: true))
            return id
        }
        func style(_ format: String = "0", font: Int = 0, _ more: String = "") -> String {
            "<xf numFmtId=\"\(format)\" fontId=\"\(font)\" fillId=\"0\" borderId=\"0\"\(more)/>"
        }
        let all: [String] =
            [style(), style(font: 1, " applyFont=\"1\""), style(font: 2, " applyFont=\"1\"")]
            + ids.map { style($0, " applyNumberFormat=\"1\"") }
        let own = String(decoding: codes.joined(), as: UTF8.self)
        let font: String = "<sz val=\"11\"/><name val=\"Calibri\"/>"
        return """
            <styleSheet xmlns="\(Self.main)">\(own.isEmpty ? "" : "<numFmts count=\"\(codes.count)\">\(own)</numFmts>")\
            <fonts count="3"><font>\(font)</font><font><b/>\(font)</font>\
            <font><u/><sz val="11"/><color rgb="FF0563C1"/><name val="Calibri"/></font></fonts><fills count="2">\
            <fill><patternFill patternType="none"/></fill><fill><patternFill patternType="gray125"/></fill></fills>\
            <borders count="1"><border><left/><right/><top/><bottom/><diagonal/></border></borders>\
            <cellStyleXfs count="1">\(style())</cellStyleXfs><cellXfs count="\(all.count)">\(all.joined())</cellXfs>\
            <cellStyles count="1"><cellStyle name="Normal" xfId="0" builtinId="0"/></cellStyles></styleSheet>
            """
    }

    private static var contentTypes: String {
        let type: String = "application/vnd.openxmlformats-officedocument.spreadsheetml"
        return """
            <Types xmlns="\(schemas)/package/2006/content-types">\
            <Default Extension="rels" ContentType="application/vnd.openxmlformats-package.relationships+xml"/>\
            <Default Extension="xml" ContentType="application/xml"/>\
            <Override PartName="/xl/workbook.xml" ContentType="\(type).sheet.main+xml"/>\
            <Override PartName="/xl/worksheets/sheet1.xml" ContentType="\(type).worksheet+xml"/>\
            <Override PartName="/xl/styles.xml" ContentType="\(type).styles+xml"/></Types>
            """
    }

    private static func relations(_ all: [(kind: String, target: String)]) -> String {
        let tags: [String] = zip(1..., all).map {
            "<Relationship Id=\"rId\($0)\" Type=\"\(office)/\($1.kind)\" Target=\"\($1.target)\"/>"
        }
        return relationsBeginning + tags.joined() + "</Relationships>"
    }
}
