import Packing
import Tables
import Testing
import Values

@Suite("A workbook is read as people see it")
struct WorkbookTests {
    private static let rows = """
        <row r="2"><c r="B2" t="s"><v>0</v></c><c t="inlineStr"><is><t>user_id</t></is></c></row>
        <row r="3"><c r="B3" t="s"><v>1</v></c><c><v>4.89348E7</v></c><c s="1"><v>44620</v></c>
          <c s="2"><v>44620.5</v></c><c t="b"><v>1</v></c><c><f>1/10</f><v>0.10000000000000001</v></c></row>
        <row r="5"><c r="B5" t="str"><v>Profile</v></c><c><v>1134030472427835000</v></c></row>
        <row r="6"><c r="B6"><f>HYPERLINK("https://x.com/lone_pine","see")</f></c><c t="str"><v>a_x000D_</v></c></row>
        """

    static func workbook(_ rows: String = rows, prologue: String = "", strings: String = "") -> [UInt8] {
        func relations(_ all: (kind: String, target: String)...) -> String {
            let tags = all.enumerated().map {
                #"<Relationship Id="r\#($0)" Type="/\#($1.kind)" Target="\#($1.target)"/>"#
            }
            return "<Relationships>\(tags.joined())</Relationships>"
        }
        return Packing.zip([
            "xl/workbook.xml": """
            <workbook><workbookPr date1904="1"/><sheets><sheet name="Lookup" state="hidden" r:id="r0"/>
            <sheet name="People" r:id="r1"/></sheets></workbook>
            """,
            "xl/_rels/workbook.xml.rels": relations(
                ("worksheet", "a.xml"), ("worksheet", "/xl/b.xml"), ("sharedStrings", "s.xml"), ("styles", "f.xml")),
            "xl/a.xml": #"<x:worksheet><x:row><x:c t="str"><x:v>hidden_one</x:v></x:c></x:row></x:worksheet>"#,
            "xl/b.xml": #"\#(prologue)<worksheet>\#(rows)<hyperlink ref="B5" r:id="r0"/></worksheet>"#,
            "xl/_rels/b.xml.rels": relations(("hyperlink", "https://x.com/wet_stone")),
            "xl/s.xml":
                "<sst><si><t>Twitter</t></si><si><r><t>old</t></r><r><t>_gate</t></r><rPh><t>x</t></rPh></si>\(strings)</sst>",
            "xl/f.xml": """
            <styleSheet><numFmt numFmtId="164" formatCode="d.m.yy hh:mm"/><numFmt numFmtId="165" formatCode="00000"/>
            <cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>
            <cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/><xf numFmtId="165"/>
            <xf numFmtId="9"/></cellXfs></styleSheet>
            """,
        ])
    }

    @Test("strings of all kinds, numbers, dates, formulas and links")
    func cells() async throws {
        let table = try await Table(Self.workbook())
        #expect(table.accounts == "old_gate:48934800 wet_stone lone_pine")
        #expect(table.rows.map(\.line) == [3, 5, 6])
        #expect(table.layout.notes.sheet == "People" && table.layout.notes.otherSheets == ["Lookup"])
        #expect(
            table.rows.first?.cells == [
                Cell(""), Cell("old_gate"), Cell("48934800", kind: .number), Cell("2026-03-01", kind: .date),
                Cell("2026-03-01T12:00:00", kind: .date), Cell("TRUE", kind: .flag), Cell("0.1", kind: .number),
            ])
        #expect(table.texts.last == ["", "see", "a\r"])
        #expect(try await Table(Self.workbook(), .users).rows[1].invalid?.reason == .roundedAccountID)
        #expect(try await Table(Packing.gzip(Self.workbook())).rows == table.rows)
    }

    /// Rows from 1 whose cells are texts, or XML if they begin with a tag.
    static func rows(_ rows: [String]...) -> String {
        zip(1..., rows).map { number, cells in
            let xml = cells.map { $0.hasPrefix("<") ? $0 : #"<c t="inlineStr"><is><t>\#($0)</t></is></c>"# }
            return #"<row r="\#(number)">\#(xml.joined())</row>"#
        }.joined()
    }

    @Test(
        "the label of a link is no account",
        arguments: [
            (#"HYPERLINK("https://x.com/"&amp;A2,"Profile")"#, "old_gate wet_stone"),
            (#"IF(A2="","",HYPERLINK(CONCATENATE("https://x.com/", $A2), "Open"))"#, "old_gate wet_stone"),
            (#"HYPERLINK("https://x.com/"&amp;TRIM(A2),"Open")"#, "old_gate wet_stone"),
            (#"HYPERLINK("https://x.com/"&amp;MID(A2,2,9),C2)"#, "- -"),
            (#"HYPERLINK("https://x.com/"&amp;MID(A2,2,9),MID(A2,2,9))"#, "open open"),
            (#"HYPERLINK("https://x.com/"&amp;A1,"Open")"#, "- -"),
        ])
    func links(formula: String, accounts: String) async throws {
        let rows = Self.rows(
            ["Key", "Twitter"], ["old_gate", #"<c t="str"><f t="shared" si="0">\#(formula)</f><v>Open</v></c>"#],
            ["wet_stone", #"<c t="str"><f t="shared" si="0"/><v>Open</v></c>"#])
        #expect(try await Table(Self.workbook(rows), column: "2").accounts == accounts)
    }

    @Test("a string in its cell is read once, also beside a value")
    func inline() async throws {
        let cell = #"<c t="inlineStr"><v>7.0</v><is><t>7.</t></is></c>"#
        #expect(
            try await Table(Self.workbook(Self.rows(["handle", "n"], ["ann_x", cell]))).texts == [["ann_x", "7."]])
    }

    @Test("number formats and hidden cells go into a new workbook, and leading zeros into CSV too")
    func looks() async throws {
        let rows = Self.rows(
            ["handle", "zip", "share", "secret"], ["ann_x", #"<c s="3"><v>2134</v></c><c s="4"><v>0.25</v></c>"#, "x"])
        let sheet =
            #"<cols><col min="4" max="4" hidden="1"/></cols>"# + rows.replacing(#"r="2""#, with: #"r="2" hidden="1""#)
        let table = try await Table(Self.workbook(sheet))
        func written(_ format: TableFormat) async throws -> [UInt8] {
            let writer = try TableWriter(format, headings: table.layout.headings, scratchFolder: Table.scratch)
            var bytes = try writer.add(table.rows.map(\.cells), looks: table.rows.map(\.look))
            try await writer.finish { bytes += $0 }
            return bytes
        }
        let look = try #require(try await Table(written(.xlsx)).rows.first?.look)
        #expect(look.isHidden && look.places.map(\.isHidden) == [false, false, false, true])
        #expect(look.places.map(\.format) == ["", "00000", "\u{1}9", ""])
        #expect(try await Table(written(.csv)).texts == [["ann_x", "02134", "0.25", "x"]])
    }

    @Test("a small workbook that repeats a long string is refused as too large")
    func repeated() async {
        let row = #"<row><c t="s"><v>1</v></c><c t="s"><v>2</v></c></row>"#
        let file = Self.workbook(
            Self.rows(["handle", "note"]) + String(repeating: row, count: 800),
            strings: "<si><t>\(String(repeating: "x ", count: 50_000))</t></si>")
        let error = await #expect(throws: TableError.self) { try await Table(file) }
        #expect(error?.isTooLarge == true)
    }

    @Test("a sheet is chosen by its name")
    func sheets() async throws {
        #expect(try await Table(Self.workbook(), sheet: "lookup").accounts == "hidden_one")
        let error = await #expect(throws: TableError.self) { try await Table(Self.workbook(), sheet: "Other") }
        #expect(error?.description.contains(#""Lookup", "People". If "#) == true)
    }

    @Test("damage and other archives are refused, with the remedy")
    func refused() async {
        let files: [(words: String, bytes: [UInt8])] = [
            ("damaged", Array(Self.workbook().dropLast(30))), ("damaged", Self.workbook("<row>")),
            ("damaged", Self.workbook(prologue: #"<!DOCTYPE a [<!ENTITY b "c">]>"#)),
            ("damaged", Self.workbook(#"<row><c t="s"><v>9</v></c></row>"#)), ("--sheet", Self.workbook("")),
            (".ods", Packing.zip(["content.xml": ""])), ("unpack it", Packing.zip(["list.csv": "handle"])),
            (".xls", [0xD0, 0xCF, 0x11, 0xE0, 0]),
        ]
        for (words, bytes) in files {
            let error = await #expect(throws: TableError.self) { try await Table(bytes) }
            #expect(error?.description.contains(words) == true, "\(words): \(String(describing: error))")
        }
    }
}
