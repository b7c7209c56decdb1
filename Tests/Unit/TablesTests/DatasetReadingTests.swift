import Packing
import Tables
import Testing
import Values

@Suite("A dataset keeps every row and every cell")
struct DatasetReadingTests {
    @Test("invalid rows stay, and extra cells get headings")
    func rows() async throws {
        let table = try await Table(
            "My list\n\nName,handle\nAnn,old_gate,x\nBob\n,\nName,handle\nSmith, Jo,wet_stone\n2,Sum")
        #expect(table.layout.headings == ["Name", "handle", "column3"] && table.layout.accountColumn == 1)
        #expect(table.accounts == "old_gate - - - -")
        #expect(table.rows.map(\.line) == [4, 5, 7, 8, 9])
        #expect(table.texts.first == ["Ann", "old_gate", "x"])
    }

    @Test("without a header, the chosen column is called account")
    func headless() async throws {
        #expect(try await Table("1,@old_gate,Oslo").layout.headings == ["column1", "account", "column3"])
    }

    @Test("an id that cannot be used is ignored")
    func ids() async throws {
        let text = "handle,user_id\na,1.13403E+18\nb,1134030472427835000\nc,did:plc:a\nd,1134030472427835393"
        #expect(try await Table(text).accounts == "a b c d:1134030472427835393")
    }

    @Test(
        "a row with an id and no name goes by the id, but not in a list of users",
        arguments: [
            ("handle,user_id\nold_gate,783214\n,6253282", "6253282"),
            ("handle,user_id\nold_gate,783214\nNA,6253282", "6253282"),
            ("handle,did\na.example,did:plc:a\n ,did:plc:b", "did:plc:b"),
            ("did,handle\ndid:plc:a,a.example\ndid:plc:b", "did:plc:b"),
            (#"[{"handle":"a.example","did":"did:plc:a"},{"handle":null,"did":"did:plc:b"}]"#, "did:plc:b"),
            (#"[{"user_id":"783214","handle":"old_gate"},{"user_id":"6253282"}]"#, "6253282"),
        ])
    func withoutName(text: String, id: String) async throws {
        let table = try await Table(text)
        #expect(table.rows.count == 2 && table.accounts.hasSuffix(" id:\(id):\(id)"))
        #expect(try await Table(text, .users).accounts.hasSuffix(" -"))
    }

    @Test(
        "an id does not replace a name if it is not believable, or if the name is wrong",
        arguments: [
            "handle,user_id\nold_gate,1\n,2", "handle,user_id\na.example,5012\n,7344",
            "handle,user_id\nold_gate,783214\n,1134030472427835000", "handle,user_id\nold_gate,783214\n,1.13403E+18",
            "handle,id\nold_gate,783214\n,6253282", "user_id,handle\n783214,old_gate\n12",
            "handle,user_id\nold_gate,783214\nnot a name,6253282", "handle,user_id\nold_gate,783214\n,6253282,x",
        ])
    func withoutNameOrID(text: String) async throws {
        #expect(try await Table(text).accounts.hasSuffix(" -"))
    }

    @Test("cells keep their line ends and blanks, and Windows-1252 is decoded")
    func cells() async throws {
        let bytes = Array("handle,bio\r\na,\"x\r\ny\rz\"\r\nb, \"Red\" Smith\r\nc,K".utf8) + [0xF6, 0x80]
        let table = try await Table(bytes, .dataset, ReadingChoices(encoding: "Windows-1252"))
        #expect(table.texts.map(\.last) == ["x\r\ny\rz", " \"Red\" Smith", "Kö€"])
    }

    @Test("JSON in a file may have what programs and people write, and nested values become strict")
    func lenientJSON() async throws {
        let nested: String = "{ \"k\\u00e9\": [NaN, -Infinity, 1.50,], \"k\\u00e9\": \"a\tb\", }"
        let table = try await Table(#"{"handle":"a","n":NaN,"i":-Infinity,"t":"\ud83d\u0041\ud83d","o":\#(nested),}"#)
        let strict: String = #"{"k\u00e9":[null,null,1.50],"k\u00e9":"a\tb"}"#
        #expect(table.texts == [["a", "", "-Infinity", "\u{FFFD}A\u{FFFD}", strict]])
    }

    @Test("JSON keeps its types, and a new key is a new column")
    func json() async throws {
        let table = try await Table(
            #"{"handle":"a","n":1.50,"x":null}"# + "\n{oops\n"
                + #"{"t":[1, {"b": NaN}],"handle":"b","n":"\ud83d\ude00\ud83d"}"#)
        #expect(table.layout.headings == ["handle", "n", "x", "t"])
        #expect(
            table.rows.map(\.cells) == [
                [Cell("a"), Cell("1.50", kind: .number), Cell("", kind: .json)], [Cell("{oops")],
                [Cell("b"), Cell("😀\u{FFFD}"), Cell(""), Cell(#"[1,{"b":null}]"#, kind: .json)],
            ])
    }

    @Test("an earlier answer table gives its ids and verdicts, and keeps only the owner's columns")
    func earlier() async throws {
        let table = try await Table(
            """
            name,followers,verdict,accountID,currentName,dmcheck_verdict,checkedAt,changedAt,previousVerdict,flags,note
            a.example,12,mine,did:plc:a,b.bsky.social,dm,2026-01-02,2026-01-01,non_dm,renamed,later
            """)
        #expect(table.layout.headings == ["name", "followers", "verdict", "note"])
        #expect(table.texts == [["a.example", "12", "mine", "later"]])
        #expect(table.accounts == "a.example:did:plc:a")
        var earlier = EarlierAnswer(
            verdict: "dm", checkedAt: "2026-01-02T00:00:00.000Z", changedAt: "2026-01-01T00:00:00.000Z",
            previousVerdict: "non_dm")
        (earlier.currentName, earlier.flags) = ("b.bsky.social", "renamed")
        #expect(table.rows.first?.earlier == earlier)
    }

    @Test("an answer table's ids are not given to accounts that it may not be about")
    func earlierOfOthers() async throws {
        let added = "accountID,currentName,verdict,checkedAt,changedAt,previousVerdict,flags"
        let two = "handle,assistant,\(added)\na.bsky.social,b.bsky.social,did:plc:a,,dm,,,,"
        #expect(try await Table(two, column: "assistant").accounts == "b.bsky.social")
        let domain = try await Table("handle,assistant,\(added)\na.bsky.social,b.example,did:plc:b,,dm,,,,")
        #expect(domain.accounts == "a.bsky.social" && domain.rows.first?.earlier?.onlyForID == "did:plc:b")
        let label = "Profile,\(added)\nAlice,did:plc:a,,dm,,,,\n@b.example,did:plc:b,,dm,,,,"
        #expect(try await Table(label, column: "1").accounts == "- b.example:did:plc:b")
    }

    @Test(
        "the owner's columns stay, wherever the added ones are moved",
        arguments: [
            ("flags,handle,followers,accountID,currentName,verdict,checkedAt,changedAt,previousVerdict", "followers"),
            ("flags,handle,changedAt,accountID,currentName,followings,checkedAt", "changedAt"),
            ("verdict,handle,n,accountID,currentName,followings,checkedAt,changedAt,previousVerdict,flags", "n"),
        ])
    func earlierMoved(header: String, own: String) async throws {
        #expect(try await Table(header + "\n,a.example,5").layout.headings == ["handle", own])
    }

    @Test("the lines of an address are no accounts on X")
    func address() async throws {
        #expect(try await Table("handle,name,address\nann_x,Ann,\"Flat 2\nLeeds,Yorkshire,UK\"").accounts == "ann_x")
    }

    @Test("a column of user names does not win over a column of Bluesky handles")
    func userNames() async throws {
        let error = await #expect(throws: TableError.self) { try await Table("username,Bluesky\njdoe,@j.bsky.social") }
        #expect(error?.description.contains("two columns") == true)
    }

    @Test("rows come in batches, in order")
    func batches() async throws {
        let table = try await Table("handle\n" + (1...4500).map { "a\($0)\n" }.joined())
        #expect(table.batches.map(\.count) == [2000, 2000, 500])
        #expect(table.rows.map(\.line) == Array(2...4501))
    }

    @Test("a file past a limit is refused as too large", arguments: 0..<5)
    func limits(index: Int) async {
        let cell = String(repeating: "x ", count: 50_000)
        let texts = [
            "handle,bio\na,\(cell)\(cell)", "handle,a,b\na,\(cell),\(cell)", "handle,\(cell)\na,b",
            "handle,bio\na,\"" + String(repeating: "\(cell)\n", count: 5) + "\"",
            "handle" + String(repeating: ",a", count: TableLimits.columns),
        ]
        let error = await #expect(throws: TableError.self) { try await Table(texts[index]) }
        #expect(error?.isTooLarge == true)
    }

    @Test("gzip may have several members; a file that is cut off or a bomb gives no row")
    func gzip() async throws {
        let file = Packing.gzip(Array("handle\nold_gate\n".utf8)) + Packing.gzip(Array("wet_stone".utf8))
        #expect(try await Table(file).accounts == "old_gate wet_stone")
        let cut = await #expect(throws: TableError.self) { try await Table(Array(file.dropLast(3))) }
        #expect(cut?.description.contains("cut off") == true)
        let member = Packing.gzip([UInt8](repeating: 10, count: 1 << 20))
        let bomb = await #expect(throws: TableError.self) {
            try await Table(file + repeatElement(member, count: 100).joined())
        }
        #expect(bomb?.isTooLarge == true)
    }
}
