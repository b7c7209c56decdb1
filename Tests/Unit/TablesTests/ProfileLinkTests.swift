import Packing
import Tables
import Testing
import Values

@Suite("In a new workbook, an account links to its profile")
struct ProfileLinkTests {
    /// The account, its current name and its flags.
    private static let rows = [
        ["oldgate", "oldgate", ""], ["@WetStone", "wetstone", ""], ["drywell", "drywell", ""],
        ["redbarn", "bluebarn", "renamed"], ["lowwall", "", "notChecked"], ["Press", "press", "doubtful"],
    ]

    private static func file(_ format: TableFormat, _ rows: [[String]]) async throws -> [UInt8] {
        let writer = try TableWriter(
            format, headings: UpdatedFile.header, accountColumns: [0], scratchFolder: Table.scratch)
        var bytes = try writer.add(rows.map { [$0[0], "", $0[1], "dm", "", $0[2]].map { Cell($0) } })
        try await writer.finish { bytes += $0 }
        return bytes
    }

    @Test("only a cell that spells the current name of a certain account has a link")
    func links() async throws {
        let file = try await Self.file(.xlsx, Self.rows + [["a.example", "a.example", ""]])
        let sheet = try #require(Packing.text(of: "xl/worksheets/sheet1.xml", in: file))
        let relations = try #require(Packing.text(of: "xl/worksheets/_rels/sheet1.xml.rels", in: file))
        #expect(sheet.matches(of: /ref="(\w+)" r:id/).map(\.1) == ["A2", "A3", "A4", "C5", "A8"])
        #expect(
            relations.matches(of: /Target="https:..([^"]+)"/).map(\.1) == [
                "x.com/oldgate", "x.com/wetstone", "x.com/drywell", "x.com/bluebarn", "bsky.app/profile/a.example",
            ])
    }

    @Test("it is read like the same table without links")
    func reading() async throws {
        let (linked, plain) = (
            try await Table(Self.file(.xlsx, Self.rows)), try await Table(Self.file(.csv, Self.rows))
        )
        #expect(linked.accounts == plain.accounts)
        #expect(linked.rows.map(\.isDoubtful) == [false, false, false, false, false, true])
    }

    @Test(
        "what the owner types over a linked name counts", arguments: [("redbarn", "redbarn"), ("none", "-"), ("", "-")])
    func corrected(text: String, account: String) async throws {
        let names = ["oldgate", "wetstone", "drywell"]
        let links = zip(2..., names).map { #"<hyperlink ref="A\#($0)" r:id="\#($1)"/>"# }
        let relations = names.map { #"<Relationship Id="\#($0)" Type="/hyperlink" Target="https://x.com/\#($0)"/>"# }
        let rows = [("oldgate", ""), ("wetstone", ""), (text, #"<c r="G4"><v>1</v></c>"#)]
        let table = try await Table(UpdatedFile.workbook(rows, below: links.joined(), relations: relations.joined()))
        #expect(table.accounts == "oldgate wetstone \(account)")
        #expect(table.layout.notes.doubtfulCells == 0)
    }
}
