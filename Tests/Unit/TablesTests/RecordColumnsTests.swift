import Tables
import Testing
import Values

@Suite("What an organiser has recorded counts in any list")
struct RecordColumnsTests {
    private static func marks(_ text: String) async throws -> [Bool] {
        try await Table(text).rows.map { $0.lasting.marks.contains(.doNotContact) }
    }

    private static func withReach(_ cells: String) -> String {
        "handle,accountID,currentName,verdict,canWrite,why,via,followsYou,youFollow,checkedAt,flags\n"
            + "a.example,did:plc:a,a.example,dm,\(cells),me.example,no,no,2020-01-01T00:00:00Z,"
    }

    @Test(
        "what she has typed over why or canWrite stays, and may be a refusal",
        arguments: [
            ("yes,open", []), ("no,closed", []), ("yes,asked to stop", ["asked", "to", "stop"]),
            ("no,open", ["canWrite=no"]),
        ] as [(String, [String])])
    func typedOver(cells: String, words: [String]) async throws {
        let row = try #require(try await Table(Self.withReach(cells)).rows.first)
        #expect(row.unknownFlag == words.first)
        let untouched = (1...10).map {
            "\nb\($0).example,did:plc:b\($0),b\($0).example,dm,yes,open,me.example,no,no,2020-01-01T00:00:00Z,"
        }
        let rows = try await Table(Self.withReach(cells) + untouched.joined()).rows
        #expect(rows.first?.lasting.words == words && rows.compactMap(\.unknownFlag) == Array(words.prefix(1)))
    }

    @Test(
        "a column doNotContact is the mark, by the rule for cells of contactedAt",
        arguments: [
            "doNotContact", "Do Not Contact", "DO-NOT-CONTACT", "do_not_contact", "dmcheck_doNotContact",
            "Do not contact?", "Don’t contact (GDPR)",
        ])
    func column(heading: String) async throws {
        let cells = [
            "TRUE", "x", "2026-01-02", "asked twice", "", "No", "FALSE", "FALSCH", "0", "-", "NA", "N", "nein",
        ]
        let rows = cells.enumerated().map { "a\($0).example,\($1)\n" }.joined()
        #expect(try await Self.marks("handle,\(heading)\n\(rows)") == cells.indices.map { $0 < 4 })
    }

    @Test(
        "so is that word in why",
        arguments: [
            "handle,why\na.example,Do not contact",
            "handle,accountID,verdict,canWrite,why,flags\na.example,did:plc:a,dm,no,doNotContact,",
            withReach("doNotContact,open"),
        ])
    func reason(text: String) async throws {
        #expect(try await Self.marks(text) == [true])
    }

    @Test("an export of refusals marks everybody in it, also a row that was added", arguments: ["", ",doNotContact"])
    func export(heading: String) async throws {
        let row = "a.example,did:plc:a,2026-01-01T00:00:00.000Z" + (heading.isEmpty ? "" : ",true")
        #expect(try await Self.marks("account,accountID,markedAt\(heading)\n\(row)\nb.example") == [true, true])
    }

    @Test("in a longer table, markedAt marks only the rows that have it, and only beside accountID")
    func mergedExport() async throws {
        let rows = "a.example,did:plc:a,2026-01-01,Rome\nb.example,did:plc:b,,Oslo"
        #expect(try await Self.marks("account,accountID,markedAt,city\n\(rows)") == [true, false])
        #expect(try await Self.marks("account,did,markedAt,city\n\(rows)") == [false, false])
    }

    @Test(
        "other text over a verdict or canWrite stays among the flags",
        arguments: [
            ("refused,yes", ["refused"], false), ("dm,stop", ["stop"], false), ("doNotContact,yes", [], true),
            ("non_dm,yes", [], false),
        ] as [(String, [String], Bool)])
    func typedOverAnswer(cells: String, words: [String], isMarked: Bool) async throws {
        let rows = (0...10).map { "\nb\($0).example,did:plc:b\($0),\($0 == 0 ? cells : "dm,yes"),open,," }
        let table = try await Table("handle,accountID,verdict,canWrite,why,checkedAt,flags" + rows.joined())
        let row = try #require(table.rows.first)
        #expect(row.lasting.words == words && row.unknownFlag == words.first)
        #expect(row.lasting.marks.contains(.doNotContact) == isMarked)
    }

    @Test(
        "a refusal that would mark nobody is an error",
        arguments: [
            ("Do not contact", "", true), ("Opted out", "", true), ("Budget", "", false),
            ("Budget", "a.example (old),x", true), ("Budget", "a.example (old),no", false), ("Budget", "N/A,x", false),
            ("Budget", "handle,doNotContact", false),
        ])
    func lostRefusal(otherSheet: String, row: String, isRefused: Bool) async throws {
        let table = try await Table("handle,doNotContact\na.example,\nb.example,x\n\(row)")
        var layout: TableLayout = table.layout
        layout.notes.otherSheets = [otherSheet]
        let outcome: Void? = try? RecordColumns.requireEveryRefusal(in: table.rows, of: layout)
        #expect((outcome == nil) == isRefused)
    }

    @Test("contacted counts like contactedAt, and a date wins over a tick")
    func contacts() async throws {
        let table = try await Table(
            "handle,Contacted,Contacted At,note\na.example,yes,2026-01-02,\nb.example,x,NA,\nc.example,no,,later")
        let records = RecordColumns(of: table.layout)
        #expect(table.rows.map(records.contact) == [.yes(at: Timestamp("2026-01-02T00:00:00Z")), .yes(at: nil), .no])
        #expect(records.all == [1, 2, 3])
    }

    @Test(
        "an unknown word in flags is reported, unless its row is marked",
        arguments: [
            ("flags", "renamed refused", "refused"), ("flags", "doNotContact vip", nil), ("flags", "NA", nil),
            ("Flags", "stop", "stop"), ("feature_flags", "beta", nil), ("Refused", "x", "Refused"),
            ("Opted out?", "no", nil),
        ] as [(String, String, String?)])
    func unknownWord(heading: String, cell: String, word: String?) async throws {
        #expect(try await Table("handle,\(heading)\na.example,\(cell)").rows.first?.unknownFlag == word)
    }

    @Test("an id is unproven if it is the owner's and its column was not named, or was doubted before")
    func unprovenIDs() async throws {
        let own = Array("handle,did\na.example,did:plc:a\nb.example,".utf8)
        #expect(try await Table(own).rows.map(\.hasUnprovenID) == [true, false])
        #expect(try await Table(own, .dataset, ReadingChoices(idColumn: "did")).rows.first?.hasUnprovenID == false)
        let answers = """
            handle,accountID,currentName,verdict,flags
            a.example,did:plc:a,c.example,dm,renamed
            b.example,did:plc:b,d.example,dm,doubtful renamed
            """
        #expect(try await Table(answers).rows.map(\.hasUnprovenID) == [false, true])
        let onX = Array("Twitter,accountID,currentName,verdict,flags\nann_1,783214,bo_1,dm,doubtful renamed".utf8)
        #expect(try await Table(onX).rows.first?.isDoubtful == true)
        #expect(try await Table(onX, .dataset, ReadingChoices(idColumn: "none")).rows.first?.isDoubtful == false)
    }

    @Test(
        "ids are doubted if most lead to other names, or none leads to its own",
        arguments: [
            (0, 2, 0, true), (2, 3, 0, true), (0, 0, 9, true), (0, 1, 0, false), (2, 2, 0, false), (3, 1, 9, false),
        ])
    func doubt(same: Int, other: Int, nobody: Int, isRaised: Bool) {
        var doubt = IDDoubt()
        doubt.count(.sameName, times: same)
        doubt.count(.otherName, times: other)
        doubt.count(.nobody, times: nobody)
        #expect(doubt.isRaised == isRaised)
    }
}
