import Tables
import Testing

@Suite("No formula that reads an answer keeps its old value")
struct StaleValueTests {
    private static func formula(_ text: String, at place: String, _ attributes: String = "") -> String {
        UpdatedFile.formula(text, at: place, attributes)
    }

    @Test(
        "on the list's sheet",
        arguments: [
            (#"IF(D2="dm",1,0)"#, true), ("COUNTA(A2:H2)", true), ("COUNTA(2:2)", true), ("list!$d$2", true),
            (#"INDIRECT("D"&amp;ROW())"#, true), ("Verdicts", true), ("T[[#This Row],[verdict]]", true),
            ("SUM(A2:INDEX(H:H,2))", true), ("'Bo''s sums'!A1", true), ("H2*2", false), (#""D2"&amp;LEN(A2)"#, false),
            ("'Bo''s sums'!D1", false), ("IF(TRUE,1.5E+3,LOG10(4))", false),
        ])
    func list(formula: String, isStale: Bool) async throws {
        let rows = [("a.example", Self.formula(formula, at: "G2"))]
        let file = try await UpdatedFile(UpdatedFile.workbook(rows, other: Self.formula("List!D2", at: "A1")))
        #expect(file.cell("G2") == "><f>\(formula)</f>" + (isStale ? "" : "<v>7</v>"))
    }

    @Test(
        "in an Excel table, the named columns decide",
        arguments: [
            ("T[[#This Row],[verdict]]", true), ("COUNTA([verdict])", true), ("COUNTA(T[[handle]:[More]])", true),
            ("SUM(Other[More])", true), ("COUNTA(T[#All])", true), ("SUBTOTAL(109,[More])", false),
            ("T[[#This Row],[More]]/SUM(T[More])", false),
        ])
    func table(formula: String, isStale: Bool) async throws {
        let columns = (UpdatedFile.header + ["Mine", "More"]).map { #"<tableColumn id="1" name="\#($0)"/>"# }
        let table = #"<table displayName="T" ref="A1:H2"><tableColumns>\#(columns.joined())</tableColumns></table>"#
        let original = UpdatedFile.workbook([("a.example", Self.formula(formula, at: "G2"))], table: table)
        #expect(try await UpdatedFile(original).cell("G2")?.contains("<v>") == !isStale)
        #expect(try await UpdatedFile(original, newRows: 1).cell("G2")?.contains("<v>") == false)
    }

    @Test("through other formulas, shared ones and the results of arrays")
    func chains() async throws {
        let other = [
            Self.formula("B1+1", at: "A1"), Self.formula("List!G2", at: "B1"), Self.formula("1/4", at: "C1"),
            Self.formula("List!A2", at: "D1", #" t="shared" ref="D1:E1" si="0""#),
            #"<c r="E1" t="str"><f t="shared" si="0"/><v>old</v></c>"#,
            Self.formula("List!C2:D2", at: "F1", #" t="array" ref="F1:G1""#), #"<c r="G1"><v>7</v></c>"#,
            #"<c r="H1"><v>7</v></c>"#,
        ]
        let rows = [("a.example", Self.formula("D2", at: "G2"))]
        let file = try await UpdatedFile(UpdatedFile.workbook(rows, other: other.joined()))
        let withValue = file.part("b").split(separator: "<c r=\"").filter { $0.contains("<v>") }.map { $0.prefix(2) }
        #expect(withValue == ["C1", "H1"])
    }

    @Test("a formula that counts the new rows is stale too", arguments: [0, 1])
    func newRows(count: Int) async throws {
        let original = UpdatedFile.workbook([("a.example", "")], other: Self.formula("COUNTA(List!A:A)", at: "A1"))
        let file = try await UpdatedFile(original, newRows: count)
        #expect(file.part("b").contains("<v>") == (count == 0))
        #expect(file.part("workbook").contains("calcPr") == (count == 1))
    }

    @Test("a computed account keeps its value, because dmcheck reads it")
    func account() async throws {
        let rows = [("", #"<c r="A2" t="str"><f>FirstName</f><v>a.example</v></c>"#)]
        #expect(try await Table(UpdatedFile(UpdatedFile.workbook(rows)).bytes).accounts == "a.example")
    }

    @Test(
        "the workbook asks to be computed when it is opened",
        arguments: [
            ("<definedNames/><extLst/>", #"<definedNames/><calcPr fullCalcOnLoad="1"/><extLst/>"#),
            (#"<calcPr calcId="5"/>"#, #"<calcPr calcId="5" fullCalcOnLoad="1"/>"#),
        ])
    func setting(old: String, new: String) async throws {
        let rows = [("a.example", Self.formula("D2", at: "G2"))]
        let file = try await UpdatedFile(UpdatedFile.workbook(rows, settings: old))
        #expect(file.part("workbook").hasSuffix("</sheets>\(new)</workbook>"))
    }
}
