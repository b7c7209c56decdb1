import Tables
import Testing
import Values

/// In the expected accounts, `-` stands for an invalid row.
@Suite("No row gets a stranger's account")
struct StrangerTests {
    private static let added = "accountID,currentName,verdict,checkedAt,changedAt,previousVerdict,flags"

    private static let columns: [(String, String)] = [
        ("user_name,user_screen_name\nGatehouse,old_gate\nThe Wet Stone,wet_stone", "old_gate wet_stone"),
        ("UserName,Handle\nGatehouse,@old_gate\nStony,@wet_stone", "old_gate wet_stone"),
        ("Username,Twitter\ngate77,https://x.com/old_gate\nstony,", "old_gate -"),
        ("Username,Twitter\nold_gate,https://x.com/old_gate\nstony,", "old_gate -"),
        ("Username,Twitter\na_1,x.com/old_gate\nb_2,no account\nc_3,no account\nd_4,no account", "old_gate - - -"),
        ("Twitter,\(added)\nOxfam,783214,oxfam_gb,dm,,,,\nOpen,6253282,wet_stone,dm,,,,", "oxfam:783214 open:6253282"),
        ("username,twitter_username\ngate77,old_gate", "old_gate"),
        ("username,Bluesky\njo.smith,jo.bsky.social", "jo.bsky.social"),
        ("Twitter,Page\nGatehouse,x.com/old_gate\nThe Wet Stone,x.com/wet_stone", "old_gate wet_stone"),
        ("username,link,quote_url\nold_gate,x.com/old_gate/status/1,x.com/wet_stone/status/2", "old_gate"),
        ("screen_name,mention\nold_gate,@wet_stone", "old_gate"),
        ("username,email\nold_gate,old_gate@example.org", "old_gate"),
        (
            "Twitter\n@a_1\nno\nnan\nTBD\n@b_2\nold_gate\n@no\n@c_3\n@d_4\nnytimes",
            "a_1 - - - b_2 old_gate no c_3 d_4 nytimes"
        ),
        ("Twitter\n@a_1\nnincs\n@b_2\nnincs\nkA\n@c_3", "a_1 - b_2 - - c_3"),
        ("Twitter\ncnn\nbbc\nunknown\nbbc", "cnn bbc - bbc"),
        (
            "url\nbsky.app/profile/a.example/lists/3k\nhttps://bsky.app/profile/a.example/post/3k/liked-by\n"
                + "https://bsky.app/starter-pack/a.example/3k\nhttps://x.com/ann_x/status/1/retweets\nx.com/ann_x/lists/news\n"
                + "https://bsky.app/profile/a.example/post/3k\nx.com/ann_x/likes\nx.com/lists",
            "- - - - - a.example ann_x lists"
        ),
    ]

    @Test("cells outrank headings, and words that stand for no account are none", arguments: columns)
    func names(text: String, accounts: String) async throws {
        #expect(try await Table(text).accounts == accounts)
    }

    @Test(
        "a file that leaves a doubt is refused",
        arguments: [
            "Username,Link\ngate77,https://x.com/old_gate", "username,handle\ngate77,old_gate",
            "handle,Profile\nlogin_1,@ann_lee", "screen_name,Twitter\nlogin_1,x.com/ann_lee",
            "username,link\nReuters,x.com/other_1/status/1", "user_name,city\nAnn Lee,Oslo\nBob,Rome\nCara M,Bern",
            "Username,Social\na_1,x.com/ann_lee\nb_2,example.org/b\nc_3,example.org/c\nd_4,example.org/d",
            "Account address,Show boosts,Notify on new posts,Languages\nann@social.example,true,false,en",
            "friends,ann@social.example\nnews,bob@social.example",
            #"{"username":"ann","acct":"ann@social.example","url":"https://social.example/@ann"}"#,
            "Name,user_id\nAnn Smith,1\nBob Jones,2\nCy Young,4",
        ])
    func doubts(text: String) async throws {
        let error = await #expect(throws: TableError.self) { try await Table(text) }
        #expect(error?.description.contains("--column") == true)
    }

    /// The heading and the cells of the ids, and those that are used.
    private static let ids: [(String, [String], [String])] = [
        ("user_id", ["1", "2", "3"], []), ("Account ID", ["17", "4711", "250"], []),
        ("user_id", ["100001", "100002", "100004"], []),
        ("user_id", ["1134030472427835392", "1134030472427835400", "783214"], []),
        ("user_id", ["1134030472427835392", "1134030472427835393"], ["1134030472427835392", "1134030472427835393"]),
        ("user_id", ["783214", "6253282", "1134030472427835392"], ["783214", "6253282"]),
        ("user_id", ["12", "783214", "6253282", "gone"], ["12", "783214", "6253282"]),
        ("Twitter ID", ["783214", "6253282", "unknown"], ["783214", "6253282"]),
        ("user_id", ["x783214", "x1134030472427835393"], ["783214", "1134030472427835393"]),
        ("id", ["783214", "1134030472427835393"], ["783214", "1134030472427835393"]),
        ("id", ["1134030472427835393", "1134030472427835397"], []),
    ]

    @Test("an id is used only if it is believable, and the owner is told", arguments: ids)
    func believable(heading: String, cells: [String], used: [String]) async throws {
        let table = try await Table("\(heading),Twitter\n" + cells.enumerated().map { "\($1),@name_\($0)\n" }.joined())
        #expect(table.rows.compactMap(\.user?.accountID?.text) == used && table.rows.allSatisfy { $0.user != nil })
        #expect(table.layout.notes.idColumn == (used.isEmpty ? nil : heading))
        if used.isEmpty { #expect(table.layout.notes.remarks.first?.contains("--id-column 1") == true) }
    }

    @Test("the platform's ids are found beside a table's own, and --id-column decides")
    func idColumn() async throws {
        let file = Array("account_id,twitter_id,handle,Note\n1,783214,old_gate,hello".utf8)
        for (wanted, accounts) in [(nil, "old_gate:783214"), ("1", "old_gate:1"), ("none", "old_gate")] {
            #expect(try await Table(file, .dataset, ReadingChoices(idColumn: wanted)).accounts == accounts)
        }
        for wanted in ["Note", "nothing", "handle"] {
            let error = await #expect(throws: TableError.self) {
                try await Table(file, .dataset, ReadingChoices(idColumn: wanted))
            }
            #expect(error?.field == "idColumn")
        }
        #expect(try await Table("id,author_id,author_handle\n5,783214,old_gate").accounts == "old_gate:783214")
        #expect(try await Table("user_id,screen_name\nx783214,old_gate", .users).accounts == "old_gate:783214")
        #expect(try await Table("user_id,handle\n1,a_1\n2,b_2\n3,c_3", .users).accounts == "a_1 b_2 c_3")
    }

    @Test(
        "an edited cell wins over the id of its earlier answer",
        arguments: [
            ("b.example,did:plc:a,did:plc:a,a.example,dm,,,,", "b.example"),
            ("@A.example,,did:plc:a,a.example,dm,,,,", "a.example:did:plc:a"),
            ("b.example,,did:plc:a,a.example,dm,,,,renamed followingOnly", "b.example:did:plc:a"),
            ("b.example,,did:plc:a,,nonexistent,,,,", "b.example:did:plc:a"),
            ("did:plc:b,,did:plc:a,a.example,dm,,,,", "id:did:plc:b:did:plc:b"),
            ("old_gate,,1134030472427835000,old_gate,dm,,,,", "old_gate"),
        ])
    func edited(row: String, account: String) async throws {
        let table = try await Table("handle,did,\(Self.added)\n\(row)")
        #expect(table.accounts == account)
        #expect((table.rows.first?.earlier == nil) == ["b.example", "id:did:plc:b:did:plc:b"].contains(account))
    }

    @Test(
        "a saved page gives its accounts, and never its cursor",
        arguments: [
            #""repostedBy":[VIEW],"uri":"at://did:plc:o/app.bsky.feed.post/3k""#,
            #""likes":[{"actor":VIEW,"createdAt":"2025-01-21T17:59:29.812Z"}]"#,
            #""list":{"name":"Friends"},"items":[{"uri":"at://did:plc:o/x/3k","subject":VIEW}]"#, #""mutes":[VIEW]"#,
        ])
    func pages(members: String) async throws {
        let page = members.replacing("VIEW", with: #"{"did":"did:plc:a","handle":"a.example"}"#)
        #expect(try await Table(#"{\#(page),"cursor":"did:plc:z"}"#).accounts == "a.example:did:plc:a")
    }

    @Test("a path reaches into JSON, also where that stands in a cell of CSV")
    func nested() async throws {
        let lines =
            #"{"user_id":"783214","user":{"handle":"a.example","did":"did:plc:a"}}"# + "\n" + #"{"user":null,"n":1}"#
        let table = try await Table(lines, column: "user.handle")
        #expect(table.accounts == "a.example:did:plc:a -" && table.layout.headings == ["user_id", "user", "n"])
        #expect(
            try await Table("n,user\n1,\"{\"\"a\"\":[\"\"old_gate\"\"]}\"", column: "user.a.0").accounts == "old_gate")
        let error = await #expect(throws: TableError.self) {
            try await Table(#"{"post":{"by":{"handle":"a.example"}}}"#)
        }
        #expect(error?.description.contains(#"--column "post.by.handle""#) == true)
    }

    @Test("typos are listed apart from empty cells")
    func typos() async throws {
        let notes = try await Table("Name,Bluesky\nAnn,\nBob,b.example\nCy,c example\nDi,N/A").layout.notes
        #expect(notes.emptyCells == 2 && notes.invalidCells == 1)
        #expect(notes.firstInvalid.map { "\($0.line) \($0.value)" } == ["4 c example"])
    }
}
