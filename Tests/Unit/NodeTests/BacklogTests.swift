import Coding
import Node
import ShardMessages
import Testing
import Values

@Suite("A follower gathers committed entries")
struct BacklogTests {
    @Test("the entries of a round need one timer, and are taken together")
    func oneBatch() {
        var backlog = Backlog<Int>()
        let turns = (1...3).map { backlog.add([$0], bytes: 10, until: .longRound) }
        let taken: [Int] = backlog.take()
        let next = backlog.add([4], bytes: 10, until: .longRound)
        #expect(turns == [.longRound, nil, nil])
        #expect(taken == [1, 2, 3])
        #expect(next == .longRound)
    }

    @Test("an entry that cannot wait so long takes the earlier ones along")
    func earlierTurn() {
        var backlog = Backlog<Int>()
        let wanted: [Backlog<Int>.Turn] = [.longRound, .shortRound, .longRound, .now]
        let turns = wanted.enumerated().map { backlog.add([$0.offset], bytes: 10, until: $0.element) }
        let taken: [Int] = backlog.take()
        #expect(turns == [.longRound, .shortRound, nil, .now])
        #expect(taken == [0, 1, 2, 3])
    }

    @Test("what a new leader must apply first is bounded")
    func bounded() {
        var backlog = Backlog<Int>()
        let turns = [Backlog<Int>.mostBytes, 1].map { backlog.add([$0], bytes: $0, until: .longRound) }
        #expect(turns == [.longRound, .now])
    }

    @Test("only the steps of a lease wait for the long round, and not a digest or a job")
    func kinds() {
        let commands: [Command] = [.keepSources([]), .inboxes([]), .digest, .jobStep, .purge]
        let entries: [[UInt8]] = commands.map {
            CommandEnvelope(stamp: Timestamp(milliseconds: 1), seed: RandomSeed(rawValue: 1), command: $0).encoded()
        }
        #expect(entries.map(CommandEnvelope.isStepOfLease) == [true, true, false, false, false])
        #expect(!CommandEnvelope.isStepOfLease([]))
    }
}
