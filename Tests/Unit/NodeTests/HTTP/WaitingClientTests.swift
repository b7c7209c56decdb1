import Coordinator
import HTTPServer
import NIOCore
import Routes
import ShardMessages
import Testing

@Suite("I24: the calls of waiting clients start together")
struct WaitingClientTests {
    private let crowd = WaitingCrowd()

    private func client(_ id: Int, secret: Character = "s") -> Caller {
        Caller(authorization: "Bearer \(id).\(String(repeating: secret, count: 43))")
    }

    private func answer(_ caller: Caller, retry seconds: Int?, status: Int = 200) {
        let answer = Answer(status: status, body: .none)
        crowd.note(seconds.map { answer.with("Retry-After", String($0)) } ?? answer, to: caller)
    }

    /// In milliseconds.
    private func start(_ caller: Caller, at time: UInt64 = 1, owner: RouteOwner = .callersHome) -> UInt64? {
        crowd.start(ofCallBy: caller, to: owner, at: .uptimeNanoseconds(time * 1_000_000))
            .map { $0.uptimeNanoseconds / 1_000_000 }
    }

    @Test("those who were sent away for long wait for the same tick, but not with a report")
    func commonTick() {
        answer(client(1), retry: 10)
        answer(client(2), retry: 50)
        #expect([start(client(1), at: 101), start(client(2), at: 199), start(client(2), at: 200)] == [200, 200, 300])
        #expect(start(client(1), owner: .lease) == nil)
        #expect(start(client(1, secret: "t")) == nil)
    }

    @Test("a small crew does not wait, nor a client that was refused, nor one that has got a lease")
    func others() {
        answer(client(1), retry: 9)
        answer(client(2), retry: 60, status: 429)
        answer(client(3), retry: 30)
        answer(client(3), retry: nil)
        #expect((1...3).allSatisfy { start(client($0)) == nil })
    }

    @Test("the memory is bounded")
    func bound() {
        for id in 1...WaitingCrowd.limit + 1 { answer(client(id), retry: 30) }
        #expect([start(client(1)), start(client(WaitingCrowd.limit + 1))] == [nil, 100])
    }
}
