import Files
import Packing
import Tables
import Testing
import Values

@Suite("The owner's cells around a list survive its growth")
struct NeighbourCellTests {
    /// Prepares a copy that gains the column `joinedAt`, and returns its note or its refusal.
    private static func message(
        headings: [String] = [], cells: String = "", isTable: Bool, pivot: String = "", newRows: Int = 0
    ) async throws -> String {
        func row(_ texts: [String]) -> String { texts.map { #"<c t="str"><v>\#($0)</v></c>"# }.joined() }
        let rows: String = "<row>\(row(UpdatedFile.header + headings))</row><row>\(row(["a.example"]))\(cells)</row>"
        let bytes: [UInt8] = Packing.zip([
            "xl/workbook.xml": #"<workbook><sheet name="P" r:id="a"/></workbook>"#,
            "xl/_rels/workbook.xml.rels": #"<R><Relationship Id="a" Type="/worksheet" Target="a.xml"/></R>"#,
            "xl/a.xml": #"<worksheet><sheetData>\#(rows)</sheetData><autoFilter ref="A1:F2"/></worksheet>"#,
            "xl/_rels/a.xml.rels": #"<R><Relationship Id="t" Type="/table" Target="\#(isTable).xml"/>"#
                + #"<Relationship Id="p" Type="/pivotTable" Target="pivot.xml"/></R>"#,
            "xl/true.xml": #"<table ref="A1:F2"><tableColumns><tableColumn id="6"/></tableColumns></table>"#,
            "xl/pivot.xml": #"<pivotTableDefinition><location ref="\#(pivot)"/></pivotTableDefinition>"#,
        ])
        let layout: TableLayout = try await Table(bytes).layout
        let file: ScratchFile = try .nameless(in: Table.scratch)
        try file.write(bytes)
        let columns: [AnswerColumn] = UpdatedFile.header.compactMap(AnswerColumn.init(rawValue:)) + [.joinedAt]
        do {
            return try await AnsweredCopy(
                of: file, layout: layout, ReadingOptions(purpose: .dataset, scratchFolder: Table.scratch),
                adding: [AnswerHeadings(columns.map { ($0, $0.rawValue) }, replacing: layout.shape)],
                newRows: newRows
            ).note ?? ""
        } catch let error as TableError {
            return "refused: \(error)"
        }
    }

    @Test("a filter does not grow over a legend, and tells of other columns")
    func legend() async throws {
        #expect(try await Self.message(isTable: false) == "")
        #expect(try await Self.message(headings: ["Reply"], isTable: false).contains("covers the range G:G"))
        #expect(
            try await Self.message(headings: ["", "Stage", "Meaning"], isTable: false).contains("move the cells in H:I")
        )
    }

    @Test("an Excel table does not grow over a spilled formula or a pivot table")
    func computedRanges() async throws {
        let spill: String = UpdatedFile.formula("UNIQUE(D:D)", at: "H2", #" t="array" ref="H2:H4""#)
        #expect(try await Self.message(cells: spill, isTable: true).contains("formula in H2:H4; move"))
        #expect(try await Self.message(isTable: true, pivot: "H2:I5").contains("pivot table in H2:I5; move"))
        #expect(try await !Self.message(isTable: true, pivot: "H7:I9").hasPrefix("refused"))
    }

    @Test("a pivot table below an Excel table is refused for the first new row, however far down it is")
    func pivotTableBelow() async throws {
        let below = try await Self.message(isTable: true, pivot: "B400:C405", newRows: 1)
        #expect(below.contains("pivot table in B400:C405; move"))
        #expect(try await !Self.message(isTable: true, pivot: "B400:C405").hasPrefix("refused"))
        #expect(try await !Self.message(isTable: false, pivot: "B400:C405", newRows: 1).hasPrefix("refused"))
    }

    @Test(
        "no link is added to a cell that has one, or to a Strict workbook",
        arguments: [
            ("", ["A2", "A3", "A4"]), ("http://purl.oclc.org/ooxml/officeDocument/relationships", ["A2", "A3"]),
        ])
    func links(namespace: String, places: [String]) async throws {
        let linked: [UInt8] = UpdatedFile.workbook(
            [("a.example", "")],
            below: #"<hyperlinks><hyperlink ref="A2" r:id="l"/><hyperlink ref="A3" location="B1"/></hyperlinks>"#,
            relations:
                #"<Relationship Id="l" Type="\#(namespace)/hyperlink" Target="https://bsky.app/profile/a.example"/>"#)
        let sheet: String = try await UpdatedFile(linked, newRows: 2).part("a")
        #expect(sheet.matches(of: /ref="(\w+)"/).map { String($0.1) } == places)
    }

    @Test("a formula without a value is reported, and is no empty cell even if it is shared")
    func uncomputed() async throws {
        let table = try await Table(
            UpdatedFile.workbook([
                ("a.example", #"<c r="G2"><f t="shared" ref="G2:G3" si="0">H2*2</f><v>4</v></c>"#),
                ("b.example", #"<c r="G3"><f t="shared" si="0"/></c>"#),
            ]))
        #expect(table.rows.map { $0.cells[1].text } == ["4", "=H3*2"])
        #expect(table.layout.notes.hints.joined().contains("the first is in G3"))
    }
}
