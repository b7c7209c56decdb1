import Checks
import HashRing

// Routing and authorization of requests, and the choice of their operations.

extension Coordinator {
    /// Starts a request here, forwards it to its shard's leader, or parks it until there is one.
    mutating func begin(_ id: RequestID, _ request: Request, isForwarded: Bool = false) {
        if case .readiness = request { return node.effects.append(.reply(id, .success(.readiness(node.obstacles)))) }
        guard !node.isDraining, node.requests.count + node.parked.count < Limits.requestsUnderWay else {
            return refuseAtOnce(
                id, isForwarded ? .elsewhere : .unavailable(.notApplied, retryAfterSeconds: Limits.busyRetrySeconds))
        }
        var (asked, isStale) = (request, false)
        if case .stale(let read) = request { (asked, isStale) = (read, true) }
        // Checked before forwarding, because an older leader does not know the route.
        if node.registry.stateVersion < StateVersion.newest, node.registry.version > 0,
            node.registry.stateVersion < asked.stateVersion
        {
            return refuseAtOnce(
                id, .conflict("this request needs the new program on every node; finish the upgrade"))
        }
        guard let shard = asked.ownerShard(in: node), let position = node.position(of: shard),
            !isStale || node.staleness(of: position) == nil
        else { return beginHere(id, asked, isStale: isStale) }
        switch node.route(to: position) {
        case .here: beginHere(id, asked, isStale: isStale)
        case .elsewhere(let peer) where !isForwarded:
            node.effects.append(.forward(id, to: peer))
            node.watchLeader(of: position)
        case .elsewhere: refuseAtOnce(id, .elsewhere)
        case .soon: park(id, request, isForwarded, at: position)
        case .unknown:
            if isForwarded { refuseAtOnce(id, .elsewhere) } else { park(id, request, isForwarded, at: position) }
        }
    }

    private mutating func park(_ id: RequestID, _ request: Request, _ isForwarded: Bool, at position: Int) {
        node.parked.park(.init(id: id, request: request, isForwarded: isForwarded), at: position)
        node.timers.add(.parkedRequest(id, position: position), due: node.now.monotonic + Limits.leaderWait)
    }

    /// Refuses a parked request whose shard got no leader in time.
    mutating func giveUpParked(_ id: RequestID, at position: Int) {
        if let parked = node.parked.take(id, at: position) { refuse(parked) }
    }

    mutating func refuse(_ parked: ParkedRequests.Parked) {
        refuseAtOnce(
            parked.id,
            parked.isForwarded ? .elsewhere : .unavailable(.notApplied, retryAfterSeconds: Limits.busyRetrySeconds))
    }

    /// Starts the parked requests whose group now has a leader.
    mutating func beginReleased() {
        while !node.released.isEmpty {
            let released = node.released
            node.released = []
            for parked in released { begin(parked.id, parked.request, isForwarded: parked.isForwarded) }
        }
    }

    private mutating func beginHere(_ id: RequestID, _ request: Request, isStale: Bool) {
        switch request {
        case .register(let client, let registration, let invite):
            let digest = invite.map { node.identity.inviteDigest($0) }
            start(id, RegistrationCall(request: id, client: client, registration: registration, invite: digest))
        case .authenticate(let caller, let role): authenticate(id, caller, as: role, isStale: isStale)
        case .join(let newcomer): start(id, JoinCall(request: id, newcomer: newcomer))
        case .readiness: break
        default:
            if !beginClientCall(id, request) { beginOperatorCall(id, request) }
        }
        if isStale, let operation = node.requests.operation(of: id) { node.staleReads.begin(operation) }
    }

    mutating func refuseAtOnce(_ id: RequestID, _ refusal: Refusal) {
        node.effects.append(.reply(id, .failure(refusal)))
    }

    mutating func start(_ id: RequestID, _ operation: any Operation, patience: Duration = .zero) {
        node.requests.add(id, node.start(operation))
        node.timers.add(.request(id), due: node.now.monotonic + Limits.requestTimeout + patience)
    }

    private mutating func authenticate(_ id: RequestID, _ caller: Caller, as role: Role, isStale: Bool) {
        switch (caller, role) {
        case (.nobody, _): refuseAtOnce(id, .unauthenticated)
        case (.client(let client, let secret), .operator):
            start(id, CredentialCheck(request: id, client: client, secret: secret, answer: .failure(.operatorsOnly)))
        case (.client(let client, let secret), _):
            start(id, CredentialCheck(request: id, client: client, secret: secret, answer: .success(.done)))
        case (.node, .client): refuseAtOnce(id, .clientsOnly)
        case (.node, _): node.effects.append(.reply(id, .success(.done)))
        case (.operator(let name, let secret), _):
            guard node.admits(operator: name, secret) else { return refuseAtOnce(id, .unauthenticated) }
            if role == .client { return refuseAtOnce(id, .clientsOnly) }
            // Only the registry was read, so its staleness is that of the answer.
            let age = isStale ? node.staleness(of: 0) ?? .zero : nil
            node.effects.append(.reply(id, .success(Response.done.asOld(as: age))))
        }
    }

    /// The calling client's unverified credentials. For other callers, refuses the request and returns `nil`.
    mutating func client(_ id: RequestID, _ caller: Caller) -> (ClientID, SecretHash)? {
        switch caller {
        case .nobody: refuseAtOnce(id, .unauthenticated)
        case .operator(let name, let secret):
            refuseAtOnce(id, node.admits(operator: name, secret) ? .clientsOnly : .unauthenticated)
        case .node: refuseAtOnce(id, .clientsOnly)
        case .client(let client, let secret): return (client, secret)
        }
        return nil
    }

    /// Whether the caller is an operator. Otherwise refuses the request; a client is authenticated first.
    mutating func isOperator(_ id: RequestID, _ caller: Caller) -> Bool {
        switch caller {
        case .nobody: refuseAtOnce(id, .unauthenticated)
        case .client(let client, let secret):
            start(id, CredentialCheck(request: id, client: client, secret: secret, answer: .failure(.operatorsOnly)))
        case .operator(let name, let secret):
            if node.admits(operator: name, secret) { return true }
            refuseAtOnce(id, .unauthenticated)
        case .node: return true
        }
        return false
    }
}

extension Refusal {
    static let operatorsOnly = Refusal.forbidden("only an operator may do this")
    static let clientsOnly = Refusal.forbidden("only a client may do this")
    static let ownOnly = Refusal.forbidden("a client may only do this for itself")
}
