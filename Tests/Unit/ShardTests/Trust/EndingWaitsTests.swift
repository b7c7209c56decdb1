import ShardMessages
import Testing
import Values

/// Where a test also runs at state version 16, it shows that the fault is one that it can see.
@Suite("Every wait for a confirmation ends")
struct EndingWaitsTests {
    private static let versions: [UInt32] = [16, StateVersion.newest]

    // MARK: A result waits

    @Test("the node gets a result after an urgent order, or a revert and its undo", arguments: versions, [false, true])
    func I30_afterOrders(version: UInt32, isUndone: Bool) throws {
        let job = try ConfirmedJob(accounts: 15, version: version)
        let lone = try job.invite(atWork: false)
        try job.work(lone)
        if isUndone { try job.shards.undo(job.shards.revert(lone)) } else { try job.raise(job.names.prefix(8)) }
        #expect(try job.run(seconds: 30) == (version > 16))
    }

    @Test("results that an earlier release has left out of reach are confirmed after the upgrade")
    func I30_upgrade() throws {
        let job = try ConfirmedJob(accounts: 15, version: 16)
        try job.work(job.invite(atWork: false))
        try job.raise(job.names)
        try #require(try !job.run(seconds: 30))
        job.shards.stateVersion = StateVersion.newest
        try job.shards.configure()
        #expect(try job.run(seconds: 30))
        try job.shards.expectEqualReplicas { true }
    }

    @Test("vouching accepts a result that was with another volunteer at that moment")
    func I30_vouchedMeanwhile() throws {
        let job = try ConfirmedJob(accounts: 5, hasNode: false, shards: 1)
        let (first, second) = (try job.invite(atWork: false), try job.invite(atWork: false))
        try job.work(first)
        let lease = try #require(try job.lease(second))
        try job.order(.vouch(first.id, .given), about: first)
        try job.report([], on: lease, by: second)
        #expect(try job.waiting() == 0)
    }

    // MARK: The node fails

    @Test("an account that the node gives back fails after maxWaitSeconds, however often it tries", arguments: versions)
    func I30_clockRunsFromResult(version: UInt32) throws {
        let job = try ConfirmedJob(accounts: 5, version: version) { $0.maxWaitSeconds = 60 }
        job.faults = [.account(job.names[0])]
        try job.invite()
        #expect(try job.run(seconds: 90) == (version > 16))
    }

    @Test("what the node gives back goes to the other volunteers, whose agreement counts after two minutes")
    func I30_givenBack() throws {
        let job = try ConfirmedJob(accounts: 5, shards: 1)
        let (first, second) = (try job.invite(atWork: false), try job.invite(atWork: false))
        try job.work(first)
        try job.report([], on: #require(try job.lease(job.node, onlyConfirms: true)), by: job.node)
        #expect(try job.lease(job.node, onlyConfirms: true) == nil)

        job.isNodeRunning = false
        try job.work(second)
        #expect(job.lookUps[second.id] == 5)
        #expect(try !job.run(seconds: 115))
        #expect(try job.run(seconds: 40))
        #expect(try job.progress().accounts(where: \.isDone) == 5)
        try job.shards.expectEqualReplicas { true }
    }

    @Test("the operator's own volunteer gets at once what the node gives back")
    func I30_givenBackToOperator() throws {
        let job = try ConfirmedJob(accounts: 5, shards: 1)
        let (friend, organiser) = (try job.invite(atWork: false), try job.invite(atWork: false))
        try job.order(.vouch(organiser.id, .own), about: organiser)
        try job.work(friend)
        try job.report([], on: #require(try job.lease(job.node, onlyConfirms: true)), by: job.node)
        try job.work(organiser)
        #expect(try job.waiting() == 0)
    }

    @Test("a confirmation that was leased while the node was off does not fail when it wakes")
    func I30_downtime() throws {
        let job = try ConfirmedJob(accounts: 5, shards: 1)
        try job.work(job.invite(atWork: false))
        let lease = try #require(try job.lease(job.node, onlyConfirms: true))
        job.shards.advance(seconds: 3 * 86_400)
        try job.shards.expire(lease)
        try job.shards.idle(seconds: 10)
        #expect(try job.run(seconds: 30))
        #expect(try job.progress().accounts(where: \.isDone) == 5)
    }

    @Test("two liars gain nothing from a short outage", arguments: versions, [ConfirmedJob.Fault.rateLimit, .outage])
    func I30_shortOutage(version: UInt32, fault: ConfirmedJob.Fault) throws {
        let job = try ConfirmedJob(accounts: 40, version: version)
        for _ in 1...2 { try job.invite(.lying) }
        job.faults = [fault]
        try job.run(seconds: 90)
        job.faults = []
        try job.run(seconds: 90)
        #expect(try job.offered() == (version > 16 ? 0 : 40))
    }

    @Test("the node stands aside from the service that fails, and from no other", arguments: versions)
    func I30_onlyListsFail(version: UInt32) throws {
        let job = try ConfirmedJob(accounts: 10, withLists: true, version: version)
        job.faults = [.service(.followings)]
        for _ in 1...2 { try job.invite() }
        #expect(try job.run(seconds: 180) == (version > 16))
        #expect(try job.totals().confirmations.nodes.map(\.services) == (version > 16 ? [[.dmcheck]] : []))
    }

    @Test("a short list replaces no whole one, and counts against nobody", arguments: versions)
    func I30_shortLists(version: UInt32) throws {
        let job = try ConfirmedJob(accounts: 20, withLists: true, version: version)
        job.faults = [.shortLists]
        let crew = try (1...2).map { _ in try job.invite() }
        try job.run(seconds: 60)
        let whole = try job.table().count { $0.answer?.followings == 12 && $0.answer?.flags == [] }
        let differences = try crew.map { try job.record($0)?.reliability?.agreement.disagreed ?? 0 }.reduce(0, +)
        #expect((whole == 20) == (version > 16))
        #expect((differences == 0) == (version > 16))
    }

    @Test("vouching for the only volunteer accepts its whole lists, and not the node's short ones")
    func I30_vouchingAfterShortLists() throws {
        let job = try ConfirmedJob(accounts: 4, withLists: true)
        job.faults = [.shortLists]
        let lone = try job.invite()
        #expect(try !job.run(seconds: 60))
        #expect(
            try job.step(for: .followings) == .vouch(UnconfirmedShare(client: lone.id, service: .followings, users: 4)))
        try job.order(.vouch(lone.id, .given), about: lone)
        #expect(try job.table().map(\.answer?.followings) == [12, 12, 12, 12])
        #expect(try job.waiting() == 0)
    }

    // MARK: The node's client

    @Test("the node counts in no crew of another service", arguments: [false, true])
    func I30_crew(isInService: Bool) throws {
        let job = try ConfirmedJob(accounts: 150, hasNode: false, shards: 1)
        try job.attend([isInService ? .dmcheck : .followings])
        try job.shards.register(job.node)
        let crew = try [ConfirmedJob.Conduct.honest, .honest, .lying].map { try job.invite($0) }
        let hasEnded = try job.run(seconds: 300)
        #expect(hasEnded == !isInService)
        #expect(try (job.record(crew[2])?.state == .quarantined) == !isInService)
    }

    @Test("a new secret of the node undoes neither an end of the vouching nor a quarantine")
    func I30_operatorsWord() throws {
        let job = try ConfirmedJob(accounts: 1)
        try job.order(.vouch(job.node.id, .withdrawn), about: job.node)
        try job.order(.quarantine(job.node.id, reason: "a wrong proxy"), about: job.node)
        try job.unregister(job.node)
        try job.attend([.dmcheck, .followings])

        var registration = Registration(screenName: "node", secret: secret(9), capability: nil, invited: true)
        let home = job.shards.home(of: job.node.id)
        #expect(
            try job.shards.apply(.register(job.node.id, registration), to: home)
                == .refused(.identityTaken(field: "secret")))
        registration.isByNode = true
        try job.order(.register(job.node.id, registration), about: job.node)
        let record = try #require(try job.record(job.node))
        #expect(record.state == .quarantined)
        #expect(!record.isVouched)
    }

    // MARK: Doubt

    @Test(
        "the verdicts of a client that has lost its trust are flagged until they are asked again", arguments: versions)
    func I30_lostTrust(version: UInt32) throws {
        let job = try ConfirmedJob(accounts: 100, shards: 1, version: version) {
            // One lease of lies must be too few for a quarantine.
            ($0.bucketSize, $0.spotCheckShare) = (3, ServiceSettings.wholeShare / 3)
        }
        let late = try job.invite(atWork: false)
        func isTrusted() throws -> Bool { try job.record(late)?.reliability?.trustedFor == [.dmcheck] }
        while try !isTrusted() {
            try job.work(late, leases: 1)
            try job.tick()
        }
        while try isTrusted(), try job.waiting() > 0 {
            try job.work(late, .lying, leases: 1)
            try job.tick()
        }
        try #require(try !isTrusted() && job.record(late)?.state == .active)
        #expect(try (job.offered() == 0) == (version > 16))

        try job.invite()
        #expect(try job.run(seconds: 300))
        #expect(try job.table().allSatisfy { $0.answer?.verdict == .nonDM && $0.answer?.flags == [] })
    }

    @Test("a dispute does not outlive the node's look-up, also if the node is reset", arguments: versions)
    func I30_settledDispute(version: UInt32) throws {
        let job = try ConfirmedJob(accounts: 40, shards: 1, version: version) { $0.minimumAgreement = 0 }
        for _ in 1...2 { try job.invite(.lying) }
        try #require(try job.run(seconds: 60))
        try job.unregister(job.node, by: .operatorResets)
        #expect(try job.table().count { $0.answer?.flags == [.disputed] } == (version > 16 ? 0 : 40))
    }

    @Test("a dataset counts its disputes, and no party to one is proposed for vouching")
    func I30_openDispute() throws {
        let job = try ConfirmedJob(accounts: 10, hasNode: false, shards: 1) { $0.bucketSize = 5 }
        let (honest, liar) = (try job.invite(atWork: false), try job.invite(atWork: false))
        try job.work(liar, .lying)
        try job.work(honest, leases: 1)
        #expect(try job.progress().accounts(where: \.isDisputed) == 5)
        #expect(try job.totals().parties(toDisputesIn: .dmcheck) == [honest.id, liar.id])
        #expect(try job.step() == .lookUp)
        #expect(try job.record(honest)?.reliability?.disputes == 5)

        try job.shards.idle(seconds: 31 * 86_400)
        #expect(try job.progress().accounts { $0.isFailed && $0.isDisputed && !$0.isLeftUnconfirmed } == 5)
        try job.order(.quarantine(liar.id, reason: "all are open"), about: liar)
        #expect(try job.record(honest)?.reliability?.disputes == 0)
    }

    // MARK: Conditional results

    @Test(
        "with nobody else at work, a vouched client's conditional result counts with its flag",
        arguments: [Vouching.own, .given])
    func I30_conditional(vouching: Vouching) throws {
        let job = try ConfirmedJob(accounts: 5, hasNode: false)
        let organiser = try job.invite(atWork: false)
        try job.order(.vouch(organiser.id, vouching), about: organiser)
        try job.work(organiser, .conditional)
        #expect(try job.progress().accounts(where: \.isDone) == 5)
        for row in try job.table() {
            #expect(row.answer?.verdict == .dm)
            #expect(row.answer?.flags == [.conditional])
            #expect(row.facts.isOwnCheck == (vouching == .own))
        }
        try job.shards.expectEqualReplicas { true }
    }

    @Test("it also ends the wait of results that friends have left behind", arguments: [1, 2])
    func I30_conditionalAfterFriends(friends: Int) throws {
        let job = try ConfirmedJob(accounts: 5, hasNode: false, shards: 1)
        for conduct in [ConfirmedJob.Conduct.honest, .lying].prefix(friends) {
            try job.work(job.invite(atWork: false), conduct)
        }
        let organiser = try job.invite(.conditional)
        try job.order(.vouch(organiser.id, .own), about: organiser)
        #expect(try job.run(seconds: 180))
        #expect(try job.table().allSatisfy { $0.answer?.flags == [.conditional] && $0.facts.isOwnCheck })
    }

    @Test(
        "beside another volunteer, it waits two minutes for a result that holds for everybody",
        arguments: [false, true])
    func I30_conditionalBesideOthers(isTaken: Bool) throws {
        let job = try ConfirmedJob(accounts: 5, hasNode: false, shards: 1)
        let (organiser, friend) = (try job.invite(atWork: false), try job.invite(atWork: false))
        try job.order(.vouch(organiser.id, .own), about: organiser)
        let lease = try #require(try job.lease(organiser))
        try job.shards.add(["other"])
        try job.work(friend)
        try job.report(
            lease.users.map { job.row(for: $0.screenName, in: .dmcheck, .conditional) }, on: lease, by: organiser)
        #expect(try !job.run(seconds: 100))

        if isTaken {
            try job.work(friend)
            try job.work(job.invite(atWork: false))
        }
        #expect(try job.run(seconds: 60))
        #expect(try Set(job.table().map(\.answer?.verdict)) == [isTaken ? .nonDM : .dm])
    }
}
