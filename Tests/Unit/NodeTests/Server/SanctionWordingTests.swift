import Routes
import Testing

@Suite("The reason for a client's sanction")
struct SanctionWordingTests {
    @Test("a part is never greater than its total")
    func deadLeases() {
        #expect(SanctionWording.shown("12 of 10 buckets died") == "12 of 12 leases missed their deadline")
        #expect(SanctionWording.shown("6 of 10 buckets died") == "6 of 10 leases missed their deadline")
    }

    @Test("asking too often names the limit")
    func askedTooOften() {
        let shown: String = SanctionWording.shown("asked 31 times in one window after its users were used up")
        #expect(shown == "asked for work 31 times after reaching its limit of users")
    }

    @Test("an operator's words stay", arguments: ["", "asked 3 times", "2 of 3 verdicts were wrong"])
    func ownWords(text: String) {
        #expect(SanctionWording.shown(text) == text)
    }
}
