import HashRing
import ShardMessages
import Values

/// A client's request for leases.
package struct LeaseOrder: Hashable, CoordinatorCall {
    package var service: ServiceName
    /// 1 or more; clamped to the cap.
    package var count: Int
    /// 0 to 30.
    package var waitSeconds: Int
    /// The `Idempotency-Key`, if one came.
    package var key: Reservation.Key?
    /// The network that the client asks from.
    package var source: Source
    /// The client's upper limits for the duration and the size of each lease.
    package var leaseSeconds: Int?, maxUsers: Int?
    /// Whether work in another service ends the wait, so that one long poll serves a client of several.
    package var watchesOthers: Bool = false
    /// See ``GrantOrder/onlyConfirms``.
    package var onlyConfirms: Bool = false

    package init(
        service: ServiceName, count: Int, waitSeconds: Int, key: Reservation.Key?, source: Source = .local
    ) {
        self.source = source
        self.service = service
        self.count = count
        self.waitSeconds = waitSeconds
        self.key = key
    }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<LeaseAnswer> {
        .client(caller) { LeaseExchange(client: $0, home: cluster.home(of: $0), secret: $1, order: self) }
    }

    func bucketSize(in node: NodeContext) -> Int { node.registry.service(service)?.settings.bucketSize ?? 1 }

    /// Whether it watches, and another service has got work since then.
    func hasNews(since: Duration, in node: NodeContext) -> Bool {
        watchesOthers && otherServicesWithWork(in: node).contains { node.leasing.hasNewWork(in: $0, since: since) }
    }

    /// Most clients cannot check a service that has its own checker. One that watches may wait for such a service, and the
    /// route tells it the name only if its capability has it.
    func otherServicesWithWork(in node: NodeContext) -> [ServiceName] {
        node.servicesWithWork { $0.name != service && (!$0.settings.ownChecker || watchesOthers) }.map(\.name)
    }
}

/// Lists the active services for which a shard has announced work. It reads only this node's memory.
package struct ServicesWithWorkCall: OperatorCall {
    package typealias Answer = [Service]

    package init() {}

    var delivery: DeliveryOutcome { .notApplied }

    func begin(in node: inout NodeContext) { finish(node.servicesWithWork { _ in true }, in: &node) }

    func resume(at _: Void, with _: Reply, in _: inout NodeContext) {}
}

extension NodeContext {
    fileprivate func servicesWithWork(where isWanted: (Service) -> Bool) -> [Service] {
        registry.services.filter {
            $0.state == .active && isWanted($0) && ShardSearch(for: $0.name).mayFindMore(by: leasing)
        }
    }
}

/// The answer to a lease request.
package struct LeaseAnswer: Hashable, Sendable {
    /// What can stop a client from getting a lease although there is work.
    package enum Limit: Sendable {
        /// The usage window of its capability is full.
        case capability
        /// It holds as many leases as it may.
        case cap
        /// Its network's budget is used up.
        case network
    }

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
    /// If nothing was granted: the limit that was reached, if any.
    package var limit: Limit?
    /// If nothing was granted and the client holds no lease: when it can get the waiting users that it has given back.
    package var coolDownEnd: Timestamp?
    /// If nothing was granted: the other active services for which a shard has announced work.
    package var servicesWithWork: [ServiceName] = []
    /// If nothing was granted: whether the client is vouched for, if its home shard was asked.
    package var isVouched: Bool?

    package init(requested: Int, cap: Int, outstanding: Int, leases: [LeaseRecord], retryAfterSeconds: Int?) {
        self.requested = requested
        self.cap = cap
        self.outstanding = outstanding
        self.leases = leases
        self.retryAfterSeconds = retryAfterSeconds
    }
}
