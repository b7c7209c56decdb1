import Shard
import ShardMessages
import Testing
import Values

@Suite("Time in which a cluster was off fails no task")
struct DowntimeTests {
    private let hour = 3600
    private let month = 30 * 86_400

    /// A shard whose only user has just been set apart, and fails after a day without a result.
    private func waitingShard(stateVersion: UInt32 = StateVersion.newest) throws -> Shards {
        var settings = ServiceSettings()
        settings.maxAttempts = 1
        let shards = try Shards(settings: settings, stateVersion: stateVersion)
        try shards.register(Volunteer(10))
        try shards.add(["ada"])
        try shards.expire(try #require(try shards.lease(Volunteer(10)).first))
        return shards
    }

    private func expectFailure(of shards: Shards, after seconds: Int) throws {
        try shards.idle(seconds: seconds - 1)
        #expect(try shards.state("ada") == .bucketed)
        try shards.idle(seconds: 1)
        #expect(try shards.user("ada")?.tasks.first?.failure == .noProvenClient)
        guard case .events(let trace) = try shards.query(.events(name("ada"), Page(limit: 50))) else {
            Issue.record("traced")
            return
        }
        #expect(trace.items.last?.at == shards.now)
    }

    @Test("a wait goes on where it stopped, also in a copy of the shard")
    func restored() throws {
        let shards = try waitingShard()
        try shards.idle(seconds: 20 * hour)
        shards.advance(seconds: month)
        try shards.apply(.purge)
        try shards.load(try shards[1].snapshot(), into: shards.ids[0])
        try expectFailure(of: shards, after: 4 * hour)
    }

    @Test("a cluster that is on for a quarter of an hour a day ends the wait too")
    func manyNights() throws {
        let shards = try waitingShard()
        for _ in 1..<96 {
            try shards.idle(seconds: 900)
            shards.advance(seconds: 86_400 - 900)
            try shards.apply(.purge)
        }
        try expectFailure(of: shards, after: 900)
    }

    @Test("the waits of older data begin again with the upgrade")
    func upgraded() throws {
        let shards = try waitingShard(stateVersion: 7)
        shards.advance(seconds: month)
        try shards.configure()
        shards.stateVersion = StateVersion.downtime
        try shards.configure()
        try expectFailure(of: shards, after: 24 * hour)
    }

    @Test("a result that waits for its confirmation still gets it")
    func held() throws {
        let campaign = try Campaign(shards: 1)
        let crew = try campaign.volunteers(1...2)
        try campaign.add(5)
        try campaign.finish([crew[0]])
        campaign.shards.advance(seconds: month)
        try campaign.shards.apply(.purge)
        #expect(try campaign.shards.counts().failed == 0)
        try campaign.finish(crew)
        #expect(try campaign.isAllTrue())
    }

    @Test("a lease that ran out meanwhile is no attempt", arguments: [true, false])
    func lease(wasOff: Bool) throws {
        var settings = ServiceSettings()
        settings.maxAttempts = 1
        let shards = try Shards(settings: settings)
        try shards.prove(Volunteer(1))
        try shards.add(["ada"])
        let lease = try #require(try shards.lease(Volunteer(1)).first)
        shards.advance(seconds: wasOff ? month : settings.leaseSeconds + settings.graceSeconds)
        try shards.apply(.release([LeaseDeadline(lease: lease.id, deadline: lease.deadline)]))
        #expect(try shards.state("ada") == (wasOff ? .bucketed : .failed))
    }

    @Test("a shard in which nobody waits asks for no entries")
    func quiet() throws {
        let shards = try Shards()
        try shards.add(["ada"])
        #expect(shards.summaries[shards.ids[0]]?.nextPurge == nil)
    }
}
