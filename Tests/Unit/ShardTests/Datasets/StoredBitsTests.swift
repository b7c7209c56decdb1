import Shard
import ShardMessages
import Testing
import Values

/// Some stored bits are found by shifting with a question's number, and other bits follow them without a gap.
@Suite("The stored bits of each question")
struct StoredBitsTests {
    private let remedy: Comment = "a new question needs bits of its own, above all that are in use"

    private func bits(_ change: (inout Standing) -> Void) -> Int {
        var standing = Standing(on: .x)
        change(&standing)
        return standing.proxy
    }

    @Test("in an account's standing, they collide with no other bit")
    func standing() {
        let anyFailure = bits { $0.noteFailure(of: .dm, inDetail: false) }
        var used = anyFailure | Standing.countedElsewhere.proxy | Standing.otherAccount.proxy
        used |= bits { $0.noteMissingTies(hasFailed: false) }
        used |= bits { $0.canWrite = true } | bits { $0.canWrite = false }
        for verdict in Verdict.allCases { used |= bits { $0.verdict = verdict } }
        for platform in Platform.allCases { used |= Standing(on: platform).proxy }
        used |= bits { $0.noteWait(for: .dm, isUndecided: true) } ^ bits { $0.noteWait(for: .dm, isUndecided: false) }
        for question in Question.allCases {
            let waits = bits { $0.noteWait(for: question, isUndecided: false) }
            let failed = bits { $0.noteFailure(of: question, inDetail: true) } & ~anyFailure
            for bit in [waits, failed] {
                #expect(bit.nonzeroBitCount == 1, remedy)
                #expect(used & bit == 0, remedy)
                used |= bit
            }
        }
    }

    @Test("in a user's marks, they collide with no other question's")
    func marks() {
        let bits = Question.allCases.flatMap { [UserMarks.ordered($0), UserMarks.leftBehind($0)] }
        #expect(Set(bits.map(\.rawValue)).count == bits.count, remedy)
    }
}
