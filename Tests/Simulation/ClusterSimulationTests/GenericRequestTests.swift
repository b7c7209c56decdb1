import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Requests that carry any command or query", .longComputation)
struct GenericRequestTests {
    private let root = ThreeNodes.caller

    @Test("they reach the owner or every shard from any node, and only for operators")
    func shards() throws {
        let three = try ThreeNodes(seed: 1)
        let node = try three.node("n2")
        let user = try three.user(in: ShardID(index: 2), at: node)
        let (add, owner) = (Command.addUsers([user], mark: nil), Owner.user(user.screenName))
        func answer<Answer>(_ call: some CoordinatorCall<Answer>, by caller: Caller = ThreeNodes.caller) throws
            -> Answer
        {
            try three.answer(to: call.by(caller), at: node).get()
        }

        #expect(throws: Refusal.unauthenticated) { try answer(CommandCall(add, to: owner), by: .nobody) }
        #expect(throws: Refusal.notFound("no such user")) { try answer(QueryCall.user(user.screenName)) }
        #expect(throws: Refusal.notFound("no shard 5; the shards are 1 to 4")) {
            try answer(CommandCall(add, to: .shard(ShardID(index: 4))))
        }
        try answer(CommandCall(add, to: owner))
        #expect(try answer(QueryCall.user(user.screenName)).user == user)
        #expect(try answer(QueryCall.statistics()).totals.users == 1)
        // Each of the four shards takes the user that a broadcast names.
        try answer(BroadcastCall(add))
        #expect(try answer(QueryCall.statistics()).totals.users == 4)
        let registry = try answer(RegistryReadCall())
        #expect(registry.members.count == 3 && registry.secrets == Registry().secrets)
    }

    @Test("counts cover every shard, also if the caller hangs up meanwhile")
    func abandonedCounts() throws {
        let three = try ThreeNodes(seed: 1)
        let node = try three.node("n2")
        let users = try ShardID.all(count: 4).map { try three.user(in: $0, at: node) }
        _ = try three.answer(to: AddUsersCall(users, mark: nil).by(root), at: node).get()
        let call = try #require(three.cluster.submit(CountsCall(service: .dmcheck).by(root), at: node))
        three.cluster.abandon(call)
        try three.cluster.run(for: .seconds(1))
        guard case .success(let counts) = three.cluster.takeAnswer(to: call) else {
            throw ThreeNodes.Unexpected(answer: "no counts")
        }
        #expect(counts.unmarked == 4)
    }
}
