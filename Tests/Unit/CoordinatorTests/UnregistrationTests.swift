import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("Unregistering")
struct UnregistrationTests {
    private func begin(_ test: TestNode, open: [SlotAsk]) {
        test.script.onCommand = { command, _ in
            if case .beginUnregister = command { .ending(generation: 3, open: open) } else { nil }
        }
    }

    @Test("it is answered only after every slot was closed by a committed cancel")
    func T_7_4_3_cancelsFirst() throws {
        let test = try TestNode()
        let slots = [ask(1, at: test.shards[0], secret: 4), ask(2, at: test.shards[3], secret: 5)]
        begin(test, open: slots)
        #expect(try test.answer(to: UnregisterCall(client: test.client).by(test.caller)).isDone)
        let steps = test.script.exchange.map { name(of: $0.command) }
        #expect(steps.first == "beginUnregister")
        #expect(steps.last == "finishUnregister")
        #expect(steps.count { $0 == "cancel" } == 2)
        #expect(steps.count { $0 == "slotCancelled" } == 2)
        for slot in slots {
            let cancel = try #require(
                test.script.exchange.firstIndex { $0.command == .cancel(slot.lease, client: test.client) })
            let closed = try #require(
                test.script.exchange.firstIndex { $0.command == .slotCancelled(slot: slot.slot, lease: slot.lease) })
            #expect(cancel < closed)
        }
    }

    @Test("it ends only the registration that it read at its start")
    func endsOneRegistration() throws {
        let test = try TestNode()
        test.script.onQuery = { query, _ in
            if case .mayUnregister = query { .registration(generation: 7) } else { nil }
        }
        test.script.onCommand = { command, _ in
            if case .beginUnregister = command { .refused(.registeredAgain) } else { nil }
        }
        let answer = try test.answer(to: UnregisterCall(client: test.client).by(test.caller))
        #expect(answer.refusal == .unavailable(.notApplied, retryAfterSeconds: 1))
        #expect(
            test.script.exchange.map(\.command) == [
                .beginUnregister(test.client, by: .client(.simulated(2)), generation: 7)
            ])
    }

    @Test("a slot that is still open is cancelled before the answer")
    func cancelsWhatIsLeft() throws {
        let test = try TestNode()
        let late = ask(8, at: test.shards[2], secret: 6)
        var attempts = 0
        test.script.onCommand = { command, _ in
            switch command {
            case .beginUnregister: return .ending(generation: 3, open: [])
            case .finishUnregister:
                attempts += 1
                return attempts == 1 ? .ending(generation: 3, open: [late]) : .done
            default: return nil
            }
        }
        #expect(try test.answer(to: UnregisterCall(client: test.client).by(test.caller)).isDone)
        #expect(test.script.exchange.contains { $0.command == .cancel(late.lease, client: test.client) })
    }

    @Test("a concurrent lease request does not receive its grant")
    func endsLeaseRequests() throws {
        let test = try TestNode()
        begin(test, open: [])
        let request = try #require(test.node.submit(test.order(waitSeconds: 20)))
        try test.node.run(for: .seconds(1))
        #expect(try test.answer(to: UnregisterCall(client: test.client).by(test.caller)).isDone)
        try test.node.run(for: .seconds(1))
        #expect(test.node.takeAnswer(to: request)?.refusal == .unauthenticated)
    }

    @Test("another client's id is forbidden, and an unknown caller is unauthenticated")
    func T_7_1_7_anothersId() throws {
        let test = try TestNode()
        let other = ClientID(rawValue: 99)
        #expect(
            try test.answer(to: UnregisterCall(client: other).by(test.caller)).refusal
                == .forbidden("a client may only do this for itself"))
        test.script.onQuery = { query, _ in
            if case .authenticate = query { .refused(.unauthenticated) } else { nil }
        }
        #expect(try test.answer(to: UnregisterCall(client: other).by(test.caller)).refusal == .unauthenticated)
        #expect(test.script.exchange.isEmpty)
    }
}
