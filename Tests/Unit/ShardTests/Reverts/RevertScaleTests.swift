import Foundation
import HashRing
import Shard
import ShardMessages
import Testing
import Values

@Suite("A large revert")
struct RevertScaleTests {
    /// `DMCHECK_REVERT_USERS=1000000` measures a million observations.
    @Test("each step is bounded, and leases go on between the steps")
    func F11_inTheBackground() throws {
        let users = ProcessInfo.processInfo.environment["DMCHECK_REVERT_USERS"].flatMap { Int($0) } ?? 20_000
        let shards = try Shards(16)
        let (liar, honest) = (Volunteer(1), Volunteer(2))
        try shards.add((0..<users).map { "u\($0)" })
        try shards.checkAll(liar, .dm)
        try shards.register(honest, Capability(usersPerWindow: users))
        let (clock, work) = (ContinuousClock(), ClientWork(client: liar.id))
        var counts = WorkCounts()
        let dryRun = try clock.measure { counts = try shards.dryRun(work) }
        let id = try shards.startRevert(work)
        try shards.deliver()
        var steps: [Duration] = []
        var checked = 0
        while let shard = shards.ids.first(where: { shards.summaries[$0]?.jobs == true }) {
            let before = shards.machine(shard).statements
            steps.append(try clock.measure { try shards.apply(.jobStep, to: shard) })
            #expect(shards.machine(shard).statements - before < 2 * Limits.rowsPerEntry)
            let lease = try #require(try shards.lease(honest).first)
            try shards.report(honest, lease, .nonDM)
            try shards.deliver()
            checked += lease.users.count
        }
        #expect(try counts.observations == users && shards.progress(of: id).counts == counts)
        #expect(try shards.usersByVerdict() == [.nonDM: checked] && shards.counts().bucketed == users - checked)
        steps.sort()
        print("revert of \(users): dry run \(dryRun), \(steps.count) steps in \(steps.reduce(.zero, +))")
        print("a step: median \(steps[steps.count / 2]), 99th percentile \(steps[steps.count * 99 / 100])")
    }
}
