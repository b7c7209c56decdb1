import Tables
import Testing
import Values

@Suite("An answer table is recognised, whatever its owner has done to it")
struct EarlierAnswerTests {
    /// A header, a row, and the headings that are the owner's.
    private static let tables: [(String, String, String)] = [
        ("handle,verdict,checkedAt,flags", "dm,,", "handle"),
        ("handle,Can Write,ACCOUNTID, Checked At", "Yes,did:plc:a,", "handle"),
        ("handle,accountID,canWrite,why,followsYou,youFollow,flags", "did:plc:a,no,closed,no,no,", "handle"),
        ("handle,verdict,flags", "dm,", "handle,verdict,flags"),
        ("handle,Verdict,Followers,Flags", "guilty,12,red", "handle,Verdict,Followers,Flags"),
        ("handle,accountID,verdict,why,via,canWrite,flags", "did:plc:a,dm,we met,phone,yes,", "handle,why,via"),
        ("handle,accountID,verdict,canWrite,checkedAt", "did:plc:a,dm,ask first,", "handle,canWrite"),
        ("handle,Follows you,why,accountID,verdict,flags", "yes,,did:plc:a,dm,", "handle,Follows you,why"),
        ("handle,Account ID,currentName,verdict,flags", "C-17,a.example,dm,", "handle,Account ID"),
        ("handle,joinedAt,accountID,verdict,flags", "2020-01-01,did:plc:a,dm,", "handle,joinedAt"),
        ("handle,LEFTAT,accountID,verdict,flags", "2020-01-01 10:00:00.123,did:plc:a,dm,", "handle"),
        ("handle,accountID,verdict,followers,checkedAt,flags,bio", "did:plc:a,dm,3,,,mine", "handle,bio"),
        ("handle,accountID,verdict,flags,followers,checkedAt", "did:plc:a,dm,,3,", "handle,followers"),
        ("Bluesky,BLUESKY_VERDICT,bluesky_accountID,Bluesky_flags", "dm,did:plc:a,", "Bluesky"),
        ("accountID,verdict,checkedAt,flags", "dm,,", "accountID"),
    ]

    @Test("a column is dmcheck's by its heading and its cells, and in doubt the owner's", arguments: tables)
    func columns(header: String, row: String, own: String) async throws {
        let account = header.hasPrefix("accountID") ? "did:plc:a" : "a.example"
        #expect(try await Table("\(header)\n\(account),\(row)").layout.headings.joined(separator: ",") == own)
    }

    @Test("totals and a few odd cells do not make a column the owner's")
    func nearlyAll() async throws {
        let rows = (1...10).map { "a\($0).example,a\($0).example,\($0 == 1 ? "?" : "dm"),yes\n" }.joined()
        #expect(
            try await Table("handle,currentName,verdict,canWrite\n\(rows)Total,10,9,10").layout.headings == ["handle"])
    }

    @Test("if the column of accounts is deleted, --column can name that of the present names")
    func deletedColumn() async throws {
        let text = "bio,accountID,currentName,verdict,checkedAt,flags\nHello there,1134030472427835393.0,ann,dm,,"
        #expect(try await Table(text, column: "currentName").accounts == "ann:1134030472427835393")
    }

    @Test("the answers show which column was checked")
    func renamedColumn() async throws {
        let text = "Who,Team,currentName,verdict,flags\nann,red,ann,dm,\nbob,blue,bob,dm,"
        #expect(try await Table(text).accounts == "ann bob")
    }

    @Test("without its flag renamed, a row stays with its id", arguments: [("", ""), (",flags", ",doNotContact")])
    func lostFlags(heading: String, cell: String) async throws {
        let text = "handle,accountID,currentName,verdict\(heading)\nold.example,did:plc:a,new.example,dm\(cell)"
        #expect(try await Table(text).accounts == "old.example:did:plc:a")
    }

    @Test(
        "the mark counts in any spelling, and other words stay",
        arguments: [
            ("renamed,DoNotContact", true, []), ("vip; donotcontact!", true, ["vip"]), ("NA", false, []),
            ("Do not contact", true, ["Do", "not", "contact"]),
            ("New doNotContactYet", false, ["New", "doNotContactYet"]),
        ] as [(String, Bool, [String])])
    func flags(cell: String, isMarked: Bool, words: [String]) async throws {
        let row = try #require(try await Table("handle,accountID,verdict,flags\na.example,,dm,\"\(cell)\"").rows.first)
        #expect(row.earlier?.knownFlags.contains(.doNotContact) == isMarked)
        #expect(row.lasting.marks.contains(.doNotContact) == isMarked)
        #expect(row.lasting.words == words)
    }

    @Test(
        "dates are read as spreadsheets and pandas write them",
        arguments: [
            "2026-01-25 15:04:00", "2026-01-25T15:04:00", "2026-01-25 15:04:00.000000+00:00",
            "2026-01-25 16:04:00+0100",
            "2026-01-25 15:04:00 UTC", "2026/01/25 15:04", "25.01.2026 15:04", "25/01/2026 15:04", "1/25/26 3:04 PM",
            "25-Jan-2026 15:04", "Jan 25, 2026, 3:04:00 PM", "46047.627777777778", "1769353440000",
        ])
    func dates(cell: String) {
        #expect(CellDate(cell).time?.text == "2026-01-25T15:04:00.000Z")
    }

    @Test("a date is never guessed")
    func unclearDates() {
        #expect(CellDate("01/02/2026 10:00") == .ambiguous)
        #expect(CellDate("26-11-30") == .ambiguous)
        #expect(CellDate("02/02/2026").time?.text == "2026-02-02T00:00:00.000Z")
        for cell in ["", "12", "04:00.0", "########", "2026-02-30", "last week", "2026-01-25 25:00"] {
            #expect(CellDate(cell) == .unreadable, "\(cell)")
        }
    }

    @Test(
        "a rounded id fits the ids that round to it",
        arguments: [
            ("1.13403E+18", false), ("1,13403E+18", false), ("1134030000000000000", false),
            ("1.13403047242784E+018", true),
            ("1134030472427830000", true), ("1.1340304724278354e+18", true), ("1134030472427835392.0", true),
        ])
    func rounded(cell: String, isNearlyExact: Bool) throws {
        let id = try #require(RoundedID(cell))
        #expect(id.fits(try #require(AccountID("1134030472427835393"))))
        #expect(!id.fits(try #require(AccountID(isNearlyExact ? "1134030472427855393" : "1134036472427835393"))))
        #expect(id.isNearlyExact == isNearlyExact)
        #expect(RoundedID(id.text)?.range == id.range)
        #expect(AccountID(id.text) == nil)
    }

    @Test(
        "other cells are no rounded ids",
        arguments: ["783214", "did:plc:a", "1e", "1E+99", "0E+18", "1.5", "1.2.3E+18"])
    func notRounded(cell: String) { #expect(RoundedID(cell) == nil) }
}
