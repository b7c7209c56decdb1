import HashRing
import SeededRandom
import Shard
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("Sampling: who confirms whom")
struct SamplingTests {
    @Test("a new client's users all go to a second client, a trusted client's only by chance", arguments: [0, 20, 100])
    func N14_share(percent: Int) throws {
        let campaign = try Campaign { $0.spotCheckShare = percent * 10_000 }
        let pair = try campaign.volunteers(1...2)
        let first = try campaign.add(20)
        try campaign.finish(pair)
        #expect(first.allSatisfy { campaign.seen[$0]?.sorted() == pair.map(\.id) })
        #expect(try pair.allSatisfy(campaign.isTrusted))
        let later = try campaign.add(500)
        try campaign.finish(pair)
        let checked = later.count { campaign.seen[$0]?.count == 2 }
        #expect(abs(checked - percent * 5) <= (percent == 20 ? 30 : 0))
        #expect(try campaign.isAllTrue())
    }

    @Test("confirmations overtake the queue, in full leases that look like any other")
    func N12_disguise() throws {
        let campaign = try Campaign(shards: 1) { ($0.bucketSize, $0.spotCheckShare) = (50, 100_000) }
        let three = try campaign.volunteers(1...3)
        try campaign.add(5000)
        for turn in 0..<45 { try campaign.work(three[turn % 3]) }
        #expect(try three.allSatisfy(campaign.isTrusted))
        #expect(campaign.leases.allSatisfy { $0.users.count == 50 && $0.attempt == 1 })
        var earlier: Set<UserReference> = []
        let places = campaign.leases.flatMap { lease in
            lease.users.indices.filter { !earlier.insert(lease.users[$0]).inserted }
        }
        #expect(places.count > 200 && (22...27).contains(places.reduce(0, +) / places.count))
    }

    @Test("a disagreement is kept for a trusted client, but not for ever", arguments: [true, false])
    func I6_third(trustedComes: Bool) throws {
        let campaign = try Campaign()
        let (trusted, new) = (try campaign.volunteers(1...2), try campaign.volunteers(3...5))
        try campaign.add(20)
        try campaign.finish(trusted)
        let user = try campaign.add(1)
        try campaign.work(new[0], saying: .nonDM)
        try campaign.work(new[1])
        #expect(try campaign.work(new[2]).isEmpty && campaign.totals()?.awaitingThird == 1)
        if !trustedComes { campaign.shards.advance(seconds: 1200) }
        #expect(try campaign.work(trustedComes ? trusted[0] : new[2]) == user)
        #expect(try campaign.isAllTrue())
        #expect(try campaign.record(new[0])?.reliability?.agreement == Agreement(compared: 1, agreed: 0))
    }

    @Test(
        "clients of one network do not confirm each other",
        arguments: [["192.0.2.1", "192.0.2.200", "192.0.3.1"], ["2001:db8::1", "2001:db8::f:2", "2001:db8:0:1::1"]])
    func N14_networks(addresses: [String]) throws {
        let campaign = try Campaign(shards: 1)
        var three = try campaign.volunteers(1...3)
        for index in three.indices { three[index].source = try #require(Source(addresses[index])) }
        let users = try campaign.add(20)
        try campaign.finish([three[0], three[1]])
        #expect(try campaign.totals()?.awaitingSecond == 20)
        try campaign.shards.apply(.mark(users, Marking(service: .dmcheck, lane: .urgent)))
        #expect(try campaign.work(three[1]).isEmpty && campaign.work(three[2]).count == 10)
        try campaign.shards.configure { $0.settings.distinctNetworks = false }
        try campaign.finish([three[0], three[1]])
        #expect(try campaign.isAllTrue())
    }

    @Test(
        "without a second client a user fails after maxWaitSeconds, unless sampling is turned off",
        arguments: [true, false])
    func I6_alone(isTurnedOff: Bool) throws {
        let campaign = try Campaign(shards: 1)
        let alone = try campaign.volunteers(1...1)
        try campaign.add(5)
        try campaign.finish(alone)
        if isTurnedOff { try campaign.shards.configure { $0.settings.trust = .off } }
        try campaign.finish(alone)
        try campaign.shards.idle(seconds: 86400)
        try campaign.shards.apply(.purge)
        #expect(try campaign.isAllTrue() == isTurnedOff)
        #expect(try campaign.shards.user("u0")?.tasks.first?.failure == (isTurnedOff ? nil : .noAgreement))
    }

    @Test("a client that only says unknown loses its trust and its unconfirmed verdicts, but is not quarantined")
    func N14_unknown() throws {
        let campaign = try Campaign(shards: 1) { $0.spotCheckShare = 300_000 }
        let three = try campaign.volunteers(1...3)
        try campaign.add(200)
        try campaign.finish(three)
        #expect(try campaign.isTrusted(three[0]))
        try campaign.add(50)
        for _ in 0..<5 { try campaign.work(three[0], saying: .unknown) }
        try campaign.finish([three[1], three[2]])
        #expect(try campaign.isAllTrue() && !campaign.isTrusted(three[0]) && !campaign.isQuarantined(three[0]))
    }

    @Test("a conditional result goes to another client, and counts against nobody")
    func N14_followsChecker() throws {
        let campaign = try Campaign(shards: 1) { $0.spotCheckShare = 0 }
        let pair = try campaign.volunteers(1...2)
        try campaign.add(20)
        try campaign.finish(pair)
        try campaign.add(10)
        try campaign.shards.report(pair[0], #require(try campaign.lease(pair[0])), followsChecker: true)
        #expect(try campaign.work(pair[0]).isEmpty && campaign.work(pair[1]).count == 10)
        #expect(try campaign.isAllTrue())
        #expect(try campaign.record(pair[0])?.reliability?.agreement == Agreement(compared: 20, agreed: 20))
    }

    @Test(
        "under any mix of calls the counts are right, the list ends, and a restarting replica is equal",
        .longComputation,
        arguments: 1...8)
    func I8_anything(seed: Int) throws {
        let campaign = try Campaign(shards: 1, seed: UInt64(seed)) {
            ($0.spotCheckShare, $0.coolDownSeconds, $0.redundancy) = (300_000, 20, seed % 4 == 0 ? 2 : 1)
        }
        let shards = campaign.shards
        let volunteers = try campaign.volunteers(1...6)
        let names = try campaign.add(200) + (0..<20).map { name("known\($0)") }
        try campaign.addKnown(names.suffix(30))
        var random = SplitMix64(seed: UInt64(seed))
        var held: [(Volunteer, LeaseRecord)] = []
        for _ in 0..<250 {
            let volunteer = volunteers[Int.random(in: volunteers.indices, using: &random)]
            let user = names[Int.random(in: names.indices, using: &random)]
            switch Int.random(in: 0..<40, using: &random) {
            case 0: try shards.apply(.revert(ClientWork(client: volunteer.id)))
            case 1: try shards.configure { $0.settings.trust = $0.settings.trust == .off ? .sampled : .off }
            case 2...4: try shards.apply(.deleteUser(user))
            case 5...7: try shards.apply(.recheck([user], Marking(service: .dmcheck, lane: .urgent)))
            case 8 where !held.isEmpty: try shards.expire(held.removeFirst().1)
            case 9...26 where !held.isEmpty:
                let (holder, lease) = held.removeFirst()
                let some = lease.users.prefix(Int.random(in: 0..<30, using: &random)).map(\.screenName.folded)
                try shards.report(holder, lease, holder == volunteers[0] ? .nonDM : .dm, only: some, release: true)
            default: if let lease = try campaign.lease(volunteer) { held.append((volunteer, lease)) }
            }
            shards.advance(seconds: 1)
            try campaign.settle()
        }
        try expectRightCounts(campaign)
        for (_, lease) in held { try shards.expire(lease) }
        for volunteer in try campaign.volunteers(7...10) {
            shards.advance(seconds: 1200)
            try campaign.finish([volunteer] + volunteers.dropFirst())
        }
        try expectRightCounts(campaign)
        #expect(try campaign.export().allSatisfy { $0.state == .done })

        var replica = try ShardMachine(path: nil, shard: shards.ids[0], keys: Shards.keys)
        for (index, entry) in shards.logs[shards.ids[0], default: []].enumerated() {
            _ = try replica.apply([(UInt64(index + 1), 1, entry)])
            guard index.isMultiple(of: 25) else { continue }
            replica = try ShardMachine(snapshot: replica.snapshot(), shard: replica.shard, keys: Shards.keys)
        }
        #expect(try replica.query(.digest) == shards.query(.digest))
    }

    @Test("lists agree when they share 95 % of their union", arguments: [94, 95])
    func N14_lists(shared: Int) throws {
        let crawl = try Crawl { $0.trust = .sampled }
        try crawl.list("owner", Crawl.names(0..<shared), by: crawl.ann)
        #expect(try crawl.listed(by: "owner").isEmpty)
        try crawl.list("owner", Crawl.names(0..<100), by: crawl.bob)
        #expect(try crawl.listed(by: "owner").isEmpty == (shared < 95))
        if shared < 95 { try crawl.list("owner", Crawl.names(0..<100), by: crawl.eve) }
        #expect(try crawl.listed(by: "owner").count == 100)
    }

    @Test("in a shuffled lease each user keeps its next part, and a known user's list is not kept")
    func N14_listsWithKnown() throws {
        let crawl = try Crawl(shards: 1) { $0.bucketSize = 8 }
        let answer = KnownAnswer(user: UserReference(screenName: name("known")), verdict: .listed)
        try crawl.shards.apply(.addKnown([answer], .followings))
        try crawl.shards.add(Crawl.names(0..<6), service: .followings)
        let lease = try crawl.lease("owner")
        let begun = ["known", "owner"]
        try crawl.report(begun.map { Crawl.part($0, ["friend"], isLast: false) }, lease)
        guard case .lease(let shown) = try crawl.shards.query(.lease(lease.id, crawl.ann.id, crawl.ann.secret)) else {
            preconditionFailure("the lease is live")
        }
        #expect(shown.lists?.nextParts == lease.users.map { begun.contains($0.screenName.folded) ? 1 : 0 })
        #expect(try crawl.report(begun.map { Crawl.part($0, [], 1) }, lease)?.accepted == 2)
        try crawl.settle()
        #expect(try crawl.relations(.to(name("friend"))).map(\.from) == [name("owner")])
        #expect(try crawl.shards.statistics(crawl.ann).agreeing == 1)
    }

    private func expectRightCounts(_ campaign: Campaign) throws {
        guard case .counts(let counts) = try campaign.shards.query(.counts(.dmcheck)) else {
            preconditionFailure("counts")
        }
        let rows = try campaign.export()
        let listed = TaskState.allCases.map { state in rows.count { $0.state == state } }
        #expect(
            listed == [counts.unmarked, counts.pending, counts.bucketed, counts.leased, counts.done, counts.failed])
        for part in counts.byVerdict { #expect(part.count == rows.count { $0.verdict == part.verdict }) }
    }
}
