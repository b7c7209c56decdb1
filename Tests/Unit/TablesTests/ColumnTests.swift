import Tables
import Testing

/// In the expected accounts, `-` stands for an invalid row.
@Suite("The column of accounts is chosen by evidence, and never by a guess")
struct ColumnTests {
    private static let chosenFiles: [(String, String)] = [
        ("Name,Twitter\nGatehouse,old_gate\nWet Stone,wet_stone", "old_gate wet_stone"),
        ("Party,Twitter Account\nGreen,old_gate\nBlue,wet_stone", "old_gate wet_stone"),
        ("Party,Twitter Account\nGreen,Jack\nBlue,Biz", "jack biz"),
        ("Name,Account\nAnn,Jack\nBob,Biz", "jack biz"),
        ("Handle (without @)\nold_gate", "old_gate"), ("Name,Twitter (optional)\nAnn,old_gate", "old_gate"),
        ("Name,Bluesky\nAnn,a.example\nBob,no account\nCy,left it\nDi,who knows", "a.example - - -"),
        ("Bluesky\nold-gate.example\nwet-stone.example", "old-gate.example wet-stone.example"),
        ("url\nhttps://x.com/old_gate\nhttps://bsky.app/profile/a.example", "old_gate a.example"),
        ("url\na.example\nb.example", "a.example b.example"),
        ("Twitter\nold_gate\nwet_stone", "old_gate wet_stone"),
        ("account\nold_gate", "old_gate"),
        ("user\nold_gate", "old_gate"),
        ("Handles\nold_gate", "old_gate"),
        ("X\nold_gate", "old_gate"),
        ("user_1\nuser_2", "user_1 user_2"),
        ("user_name1\nuser_2", "user_name1 user_2"),
        ("twitter_fan\nold_gate", "twitter_fan old_gate"),
        ("old_handle\nold_gate", "old_handle old_gate"),
        ("bluesky.example\na.example", "bluesky.example a.example"),
        ("bsky.app\na.example", "bsky.app a.example"),
        ("@alice\nbob.example\ncarol.example", "alice bob.example carol.example"),
        ("Alice\nBob", "alice bob"),
        ("Members\nold_gate\nwet_stone", "old_gate wet_stone"),
        ("Abgeordnete\n@old_gate\n@wet_stone", "old_gate wet_stone"),
        ("Abgeordnete\na.example\nb.example", "a.example b.example"),
        ("Accounts to check\nold_gate\nwet_stone", "old_gate wet_stone"),
        ("# my list\nold_gate\n# more\nwet_stone", "old_gate - wet_stone"),
        ("Accounts to check\n\nscreenName\nold_gate", "old_gate"),
        ("Accounts, March 2026\nscreenName\nold_gate\nwet_stone", "old_gate wet_stone"),
        ("Members\nhandle\nold_gate", "old_gate"),
        ("Twitter accounts\nName,Handle\nAnn,old_gate", "old_gate"),
        ("Twitter accounts,\nName,Twitter\nAnn,old_gate", "old_gate"),
        ("Bluesky,,\n,,\nName,Bluesky,City\nAnn,a.example,Oslo", "a.example"),
        (
            "Accounts, March 2026\nscreenName,accountID\nold_gate,48934800\nwet_stone,",
            "old_gate:48934800 wet_stone"
        ),
        ("Members, March 2026\nName,Twitter\nAnn,old_gate", "old_gate"),
        ("Accounts, March 2026\nName;Twitter\nAnn;old_gate\nBob;wet_stone", "old_gate wet_stone"),
        ("Members, March 2026\nParty,Bluesky\nGreen,a.example", "a.example"),
        ("Members, March 2026\nWahlkreis,Bluesky\nMitte,a.example", "a.example"),
        ("Exported by,Ann\nPlatform,Bluesky\n\nName,Handle,City\nAnn,a.example,Oslo", "a.example"),
        ("Source,example.org\n\nName,Bluesky\nAnn,a.example", "a.example"),
        (",Social,\nName,Twitter,City\nAnn,old_gate,Oslo", "old_gate"),
        (",,\n,Name,Twitter\n,Ann,old_gate", "old_gate"),
        ("Name,Platform,Handle\nAnn,Twitter,old_gate\nBob,Bluesky,b.example", "old_gate b.example"),
        ("Ann Oak,Twitter,x.com/old_gate\nBo Elm,Twitter,x.com/wet_stone", "old_gate wet_stone"),
        ("@old_gate,Twitter\n@b.example,Bluesky", "old_gate b.example"),
        ("Name,Twitter,Type\nAnn,old_gate,account\nBob,wet_stone,user", "old_gate wet_stone"),
        ("Partei,Kennung\nGreen,@old_gate\nBlue,@wet_stone", "old_gate wet_stone"),
        ("wer,wo\nAnn,@old_gate\nBob,@wet_stone", "old_gate wet_stone"),
        ("wer,wo\nAnn,a.bsky.social\nBob,b.example", "a.bsky.social b.example"),
        ("name,city\nold_gate,Oslo\nwet_stone,Paris", "old_gate wet_stone"),
        ("name\nold_gate", "old_gate"),
        ("Name,Website,Bluesky\nAnn,ann.org,a.example", "a.example"),
        ("handle,url\na.example,https://bsky.app/profile/b.example", "a.example"),
        ("Name,URL\nAnn,https://x.com/old_gate", "old_gate"),
        ("name,url\nold_gate,https://example.org/a", "old_gate"),
        ("name,url\nold_gate,https://x.com/old_gate\nwet_stone,", "old_gate wet_stone"),
        ("Twitter,url\nold_gate,https://x.com/other", "old_gate"),
        ("username,Twitter\nann@example.org,old_gate", "old_gate"),
        ("handle,Twitter,Bluesky\nold_gate,yes,no", "old_gate"),
        ("Twitter,Twitter followers,twitter_lang\nold_gate,12,en", "old_gate"),
        ("Name,Twitter ID\nAnn,old_gate", "old_gate"),
        ("Timestamp,What is your Bluesky handle?\n2026-01-01,a.example", "a.example"),
        ("author_handle,text\nold_gate,Hello there", "old_gate"),
        ("Name,X (Twitter)\nAnn,old_gate", "old_gate"),
        ("Name,Twitter name\nAnn,old_gate", "old_gate"),
        ("id,handle\n1,old_gate\n2,wet_stone", "old_gate wet_stone"),
        ("id,handle\ndid:plc:a,a.example", "a.example:did:plc:a"),
        ("a.example,did:plc:a", "a.example:did:plc:a"),
        ("1,old_gate\n2,wet_stone", "old_gate wet_stone"),
        ("Ann Smith,a.example\nBob Jones,b.example", "a.example b.example"),
        ("Ann,,5\nBob,@wet_stone,6", "- wet_stone"),
        ("7042\nold_gate", "7042 old_gate"),
        ("screenName\n7042\n7043", "7042 7043"),
        ("screenName\nold_gate\nscreenName\nwet_stone\n\u{FEFF}screen_name", "old_gate - wet_stone -"),
        ("Name,Twitter\nAnn,old_gate\nName,Twitter\nX Corp,twitter", "old_gate - twitter"),
        ("handle,n\ntotal,1\nold_gate,2\nTotal,3", "total old_gate -"),
        ("Name,Twitter\nAnn,old_gate\nTotal,1\nSource: a survey,", "old_gate - -"),
        ("handle,n\nNA,1\nN/A,2\nNULL,3\n-,4\n@null,5", "- - - - null"),
        (
            "\"\",\"user_id\",\"screen_name\"\n\"1\",\"48934800\",\"old_gate\"\n\"2\",NA,\"wet_stone\"",
            "old_gate:48934800 wet_stone"
        ),
        ("screenName,bio\nold_gate,\"likes\ntea,coffee\"\nwet_stone,x", "old_gate wet_stone"),
        ("screenName,bio,verdict\nold_gate,\"one\ntwo,three\",dm", "old_gate"),
        ("Name;Twitter;Score\nSmith, Ann;old_gate;1,5", "old_gate"),
        ("Name|Twitter\nAnn|old_gate", "old_gate"),
        ("Name, Twitter\nAnn, old_gate", "old_gate"),
        ("screenName\nal|ce\nold_gate", "- old_gate"),
        ("old_gate,\nwet_stone,", "old_gate wet_stone"),
        ("old_gate;\nwet_stone;", "old_gate wet_stone"),
        ("screenName,accountID", ""),
        ("bad-name!\nold_gate", "- old_gate"),
        ("[Draft] list\nhandle\nold_gate", "old_gate"),
        ("Bluesky,Instagram handle\na.example,@ann", "a.example"),
        ("Twitter accounts,\nPartei,Kennung\nGreen,@old_gate\nBlue,@wet_stone", "old_gate wet_stone"),
        ("old_gate\nwet_stone\n\nuser", "old_gate wet_stone user"),
        ("Name,Twitter\nAnn,", "-"),
        ("Name,Bluesky\nAnn,a.example\nBob,bob\nCy,TBD\nDi,@di\nEd,x.com/ed", "a.example - - - ed"),
        ("Name,Twitter\nAnn,old_gate\nJo,john.smith\nBob,wet_stone", "old_gate - wet_stone"),
        ("handle_x,n\na.example,1\nb.example,2", "a.example b.example"),
        ("handle,notes\na.example,\"tags\nred,green\nblue,pink\nfoo,bar\"", "a.example"),
    ]

    @Test("titles, headings and totals are no accounts", arguments: ColumnTests.chosenFiles)
    func chosen(text: String, accounts: String) async throws {
        #expect(try await Table(text, .users).accounts == accounts)
        #expect(try await Table(text, .dataset).accounts == accounts)
    }

    private static let jsonFiles: [(String, String)] = [
        (#"{"id":"48934800","name":"Gatehouse","username":"old_gate"}"#, "old_gate:48934800"),
        (#"{"id":1,"name":"Ann","username":"old_gate"}"#, "old_gate"),
        ("{\"id\":\"12\",\"username\":\"jack\"}\n{\"id\":\"13\",\"username\":\"biz\"}", "jack:12 biz:13"),
        (
            #"{"id":1134030472427835400,"id_str":"1134030472427835393","screen_name":"wet_stone"}"#,
            "wet_stone:1134030472427835393"
        ),
        ("{\n  \"data\": [\n    {\"id\": \"12\",\n \"username\": \"jack\"}\n  ]\n}\n", "jack:12"),
        (
            "[\n {\"handle\":\"a.example\",\"did\":\"did:plc:a\"},\n {\"handle\":\"b.example\"},\n]",
            "a.example:did:plc:a b.example"
        ),
        (#"["old_gate","@wet_stone","N/A"]"#, "old_gate wet_stone -"),
        (#"[["Name","Twitter"],["Ann","old_gate"]]"#, "old_gate"),
        (#"{"url":"https://bsky.app/profile/a.example","followers":["b.example"]}"#, "a.example"),
        (#"{"author_handle":"a.example","data":{"handle":"b.example"}}"#, "a.example"),
        (#"{"query":"@old_gate","data":[{"username":"wet_stone"}]}"#, "wet_stone"),
        (#"{"url":"https://example.org/users","data":[{"handle":"b.example"}]}"#, "b.example"),
        (#"{"name":"Ann","twitter":"old_gate","data":[1],"n":NaN}"#, "old_gate"),
    ]

    @Test("JSON is read as lines, arrays and pages, with the ids of X API objects", arguments: ColumnTests.jsonFiles)
    func json(text: String, accounts: String) async throws {
        #expect(try await Table(text, .users).accounts == accounts)
        #expect(try await Table(text, .dataset).accounts == accounts)
    }

    private static let wantedFiles: [(String, String, String)] = [
        ("Name,Twitter,Bluesky\nAnn,old_gate,a.example", "bluesky", "a.example"),
        ("Name,Twitter,Bluesky\nAnn,old_gate,a.example", "2", "old_gate"),
        ("Twitter,Bluesky,did\nold_gate,a.example,did:plc:a", "Twitter", "old_gate"),
        ("Twitter,Bluesky,did\nold_gate,a.example,did:plc:a", "Bluesky", "a.example:did:plc:a"),
        ("screenName,accountID,friend\nold_gate,7,wet_stone", "friend", "wet_stone"),
        ("Party,Kennung\nGreen,old_gate\nBlue,wet_stone", "2", "old_gate wet_stone"),
        ("Partei,Kennung\nGreen,old_gate\nBlue,wet_stone", "2", "old_gate wet_stone"),
        ("Partei,Kennung\nGreen,old_gate\nBlue,wet_stone", "kennung", "old_gate wet_stone"),
        ("Green,old_gate\nBlue,wet_stone", "2", "old_gate wet_stone"),
    ]

    @Test("the user's column decides", arguments: ColumnTests.wantedFiles)
    func wanted(text: String, column: String, accounts: String) async throws {
        #expect(try await Table(text, .users, column: column).accounts == accounts)
    }

    private static let refusedFiles: [(String, String)] = [
        ("Name,Twitter,Bluesky\nAnn,old_gate,a.example", "two columns"),
        ("Name,Twitter,Bluesky\nAnn,old_gate,", "two columns"),
        ("Twitter handle,Bluesky handle\nold_gate,a.example", "two columns"),
        ("Twitter,Bluesky URL\nold_gate,https://bsky.app/profile/a.example", "two columns"),
        ("Party,Kennung\nGreen,old_gate\nBlue,wet_stone", "--column"),
        ("Green,old_gate\nBlue,wet_stone", "--column"),
        ("a,b\n@x1,@y1\n@x2,@y2", "two columns"),
        (#"{"user":{"screen_name":"old_gate"},"text":"hi"}"#, "--column"), ("party\ngreen\nblue", "--column"),
        ("Name,City\nAnn,Oslo\nBob,Paris", "--column"),
        ("Name,Age\nAnn Smith,4\nBob Jones,5\nCher,6", "--column"),
        ("Name\nAnn Smith\nBob Jones", "--column"),
        ("Name,Website\nAnn Smith,ann.example\nBob Jones,bob.example", "--column"),
        ("Website\nann.example\nbob.example", "--column"),
        ("Name,url\nAcme,acme.com\nInitech,initech.com", "--column"),
        ("Name,Email\nAnn,ann@example.org", "--column"),
        ("report.pdf,12\nnotes.txt,5", "--column"),
        ("Ann,a.example\nBob,b.example", "--column"),
        ("Paris,2024\nOslo,2023", "--column"),
        ("party,seats won\ngreen,5\nblue,6", "--column"),
        ("old_gate, wet_stone, lone_pine", "--column"),
        (#"{"name":"Ann Smith","city":"Oslo"}"#, "--column"),
        (#"[{"handle":"old_gate"},{"handle":"wet"#, "cut off"),
        ("[]", "empty"),
        ("%PDF-1.4", "PDF"),
        ("Name,Instagram\nAnn,@ann", "--column"),
    ]

    @Test("an unclear file is refused with the reason", arguments: ColumnTests.refusedFiles)
    func refused(text: String, words: String) async throws {
        for purpose in [ReadingOptions.Purpose.users, .dataset] {
            let error = await #expect(throws: TableError.self) { try await Table(text, purpose) }
            #expect(error?.description.contains(words) == true, "\(String(describing: error))")
        }
    }

    private static let filesOfIDs: [(String, [String])] = [
        ("783214\n48934800", ["783214", "48934800"]),
        ("user_id\n783214", ["783214"]),
        ("id\n783214", ["783214"]),
        ("did\ndid:plc:a", ["did:plc:a"]),
        ("did:plc:a\ndid:plc:b", ["did:plc:a", "did:plc:b"]),
        ("url\nhttps://bsky.app/profile/did:plc:a", ["did:plc:a"]),
        ("Name,did\nAnn,did:plc:a\nBob,did:plc:b", ["did:plc:a", "did:plc:b"]),
        ("Name,user_id\nAnn Smith,12", ["12"]),
        ("name,accountID\nJack,12\nBiz,13", ["12", "13"]),
        ("handle\ndid:plc:a", ["did:plc:a"]),
        ("handle,did\nhandle.invalid,did:plc:a", ["did:plc:a"]),
        ("window.YTD.following.part0 = [\n{\"following\":{\"accountId\":\"1\"}}]", ["1"]),
        (#"{"accountID":"12"}"#, ["12"]),
    ]

    @Test("ids are enough for a dataset", arguments: ColumnTests.filesOfIDs)
    func ids(text: String, ids: [String]) async throws {
        #expect(try await Table(text).accounts == ids.map { "id:\($0):\($0)" }.joined(separator: " "))
    }

    @Test("row numbers are no ids", arguments: ["id\n1\n2\n3", "0\n1\n2"])
    func rowNumbers(text: String) async throws {
        let error = await #expect(throws: TableError.self) { try await Table(text) }
        #expect(error?.description.contains("--column") == true)
    }

    @Test("a stream of users for the API needs names", arguments: ["user_id\n783214", "did:plc:a\ndid:plc:b"])
    func idsForUsers(text: String) async throws {
        let error = await #expect(throws: TableError.self) { try await Table(text, .users) }
        #expect(error?.description.contains("only account ids") == true)
    }

    @Test("a column that does not exist is refused with a list of those that do", arguments: ["Konto", "0", "3"])
    func missing(column: String) async {
        let error = await #expect(throws: TableError.self) { try await Table("Name,Twitter\nAnn,a", column: column) }
        #expect(error?.field == "column")
        #expect(error?.description.contains(#"1 "Name", 2 "Twitter""#) == true)
        #expect(error?.description.hasSuffix("--column 2") == true)
    }
}
