import AnswerRules
import Testing
import Values

@Suite("The addresses and the titles of several groups")
struct SeveralGroupsTests {
    private static let post = "https://bsky.app/profile/me.example/post/3k"

    private func titles(_ given: String...) -> GroupTitles {
        GroupTitles(given.enumerated().map { (.list(owner: nil, key: "k\($0)"), $1) })
    }

    private func lists(_ count: Int) -> String { (1...count).map { "x.com/i/lists/\($0)" }.joined(separator: " ") }

    @Test("addresses keep their order, and each group is there once")
    func addresses() throws {
        let list = try GroupList(" \(Self.post)/reposted-by\r\n\(Self.post)/liked-by?ref=1\t\(Self.post)/reposted-by/ ")
        #expect(list.kinds == [.reposts(owner: "me.example", key: "3k"), .likes(owner: "me.example", key: "3k")])
        #expect(list.kinds.map(BlueskyPlatform.address) == ["\(Self.post)/reposted-by", "\(Self.post)/liked-by"])
        #expect(try GroupList(lists(20) + " " + lists(1)).all.count == 20)
        #expect(try GroupList("[my own list](https://x.com/i/lists/1)").kinds == [.list(owner: nil, key: "1")])
    }

    @Test("a refusal names its cause")
    func refusals() {
        for (text, cause) in [
            (" ", "missing"), (lists(21), "at most 20"), (lists(1) + "?" + String(repeating: "a", count: 6000), "6000"),
            (lists(1) + " go.bsky.app/A", "one platform"), (lists(1) + " a.csv", "'a.csv' is not a group"),
            (Self.post + "/?ref=1", "\(Self.post)/liked-by or \(Self.post)/reposted-by"),
            ("at://did:plc:me/app.bsky.feed.post/3k", "https://bsky.app/profile/did:plc:me/post/3k/liked-by"),
            (Self.post + "/quotes", "is not a group"),
        ] {
            #expect { try GroupList(text) } throws: { "\($0)".contains(cause) }
        }
    }

    @Test("whatever strangers call their groups, a cell can be read back")
    func strangersTitles() {
        let titles = titles("a; b", " =1+1\n\u{1B}x ", "", "Same", "Same", "Same (k4)", ";\u{301}")
        #expect(titles.all == ["a, b", "=1+1 x", "list k2", "Same (k3)", "Same (k4)", "Same (k4) (6)", ",\u{301}"])
        for chosen in [Set(0..<7), [], [1, 4], [5]] {
            #expect(titles.positions(in: titles.cell(where: chosen.contains)) == chosen)
        }
    }

    @Test("a title is known as it was written beside other groups, or by a spreadsheet")
    func earlierTitles() {
        #expect(titles("Same", "=A").positions(in: "'=A;Same (k0)") == [0, 1])
        #expect(titles("Same").position(of: "Same (k1)") == nil)
    }
}
