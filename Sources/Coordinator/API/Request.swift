import Checks
import Coding
import HashRing

/// A request to a node in domain types. The HTTP layer builds it after validating a call.
///
/// Requests carry their caller. The coordinator authorizes them, so the rules are the same for every front end.
package indirect enum Request: Sendable {
    /// A read that accepts stale data. This node answers from its own replicas and asks leaders only for the other
    /// shards. Answered with ``Response/stale(_:seconds:)``.
    case stale(Request)

    // Anyone
    /// Registers a client; `invite` is the text of an invite, if one came.
    case register(ClientID, Registration, invite: String?)

    // Clients (and operators where noted)
    /// Only authenticates the caller and checks its role. Used, for example, before a malformed call is rejected.
    case authenticate(Caller, as: Role)
    /// A `/results` body that was refused whole: authenticates, counts the fault, answers ``Response/done``.
    case malformedReport(Caller)
    case lease(Caller, LeaseOrder)
    case leases(Caller)
    case showLease(Caller, LeaseID)
    case renew(Caller, LeaseID)
    case report(Caller, LeaseID, rows: [ReportedResult], release: Bool, from: Source = .local)
    case giveBack(Caller, LeaseID)
    /// A lease id that no node can have made: authenticates, counts `unknownBucket`, then refuses with `leaseGone`.
    case unknownLease(Caller)
    /// The caller's own record, or anyone's for an operator.
    case client(Caller, ClientID)
    case unregister(Caller, ClientID)

    // Operators: one step. Most endpoints need only these, and so no change in this module.
    /// Answered with ``Response/outcome(_:)``. Here and below, a shard's refusal becomes a ``Refusal``.
    case command(Caller, Command, to: Owner)
    /// Answered with ``Response/outcomes(_:)``.
    case commandToAll(Caller, Command)
    /// Answered with ``Response/found(_:)``.
    case query(Caller, Query, of: Owner)
    /// Answered with ``Response/foundInAll(_:)``.
    case queryOfAll(Caller, Query)
    /// One page of a listing. Read the answer with ``Response/items(of:)``.
    case list(Caller, ListingPlan, PageRequest)
    /// Answered with the changed service, the changed settings, or ``Response/done``.
    case changeRegistry(Caller, RegistryCommand)
    /// Answered with ``Response/registry(_:)``.
    case readRegistry(Caller)

    // Operators: several steps
    case reset(Caller, ClientID)
    /// What a revert would take back.
    case countWork(Caller, ClientWork)

    /// At most ``Limits/usersPerRequest`` rows; a longer import comes as several.
    case addUsers(Caller, [UserReference], mark: Marking?, replacingAccounts: Bool = false)
    /// Stores known answers, which must suit the service. Answered with ``Response/added(_:)``.
    case addKnown(Caller, [KnownAnswer], ServiceName)
    /// With `partial`, a shard that cannot be asked for relations is left out.
    case user(Caller, ScreenName, asOf: Timestamp?, partial: Bool = false)
    /// With `block`, imports refuse the name from now on.
    case deleteUser(Caller, ScreenName, block: Bool = false)
    case relations(Caller, ScreenName, RelationDirection?, RelationFilter, PageRequest)
    case exportRelations(Caller, RelationFilter, PageRequest)
    case mark(Caller, [ScreenName], Marking)
    /// With an id, here and in `recheckOlder`, ``Query/job(_:)`` tells the progress.
    case markUnmarked(Caller, Marking, job: JobID? = nil)
    case recheck(Caller, [ScreenName], Marking)
    case recheckOlder(Caller, thanSeconds: Int, Marking, job: JobID? = nil)
    case counts(Caller, ServiceName)
    /// Stores some rows of an upload. Its other steps are single commands (``DatasetCommand``).
    case datasetRows(Caller, DatasetID, [DatasetRow])

    case createInvite(Caller, uses: Int, expiresInSeconds: Int)
    case operators(Caller)

    // Nodes
    /// Joins a node with a join token. The answer, for that node only, is a registry that lists it as a member.
    case join(JoiningNode)
    case createJoinToken(Caller, uses: Int, expiresInSeconds: Int)
    /// Moves all shard replicas off the named node.
    case drainNode(Caller, name: String)
    case undrainNode(Caller, name: String)
    /// Drains the node and removes it from the cluster. `isCompromised` means that others may have its disk, so clients
    /// must stop trusting the current authority.
    case removeNode(Caller, name: String, isCompromised: Bool = false)
    /// Makes the named node the shard's leader, after adding a replica there if needed.
    case moveShard(Caller, ShardID, to: String)

    /// Only checks that the caller is an operator and that the shard exists.
    case backUp(Caller, ShardID)
    case cluster(Caller, digest: Bool)
    case statistics(Caller)
    /// Whether every shard has a leader that this node reaches; open to anyone.
    case readiness
    /// Answered when the shard has a reachable leader, or refused after ``Limits/leaderWait``.
    case awaitLeader(ShardID)
}

/// Names a shard by something that it stores.
package enum Owner: Hashable, Sendable {
    /// The client's home shard.
    case client(ClientID)
    case user(ScreenName)
    case revert(RevertID)
    case shard(ShardID)

    /// An id from a caller may name a shard that the cluster does not have.
    func shard(by placement: (PlacementKey) -> ShardID) -> ShardID {
        switch self {
        case .client(let client): placement(.client(client))
        case .user(let name): placement(.user(name))
        case .revert(let revert): revert.home
        case .shard(let shard): shard
        }
    }
}

/// A node that wants to become a member.
package struct JoiningNode: Hashable, Sendable {
    /// The node's id, generated when its data folder was created.
    package var node: NodeID
    /// SHA-256 of the node's public key. The node has proved that it holds the private key.
    package var key: [UInt8]
    /// The display name. Unique among members.
    package var name: String
    /// The address for clients.
    package var http: String
    /// The address for peers.
    package var peer: String
    /// The failure zone. Replicas are spread over zones.
    package var zone: String
    /// The node's relative share of the shards.
    package var weight: Int
    /// SHA-256 of its token's secret.
    package var tokenDigest: [UInt8]
    /// The newest version of commands that its program applies.
    package var stateVersion: UInt32

    package init(
        node: NodeID, key: [UInt8], name: String, http: String, peer: String, zone: String, weight: Int,
        tokenDigest: [UInt8], stateVersion: UInt32 = StateVersion.newest
    ) {
        self.node = node
        self.key = key
        self.name = name
        self.http = http
        self.peer = peer
        self.zone = zone
        self.weight = weight
        self.tokenDigest = tokenDigest
        self.stateVersion = stateVersion
    }
}

/// The identity that a bearer token claims, not yet verified.
package enum Caller: Hashable, Sendable {
    /// A missing or malformed token.
    case nobody
    case client(ClientID, SecretHash)
    /// `name` without `op-`.
    case `operator`(name: String, SecretHash)
    /// This node itself, which needs no token. Used for its own pages and for the owner of its data folder, who can
    /// read all data anyway. A network call can never claim this identity.
    case node
}

extension Caller: CustomStringConvertible {
    /// A description for logs, without the secret.
    package var description: String {
        switch self {
        case .nobody: "nobody"
        case .client(let client, _): "\(client)"
        case .operator(let name, _): "op-\(name)"
        case .node: "the owner of this node's data folder"
        }
    }
}

/// The kind of caller that a call requires.
package enum Role: Hashable, Sendable { case client, `operator`, either }

/// A lease request.
package struct LeaseOrder: Hashable, Sendable {
    package var service: ServiceName
    /// 1 or more; clamped to the cap.
    package var count: Int
    /// 0 to 30.
    package var waitSeconds: Int
    /// The `Idempotency-Key`, if one came.
    package var key: Reservation.Key?
    /// The network that the client asks from.
    package var source: Source

    package init(
        service: ServiceName, count: Int, waitSeconds: Int, key: Reservation.Key?, source: Source = .local
    ) {
        self.source = source
        self.service = service
        self.count = count
        self.waitSeconds = waitSeconds
        self.key = key
    }
}

/// A request for one page of a listing over all shards. `cursor` comes from the previous page and is opaque.
package struct PageRequest: Hashable, Sendable {
    /// `nil`: from the beginning.
    package var cursor: [UInt8]?
    /// 1 to 1000.
    package var limit: Int

    package init(cursor: [UInt8]? = nil, limit: Int = 100) {
        self.cursor = cursor
        self.limit = limit
    }
}

/// A partial update of a service. Omitted settings keep their values, or get the defaults in a new service.
package struct ServiceChange: Hashable, Sendable, NumberedRecord {
    /// Set when the service is created. It cannot be changed later.
    package var schema: Service.Schema?
    /// Set when the service is created. It cannot be changed later.
    package var platform: Platform?
    /// Applied in order.
    package var settings: [Setting]
    package var discoverFor: [ServiceName]?
    package var direction: Question?

    package struct Setting: Hashable, Sendable, NumberedRecord {
        package var name: ServiceSettingName
        package var value: Int
        package init(name: ServiceSettingName, value: Int) {
            self.name = name
            self.value = value
        }

        package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
            try Self(name: coder.field(1, \.name), value: coder.field(2, \.value))
        }
    }

    package init(
        schema: Service.Schema?, platform: Platform? = nil, settings: [Setting], discoverFor: [ServiceName]? = nil,
        direction: Question? = nil
    ) {
        self.direction = direction
        self.discoverFor = discoverFor
        self.schema = schema
        self.platform = platform
        self.settings = settings
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        // Field 1 is the service's name. The platform is spelled out, because an absent one means "unchanged".
        let platform = try coder.field(4, \.platform?.rawValue)
        return try Self(
            schema: coder.field(2, \.schema),
            platform: platform.map { name throws(CodingError) in try Platform(rawValue: name).orMalformed() },
            settings: coder.repeated(3, \.settings),
            discoverFor: coder.field(6, \.discoverFor?.wire).map([ServiceName].init(wire:)),
            direction: coder.field(7, \.direction))
    }
}
