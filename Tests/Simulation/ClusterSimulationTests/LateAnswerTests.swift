import ClusterSimulation
import Coordinator
import HashRing
import Testing

@Suite("Answers that arrive after the caller has restarted")
struct LateAnswerTests {
    @Test("a restarted node gives no call the id of an earlier one, whose answer may still come")
    func callIDsAreNew() throws {
        let three = try ThreeNodes(seed: 1)
        let caller = try three.node("n3")

        func callsAfterRestart() throws -> Set<CallID> {
            var ids: Set<CallID> = []
            caller.crash()
            three.cluster.onEffect = { effect, node in
                guard node === caller, case .send(_, let messages) = effect else { return }
                for case .call(let id, _) in messages { ids.insert(id) }
            }
            try caller.boot()
            try three.cluster.run(for: .seconds(2))
            _ = try three.view(at: caller)
            try #require(!ids.isEmpty)
            return ids
        }

        let (earlier, later) = (try callsAfterRestart(), try callsAfterRestart())
        #expect(earlier.isDisjoint(with: later))
    }
}
