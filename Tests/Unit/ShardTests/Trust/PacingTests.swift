import ShardMessages
import Testing
import Values

@Suite("Spot checks keep the crew's pace")
struct PacingTests {
    private let campaign: Campaign
    private let root: Volunteer
    private let helper: Volunteer

    /// The helper is a newcomer, and nothing waits.
    init() throws {
        campaign = try Campaign.usual(on: .bluesky, shards: 1)
        let crew = try campaign.volunteers(1...2)
        (root, helper) = (crew[0], crew[1])
        try campaign.add(1)
        try campaign.addRoot(root)
        try campaign.work(root)
    }

    private func confirmAll() throws -> [ScreenName] {
        let names = try campaign.work(root, onlyConfirms: true)
        return try names.isEmpty ? [] : names + confirmAll()
    }

    private func earnTrust() throws {
        try campaign.add(100)
        try campaign.finish([helper])
        _ = try confirmAll()
        try #require(try campaign.isTrusted(helper) && campaign.isAllTrue())
    }

    private func waitingChecks() throws -> Int { try campaign.totals()?.awaitingSecond ?? 0 }

    @Test("the share falls to a fifth while the vouched client is behind, and rises again")
    func N14_share() throws {
        try earnTrust()
        try campaign.add(3000)
        func checksOfNextLease() throws -> Int {
            let before = try waitingChecks()
            try #require(try campaign.work(helper).count == 180)
            return try waitingChecks() - before
        }
        for _ in 0..<3 { #expect(try checksOfNextLease() == 9) }
        for _ in 0..<5 { #expect(try (1...2).contains(checksOfNextLease())) }
        _ = try confirmAll()
        #expect(try checksOfNextLease() == 9)
    }

    @Test("a difference draws ten more from its lease, so one lease of lies is caught by a single spot check")
    func N14_followUp() throws {
        try earnTrust()
        try campaign.add(20)
        let lies = try campaign.work(helper, saying: .nonDM)
        try #require(try lies.count == 20 && campaign.work(root, onlyConfirms: true).count == 1)
        #expect(try campaign.isTrusted(helper) && waitingChecks() == 10)

        #expect(try Set(campaign.work(root, onlyConfirms: true)).isSubset(of: lies))
        #expect(try !campaign.isTrusted(helper))
        try campaign.finish([root])
        #expect(try campaign.isAllTrue())
        try campaign.shards.expectEqualReplicas { true }
    }

    @Test("trust also accepts what a running lease has reported before it")
    func N14_trustDuringLease() throws {
        try campaign.add(1000)
        try campaign.work(helper)
        let lease = try #require(try campaign.lease(helper))
        let names = lease.users.map(\.screenName.folded)
        try campaign.shards.report(helper, lease, only: Array(names.prefix(100)))
        _ = try confirmAll()
        try #require(try campaign.isTrusted(helper))

        try campaign.shards.report(helper, lease, only: Array(names.dropFirst(100)))
        try campaign.settle()
        #expect(try (5...14).contains(waitingChecks()))
        try campaign.shards.expectEqualReplicas { true }
    }

    @Test("no lease at the end of a job is smaller than one request to the platform")
    func N14_lastLeases() throws {
        try earnTrust()
        try campaign.add(350)
        let before = campaign.leases.count
        try campaign.finish([helper])
        let sizes = campaign.leases.dropFirst(before).map(\.users.count)
        #expect(sizes.reduce(0, +) == 350 && sizes.allSatisfy { $0 >= 25 }, "\(sizes)")
    }
}
