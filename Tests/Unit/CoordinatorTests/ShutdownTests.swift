import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("Requests that are under way when the node shuts down")
struct ShutdownTests {
    /// Starts the shutdown after `steps` events of the simulation, and returns as soon as the request is answered.
    private func answer<Answer>(to request: Request<Answer>, in test: TestNode, after steps: Int) throws -> Answer {
        let id = try #require(test.node.submit(request))
        var answer: Result<Answer, Refusal>?
        for step in 0..<1000 where answer == nil {
            if step == steps { test.node.drain() }
            _ = try test.node.cluster.step()
            answer = test.node.takeAnswer(to: id)
        }
        return try #require(answer).get()
    }

    @Test("a job is confirmed only after every shard has started it", arguments: 0..<10)
    func job(steps: Int) throws {
        let test = try TestNode()
        let job = JobCall(Marking(service: .dmcheck, lane: .normal), id: JobID(proxy: 1))
        _ = try answer(to: job.by(.node), in: test, after: steps)
        #expect(test.script.exchange.map(\.shard).sorted() == test.shards)
    }

    @Test("a change of a service is confirmed when every shard has it", arguments: 0..<10)
    func service(steps: Int) throws {
        let test = try TestNode()
        _ = try answer(to: RegistryCall(.setServiceState(.dmcheck, .paused)).by(.node), in: test, after: steps)
        #expect(test.script.commands.map(\.shard).sorted() == test.shards)
    }

    @Test("the view of the cluster waits for its digests", arguments: 0..<10)
    func digests(steps: Int) throws {
        let test = try TestNode()
        test.script.onCommand = { _, _ in .digest([1]) }
        let view = try answer(to: ClusterCall(digest: true).by(.node), in: test, after: steps)
        #expect(view.shards.flatMap(\.replicas).map(\.digest) == [[1], [1], [1], [1]])
    }

    @Test("a registration is written once", arguments: 0..<4)
    func registration(steps: Int) throws {
        let test = try TestNode()
        test.script.onCommand = { _, _ in .refused(.identityTaken(field: "id")) }
        let registration = Registration(screenName: "ann", secret: .simulated(2), capability: nil, invited: false)
        #expect(throws: Refusal.identityTaken(field: "id")) {
            try answer(
                to: RegistrationCall(client: test.client, registration: registration).by(.nobody), in: test,
                after: steps)
        }
        try test.node.run(for: .seconds(1))
        #expect(test.script.exchange.count == 1)
    }
}
