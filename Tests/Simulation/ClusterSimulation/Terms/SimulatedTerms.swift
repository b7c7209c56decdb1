import Coordinator
import HashRing
import Shard
import ShardMessages
import Values

/// The workload for the terms of datasets and for orders, with spot checks.
///
/// It draws one step after the other: datasets that come, go and are rechecked, orders, ids that arrive, vouching, reverts,
/// and the volunteers' work. Between two steps, ``TermsModel`` judges every shard.
final class SimulatedTerms {
    private enum Step: CaseIterable {
        case addDataset, recheckDataset, removeDataset, mark, markUnmarked, recheck, bringID
        case lease, report, work, vouch, revertOrUndo
    }

    private static let weights: [Step: Int] = [.addDataset: 2, .removeDataset: 2, .work: 4, .revertOrUndo: 2]
    private static let steps: [Step] = Step.allCases.flatMap { repeatElement($0, count: weights[$0] ?? 1) }
    private static let marking: Marking = Marking(service: TermsModel.service, lane: .normal)
    private static let secret: SecretHash = .simulated(203)
    private static let volunteers: [ClientID] = [5_000_000, 5_000_001].map(ClientID.init(rawValue:))
    /// Does what is left at the end.
    private static let finisher: ClientID = ClientID(rawValue: 5_000_002)
    /// Each group of accounts lasts for so many steps. Later, all its accounts would have orders and answers.
    private static let stepsPerGroup: Int = 25
    /// A run that was mostly an outage takes the rest of them afterwards.
    private static let leastSteps: Int = 200

    private let caller: Caller
    private unowned let cluster: SimulatedCluster
    private unowned let auditor: Auditor
    private let actor: ScriptedActor = ScriptedActor(pause: 1...10)
    private var model: TermsModel = TermsModel()

    /// The accounts that the operator names now. Those that are `missed` do not exist under their names.
    private var group: (ordinary: [ScreenName], missed: [ScreenName]) = ([], [])
    private var missedWithID: Set<ScreenName> = []
    private var held: [(lease: LeaseRecord, holder: ClientID)] = []
    private var isVouched: Bool = false
    private var revert: RevertID?
    private var jobs: UInt64 = 0
    /// Whether the last step reaches the shards through events.
    private var awaitsEvents: Bool = false
    private var isEnding: Bool = false

    init(caller: Caller, cluster: SimulatedCluster, auditor: Auditor) {
        self.caller = caller
        self.cluster = cluster
        self.auditor = auditor
    }

    func start() {
        let settings: [(ServiceSettingName, Int)] = [
            (.bucketSize, 3), (.leaseSeconds, 2), (.graceSeconds, 1), (.coolDownSeconds, 0), (.maxAttempts, 50),
            (.trust, 1), (.trustAfter, 100_000), (.distinctNetworks, 0),
        ]
        let change = ServiceChange(schema: nil, settings: settings.map { .init(name: $0, value: $1) })
        actor.send(RegistryCall(.putService(TermsModel.service, change)).by(caller))
        for client in Self.volunteers { register(client) }
        actor.plan = { [unowned self] _ in
            guard !isEnding, let shards = shardsAtRest else { return }
            audit(shards)
            takeStep()
        }
        cluster.add(actor)
    }

    func finish(within limit: Duration) throws {
        _ = try cluster.run(within: limit) {
            cluster.counters.termSteps >= Self.leastSteps || !cluster.findings.isEmpty
        }
        isEnding = true
        register(Self.finisher)
        vouch(for: Self.finisher, .given)
        let end = cluster.time + limit
        var faults: [String] = []
        repeat {
            for _ in 0..<10 { lease(by: Self.finisher, reportingAtOnce: true) }
            _ = try cluster.run(within: limit) { actor.isIdle }
            try cluster.run(for: .milliseconds(500))
            faults =
                try shardsAtRest?.flatMap { try model.faults(in: $0, isFinished: true) } ?? [
                    "terms: a job does not end"
                ]
        } while !faults.isEmpty && cluster.time < end && cluster.findings.isEmpty
        faults.forEach(cluster.findings.report)
    }

    // MARK: Judging

    /// `nil` while a job or an awaited event is under way, or the running replicas of a shard are behind.
    private var shardsAtRest: [ShardMachine]? {
        var machines: [ShardID: ShardMachine] = [:]
        for shard in cluster.allShards {
            guard let machine = cluster.machine(shard) as? ShardMachine,
                machine.appliedIndex == auditor.lastIndex(of: shard), (try? machine.summary())?.jobs == false
            else { return nil }
            machines[shard] = machine
        }
        let hasEvents = machines.contains { source, machine in
            machine.channels.heads.contains { machines[$0.target]?.channels.taken(source) != $0.last }
        }
        return awaitsEvents && hasEvents ? nil : cluster.allShards.compactMap { machines[$0] }
    }

    private func audit(_ shards: [ShardMachine]) {
        do {
            try shards.flatMap { try model.faults(in: $0, isFinished: false) }.forEach(cluster.findings.report)
        } catch {
            cluster.findings.report("terms: a shard cannot be read: \(error)")
        }
    }

    // MARK: Drawing

    private var now: Timestamp { WallClock().reading(after: cluster.time) }

    private func draw<Item>(_ items: [Item]) -> Item { valid(items.randomElement(using: &cluster.random)) }

    private func drawSome(_ names: [ScreenName]) -> [ScreenName] { names.filter { _ in cluster.random.oneIn(2) } }

    private func takeStep() {
        if cluster.counters.termSteps.isMultiple(of: Self.stepsPerGroup) { beginGroup() }
        cluster.counters.termSteps += 1
        let step = draw(Self.steps)
        awaitsEvents = [.recheckDataset, .vouch, .revertOrUndo].contains(step)
        switch step {
        case .addDataset: if model.datasets.count < 2 { addDataset() }
        case .recheckDataset: if !model.datasets.isEmpty { recheckDataset(at: draw(Array(model.datasets.indices))) }
        case .removeDataset:
            guard !model.datasets.isEmpty else { return }
            actor.send(CommandCall.dataset(.remove(model.datasets.removeFirst().record.name)).by(caller))
        case .mark: mark(draw(group.ordinary))
        case .markUnmarked: markUnmarked()
        case .recheck: recheck(draw(group.ordinary))
        case .bringID:
            let name = draw(group.missed)
            missedWithID.insert(name)
            actor.send(AddUsersCall([reference(to: name)], mark: nil).by(caller))
        case .lease: lease(by: draw(Self.volunteers), reportingAtOnce: false)
        case .report: if let (lease, holder) = held.popLast() { report(on: lease, by: holder) }
        case .work:
            let volunteer = draw(Self.volunteers)
            for _ in 0..<3 { lease(by: volunteer, reportingAtOnce: true) }
        case .vouch:
            isVouched.toggle()
            vouch(for: Self.volunteers[0], isVouched ? .given : .withdrawn)
        case .revertOrUndo: revertOrUndo()
        }
    }

    // MARK: Accounts

    private func beginGroup() {
        let number = cluster.counters.termSteps
        func names(_ prefix: String, _ count: Int) -> [ScreenName] {
            (0..<count).map { valid(ScreenName("\(prefix)\(number + $0).test")) }
        }
        group = (names("person", 4), names("missed", 2))
        actor.send(AddUsersCall(group.ordinary.map(reference), mark: nil).by(caller))
    }

    private static func id(of name: ScreenName) -> AccountID? {
        AccountID("did:plc:" + name.folded.dropLast(".test".count))
    }

    private static func isMissed(_ name: ScreenName) -> Bool { name.folded.hasPrefix("missed") }

    private func reference(to name: ScreenName) -> UserReference {
        let hasID = !Self.isMissed(name) || missedWithID.contains(name)
        return UserReference(screenName: name, accountID: hasID ? Self.id(of: name) : nil)
    }

    // MARK: Datasets

    private func step(
        _ command: DatasetCommand, at shard: ShardID = DatasetID.catalog,
        then: @escaping (DatasetStep) -> Void = { _ in }
    ) {
        actor.send(CommandCall.dataset(command, at: shard).by(caller)) { [unowned self] answer in
            guard case .success(let step) = answer else {
                return cluster.findings.report("terms: \(command) gave \(answer)")
            }
            then(step)
        }
    }

    private func addDataset() {
        let name = valid(DatasetName("terms\(cluster.counters.termSteps)"))
        let maxAge = draw([0, 0, 3600])
        if cluster.random.oneIn(4) { missedWithID.insert(draw(group.missed)) }
        let rows = drawSome(group.ordinary + group.missed).enumerated().map {
            DatasetRow(number: $0.offset, user: reference(to: $0.element), cells: [])
        }
        guard !rows.isEmpty else { return }
        var change = DatasetChange(questions: [.dm])
        change.maxAgeSeconds = maxAge
        let (terms, staleUpTo) = (DatasetTerms(change, at: now), now.adding(seconds: -maxAge))

        step(.begin(name, replacing: false)) { [unowned self] begun in
            var record = DatasetRecord(id: valid(begun.begun), name: name)
            (record.terms, record.questions) = (terms, terms.questions)
            actor.send(DatasetRowsCall(dataset: record.id, rows: rows).by(caller))
            for shard in cluster.allShards { step(.adoptUnder(terms, record.id, .normal), at: shard) }
            step(.publish(record, replacing: false))
            model.datasets.append(TermsModel.Dataset(record: record, rows: rows, staleUpTo: staleUpTo))
        }
    }

    /// The catalog's event and each shard's job do the rest, before the shards are at rest again.
    private func recheckDataset(at index: Int) {
        var change = DatasetChange()
        change.recheckUpTo = now
        model.datasets[index].staleUpTo = now
        step(.change(model.datasets[index].record.name, change))
    }

    // MARK: Orders

    private func mark(_ name: ScreenName) {
        model.orders.append(TermsModel.Order(name: name))
        actor.send(AddUsersCall([reference(to: name)], mark: Self.marking).by(caller))
    }

    private func markUnmarked() {
        for name in group.ordinary {
            guard let user = try? cluster.user(name), TermsModel.verdict(of: user) == nil else { continue }
            model.orders.append(TermsModel.Order(name: name))
        }
        jobs += 1
        actor.send(JobCall(Self.marking, id: JobID(proxy: jobs)).by(caller))
    }

    private func recheck(_ name: ScreenName) {
        let verdicts = (try? cluster.user(name))?.verdicts ?? []
        model.orders.append(TermsModel.Order(name: name, earlierLeases: Set(verdicts.compactMap(\.leases.last))))
        actor.send(RecheckCall([name], Self.marking).by(caller))
    }

    // MARK: Volunteers

    private func register(_ client: ClientID) {
        var capability = Capability(usersPerWindow: 1_000_000)
        capability.byID = true
        let registration = Registration(
            screenName: "reader", secret: Self.secret, capability: capability, invited: false)
        actor.send(RegistrationCall(client: client, registration: registration).by(.nobody))
    }

    private func vouch(for client: ClientID, _ order: Vouching) {
        actor.send(CommandCall(.vouch(client, order), to: .client(client)).by(caller))
    }

    private func revertOrUndo() {
        if let last = exchange(&revert, with: nil) { return actor.send(CommandCall.undoRevert(last).by(caller)) }
        actor.send(CommandCall.revert(ClientWork(client: draw(Self.volunteers))).by(caller)) { [unowned self] in
            revert = try? $0.get().order.id
        }
    }

    private func lease(by client: ClientID, reportingAtOnce: Bool) {
        let order = LeaseOrder(service: TermsModel.service, count: 1, waitSeconds: 0, key: nil)
        actor.send(order.by(.client(client, Self.secret))) { [unowned self] answer in
            for lease in (try? answer.get())?.leases ?? [] {
                if reportingAtOnce { report(on: lease, by: client) } else { held.append((lease, client)) }
            }
        }
    }

    private func report(on lease: LeaseRecord, by client: ClientID) {
        let rows = lease.users.map { user in
            guard user.accountID != nil else {
                return ReportedResult(screenName: user.screenName, verdict: .nonexistent)
            }
            var row = ReportedResult(screenName: user.screenName, verdict: .dm)
            (row.accountID, row.foundName) = (user.accountID, user.screenName.isID ? nil : .own)
            return row
        }
        actor.send(ReportCall(lease: lease.id, rows: rows, release: true).by(.client(client, Self.secret)))
    }
}
