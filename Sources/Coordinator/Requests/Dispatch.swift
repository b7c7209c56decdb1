import Checks
import HashRing

// What each request means. No switch here has a default, so a new request does not compile until both describe it.

extension Request {
    /// Who may make a request, and where it runs.
    struct Terms {
        var caller = Caller.nobody
        /// The role that the caller needs; `nil` if the request is open to anyone.
        var role: Role?
        /// The shard whose leader handles the whole request; `nil` if any node can handle it through remote calls.
        var owner: ShardID?
    }

    func terms(in node: NodeState) -> Terms {
        switch self {
        case .stale, .join, .readiness: Terms()
        case .register(let client, _, _): Terms(owner: node.home(of: client))
        case .authenticate(let caller, let role): Terms(caller: caller, role: role)
        case .malformedReport(let caller), .unknownLease(let caller): Terms(caller: caller, role: .client)
        case .lease(let caller, _), .leases(let caller):
            Terms(caller: caller, role: .client, owner: caller.clientID.map { node.home(of: $0) })
        case .showLease(let caller, let lease), .renew(let caller, let lease), .giveBack(let caller, let lease),
            .report(let caller, let lease, _, _, _):
            Terms(caller: caller, role: .client, owner: lease.shard)
        // The dashboard renders its pages itself.
        case .client(.node, _): Terms(caller: .node, role: .either)
        case .client(let caller, let client), .unregister(let caller, let client):
            Terms(caller: caller, role: .either, owner: node.home(of: caller.clientID ?? client))
        case .quarantine(let caller, let client, _), .reinstate(let caller, let client), .reset(let caller, let client):
            Terms(caller: caller, role: .operator, owner: node.home(of: client))
        case .backUp(let caller, let shard): Terms(caller: caller, role: .operator, owner: shard)
        case .clients(let caller, _), .activity(let caller, _, _, _, _), .revert(let caller, _),
            .undoRevert(let caller, _),
            .showRevert(let caller, _), .reverts(let caller, _, _), .countWork(let caller, _),
            .observations(let caller, _, _), .origin(let caller, _, _, _), .addUsers(let caller, _, _, _),
            .addKnown(let caller, _, _), .users(let caller, _, _), .user(let caller, _, _),
            .userEvents(let caller, _, _), .deleteUser(let caller, _, _), .unblock(let caller, _),
            .discover(let caller, _),
            .relations(let caller, _, _, _, _), .exportRelations(let caller, _, _), .mark(let caller, _, _),
            .markUnmarked(let caller, _), .recheck(let caller, _, _), .recheckOlder(let caller, _, _),
            .counts(let caller, _), .export(let caller, _, _), .services(let caller), .service(let caller, _),
            .putService(let caller, _, _), .setServiceState(let caller, _, _), .settings(let caller),
            .putSettings(let caller, _), .patchSettings(let caller, _), .createInvite(let caller, _, _),
            .operators(let caller), .changeOperator(let caller, _), .createJoinToken(let caller, _, _),
            .drainNode(let caller, _), .removeNode(let caller, _, _), .moveShard(let caller, _, _),
            .cluster(let caller, _), .statistics(let caller):
            Terms(caller: caller, role: .operator)
        }
    }

    /// Checks the fields of a request whose caller meets its terms, and returns the operation that executes it. Returns
    /// `nil` if the request asked only for these checks.
    func operation(_ id: RequestID, in node: NodeState) throws(Refusal) -> (any Operation)? {
        func require(_ service: ServiceName?, users: Int = 0) throws(Refusal) {
            if let service, node.registry.service(service) == nil { throw Refusal(.unknownService) }
            guard users <= Limits.usersPerRequest else {
                throw .invalidFields(field: "users", detail: "at most \(Limits.usersPerRequest)")
            }
        }
        func expiry(after seconds: Int) throws(Refusal) -> Timestamp {
            try Refusal.check(seconds, in: 1...Limits.inviteSeconds, "expiresInSeconds")
            return node.now.wall.adding(seconds: seconds)
        }
        func count(_ fault: ClientFault, of caller: Caller, _ answer: Result<Response, Refusal>) throws(Refusal)
            -> any Operation
        {
            let (client, secret) = try caller.credentials()
            return CredentialCheck(request: id, client: client, secret: secret, fault: (fault, nil), answer: answer)
        }
        func call(_ caller: Caller, _ lease: LeaseID, _ kind: LeaseCall.Kind) throws(Refusal) -> any Operation {
            guard node.has(lease.shard) else { return try count(.unknownBucket, of: caller, .failure(.leaseGone)) }
            let (client, secret) = try caller.credentials()
            return LeaseCall(request: id, client: client, secret: secret, lease: lease, kind: kind)
        }
        func commit(_ command: Command, at shard: ShardID) -> any Operation {
            SingleCommand(request: id, shard: shard, command: command) { if case .done = $0 { .done } else { nil } }
        }
        func orderRevert(_ command: Command, at home: ShardID) -> any Operation {
            // The home shard must know of the client's latest results to tell a new order from a repeated one.
            SingleCommand(request: id, shard: home, command: command, drains: true) {
                if case .revert(let record) = $0 { .revert(record) } else { nil }
            }
        }

        switch self {
        // Leases
        case .lease(let caller, let order):
            let (client, secret) = try caller.credentials()
            return LeaseRequest(request: id, client: client, secret: secret, order: order)
        case .leases(let caller):
            let (client, secret) = try caller.credentials()
            return LeasesCall(request: id, client: client, secret: secret)
        case .showLease(let caller, let lease): return try call(caller, lease, .show)
        case .renew(let caller, let lease): return try call(caller, lease, .renew)
        case .giveBack(let caller, let lease): return try call(caller, lease, .giveBack)
        case .report(let caller, let lease, let rows, let release, let source):
            return try call(caller, lease, .report(rows, release: release, from: source))
        case .malformedReport(let caller): return try count(.malformed, of: caller, .success(.done))
        case .unknownLease(let caller): return try count(.unknownBucket, of: caller, .failure(.leaseGone))

        // Clients
        case .register(let client, let registration, let invite):
            let digest = invite.map { node.identity.inviteDigest($0) }
            return RegistrationCall(request: id, client: client, registration: registration, invite: digest)
        case .authenticate(let caller, _):
            guard case .client(let client, let secret) = caller else { return nil }
            return CredentialCheck(request: id, client: client, secret: secret, answer: .success(.done))
        case .client(.client(let client, let secret), let other) where other != client,
            .unregister(.client(let client, let secret), let other) where other != client:
            return CredentialCheck(request: id, client: client, secret: secret, answer: .failure(.ownOnly))
        case .client(.client(let client, let secret), _): return ClientCall(request: id, client: client, secret: secret)
        case .client(_, let client):
            return SingleQuery(request: id, shard: node.home(of: client), query: .client(client), drains: true) {
                if case .client(let record) = $0 { .client(record) } else { nil }
            }
        case .unregister(.client(let client, let secret), _):
            return Unregistration(request: id, client: client, cause: .client(secret))
        case .unregister(_, let client): return Unregistration(request: id, client: client, cause: .operatorUnregisters)
        case .reset(_, let client): return Unregistration(request: id, client: client, cause: .operatorResets)
        case .clients(_, let page): return ListingCall(request: id, kind: .clients, page: page)
        case .activity(_, let client, let from, let to, let page):
            return ListingCall(request: id, kind: .activity(client, from: from, to: to), page: page)
        case .quarantine(_, let client, let reason):
            return commit(.quarantine(client, reason: reason), at: node.home(of: client))
        case .reinstate(_, let client): return commit(.reinstate(client), at: node.home(of: client))

        // Tracing and reverting a client's work
        case .revert(_, let work): return orderRevert(.revert(work), at: node.home(of: work.client))
        case .undoRevert(_, let revert):
            guard node.has(revert.home) else { throw Refusal(.unknownRevert) }
            return orderRevert(.undoRevert(revert), at: revert.home)
        case .showRevert(_, let revert):
            guard node.has(revert.home) else { throw Refusal(.unknownRevert) }
            return SingleQuery(request: id, shard: revert.home, query: .audit(.revert(revert))) {
                if case .audit(.revert(let record)) = $0 { .revert(record) } else { nil }
            }
        case .reverts(_, let client, let page): return ListingCall(request: id, kind: .reverts(client), page: page)
        case .countWork(_, let work): return WorkCount(request: id, work: work)
        case .observations(_, let work, let page):
            return ListingCall(request: id, kind: .observations(work), page: page)
        case .origin(_, let name, let service, let asOf):
            try require(service)
            let query = Query.audit(.origin(name, service, asOf: asOf))
            return SingleQuery(request: id, shard: node.shard(of: name), query: query) {
                if case .audit(.origin(let origin)) = $0 { .origin(origin) } else { nil }
            }

        // Users
        case .addUsers(_, let users, let mark, let replacingAccounts):
            try require(mark?.service, users: users.count)
            return RowFanOut(request: id, kind: .add(users, mark, replacingAccounts: replacingAccounts))
        case .addKnown(_, let answers, let service):
            try require(service, users: answers.count)
            return RowFanOut(request: id, kind: .addKnown(answers, service))
        case .mark(_, let names, let marking):
            try require(marking.service, users: names.count)
            return RowFanOut(request: id, kind: .mark(names, marking))
        case .recheck(_, let names, let marking):
            try require(marking.service, users: names.count)
            return RowFanOut(request: id, kind: .recheck(names, marking))
        case .markUnmarked(_, let marking):
            try require(marking.service)
            return JobCall(request: id, kind: .markUnmarked, marking: marking)
        case .recheckOlder(_, let seconds, let marking):
            try require(marking.service)
            let time = node.now.wall.adding(seconds: -seconds)
            return JobCall(request: id, kind: .recheckOlder(than: time), marking: marking)
        case .users(_, let filter, let page):
            try require(filter.service)
            return ListingCall(request: id, kind: .users(filter), page: page)
        case .export(_, let service, let page):
            try require(service)
            return ListingCall(request: id, kind: .export(service), page: page)
        case .counts(_, let service):
            try require(service)
            return Survey(request: id, kind: .counts(service))
        case .user(_, let name, let asOf): return UserCall(request: id, name: name, asOf: asOf)
        case .userEvents(_, let name, let page): return ListingCall(request: id, kind: .events(name), page: page)
        case .deleteUser(_, let name, let block): return UserDeletion(request: id, name: name, blocks: block)
        case .unblock(_, let name): return commit(.graph(.block(name, false)), at: node.shard(of: name))
        case .discover(_, let service):
            try require(service)
            return Broadcast(request: id, command: .graph(.discover(service)))
        case .relations(_, let name, let direction, let filter, let page):
            try require(filter.service)
            return RelationListing(request: id, subject: .user(name, direction), filter: filter, page: page)
        case .exportRelations(_, let filter, let page):
            try require(filter.service)
            return RelationListing(request: id, subject: .everyone, filter: filter, page: page)

        // Services, settings, invites and operators
        case .services: return RegistryQuery(request: id) { .success(.services($0.services)) }
        case .service(_, let name):
            return RegistryQuery(request: id) { registry in
                guard let service = registry.service(name) else { return .failure(Refusal(.unknownService)) }
                return .success(.service(service, created: false))
            }
        case .putService(_, let name, let change):
            try change.check(for: name, in: node.registry)
            return RegistryCall(request: id, command: .putService(name, change), answer: .done)
        case .setServiceState(_, let name, let state):
            return RegistryCall(request: id, command: .setServiceState(name, state), answer: .done)
        case .settings: return RegistryQuery(request: id) { .success(.settings($0.settings)) }
        case .putSettings(_, let settings):
            return RegistryCall(request: id, command: .putSettings(settings), answer: .settings(settings))
        case .patchSettings(_, let change):
            return RegistryCall(request: id, command: .patchSettings(change), answer: .done)
        case .createInvite(_, let uses, let seconds):
            try Refusal.check(uses, in: 1...Limits.usesPerInvite, "uses")
            return InviteCreation(request: id, uses: uses, expiresAt: try expiry(after: seconds))
        case .operators:
            let uses = node.requests.operatorUses
            return RegistryQuery(request: id) { .success(.operators($0.operatorRecords(uses))) }
        case .changeOperator(_, let change):
            return RegistryCall(request: id, command: .changeOperator(change), answer: .done)

        // Nodes
        case .join(let newcomer): return JoinCall(request: id, newcomer: newcomer)
        case .createJoinToken(_, let uses, let seconds):
            try Refusal.check(uses, in: 1...Limits.usesPerJoinToken, "uses")
            return JoinTokenCreation(request: id, uses: uses, expiresAt: try expiry(after: seconds))
        case .drainNode(_, let name): return MemberCall(request: id, name: name, isLeaving: false)
        case .removeNode(_, let name, let isCompromised):
            return MemberCall(request: id, name: name, isLeaving: true, isCompromised: isCompromised)
        case .moveShard(_, let shard, let name): return MoveCall(request: id, shard: shard, name: name)
        case .backUp(_, let shard):
            guard node.has(shard) else { throw .notFound("no such shard") }
            return nil
        case .cluster(_, let digest): return ClusterCall(request: id, wantsDigest: digest)
        case .statistics: return Survey(request: id, kind: .statistics)

        // These are handled on arrival, and cannot be wrapped in a stale read.
        case .stale, .readiness: throw .notFound("no such call")
        }
    }
}

extension Caller {
    fileprivate var clientID: ClientID? { if case .client(let client, _) = self { client } else { nil } }

    /// A client's credentials, which its operation must verify.
    fileprivate func credentials() throws(Refusal) -> (ClientID, SecretHash) {
        guard case .client(let client, let secret) = self else { throw .clientsOnly }
        return (client, secret)
    }
}
