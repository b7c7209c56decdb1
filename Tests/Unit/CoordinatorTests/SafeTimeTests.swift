import Consensus
import Coordinator
import Testing

@Suite("The time up to which a replica is known to be complete")
struct SafeTimeTests {
    private func word(_ index: UInt64, at seconds: Int) -> SafeTime.Confirmation {
        SafeTime.Confirmation(index: LogIndex(index), moment: .seconds(seconds))
    }

    @Test("there is no safe time before the first announcement")
    func silent() {
        #expect(SafeTime().moment(handedOut: LogIndex(9)) == nil)
    }

    @Test("an announced time counts once the replica has reached its index")
    func reached() {
        var time = SafeTime()
        time.learn(word(5, at: 10), handedOut: LogIndex(4))
        #expect(time.moment(handedOut: LogIndex(4)) == nil)
        #expect(time.moment(handedOut: LogIndex(5)) == .seconds(10))
    }

    @Test("an earlier time that arrives late does not lower the safe time")
    func late() {
        var time = SafeTime()
        time.learn(word(5, at: 10), handedOut: LogIndex(5))
        time.learn(word(3, at: 8), handedOut: LogIndex(5))
        #expect(time.moment(handedOut: LogIndex(5)) == .seconds(10))
    }

    @Test("the safe time advances on a replica that is always slightly behind")
    func underLoad() {
        var time = SafeTime()
        for step in 1...100 {
            time.learn(word(UInt64(10 * step), at: step), handedOut: LogIndex(UInt64(10 * step - 5)))
        }
        #expect(time.moment(handedOut: LogIndex(995)) == .seconds(99))
    }

    @Test("the safe time does not advance on a stalled replica")
    func standsStill() {
        var time = SafeTime()
        time.learn(word(5, at: 10), handedOut: LogIndex(5))
        for step in 11...50 { time.learn(word(UInt64(step), at: step), handedOut: LogIndex(5)) }
        #expect(time.moment(handedOut: LogIndex(5)) == .seconds(10))
    }
}
