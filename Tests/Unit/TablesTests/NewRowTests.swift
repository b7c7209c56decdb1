import Packing
import Tables
import Testing

@Suite("New rows stand below the last account, and look like the others")
struct NewRowTests {
    private static let header = (UpdatedFile.header + ["Sent"]).joined(separator: ",")

    private static func formula(_ text: String, at place: String, _ attributes: String = "") -> String {
        UpdatedFile.formula(text, at: place, attributes)
    }

    /// The lines below the account, the lines that they become with two new rows, and whether totals are in the way.
    private static let texts: [(String, String, Bool)] = [
        (",,,,,,FALSE|,,,,,invalid,FALSE|,,,,,invalid,FALSE", "1FALSE|2FALSE|,,,,,,FALSE", false),
        (",,,,,,FALSCH", "1FALSCH|2", false),
        (",,,,,,TRUE|,,,,,,FALSE", ",,,,,invalid,TRUE|1FALSE|2", false),
        ("Total,,,,,invalid,1", "Total,,,,,,1|1|2", true),
        (",,,,,,|Total sent,,,,,,1", ",,,,,,|Total sent,,,,,,1|1|2", true),
        (",,,,,,|||Sum:,,,,,,1", "1|2||Sum:,,,,,,1", false),
        ("|", "1|2||", false),
    ]

    @Test("in CSV they fill empty lines and lines of empty ticks, and no line moves", arguments: texts, ["\n", "\r\n"])
    func text(lines: (before: String, after: String, isBelowTotals: Bool), end: String) async throws {
        let (start, note) = (Self.header + "|a.example,,,", ",,,\"two|lines\"|")
        let file = try await UpdatedFile(
            Array((start + "dm" + note + lines.before).replacing("|", with: end).utf8), newRows: 2)
        let rest = lines.after.split(separator: "|", omittingEmptySubsequences: false).map {
            $0.first?.isNumber == true ? "new\($0.prefix(1)).example,,,dm,,new,\($0.dropFirst())" : String($0)
        }
        #expect(file.text == (start + "non_dm" + note + rest.joined(separator: "|")).replacing("|", with: end))
        #expect((file.note?.contains("below the totals") == true) == lines.isBelowTotals)
    }

    @Test("in a sheet they keep the ticks and formulas that were prepared for them")
    func spareRows() async throws {
        let spare = (3...5).map { ("", #"<c r="G\#($0)" t="b"><v>0</v></c>"# + Self.formula("G\($0)+1", at: "H\($0)")) }
        let file = try await UpdatedFile(UpdatedFile.workbook([("a.example", "")] + spare), newRows: 2)
        #expect(try await file.flags() == ["2 ", "3 new", "4 new", "5 "])
        #expect(file.cell("G4") == #" t="b"><v>0</v>"#)
        #expect(file.cell("H4")?.contains("<f>G4+1</f>") == true)
        #expect(file.note == nil)
    }

    @Test("they go above totals if there is room for all, and else below", arguments: [2, 3])
    func totals(count: Int) async throws {
        let rows = [("old_gate", ""), ("", ""), ("", ""), ("Summe", Self.formula("SUM(G2:G4)", at: "G5"))]
        let file = try await UpdatedFile(UpdatedFile.workbook(rows), newRows: count)
        let expected = count == 2 ? ["2 ", "3 new", "4 new", "5 "] : ["2 ", "5 ", "6 new", "7 new", "8 new"]
        #expect(try await file.flags() == expected)
        #expect((file.note?.contains("begin in row 6, below the totals in row 5") == true) == (count == 3))
    }

    @Test("a count of the accounts is no account")
    func count() async throws {
        let file = UpdatedFile.workbook([("old_gate", ""), ("", Self.formula("COUNTA(A1:A2)", at: "A3"))])
        #expect(try await Table(file).rows.map(\.isBesideList) == [false, true])
    }

    @Test(
        "a calculated column is continued, and one account's own formula is not",
        arguments: [
            (#"IF(D#="D2",$B#,$B$2)&amp;LOG10(B#)"#, #"IF(D5=&quot;D2&quot;,$B5,$B$2)&amp;LOG10(B5)"#),
            ("SUM(H$2:H#,H#,'A1 ''x'!A#,B:B)", "SUM(H$2:H5,H5,'A1 ''x'!A5,B:B)"), ("ROW()-1", "ROW()-1"),
            ("TRUE()", nil), ("12+5", nil), ("SUM(H2:H9)", nil),
        ])
    func calculated(formula: String, continued: String?) async throws {
        let rows = (2...4).map { ("a\($0).example", Self.formula(formula.replacing("#", with: "\($0)"), at: "G\($0)")) }
        let file = try await UpdatedFile(UpdatedFile.workbook(rows), newRows: 1)
        #expect(file.cell("G5") == continued.map { "><f>\($0)</f>" })
    }

    @Test("the usual formula and style count, also if the formula is shared and the last row is an exception")
    func usual() async throws {
        let rows = [
            ("a.example", #"<c r="G2" s="3"><f t="shared" ref="G2:G3" si="0">H2*2</f></c>"#),
            ("b.example", #"<c r="G3" s="3"><f t="shared" si="0"/></c>"#),
            ("c.example", #"<c r="G4" s="9"><v>1</v></c>"# + Self.formula("G4+1", at: "H4")),
        ]
        let file = try await UpdatedFile(UpdatedFile.workbook(rows), newRows: 1)
        #expect(file.cell("G5") == #" s="3"><f>H5*2</f>"#)
        #expect(file.cell("H5") == nil)
        #expect(file.part("workbook").contains("fullCalcOnLoad"))
    }

    @Test("an Excel table gives its calculated column, and does not grow over totals", arguments: [0, 1])
    func excelTable(totalsRows: Int) async throws {
        let calculated = "<calculatedColumnFormula>T[[#This Row],[verdict]]</calculatedColumnFormula>"
        let columns = zip(1..., UpdatedFile.header + ["Mine", "More"]).map {
            #"<tableColumn id="\#($0)" name="\#($1)">\#($1 == "Mine" ? calculated : "")</tableColumn>"#
        }
        let table =
            #"<table displayName="T" ref="A1:H\#(2 + totalsRows)" totalsRowCount="\#(totalsRows)">"#
            + "<tableColumns>\(columns.joined())</tableColumns></table>"
        let file = try await UpdatedFile(UpdatedFile.workbook([("a.example", ""), ("", "")], table: table), newRows: 1)
        #expect(file.part("table").contains(#"ref="A1:H3""#))
        #expect(
            file.cell("G\(3 + totalsRows)") == (totalsRows == 0 ? "><f>T[[#This Row],[verdict]]</f>" : "><f>$D4</f>"))
        #expect((file.note != nil) == (totalsRows == 1))
    }

    @Test(
        "choices and colour rules of the last account reach the new rows",
        arguments: [
            #"<dataValidation sqref="CELLS"/>"#, #"<conditionalFormatting sqref="CELLS"></conditionalFormatting>"#,
            "<x14:dataValidation><xm:f>A1</xm:f><xm:sqref>CELLS</xm:sqref></x14:dataValidation>",
        ],
        [("G2:H3", "G2:H5", "G2:H3 G5:H6"), ("G2", "G2", "G2"), ("G2:G99", "G2:G99", "G2:G99")])
    func rules(rule: String, cells: (old: String, new: String, belowTotals: String)) async throws {
        for (rest, expected) in [([], cells.new), ([("Total", "")], cells.belowTotals)] {
            let rows = [("a.example", ""), ("b.example", "")] + rest
            let file = try await UpdatedFile(
                UpdatedFile.workbook(rows, below: rule.replacing("CELLS", with: cells.old)), newRows: 2)
            #expect(file.part("a").contains(rule.replacing("CELLS", with: expected)))
        }
    }

    @Test("a cell that has choices gets no others")
    func otherChoices() async throws {
        let rules = #"<dataValidation sqref="G2"/><dataValidation sqref="G3:G9"/>"#
        let file = try await UpdatedFile(UpdatedFile.workbook([("a.example", "")], below: rules), newRows: 1)
        #expect(file.part("a").contains(rules))
    }

    @Test("below linked accounts they have links too, update after update")
    func links() async throws {
        let linked = UpdatedFile.workbook(
            [("a.example", "")], below: #"<hyperlinks><hyperlink ref="A2" r:id="l"/></hyperlinks>"#,
            relations: #"<Relationship Id="l" Type="/hyperlink" Target="https://bsky.app/profile/a.example"/>"#)
        let file = try await UpdatedFile(UpdatedFile(linked, newRows: 1).bytes, newRows: 1)
        let places = file.part("a").matches(of: /ref="(\w+)" r:id="(\w+)"/).map { "\($0.1) \($0.2)" }
        #expect(places == ["A2 l", "A3 profile1_1", "A4 profile2_1"])
        let relations = try #require(Packing.text(of: "xl/_rels/a.xml.rels", in: file.bytes))
        #expect(relations.ranges(of: #"Target="https://bsky.app/profile/new1.example""#).count == 2)
    }
}
