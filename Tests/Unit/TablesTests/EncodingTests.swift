import Tables
import Testing

@Suite("A text is read by its byte-order mark, in the chosen encoding or as UTF-8, or it is refused")
struct EncodingTests {
    /// The code page, a text, and its bytes there.
    static let samples: [(String, String, String)] = [
        (
            "Windows-1252", "Bäckerei Süß",
            "42e4636b657265692053fcdf"
        ),
        (
            "Windows-1252", "Besançon",
            "426573616ee76f6e"
        ),
        (
            "Windows-1251", "Старые ворота",
            "d1f2e0f0fbe520e2eef0eef2e0"
        ),
        (
            "CP932", "古い門の新聞ソ表",
            "8cc382a296e582cc905695b7835c955c"
        ),
        (
            "Windows-1250", "Łódź Wschód Paweł Wiśniewski Gdańsk Dąbrowski Michał",
            "a3f3649f2057736368f3642050617765b32057699c6e696577736b6920476461f1736b2044b962726f77736b69204d69636861b3"
        ),
        ("Big5", "台北市 新竹市 台中市 高雄市", "a578a55fa5ab20b773a6cba5ab20a578a4a4a5ab20b0aab6afa5ab"),
        ("Macintosh", "Zürich Genève Besançon Málaga", "5a9f726963682047656e8f766520426573616e8d6f6e204d876c616761"),
    ]

    static func bytes(_ hex: String) -> [UInt8] {
        stride(from: 0, to: hex.count, by: 2).compactMap { UInt8(hex.dropFirst($0).prefix(2), radix: 16) }
    }

    private static func refusal(of file: [UInt8], encoding: String? = nil) async -> String {
        let error = await #expect(throws: TableError.self) {
            try await Table(file, .dataset, ReadingChoices(encoding: encoding))
        }
        return error?.description ?? ""
    }

    @Test("a code page is refused with its line, and read with the option", arguments: samples, [0, 5000])
    func codePage(sample: (page: String, text: String, hex: String), rows: Int) async throws {
        let start = "Name;Bluesky\r\n" + String(repeating: "Ann;a.example\r\n", count: rows)
        let file: [UInt8] = Array(start.utf8) + Self.bytes(sample.hex) + Array(";b.example\r\n".utf8)
        let said: String = await Self.refusal(of: file)
        #expect(said.hasPrefix("line \(rows + 2) is not valid UTF-8") && said.hasSuffix("--encoding Windows-1252"))
        #expect(said.contains("\"CSV UTF-8\" or .xlsx"))
        let table = try await Table(file, .dataset, ReadingChoices(encoding: sample.page))
        #expect(table.texts.last == [sample.text, "b.example"] && table.layout.notes.encoding == sample.page)
        #expect(try await Table(file, .users).accounts.hasSuffix("b.example"))
    }

    @Test("every kind of line end counts once, and a last letter is not dropped", arguments: ["\n", "\r\n", "\r"])
    func lines(end: String) async {
        let text: String = ["handle,name", "a.example,\"Zoë", "B\"", "", "b.example,Jos"].joined(separator: end)
        #expect(await Self.refusal(of: Array(text.utf8) + Self.bytes("e9")).hasPrefix("line 5 "))
    }

    @Test("what only looks like UTF-8 is refused", arguments: ["c0af", "eda080", "f4908080", "f888808080"])
    func lookalike(hex: String) async {
        #expect(await Self.refusal(of: Array("handle,n\na.example,".utf8) + Self.bytes(hex)).hasPrefix("line 2 "))
    }

    @Test("a byte-order mark overrules the option, which is then not advised")
    func mark() async throws {
        let file: [UInt8] = Array("\u{FEFF}handle,name\na.example,Zoë".utf8)
        let table = try await Table(file, .dataset, ReadingChoices(encoding: "Windows-1252"))
        #expect(table.texts == [["a.example", "Zoë"]])
        let said: String = await Self.refusal(of: file + Self.bytes("ff"))
        #expect(said.hasPrefix("line 2 is not valid UTF-8") && !said.contains("--encoding"))
    }

    @Test("UTF-16 needs its mark or the option, and whole characters")
    func wide() async throws {
        let file: [UInt8] = "handle,name\na.example,Ann".utf8.flatMap { [$0, 0] }
        #expect(await Self.refusal(of: file).hasSuffix("--encoding UTF-16LE"))
        #expect(try await Table(file, .dataset, ReadingChoices(encoding: "UTF-16LE")).texts == [["a.example", "Ann"]])
        let damaged: [UInt8] = Self.bytes("fffe") + file + Self.bytes("3dd80a00")
        #expect(await Self.refusal(of: damaged).hasPrefix("line 2 is not valid UTF-16LE"))
    }

    @Test(
        "an encoding that does not exist or does not fit is refused",
        arguments: ["klingon", "UTF-8", "ascii//IGNORE", "Windows-1252"])
    func wrongChoice(name: String) async {
        let file: [UInt8] = Array("Name;Bluesky\n".utf8) + Self.bytes("8d") + Array(";a.example".utf8)
        #expect(await Self.refusal(of: file, encoding: name).contains("--encoding"))
    }

    @Test("in a list of users, a name with an invalid byte is an invalid row, and not another name")
    func damagedName() async throws {
        let file: [UInt8] = Array("screenName\nann\nbob\nj".utf8) + Self.bytes("f6") + Array("rg\njos".utf8)
        #expect(try await Table(file + Self.bytes("e9"), .users).accounts == "ann bob - -")
    }
}
