import Foundation
import Tables
import Testing
import Values

@Suite("Text stays text in every file that is written")
struct WritingTests {
    private static func file(_ format: TableFormat, _ headings: [String], _ rows: [[Cell]]) async throws -> [UInt8] {
        let writer = try TableWriter(format, headings: headings, scratchFolder: Table.scratch)
        var bytes = try writer.add(rows)
        try await writer.finish { bytes += $0 }
        return bytes
    }

    @Test("an answer table reads back as the owner's cells", arguments: TableFormat.allCases)
    func roundTrip(format: TableFormat) async throws {
        let notes = [
            "=1+1", "'=1", "-", "-5", "'-5", "@a b", "@ann", "\tx", "\rx", " a ", "a,b;c\td", "\"", "x\r\nbob,y", "007",
            "_x0041_", "<r>&</r>", "\u{0}\u{1}\u{FFFF}", "Köln 😀", "1134030472427835393", "\\", "a;=1", "a;'=1",
            "a;\"@b", "'a;'b", "=a\n-b\t+c;", "\t=1", "a,=1", "a,'=1",
        ]
        let own = notes.enumerated().map { [Cell("name_\($0)"), Cell($1)] }
        let headings = ["handle", "=note", "accountID", "currentName", "verdict", "checkedAt", "flags"]
        let table = try await Table(
            try await Self.file(format, headings, own.map { $0 + ["7", "b", "dm", "", "renamed"].map { Cell($0) } }))
        #expect(table.layout.headings == ["handle", "=note"])
        #expect(table.rows.map(\.cells) == own)
        #expect(table.rows.allSatisfy { $0.earlier?.verdict == "dm" })
    }

    @Test("CSV marks what a spreadsheet would run")
    func formulas() async throws {
        let cells = ["=1", "+a", "-", "@a b", "-1.5", "@ann", "a\"b"].map { Cell($0) }
        let text = String(decoding: try await Self.file(.csv, ["=a"], [cells, []]), as: UTF8.self)
        #expect(text == "'=a\n'=1,'+a,'-,'@a b,-1.5,@ann,\"a\"\"b\"\n\n")
    }

    @Test("no formula begins where a spreadsheet splits a text on a semicolon or a line end")
    func innerFormulas() async throws {
        let cells: [Cell] = ["a;=1+1", "a;\"=1", "a\n@b;-1", "a; b;c"].map { Cell($0) }
        let text = String(decoding: try await Self.file(.csv, ["a"], [cells]), as: UTF8.self)
        #expect(text == "a\na;'=1+1,\"a;'\"\"=1\",\"a\n'@b;'-1\",a; b;c\n")
    }

    @Test("no formula begins, whichever separator the reader splits on", arguments: [TableFormat.csv, .tsv])
    func otherSeparators(format: TableFormat) async throws {
        let cells: [Cell] = ["a,=1", "a;=1", "a\t=1", "a,\"=1"].map { Cell($0) }
        let text = String(decoding: try await Self.file(format, ["a"], [cells]), as: UTF8.self)
        for separator in [",", ";", "\t"] where separator != (format == .csv ? "," : "\t") {
            let starts = text.components(separatedBy: separator).map { $0.drop { $0 == "\"" }.prefix(1) }
            #expect(starts.count > 1 && !starts.contains("="), "\(text)")
        }
    }

    @Test("a workbook keeps numbers and dates, but never rounds an id")
    func types() async throws {
        let cells = [
            Cell("a"), Cell("-1.5", kind: .number), Cell("1900-02-01", kind: .date), Cell("07:05:00", kind: .date),
            Cell("2026-03-01T12:30:05.250", kind: .date), Cell("FALSE", kind: .flag),
        ]
        let file = try await Self.file(.xlsx, ["handle"], [cells + [Cell("1134030472427835393", kind: .number)]])
        #expect(try await Table(file).rows.first?.cells == cells + [Cell("1134030472427835393")])
        await #expect(throws: TableError.self) {
            try await Self.file(.xlsx, ["handle"], [[Cell(String(repeating: "x", count: 32_768))]])
        }
    }

    @Test("counts become numbers, and codes and ids stay text")
    func counts() {
        let headings = ["handle", "Number of posts", "memberID", "Member no.", "Area", "Contact", "Age", "Place"]
        let rows: [[Cell]] = (0..<10).map { row in
            let texts: [String] = [
                "12", row == 3 ? "NA" : "\(row * 50)", "7", "8", "\(row)1", "4930123456", row == 9 ? "old" : "30",
                "1011\(row)",
            ]
            return texts.map { Cell($0) }
        }
        var counts = CountColumns(headings: headings, excluding: [0])
        for row in rows { counts.examine(row) }
        #expect(counts.withNumbers(rows[1]).filter { $0.kind == .number }.map(\.text) == ["50"])
        #expect(counts.withNumbers(rows[3]) == rows[3])
    }

    @Test("each row of a merged cell gets its value, and the row below does not")
    func mergedCells() async throws {
        let rows = WorkbookTests.rows(["handle", "Desk"], ["a.example", "Local news"], ["b.example"], ["c.example"])
        let table = try await Table(
            WorkbookTests.workbook(#"<sheetData>\#(rows)</sheetData><mergeCells><mergeCell ref="B2:B3"/></mergeCells>"#)
        )
        let filled: [[Cell]] = table.rows.map { row in
            var row: TableRow = row
            row.mergedValues.fill(&row.cells, &row.look)
            return row.cells
        }
        #expect(filled.map { $0.dropFirst().first?.text } == ["Local news", "Local news", nil])
        #expect(table.texts[1] == ["b.example"])
    }

    @Test("the keys of NDJSON are unique")
    func keys() {
        let keys = TableWriter.keys(for: ["a", "", "a", "a_2"])
        #expect(keys == ["a", "column2", "a_3", "a_2"])
        let object = TableWriter.jsonObject(
            keys: keys, cells: [Cell("1", kind: .number), Cell("", kind: .json), Cell("\"\n")])
        #expect(String(decoding: object, as: UTF8.self) == #"{"a":1,"column2":null,"a_3":"\"\n","a_2":""}"#)
    }

    @Test("a graph has unique attributes, and no character that XML forbids")
    func graph() {
        func text(_ format: GraphFormat) -> String {
            let writer = GraphWriter(
                format, attributes: [.init("id"), .init("A\"", kind: .flag), .init("a\""), .init("")])
            var bytes = writer.header
            writer.node("a", values: ["<\u{1}&", "true", ""], into: &bytes)
            writer.edge(from: "a", to: "b", into: &bytes)
            return String(decoding: bytes + writer.footer, as: UTF8.self)
        }
        let parts = [
            #"name="id_2""#, #"name="A&quot;" attr.type="boolean""#, #"name="a&quot;_2""#, #"name="column4""#,
            #"<node id="a"><data key="a0">&lt; &amp;</data><data key="a1">true</data></node>"#,
            #"<edge source="a" target="b"/>"#, #"edgedefault="directed""#,
        ]
        for part in parts { #expect(text(.graphml).contains(part), "\(part)") }
        #expect(text(.csv) == "Source,Target\na,b\n")
        #expect(text(.ndjson) == #"{"source":"a","target":"b"}"# + "\n")
    }
}
