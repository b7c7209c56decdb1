import Checks
import Consensus
import DequeModule
import HashRing

/// The requests that have arrived and are not answered yet.
struct Requests: Sendable {
    /// A request that has no operation yet.
    struct Arrival: Sendable {
        let id: RequestID
        let request: Request
        /// Whether another node forwarded the request.
        let isForwarded: Bool

        /// Tells the sender to try another node, or to try again later.
        func turnAway(in agenda: inout Agenda) {
            agenda.emit(.reply(id, .failure(isForwarded ? .elsewhere : Loss.noLeader.refusal)))
        }
    }

    fileprivate(set) var ending = Ending.none
    var reservations = PendingReservations()
    var operatorUses = OperatorUses()
    private var running: [RequestID: OperationID] = [:]
    /// Each operation's request. If it allows stale reads, `age` is the staleness bound of its reads so far.
    private var served: [OperationID: (request: RequestID, age: Duration?)] = [:]
    /// The requests that wait for an election, by group.
    private var parked: [[Arrival]]
    private var parkedCount = 0
    /// Parked requests whose group now has a leader.
    private var released = Deque<Arrival>()

    init(groups: Int) { parked = Array(repeating: [], count: groups) }

    fileprivate var hasRoom: Bool { ending != .draining && running.count + parkedCount < Limits.requestsUnderWay }

    func operation(of id: RequestID) -> OperationID? { running[id] }

    fileprivate mutating func start(
        _ operation: any Operation, for id: RequestID, isStale: Bool, in agenda: inout Agenda
    ) {
        let started = agenda.start(operation)
        running[id] = started
        served[started] = (id, isStale ? .zero : nil)
        agenda.schedule(.request(id), after: Limits.requestTimeout + operation.extraTime)
    }

    /// Answers a request once. A second answer, or one after the timeout, is dropped.
    mutating func reply(_ answer: Result<Response, Refusal>, from operation: OperationID, in agenda: inout Agenda) {
        guard let (id, age) = served.removeValue(forKey: operation) else { return }
        running[id] = nil
        agenda.emit(.reply(id, answer.map { $0.asOld(as: age) }))
        if ending == .draining, running.isEmpty { agenda.emit(.drained) }
    }

    /// The caller no longer waits.
    mutating func abandon(_ id: RequestID, in agenda: inout Agenda) {
        if parkedCount > 0, parked.indices.contains(where: { unpark(id, at: $0) != nil }) {
            agenda.emit(.reply(id, .failure(.timeout(.notApplied))))
        }
        if let operation = running[id] { agenda.send(.abandoned, to: operation) }
    }

    /// The second stage of shutdown: refuses new requests and finishes pending ones.
    fileprivate mutating func drain(in agenda: inout Agenda) {
        ending = .draining
        for position in parked.indices {
            for arrival in parked[position].takeAll() { arrival.turnAway(in: &agenda) }
        }
        parkedCount = 0
        if running.isEmpty { agenda.emit(.drained) }
        for operation in running.values.sorted() { agenda.send(.due, to: operation) }
    }

    // MARK: Stale reads

    func readsStale(_ operation: OperationID) -> Bool { served[operation]?.age != nil }

    /// Records the staleness of one read. The maximum is kept.
    mutating func noteStaleness(_ age: Duration, of operation: OperationID) {
        if let known = served[operation]?.age { served[operation]?.age = max(known, age) }
    }

    // MARK: Waiting for a leader

    fileprivate mutating func park(_ arrival: Arrival, at position: Int, in agenda: inout Agenda) {
        parked[position].append(arrival)
        parkedCount += 1
        agenda.schedule(.parkedRequest(arrival.id, position: position), after: Limits.leaderWait)
    }

    /// Refuses a parked request whose shard got no leader within the time of a normal election.
    mutating func giveUpParked(_ id: RequestID, at position: Int, in agenda: inout Agenda) {
        unpark(id, at: position)?.turnAway(in: &agenda)
    }

    mutating func release(at position: Int) {
        parkedCount -= parked[position].count
        released += parked[position].takeAll()
    }

    var hasReleased: Bool { !released.isEmpty }
    fileprivate mutating func takeReleased() -> Arrival? { released.popFirst() }

    private mutating func unpark(_ id: RequestID, at position: Int) -> Arrival? {
        guard let index = parked[position].firstIndex(where: { $0.id == id }) else { return nil }
        parkedCount -= 1
        return parked[position].remove(at: index)
    }
}

// Routing and authorization of requests, and the choice of their operations.

extension NodeState {
    /// Starts a request here, forwards it to its shard's leader, or parks it until there is one.
    mutating func begin(_ id: RequestID, _ request: Request, isForwarded: Bool = false) {
        if case .readiness = request { return agenda.emit(.reply(id, .success(.readiness(obstacles)))) }
        let arrival = Requests.Arrival(id: id, request: request, isForwarded: isForwarded)
        guard requests.hasRoom else { return arrival.turnAway(in: &agenda) }
        var (asked, isStale) = (request, false)
        if case .stale(let read) = request { (asked, isStale) = (read, true) }
        // Checked before forwarding, because an older leader does not know the route.
        let plan = plan(for: asked)
        if registry.version > 0, registry.stateVersion < plan.needs.version {
            let refusal = Refusal.conflict("this request needs the new program on every node; finish the upgrade")
            return agenda.emit(.reply(id, .failure(refusal)))
        }
        guard let shard = asked.owner?.shard(by: identity.placement), let position = position(of: shard),
            !isStale || staleness(of: position) == nil
        else { return beginHere(id, plan, isStale: isStale) }
        switch route(to: position) {
        case .here: beginHere(id, plan, isStale: isStale)
        case .elsewhere(let peer) where !isForwarded:
            agenda.emit(.forward(id, to: peer))
            groups[position].watchLeader(in: &agenda)
        case .soon,
            .unknown where !isForwarded:
            requests.park(arrival, at: position, in: &agenda)
        case .elsewhere, .unknown: arrival.turnAway(in: &agenda)
        }
    }

    /// Starts the parked requests whose group now has a leader.
    mutating func beginReleased() {
        while let parked = requests.takeReleased() { begin(parked.id, parked.request, isForwarded: parked.isForwarded) }
    }

    private mutating func beginHere(_ id: RequestID, _ plan: Plan, isStale: Bool) {
        do throws(Refusal) {
            guard let operation = try accept(plan) else {
                var age: Duration?
                // Only the registry was read, so its staleness is that of the answer.
                if isStale, case .operator = plan.caller { age = staleness(of: 0) ?? .zero }
                return agenda.emit(.reply(id, .success(Response.done.asOld(as: age))))
            }
            requests.start(operation, for: id, isStale: isStale, in: &agenda)
        } catch {
            agenda.emit(.reply(id, .failure(error)))
        }
    }

    /// Checks the caller's role, and returns the request's operation.
    private mutating func accept(_ plan: Plan) throws(Refusal) -> (any Operation)? {
        switch (plan.caller, plan.role) {
        case (_, nil), (.client, .client), (.client, .either): break
        case (.nobody, _): throw .unauthenticated
        case (.client(let client, let secret), .operator):
            // Only the client's home can tell whether the answer is "unauthenticated" or "forbidden".
            return CredentialCheck(client: client, secret: secret, answer: .failure(.operatorsOnly))
        case (.operator(let name, let secret), let role):
            guard admits(operator: name, secret) else { throw .unauthenticated }
            if role == .client { throw .clientsOnly }
        case (.node, let role): if role == .client { throw .clientsOnly }
        }
        if let service = plan.needs.service, registry.service(service) == nil { throw Refusal(.unknownService) }
        if let refusal = plan.refusal { throw refusal }
        return plan.operation
    }

    /// The first stage of shutdown: transfers leaderships. With `drainsThen`, draining follows.
    mutating func handOver(drainsThen: Bool) {
        let until = now.monotonic + Limits.handoverTimeout
        switch requests.ending {
        case .none:
            // Announce the departure first, so that new leaders do not transfer leadership back.
            peers.leaveGossip(registry: registry, in: &agenda)
        case .handedOver where drainsThen: break
        case .handingOver(let until, false) where drainsThen:
            requests.ending = .handingOver(until: until, drainsThen: true)
            return
        case .handingOver, .handedOver, .draining: return
        }
        requests.ending = .handingOver(until: until, drainsThen: drainsThen)
        goOnHandingOver()
    }

    mutating func goOnHandingOver() {
        guard case .handingOver(let deadline, let drainsThen) = requests.ending else { return }
        if handLeadershipOver(), now.monotonic < deadline {
            agenda.schedule(.handover, after: Limits.handoverStep)
        } else if drainsThen {
            agenda.emit(.handedOver)
            for home in shards { sendSettlements(of: home) }
            requests.drain(in: &agenda)
        } else {
            requests.ending = .handedOver
            agenda.emit(.handedOver)
        }
    }
}

/// The stage of a node's shutdown.
enum Ending: Hashable, Sendable {
    case none
    /// Leaderships are being transferred while requests are still served, so that no caller waits for an election.
    case handingOver(until: Duration, drainsThen: Bool)
    case handedOver
    /// New requests are refused.
    case draining
}

extension Response {
    /// Wraps the response with its staleness bound, unless `age` is `nil`.
    fileprivate func asOld(as age: Duration?) -> Response {
        age.map { .stale(self, seconds: $0.secondsRoundedUp) } ?? self
    }
}

extension Duration {
    /// Whole seconds, rounded up.
    fileprivate var secondsRoundedUp: Int {
        let (seconds, attoseconds) = components
        return Int(seconds) + (attoseconds > 0 ? 1 : 0)
    }
}
