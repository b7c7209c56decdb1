import Checks
import HashRing

/// What a request means: who may make it, what it needs, and the operation that executes it.
struct Plan {
    let caller: Caller
    /// The role that the caller needs; `nil` if the request is open to anyone.
    let role: Role?
    /// `nil` if the request asks only for the checks.
    let operation: (any Operation)?
    var needs: Needs
    /// What is wrong with the request's fields. Only an authorized caller is told.
    let refusal: Refusal?

    fileprivate init(
        _ caller: Caller, as role: Role? = .operator, _ operation: (any Operation)?, _ needs: Needs = Needs(),
        unless refusal: Refusal? = nil
    ) {
        self.caller = caller
        self.role = role
        self.operation = operation
        self.needs = needs
        self.refusal = refusal
    }

    /// A client's request. The operation must verify the credentials.
    fileprivate static func client(
        _ caller: Caller, as role: Role = .client, _ operation: (ClientID, SecretHash) -> any Operation
    ) -> Plan {
        guard case .client(let client, let secret) = caller else { return Plan(caller, as: role, nil) }
        return Plan(caller, as: role, operation(client, secret))
    }

    /// Authenticates a client, counts its fault, and gives a fixed answer.
    fileprivate static func check(
        _ caller: Caller, as role: Role = .client, fault: ClientFault? = nil, _ answer: Result<Response, Refusal>
    ) -> Plan {
        client(caller, as: role) { CredentialCheck(client: $0, secret: $1, fault: fault, answer: answer) }
    }

    /// An operator's request with many users.
    fileprivate static func rows(_ caller: Caller, _ kind: RowFanOut.Kind, count: Int, like command: Command) -> Plan {
        let tooMany = Refusal.invalidFields(field: "users", detail: "at most \(Limits.usersPerRequest)")
        return Plan(
            caller, RowFanOut(kind: kind), command.needs, unless: count > Limits.usersPerRequest ? tooMany : nil)
    }
}

/// What the choice of a plan may depend on. The node's parts are out of its reach.
protocol ClusterFacts {
    var identity: NodeIdentity { get }
    var shards: [ShardID] { get }
    var registry: Registry { get }
    var operatorUses: OperatorUses { get }
    var now: Moment { get }
}

extension ClusterFacts {
    func has(_ shard: ShardID) -> Bool { shard.index < shards.count }
    func home(of client: ClientID) -> ShardID { identity.placement(.client(client)) }
    func shard(of user: ScreenName) -> ShardID { identity.placement(.user(user)) }

    /// The only switch over requests.
    func plan(for request: Request) -> Plan {
        switch request {
        // One step
        case .command(let caller, let command, let owner):
            let call = CommandCall(command: command, shard: owner.shard(by: identity.placement))
            return Plan(caller, call, command.needs, unless: unknownShardRefusal(of: owner))
        case .commandToAll(let caller, let command): return Plan(caller, Broadcast(command: command), command.needs)
        case .query(let caller, let query, let owner):
            let shard = owner.shard(by: identity.placement)
            let call = QueryCall(query: query, shards: [shard]) { results, _ in .found(results[0]) }
            return Plan(caller, call, query.needs, unless: unknownShardRefusal(of: owner))
        case .queryOfAll(let caller, let query):
            let call = QueryCall(query: query, shards: shards) { results, _ in .foundInAll(results) }
            return Plan(caller, call, query.needs)
        case .changeRegistry(let caller, let command):
            var refusal: Refusal?
            if case .putService(let name, let change) = command { refusal = change.refusal(for: name, in: registry) }
            return Plan(caller, RegistryCall(command: command), command.needs, unless: refusal)
        case .readRegistry(let caller):
            let query = RegistryQuery { registry in
                var shown = registry
                shown.secrets = ClusterSecrets()
                return .registry(shown)
            }
            return Plan(caller, query)

        // Leases
        case .lease(let caller, let order):
            return .client(caller) { LeaseRequest(client: $0, home: home(of: $0), secret: $1, order: order) }
        case .leases(let caller): return .client(caller) { LeasesCall(client: $0, secret: $1) }
        case .showLease(let caller, let lease): return plan(.show, on: lease, by: caller)
        case .renew(let caller, let lease): return plan(.renew, on: lease, by: caller)
        case .giveBack(let caller, let lease): return plan(.giveBack, on: lease, by: caller)
        case .report(let caller, let lease, let rows, let release, let source):
            var plan = plan(.report(rows, release: release, from: source), on: lease, by: caller)
            // This reads every row, and matters only during an upgrade.
            if registry.stateVersion < StateVersion.newest { plan.needs = rows.needs }
            return plan
        case .malformedReport(let caller): return .check(caller, fault: .malformed, .success(.done))
        case .unknownLease(let caller): return .check(caller, fault: .unknownBucket, .failure(.leaseGone))

        // Clients
        case .register(let client, let registration, let invite):
            let call = RegistrationCall(
                client: client, registration: registration, invite: invite.map(identity.inviteDigest))
            return Plan(.nobody, as: nil, call, Command.register(client, registration).needs)
        case .authenticate(let caller, let role): return .check(caller, as: role, .success(.done))
        case .client(let caller, let client):
            if let plan = plan(for: caller, as: client, { ClientCall(client: $0, secret: $1) }) { return plan }
            let call = QueryCall(query: .client(client), shards: [home(of: client)]) { results, _ in
                if case .client(let record) = results[0] { .client(record) } else { nil }
            }
            return Plan(caller, call)
        case .unregister(let caller, let client):
            return plan(for: caller, as: client) { Unregistration(client: $0, cause: .client($1)) }
                ?? Plan(caller, Unregistration(client: client, cause: .operatorUnregisters))
        case .reset(let caller, let client): return Plan(caller, Unregistration(client: client, cause: .operatorResets))
        case .countWork(let caller, let work):
            return Plan(caller, WorkCount(work: work), Needs(version: StateVersion.relationsAndTrust))

        // Users
        case .addUsers(let caller, let users, let mark, let replacing):
            let kind = RowFanOut.Kind.add(users, mark, replacingAccounts: replacing)
            return .rows(caller, kind, count: users.count, like: .addUsers(users, mark: mark))
        case .addKnown(let caller, let answers, let service):
            return .rows(caller, .addKnown(answers, service), count: answers.count, like: .addKnown(answers, service))
        case .mark(let caller, let names, let marking):
            return .rows(caller, .mark(names, marking), count: names.count, like: .mark(names, marking))
        case .recheck(let caller, let names, let marking):
            return .rows(caller, .recheck(names, marking), count: names.count, like: .recheck(names, marking))
        case .markUnmarked(let caller, let marking, let id):
            let call = JobCall(olderThan: nil, marking: marking, id: id)
            return Plan(caller, call, call.command.needs)
        case .recheckOlder(let caller, let seconds, let marking, let id):
            let call = JobCall(olderThan: now.wall.adding(seconds: -seconds), marking: marking, id: id)
            return Plan(caller, call, call.command.needs)
        case .counts(let caller, let service):
            return Plan(caller, CountsCall(service: service), Needs(service: service))
        case .user(let caller, let name, let asOf, let partial):
            return Plan(
                caller, UserCall(name: name, asOf: asOf, allowsPartial: partial), Query.user(name, asOf: asOf).needs)
        case .deleteUser(let caller, let name, let block):
            let first = block ? Command.graph(.block(name, true)) : .deleteUser(name)
            return Plan(caller, UserDeletion(name: name, blocks: block), first.needs)
        case .datasetRows(let caller, let dataset, let rows):
            return Plan(caller, DatasetRowsCall(dataset: dataset, rows: rows), Needs(version: StateVersion.datasets))

        // Listings
        case .list(let caller, let listing, let page):
            return Plan(caller, ListingCall(listing: listing, page: page), listing.needs)
        case .relations(let caller, let name, let direction, let filter, let page):
            let listing = RelationListing(subject: .user(name, direction), filter: filter, page: page)
            return Plan(caller, listing, Needs(version: StateVersion.relationsAndTrust, service: filter.service))
        case .exportRelations(let caller, let filter, let page):
            let listing = RelationListing(subject: .everyone, filter: filter, page: page)
            return Plan(caller, listing, Needs(version: StateVersion.relationsAndTrust, service: filter.service))

        // Invites and operators
        case .createInvite(let caller, let uses, let seconds):
            return planToken(caller, uses: uses, atMost: Limits.usesPerInvite, seconds: seconds) {
                InviteCreation(uses: uses, expiresAt: $0)
            }
        case .operators(let caller):
            let uses = operatorUses
            return Plan(caller, RegistryQuery { .operators($0.operatorRecords(uses)) })

        // Nodes
        case .join(let newcomer): return Plan(.nobody, as: nil, JoinCall(newcomer: newcomer))
        case .createJoinToken(let caller, let uses, let seconds):
            return planToken(caller, uses: uses, atMost: Limits.usesPerJoinToken, seconds: seconds) {
                JoinTokenCreation(uses: uses, expiresAt: $0)
            }
        case .drainNode(let caller, let name): return Plan(caller, MemberCall(name: name, isLeaving: false))
        case .undrainNode(let caller, let name): return Plan(caller, Undrain(name: name))
        case .removeNode(let caller, let name, let isCompromised):
            return Plan(caller, MemberCall(name: name, isLeaving: true, isCompromised: isCompromised))
        case .moveShard(let caller, let shard, let name):
            return Plan(caller, MoveCall(shard: shard, name: name))
        case .awaitLeader(let shard):
            return Plan(.nobody, as: nil, LeaderWait(shard: shard), unless: unknownShardRefusal(of: .shard(shard)))
        case .backUp(let caller, let shard): return Plan(caller, nil, unless: unknownShardRefusal(of: .shard(shard)))
        case .cluster(let caller, let digest): return Plan(caller, ClusterCall(wantsDigest: digest))
        case .statistics(let caller):
            let call = QueryCall(query: .statistics, shards: shards) { results, now in
                var totals = ShardStatistics()
                for result in results {
                    guard case .statistics(let part) = result else { return nil }
                    totals.add(part)
                }
                return .statistics(ClusterStatistics(totals: totals, at: now))
            }
            return Plan(caller, call)

        // These are handled on arrival, and cannot be wrapped in a stale read.
        case .stale, .readiness: return Plan(.nobody, as: nil, nil, unless: .notFound("no such call"))
        }
    }

    private func plan(_ kind: LeaseCall.Kind, on lease: LeaseID, by caller: Caller) -> Plan {
        guard has(lease.shard) else { return plan(for: .unknownLease(caller)) }
        return .client(caller) { LeaseCall(client: $0, secret: $1, lease: lease, kind: kind) }
    }

    /// A request that a client may make only about itself; `nil` if the caller is not a client.
    private func plan(for caller: Caller, as subject: ClientID, _ operation: (ClientID, SecretHash) -> any Operation)
        -> Plan?
    {
        guard case .client(let client, _) = caller else { return nil }
        return client == subject ? .client(caller, operation) : .check(caller, .failure(.ownOnly))
    }

    /// The creation of an invite or a join token. The operation gets the time of expiry.
    private func planToken(
        _ caller: Caller, uses: Int, atMost limit: Int, seconds: Int, _ operation: (Timestamp) -> any Operation
    ) -> Plan {
        let refusal =
            Refusal.ifOutside(1...limit, uses, "uses")
            ?? Refusal.ifOutside(1...Limits.inviteSeconds, seconds, "expiresInSeconds")
        return Plan(caller, refusal == nil ? operation(now.wall.adding(seconds: seconds)) : nil, unless: refusal)
    }

    /// Refuses an id that names a shard which the cluster does not have.
    private func unknownShardRefusal(of owner: Owner) -> Refusal? {
        switch owner {
        case .client, .user: nil
        case .revert(let revert): has(revert.home) ? nil : Refusal(.unknownRevert)
        case .shard(let shard): has(shard) ? nil : .notFound("no such shard")
        }
    }
}
