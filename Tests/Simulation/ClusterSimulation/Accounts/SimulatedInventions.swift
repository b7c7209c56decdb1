import Coordinator
import ShardMessages
import Values

/// The workload for withdrawals. A liar invents lists, and an operator reverts it and undoes that, over and over.
/// In the end only what an honest list names may wait or have an id, and the undo must bring the rest back.
final class SimulatedInventions {
    private static let service = Question.followings.service(on: .x)
    private static let (honest, liar) = (ClientID(rawValue: 4_000_000), ClientID(rawValue: 4_000_001))

    private let caller: Caller
    private unowned let cluster: SimulatedCluster
    private let organiser = ScriptedActor(pause: 200...2500)
    private var volunteers: [ScriptedActor] = []
    private var seeds = 0
    private var revert: RevertID?
    private var isEnding = false

    init(caller: Caller, cluster: SimulatedCluster) {
        self.caller = caller
        self.cluster = cluster
    }

    func start() throws {
        let settings: [(ServiceSettingName, Int)] = [
            (.bucketSize, 3), (.leaseSeconds, 4), (.graceSeconds, 1), (.coolDownSeconds, 0), (.maxAttempts, 50),
            (.maxDepth, 1),
        ]
        let change = ServiceChange(schema: nil, settings: settings.map { .init(name: $0, value: $1) })
        organiser.send(RegistryCall(.putService(Self.service, change)).by(caller))
        organiser.plan = { [unowned self] _ in organise() }
        cluster.add(organiser)
        for client in [Self.honest, Self.liar] {
            let actor = ScriptedActor(pause: 30...200)
            let registration = Registration(
                screenName: "reader", secret: .simulated(202), capability: Capability(usersPerWindow: 1_000_000),
                invited: false)
            actor.send(RegistrationCall(client: client, registration: registration).by(.nobody))
            actor.plan = { [unowned self] in work($0, as: client) }
            volunteers.append(actor)
            cluster.add(actor)
        }
    }

    private func organise() {
        guard !isEnding else { return }
        let users = (seeds..<seeds + 2).map { UserReference(screenName: valid(ScreenName("seed\($0)"))) }
        seeds += 2
        organiser.send(AddUsersCall(users, mark: Marking(service: Self.service, lane: .urgent)).by(caller))
        if let last = exchange(&revert, with: nil) { return organiser.send(CommandCall.undoRevert(last).by(caller)) }
        organiser.send(CommandCall.revert(ClientWork(client: Self.liar)).by(caller)) { [unowned self] in
            revert = try? $0.get().order.id
        }
    }

    /// Every seed's list has the same names from both, and a name of its own from each.
    private static func list(of seed: ScreenName, by client: ClientID) -> [UserReference] {
        let number = Int(seed.folded.dropFirst(4)) ?? 0
        return [1000 + number % 3, (client == liar ? 3000 : 2000) + number].map {
            UserReference(screenName: valid(ScreenName("found\($0)")), accountID: AccountID("\($0)"))
        }
    }

    /// Only seeds get a result, so the discovered users keep waiting.
    private func work(_ actor: ScriptedActor, as id: ClientID) {
        guard !isEnding else { return }
        let client = Caller.client(id, .simulated(202))
        actor.send(LeaseOrder(service: Self.service, count: 1, waitSeconds: 0, key: nil).by(client)) { answer in
            for lease in (try? answer.get())?.leases ?? [] {
                let rows = lease.users.map(\.screenName).filter { $0.folded.hasPrefix("seed") }.map {
                    ReportedResult(screenName: $0, verdict: .listed, list: ListPart(related: Self.list(of: $0, by: id)))
                }
                actor.send(ReportCall(lease: lease.id, rows: rows, release: true).by(client))
            }
        }
    }

    func finish(within limit: Duration) throws {
        isEnding = true
        _ = try cluster.run(within: limit) { organiser.isIdle && volunteers.allSatisfy(\.isIdle) }
        // Leases whose answers were lost expire meanwhile. A repeated call may have started a second revert.
        try cluster.run(for: .seconds(8))
        let earlier = try cluster.answer(to: ListingCall(.reverts(of: Self.liar), PageRequest(limit: 1000)).by(caller))
        for record in try earlier?.get().items ?? [] {
            try carryOut(CommandCall.undoRevert(record.order.id).by(caller), limit)
        }
        let last = try carryOut(CommandCall.revert(ClientWork(client: Self.liar)).by(caller), limit)
        try check("revert")
        if let last { try carryOut(CommandCall.undoRevert(last).by(caller), limit) }
        try cluster.run(for: .seconds(5))
        try check("undo")
    }

    @discardableResult
    private func carryOut(_ request: Request<RevertRecord>, _ limit: Duration) throws -> RevertID? {
        let (id, end) = (try cluster.answer(to: request)?.get().order.id, cluster.time + limit)
        while let id, try cluster.answer(to: QueryCall.revert(id).by(caller))?.get().isDone != true {
            guard cluster.time < end else {
                cluster.findings.report("inventions: a revert does not end")
                break
            }
            try cluster.run(for: .milliseconds(300))
        }
        return id
    }

    /// A user that a valid list names waits, with its id. One that only reverted lists name does neither.
    private func check(_ step: String) throws {
        var (ever, current): (Set<ScreenName>, Set<ScreenName>) = ([], [])
        var isLiars: Set<ScreenName> = []
        for seed in (0..<seeds).map({ valid(ScreenName("seed\($0)")) }) {
            let call = RelationsCall(
                of: .user(seed, .out), filter: RelationFilter(service: Self.service), page: PageRequest())
            for relation in try cluster.answer(to: call.by(caller))?.get().items ?? [] {
                if relation.client == Self.honest { ever.insert(relation.to) } else { isLiars.insert(relation.to) }
                if relation.validTo == nil { current.insert(relation.to) }
            }
        }
        for name in ever.union(isLiars).sorted(by: { $0.folded < $1.folded }) {
            let user = try? cluster.answer(to: UserCall(name: name).by(caller))?.get()
            let waits = user?.tasks.contains { $0.service == Self.service && $0.state != .unmarked } == true
            let seen = [waits, user?.user.accountID != nil]
            if current.contains(name)
                ? seen != [true, true] : step == "revert" && !ever.contains(name) && seen != [false, false]
            {
                cluster.findings.report("inventions: after the \(step), \(name) waits and has an id: \(seen)")
            }
        }
    }
}
