import Coordinator
import Testing

@Suite("The waits of one long poll")
struct LongPollWaitTests {
    @Test("it is over at its deadline, or when the node shuts down")
    func end() {
        let poll = LongPoll(until: .seconds(30))
        #expect(!poll.isOver(at: .seconds(29), isDraining: false))
        #expect(poll.isOver(at: .seconds(30), isDraining: false))
        #expect(poll.isOver(at: .seconds(1), isDraining: true))
    }

    @Test("the first wait sets the timer, and a request that was woken but got nothing wakes the next one")
    func twoWaits() {
        var poll = LongPoll(until: .seconds(30))
        poll.beginAttempt(inRound: 1)
        let first = poll.beginWait(at: .seconds(2), inRound: 1)
        #expect(first.timer == .seconds(28))
        #expect(!first.wakesNext)
        poll.beginAttempt(inRound: 2)
        let second = poll.beginWait(at: .seconds(9), inRound: 2)
        #expect(second.timer == nil)
        #expect(second.wakesNext)
    }

    @Test("work that arrives during an attempt wakes a request")
    func workDuringAttempt() {
        var poll = LongPoll(until: .seconds(30))
        poll.beginAttempt(inRound: 1)
        let wait = poll.beginWait(at: .seconds(2), inRound: 2)
        #expect(wait.wakesNext)
    }
}
