import Foundation
import Values

package struct RegisterClient: APIOperation {
    package static let endpoint = Endpoint<Client>(
        Self(), .PUT, "/v1/clients/{id}", "Register a client, or register it again", access: .registration,
        answers: .json(201, "Registered for the first time"), .json(200, "Registered again"),
        problems: [.identityTaken, .inviteRequired, .rateLimited, .unavailable, .timeout])
    @Path package var id = ""
    @Body package var registration = Registration()
}

package struct ShowClient: APIOperation {
    package static let endpoint = Endpoint<Client>(
        Self(), .GET, "/v1/clients/{id}", "A client's record and statistics; a client may read only its own",
        access: .clientOrOperator, answers: .json(200, "The client"), problems: [.forbidden, .notFound])
    @Path package var id: ClientID = .blank
    @QueryItem(note: "also find out awaitsConfirmation, which asks every shard") package var unconfirmed: Bool = false
}

package struct ListOfferedServices: APIOperation {
    package static let endpoint = Endpoint<Page<OfferedService>>(
        Self(), .GET, "/v1/clients/{id}/services", "The services that a client may take leases of",
        access: .clientOrOperator, answers: .json(200, "A page of services"), problems: [.forbidden, .notFound])
    @Path package var id: ClientID = .blank
}

package struct UnregisterClient: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .DELETE, "/v1/clients/{id}", "Unregister a client and release its leases", access: .clientOrOperator,
        answers: .empty("Unregistered"), problems: [.forbidden, .notFound])
    @Path package var id: ClientID = .blank
}

package struct ListClients: APIOperation {
    package static let endpoint = Endpoint<Page<Client>>(
        Self(), .GET, "/v1/clients", "All clients, or those in some states", access: .operator,
        answers: .json(200, "A page of clients"))
    @QueryItem(.valid(.clientStates), note: "one or more, with commas; all if not given") package var state: String? =
        nil
    @QueryItem(note: "only the throttled and the quarantined, also if they have unregistered since")
    package var sanctioned: Bool = false
}

package struct ListClientActivity: APIOperation {
    package static let endpoint = Endpoint<Page<Event>>(
        Self(), .GET, "/v1/clients/{id}/activity", "The append-only log of a client", access: .operator,
        answers: .json(200, "A page of events"), problems: [.notFound])
    @Path package var id: ClientID = .blank
    @QueryItem(note: "inclusive") package var from: Timestamp? = nil
    @QueryItem(note: "exclusive") package var to: Timestamp? = nil
}

package struct QuarantineClient: APIOperation {
    package static let endpoint = Endpoint<Client>(
        Self(), .POST, "/v1/clients/{id}/quarantine", "Give a client no new leases", access: .operator,
        answers: .json(200, "The client"), problems: [.notFound])
    @Path package var id: ClientID = .blank
    @Field(.length(1...500)) package var reason = ""
}

package struct ReinstateClient: APIOperation {
    package static let endpoint = Endpoint<Client>(
        Self(), .POST, "/v1/clients/{id}/reinstate", "End quarantine or throttling", access: .operator,
        answers: .json(200, "The client"), problems: [.notFound])
    @Path package var id: ClientID = .blank
}

package struct VouchForClient: APIOperation {
    package static let endpoint: Endpoint<Client> = Endpoint<Client>(
        Self(), .POST, "/v1/clients/{id}/vouch", "Let a client's results decide, and measure other clients",
        access: .operator, answers: .json(200, "The client"), problems: [.notFound, .conflict])
    @Path package var id: ClientID = .blank
    @QueryItem(note: "you run it yourself, so its conditional results are on your work lists") package var own: Bool =
        false
}

package struct UnvouchClient: APIOperation {
    package static let endpoint: Endpoint<Client> = Endpoint<Client>(
        Self(), .DELETE, "/v1/clients/{id}/vouch", "Treat a vouched client like any other from now on",
        access: .operator, answers: .json(200, "The client"), problems: [.notFound, .conflict])
    @Path package var id: ClientID = .blank
}

package struct ResetClient: APIOperation {
    package static let endpoint = Endpoint<Client>(
        Self(), .POST, "/v1/clients/{id}/reset", "End its leases and let the id register again", access: .operator,
        answers: .json(200, "The client"), problems: [.notFound])
    @Path package var id: ClientID = .blank
}

extension Call {
    /// Registers a client, for the first time or again.
    public static func register(_ id: String, _ registration: Registration) -> Self where Answer == Client {
        Self(RegisterClient(id: id, registration: registration))
    }

    /// A client and its statistics.
    public static func client(_ id: String) -> Self where Answer == Client { Self(ShowClient()) { $0.$id = id } }

    /// A client, with ``Client/awaitsConfirmation``.
    package static func clientWithConfirmations(_ id: String) -> Self where Answer == Client {
        Self(ShowClient(unconfirmed: true)) { $0.$id = id }
    }

    /// The services that a client may take leases of. A client may ask only for itself.
    public static func services(offeredTo client: String) -> Self where Answer == Page<OfferedService> {
        Self(ListOfferedServices()) { $0.$id = client }
    }

    /// Unregisters a client; its leases end as if given back.
    public static func unregister(_ id: String) -> Self where Answer == Done {
        Self(UnregisterClient()) { $0.$id = id }
    }

    /// All clients.
    public static var clients: Call<Page<Client>> { .init(ListClients()) }

    /// The clients whose `state` is one of these.
    public static func clients(inStates states: [String]) -> Self where Answer == Page<Client> {
        Self(ListClients(state: states.joined(separator: ",")))
    }

    /// The throttled and the quarantined clients, also those that have unregistered.
    package static var sanctionedClients: Call<Page<Client>> { .init(ListClients(sanctioned: true)) }

    /// A client's activity log between two times (RFC 3339).
    public static func clientActivity(_ id: String, from: String? = nil, to: String? = nil) -> Self
    where Answer == Page<Event> { Self(ListClientActivity()) { ($0.$id, $0.$from, $0.$to) = (id, from, to) } }

    /// Stops a client from taking new leases.
    public static func quarantine(_ id: String, reason: String) -> Self where Answer == Client {
        Self(QuarantineClient(reason: reason)) { $0.$id = id }
    }

    /// Lets a client take leases again.
    public static func reinstate(_ id: String) -> Self where Answer == Client {
        Self(ReinstateClient()) { $0.$id = id }
    }

    /// Vouches for a client: its results decide, settle disputes and measure other clients.
    public static func vouch(_ id: String) -> Self where Answer == Client { Self(VouchForClient()) { $0.$id = id } }

    /// The same for a client that the operator runs herself.
    package static func vouchAsOwn(_ id: String) -> Self where Answer == Client {
        Self(VouchForClient(own: true)) { $0.$id = id }
    }

    /// Ends that. The verdicts that it has made stay.
    public static func unvouch(_ id: String) -> Self where Answer == Client { Self(UnvouchClient()) { $0.$id = id } }

    /// Ends a client's leases and lets its id register with a new secret and screen name.
    public static func reset(_ id: String) -> Self where Answer == Client { Self(ResetClient()) { $0.$id = id } }
}

/// The body of a registration.
public struct Registration: Model {
    /// The volunteer's own screen name.
    @Field(.valid(.plainName), note: "the volunteer's own name, which is not verified and need not be unique")
    public var screenName = ""
    /// The secret that the client made: 43-128 characters of base64url. The cluster keeps its SHA-256.
    @Field(.valid(.secret), note: "made by the client: at least 32 random bytes in base64url") public var secret = ""
    /// What the client can do.
    public var capability: Capability?
    /// An invite, if the cluster requires one.
    @Field(
        .length(1...CommonLimits.inviteLinkBytes),
        note: "the invite or its whole link; needed where enrollment is invite")
    public var invite: String? = nil
    /// A name for people, such as `Anna Müller`. It can be changed. Left out it stays, and an empty one removes it.
    @Field(.length(0...64), note: "shown instead of screenName; stays if not given") public var displayName: String? =
        nil

    package init() {}

    /// Creates a registration.
    public init(screenName: String, secret: String, capability: Capability? = nil, invite: String? = nil) {
        self.screenName = screenName
        self.secret = secret
        self.capability = capability
        self.invite = invite
    }
}

/// The capacity that a client declares when it registers. Omitted values use the node's defaults.
public struct Capability: Model {
    /// Users that it can check in a window.
    @Always(.range(1...1_000_000), note: "\(CommonLimits.lookupsPerWindow) if not given") public var usersPerWindow:
        Int? = nil
    /// The window's length in seconds.
    @Always(.range(1...31_536_000), note: "\(CommonLimits.lookupWindowSeconds) if not given") public var windowSeconds:
        Int? = nil
    /// Leases that it wants to hold at once.
    @Field(.range(1...1_000_000), note: "the service's maxOutstanding if not given") public var maxBuckets: Int? = nil
    /// The services it works for.
    @Field(.each(.valid(.serviceName), atMost: 64), note: "all if not given") public var services: [String]? = nil
    /// Whether it looks accounts up by their ids where a lease has them, and keeps the entries of lists that have no name.
    /// Only then does it get accounts without a name, as `id:ID`.
    public var byID: Bool?

    package static let schemaNote =
        "maxBuckets: absent if the service's maxOutstanding applies; services: absent means all; "
        + "byID: it asks by id, and takes names of the form id:ID"
    package init() {}

    /// Creates a capability.
    public init(
        usersPerWindow: Int? = nil, windowSeconds: Int? = nil, maxBuckets: Int? = nil, services: [String]? = nil
    ) {
        self.usersPerWindow = usersPerWindow
        self.windowSeconds = windowSeconds
        self.maxBuckets = maxBuckets
        self.services = services
    }
}

/// A client as the cluster shows it.
public struct Client: Model {
    /// Its account id.
    public var id = ""
    /// Its screen name as it was given.
    public var screenName = ""
    /// The name that it has chosen for people to see.
    public var displayName: String?
    /// `active`, `unregistered`, `throttled` or `quarantined`.
    @Field(.valid(.clientState)) public var state = ""
    /// Why it is throttled or quarantined.
    public var reason: String?
    /// The time of the first registration; it never changes.
    public var firstRegisteredAt = Date.distantPast
    /// The time of the latest registration.
    public var lastRegisteredAt = Date.distantPast
    /// The time of the latest call.
    public var lastAccessAt = Date.distantPast
    /// Its declared capacity.
    public var capability = Capability()
    /// Its work statistics.
    public var statistics = ClientStatistics()
    /// The id of the invite that it registered with; shown to operators.
    public var invite: String?
    /// Shown to operators once one of its results was compared.
    public var reliability: Reliability?
    /// Whether an operator has vouched for it; shown to operators.
    public var vouched: Bool?
    /// The node in whose process it runs; shown to operators.
    public var node: String?
    /// Whether some of its results are left waiting for a confirmation; only if that was asked for.
    public var awaitsConfirmation: Bool?

    package static let schemaNote =
        "reason: why it is throttled or quarantined; invite, reliability, vouched, node: for operators; "
        + "statistics.agreementRate: 1 before any comparison, and hidden from the client once sampling or known answers are in use"
    package init() {}
}

/// What a client did; always `bucketsAssigned = bucketsDone + bucketsReleased + bucketsHeld`.
public struct ClientStatistics: Model {
    /// Leases granted to it.
    public var bucketsAssigned = 0
    /// Leases that ended with all users reported.
    public var bucketsDone = 0
    /// Leases that went past their deadline, each counted once.
    public var bucketsDead = 0
    /// Leases that ended with users left.
    public var bucketsReleased = 0
    /// Leases that it holds now.
    public var bucketsHeld = 0
    /// Accepted results by verdict.
    @Field(.valid(.verdict)) public var usersByVerdict: [String: Int] = [:]
    /// Faults by kind.
    @Field(.oneOf(["unassignedUser", "notOwnBucket", "unknownBucket", "malformed"]))
    public var faults: [String: Int] = [:]
    /// Users granted within the last window.
    public var usersInWindow = 0
    /// The share of its compared results that matched the agreed verdict. A node reports 1 before any comparison.
    public var agreementRate: Double?

    package static let schemaNote = "always bucketsAssigned = bucketsDone + bucketsReleased + bucketsHeld"
    package init() {}
}

/// A service that a client may take leases of.
public struct OfferedService: Model {
    /// The name to put into a lease request.
    public var name = ""
    /// The kind of its results, such as `verdict`.
    @Field(.valid(.schema)) public var schema = ""
    /// Where its users are: `x` or `bluesky`.
    @Field(.valid(.platform)) public var platform = ""
    /// Which list a service of schema `users` reads, `followings` or `followers`, if its setting or its name says so.
    @Field(.listDirection) public var direction: String? = nil

    package init() {}
}
