import SeededRandom
import Tables
import TestConditions
import Testing
import Values

@Suite("Lists of users are read in common formats without losing a row")
struct UserListTests {
    private static let clean = "screenName,accountID\nlone_pine,1\nwet_stone,2\n"
    private static let halfCharacter: [UInt8] = [0x3D, 0xD8]

    /// The same two users, as programs save them.
    private static let files: [(String, [UInt8])] = [
        ("Unix", utf8(clean)),
        ("Windows, byte-order mark", utf8("\u{FEFF}" + clean.replacing("\n", with: "\r\n"))),
        ("old Mac", utf8(clean.replacing("\n", with: "\r"))),
        ("semicolons", utf8(clean.replacing(",", with: ";"))),
        ("tabs", utf8(clean.replacing(",", with: "\t"))),
        ("UTF-16 LE", [0xFF, 0xFE] + utf16(clean)),
        ("UTF-16 BE", [0xFE, 0xFF] + swapped(utf16(clean))),
        ("UTF-32 LE", utf32("\u{FEFF}" + clean)),
        (
            "half of a character elsewhere in UTF-16",
            utf16("\u{FEFF}screenName,bio,accountID\nlone_pine,") + halfCharacter + utf16(",1\nwet_stone,,2")
        ),
        ("a named separator", utf8("sep=;\r\n" + clean.replacing(",", with: ";"))),
        ("empty rows and columns", utf8("screenName,accountID,,\nlone_pine,1,,\n,,,\nwet_stone,2,,,,\n,,,\n\n")),
        ("titles above the header", utf8("Users to check,\n\n" + clean)),
        (
            "quoted fields, other order",
            utf8("\"Account ID\",\"Screen Name\"\n\"1\",\"lone_pine\"\n\"2\",\"wet_stone\"")
        ),
        ("other headings", utf8("name,user_id,USERNAME\nLone Pine,1,lone_pine\nWet Stone,2,wet_stone")),
        (
            "another encoding elsewhere",
            utf8("screenName,city,accountID\nlone_pine,") + [0x4B, 0xF6, 0x6C, 0x6E]
                + utf8(",1\nwet_stone,,2")
        ),
        (
            "an export",
            utf8(
                """
                screenName,accountID,state,verdict,conditional,validFrom,clients\r
                lone_pine,1,done,dm,false,2026-01-01T00:00:00.000Z,5 6\r
                wet_stone,2,pending,,false,,\r\n
                """)
        ),
    ]

    @Test(
        "separator, byte-order mark, line ends, headings and spreadsheet artefacts are detected",
        arguments: UserListTests.files)
    func dialects(name: String, file: [UInt8]) throws {
        for size in [1, 2, 3, 7, 1000] {
            let batch = try Self.decode(.csv, file, chunk: size)
            #expect(Self.rows(batch) == ["lone_pine 1", "wet_stone 2"], "\(name) in chunks of \(size)")
            #expect(batch.invalid.isEmpty, "\(name)")
        }
    }

    @Test(
        "a plain list of names needs no header; account ids do",
        arguments: [
            ("alice\nbob\ncarol", ["alice -", "bob -", "carol -"]), ("@alice\n@user\n", ["alice -", "user -"]),
            ("alice\n1\n2\n3\n4\n5\n6", ["alice -", "1 -", "2 -", "3 -", "4 -", "5 -", "6 -"]),
            ("alice,1204\nbob,7", ["alice -", "bob -"]), ("Berlin;@alice\nParis;@bob", ["alice -", "bob -"]),
        ])
    func withoutHeader(text: String, users: [String]) throws {
        let batch = try Self.decode(.csv, Self.utf8(text))
        #expect(Self.rows(batch) == users)
        #expect(batch.rows.first?.line == 1)
    }

    @Test("a file that is not a list of users is refused, and the error names its type")
    func unreadable() {
        let files: [(String, [UInt8])] = [
            ("empty", []), ("empty", Self.utf8("\n \n,,\n")), ("2 \"year\"", Self.utf8("city,year\nParis,2024")),
            ("two columns", Self.utf8("screenName,screenname\na,b")), ("CSV UTF-8", Self.utf16(Self.clean)),
            ("HTML", Self.utf8("<table><tr><td>a</td></tr></table>")),
            ("not text", [0x61, 0, 0, 0x61, 0, 0, 1, 2, 0, 0, 3, 0]),
        ]
        for (reason, file) in files {
            let error = #expect(throws: TableError.self) { try Self.decode(.csv, file) }
            #expect(error?.description.contains(reason) == true, "\(reason): \(String(describing: error))")
        }
    }

    @Test("names and ids are extracted from the surrounding text")
    func fields() throws {
        let names = [
            "@alice", " alice ", "\u{A0}alice\u{200B}", "\"alice\n\"", "https://twitter.com/alice?lang=en",
            "x.com/Alice/",
            "https://mobile.twitter.com/alice/status/1", "http://www.twitter.com/#!/alice", "\u{FF20}alice",
            "=\"alice\"",
            "https://x.com/@alice", "'alice",
        ]
        let rows = names.map { "\($0),7" }.joined(separator: "\n")
        let batch = try Self.decode(.csv, Self.utf8("screenName,accountID\n" + rows))
        #expect(Self.rows(batch) == names.map { _ in "alice 7" })
        let padded = try Self.decode(.csv, Self.utf8("screenName,accountID,city\nalice\0,7,Oslo\nbob,8,Paris"))
        #expect(Self.rows(padded) == ["alice 7", "bob 8"])

        let ids = ["=\"783214\"", "'783214", " 783214 ", "783214.0", "\"=\"\"783214\"\"\""]
        let known = try Self.decode(.csv, Self.utf8("screenName,accountID\n" + ids.map { "a,\($0)\n" }.joined()))
        #expect(Self.rows(known) == ids.map { _ in "a 783214" })
        let none = try Self.decode(.csv, Self.utf8("screenName,accountID\na,\nb,NULL\nc, \nd"))
        #expect(Self.rows(none) == ["a -", "b -", "c -", "d -"])
    }

    @Test("handles and DIDs are read like names and ids, but one row cannot mix platforms")
    func handles() throws {
        let text = """
            handle,did
            @Ann.example, did:plc:Ab
            https://bsky.app/profile/bob.example/post/3k?x=1,
             bsky.app ,
            carol,7
            https://bsky.app/profile/did:plc:ab,
            https://bsky.app/profile/dave,
            https://x.com/erin.example,
            handle.invalid,did:plc:ab
            frank,did:plc:ab
            grace.example,7
            """
        let batch = try Self.decode(.csv, Self.utf8(text))
        #expect(Self.rows(batch) == ["ann.example did:plc:Ab", "bob.example -", "bsky.app -", "carol 7"])
        #expect(batch.invalid.filter { $0.reason == .invalidScreenName }.map(\.line) == [6, 7, 8, 9])
        #expect(batch.invalid.filter { $0.reason == .invalidAccountID }.map(\.line) == [10, 11])
    }

    @Test("a malformed name, and an id that has lost digits, are invalid with the reason")
    func invalidFields() throws {
        let text = """
            screenName;accountID
            no name;1
            https://x.com/home;2
            https://example.org/alice;3
            ;4
            alice;1,13403E+18
            alice;1.13403E+18
            alice;1134030472427835000.0
            alice;12a
            """
        let batch = try Self.decode(.csv, Self.utf8(text))
        #expect(batch.rows.isEmpty)
        #expect(
            batch.invalid.map { "\($0.line) \($0.reason)" } == [
                "2 invalidScreenName", "3 invalidScreenName", "4 invalidScreenName", "5 invalidScreenName",
                "6 roundedAccountID", "7 roundedAccountID", "8 roundedAccountID", "9 invalidAccountID",
            ])
    }

    @Test("a stray quotation mark costs one row at most, at any position")
    func strayQuotes() throws {
        let marks: [(String, Int?)] = [
            (#"6'2" and growing"#, nil), (#"the "real" one"#, nil), (#""the "real" one""#, nil),
            (#"never closed""#, nil),
            (#""never closed"#, 500), (#""closed ""here""""#, nil),
        ]
        for (text, broken) in marks {
            var rows = (1...1000).map { "person_\($0),\($0),likes tea" }
            rows[499] = "person_500,500,\(text)"
            let batch = try Self.decode(.csv, Self.utf8("screenName,accountID,bio\n" + rows.joined(separator: "\n")))
            #expect(batch.rows.count == (broken == nil ? 1000 : 999), "\(text)")
            #expect(batch.invalid.map(\.line) == (broken.map { [$0 + 1] } ?? []), "\(text)")
        }
    }

    @Test(
        "a quotation mark that is closed by accident in a later row loses no row",
        arguments: [1, 2, 300])
    func quotesThatMeet(distance: Int) throws {
        var rows = (1...1000).map { "person_\($0),\($0),likes tea" }
        rows[99] = "person_100,100,\"the real one"
        rows[99 + distance] = "person_\(100 + distance),\(100 + distance),height 6\""
        let batch = try Self.decode(.csv, Self.utf8("screenName,accountID,bio\n" + rows.joined(separator: "\n")))
        #expect(batch.rows.count == 999)
        #expect(batch.invalid.map { "\($0.line) \($0.reason)" } == ["101 unclosedQuote"])
    }

    @Test("quoted text over several lines is one field, and line numbers stay correct")
    func longTexts() throws {
        let text = """
            bio,screenName,accountID
            "Hello, world

            ""quoted"", and more
            bye",alice,1
            short,bob,2
            "two
            lines","carol",3
            x,d d,4
            """
        for size in [1, 5, 1000] {
            let batch = try Self.decode(.csv, Self.utf8(text), chunk: size)
            #expect(Self.rows(batch) == ["alice 1", "bob 2", "carol 3"])
            #expect(batch.rows.map(\.line) == [2, 6, 7])
            #expect(batch.invalid == [InvalidRow(line: 9, value: "d d", reason: .invalidScreenName)])
        }
    }

    @Test("a row with more fields than the header is invalid, because the name is ambiguous")
    func tooManyFields() throws {
        let batch = try Self.decode(.csv, Self.utf8("bio,screenName\ntea, coffee,alice\ntea,bob\nno name here"))
        #expect(Self.rows(batch) == ["bob -"])
        #expect(batch.invalid.map { "\($0.line) \($0.reason)" } == ["2 malformedRow", "4 malformedRow"])
    }

    @Test("NDJSON: each line is validated separately, and other members are ignored")
    func ndjson() throws {
        let lines = [
            #"{"screenName":"Alice","accountID":"9007199254740993"}"#, "", #"{"screenName":"b b"}"#, "{", "[]", "\"x\"",
            #"{"screenName":null}"#, #"{"screenName":"c","accountID":[7]}"#, #"{"accountID":"1"}"#,
            #"{"screenName":"e","screenName":"f"}"#, #" {"screenName":"@g","accountID":null} "#,
            #"{"screenName":"h","state":"done","verdict":null,"clients":["5"]}"#, #"{"user_id":"5","username":"i"}"#,
        ]
        let text = lines.joined(separator: "\r\n")
        for file in [Self.utf8(text), Self.utf8("\u{FEFF}" + text), [0xFF, 0xFE] + Self.utf16(text)] {
            for size in [1, 5, 1000] {
                let batch = try Self.decode(.ndjson, file, chunk: size)
                #expect(Self.rows(batch) == ["alice 9007199254740993", "g -", "h -", "i 5"])
                #expect(batch.rows.map(\.line) == [1, 11, 12, 13])
                #expect(batch.invalid.map(\.line) == [3, 4, 5, 6, 7, 8, 9, 10])
                #expect(batch.invalid.first == InvalidRow(line: 3, value: "b b", reason: .invalidScreenName))
                #expect(Set(batch.invalid.dropFirst().map(\.reason)) == [.malformedRow])
            }
        }
    }

    @Test("NDJSON: ids and names that a program wrote as numbers are read by their digits, as in a CSV")
    func numbers() throws {
        let lines = [
            #"{"screenName":"alice","accountID":783214}"#, #"{"screenName":"bob","accountID":1134030472427835393}"#,
            #"{"screenName":"carol","accountID":783214.0}"#, #"{"screenName":12345,"accountID":null}"#,
            #"{"screenName":"dave","accountID":1.13403047242784e+18}"#, #"{"screenName":"erin","accountID":true}"#,
            #"{"screenName":-5}"#,
        ]
        let batch = try Self.decode(.ndjson, Self.utf8(lines.joined(separator: "\n")))
        #expect(Self.rows(batch) == ["alice 783214", "bob 1134030472427835393", "carol 783214", "12345 -"])
        #expect(
            batch.invalid.map { "\($0.line) \($0.reason)" } == [
                "5 roundedAccountID", "6 malformedRow", "7 invalidScreenName",
            ])
    }

    @Test("a line beyond the limit is one invalid row, and reading goes on after it")
    func longLines() throws {
        let long = String(repeating: "x", count: TableLimits.lineBytes * 3)
        for size in [1000, 1_000_000] {
            let ndjson = try Self.decode(
                .ndjson, Self.utf8("{\"screenName\":\"a\"}\n\(long)\n{\"screenName\":\"b\"}"), chunk: size)
            #expect(ndjson.rows.map(\.line) == [1, 3])
            #expect(ndjson.invalid.map(\.reason) == [.lineTooLong])
            #expect(ndjson.invalid.first?.value.count == 64)
            let csv = try Self.decode(.csv, Self.utf8("screenName\na\n\(long)\nb\n\"c\n\(long)\nd"), chunk: size)
            #expect(csv.rows.map(\.line) == [2, 4, 7])
            #expect(
                csv.invalid.map { "\($0.line) \($0.reason)" } == ["3 lineTooLong", "5 unclosedQuote", "6 lineTooLong"])
        }
    }

    @Test(
        "random lists read the same in any chunks; no line gives two rows, and no unquoted name is lost",
        .longComputation
    )
    func noise() throws {
        let seed: UInt64 = 11
        var random = SplitMix64(seed: seed)
        let alphabet = Array("ab,;\"\r\n{}:\u{FEFF} _9\\@=".utf8)
        for _ in 0..<300 {
            let noise = (0..<300).map { _ in alphabet[Int.random(in: alphabet.indices, using: &random)] }
            let text = Self.utf8("bio,screenName\n") + noise + Self.utf8("\n\nx,last\n")
            for format in [Format.csv, .ndjson] {
                let batch = try Self.decode(format, text, chunk: 1_000_000)
                let lines = batch.rows.map(\.line) + batch.invalid.map(\.line)
                #expect(Set(lines).count == lines.count, "seed \(seed)")
                let size = Int.random(in: 1...50, using: &random)
                #expect(try Self.decode(format, text, chunk: size) == batch, "seed \(seed), pieces of \(size)")
                if format == .csv { #expect(batch.rows.last?.user.screenName.folded == "last", "seed \(seed)") }
            }
        }
    }

    private enum Format { case csv, ndjson }

    private struct ImportBatch: Equatable {
        struct Row: Equatable {
            var line: Int
            var user: NamedAccount
        }

        var rows: [Row] = []
        var invalid: [InvalidRow] = []
    }

    private static func decode(_ format: Format, _ bytes: [UInt8], chunk: Int = 1000) throws -> ImportBatch {
        var options = ReadingOptions(purpose: .users, scratchFolder: "")
        options.isNDJSON = format == .ndjson
        var table = try TextTable(options)
        var all: [TableRow] = []
        for start in stride(from: 0, to: bytes.count, by: chunk) {
            try table.push(bytes[start...].prefix(chunk))
            while let rows = try table.nextRows() { all += rows }
        }
        try table.end()
        while let rows = try table.nextRows() { all += rows }
        return ImportBatch(
            rows: all.compactMap { row in row.user.map { .init(line: row.line, user: $0) } },
            invalid: all.compactMap(\.invalid))
    }

    private static func rows(_ batch: ImportBatch) -> [String] {
        batch.rows.map { "\($0.user.screenName) \($0.user.accountID?.text ?? "-")" }
    }

    private static func utf8(_ text: String) -> [UInt8] { Array(text.utf8) }
    private static func utf16(_ text: String) -> [UInt8] { text.utf16.flatMap { [UInt8($0 & 0xFF), UInt8($0 >> 8)] } }
    private static func utf32(_ text: String) -> [UInt8] {
        text.unicodeScalars.flatMap { scalar in withUnsafeBytes(of: scalar.value.littleEndian) { [UInt8]($0) } }
    }
    private static func swapped(_ bytes: [UInt8]) -> [UInt8] {
        stride(from: 0, to: bytes.count, by: 2).flatMap { [bytes[$0 + 1], bytes[$0]] }
    }
}
