import Checks
import ClusterSimulation
import Coordinator
import HashRing
import Testing

@Suite("A stale read on a single node")
struct StaleReadTests {
    @Test("is linearizable, because no other replica exists")
    func exact() throws {
        let test = try TestNode()
        let reads: [Request] = [
            .counts(test.operatorCaller, .dmcheck), .statistics(test.operatorCaller),
            .readRegistry(test.operatorCaller),
            .readRegistry(test.operatorCaller), .list(test.operatorCaller, PagedQuery.clients.plan, PageRequest()),
            .leases(test.caller),
            .authenticate(test.operatorCaller, as: .operator), .cluster(test.operatorCaller, digest: true),
        ]
        for read in reads {
            guard case .success(.stale(let response, seconds: 0)) = try test.answer(to: .stale(read)) else {
                Issue.record("\(read)")
                continue
            }
            if case .stale = response { Issue.record("the answer to \(read) is wrapped as stale twice") }
        }
    }

    @Test("changes nothing: no last access is written, no digest is taken")
    func leavesNoTrace() throws {
        let test = try TestNode()
        _ = try test.answer(to: .stale(.leases(test.caller)))
        _ = try test.answer(to: .stale(.cluster(test.operatorCaller, digest: true)))
        try test.node.run(for: .seconds(5))
        #expect(!test.script.commands.contains { if case .touch = $0.command { true } else { false } })
        #expect(test.script.exchange.isEmpty)

        _ = try test.answer(to: .leases(test.caller))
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
        #expect(try test.answer(to: .stale(.showLease(test.caller, id))).refusal == .leaseNotYours)
        try test.node.run(for: .seconds(1))
        #expect(test.script.exchange.map(\.command) == [.fault(test.client, .notOwnBucket, count: 1, lease: id)])
    }

    @Test("an unauthorised caller is refused")
    func refused() throws {
        let test = try TestNode()
        let stranger = Caller.operator(name: "root", .simulated(9))
        #expect(try test.answer(to: .stale(.counts(stranger, .dmcheck))).refusal == .unauthenticated)
        #expect(try test.answer(to: .stale(.counts(.nobody, .dmcheck))).refusal == .unauthenticated)
    }
}
