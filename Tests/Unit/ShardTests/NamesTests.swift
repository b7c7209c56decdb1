import Coding
import ShardMessages
import Testing
import Values

@Suite("Names as the interface writes them")
struct NamesTests {
    @Test("a screen name may hold exactly the ASCII letters, digits and underscores")
    func screenNameAlphabet() {
        for code in UInt8.min...UInt8.max {
            let character = Character(Unicode.Scalar(code))
            let isAllowed = character.isASCII && (character.isLetter || character.isNumber || character == "_")
            // A name that is folded already takes another path than one with a capital.
            for text in ["a\(character)", "A\(character)"] {
                #expect(ScreenName(text)?.folded == (isAllowed ? text.lowercased() : nil), "character \(code)")
            }
        }
    }

    @Test("every verdict is found by its name, and nothing else is")
    func verdicts() {
        for verdict in Verdict.allCases { #expect(Verdict(name: verdict.name) == verdict) }
        for other in ["", "DM", "nonDM", "dm ", "deleted"] { #expect(Verdict(name: other) == nil) }
    }

    @Test("a handle is a domain name of at most 253 characters, and is folded")
    func handles() {
        let label = String(repeating: "a", count: 63)
        let longest = "\(label).\(label).\(label).\(label.dropLast(2))"
        for text in ["a.b", "Ann-1.Bsky.Social", "8.cn", "xn--ls8h.example", longest] {
            #expect(ScreenName(text)?.folded == text.lowercased())
            #expect(ScreenName(text)?.platform == .bluesky)
        }
        #expect(ScreenName("ann")?.platform == .x)
        let others = [
            ".", "a.", ".a", "a..b", "-a.b", "a-.b", "a_b.c", "a b.c", "é.fr", "1.5", "10.0.0.1", "handle.invalid",
            "Handle.INVALID", "\(label)a.b", "\(longest)a",
        ]
        for text in others { #expect(ScreenName(text) == nil, "\(text)") }
    }

    @Test("a DID has a method, an identifier and at most 128 characters; it is no client id")
    func dids() {
        let longest = "did:web:" + String(repeating: "a", count: 120)
        for text in ["did:plc:z72i7hdynmk6r22z27h6tvur", "did:web:Example.org%3A80", longest] {
            #expect(AccountID(text)?.text == text)
            #expect(AccountID(text)?.platform == .bluesky)
            #expect(ClientID(text) == nil)
        }
        let others = ["did:", "did:plc", "did:plc:", "did::a", "DID:plc:a", "did:plc:a,b", "did:plc:a%", "\(longest)a"]
        for text in others { #expect(AccountID(text) == nil, "\(text)") }
    }

    @Test("a packed X user takes one byte more than its name")
    func packedSize() {
        let user = UserReference(screenName: name("abcdefghijklmno"))
        let one = Command.addUsers([user], mark: nil).encoded().count
        let two = Command.addUsers([user, user], mark: nil).encoded().count
        #expect(two - one == 16)
    }

    @Test("a screen name is folded, and must have one to fifteen valid characters")
    func screenNames() {
        #expect(ScreenName("Some_Body9")?.folded == "some_body9")
        let line = "x,AbCdEfGhIjKlMnO,y"
        #expect(line.split(separator: ",").compactMap { ScreenName($0)?.folded } == ["x", "abcdefghijklmno", "y"])
        for other in ["", "a b", "é", "a-b", "abcdefghijklmnop", "a\0"] {
            #expect(ScreenName(other) == nil, "\(other)")
        }
    }
}
