import AnswerRules
import Testing
import Values

@Suite("Whether an account is gone or has opted out")
struct AccountAbsenceTests {
    static let rows: [(verdict: Verdict?, flags: Set<AnswerFlag>, absence: AccountAbsence?)] = [
        (.dm, [], nil), (.unknown, [], nil), (.protected, [], nil), (nil, [.protected], nil), (nil, [.failed], nil),
        (.nonexistent, [], .gone), (.suspended, [], .gone), (nil, [.nonexistent], .gone), (nil, [.suspended], .gone),
        (.protected, [.optedOut], .optedOut), (nil, [.optedOut], .optedOut), (.suspended, [.optedOut], .gone),
    ]

    @Test(arguments: rows)
    func ofARow(verdict: Verdict?, flags: Set<AnswerFlag>, absence: AccountAbsence?) {
        #expect(AccountAbsence(verdict: verdict, flags: flags) == absence)
    }

    @Test("without flags, protected means opted out only on Bluesky")
    func ofAVerdict() {
        #expect(AccountAbsence(verdict: .protected, on: .bluesky) == .optedOut)
        #expect(AccountAbsence(verdict: .protected, on: .x) == nil)
        #expect(AccountAbsence(verdict: .nonDM, on: .bluesky) == nil)
    }
}
