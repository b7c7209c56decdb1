import ClusterSimulation
import Consensus
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("Unexpected messages from a peer do not crash the node")
struct StrangeMessageTests {
    /// Whether the node still answers.
    private func serves(_ test: TestNode) throws -> Bool {
        if case .success = try test.answer(to: RegistryReadCall().by(test.operatorCaller)) { true } else { false }
    }

    @Test("a snapshot without contents is dropped")
    func emptySnapshot() throws {
        let test = try TestNode()
        let replica = Layout.firstReplica
        let snapshot = Snapshot(
            mark: LogMark(index: LogIndex(1_000_000), term: Term(1000)), configuration: Configuration(voters: [replica])
        )
        let groups = [GroupKey.registry] + test.shards.map { GroupKey.shard($0) }
        for group in groups {
            let message = Consensus.Message(
                from: ReplicaID(99), to: replica, term: Term(1000), body: .snapshot(snapshot))
            test.node.receive(.raft([GroupMessage(group: group, message: message)]))
        }
        #expect(try serves(test))
    }

    @Test("a count for an unknown shard is not stored")
    func unknownShard() throws {
        let test = try TestNode(shards: 4)
        let shard = try #require(ShardID(rawValue: 1000))
        let tally = SourceTally(source: .local, shown: 1)
        test.node.receive(.call(CallID(rawValue: 1), .sources(shard, [tally])))
        #expect(try serves(test))
    }
}
