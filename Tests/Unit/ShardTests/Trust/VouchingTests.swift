import ShardMessages
import Testing
import Values

@Suite("Vouched clients, revised judgements, and results that nobody confirms")
struct VouchingTests {
    private func vouch(_ volunteer: Volunteer, in campaign: Campaign, _ vouching: Vouching = .given) throws {
        try campaign.order(.vouch(volunteer.id, vouching), about: volunteer)
    }

    private func turnSamplingOff(_ campaign: Campaign) throws {
        try campaign.shards.configure { $0.settings.trust = .off }
        try campaign.settle()
    }

    private func waitADay(_ campaign: Campaign) throws {
        try campaign.shards.idle(seconds: 86_401)
        for id in campaign.shards.ids { try campaign.shards.apply(.purge, to: id) }
        try campaign.settle()
    }

    @Test("a vouched client decides alone, whatever the redundancy", arguments: [true, false])
    func N14_vouchedDecides(isSampled: Bool) throws {
        let campaign = try Campaign { ($0.redundancy, $0.trust) = (2, isSampled ? .sampled : .off) }
        let root = try campaign.volunteers(1...1)[0]
        try campaign.add(30)
        try vouch(root, in: campaign)
        try campaign.finish([root])
        #expect(try campaign.isAllTrue() && campaign.seen.values.allSatisfy { $0.count == 1 })
    }

    @Test("beside a vouched client, liars cannot confirm each other, and are measured as by known answers")
    func N14_vouchedMeasures() throws {
        let campaign = try Campaign()
        let crew = try campaign.volunteers(1...3)
        try campaign.add(60)
        try campaign.addRoot(crew[0])
        try campaign.finish([], liars: [crew[1], crew[2]])
        #expect(try campaign.shards.counts().done == 0 && !campaign.isTrusted(crew[1]))
        try campaign.finish([crew[0]])
        #expect(try campaign.isAllTrue() && campaign.isQuarantined(crew[1]) && campaign.isQuarantined(crew[2]))
        #expect(try campaign.record(crew[1])?.reliability?.known.disagreed ?? 0 >= 6)
    }

    @Test("an hour after the vouched client has left, the others confirm each other again")
    func absentRoot() throws {
        let campaign = try Campaign()
        let crew = try campaign.volunteers(1...3)
        try campaign.add(20)
        try campaign.addRoot(crew[0])
        try campaign.finish([crew[1], crew[2]])
        #expect(try campaign.shards.counts().done == 0)
        campaign.shards.advance(seconds: 3600)
        try campaign.finish([crew[1], crew[2]])
        #expect(try campaign.isAllTrue())
    }

    @Test("vouching accepts the client's waiting results, and an invite does not overrule its withdrawal")
    func vouchingLater() throws {
        let campaign = try Campaign()
        let root = try campaign.volunteers(1...1)[0]
        try campaign.add(20)
        try campaign.finish([root])
        try vouch(root, in: campaign, .invited)
        #expect(try campaign.isAllTrue() && campaign.record(root)?.isVouched == true)
        for vouching in [Vouching.withdrawn, .invited] { try vouch(root, in: campaign, vouching) }
        try campaign.add(20)
        try campaign.finish([root])
        #expect(try campaign.shards.counts().done == 20 && campaign.record(root)?.isVouched == false)
    }

    @Test("when a liar is found out, its accomplice loses its trust, and their victim is reinstated")
    func N14_revisited() throws {
        let campaign = try Campaign(shards: 1)
        let crew = try campaign.volunteers(1...3)
        let (liars, victim) = ([crew[0], crew[1]], crew[2])
        try campaign.add(40)
        try campaign.finish([], liars: liars)
        try campaign.add(100)
        try campaign.finish([victim], liars: liars)
        try #require(try campaign.isTrusted(liars[1]) && campaign.isQuarantined(victim))
        try campaign.order(.quarantine(liars[0].id, reason: "lies"), about: liars[0])
        #expect(try !campaign.isTrusted(liars[1]) && campaign.isQuarantined(victim))
        try campaign.order(.quarantine(liars[1].id, reason: "lies"), about: liars[1])
        #expect(try !campaign.isQuarantined(victim))
    }

    @Test("a victim that was not quarantined has nothing to make up for once its accusers are found out")
    func N14_dismissedAccusers() throws {
        let campaign = try Campaign(shards: 1)
        let crew = try campaign.volunteers(1...7)
        let (liars, victim) = ([crew[0], crew[1]], crew[2])
        try campaign.add(40)
        try campaign.finish([], liars: liars)
        try campaign.add(40)
        try campaign.finish([victim])
        try campaign.finish([], liars: liars)
        let record = try #require(try campaign.record(victim))
        try #require(record.reliability?.agreement.disagreed ?? 0 >= 20 && record.state != .quarantined)
        for liar in liars { try campaign.order(.quarantine(liar.id, reason: "lies"), about: liar) }
        try campaign.add(40)
        try campaign.finish([victim, crew[3]])
        #expect(try campaign.isTrusted(victim))
    }

    @Test(
        "turning sampling off accepts waiting and failed results, and those of a live lease", arguments: [false, true])
    func turningOff(haveFailed: Bool) throws {
        let campaign = try Campaign()
        let ann = try campaign.volunteers(1...1)[0]
        try campaign.add(40)
        try campaign.finish([ann])
        if haveFailed { try waitADay(campaign) }
        #expect(try campaign.shards.counts().failed == (haveFailed ? 40 : 0))
        #expect(try campaign.export().allSatisfy { $0.flags.contains(.unconfirmed) && $0.unconfirmedVerdict == .dm })
        try campaign.add(6)
        let lease = try #require(try campaign.lease(ann))
        let rows = lease.users.map { ReportedResult(screenName: $0.screenName, verdict: .dm) }
        try campaign.shards.apply(
            .report(lease.id, ann.id, ann.secret, rows: [rows[0]], release: false), to: lease.id.shard)
        try turnSamplingOff(campaign)
        #expect(try campaign.shards.counts().done == 40)
        try campaign.shards.apply(.report(lease.id, ann.id, ann.secret, rows: rows, release: false), to: lease.id.shard)
        try campaign.finish([ann])
        try campaign.settle()
        #expect(try campaign.isAllTrue() && campaign.seen.values.allSatisfy { $0.count == 1 })
        let counted = try campaign.shards.ids.flatMap { id -> [VerdictCount] in
            if case .counts(let part) = try campaign.shards.query(.counts(.dmcheck), of: id) {
                part.byVerdict
            } else {
                []
            }
        }
        #expect(counted.allSatisfy { $0.verdict == .dm } && counted.map(\.count).reduce(0, +) == 46)
    }

    @Test("it accepts the last of two results that differ with a flag")
    func turningOffInDoubt() throws {
        let campaign = try Campaign(shards: 1) { $0.bucketSize = 3 }
        let crew = try campaign.volunteers(1...2)
        let disputed = try campaign.add(3)
        try campaign.work(crew[0], saying: .nonDM)
        try campaign.work(crew[1])
        try campaign.add(3)
        try campaign.work(crew[1])
        try turnSamplingOff(campaign)
        for row in try campaign.export() {
            #expect(row.verdict == .dm && row.flags == (disputed.contains(row.user.screenName) ? [.disputed] : []))
        }
    }

    @Test("it accepts no result of a quarantined client")
    func turningOffAfterQuarantine() throws {
        let campaign = try Campaign()
        let liar = try campaign.volunteers(1...1)[0]
        try campaign.add(20)
        try campaign.finish([], liars: [liar])
        try campaign.order(.quarantine(liar.id, reason: "lies"), about: liar)
        try turnSamplingOff(campaign)
        #expect(try campaign.shards.counts().done == 0)
    }

    /// A newcomer reports first, and a vouched client then says `unknown` for all. Returns the accounts that are done before
    /// and after two lease durations.
    private func doneAfterVouchedUnknown(
        newcomerSays verdict: Verdict, version: UInt32 = StateVersion.newest
    ) throws -> [Int] {
        let campaign = try Campaign(shards: 1, stateVersion: version) {
            ($0.spotCheckShare, $0.leaseSeconds) = (ServiceSettings.wholeShare, 100)
        }
        let crew = try campaign.volunteers(1...2)
        let (root, newcomer) = (crew[0], crew[1])
        try campaign.add(10)
        try vouch(root, in: campaign)
        try campaign.work(newcomer, saying: verdict)
        while try !campaign.work(root, saying: .unknown).isEmpty {}
        try #require(campaign.seen.values.allSatisfy { $0 == [newcomer.id, root.id] })
        return try [0, 200].map { seconds in
            campaign.shards.advance(seconds: seconds)
            try campaign.finish([root, newcomer])
            return try campaign.shards.counts().done
        }
    }

    @Test(
        "a neighbour confirms a vouched client's unknown that a liar has disputed",
        arguments: [16, StateVersion.newest])
    func I30_vouchedNeighbour(version: UInt32) throws {
        let campaign = try Campaign(shards: 1, stateVersion: version)
        var crew = try campaign.volunteers(1...3)
        for index in crew.indices { crew[index].source = try #require(Source("198.51.100.1")) }
        let (root, neighbour, liar) = (crew[0], crew[1], crew[2])
        try campaign.add(100)
        try vouch(root, in: campaign)
        try campaign.finish([neighbour, root])
        try #require(try campaign.isTrusted(neighbour))

        try campaign.add(10)
        try campaign.work(liar, saying: .nonDM)
        while try !campaign.work(root, saying: .unknown).isEmpty {}
        try campaign.order(.quarantine(liar.id, reason: "lies"), about: liar)
        while try [neighbour, root].count(where: { try !campaign.work($0, saying: .unknown).isEmpty }) > 0 {}
        #expect(try (campaign.shards.counts().done == 110) == (version > 16))
    }

    @Test("a vouched client's unknown waits no longer because a newcomer agrees, but a dispute still waits")
    func agreedUnknown() throws {
        #expect(try doneAfterVouchedUnknown(newcomerSays: .unknown) == [10, 10])
        #expect(try doneAfterVouchedUnknown(newcomerSays: .unknown, version: 15) == [0, 10], "it was drawn then")
        #expect(try doneAfterVouchedUnknown(newcomerSays: .dm) == [0, 0])
        #expect(try doneAfterVouchedUnknown(newcomerSays: .unknown, version: 14) == [0, 0], "an older log")
    }

    @Test("after maxWaitSeconds a trusted client's result counts, where a newcomer's fails")
    func overdue() throws {
        let campaign = try Campaign { $0.spotCheckShare = ServiceSettings.wholeShare / 2 }
        let crew = try campaign.volunteers(1...2)
        try campaign.add(60)
        try campaign.finish(crew)
        try campaign.add(40)
        try campaign.finish([crew[0]])
        try #require(try campaign.isTrusted(crew[0]) && campaign.shards.counts().done < 100)
        try waitADay(campaign)
        #expect(try campaign.isAllTrue())
    }
}
