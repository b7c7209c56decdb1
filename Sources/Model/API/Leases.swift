import Foundation
import Values

package struct RequestLeases: APIOperation {
    package static let endpoint = Endpoint<Grant>(
        Self(), .POST, "/v1/leases", "Ask for buckets of users to check", access: .client, takesIdempotencyKey: true,
        answers: .json(200, "The granted leases; the list may be empty"),
        problems: [.forbidden, .quarantined, .notFound, .conflict, .idempotencyMismatch])
    @Body package var request = LeaseRequest()
}

package struct ListLeases: APIOperation {
    package static let endpoint = Endpoint<Page<Lease>>(
        Self(), .GET, "/v1/leases", "The caller's live leases with their remaining users", access: .client,
        answers: .json(200, "A page of leases"), problems: [.forbidden])
}

package struct ShowLease: APIOperation {
    package static let endpoint = Endpoint<Lease>(
        Self(), .GET, "/v1/leases/{lease}", "One lease", access: .client, answers: .json(200, "The lease"),
        problems: [.leaseNotYours, .leaseGone])
    @Path package var lease = ""
}

package struct RenewLease: APIOperation {
    package static let endpoint = Endpoint<Renewal>(
        Self(), .POST, "/v1/leases/{lease}/renew", "Move the deadline", access: .client,
        answers: .json(200, "The new deadline"), problems: [.leaseNotYours, .conflict, .leaseGone])
    @Path package var lease = ""
}

package struct GiveBackLease: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .DELETE, "/v1/leases/{lease}", "Give a lease back", access: .client,
        answers: .empty("Given back, also when repeated"), problems: [.leaseNotYours, .leaseGone])
    @Path package var lease = ""
}

extension Call {
    /// Requests leases. Repeating a granted request with the same `key` returns the same leases.
    public static func lease(_ request: LeaseRequest, key: String? = nil) -> Self where Answer == Grant {
        Self(RequestLeases(request: request), idempotencyKey: key, waitSeconds: request.waitSeconds ?? 0)
    }

    /// The caller's own live leases, each with the users that remain.
    public static var leases: Call<Page<Lease>> { .init(ListLeases()) }

    /// One of the caller's own leases.
    public static func lease(_ id: String) -> Self where Answer == Lease { Self(ShowLease(lease: id)) }

    /// Moves a lease's deadline.
    public static func renew(_ lease: String) -> Self where Answer == Renewal { Self(RenewLease(lease: lease)) }

    /// Gives a lease back.
    public static func giveBack(_ lease: String) -> Self where Answer == Done { Self(GiveBackLease(lease: lease)) }
}

/// The body of a lease request.
public struct LeaseRequest: Model {
    /// The service to work for; left out: `dmcheck`.
    @Field(
        .valid(.serviceName), note: "dmcheck, the default, has the accounts on X; dmcheck-bluesky has those on Bluesky")
    public var service: String? = nil
    /// Leases wanted.
    @Field(.range(1...Int(Int32.max)), note: "the number of leases, 1 if not given; limited by the cap")
    public var count: Int? = nil
    /// How long the node may wait for work, 0-30.
    @Field(.range(0...CommonLimits.longestWaitSeconds), note: "how long to wait for the first bucket, 0 if not given")
    public var waitSeconds: Int? = nil
    /// How long a lease lasts between renewals, from 30. Its grace is then at most half of that.
    @Field(
        .range(30...Int(Int32.max)),
        note: "the service's if not given, and limited by it; the grace is at most half of it")
    public var leaseSeconds: Int? = nil
    /// The most users in one lease.
    @Field(.range(1...Int(Int32.max)), note: "in one lease; limited by bucketSize") public var maxUsers: Int? = nil
    /// Whether new work in another service ends the wait.
    @Field(note: "true: new work in another service ends the wait") public var watchOthers: Bool? = nil

    /// Whether to take only users whose results wait for a confirmation, as a node does.
    @Field(note: "true: only users whose results wait for a confirmation; a client that is not vouched for gets none")
    package var onlyConfirm: Bool? = nil

    package init() { self.init(count: 1) }

    /// Creates a request.
    public init(service: String? = nil, count: Int = 1, waitSeconds: Int = 0) {
        self.service = service
        self.count = count
        self.waitSeconds = waitSeconds
    }
}

/// The answer to a lease request.
public struct Grant: Model {
    /// Leases asked for.
    public var requested = 0
    /// Leases given.
    public var granted = 0
    /// Leases that this client may hold at once.
    public var cap = 0
    /// Leases of this service that the client held before the request.
    public var outstanding = 0
    /// The leases given.
    public var leases: [Lease] = []
    /// When to ask again, if nothing was given.
    @Field(.whole) public var retryAfterSeconds: Double? = nil
    /// Set if nothing was given although users wait, because this client has given them back. It can get the first of them
    /// again at this time, by the node's clock.
    public var coolDownUntil: Date?
    /// Set if nothing was given, but other services have work. Ask again with one that the client can check.
    public var servicesWithWork: [String]?
    /// Why nothing was given: `paused`, `capability`, `cap`, `network` or `noWork`.
    public var reason: String?
    /// Whether the client was vouched for when its wait began. Set if the request had `waitSeconds`, and nothing was given.
    public var vouched: Bool?

    package enum Reason: String, Sendable {
        case paused, capability, cap, network, noWork
    }

    package static let schemaNote =
        "cap: the leases of this service that the client may hold; outstanding: those that it held before this request; "
        + "retryAfterSeconds: when to ask again, if nothing was granted; "
        + "servicesWithWork: the other services that have work, if nothing was granted and there are any; "
        + "reason: why nothing was granted: paused, capability, cap, network or noWork; "
        + "vouched: whether the client may get private leases, if it asked to wait and nothing was granted; "
        + "coolDownUntil: when the client can get the waiting users that it gave back"
    package init() {}
}

/// An exclusive, time-limited right to report on the users of a bucket.
public struct Lease: Model {
    /// A user that is still to be reported.
    public struct User: Model {
        /// An X screen name, or a Bluesky handle. Only a handle has a dot. With ``Capability/byID`` also `id:ID`.
        public var screenName = ""
        /// The account's id, 1-19 digits (X) or a DID (Bluesky), where it is known.
        public var accountID: String?
        /// The number of the next part, if the user's list is partly reported.
        public var nextPart: UInt32?
        /// Set if its result should carry ``CheckResult/profile``.
        public var wantsProfile: Bool?

        package static let schemaName = "UserReference"
        package init() {}

        /// The user, as a checker takes it.
        public var reference: UserReference { UserReference(screenName: screenName, accountID: accountID) }
    }

    /// Unguessable, compared as an exact string.
    public var id = ""
    /// The service that the users are checked for.
    public var service = ""
    /// When it was granted, by the node's clock.
    public var grantedAt = Date.distantPast
    /// Until when it lasts unless renewed, by the node's clock.
    public var deadline = Date.distantPast
    /// `open`, or `dead`: past its deadline, results still taken until the grace period ends.
    @Field(.oneOf(["open", "dead"])) public var state = ""
    /// Whether half of the lease's time has passed without a report.
    @Always public var slow: Bool? = nil
    /// The attempt number for these users, from 1.
    @Always public var attempt: Int? = nil
    /// The users still to be reported.
    public var users: [User] = []
    /// The number of users still to be reported.
    public var remaining = 0
    /// The kind of result that the service expects.
    @Always(.valid(.schema)) public var schema: String? = nil
    /// Set if the service has the schema `users`. Longer lists end as `skipped`, so they need not be read.
    public var maxConnections: UInt32?
    /// Which list to read, `followings` or `followers`, if the service's setting or its name says so.
    @Field(.listDirection) public var direction: String? = nil
    /// Set if the service has a question of its own. A client that does not know the service must give the lease back.
    public var ownChecker: Bool?

    package static let schemaNote =
        "users: those still to be reported; dead: past its deadline, still reportable for a while; "
        + "slow: half of its time has passed without a report; nextPart: the next part of an incomplete list; "
        + "ownChecker: only a checker that was written for this service may answer; "
        + "wantsProfile: the user's result should carry a profile"
    package init() {}
}

/// The answer to a renewal.
public struct Renewal: Model {
    /// The new deadline, by the node's clock.
    public var deadline = Date.distantPast

    package init() {}
}
