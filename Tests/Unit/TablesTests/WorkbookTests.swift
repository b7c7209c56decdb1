import Tables
import Testing

@Suite("A workbook is read as people see it")
struct WorkbookTests {
    private static let rows = """
        <row r="2"><c r="B2" t="s"><v>0</v></c><c t="inlineStr"><is><t>user_id</t></is></c></row>
        <row r="3"><c r="B3" t="s"><v>1</v></c><c><v>4.89348E7</v></c><c s="1"><v>44620</v></c>
          <c s="2"><v>44620.5</v></c><c t="b"><v>1</v></c><c><f>1/10</f><v>0.10000000000000001</v></c></row>
        <row r="5"><c r="B5" t="str"><v>Profile</v></c><c><v>1134030472427835000</v></c></row>
        <row r="6"><c r="B6"><f>HYPERLINK("https://x.com/lone_pine","see")</f></c><c t="str"><v>a_x000D_</v></c></row>
        """

    private static func workbook(_ rows: String = rows, prologue: String = "") -> [UInt8] {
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
                "<sst><si><t>Twitter</t></si><si><r><t>old</t></r><r><t>_gate</t></r><rPh><t>x</t></rPh></si></sst>",
            "xl/f.xml": """
            <styleSheet><numFmt numFmtId="164" formatCode="d.m.yy hh:mm"/><cellStyleXfs><xf numFmtId="14"/></cellStyleXfs>
            <cellXfs><xf numFmtId="0"/><xf numFmtId="14"/><xf numFmtId="164"/></cellXfs></styleSheet>
            """,
        ])
    }

    @Test("strings of all kinds, numbers, dates, formulas and links")
    func cells() async throws {
        let table = try await Table(Self.workbook())
        #expect(table.accounts == "old_gate:48934800 wet_stone lone_pine")
        #expect(table.rows.map(\.line) == [3, 5, 6])
        #expect(table.layout.otherSheets == 1 && table.layout.hasLinks)
        #expect(
            table.rows.first?.cells == [
                Cell(""), Cell("old_gate"), Cell("48934800", kind: .number), Cell("2026-03-01", kind: .date),
                Cell("2026-03-01T12:00:00", kind: .date), Cell("TRUE", kind: .flag), Cell("0.1", kind: .number),
            ])
        #expect(table.texts.last == ["", "see", "a\r"])
        #expect(try await Table(Self.workbook(), .users).rows[1].invalid?.reason == .roundedAccountID)
        #expect(try await Table(Packing.gzip(Self.workbook())).rows == table.rows)
    }

    @Test("a sheet is chosen by its name")
    func sheets() async throws {
        #expect(try await Table(Self.workbook(), sheet: "lookup").accounts == "hidden_one")
        let error = await #expect(throws: TableError.self) { try await Table(Self.workbook(), sheet: "Other") }
        #expect(error?.description.hasSuffix(#""Lookup", "People""#) == true)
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
