import Packing
import Tables
import Testing
import Values

/// In the expected accounts, `-` stands for an invalid row, and `?` follows a doubtful one.
@Suite("A cell that is unlike its column gets no plain verdict")
struct DoubtTests {
    private static let added: String = "accountID,currentName,verdict,checkedAt,changedAt,previousVerdict,flags"

    private static let forms: [(String, String)] = [
        (
            "Twitter\nJournalists\n@a_1\n@b_2\n@c_3\nScientists\n@d_4\nlow_wall",
            "- a_1 b_2 c_3 scientists? d_4 low_wall?"
        ),
        ("Twitter\nJournalists\na_1\nb_2\nReuters\n\nScientists\nd_4", "journalists? a_1 b_2 reuters scientists? d_4"),
        ("handle\nJournalists\na_1\nb_2\nScientists\nc_3", "journalists? a_1 b_2 scientists? c_3"),
        ("handle\nPresse\na_1\nb_2\nPOLITIK\nc_3\noldgate", "presse? a_1 b_2 politik? c_3 oldgate"),
        ("handle\nBBCNews\nOprah\na_1\nNGOs\nOxfam\nb_2\nc_3", "bbcnews oprah a_1 ngos? oxfam b_2 c_3"),
        ("handle\na_1\nb_2\nMedia\nc_3\nd_4", "a_1 b_2 media? c_3 d_4"),
        ("handle\nJournalists\n\na_1\nb_2", "journalists? a_1 b_2"),
        (#"[{"handle":"a_1"},{"handle":"Reuters"},{"handle":"b_2"}]"#, "a_1 reuters b_2"),
        ("Name,Twitter\nAnn,a_1\nBo,b_2\n\ncity,country\nrome,italy", "a_1 b_2 country? italy?"),
        ("Name,Twitter\nAnn Oak,a_1\nBo Elm,b_2\n\nItem,Status\nVenue,booked", "a_1 b_2 status? booked?"),
        ("Twitter\nOxfam\nReuters\n\nScientists\nNASA\nNature", "oxfam reuters scientists? nasa nature"),
        ("Twitter,n,City\nReuters,,London\na_1,5,Rome\nb_2,6,Oslo", "reuters a_1 b_2"),
        ("handle\na.example\nb.example\ncarol\ndave\nerin", "a.example b.example carol? dave? erin?"),
        ("name,handle\nAnn Oak,a_1,press\nBo Elm,b_2,sports", "a_1 b_2"),
        ("name,handle,bio\nAnn,a_1,\"Reporter\nmother,runner,writer\nMy own views\"", "a_1"),
        ("Twitter,City\na_1,Rome\nScientists,\nb_2,Oslo", "a_1 scientists? b_2"),
        ("Twitter\nJack\noldgate\n\nwetstone\n@b_2", "jack oldgate wetstone b_2"),
        ("handle\na.example\nalice\nb.example\n@bob\nc.example", "a.example - b.example bob c.example"),
        ("handle\na.example\nold_gate\nb.example", "a.example old_gate b.example"),
        ("handle\na_1\nnincs\nb_2\nnincs\nnincs\n0", "a_1 nincs? b_2 nincs? nincs? -"),
        ("handle\nann\nann\nann\nbob\nbob\nbob", "ann ann ann bob bob bob"),
        ("Twitter,user_id\n@a_1,783214\n@b_2,\n@c_3,\nReuters,1652541", "a_1 b_2 c_3 reuters"),
        ("Kennung\noldgate\nwetstone", "kennung? oldgate wetstone"), ("alice\nbob\ncarol", "alice bob carol"),
        ("Twitter accounts\nurl\na_1\nb_2", "url? a_1 b_2"), ("Twitter accounts\n\nTwitter\na_1", "twitter? a_1"),
        ("Press list\n\nKennung\na_1\nOxfam\nb_2", "kennung? a_1 oxfam b_2"),
        ("V1\ndrywell\nV1\nwet_stone", "v1? drywell v1? wet_stone"),
        ("0\nold_gate\nwet_stone", "old_gate wet_stone"), (",0\n0,old_gate\n1,wet_stone", "old_gate wet_stone"),
        ("V1\nold_gate\nwet_stone", "old_gate wet_stone"), ("v1\nv2\nv3", "v1 v2 v3"),
        ("Column1,Column2\nAnn Oak,old_gate\nBo Elm,wet_stone", "old_gate wet_stone"),
        ("Date,Twitter\n,Response\n2026-03-01,a_1\n2026-03-02,b_2", "response? a_1 b_2"),
        ("Date,Q1\nStart Date,Your account?\n,Response\n2026-03-01,@a_1\n2026-03-02,@b_2", "- - a_1 b_2"),
        ("url\nx.com/undefined\nx.com/NA\nx.com/N/A\nx.com/account/suspended\nx.com/a_1\nx.com/b_2", "- - - - a_1 b_2"),
        ("name.bsky.social (editor)\nb.example (host)\nc.example\nd.example", "- - c.example d.example"),
        ("Twitter,\(added)\nItaly,783214,italy,dm,,,,doubtful\n@Oxfam,6253282,oxfam,dm,,,,doubtful", "italy? oxfam"),
        (
            "Bluesky\nhttps://a.bsky.social/\nat://b.example\nat://did:plc:c\nbsky.app/profile/did%3Aplc%3Ad\n"
                + "[Café](https://bsky.app/profile/e.example)\nat://did:plc:c/app.bsky.graph.list/3k",
            "a.bsky.social b.example id:did:plc:c id:did:plc:d e.example -"
        ),
        ("party\thandle\n1\tgreen_party\told_gate\n2\tblue_party\twet_stone", "old_gate wet_stone"),
        ("\"party\" \"handle\"\n\"1\" \"The Greens\" \"old_gate\"", "old_gate"),
        ("handle,party\nold_gate,green_party,\nwet_stone,blue_party,", "old_gate wet_stone"),
        ("handle\tbio\nAnn\t\"Never\nBob\tRuns\nCy\tVinyl 12\"\nDi\tCooks", "ann bob cy di"),
        ("bio\thandle\n\"Never\ta_1\nVinyl 12\"\tb_2", "a_1 b_2"),
        ("handle,bio\na_1,\"Never\nb_2,Vinyl 12\"", "a_1 b_2"),
        ("handle\tbio\na_1\t\"Two\nlines\"\nb_2\tRuns", "a_1 b_2"),
        (#"{"Ann":{"twitter":"a_1"},"Bo":{"age":4},"Cy":{"twitter":"c_3"}}"#, "a_1 - c_3"),
        (#"{"press":["@a_1","@b_2"],"others":["oldgate"]}"#, "a_1 b_2 oldgate?"),
        (#"{"title":"Both","senate":[{"handle":"a_1"}],"house":[{"handle":"b_2"}]}"#, "a_1 b_2"),
    ]

    private static func accounts(_ table: Table) -> String {
        table.rows.map { ($0.user?.screenName.folded ?? "-") + ($0.isDoubtful ? "?" : "") }.joined(separator: " ")
    }

    @Test("each row is an account, doubtful or invalid", arguments: forms)
    func form(text: String, accounts: String) async throws {
        #expect(Self.accounts(try await Table(text)) == accounts)
    }

    /// Rows are separated by `|`. Only the words that end in `?` are doubtful.
    private static func expectDoubts(in marked: String, column: String? = nil) async throws {
        let table = try await Table(marked.replacing("|", with: "\n").replacing("?", with: ""), column: column)
        let words: [Substring] = marked.lowercased().split { "|,".contains($0) }.filter { $0.hasSuffix("?") }
        let doubtful: [String] = table.rows.filter(\.isDoubtful).map { ($0.user?.screenName.folded ?? "") + "?" }
        #expect(doubtful == words.map(String.init) && table.rows.allSatisfy { $0.user != nil })
    }

    @Test(
        "a note above the table is doubtful, and so is the header below it",
        arguments: [
            "draft?|twitter?|oldgate|wetstone", "Confidential?|Draft?|Twitter?|a_1|BBCNews|Oprah",
            "confidential?||oldgate|wetstone|drywell", "Draft?|Kennung?|a_1|b_2|BBCNews",
            "updated?,2026-03-01|a_1,Ann Oak|oldgate,Bo Elm", "updated?,2026-03-01|kennung?,anzahl|a_1,5|oldgate,7",
            "draft?,,|a_1,Ann Oak,5|oldgate,Bo Elm,6", "Twitter,Name,n|note?,keep sorted,|a_1,Ann Oak,5|b_2,Bo Elm,6",
            "Date,Twitter|date,q1?|2026-03-01,a_1|2026-03-02,b_2",
        ])
    func note(marked: String) async throws { try await Self.expectDoubts(in: marked) }

    @Test(
        "an unknown heading in lower case is doubtful if its row is unlike the others",
        arguments: [
            "kennung?|a_1|b_2", "kennung?|OldGate|BBCNews|Oxfam|WetStone", "kennung?,ort|oldgate,Rome|wetstone,Oslo",
            "kennung?,seite|oldgate,https://a.example/1|wetstone,https://b.example/2",
            "nick_name?,home_town|oldgate,New York|wet_stone,Oslo", "nick?,seit|oldgate,3 May 2020|a_1,5 May 2021",
            "Note,do not share|kennung?,ort|a_1,Rome|b_2,Oslo|oldgate,Bern",
        ])
    func heading(marked: String) async throws { try await Self.expectDoubts(in: marked, column: "1") }

    @Test(
        "a title is doubtful if its other cells are unlike their columns",
        arguments: [
            "Media?,see below,", "Media?,Name,n", "Media?,Media,Media", "Media?,---,---", "Media?,2 accounts,",
            "Media?,,13", "Media?,Papers and radio,", "|media?,see below,", "Reuters,Reuters,8", "oldgate,,",
        ])
    func filledTitle(row: String) async throws {
        try await Self.expectDoubts(in: "handle,Name,n|a_1,Ann Oak,5|b_2,Bo Elm,6|\(row)|c_3,Cy Ash,7")
    }

    @Test(
        "in a plain list, capitalised words are doubtful if they divide it from the top, or stand out",
        arguments: [
            "Media?|a_1|b_2", "Media?|a_1|Sport?|b_2", "Media?|BBCNews|Old_Gate|Sport?|WetStone|b_2",
            "a_1|b_2|Media?|c_3", "a_1|BBCNews|Journalists?|c_3|Press?|WetStone|Members?|d_4",
            "a_1|BBCNews|Writers?|Oprah|c_3|Sports?|WetStone|Reuters?|d_4",
        ])
    func plainTitle(marked: String) async throws { try await Self.expectDoubts(in: "handle|" + marked) }

    @Test(
        "under a heading that names the platform, spelling and repetition cause no doubt",
        arguments: ["Twitter", "Twitter handle", "Twitter account", "Our people on Twitter"],
        [
            "OldGateNews|wet_stone|Annoakes|redpump|mill_lane", "Oxfam|a_1|b_2|oldgate|NASA|c_3|d_4|e_5|f_6|g_7",
            "a_1|Desk12|Desk12|Desk12|b_2|c_3", "a_1|b_2|c_3|w_d|w_d|w_d|w_d|w_d",
        ])
    func namedPlatform(heading: String, names: String) async throws {
        try await Self.expectDoubts(in: heading + "|" + names, column: "1")
    }

    @Test("below an empty row, a capitalised name in a whole row is an account")
    func wholeRow() async throws {
        try await Self.expectDoubts(in: "Ward,Twitter|1,a_1|2,b_2|3,c_3||4,Annoakes|5,Oxfam|6,d_4")
    }

    @Test(
        "an honest list has no doubtful row",
        arguments: [
            "Twitter|a_1|Oxfam|b_2", "Twitter|a_1|BBCNews|Oxfam|nytimes|Nature|b_2", "Twitter|a_1|b_2|c_3|Reuters",
            "Twitter|Oxfam|BBCWorld|nytimes|AP|CNN|guardian", "Twitter|Nature|Vogue|Oxfam|Starbucks",
            "Twitter|nytimes|Oxfam|CNN|guardian|wired|Nature|verge", "nytimes|BBCNews|Oxfam|a_1|guardian",
            "Name,Twitter|danah boyd,zephoria|Ann Oak,a_1|Reuters,Reuters|Bo Elm,b_2|Cy Ash,c_3",
            "Twitter,n|a_1,5|oldgate,hidden|Reuters,n/a|b_2,6|c_3,1.2M|d_4,", "oldgate,5|wetstone,6|Reuters,7",
            " Twitter |oldgate|a_1|b_2",
            "Twitter|NASA|BBCNews|a_1|Oxfam|b_2|c_3", "Twitter,Notes|oldgate,call first|a_1,|Reuters,Big|b_2,|c_3,",
        ])
    func honest(marked: String) async throws { try await Self.expectDoubts(in: marked) }

    @Test("a list of users has no flags: it refuses titles, and reports other doubts")
    func users() async throws {
        let table = try await Table("Twitter\n@a_1\n@b_2\nScientists\n@c_3\nnytimes", .users)
        #expect(Self.accounts(table) == "a_1 b_2 - c_3 nytimes?")
        #expect(table.layout.notes.firstDoubtful.map(\.line) == [6])
        #expect(
            try await Table("alice\nbob.example\ncarol.example", .users).accounts == "alice bob.example carol.example")
        #expect(try await Table("screenName\nann\nb.example\nc.example\nd.example", .users).rows.first?.user != nil)
    }

    @Test("in a column of names, a corrected name wins over its old link")
    func oldLink() async throws {
        let rows = WorkbookTests.rows(
            ["n", "Twitter"], ["1", "oldgate"], ["2", "drywell"], ["3", "redbarn"], ["4", "LowWall"])
        #expect(Self.accounts(try await Table(WorkbookTests.workbook(rows))) == "oldgate drywell redbarn lowwall?")
    }

    @Test("an answer table's id that has passed through a floating-point number is not used")
    func roundedID() async throws {
        let table = try await Table("Twitter,\(Self.added)\nold_gate,1134030472427835648,old_gate,dm,,,,")
        #expect(table.accounts == "old_gate")
        #expect(table.layout.notes.remarks.count == 1)
    }

    @Test(
        "the user's header row decides",
        arguments: [("none", "kennung a_1 b_2"), ("1", "a_1 b_2"), ("3", "b_2"), ("2", nil), ("x", nil)])
    func headerRow(row: String, accounts: String?) async {
        let table = try? await Table(Array("Kennung\n\na_1\nb_2".utf8), .dataset, ReadingChoices(headerRow: row))
        #expect(table.map(Self.accounts) == accounts)
    }

    @Test("an X archive gives all parts of one list, and names the other")
    func archive() async throws {
        func part(_ list: String, _ id: Int) -> String {
            #"window.YTD.\#(list).part0 = [{"\#(list)":{"accountId":"\#(id)"}}]"#
        }
        let file = Packing.zip([
            "data/following.js": part("following", 12), "data/following-part1.js": part("following", 13),
            "data/follower.js": part("follower", 14),
        ])
        let table = try await Table(file)
        #expect(Self.accounts(table) == "id:12 id:13")
        #expect(table.layout.notes.otherSheets == ["follower.js"])
        #expect(Self.accounts(try await Table(file, sheet: "followers")) == "id:14")
    }

    @Test(
        "a refusal ends with the way that works",
        arguments: [
            ("Party,Kennung\nGreen,old_gate\nBlue,wet_stone", "--column 2"),
            (#"[{"social":{}},{"social":{"tw":["@old_gate"]}}]"#, #"--column "social.tw.0""#),
            ("https://x.com/old_gate/verified_followers", "dmcheck check https://x.com/old_gate/followers"),
            ("bsky.app/profile/a.example/followers?x=1", "dmcheck check bsky.app/profile/a.example/followers"),
            ("https://docs.google.com/spreadsheets/d/1/edit", "dmcheck check FILE"),
            ("// exported\n{\"handle\":\"a_1\",\"n\":1}", "lines that are not JSON"),
            ("```json\n[\n {\"handle\":\"a_1\"}\n]\n```", "lines that are not JSON"),
            ("- name: Ann\n  twitter: old_gate", "list.json"), ("<people><a>@old_gate</a></people>", "CSV or .xlsx"),
        ])
    func remedy(text: String, ending: String) async {
        let error = await #expect(throws: TableError.self) { try await Table(text) }
        #expect(error?.description.hasSuffix(ending) == true, "\(String(describing: error))")
    }

    @Test("names that repeat beside different ids are refused with the option that works", arguments: [2, 30])
    func repeatedNames(followers: Int) async throws {
        let rows = (1...followers).map { "me.example,did:plc:f\($0),f\($0).example\n" }
        let text: String = "screen_name,did,handle\n" + rows.joined()
        let error = await #expect(throws: TableError.self) { try await Table(text) }
        #expect(error?.advisedOptions == "--column 3")
        #expect(try await Table(text, column: "3").accounts.hasPrefix("f1.example f2.example"))
        let handedOver: String = "handle,did\na.example,did:plc:a\na.example,did:plc:b\n"
        #expect(try await Table(handedOver).accounts == "a.example:did:plc:a a.example:did:plc:b")
    }
}
