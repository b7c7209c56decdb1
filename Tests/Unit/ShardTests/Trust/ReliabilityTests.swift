import Coding
import ShardMessages
import Testing
import Values

@Suite("Reliability: quarantine, known answers, groups")
struct ReliabilityTests {
    @Test("a liar among a few new clients is quarantined, and nobody else", arguments: 2...4, [1, 16])
    func N14_liar(honest: Int, shards: Int) throws {
        let campaign = try Campaign(shards: shards)
        let (liars, others) = (try campaign.volunteers(9...9), try campaign.volunteers(1...UInt64(honest)))
        // In one fixed order the liar would meet only two of the others, who may be no majority.
        for order in [others, others.reversed()] {
            try campaign.add(100)
            try campaign.finish(order, liars: liars)
        }
        #expect(try (liars + others).filter(campaign.isQuarantined) == liars)
        #expect(try campaign.isAllTrue())
    }

    @Test(
        "an honest past does not hide lies, and only the work since the last confirmation is repeated", arguments: 1...4
    )
    func N14_lateLiar(seed: Int) throws {
        let campaign = try Campaign(seed: UInt64(seed)) { $0.spotCheckShare = 200_000 }
        let three = try campaign.volunteers(1...3)
        let early = try campaign.add(200)
        try campaign.finish(three)
        let before = early.map { campaign.seen[$0] }
        try campaign.add(400)
        try campaign.finish(three)
        try campaign.add(300)
        try campaign.finish([three[0], three[1]], liars: [three[2]])
        #expect(try three.filter(campaign.isQuarantined) == [three[2]])
        #expect(try campaign.isAllTrue())
        #expect(early.map { campaign.seen[$0] } == before)
    }

    @Test("colluders are shown with their invite, and what they confirmed for each other is checked again")
    func N14_group() throws {
        let campaign = try Campaign { $0.trustAfter = 50 }
        let (honest, liars) = (try campaign.volunteers(1...3), [Volunteer(8), Volunteer(9)])
        for liar in liars {
            var registration = Registration(screenName: "liar", secret: liar.secret, capability: nil, invited: true)
            registration.invite = InviteID(digest: [0, 1, 0xAB, 3, 4])
            try campaign.order(.register(liar.id, registration), about: liar)
        }
        try campaign.add(200)
        try campaign.finish(honest)
        try campaign.add(20)
        try campaign.finish([], liars: liars)
        #expect(try campaign.export().count { $0.verdict == .nonDM } == 20)
        try campaign.add(300)
        try campaign.finish(honest, liars: liars)
        #expect(try campaign.isAllTrue())
        let records = try (honest + liars).compactMap(campaign.record)
        _ = try campaign.volunteers(20...29)
        let listed = try campaign.shards.ids.flatMap { shard -> [ClientRecord] in
            let result = try campaign.shards.query(.clients(Page(limit: 100), .compared), of: shard)
            return if case .clients(let part) = result { part.items } else { [] }
        }
        #expect(Set(listed) == Set(records), "those who have only registered are not read")
        let groups = AgreementGroup.all(among: records)
        #expect(groups.map(\.clients) == [liars.map(\.id)] && groups.first?.quarantined == 2)
        #expect(groups.first?.invites.map { "\($0.invite) \($0.clients)" } == ["0001ab03 2"])
        for result in [QueryResult.clients(Listing(items: records, next: nil)), try campaign.shards.query(.statistics)]
        {
            #expect(try QueryResult(encoded: result.encoded()) == result)
        }
    }

    @Test("in a crowd, one partner makes nobody trusted, and two liars get nobody quarantined")
    func N14_crowd() throws {
        let campaign = try Campaign(shards: 1) { $0.bucketSize = 60 }
        try campaign.add(12 * 60)
        for volunteer in try campaign.volunteers(11...22) { _ = try campaign.lease(volunteer) }
        let (honest, liars) = (try campaign.volunteers(1...1), try campaign.volunteers(2...3))
        try campaign.add(60)
        try campaign.finish(honest, liars: [])
        for _ in 0..<2 {
            try campaign.finish([], liars: liars)
            campaign.shards.advance(seconds: 1200)
        }
        #expect(try campaign.record(honest[0])?.reliability?.agreement == Agreement(compared: 60, agreed: 0))
        #expect(try !campaign.isQuarantined(honest[0]) && !liars.contains(where: campaign.isTrusted))
    }

    @Test("waiting results and live leases of a quarantined client decide nothing; reinstated, it is new")
    func N14_quarantined() throws {
        let campaign = try Campaign(shards: 1)
        let three = try campaign.volunteers(1...3)
        try campaign.add(20)
        try campaign.work(three[0])
        let live = try #require(try campaign.lease(three[0]))
        try campaign.order(.quarantine(three[0].id, reason: "test"), about: three[0])
        try campaign.shards.report(three[0], live)
        try campaign.finish([three[1]])
        #expect(try campaign.shards.counts().done == 0)
        try campaign.finish([three[2]])
        #expect(try campaign.isAllTrue())
        try campaign.order(.reinstate(three[0].id), about: three[0])
        #expect(try !campaign.isTrusted(three[0]))
        try campaign.add(20)
        try campaign.finish([three[0], three[1]])
        try campaign.add(20)
        try campaign.finish([three[0]])
        try campaign.finish([three[1]])
        #expect(try campaign.isTrusted(three[0]) && campaign.isAllTrue())
    }

    @Test("a verdict that was made without a quarantined client does not name it, and survives its revert")
    func F11_quarantinedAndReverted() throws {
        let campaign = try Campaign(shards: 1)
        let three = try campaign.volunteers(1...3)
        try campaign.add(10)
        try campaign.work(three[0])
        try campaign.order(.quarantine(three[0].id, reason: "test"), about: three[0])
        try campaign.finish([three[1], three[2]])
        #expect(try campaign.export().allSatisfy { $0.clients == [three[1].id, three[2].id] })
        try campaign.order(.revert(ClientWork(client: three[0].id)), about: three[0])
        #expect(try campaign.isAllTrue())
    }

    @Test("colluders who made each other trusted have no confirmed past")
    func N14_confirmedByAccomplice() throws {
        let campaign = try Campaign { $0.spotCheckShare = 500_000 }
        let (honest, liars) = (try campaign.volunteers(1...5), try campaign.volunteers(8...9))
        try campaign.add(150)
        try campaign.finish([], liars: liars)
        #expect(try liars.allSatisfy(campaign.isTrusted))
        try campaign.add(200)
        try campaign.finish(honest)
        try campaign.add(400)
        try campaign.finish(honest, liars: liars)
        #expect(try (honest + liars).filter(campaign.isQuarantined) == liars)
        #expect(try campaign.isAllTrue())
    }

    @Test("clients that outvoted a liar are no group, however many others work at another time")
    func N14_noGroup() throws {
        let campaign = try Campaign()
        let all = try campaign.volunteers(1...7)
        try campaign.add(60)
        try campaign.finish([all[0], all[1]], liars: [all[2]])
        try campaign.add(100)
        try campaign.finish(all.suffix(4))
        #expect(try AgreementGroup.all(among: all.compactMap(campaign.record)).isEmpty)
    }

    @Test("many names cannot make users fail with conditional results", arguments: [true, false])
    func I6_conditionalFlood(isOneNetwork: Bool) throws {
        let campaign = try Campaign(shards: 1)
        let honest = try campaign.volunteers(1...2)
        try campaign.add(isOneNetwork ? 1 : 20)
        try campaign.finish(honest)
        try campaign.add(10)
        for var name in try campaign.volunteers(11...20) {
            if isOneNetwork { name.source = try #require(Source("198.51.100.1")) }
            if let lease = try campaign.lease(name) {
                try campaign.shards.report(name, lease, .dm, followsChecker: true)
            }
        }
        try campaign.finish(honest)
        #expect(try campaign.isAllTrue())
    }

    private let known = (0..<20).map { name("known\($0)") }

    @Test(
        "known answers find a liar; they are not counted, not exported, and shown once to each client",
        arguments: ServiceSettings.Trust.allCases)
    func N14_known(trust: ServiceSettings.Trust) throws {
        let campaign = try Campaign { $0.trust = trust }
        let (honest, liars) = (try campaign.volunteers(1...2), try campaign.volunteers(3...3))
        try campaign.addKnown(known)
        #expect(try campaign.work(honest[0]).isEmpty && campaign.shards.user("known0") == nil)
        try campaign.add(200)
        try campaign.finish([], liars: liars)
        #expect(try campaign.isQuarantined(liars[0]) && campaign.leases.count <= 3)
        #expect(campaign.leases.allSatisfy { $0.users.count == 10 })
        try campaign.finish(honest)
        #expect(try campaign.isAllTrue())
        let shown = known.map { campaign.seen[$0] ?? [] }
        #expect(shown.allSatisfy { Set($0).count == $0.count } && shown.contains { $0.count > 1 })
        let count = shown.count { $0.contains(honest[0].id) }
        #expect(try campaign.record(honest[0])?.reliability?.known == Agreement(compared: count, agreed: count))
    }

    @Test("a known user that is on the list stays counted and exported, whichever came first")
    func N14_knownAndListed() throws {
        let campaign = try Campaign { $0.trust = .off }
        let alone = try campaign.volunteers(1...1)
        try campaign.addKnown([name("u0")])
        try campaign.add(50)
        try campaign.addKnown([name("u1")])
        try campaign.finish(alone)
        #expect(try campaign.isAllTrue() && campaign.seen.values.allSatisfy { $0.count == 1 })
        #expect(try campaign.record(alone[0])?.reliability?.known.compared == 2)
    }

    @Test("a wrong account id neither reveals a known user nor avoids the comparison", arguments: [true, false])
    func N14_knownMismatch(isCorrected: Bool) throws {
        let campaign = try Campaign(shards: 1)
        let (shards, volunteer) = (campaign.shards, try campaign.volunteers(1...1)[0])
        let pair = ["known", "listed"].map { UserReference(screenName: name($0), accountID: AccountID("7")) }
        try shards.apply(.addKnown([KnownAnswer(user: pair[0], verdict: .dm)], .dmcheck))
        try shards.apply(.addUsers([pair[1]], mark: Marking(service: .dmcheck, lane: .normal)))
        try campaign.add(1)
        let lease = try #require(try campaign.lease(volunteer))
        func expectAlike(account: String) throws {
            let rows = pair.map {
                ReportedResult(screenName: $0.screenName, accountID: AccountID(account), verdict: .dm)
            }
            let command = Command.report(lease.id, volunteer.id, volunteer.secret, rows: rows, release: false)
            let receipt: ReportReceipt? =
                if case .reported(let receipt) = try shards.apply(command) { receipt } else { nil }
            #expect(receipt?.rejected.map(\.reason) == (account == "7" ? [] : [.accountMismatch, .accountMismatch]))
        }
        for account in ["8", "8", isCorrected ? "7" : "8"] { try expectAlike(account: account) }
        try shards.report(volunteer, lease, .dm, only: ["u0"])
        try expectAlike(account: isCorrected ? "7" : "8")
        try campaign.settle()
        #expect(try (campaign.record(volunteer)?.reliability?.known.compared ?? 0) == (isCorrected ? 1 : 0))
        #expect(try shards.counts().leased == 0 && shards.counts().bucketed == 2)
    }

    @Test("the order of a lease does not tell whether its shard has known answers")
    func N14_knownElsewhere() throws {
        let campaign = try Campaign { ($0.trust, $0.bucketSize) = (.off, 100) }
        try campaign.addKnown([known[0]])
        let names = try campaign.add(60)
        try campaign.finish(campaign.volunteers(1...1))
        let orders = campaign.leases.map { $0.users.compactMap { names.firstIndex(of: $0.screenName) } }
        #expect(orders.count == 2 && orders.allSatisfy { $0 != $0.sorted() })
    }

    @Test("without sampling and known answers, a quarantined client delivers what it holds")
    func F3_plainService() throws {
        let campaign = try Campaign(shards: 1)
        let volunteer = try campaign.volunteers(1...1)[0]
        try campaign.add(10)
        let lease = try #require(try campaign.lease(volunteer))
        try campaign.order(.quarantine(volunteer.id, reason: "test"), about: volunteer)
        try campaign.shards.configure { $0.settings.trust = .off }
        try campaign.shards.report(volunteer, lease)
        #expect(try campaign.isAllTrue())
    }

    @Test("a known user is replayed and deleted like any other")
    func F9_knownDeleted() throws {
        let campaign = try Campaign(shards: 1)
        let volunteer = try campaign.volunteers(1...1)[0]
        try campaign.addKnown([known[0], known[1]])
        try campaign.add(3)
        let lease = try #require(try campaign.lease(volunteer))
        #expect(try lease.users.count == 5 && campaign.shards.counts().leased == 3)
        #expect(try campaign.shards.apply(.deleteUser(known[0])) == .done)
        #expect(try campaign.shards.apply(.deleteUser(known[0])) == .refused(.unknownUser))
        var receipt = ReportReceipt()
        (receipt.accepted, receipt.discarded, receipt.state) = (4, 1, .done)
        #expect(try campaign.shards.report(volunteer, lease) == .reported(receipt))
        (receipt.accepted, receipt.replayed) = (0, 4)
        #expect(try campaign.shards.report(volunteer, lease) == .reported(receipt))
        #expect(try campaign.totals()?.knownUsers == 1 && campaign.shards.counts().deleted == 0)
    }
}
