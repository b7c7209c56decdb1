import Coding
import Consensus
import Coordinator
import HashRing
import ShardMessages
import Values

/// One run of a scenario, in three phases: ``prepare()``, ``work()`` and ``settle()``.
final class ScenarioRun {
    private let scenario: Scenario
    private let findings = Findings()
    private let auditor: Auditor
    private let cluster: SimulatedCluster
    private let userOperator: UserOperator
    private let reader: Reader
    private let nodeOperator: NodeOperator
    private let adversary: Adversary
    private let flood: Flood
    private let volunteers: [Volunteer]
    private let crawl: SimulatedCrawl?
    private let datasets: SimulatedDatasets?
    private let terms: SimulatedTerms?
    private let accounts: SimulatedAccounts?
    private let inventions: SimulatedInventions?
    private let outreach: SimulatedOutreach?
    private let caller: Caller
    /// The counters when the work began, and when the cluster had settled.
    private var span: (start: RunCounters, end: RunCounters) = (RunCounters(), RunCounters())

    init(_ scenario: Scenario, seed: UInt64) throws {
        self.scenario = scenario
        let token = SecretHash.simulated(0)
        caller = .operator(name: "root", token)
        var design = scenario.design
        design.shardCount = scenario.shards
        design.keptLogBytes = scenario.keptLogBytes
        design.hasSecret = scenario.changes.contains { if case .wipe = $0 { true } else { false } }
        design.operators = [("root", token)]
        auditor = Auditor(findings)
        cluster = try SimulatedCluster(
            seed: seed, design: design, store: MachineShards(fault: scenario.fault), findings: findings,
            fault: scenario.fault)
        cluster.latencies = scenario.latencies
        if scenario.encodesMessages { cluster.transformMessage = { try PeerMessage(encoded: $0.encoded()) } }
        userOperator = UserOperator(caller: caller, limit: scenario.users, findings: findings)
        nodeOperator = NodeOperator(
            caller: caller, tasks: Array(repeating: .add, count: scenario.nodes - 1), findings: findings)
        let blackboard = Blackboard()
        flood = Flood(blackboard: blackboard, findings: findings)
        adversary = Adversary(scenario.failures, blackboard: blackboard, nodeOperator: nodeOperator)
        volunteers = (1...scenario.volunteers).map { [findings] number in
            Volunteer(
                id: ClientID(rawValue: UInt64(number)), secret: .simulated(UInt8(number)), blackboard: blackboard,
                unregisterOneIn: scenario.unregisterOneIn, abandonOneIn: scenario.abandonOneIn,
                findings: findings)
        }
        reader = Reader(caller: caller, userOperator: userOperator, findings: findings)
        crawl = scenario.crawls ? SimulatedCrawl(caller: caller, seed: seed) : nil
        datasets = scenario.hasDatasets ? SimulatedDatasets(caller: caller, cluster: cluster) : nil
        terms = scenario.hasTerms ? SimulatedTerms(caller: caller, cluster: cluster, auditor: auditor) : nil
        inventions = scenario.hasInventions ? SimulatedInventions(caller: caller, cluster: cluster) : nil
        accounts = scenario.hasAccounts ? SimulatedAccounts(caller: caller, cluster: cluster, seed: seed) : nil
        outreach =
            scenario.hasOutreach
            ? SimulatedOutreach(
                caller: caller, cluster: cluster, seed: seed, waitsForDeadlines: scenario.waitsForDeadlines) : nil
        auditor.watch(cluster)
        scenario.trace?.follow(cluster)
        scenario.fingerprint?.follow(cluster)
    }

    // MARK: Preparing

    /// Grows the cluster to its size. Configures small buckets and short leases, so that a minute covers many leases.
    func prepare() throws {
        try awaitReadiness()
        cluster.add(nodeOperator)
        let hasGrown = try cluster.run(within: .seconds(40 * max(3, scenario.nodes))) {
            nodeOperator.isDone || !findings.isEmpty
        }
        if !hasGrown { report("the cluster did not grow to \(scenario.nodes) nodes") }
        let (lease, grace): (Int, Int) = scenario.asksForShortLeases ? (18, 15) : (5, 2)
        for volunteer in volunteers where scenario.asksForShortLeases { volunteer.wish = (seconds: 4, users: 5) }
        let change = ServiceChange(
            schema: nil,
            settings: [
                .init(name: .bucketSize, value: 8), .init(name: .leaseSeconds, value: lease),
                .init(name: .graceSeconds, value: grace), .init(name: .maxLeaseSeconds, value: 20),
                .init(name: .epochSeconds, value: 3), .init(name: .coolDownSeconds, value: 4),
                .init(name: .maxAttempts, value: 50), .init(name: .redundancy, value: scenario.redundancy),
            ])
        try configure(.putService(.dmcheck, change))
        var settings: ClusterSettings = cluster.nodes.first?.process?.coordinator.registry.settings ?? ClusterSettings()
        settings.malfunction.enabled = false
        // All clients share one source address, and many leases are never reported.
        settings.unreportedUsersPerSource = 1_000_000
        settings.replaceAfterSeconds = scenario.replaceAfterSeconds
        try configure(.putSettings(settings))
        for _ in 0..<scenario.pins { try cluster.pinRandomShard(by: caller) }
        if scenario.samplesTrust { try prepareTrust() }
        if !scenario.design.isPlayground { try inviteCrew() }
        try accounts?.prepare()
    }

    /// The newest node may not run yet, because the node operator can get a view from before its joining. It takes no call then.
    private func configure(_ command: RegistryCommand) throws {
        for _ in 0..<20 where try cluster.answer(to: RegistryCall(command).by(caller)) != nil { return }
        report("no node takes the scenario's settings")
    }

    /// Honest volunteers become trusted early in the run. The last two share a network.
    private func prepareTrust() throws {
        let change = ServiceChange(
            schema: nil,
            settings: [
                .init(name: .trust, value: 1), .init(name: .trustAfter, value: 20),
                .init(name: .spotCheckShare, value: ServiceSettings.wholeShare / 5),
            ])
        try configure(.putService(.dmcheck, change))
        volunteers[0].lies = true
        for (number, volunteer) in volunteers.enumerated() {
            volunteer.source = Source("10.0.\(min(number, volunteers.count - 2)).\(number + 1)") ?? .local
        }
    }

    private func inviteCrew() throws {
        for (number, volunteer) in volunteers.dropLast().enumerated() {
            let code: String = "invite \(number)"
            (volunteer.invite, volunteer.lies, volunteer.onlyConfirms) = (code, number == 0, number == 1)
            let command: RegistryCommand = .createInvite(
                digest: cluster.nodes[0].identity.inviteDigest(code), uses: 1, expiresAt: Timestamp(milliseconds: .max),
                vouches: volunteer.onlyConfirms)
            try configure(command)
        }
    }

    // MARK: Working

    func work() throws {
        span = (cluster.counters, cluster.counters)
        nodeOperator.tasks = scenario.changes
        cluster.add(userOperator)
        cluster.add(reader)
        for volunteer in volunteers { cluster.add(volunteer, after: cluster.draw(0...500)) }
        auditor.trustsClocks = scenario.failures.wrongDate == 0
        cluster.add(adversary)
        if scenario.vouches { startVouching(for: volunteers[1]) }
        crawl?.start(in: cluster)
        datasets?.start()
        terms?.start()
        accounts?.start()
        try inventions?.start()
        outreach?.start()
        if scenario.failures.flood > 0 { cluster.add(flood) }
        let clients = volunteers.map(\.id)
        let end = cluster.time + scenario.length
        while cluster.time < end, findings.isEmpty {
            guard try cluster.step() else { break }
            guard cluster.steps.isMultiple(of: 500) else { continue }
            try cluster.auditClients(clients, auditor)
            cluster.auditPlacement()
            try datasets?.auditCounts()
            if cluster.steps.isMultiple(of: 20_000) { try cluster.auditTaskReasons() }
        }
    }

    private func startVouching(for volunteer: Volunteer) {
        let organiser = ScriptedActor(pause: 1000...8000)
        organiser.plan = { [unowned self] actor in
            guard !volunteer.isSteady else { return }
            let order: Vouching = cluster.counters.vouchings % 3 == 2 ? .withdrawn : .given
            actor.send(CommandCall(.vouch(volunteer.id, order), to: .client(volunteer.id)).by(caller)) {
                [unowned self] in
                if case .success = $0 { cluster.counters.vouchings += 1 }
            }
        }
        cluster.add(organiser)
    }

    // MARK: Settling

    /// Ends all failures and adds no more work. The cluster must recover and finish every task (I6).
    func settle() throws {
        guard findings.isEmpty else { return }
        try adversary.heal(cluster)
        cluster.latencies.slowMessage = Latencies().slowMessage
        cluster.latencies.slowMessageOneIn = Latencies().slowMessageOneIn
        if !auditor.trustsClocks {
            // After this time, every entry must have the true time again. The work goes on, so that there are entries.
            try cluster.run(for: .seconds(20))
            auditor.trustsClocks = true
            try cluster.run(for: .seconds(10))
        }
        userOperator.isStopped = true
        reader.isStopped = true
        for volunteer in volunteers { volunteer.isSteady = true }
        try awaitReadiness()
        let recovery = cluster.time
        try awaitBalance()
        try crawl?.finish(in: cluster, within: scenario.settling)
        try datasets?.finish(within: scenario.settling)
        try terms?.finish(within: scenario.settling)
        try inventions?.finish(within: scenario.settling)
        try accounts?.finish(within: scenario.settling)
        try outreach?.finish(within: scenario.settling)
        try runBySeconds(within: scenario.settling) {
            auditor.auditExpiry(at: cluster.time, servingSince: recovery)
            return try !findings.isEmpty || cluster.unfinished(.dmcheck) == 0
        }
        guard findings.isEmpty else { return }
        let unfinished = try cluster.unfinished(.dmcheck)
        try cluster.run(for: .seconds(10))
        if unfinished > 0 { report("I6: \(unfinished) tasks are neither done nor failed") }
        // The last leases may have to expire, and a slow disk delays their events.
        let clients = volunteers.map(\.id)
        try runBySeconds(within: .seconds(60)) { try cluster.homesAreCurrent(for: clients, auditor) }
        try userOperator.audit(cluster)
        try cluster.auditClients(clients, auditor, isSettled: true)
        if scenario.samplesTrust || !scenario.design.isPlayground { try auditTrust() } else { try auditResults() }
        try auditHistories()
        try cluster.auditTaskReasons()
        if let datasets {
            // Silent uploads expire after a quarter of an hour. Simulating idle volunteers for so long would be slow.
            for volunteer in volunteers { volunteer.isStopped = true }
            try datasets.audit(within: scenario.recovery)
        }
        try cluster.auditReplicas(auditor, scenario.fingerprint)
        try auditOperations()
        span.end = cluster.counters
        try cluster.auditZones(by: caller)
        if let witness = cluster.randomEndpoint() { try cluster.auditStatus(at: witness, by: caller) }
    }

    /// For a condition that is too costly to check after every event.
    private func runBySeconds(within limit: Duration, until condition: () throws -> Bool) throws {
        let end = cluster.time + limit
        while cluster.time < end, try !condition() { try cluster.run(for: .seconds(1)) }
    }

    /// Nothing is stuck: in a healthy cluster every operation that is under way ends.
    private func auditOperations() throws {
        for node in cluster.endpoints {
            var open = node.process?.coordinator.unfinished ?? [:]
            let end = cluster.time + .seconds(60)
            while !open.isEmpty, cluster.time < end {
                try cluster.run(for: .milliseconds(200))
                let current = node.process?.coordinator.unfinished ?? [:]
                open = open.filter { current[$0.key] != nil }
            }
            if let first = open.min(by: { $0.key < $1.key }) {
                findings.report("\(node.identity.name): operation \(first.key), a \(first.value), never ends")
            }
        }
    }

    /// Every node must become ready within the scenario's recovery time.
    private func awaitReadiness() throws {
        let end = cluster.time + scenario.recovery
        for node in cluster.endpoints where !node.isSwitchedOff && !node.isDamaged {
            var obstacles = ["it does not answer"]
            while findings.isEmpty, !obstacles.isEmpty, cluster.hasMember(node) {
                guard cluster.time < end else {
                    report("\(node.identity.name) does not serve after \(scenario.recovery): \(obstacles)")
                    break
                }
                if case .success(let found) = try cluster.answer(to: ReadinessCall().by(.nobody), at: node) {
                    obstacles = found
                }
                if !obstacles.isEmpty { try cluster.run(for: .milliseconds(100)) }
            }
        }
    }

    /// Every node must report that all shards have a leader and are placed as the ring says.
    private func awaitBalance() throws {
        let isDone = try cluster.run(within: scenario.settling) {
            !findings.isEmpty || nodeOperator.isDone && !cluster.endpoints.contains(where: \.isDamaged)
        }
        if !isDone { report("a membership change does not finish: \(nodeOperator.step)") }
        for node in cluster.endpoints {
            var view: ClusterView?
            let end = cluster.time + scenario.recovery * 2
            while findings.isEmpty, view?.isSettled != true, cluster.hasMember(node) {
                guard cluster.time < end else {
                    report("\(node.identity.name) says the cluster is not balanced: \(view?.summary ?? "no answer")")
                    break
                }
                if case .success(let found) = try cluster.answer(
                    to: ClusterCall().by(caller), at: node)
                {
                    view = found
                }
                if view?.isSettled != true { try cluster.run(for: .milliseconds(500)) }
            }
        }
    }

    // MARK: Final checks

    /// I2 and I7: every acknowledged result supports a verdict of its user, unless the user was deleted.
    private func auditResults() throws {
        let everDeleted = userOperator.everDeleted.union(datasets?.everDeleted ?? [])
        for volunteer in volunteers {
            for result in volunteer.acknowledged where !everDeleted.contains(result.name) {
                let verdicts = try cluster.user(result.name)?.verdicts ?? []
                if !verdicts.contains(where: { $0.leases.contains(result.lease) && $0.verdict == result.verdict }) {
                    if try isReplacedByOwnVote(result.lease, on: result.name) { continue }
                    // If the user has other verdicts, a recheck has overwritten this one.
                    let invariant = verdicts.isEmpty ? "I2" : "I7"
                    report("\(invariant): \(result.name) under \(result.lease) was acknowledged and is not there")
                }
            }
        }
    }

    /// A task that becomes urgent while it waits for a second client can go to the first one again. Both results are
    /// kept, but only the later one is that client's vote.
    private func isReplacedByOwnVote(_ lease: LeaseID, on name: ScreenName) throws -> Bool {
        guard scenario.redundancy > 1 else { return false }
        let reports = try cluster.events(of: name).filter { $0.kind == "reported" }
        return zip(reports, reports.dropFirst()).contains { $0.lease == lease && $1.client == $0.client }
    }

    /// No lie ever became a verdict, every user has a verdict, and only the liar is quarantined.
    private func auditTrust() throws {
        for name in userOperator.present.subtracting(userOperator.everDeleted).sorted() {
            let verdicts = try cluster.user(name)?.verdicts ?? []
            if Set(verdicts.map(\.verdict)) != [Volunteer.truth(about: name)] {
                report("trust: \(name) is \(Volunteer.truth(about: name)) and has the verdicts \(verdicts)")
            }
        }
        for volunteer in volunteers {
            if !scenario.design.isPlayground, volunteer.invite == nil, try cluster.client(volunteer.id) != nil {
                report("I28: client \(volunteer.id) is registered without an invite")
            }
            let isQuarantined = try cluster.client(volunteer.id)?.state == .quarantined
            let results = Set(volunteer.acknowledged.map(\.name)).count
            // A few lies are not enough evidence.
            if volunteer.lies ? !isQuarantined && results >= 40 : isQuarantined {
                report(
                    "trust: client \(volunteer.id) is \(isQuarantined ? "" : "not ")quarantined after \(results) results"
                )
            }
            if isQuarantined { cluster.counters.quarantines += 1 }
        }
    }

    /// I7: a user has at most one current verdict, and each earlier one ended when the next began.
    private func auditHistories() throws {
        for name in userOperator.present.sorted() {
            let verdicts = try cluster.user(name)?.verdicts.filter { !$0.conditional } ?? []
            let current = verdicts.count { $0.validTo == nil }
            if current > 1 { report("I7: \(name) has \(current) verdicts at once") }
            for (earlier, later) in zip(verdicts, verdicts.dropFirst()) where earlier.validTo != later.validFrom {
                report("I7: \(name) got a verdict at \(later.validFrom), but the previous one did not end then")
            }
        }
    }

    private func report(_ finding: String) { findings.report(finding) }

    func result() throws -> Scenario.Result {
        Scenario.Result(
            violations: findings.list, counters: cluster.counters,
            cost: (span.end.transfers - span.start.transfers, span.end.elections - span.start.elections),
            entries: auditor.entries, grants: auditor.grants,
            reports: volunteers.reduce(0) { $0 + $1.acknowledged.count }, unfinished: try cluster.unfinished(.dmcheck),
            steps: cluster.steps, time: cluster.time)
    }
}

extension ClusterView {
    /// A short description for the finding that the cluster has not settled.
    var summary: String {
        let members = members.map { "\($0.name) \($0.state) \($0.health) \($0.shards)/\($0.leaders)" }
        let moves = shards.filter { $0.move != nil || $0.leader == nil }.map {
            "\($0.id): leader \($0.leader.map(\.description) ?? "none"), move \(String(describing: $0.move))"
        }
        return "healthy \(healthy), balanced \(balanced), under-replicated \(underReplicated); \(members); \(moves)"
    }
}

// MARK: Inspecting the replicas

/// These read the state machines directly, without a request, so they do not affect the run.
extension SimulatedCluster {
    /// The running replica of the shard that has applied the most entries.
    func machine(_ shard: ShardID) -> (any SimulatedShard)? {
        nodes.compactMap { $0.process?.appliers[shard]?.machine }.max { $0.appliedIndex < $1.appliedIndex }
    }

    private func shard(_ key: PlacementKey) -> ShardID? { nodes.first?.identity.placement(key) }

    package func client(_ id: ClientID) throws -> ClientRecord? {
        guard let home = shard(.client(id)), case .client(let record)? = try machine(home)?.query(.client(id)) else {
            return nil
        }
        return record
    }

    package func user(_ name: ScreenName) throws -> UserRecord? {
        guard let shard = shard(.user(name)),
            case .user(let record)? = try machine(shard)?.query(.user(name, asOf: nil))
        else { return nil }
        return record
    }

    fileprivate func events(of name: ScreenName) throws -> [EventRecord] {
        guard let shard = shard(.user(name)),
            case .events(let events)? = try machine(shard)?.query(.events(name, Page(limit: 1000)))
        else { return [] }
        return events.items
    }

    /// The number of the service's tasks that are neither done nor failed.
    fileprivate func unfinished(_ service: ServiceName) throws -> Int {
        var sum = 0
        for shard in allShards {
            guard case .counts(let counts)? = try machine(shard)?.query(.counts(service)) else { continue }
            sum += counts.pending + counts.bucketed + counts.leased
        }
        return sum
    }

    /// Whether the homes of these clients have received all events about them.
    fileprivate func homesAreCurrent(for clients: [ClientID], _ auditor: Auditor) throws -> Bool {
        try clients.allSatisfy { try client($0).map { auditor.differences($0, isSettled: true).isEmpty } ?? true }
    }

    /// Checks I4 at the clients' homes. `isSettled` means that no event is in flight.
    fileprivate func auditClients(_ clients: [ClientID], _ auditor: Auditor, isSettled: Bool = false) throws {
        for id in clients {
            guard let record = try client(id) else { continue }
            let statistics = record.statistics
            let sum = statistics.bucketsDone + statistics.bucketsReleased + statistics.bucketsHeld
            if statistics.bucketsAssigned != sum {
                findings.report("I4: client \(id) has \(statistics.bucketsAssigned) assigned and \(sum) accounted for")
            }
            for difference in auditor.differences(record, isSettled: isSettled) { findings.report(difference) }
        }
    }

    /// I9: nodes with the same registry version compute the same placement.
    fileprivate func auditPlacement() {
        var placements: [UInt64: (node: String, shards: [[NodeID]])] = [:]
        for node in nodes {
            guard let coordinator = node.process?.coordinator else { continue }
            let shards = allShards.map { coordinator.placement(of: $0) }
            let version = coordinator.registry.version
            guard let first = placements[version] else {
                placements[version] = (node.identity.name, shards)
                continue
            }
            if first.shards != shards {
                findings.report(
                    "I9: by registry \(version) \(first.node) and \(node.identity.name) place shards on different nodes"
                )
            }
        }
    }

    /// I8: every replica has the same digest as a new state machine that replays the log up to the same index.
    fileprivate func auditReplicas(_ auditor: Auditor, _ fingerprint: Fingerprint?) throws {
        for shard in allShards {
            var digests: [(node: String, applied: UInt64, digest: [UInt8])] = []
            for node in nodes {
                guard let machine = node.process?.appliers[shard]?.machine,
                    case .digest(let digest) = try machine.query(.digest)
                else { continue }
                digests.append((node.identity.name, machine.appliedIndex, digest))
                fingerprint?.add(digest: digest)
            }
            let log = auditor.log(of: shard)
            for applied in Set(digests.map(\.applied)).sorted() {
                let replayed = try store.open(shard, on: NodeID(rawValue: 0), contents: nil)
                let entries = log.prefix(Int(applied)).map { ($0.index.rawValue, $0.term.rawValue, $0.command) }
                _ = try replayed.apply(entries)
                guard case .digest(let expected) = try replayed.query(.digest) else { continue }
                for found in digests where found.applied == applied && found.digest != expected {
                    findings.report("I8: shard \(shard) at \(found.node) and its replayed log differ at \(applied)")
                }
            }
        }
    }
}
