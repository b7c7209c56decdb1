import Checks
import Coding
import HashRing

/// The result of a successful request.
package indirect enum Response: Sendable {
    /// The result of ``Request/stale(_:)``. It includes every write acknowledged at least `seconds` before the request.
    /// `seconds` is 0 if all parts were read linearizably.
    case stale(Response, seconds: Int)

    case done
    case outcome(Outcome)
    /// In the order of the shards.
    case outcomes([Outcome])
    case found(QueryResult)
    /// In the order of the shards.
    case foundInAll([QueryResult])
    /// The shards' parts of one page, and the cursor of the next page.
    case page([QueryResult], next: [UInt8]?)
    /// Without the cluster's keys.
    case registry(Registry)

    case registered(ClientRecord, created: Bool)
    case leased(LeaseAnswer)
    case leases([LeaseRecord])
    case lease(LeaseRecord)
    case renewed(deadline: Timestamp)
    case reported(ReportReceipt)
    case client(ClientRecord)
    case workCounts(WorkCounts)
    case added(UserTally)
    case user(UserRecord)
    case relations(Listing<Relation>)
    case marked(MarkTally)
    case rechecked(RecheckTally)
    case counts(ShardCounts)
    case service(Service, created: Bool)
    case settings(ClusterSettings)
    case invite(String, expiresAt: Timestamp)
    case operators([OperatorRecord])
    /// The secret of a join token. It is returned only once.
    case joinToken(secret: [UInt8], expiresAt: Timestamp)
    /// The registry's image, for a newcomer.
    case joined(registry: [UInt8])
    case cluster(ClusterView)
    case statistics(ClusterStatistics)
    /// The reasons why the node cannot serve, one sentence each. Empty if it is ready.
    case readiness([String])

    /// The answer to ``Request/list(_:_:_:)``; `nil` for any other response.
    package func items<Item>(of query: PagedQuery<Item>) -> Listing<Item>? {
        guard case .page(let parts, let next) = self else { return nil }
        return Listing(items: parts.compactMap(query.part).flatMap(\.items), next: next)
    }
}

/// An operator as the API shows it.
package struct OperatorRecord: Hashable, Sendable {
    /// Without `op-`.
    package var name: String
    package var createdAt: Timestamp
    /// May be up to an hour out of date. `nil` if the token was never used.
    package var lastUsedAt: Timestamp?
    /// The founding node, for the operator that is revoked together with it.
    package var node: String?

    package init(name: String, createdAt: Timestamp, lastUsedAt: Timestamp?, node: String?) {
        self.name = name
        self.createdAt = createdAt
        self.lastUsedAt = lastUsedAt
        self.node = node
    }
}

/// The answer to a lease request.
package struct LeaseAnswer: Hashable, Sendable {
    /// Buckets that were asked for.
    package var requested: Int
    /// Leases of this service that the client may hold: the lesser of the service's and its own limit.
    package var cap: Int
    /// Leases of this service that it held before.
    package var outstanding: Int
    /// The granted leases, or those of an earlier call with the same key.
    package var leases: [LeaseRecord]
    /// When to ask again, if nothing was granted.
    package var retryAfterSeconds: Int?

    package init(requested: Int, cap: Int, outstanding: Int, leases: [LeaseRecord], retryAfterSeconds: Int?) {
        self.requested = requested
        self.cap = cap
        self.outstanding = outstanding
        self.leases = leases
        self.retryAfterSeconds = retryAfterSeconds
    }
}

/// Why a request was refused; each maps to one problem of the interface.
package enum Refusal: Error, Hashable, Sendable {
    case invalidRequest(field: String, detail: String)
    case invalidFields(field: String, detail: String)
    case unauthenticated
    case forbidden(String)
    case identityTaken(field: String)
    case inviteRequired
    case quarantined(reason: String)
    case leaseNotYours
    case notFound(String)
    case conflict(String)
    case leaseGone
    case idempotencyMismatch
    case rateLimited(retryAfterSeconds: Int)
    /// No leader, or too many requests under way: it may be tried again.
    case unavailable(DeliveryOutcome, retryAfterSeconds: Int)
    case timeout(DeliveryOutcome)
    case internalError(String)
}

/// Whether a failed mutation may have been applied.
package enum DeliveryOutcome: String, Hashable, Sendable, CodedByProxy { case notApplied, unknown }

/// Totals over all shards. The node computes rates from two samples.
package struct ClusterStatistics: Hashable, Sendable {
    /// The sum over all shards.
    package var totals: ShardStatistics
    /// The time of the sample.
    package var at: Timestamp
    package init(totals: ShardStatistics, at: Timestamp) {
        self.totals = totals
        self.at = at
    }
}
