import ShardMessages
import Testing
import Values

@Suite("The check that has decided who can write to an account")
struct DecidingCheckTests {
    @Test("it is the last check of dm, or the first of the present absence, among all aliases")
    func throughAbsences() {
        let steps: [(question: Question, verdict: Verdict, deciding: Int64?)] = [
            (.followings, .listed, nil), (.dm, .dm, 2), (.dm, .dm, 3), (.followings, .listed, 3), (.dm, .unknown, 3),
            (.dm, .protected, 6), (.followings, .nonexistent, 7), (.dm, .nonexistent, 7), (.dm, .nonDM, 9),
            (.dm, .nonexistent, 10),
        ]
        let checks = zip(Int64(1)..., steps).map { time, step in
            PastCheck(
                at: Timestamp(milliseconds: time), question: step.question, verdict: step.verdict, isWholeList: false,
                isAbsent: [.protected, .nonexistent].contains(step.verdict))
        }
        let history = AccountHistory([Int64(0), 1].map { user in checks.filter { $0.at.milliseconds % 2 == user } })
        #expect(checks.map { history.decidingCheck(at: $0.at)?.milliseconds } == steps.map(\.deciding))
    }
}
