import Coordinator
import ShardMessages
import Values

/// The workload for accounts (I12). A crawl runs while a ``SimulatedPlatform`` changes. An operator rechecks, adds names
/// and deletes accounts. One volunteer has an older program, and one lies and is reverted.
final class SimulatedAccounts {
    static let service = Question.followings.service(on: .bluesky)
    private static let marking = Marking(service: service, lane: .normal)
    private static let firstClient: UInt64 = 3_000_000
    static let liar = id(.liar)

    private enum Volunteer: UInt64, CaseIterable { case first, second, older, liar }

    private(set) var platform: SimulatedPlatform
    private(set) var deleted: Set<Int> = []
    let caller: Caller
    private unowned let cluster: SimulatedCluster
    private let organiser = ScriptedActor(pause: 200...900)
    private var volunteers: [ScriptedActor] = []
    private var rounds = 0
    private var jobs: UInt64 = 0
    private var isEnding = false

    init(caller: Caller, cluster: SimulatedCluster, seed: UInt64) {
        self.caller = caller
        self.cluster = cluster
        platform = SimulatedPlatform(seed: seed)
    }

    func prepare() throws {
        let settings: [(ServiceSettingName, Int)] = [
            (.bucketSize, 3), (.leaseSeconds, 4), (.graceSeconds, 1), (.coolDownSeconds, 1), (.epochSeconds, 3),
            (.maxAttempts, 50), (.maxDepth, 100),
        ]
        let change = ServiceChange(schema: nil, settings: settings.map { .init(name: $0, value: $1) })
        _ = try cluster.answer(to: RegistryCall(.putService(Self.service, change)).by(caller))
    }

    func start() {
        let seed = UserReference(screenName: platform.accounts[0].name, accountID: SimulatedPlatform.id(0))
        organiser.send(AddUsersCall([seed], mark: Self.marking).by(caller))
        organiser.plan = { [unowned self] in organise($0) }
        cluster.add(organiser)
        for volunteer in Volunteer.allCases {
            let actor = ScriptedActor(pause: 30...200)
            var capability = Capability(usersPerWindow: 1_000_000)
            capability.byID = volunteer != .older
            let registration = Registration(
                screenName: "reader", secret: .simulated(201), capability: capability, invited: false)
            actor.send(RegistrationCall(client: Self.id(volunteer), registration: registration).by(.nobody))
            actor.plan = { [unowned self] in work($0, as: volunteer) }
            volunteers.append(actor)
            cluster.add(actor)
        }
        changePlatform()
    }

    private static func id(_ volunteer: Volunteer) -> ClientID { ClientID(rawValue: firstClient + volunteer.rawValue) }

    private func changePlatform() {
        guard !isEnding else { return }
        platform.change()
        cluster.after(cluster.draw(200...700)) { [unowned self] in changePlatform() }
    }

    // MARK: Working

    private func organise(_ actor: ScriptedActor) {
        guard !isEnding else { return }
        rounds += 1
        // The name may be a former one, or another account's by now.
        let name = platform.safeNames[rounds * 7 % platform.safeNames.count]
        actor.send(AddUsersCall([UserReference(screenName: name)], mark: Self.marking).by(caller))
        if rounds.isMultiple(of: 3) { actor.send(recheck(olderThanSeconds: 2).by(caller)) }
        if rounds.isMultiple(of: 5) { deleteNext() }
    }

    private func recheck(olderThanSeconds seconds: Int) -> JobCall {
        jobs += 1
        return JobCall(Self.marking, olderThanSeconds: seconds, id: JobID(proxy: jobs))
    }

    /// Deletes an account as a node does, by its name if the cluster knows it under that.
    private func deleteNext() {
        guard let number = SimulatedPlatform.mortal.first(where: { !deleted.contains($0) }) else { return }
        let id = SimulatedPlatform.id(number)
        let name = deleted.count == 1 ? ScreenName(id: id) : platform.accounts[number].name
        deleted.insert(number)
        organiser.send(AccountCall(name: name, search: .withoutID).by(caller)) { [unowned self] answer in
            let found = try? answer.get()
            for key in found?.account == id ? found?.keys ?? [] : [ScreenName(id: id)] {
                organiser.send(
                    UserDeletionCall(name: key, blocks: number == SimulatedPlatform.mortal[0], account: id).by(caller))
            }
        }
    }

    private func work(_ actor: ScriptedActor, as volunteer: Volunteer) {
        guard !isEnding || volunteer == .first || volunteer == .second else { return }
        let client = Caller.client(Self.id(volunteer), .simulated(201))
        actor.send(LeaseOrder(service: Self.service, count: 1, waitSeconds: 0, key: nil).by(client)) {
            [unowned self] answer in
            for lease in (try? answer.get())?.leases ?? [] {
                if volunteer == .older, let user = lease.users.first(where: \.screenName.isID) {
                    cluster.findings.report("accounts: an older volunteer is given \(user.screenName)")
                }
                let rows = lease.users.map { row(about: $0, by: volunteer) }
                actor.send(ReportCall(lease: lease.id, rows: rows, release: true).by(client))
            }
        }
    }

    /// The liar spares the steady accounts that it is given by id, so that their history can be checked.
    private func row(about user: UserReference, by volunteer: Volunteer) -> ReportedResult {
        let isSpared = SimulatedPlatform.number(user.accountID).map(SimulatedPlatform.isSteady) ?? false
        guard volunteer == .liar, !isSpared else { return platform.result(for: user, isOlder: volunteer == .older) }
        return platform.lie(about: user)
    }

    // MARK: Ending

    /// Stops the changes, reverts the liar, has everybody checked again, and compares the result with the platform.
    func finish(within limit: Duration) throws {
        isEnding = true
        // A run that was mostly an outage has had no time for these.
        while platform.changes.handovers == 0 || platform.changes.breaks == 0 { platform.change() }
        try wait(within: limit) { organiser.isIdle && volunteers.dropFirst(2).allSatisfy(\.isIdle) }
        if deleted.isEmpty { deleteNext() }
        // Copies of the liar's last report may still be under way.
        try cluster.run(for: .seconds(6))
        organiser.send(CommandCall.revert(ClientWork(client: Self.liar)).by(caller))
        try waitForRest(within: limit)
        let audit = AccountAudit(of: self, in: cluster)
        try audit.checkReverted()
        // The second round reads the lists of the accounts that only the first has led to.
        for _ in 0..<2 {
            organiser.send(recheck(olderThanSeconds: 0).by(caller))
            try waitForRest(within: limit)
        }
        for actor in volunteers { actor.plan = { _ in } }
        if cluster.findings.isEmpty { try audit.checkAll() }
    }

    private func waitForRest(within limit: Duration) throws {
        try wait(within: limit) { organiser.isIdle }
        var quiet = 0
        let end = cluster.time + limit
        while quiet < 3, cluster.findings.isEmpty {
            guard cluster.time < end else { return cluster.findings.report("accounts: the work does not end") }
            try cluster.run(for: .seconds(1))
            let counts = try? cluster.answer(to: CountsCall(service: Self.service).by(caller))?.get()
            let open = [counts?.pending, counts?.bucketed, counts?.leased, counts?.discovery?.underWay]
            quiet = open == [0, 0, 0, 0] ? quiet + 1 : 0
        }
    }

    private func wait(within limit: Duration, until isOver: () -> Bool) throws {
        let hasEnded = try cluster.run(within: limit) { !cluster.findings.isEmpty || isOver() }
        if !hasEnded { cluster.findings.report("accounts: a call does not end") }
    }
}
