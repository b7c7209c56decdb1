import Tables
import Testing

@Suite("A text is read in its code page, or refused")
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
        (
            "Windows-1254", "Ayşe Yılmaz Erdoğan Çağlar",
            "4179fe652059fd6c6d617a204572646ff0616e20c761f06c6172"
        ),
        (
            "Windows-1250", "Kovač Kočevar Potočnik Zupančič",
            "4b6f7661e8204b6fe86576617220506f746fe86e696b205a7570616ee869e8"
        ),
        (
            "Windows-1252", "Müller 50 m² Miloš Žižek Hélène Nº 5",
            "4dfc6c6c6572203530206db2204d696c6f9a208e699e656b2048e96ce86e65204eba2035"
        ),
        ("Big5", "台北市 新竹市 台中市 高雄市", "a578a55fa5ab20b773a6cba5ab20a578a4a4a5ab20b0aab6afa5ab"),
        ("Macintosh", "Zürich Genève Besançon Málaga", "5a9f726963682047656e8f766520426573616e8d6f6e204d876c616761"),
    ]

    static func bytes(_ hex: String) -> [UInt8] {
        stride(from: 0, to: hex.count, by: 2).compactMap { UInt8(hex.dropFirst($0).prefix(2), radix: 16) }
    }

    @Test("the code page is detected, also after many rows of ASCII", arguments: samples, [0, 5000])
    func detected(sample: (page: String, text: String, hex: String), rows: Int) async throws {
        let start = "Name;Bluesky\r\n" + String(repeating: "Ann;a.example\r\n", count: rows)
        let table = try await Table(Array(start.utf8) + Self.bytes(sample.hex) + Array(";b.example\r\n".utf8))
        #expect(table.texts.last == [sample.text, "b.example"] && table.layout.notes.encoding == sample.page)
    }

    /// Köln, España and Almería in Mac Roman, and 台北 in Big5.
    @Test(
        "a word that Windows-1252 would garble is refused with its likely code page",
        arguments: [
            ("4b9a6c6e", "Macintosh"), ("457370619661", "Macintosh"), ("416c6d65729261", "Macintosh"),
            ("a578a55f", "Big5"),
        ])
    func garbled(hex: String, page: String) async throws {
        let file = Array("City;Bluesky\n".utf8) + Self.bytes(hex) + Array(";a.example".utf8)
        let error = await #expect(throws: TableError.self) { try await Table(file) }
        #expect(error?.description.hasSuffix("--encoding \(page)") == true)
    }

    /// Raúl, Óscar and Österreich in Mac Roman, and Köln and José in Windows-1252.
    @Test(
        "a word that fits Mac Roman as well as Windows-1252 is shown in both",
        arguments: [
            ("52619c6c", #""Raœl" should be "Raúl""#), ("ee73636172", #""îscar" should be "Óscar""#),
            ("85737465727265696368", #""…sterreich" should be "Österreich""#), ("4bf66c6e", nil), ("4a6f73e9", nil),
        ])
    func ambiguous(hex: String, readings: String?) async throws {
        let table = try await Table(Array("Name;Bluesky\nTo ".utf8) + Self.bytes(hex) + Array(";a.example".utf8))
        let hint: String? = readings.map { "the text is read as Windows-1252; if \($0), give --encoding Macintosh" }
        #expect(table.layout.notes.hints.first == hint)
    }

    @Test("too little text is refused with the option, which then decides")
    func unsure() async throws {
        let file = Array("Name;Bluesky\n".utf8) + Self.bytes("a3f3649f") + Array(";a.example".utf8)
        for name in [nil, "klingon", "UTF-8", "ascii//IGNORE"] {
            let error = await #expect(throws: TableError.self) {
                try await Table(file, .dataset, ReadingChoices(encoding: name))
            }
            #expect(error?.description.contains("--encoding") == true)
        }
        #expect(try await Table(file, .dataset, ReadingChoices(encoding: "cp1250")).texts == [["Łódź", "a.example"]])
        #expect(try await Table(file, .users).accounts == "a.example")
    }
}
