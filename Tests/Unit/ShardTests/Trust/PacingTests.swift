import HashRing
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

    @Test(
        "in a large crew, the share falls to a fifth while the vouched client is behind, and rises again",
        arguments: [(11, 1), (12, 1), (12, 70)] as [(UInt64, UInt64)])
    func N14_share(crew: UInt64, onlyRegistered: UInt64) throws {
        try earnTrust()
        _ = try campaign.volunteers(101...100 + onlyRegistered)
        try campaign.settle()
        for volunteer in try campaign.volunteers(3...crew) { try campaign.work(volunteer) }
        try campaign.add(3000)
        func checksOfNextLease() throws -> Int {
            let before = try waitingChecks()
            try #require(try campaign.work(helper).count == 180)
            return try waitingChecks() - before
        }
        for _ in 0..<3 { #expect(try checksOfNextLease() == 9) }
        for _ in 0..<5 { #expect(try (crew < 12 ? 9...9 : 1...2).contains(checksOfNextLease())) }
        _ = try confirmAll()
        #expect(try checksOfNextLease() == 9)
        try campaign.shards.expectEqualReplicas { true }
    }

    /// The helper's next lease has 180 lies, and the vouched client repeats one of them.
    private func findFirstLie() throws {
        try earnTrust()
        try campaign.add(1000)
        try #require(try campaign.work(helper, saying: .nonDM).count == 180 && waitingChecks() == 9)
        try confirmOne()
    }

    private func confirmOne() throws {
        try campaign.shards.report(root, try #require(try campaign.lease(root, onlyConfirms: true, maxUsers: 1)))
        try campaign.settle()
    }

    @Test("a difference draws ten more from its lease and a second one the rest, so one lease of lies is caught")
    func N14_followUp() throws {
        try findFirstLie()
        #expect(try campaign.isTrusted(helper) && waitingChecks() == 8 + 10)
        try confirmOne()
        #expect(try waitingChecks() == 178)

        try campaign.finish([root])
        #expect(try !campaign.isTrusted(helper) && campaign.isAllTrue())
        try campaign.shards.expectEqualReplicas { true }
    }

    @Test("a single difference among many comparisons of a lease draws nothing")
    func N14_explainedDifference() throws {
        try earnTrust()
        let newcomer = try campaign.volunteers(3...3)[0]
        try campaign.add(180)
        try campaign.work(newcomer)
        let checks = try (0..<3).map { _ in try #require(try campaign.lease(root, onlyConfirms: true)) }
        for lease in checks.dropLast() { try campaign.shards.report(root, lease) }
        try campaign.settle()
        try #require(try campaign.isTrusted(newcomer))

        let before = try waitingChecks()
        try campaign.shards.report(root, checks[2], .nonDM, only: [checks[2].users[0].screenName.folded])
        try campaign.settle()
        #expect(try waitingChecks() == before)
    }

    @Test("further spot checks keep no account from the volunteer, as a revert would")
    func N14_followUpIsNoRevert() throws {
        try earnTrust()
        let names = try campaign.add(20)
        try campaign.work(helper, saying: .nonDM)
        try confirmOne()
        try #require(try waitingChecks() == 10)
        let checks = try #require(try campaign.lease(root, onlyConfirms: true))
        try campaign.shards.report(root, checks, .nonDM)
        try campaign.settle()

        try campaign.shards.apply(.recheck(names, Marking(service: campaign.service, lane: .normal)))
        try campaign.settle()
        #expect(try campaign.work(helper).count == 20)
    }

    @Test("a client that regains its trust must still pass the spot checks from before")
    func N14_regainedTrust() throws {
        try findFirstLie()
        let events = [[], [campaign.service]].map {
            OutboxEvent.trustChanged(client: helper.id, TrustStatus(isQuarantined: false, trustedFor: $0, allies: []))
        }
        try campaign.shards.apply(.inbox(source: ShardID(index: 1), first: 1, events: events))
        try campaign.settle()
        #expect(try waitingChecks() == 18)
    }

    @Test("a volunteer's sample of a newcomer's results must be reported before the next one goes out")
    func N14_oneSampleAtATime() throws {
        try earnTrust()
        try campaign.add(40)
        let newcomer = try campaign.volunteers(3...3)[0]
        try #require(try campaign.work(newcomer).count == 40)
        let sample = try #require(try campaign.lease(helper))
        campaign.shards.advance(seconds: 30)
        #expect(try sample.users.count == 3 && campaign.lease(helper) == nil)

        try campaign.shards.report(helper, sample)
        #expect(try campaign.lease(helper)?.users.count == 3)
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

    @Test("samples are larger where many newcomers wait", arguments: [(48, 6), (120, 13)])
    func N14_samplesInCrowd(newcomers: Int, sample: Int) throws {
        try earnTrust()
        for newcomer in try campaign.volunteers(3...UInt64(newcomers + 2)) {
            try campaign.add(20)
            try campaign.shards.report(newcomer, try #require(try campaign.lease(newcomer, maxUsers: 20)))
        }
        let before = try waitingChecks()
        let names = try #require(try campaign.lease(helper, maxUsers: 2 * sample)).users.map(\.screenName.folded)
        // Each newcomer has reported 20 users with consecutive numbers.
        let owners = Set(names.compactMap { Int($0.filter(\.isNumber)).map { ($0 - 101) / 20 } })
        #expect(before == 20 * newcomers && names.count == 2 * sample && owners.count == 2)
    }

    /// Version 16 sorted only a few of them in each grant, so its preview kept promising work.
    @Test("buckets that a revert has reopened promise no work to the client whose results they keep")
    func I24_manyReopenedBuckets() throws {
        let campaign = try Campaign(shards: 1) { $0.trustAfter = 1000 }
        let pair = try campaign.volunteers(1...2)
        try campaign.add(200)
        try campaign.finish(pair)
        try #require(try campaign.isAllTrue())
        try campaign.shards.revert(pair[1])
        try campaign.settle()

        #expect(try campaign.totals()?.awaitingSecond == 200)
        for _ in 0..<3 { #expect(try campaign.lease(pair[0]) == nil) }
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
