import Coding
import ShardMessages
import Testing
import Values

@Suite("What spot checks cost newcomers, and the node that confirms them")
struct NewcomerTests {
    /// With the settings and the shards of a new cluster.
    private func usualCampaign(users: Int, seed: UInt64 = 1) throws -> Campaign {
        let campaign = try Campaign.usual(seed: seed)
        try campaign.add(users)
        return campaign
    }

    private func lookUps(of campaign: Campaign) -> Int { campaign.seen.values.reduce(0) { $0 + $1.count } }

    private func unregister(_ volunteer: Volunteer, in campaign: Campaign) throws {
        guard
            case .ending(let generation, _) = try campaign.shards.beginUnregister(
                volunteer.id, by: .operatorUnregisters)
        else { throw CancellationError() }
        try campaign.order(.finishUnregister(volunteer.id, generation: generation), about: volunteer)
    }

    private func unconfirmed(in campaign: Campaign) throws -> [UnconfirmedShare] {
        try campaign.shards.ids.flatMap { id -> [UnconfirmedShare] in
            guard case .statistics(let part) = try campaign.shards.query(.statistics, of: id) else { return [] }
            return part.unconfirmed
        }.summed
    }

    @Test(
        "five honest volunteers make at most 1.35 look-ups for each of 1,500 accounts",
        arguments: 1...3 as ClosedRange<UInt64>)
    func I28_costOfFive(seed: UInt64) throws {
        let campaign = try usualCampaign(users: 1500, seed: seed)
        try campaign.finish(campaign.volunteers(1...5))
        #expect(try campaign.isAllTrue())
        #expect(lookUps(of: campaign) <= 2025)
    }

    @Test("once a flawless newcomer is trusted, only a sample of its waiting results is repeated")
    func I28_waitingResultsCount() throws {
        let campaign = try usualCampaign(users: 2000)
        let crew = try campaign.volunteers(1...2)
        try campaign.addRoot(crew[0])
        try campaign.finish([crew[1]])
        #expect(try campaign.shards.counts().done == 0)
        while try !campaign.work(crew[0], onlyConfirms: true).isEmpty {}

        #expect(try campaign.isAllTrue())
        let repeated = lookUps(of: campaign) - 2000
        #expect((100...200).contains(repeated), "50 earn the trust, and up to 5 % of the others are drawn")
        try campaign.shards.expectEqualReplicas { false }
    }

    @Test("a client that is honest only in the first rows of its leases earns no trust")
    func I28_honestAtFirst() throws {
        let campaign = try usualCampaign(users: 4000)
        let crew = try campaign.volunteers(1...2)
        try campaign.addRoot(crew[0])
        for _ in 0..<10 {
            let lease = try #require(try campaign.lease(crew[1]))
            let rows = lease.users.enumerated().map {
                ReportedResult(screenName: $1.screenName, verdict: $0 < 20 ? .dm : .nonDM)
            }
            try campaign.shards.apply(
                .report(lease.id, crew[1].id, crew[1].secret, rows: rows, release: false), to: lease.id.shard)
        }
        try campaign.settle()
        for _ in 0..<10 { try campaign.work(crew[0], onlyConfirms: true) }
        #expect(try !campaign.isTrusted(crew[1]))
        #expect(try campaign.export().allSatisfy { $0.verdict != .nonDM })
    }

    @Test("no party to a dispute is proposed for vouching")
    func I28_dispute() throws {
        let campaign = try Campaign(shards: 1)
        let crew = try campaign.volunteers(1...2)
        try campaign.add(5)
        try campaign.finish([crew[0]], liars: [crew[1]])
        #expect(try campaign.totals()?.awaitingThird == 5)
        #expect(try unconfirmed(in: campaign) == [])
    }

    @Test("a dataset tells which of its failed accounts only lack a confirmation")
    func I28_leftUnconfirmed() throws {
        let office = try Office(trust: .sampled)
        try office.bring()
        try office.check(.dm, by: office.ann)
        try office.shards.idle(seconds: 7 * 86_400)
        #expect(try office.progress().accounts { $0.isFailed && $0.isLeftUnconfirmed } == Office.names.count)
        try office.vouch(for: office.ann)
        #expect(try office.finalVerdicts() == [.dm])
    }

    @Test(
        "a single difference does not have all of a newcomer's results repeated", arguments: [16, StateVersion.newest])
    func I28_flawedNewcomer(version: UInt32) throws {
        let campaign = try Campaign(shards: 1, stateVersion: version)
        let crew = try campaign.volunteers(1...2)
        try campaign.add(1)
        try campaign.addRoot(crew[0])
        try campaign.work(crew[1], saying: .nonDM)
        try campaign.work(crew[0], onlyConfirms: true)
        try campaign.add(200)
        try campaign.finish([crew[1]])
        while try !campaign.work(crew[0], onlyConfirms: true).isEmpty {}

        #expect(try campaign.isAllTrue())
        #expect(try campaign.isTrusted(crew[1]))
        #expect(version == 16 ? lookUps(of: campaign) == 2 * 201 : lookUps(of: campaign) <= 250)
    }

    @Test("a client that only confirms gets no new account, and nothing unless it is vouched for")
    func I28_onlyConfirmations() throws {
        let campaign = try Campaign(shards: 1)
        let crew = try campaign.volunteers(1...3)
        try campaign.add(50)
        let reported = try campaign.work(crew[1])
        #expect(try campaign.work(crew[2], onlyConfirms: true).isEmpty)

        try campaign.order(.vouch(crew[0].id, .given), about: crew[0])
        let confirmed = try campaign.work(crew[0], onlyConfirms: true)
        #expect(Set(confirmed) == Set(reported))
        #expect(try campaign.work(crew[0], onlyConfirms: true).isEmpty)
    }

    @Test(
        "nobody waits for a vouched client that has not asked for this service's work, or has left",
        arguments: [false, true])
    func I28_absentRoot(hasLeft: Bool) throws {
        let campaign = try Campaign()
        let crew = try campaign.volunteers(1...3)
        try campaign.add(20)
        if hasLeft {
            try campaign.addRoot(crew[0])
            try unregister(crew[0], in: campaign)
        } else {
            try campaign.order(.vouch(crew[0].id, .given), about: crew[0])
        }
        try campaign.finish([crew[1], crew[2]])
        #expect(try campaign.isAllTrue())
    }

    @Test("two newcomers' results count when a vouched client, which came during the second lease, has left")
    func I28_rootComesAndGoes() throws {
        let campaign = try Campaign(shards: 1)
        let crew = try campaign.volunteers(1...3)
        try campaign.add(5)
        try campaign.work(crew[1])
        let lease = try #require(try campaign.lease(crew[2]))
        try campaign.addRoot(crew[0])
        try campaign.shards.report(crew[2], lease, .dm)
        try campaign.settle()
        #expect(try campaign.shards.counts().done == 0)

        try unregister(crew[0], in: campaign)
        #expect(try campaign.isAllTrue())
    }

    @Test("one vouched client alone repeats nothing, and waits for nobody, whatever it finds")
    func I28_onePerson() throws {
        let campaign = try usualCampaign(users: 500)
        let own = try campaign.volunteers(1...1)[0]
        try campaign.addRoot(own)
        while try !campaign.work(own, saying: .unknown).isEmpty {}
        #expect(try campaign.shards.counts().done == 500)
        #expect(lookUps(of: campaign) == 500)
    }

    @Test("a vouched client gets the confirmations that it has given back, if nobody else takes them")
    func confirmationsGivenBack() throws {
        let campaign = try Campaign(shards: 1)
        let crew = try campaign.volunteers(1...2)
        try campaign.add(10)
        try campaign.addRoot(crew[0])
        try campaign.finish([crew[1]])
        let lease = try #require(try campaign.lease(crew[0], onlyConfirms: true))
        try campaign.shards.apply(.giveBack(lease.id, crew[0].id, crew[0].secret), to: lease.id.shard)
        try campaign.settle()
        campaign.shards.advance(seconds: Limits.returnedSeconds)
        try campaign.work(crew[0], onlyConfirms: true)
        #expect(try campaign.isAllTrue())
    }

    @Test("the totals name a client whose results are left waiting, and vouching accepts them after a week")
    func I28_loneFriend() throws {
        let campaign = try Campaign()
        let friend = try campaign.volunteers(1...1)[0]
        try campaign.add(30)
        try campaign.finish([friend])
        #expect(try unconfirmed(in: campaign) == [UnconfirmedShare(client: friend.id, service: .dmcheck, users: 30)])

        try campaign.shards.idle(seconds: 7 * 86_400)
        try campaign.order(.vouch(friend.id, .given), about: friend)
        #expect(try campaign.isAllTrue())
        #expect(try unconfirmed(in: campaign) == [])
        #expect(lookUps(of: campaign) == 30)
    }

    @Test("a made-up result replaces no real one, confirmed or not", arguments: [ServiceSettings.Trust.off, .sampled])
    func I28_madeUpResults(trust: ServiceSettings.Trust) throws {
        let campaign = try Campaign(shards: 1) { $0.trust = trust }
        let (real, demo) = (try campaign.volunteers(1...1)[0], try campaign.volunteers(2...2)[0])
        let checked = try campaign.add(2)
        try campaign.work(real)
        try campaign.shards.apply(.recheck(checked, Marking(service: .dmcheck, lane: .normal)))
        try campaign.add(3)

        var (accepted, refused) = (0, Set<ScreenName>())
        while accepted + refused.count < 5, let lease = try campaign.lease(demo) {
            let rows = lease.users.map { user in
                var row = ReportedResult(screenName: user.screenName, verdict: .nonDM)
                row.details.flags = ["demo"]
                return row
            }
            let outcome = try campaign.shards.apply(.report(lease.id, demo.id, demo.secret, rows: rows, release: true))
            guard case .reported(let receipt) = outcome else { throw CancellationError() }
            accepted += receipt.accepted
            refused.formUnion(
                receipt.rejected.filter { $0.reason == .conflictsWithEarlier }.map { rows[$0.row].screenName })
        }
        #expect(accepted == 3 && refused == Set(checked))
        for row in try campaign.export() where checked.contains(row.user.screenName) {
            #expect(row.verdict ?? row.unconfirmedVerdict == .dm)
        }
    }

    @Test("a change of trust can be followed by other events", arguments: [false, true])
    func eventInBatch(isFlawless: Bool) throws {
        var status = TrustStatus(isQuarantined: false, trustedFor: [.dmcheck])
        status.isFlawless = isFlawless
        let events = [OutboxEvent](repeating: .trustChanged(client: ClientID(rawValue: 7), status), count: 2)
        #expect(try [OutboxEvent](encoded: events.encoded()) == events)
    }
}
