import CheckClient
import Synchronization
import Testing

@Suite("Occasional calls share the connection of a long poll")
struct ConnectionTurnsTests {
    @Test("a call waits for the end of the poll")
    func order() async {
        let turns = ConnectionTurns()
        let events = Mutex<[String]>([])
        let poll = await turns.forPoll()
        async let call: Void = {
            await turns.betweenPolls().finish()
            events.withLock { $0.append("call") }
        }()
        for _ in 0..<100 { await Task.yield() }
        events.withLock { $0.append("end of the poll") }
        poll.finish()
        await call
        #expect(events.withLock { $0 } == ["end of the poll", "call"])
    }
}
