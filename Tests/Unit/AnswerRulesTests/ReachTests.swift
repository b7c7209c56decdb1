import AnswerRules
import Testing
import Values

@Suite("Whom the senders can write to")
struct ReachTests {
    /// The senders are ann (bit 0) and bo (bit 1).
    struct Case {
        var name = "cy.example"
        var id = "did:plc:cy"
        var senders = ["ann", "bo"]
        var verdict: Verdict? = .nonDM
        var flags: Set<AnswerFlag> = []
        var follows = 0
        var followed = 0
        var blocks = 0
        var hasTies = true
        /// `canWrite`, `why`, `via`, `followsYou` and `youFollow`.
        let then: String
    }

    static let cases = [
        Case(verdict: .dm, then: "yes,open,ann bo,no,no"),
        Case(verdict: .dm, follows: 1, followed: 2, then: "yes,open,ann bo,yes,yes"),
        Case(verdict: .dm, follows: 1, blocks: 1, then: "yes,open,bo,no,no"),
        Case(verdict: .dm, blocks: 3, then: "no,blocked,,no,no"),
        Case(flags: [.followingOnly], follows: 2, then: "yes,followsYou,bo,yes,no"),
        Case(flags: [.followingOnly], follows: 2, blocks: 2, then: "no,blocked,,no,no"),
        Case(flags: [.followingOnly], followed: 1, blocks: 2, then: "no,notFollowing,,no,yes"),
        Case(follows: 3, then: "no,closed,,yes,no"),
        Case(verdict: .suspended, hasTies: false, then: "no,gone,,,"),
        Case(verdict: .nonexistent, follows: 1, then: "no,gone,,,"),
        Case(verdict: .protected, flags: [.optedOut], follows: 1, then: ",optedOut,,,"),
        Case(verdict: .dm, hasTies: false, then: ",,,,"),
        Case(verdict: .unknown, then: ",,,,"),
        Case(verdict: nil, then: ",,,,"),
        Case(senders: [], verdict: .suspended, then: ",,,,"),
        Case(id: "did:plc:ann", senders: ["ann"], verdict: .dm, then: ",self,,no,no"),
        Case(id: "did:plc:ann", verdict: .dm, then: "yes,open,bo,no,no"),
        Case(name: "cy", id: "7", senders: ["ann"], verdict: .dm, follows: 1, then: "yes,followsYou,ann,yes,no"),
        Case(name: "cy", id: "7", senders: ["ann"], verdict: .protected, then: "no,closed,,no,no"),
    ]

    @Test(arguments: cases)
    func answer(row: Case) throws {
        let account = NamedAccount(screenName: try #require(ScreenName(row.name)), accountID: AccountID(row.id))
        let ties = Ties(followsSenders: row.follows, followedBySenders: row.followed, blocks: row.blocks)
        let reach = Reach(
            of: account, verdict: row.verdict, flags: row.flags, ties: row.hasTies ? ties : nil,
            senders: row.senders.map { (AccountID("did:plc:\($0)"), $0) })
        let cells = [
            Reach.word(for: reach.canWrite), reach.why?.rawValue ?? "", reach.via.joined(separator: " "),
            Reach.word(for: reach.followsYou), Reach.word(for: reach.youFollow),
        ]
        #expect(cells.joined(separator: ",") == row.then)
        #expect(Reach(cells: cells) ?? Reach() == reach)
    }

    @Test("a mark overrules every answer of the platform", arguments: [true, false, nil] as [Bool?])
    func markOverrules(answer: Bool?) {
        #expect(Reach.canWrite(byPlatform: answer, isMarked: true) == false)
        #expect(Reach.canWrite(byPlatform: answer, isMarked: false) == answer)
    }
}
