import Checks
import ClusterSimulation
import Coordinator
import HashRing
import Testing

@Suite("Requests that carry any command or query")
struct GenericRequestTests {
    private let root = ThreeNodes.caller

    @Test("they reach the owner or every shard from any node, and only for operators")
    func shards() throws {
        let three = try ThreeNodes(seed: 1)
        let node = try three.node("n2")
        let user = try three.user(in: ShardID(index: 2), at: node)
        let (add, owner) = (Command.addUsers([user], mark: nil), Owner.user(user.screenName))
        func answer(_ request: Request) throws -> Response { try three.answer(to: request, at: node).get() }

        #expect(throws: Refusal.unauthenticated) { try answer(.command(.nobody, add, to: owner)) }
        #expect(throws: Refusal.notFound("no such user")) {
            try answer(.query(root, .user(user.screenName, asOf: nil), of: owner))
        }
        #expect(throws: Refusal.notFound("no such shard")) {
            try answer(.command(root, add, to: .shard(ShardID(index: 4))))
        }
        guard case .outcome(.added(let tally)) = try answer(.command(root, add, to: owner)),
            case .foundInAll(let results) = try answer(.queryOfAll(root, .statistics)),
            case .outcomes(let outcomes) = try answer(.commandToAll(root, .touch([]))),
            case .registry(let registry) = try answer(.readRegistry(root))
        else { throw ThreeNodes.Unexpected(answer: "a response of another type") }
        let users = results.map { if case .statistics(let part) = $0 { part.users } else { -1 } }
        #expect(tally.added == 1)
        #expect(users == [0, 0, 1, 0])
        #expect(outcomes == [.done, .done, .done, .done])
        #expect(registry.members.count == 3 && registry.secrets == Registry().secrets)
    }

    @Test("counts cover every shard, also if the caller hangs up meanwhile")
    func abandonedCounts() throws {
        let three = try ThreeNodes(seed: 1)
        let node = try three.node("n2")
        let users = try ShardID.all(count: 4).map { try three.user(in: $0, at: node) }
        _ = try three.answer(to: .addUsers(root, users, mark: nil), at: node).get()
        let call = try #require(three.cluster.submit(.counts(root, .dmcheck), at: node))
        three.cluster.abandon(call)
        try three.cluster.run(for: .seconds(1))
        guard case .success(.counts(let counts)) = three.cluster.takeAnswer(to: call) else {
            throw ThreeNodes.Unexpected(answer: "no counts")
        }
        #expect(counts.unmarked == 4)
    }
}
