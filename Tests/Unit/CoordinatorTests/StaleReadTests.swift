import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("A stale read on a single node")
struct StaleReadTests {
    @Test("is linearizable, because no other replica exists")
    func exact() throws {
        let test = try TestNode()
        let reads: [AnyRequest] = [
            CountsCall(service: .dmcheck).by(test.operatorCaller), QueryCall.statistics().by(test.operatorCaller),
            RegistryReadCall().by(test.operatorCaller),
            RegistryReadCall().by(test.operatorCaller), ListingCall(.clients, PageRequest()).by(test.operatorCaller),
            LeasesCall().by(test.caller),
            AuthenticationCall(as: .operator).by(test.operatorCaller),
            ClusterCall(digest: true).by(test.operatorCaller),
        ]
        for read in reads {
            #expect(try test.answer(to: read.stale).get().staleSeconds == 0, "\(read)")
        }
    }

    @Test("changes nothing: no last access is written, no digest is taken")
    func leavesNoTrace() throws {
        let test = try TestNode()
        _ = try test.answer(to: LeasesCall().by(test.caller).stale)
        _ = try test.answer(to: ClusterCall(digest: true).by(test.operatorCaller).stale)
        try test.node.run(for: .seconds(5))
        #expect(!test.script.commands.contains { if case .touch = $0.command { true } else { false } })
        #expect(test.script.exchange.isEmpty)

        _ = try test.answer(to: LeasesCall().by(test.caller))
        try test.node.run(for: .seconds(5))
        #expect(test.script.commands.contains { if case .touch = $0.command { true } else { false } })
    }

    @Test("another client's lease is refused, and the fault is still counted")
    func fault() throws {
        let test = try TestNode()
        let id = LeaseID(shard: test.shards[1], secret: 3)
        test.script.onQuery = { query, _ in
            if case .lease = query { .refused(.notYours) } else { nil }
        }
        #expect(try test.answer(to: LeaseCall.show(id).by(test.caller).stale).refusal == .leaseNotYours)
        try test.node.run(for: .seconds(1))
        #expect(test.script.exchange.map(\.command) == [.fault(test.client, .notOwnBucket, count: 1, lease: id)])
    }

    @Test("an unauthorised caller is refused")
    func refused() throws {
        let test = try TestNode()
        let stranger = Caller.operator(name: "root", .simulated(9))
        #expect(try test.answer(to: CountsCall(service: .dmcheck).by(stranger).stale).refusal == .unauthenticated)
        #expect(try test.answer(to: CountsCall(service: .dmcheck).by(.nobody).stale).refusal == .unauthenticated)
    }
}
