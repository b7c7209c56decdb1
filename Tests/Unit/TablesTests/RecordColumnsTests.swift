import Packing
import Tables
import Testing
import Values

@Suite("What an organiser has recorded counts in any list")
struct RecordColumnsTests {
    private static func marks(_ text: String) async throws -> [Bool] {
        try await Table(text).rows.map { $0.lasting.marks.contains(.doNotContact) }
    }

    /// Reads a file as for a work list.
    private static func survey(_ bytes: [UInt8], _ places: RecordPlaces = RecordPlaces()) async throws -> (
        marks: [Bool], survey: RecordSurvey
    ) {
        var choices = ReadingChoices()
        (choices.records, choices.recordUse) = (places, .workList)
        let table = try await Table(bytes, .dataset, choices)
        var survey = RecordSurvey(for: .workList)
        survey.add(table.rows, of: table.layout)
        return (table.rows.map { $0.lasting.marks.contains(.doNotContact) }, survey)
    }

    private static func survey(_ text: String, refused: String...) async throws -> (marks: [Bool], survey: RecordSurvey)
    {
        try await survey(Array(text.utf8), RecordPlaces(refused: refused))
    }

    /// The places that the question names, which must then read the file without another refusal.
    private static func question(_ text: String) async throws -> (places: RecordPlaces, marks: [Bool]) {
        let places: RecordPlaces = try await survey(text).survey.question
        let answered = try await survey(Array(text.utf8), places)
        #expect(answered.survey.refusal() == nil)
        return (places, answered.marks)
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
        let asked: [String] = words.isEmpty ? [] : ["flags=" + words.joined(separator: " ")]
        let alone = try await Self.question(Self.withReach(cells))
        #expect(alone.places.refused == asked && alone.marks == [!words.isEmpty])
        let untouched = (1...10).map {
            "\nb\($0).example,did:plc:b\($0),b\($0).example,dm,yes,open,me.example,no,no,2020-01-01T00:00:00Z,"
        }
        let text: String = Self.withReach(cells) + untouched.joined()
        #expect(try await Table(text).rows.first?.lasting.words == words)
        #expect(try await Self.question(text).places.refused == asked)
    }

    @Test(
        "a column doNotContact is the mark, by the rule for cells of contactedAt",
        arguments: [
            "doNotContact", "Do Not Contact", "DO-NOT-CONTACT", "do_not_contact", "dmcheck_doNotContact",
            "Do not contact?", "Don’t contact (GDPR)",
        ])
    func column(heading: String) async throws {
        let cells = [
            "TRUE", "x", "2026-01-02", "01/02/2026", "t", "1.0", "Oui", "✔️", "", "No", "FALSE", "FALSCH", "0", "-",
            "NA",
            "N", "nein", "f", "0.0", "N/A", "None", "NÃO",
        ]
        let rows = cells.enumerated().map { "a\($0).example,\($1)\n" }.joined()
        let (marks, survey) = try await Self.survey("handle,\(heading)\n\(rows)")
        #expect(marks == cells.indices.map { $0 < 8 } && survey.refusal() == nil)
    }

    @Test(
        "so is that word in any cell",
        arguments: [
            "handle,why\na.example,Do not contact",
            "handle,accountID,verdict,canWrite,why,flags\na.example,did:plc:a,dm,no,doNotContact,",
            withReach("doNotContact,open"), "handle,Tags\na.example,vip;DoNotContact",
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
        let text: String = "handle,accountID,verdict,canWrite,why,checkedAt,flags" + rows.joined()
        let row = try #require(try await Table(text).rows.first)
        #expect(row.lasting.words == words)
        #expect(try await Self.question(text).places.refused == words.map { "flags=\($0)" })
        #expect(row.lasting.marks.contains(.doNotContact) == isMarked)
    }

    @Test(
        "a named place selects its rows",
        arguments: [
            ("stop", "100"), ("Status=LEFT", "110"), ("Status=vip; left", "010"), ("status=*", "111"), ("a=b", "001"),
            ("a=b=x", "001"), ("all", "111"), ("none", "000"),
        ])
    func named(place: String, marked: String) async throws {
        let text = "handle,Stop,Status,a=b\na.example,x,left,\nb.example,no,vip; left,\nc.example,,left early,x"
        let (marks, survey) = try await Self.survey(text, refused: place)
        #expect(marks == marked.map { $0 == "1" } && survey.refusal() == nil)
    }

    @Test("other text in a column of ticks marks nobody, and refuses the file until she says what counts")
    func otherText() async throws {
        let text = "handle,doNotContact\na.example,x\nb.example,not yet\nc.example,by phone"
        let (marks, survey) = try await Self.survey(text)
        let message: String = try #require(survey.refusal()).description
        #expect(marks == [true, false, false])
        for part in [#""not yet", "x", "by phone""#, #""doNotContact=VALUE""#, #""doNotContact=*""#] {
            #expect(message.contains(part))
        }
        let named = try await Self.survey(text, refused: "doNotContact=by phone")
        #expect(named.marks == [true, false, true] && named.survey.refusal() == nil)
        #expect(
            try await Self.survey(text, refused: "Stop").survey.refusal()?.description.contains(#"lacks "Stop""#)
                == true)
    }

    @Test(
        "a guess asks, and marks nobody",
        arguments: [
            ("Do not DM", "x", "Do not DM"), ("unsubscribed_at", "2026-01-02", "unsubscribed_at"),
            ("\"Ne pas\ncontacter\"", "oui", "Ne pas contacter"), ("noDMs", "1", "noDMs"),
            ("Don’t write", "y", "Don’t write"),
            ("Opted out", "by phone", "Opted out=by phone"), ("status", "Unsubscribed", "status=Unsubscribed"),
            ("Tags", "vip; DNC", "Tags=DNC"), ("note", "Do not contact", "note=Do not contact"),
            ("Opted out", "no", nil),
            ("Flags", "VIP", nil), ("Articles written", "1", nil), ("name", "Dontae", nil), ("bio", "no DMs", nil),
            ("mail", "donotcontact@example.com", nil), ("about", "I do not know what to write in here", nil),
        ] as [(String, String, String?)])
    func guess(heading: String, cell: String, place: String?) async throws {
        let text = "handle,\(heading)\na.example,\(cell)\nb.example,"
        #expect(try await Self.marks(text) == [false, false])
        let (places, marks) = try await Self.question(text)
        #expect(places == RecordPlaces(refused: place.map { [$0] } ?? []) && marks == [place != nil, false])
        #expect(try await Self.survey(text, refused: "none").survey.refusal() == nil)
    }

    @Test("it asks about no row that is marked or contacted anyway, and names a column of reasons as a whole")
    func questions() async throws {
        let text = "handle,Refused,doNotContact,DM sent,contactedAt,state\na.example,x,x,,,\nb.example,,,x,x,\n"
        #expect(try await Self.question(text + "c.example,,,,,not contacted").places.isEmpty)
        #expect(
            try await Self.question(text + "c.example,,,x,,messaged").places.contacted == ["DM sent", "state=messaged"])
        let reasons = "handle,Opt-out\na.example," + (1...40).map { "\nb\($0).example,reason \($0)" }.joined()
        let (places, marks) = try await Self.question(reasons)
        #expect(places.refused == ["Opt-out=*"] && marks.count { $0 } == 40)
    }

    @Test("one refusal names all places, and all refusals that would mark nobody")
    func oneRefusal() async throws {
        let rows = [
            "a.example,,x,", "b.example,,,x", "c.example (old),x,,", "d.example (old),,x,", "N/A,x,,",
            "e.example (old),no,,",
        ]
        let header = "handle,doNotContact,Blocklist,Messaged"
        let text: String = ([header] + rows + [header]).joined(separator: "\n")
        let refusal: TableError = try #require(try await Self.survey(text).survey.refusal())
        #expect(refusal.question == RecordPlaces(refused: ["Blocklist"], contacted: ["Messaged"]))
        #expect(refusal.description.matches(of: /row (\d) "/).map(\.1) == ["4", "5"])
    }

    @Test("a sheet of refusals selects the rows that are also on it", arguments: ["Unsubscribed", "Budget"])
    func sheet(name: String) async throws {
        func sheet(_ cells: [String]) -> String {
            "<worksheet><sheetData>\(cells.map { #"<row><c t="str"><v>\#($0)</v></c></row>"# }.joined())</sheetData></worksheet>"
        }
        let links: [String] = ["a", "b"].map { #"<Relationship Id="\#($0)" Type="/worksheet" Target="\#($0).xml"/>"# }
        func book(_ first: String, _ second: String) -> [UInt8] {
            Packing.zip([
                "xl/workbook.xml":
                    #"<workbook><sheet name="\#(first)" r:id="a"/><sheet name="\#(second)" r:id="b"/></workbook>"#,
                "xl/_rels/workbook.xml.rels": "<R>\(links.joined())</R>",
                "xl/a.xml": sheet(["handle", "a.example", "b.example"]),
                "xl/b.xml": sheet(["@B.example", "c.example"]),
            ])
        }
        for (bytes, marks) in [(book("People", name), [false, true]), (book(name, "People"), [true, true])] {
            let asked = try await Self.survey(bytes)
            #expect(asked.marks == [false, false])
            #expect(asked.survey.question.refused == (name == "Budget" ? [] : ["sheet:\(name)"]))
            let named = try await Self.survey(bytes, RecordPlaces(refused: ["sheet:\(name)"]))
            #expect(named.marks == marks && named.survey.refusal() == nil)
        }
    }

    @Test("contacted counts like contactedAt, and a date wins over a tick")
    func contacts() async throws {
        let table = try await Table(
            "handle,Contacted,Contacted At,note\na.example,yes,2026-01-02,\nb.example,x,NA,\nc.example,no,,later")
        let records = RecordColumns(of: table.layout)
        #expect(table.rows.map(records.contact) == [.yes(at: Timestamp("2026-01-02T00:00:00Z")), .yes(at: nil), .no])
        #expect(records.all == [1, 2, 3])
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

    @Test("in a column of ticks and other text, any choice of the places that are asked about reads the file")
    func mixedColumn() async throws {
        let text: String = "handle,Unsub\na.example,x\nb.example,not yet\nc.example,\n"
        #expect(try await Self.question(text).places.refused == ["Unsub=x", "Unsub=not yet"])
        let chosen = try await Self.survey(text, refused: "Unsub=x")
        #expect(chosen.marks == [true, false, false] && chosen.survey.refusal() == nil)
    }

    @Test("a surname raises no question")
    func surnames() async throws {
        let cells: [String] = ["Ann Donotti", "Max Refusio", "Opted Out", "Globally Unsubscribed", "Has Refused"]
        let text: String = "handle,who\n" + cells.enumerated().map { "h\($0).example,\($1)\n" }.joined()
        #expect(try await Self.question(text).marks == [false, false, true, true, true])
        let contacts: String = "handle,who\na.example,Already Contacted\nb.example,\n"
        #expect(try await Self.question(contacts).places.contacted == ["who=Already Contacted"])
    }

    @Test("a sentence does not hide the value beside it")
    func valueBesideSentence() async throws {
        let text: String = "handle,status\na.example,\"unsubscribed, came to the spring meeting in Lyon\"\nb.example,\n"
        #expect(try await Self.question(text).marks == [true, false])
    }

    @Test("a mistyped value, or a column that is new since the places were named, refuses the file")
    func overlooked() async throws {
        let text: String = "handle,status,Do not DM\na.example,unsubscribed,\nb.example,member,x\n"
        let mistyped: TableError? = try await Self.survey(text, refused: "status=unsubscibed").survey.refusal()
        #expect(mistyped?.cause.contains("selects no row") == true)
        var places = RecordPlaces(refused: ["status=unsubscribed"])
        for (earlier, isRefused) in [(["handle", "status"], true), (["handle", "status", "Do not DM"], false)] {
            places.earlierHeadings = earlier
            let refusal: TableError? = try await Self.survey(Array(text.utf8), places).survey.refusal()
            #expect((refusal?.cause.contains("the new column") == true) == isRefused)
        }
    }
}
