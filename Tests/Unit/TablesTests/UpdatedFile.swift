import Files
import Packing
import Tables
import Testing
import Values

/// An answer table after an update. Its accounts have the verdict `non_dm` now, and its new rows are `new1.example` and
/// so on.
struct UpdatedFile {
    /// The columns A to F. The owner's begin at G.
    static let header = ["handle", "accountID", "currentName", "verdict", "checkedAt", "flags"]

    let bytes: [UInt8]
    let note: String?

    init(_ original: [UInt8], newRows: Int = 0) async throws {
        let (table, file) = (try await Table(original), try ScratchFile.nameless(in: Table.scratch))
        try file.write(original)
        let columns = try Self.header.dropFirst().map { (try #require(AnswerColumn(rawValue: $0)), $0) }
        let copy = try await AnsweredCopy(
            of: file, layout: table.layout, ReadingOptions(purpose: .dataset, scratchFolder: Table.scratch),
            adding: [AnswerHeadings(columns, replacing: table.layout.shape)], newRows: newRows)
        var result: [UInt8] = []
        func answers(_ verdict: String, _ flags: String) -> [Cell] { ["", "", verdict, "", flags].map { Cell($0) } }
        for row in table.rows {
            let cells = row.user == nil ? answers("", "invalid") : answers("non_dm", "")
            try await copy.add(row.replacements(cells), to: row) { result += $0 }
        }
        for number in 0..<newRows {
            let own = table.layout.headings.indices.map { Cell($0 == 0 ? "new\(number + 1).example" : "") }
            try await copy.append(own, with: answers("dm", "new")) { result += $0 }
        }
        try await copy.finish { result += $0 }
        bytes = result
        note = copy.note
    }

    var text: String { String(decoding: bytes, as: UTF8.self) }
    func part(_ name: String) -> String { Packing.text(of: "xl/\(name).xml", in: bytes) ?? "" }

    /// The XML of a cell of the list.
    func cell(_ place: String) -> String? {
        let rest = part("a").split(separator: "<c ").first { $0.hasPrefix("r=\"\(place)\"") }
        return rest.map {
            String($0.split(separator: "</row>")[0].dropFirst(place.count + 4)).replacing("</c>", with: "")
        }
    }

    /// The line and the flags of each row.
    func flags() async throws -> [String] {
        try await Table(bytes).rows.map { row in
            "\(row.line) "
                + (row.earlier?.flags ?? (cell("F\(row.line)")?.contains("invalid") == true ? "invalid" : ""))
        }
    }

    /// A workbook with the sheets `List` and `Bo's sums`.
    ///
    /// - Parameters:
    ///   - rows: by line from 2, the account and the XML of the cells behind the answers.
    ///   - below: the sheet's XML behind its rows.
    static func workbook(
        _ rows: [(account: String, cells: String)], below: String = "", other: String = "", table: String? = nil,
        relations: String = "", settings: String = ""
    ) -> [UInt8] {
        func text(_ value: String, at place: String) -> String {
            value.isEmpty ? "" : #"<c r="\#(place)" t="inlineStr"><is><t>\#(value)</t></is></c>"#
        }
        let headings = zip("ABCDEFGH", header + ["Mine", "More"]).map { text($1, at: "\($0)1") }.joined()
        let body = zip(2..., rows).map { #"<row r="\#($0)">\#(text($1.account, at: "A\($0)"))\#($1.cells)</row>"# }
        let tableRelation = table == nil ? "" : #"<Relationship Id="t" Type="/table" Target="table.xml"/>"#
        return Packing.zip([
            "xl/workbook.xml":
                #"<workbook><sheets><sheet name="List" r:id="a"/><sheet name="Bo's sums" r:id="b"/></sheets>"#
                + "\(settings)</workbook>",
            "xl/a.xml":
                #"<worksheet><sheetData><row r="1">\#(headings)</row>\#(body.joined())</sheetData>\#(below)</worksheet>"#,
            "xl/b.xml": #"<worksheet><sheetData><row r="1">\#(other)</row></sheetData></worksheet>"#,
            "xl/table.xml": table ?? "",
            "xl/_rels/workbook.xml.rels": #"<R><Relationship Id="a" Type="/worksheet" Target="a.xml"/>"#
                + #"<Relationship Id="b" Type="/worksheet" Target="b.xml"/></R>"#,
            "xl/_rels/a.xml.rels": "<R>\(tableRelation)\(relations)</R>",
        ])
    }

    /// A cell with a formula whose saved value is 7.
    static func formula(_ text: String, at place: String, _ attributes: String = "") -> String {
        #"<c r="\#(place)"><f\#(attributes)>\#(text)</f><v>7</v></c>"#
    }
}
