import Checks
import Consensus
import HashRing

/// The requests that have arrived and are not answered yet.
struct Requests: Sendable {
    fileprivate(set) var ending = Ending.none
    var reservations = PendingReservations()
    var operatorUses = OperatorUses()
    private var running: [RequestID: OperationID] = [:]
    /// Each operation's request. If it allows stale reads, `age` is the staleness bound of its reads so far.
    private var served: [OperationID: (request: RequestID, age: Duration?)] = [:]
    /// The ``LeaderWait`` operations, by group.
    var awaitingLeader: [Set<OperationID>]

    init(groups: Int) { awaitingLeader = Array(repeating: [], count: groups) }

    var hasRoom: Bool { ending != .draining && running.count < Limits.requestsUnderWay }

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
        if let operation = running[id] { agenda.send(.abandoned, to: operation) }
    }

    /// The second stage of shutdown: refuses new requests and finishes pending ones.
    fileprivate mutating func drain(in agenda: inout Agenda) {
        ending = .draining
        if running.isEmpty { agenda.emit(.drained) }
        for operation in running.values.sorted() { agenda.send(.shuttingDown, to: operation) }
    }

    // MARK: Stale reads

    func readsStale(_ operation: OperationID) -> Bool { served[operation]?.age != nil }

    /// Records the staleness of one read. The maximum is kept.
    mutating func noteStaleness(_ age: Duration, of operation: OperationID) {
        if let known = served[operation]?.age { served[operation]?.age = max(known, age) }
    }
}

extension NodeState {
    /// Checks a request and starts its operation.
    mutating func begin(_ id: RequestID, _ request: Request) {
        if case .readiness = request { return agenda.emit(.reply(id, .success(.readiness(obstacles)))) }
        var (asked, isStale) = (request, false)
        if case .stale(let read) = request { (asked, isStale) = (read, true) }
        let plan = plan(for: asked)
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

    /// Checks the caller and what the request needs, and returns the request's operation.
    private mutating func accept(_ plan: Plan) throws(Refusal) -> (any Operation)? {
        guard requests.hasRoom else { throw Loss.noLeader.refusal }
        if registry.version > 0, registry.stateVersion < plan.needs.version {
            throw .conflict("this request needs the new program on every node; finish the upgrade")
        }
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
