import Files
import Packing
import SeededRandom
import Tables
import TestConditions
import Testing
import Values

@Suite("A file comes back as it was, with the answers added")
struct CopyTests {
    private static let usual = ["accountID", "currentName", "verdict", "checkedAt", "flags"]

    private static func sets(_ headings: [String], in table: Table) throws -> [AnswerHeadings] {
        [
            AnswerHeadings(
                try headings.map { (try #require(AnswerColumn(rawValue: $0)), $0) }, replacing: table.layout.shape)
        ]
    }

    /// An answer is its heading and the line of its row, behind a mark. The names stay empty, and verdicts are real ones.
    private static func answer(_ heading: String, line: Int, mark: String = "~") -> String {
        heading == "currentName"
            ? "" : heading == "verdict" ? (mark == "~" ? "dm" : "unknown") : "\(mark)\(heading)\(line)"
    }

    private static func earlier(_ text: String) -> String {
        text.replacing("~", with: "earlier ").replacing("dm", with: "unknown")
    }

    private static func copy(
        _ bytes: [UInt8], _ headings: [String] = usual, mark: String = "~", encoding: String? = nil
    ) async throws -> [UInt8] {
        let choices = ReadingChoices(encoding: encoding)
        let (table, file) = (try await Table(bytes, .dataset, choices), try ScratchFile.nameless(in: Table.scratch))
        try file.write(bytes)
        let copy = try await AnsweredCopy(
            of: file, layout: table.layout,
            ReadingOptions(purpose: .dataset, choices: choices, scratchFolder: Table.scratch),
            adding: sets(headings, in: table))
        var result: [UInt8] = []
        for row in table.rows {
            let answers = headings.map { Cell(answer($0, line: row.line, mark: mark)) }
            try await copy.add(row.replacements(answers), to: row) { result += $0 }
        }
        try await copy.finish { result += $0 }
        return result
    }

    private static func copy(_ text: String, _ headings: [String] = usual) async throws -> String {
        String(decoding: try await copy(Array(text.utf8), headings), as: UTF8.self)
    }

    @Test(
        "without the added columns a CSV has the input's bytes, also after a second check", .longComputation,
        arguments: 0..<200)
    func bytes(seed: UInt64) async throws {
        var random = SplitMix64(seed: seed)
        func some<Item>(_ items: [Item]) -> Item { items[Int.random(in: items.indices, using: &random)] }
        let (separator, end, page) = (some([",", ";", "\t", "|"]), some(["\n", "\r\n", "\r"]), some(Array(0..<8)))
        let (foreign, isWide) = (page < 4 ? EncodingTests.samples[page + 1] : nil, page > 5)
        func encoded(_ text: String) -> [UInt8] {
            if isWide {
                return text.utf16.flatMap { page == 6 ? [$0 & 0xFF, $0 >> 8] : [$0 >> 8, $0 & 0xFF] }.map(UInt8.init)
            }
            guard let foreign else { return Array(text.utf8) }
            return Array(
                text.split(separator: "¶", omittingEmptySubsequences: false).map { Array($0.utf8) }
                    .joined(separator: EncodingTests.bytes(foreign.2)))
        }
        let cells = [
            "", "¶", " two words ", "\"a\(separator)b\"", "\"say \"\"hi\"\"\"", "\"first line\nand a second\"", "=1+1",
            "007",
            "6'2\" tall", "\"\"", "'=1",
        ]
        var input = (page > 4 ? "\u{FEFF}" : "") + some(["", "sep=\(separator)\n", "Our list of people\(end)\(end)"])
        input += ["Name", "\"Bluesky\"", "Note"].joined(separator: separator)
        var expected = input + separator + Self.usual.joined(separator: separator)
        for number in 0..<Int.random(in: 1..<40, using: &random) {
            let account = number == 0 ? "a.example" : some(["@b.example", "", "not one", "\"c.example\""])
            let gap = end + some(["", "", "", end, separator + separator + end])
            let row = gap + ["Person \(number)", account, some(cells)].joined(separator: separator)
            let line = (input + gap).replacing("\r\n", with: "\n").unicodeScalars.count { $0 == "\n" || $0 == "\r" } + 1
            input += row
            expected += row + Self.usual.map { separator + Self.answer($0, line: line) }.joined()
        }
        let last = some(["", end, end + end])
        let first = try await Self.copy(encoded(input + last), mark: "earlier ", encoding: foreign?.0)
        #expect(first == encoded(Self.earlier(expected + last)))
        #expect(try await Self.copy(first, encoding: foreign?.0) == encoded(expected + last))
    }

    @Test("short rows are filled, long ones keep their cells, and a list without a header gets one")
    func uneven() async throws {
        #expect(
            try await Self.copy("handle,n\na.example\nb.example,1,2\n", ["flags"])
                == "handle,n,,flags\na.example,,,~flags2\nb.example,1,2,~flags3\n")
        #expect(
            try await Self.copy("# mine\r\na.example\r\nb.example", ["flags"])
                == "# mine\r\naccount,flags\r\na.example,~flags2\r\nb.example,~flags3")
    }

    @Test("other questions replace the earlier answers, and no column of the owner's is lost")
    func questions() async throws {
        let lists = ["accountID", "currentName", "followings", "checkedAt", "flags"]
        let header = "handle,\(Self.usual.joined(separator: ","))"
        #expect(
            try await Self.copy("\(header)\na.example,,,dm,,", lists).hasPrefix(
                "handle,\(lists.joined(separator: ","))\n"))
        let moved = try await Self.copy("\(header),Note\na.example,,,dm,,,mine", lists)
        #expect(moved.hasPrefix("handle,accountID,currentName,checkedAt,flags,Note,dmcheck_followings\n"))
        #expect(try await Table(moved).texts == [["a.example", "mine"]])
    }

    @Test("a sheet keeps its XML, and has the answers once, beyond merged and hidden cells")
    func sheet() async throws {
        let formula = #"<c r="C3" s="4"><f>1/4</f><v>0.25</v></c>"#
        let rows = WorkbookTests.rows(
            ["Our list"], ["Name", "handle", "Share"], ["Ann", "a.example", formula, #"<c r="G3" s="3"/>"#])
        let file = WorkbookTests.workbook(
            #"<dimension ref="A1:C3"/><cols><col min="5" max="5" hidden="1"/><col min="6" max="16384" hidden="1"/></cols>"#
                + #"<sheetData>\#(rows)</sheetData><mergeCells><mergeCell ref="A1:Z1"/><mergeCell ref="C3:D3"/></mergeCells>"#
        )
        let table = try await Table(Self.copy(Self.copy(file, mark: "earlier ")))
        #expect(
            table.layout.headings == ["Name", "handle", "Share", "", ""] && table.layout.notes.otherSheets == ["Lookup"]
        )
        #expect(
            table.texts == [["Ann", "a.example", "0.25", "", ""]] && table.rows.first?.earlier?.verdict == "dm")
        #expect(table.rows.first?.look?.places.map(\.isHidden) == [false, false, false, false, true])
        #expect(table.rows.first?.look?.places[2].format == "\u{1}9")
    }

    @Test("a count below the answers stays, and an answer goes with its account")
    func below() async throws {
        let text =
            "handle,\(Self.usual.joined(separator: ","))\na.example,,,dm,then,\nno,,a.example,dm,then,\n,,mine,,,"
        #expect(
            try await Self.copy(text).hasSuffix(
                "\nno,~accountID3,,dm,~checkedAt3,~flags3\n,~accountID4,mine,dm,~checkedAt4,~flags4"))
    }

    /// Gives the file back with `new.example` in a further row.
    private static func appending(to bytes: [UInt8]) async throws -> [UInt8] {
        let (table, file) = (try await Table(bytes), try ScratchFile.nameless(in: Table.scratch))
        try file.write(bytes)
        let copy = try await AnsweredCopy(
            of: file, layout: table.layout, ReadingOptions(purpose: .dataset, scratchFolder: Table.scratch),
            adding: sets(usual, in: table), newRows: 1)
        var result: [UInt8] = []
        func answers(_ flags: String) -> [Cell] { ["", "", "", "", flags].map { Cell($0) } }
        for row in table.rows {
            try await copy.add(answers(row.user == nil ? "invalid" : ""), to: row) { result += $0 }
        }
        let own = table.layout.headings.indices.map { Cell($0 == table.layout.accountColumn ? "new.example" : "") }
        try await copy.append(own, with: answers("new")) { result += $0 }
        try await copy.finish { result += $0 }
        return result
    }

    @Test("an appended line has the file's separator and line end, and a total above it stays a total")
    func appendedLine() async throws {
        let header = "n;\(Self.usual.joined(separator: ";"));handle;note\r\n"
        let result = try await Self.appending(to: Array("\(header)1;;;;;;a.example;x\r\n;;;;;;Total;1\r\n".utf8))
        #expect(
            String(decoding: result, as: UTF8.self)
                == "\(header)1;;;;;;a.example;x\r\n;;;;;invalid;Total;1\r\n;;;;;new;new.example;\r\n")
        #expect(try await Table(result).rows.map { $0.user != nil } == [true, false, true])
    }

    @Test("an appended row fills one that has only formats", arguments: ["", #"<row r="3" hidden="1"/><row r="4"/>"#])
    func appendedRow(below: String) async throws {
        let rows = WorkbookTests.rows(["Name", "handle"], ["Ann", "a.example"])
        let file = WorkbookTests.workbook("<sheetData>\(rows)\(below)</sheetData>")
        let table = try await Table(Self.appending(to: Self.copy(file)))
        #expect(table.texts == [["Ann", "a.example"], ["", "new.example"]] && table.rows.map(\.line) == [2, 3])
        #expect(table.rows.last?.earlier?.flags == "new" && table.rows.last?.look?.isHidden != true)
    }

    @Test("the list's filter, its defined name and its table grow by an appended row, and a legend beside it does not")
    func ranges() async throws {
        let rows = WorkbookTests.rows(["handle"] + Self.usual + ["Code"], ["a.example", "", "", "", "", "", "x"])
        func table(_ range: String) -> String { #"<table ref="\#(range)"><autoFilter ref="\#(range)"/></table>"# }
        func listing(_ row: Int) -> String {
            #"<workbook><sheet name="P" r:id="r"/><definedName name="_xlnm._FilterDatabase" localSheetId="0">"#
                + "P!$A$1:$F$\(row)</definedName></workbook>"
        }
        let file = Packing.zip([
            "xl/workbook.xml": listing(2), "xl/list.xml": table("A1:F2"), "xl/legend.xml": table("G1:G2"),
            "xl/a.xml": #"<worksheet><sheetData>\#(rows)</sheetData><autoFilter ref="A1:F2"/></worksheet>"#,
            "xl/_rels/workbook.xml.rels": #"<R><Relationship Id="r" Type="/worksheet" Target="a.xml"/></R>"#,
            "xl/_rels/a.xml.rels": #"<R><Relationship Id="a" Type="/table" Target="list.xml"/>"#
                + #"<Relationship Id="b" Type="/table" Target="legend.xml"/></R>"#,
        ])
        let result = try await Self.appending(to: file)
        #expect(
            ["workbook", "list", "legend"].map { Packing.text(of: "xl/\($0).xml", in: result) }
                == [listing(3), table("A1:F3"), table("G1:G2")])
        #expect(Packing.text(of: "xl/a.xml", in: result)?.contains(#"<autoFilter ref="A1:F3"/>"#) == true)
    }

    /// A list of one person, with these ranges.
    private static func workbook(_ header: [String] = ["Name", "handle"], filter: String? = nil, table: String? = nil)
        -> [UInt8]
    {
        let rows = WorkbookTests.rows(header, ["Ann", "a.example"])
        let filterTag = filter.map { #"<autoFilter ref="\#($0)"/>"# } ?? ""
        let relation = table == nil ? "" : #"<Relationship Id="a" Type="/table" Target="table.xml"/>"#
        return Packing.zip([
            "xl/workbook.xml": #"<workbook><sheet name="P" r:id="r"/><definedName name="_xlnm._FilterDatabase" "#
                + #"localSheetId="0">'P!'!$A$1:$B$2</definedName></workbook>"#,
            "xl/table.xml": #"<table ref="\#(table ?? "")"><tableColumns count="2"><tableColumn id="7"/>"#
                + #"<tableColumn id="2"/></tableColumns></table>"#,
            "xl/a.xml": "<worksheet><sheetData>\(rows)</sheetData>\(filterTag)</worksheet>",
            "xl/_rels/workbook.xml.rels": #"<R><Relationship Id="r" Type="/worksheet" Target="a.xml"/></R>"#,
            "xl/_rels/a.xml.rels": "<R>\(relation)</R>",
        ])
    }

    @Test("a filter and its defined name include the answers", arguments: ["A1:B2", "$A$1:$B$2", "A:B", "A1:A2"])
    func filter(range: String) async throws {
        let result = try await Self.copy(Self.workbook(filter: range))
        let wider = range.replacing("B", with: "G").replacing(":A", with: ":G")
        #expect(Packing.text(of: "xl/a.xml", in: result)?.contains(#"<autoFilter ref="\#(wider)"/>"#) == true)
        #expect(Packing.text(of: "xl/workbook.xml", in: result)?.contains(">'P!'!$A$1:$G$2<") == true)
    }

    @Test("an Excel table gains each column up to the answers once, under a name of its own")
    func excelTable() async throws {
        let result = try await Self.copy(Self.copy(Self.workbook(["Flags", "handle", "Note"], table: "A1:B2")))
        let part = try #require(Packing.text(of: "xl/table.xml", in: result))
        #expect(part.hasPrefix(#"<table ref="A1:H2"><tableColumns count="8">"#))
        let columns = part.matches(of: /id="(\d+)" name="(\w+)"/).map { "\($0.1) \($0.2)" }
        #expect(
            columns == ["8 Note", "9 accountID", "10 currentName", "11 verdict", "12 checkedAt", "13 dmcheck_flags"])
    }

    @Test("JSON Lines keep their bytes, also when earlier answers are replaced")
    func jsonLines() async throws {
        let own = [
            #"{ "handle": "a.example", "n": NaN, "t": "\u00e9", "o": [1.0, 2]"#, #"{"x":null,"handle":"b.example""#,
        ]
        func file(_ headings: [String]) -> String {
            zip(1..., own).map { line, start -> String in
                let members: [String] = headings.map { ",\"\($0)\":\"\(Self.answer($0, line: line))\"" }
                return start + members.joined() + " }\r\n"
            }.joined()
        }
        #expect(try await Self.copy(file([])) == file(Self.usual))
        #expect(try await Self.copy(Self.earlier(file(Self.usual))) == file(Self.usual))
        let fewer = Self.usual.filter { $0 != "verdict" }
        #expect(try await Self.copy(file(Self.usual), fewer) == file(fewer))
    }

    @Test("a workbook with macros needs its own ending")
    func macros() async throws {
        let bytes = Packing.zip([
            "[Content_Types].xml": #"<Override ContentType="application/vnd.ms-excel.sheet.macroEnabled.main+xml"/>"#,
            "xl/workbook.xml": #"<workbook><sheet name="P" r:id="r"/></workbook>"#,
            "xl/a.xml":
                "<worksheet><sheetData>\(WorkbookTests.rows(["handle"], ["a.example"]))</sheetData></worksheet>",
            "xl/_rels/workbook.xml.rels": #"<R><Relationship Id="r" Type="/worksheet" Target="a.xml"/></R>"#,
        ])
        let table = try await Table(bytes)
        let file = try ScratchFile.nameless(in: Table.scratch)
        try file.write(bytes)
        let copy = try await AnsweredCopy(
            of: file, layout: table.layout, ReadingOptions(purpose: .dataset, scratchFolder: Table.scratch),
            adding: Self.sets(Self.usual, in: table))
        #expect(copy.workbookEnding == "xlsm")
    }

    @Test("what cannot be kept is refused")
    func refused() async {
        let files: [(words: String, bytes: [UInt8])] = [
            ("quotation mark", Array("handle,n\na.example,\"open\nb.example,2".utf8)),
            ("table in C1:D2", Self.workbook(["Name", "handle", "Code", "Use"], filter: "A1:B2", table: "C1:D2")),
            ("after column C", Self.workbook(["Name", "handle", "", "Cost", "EUR"], filter: "A1:B2")),
            ("column C", Self.workbook(["Note", "handle", "note"], table: "A1:B2")),
            ("JSON", Array(#"[{"handle":"a.example"}]"#.utf8)),
            ("headings", WorkbookTests.workbook(WorkbookTests.rows(["a.example"], ["b.example"]))),
        ]
        for (words, bytes) in files {
            let error = await #expect(throws: TableError.self) { try await Self.copy(bytes) }
            #expect(error?.description.contains(words) == true, "\(words): \(String(describing: error))")
        }
    }

    @Test("a character that its code page writes in another way is refused")
    func twoSpellings() async {
        let bytes: [UInt8] = Array("handle,n\na.example,".utf8) + [0x87, 0x90]
        let error = await #expect(throws: TableError.self) { try await Self.copy(bytes, encoding: "Shift_JIS") }
        #expect(error?.description.contains("would change") == true)
    }
}
