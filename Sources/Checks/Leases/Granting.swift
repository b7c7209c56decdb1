import Coding
import HashRing
import ShardStore

/// A request to a user shard to grant a bucket.
package struct GrantOrder: Hashable, Sendable, NumberedRecord {
    /// The id of the new lease. It makes the order idempotent.
    package var lease: LeaseID
    package var client: ClientID
    /// The hash that later calls on the lease are checked against.
    package var secret: SecretHash
    package var service: ServiceName
    package var lane: Lane
    /// Users that the client's window still allows, at least 1.
    package var allowance: Int
    /// The shard that receives the lease's events.
    package var home: ShardID
    /// The slot that asked.
    package var slot: SlotID
    /// The order is void once the shard's time has passed this.
    package var notAfter: Timestamp
    /// Whether the client has finished a bucket before. Only then does an expiry count as an attempt of the users.
    package var isProven: Bool
    /// The ``Source/network`` that the client asks from.
    package var network: Source

    package init(
        lease: LeaseID, client: ClientID, secret: SecretHash, service: ServiceName, lane: Lane, allowance: Int,
        home: ShardID, slot: SlotID, notAfter: Timestamp, isProven: Bool, network: Source = .local
    ) {
        self.lease = lease
        self.client = client
        self.secret = secret
        self.service = service
        self.lane = lane
        self.allowance = allowance
        self.home = home
        self.slot = slot
        self.notAfter = notAfter
        self.isProven = isProven
        self.network = network
    }

    package static func code(_ coder: inout NumberedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            lease: coder.field(1, \.lease), client: coder.field(2, \.client), secret: coder.field(3, \.secret),
            service: coder.field(4, \.service), lane: coder.field(5, \.lane), allowance: coder.field(6, \.allowance),
            home: coder.field(7, \.home), slot: coder.field(8, \.slot), notAfter: coder.field(9, \.notAfter),
            isProven: coder.field(10, \.isProven), network: coder.field(70, \.network))
    }
}

extension TaskStore {
    /// Grants a bucket under the order's lease id. Idempotent: the same id always gives the same outcome.
    func grant(_ order: GrantOrder) throws -> Outcome {
        if let lease = try leases.find(order.lease) {
            return .granted(try record(lease, asGranted: lease.state != .live))
        }
        if try refusals.contains(order.lease) { return .nothingToGrant }
        guard now <= order.notAfter, context.service(order.service)?.state == .active,
            let queue = queues.find(Marking(service: order.service, lane: order.lane)),
            var bucket = try bucket(for: order, from: queue)
        else {
            try refusals.add(order.lease, .none, at: max(now, order.notAfter))
            return .nothingToGrant
        }
        withdraw(bucket)
        bucket.state = .leased
        try buckets.save(bucket)
        let waiting = bucket.waiting
        let tasks = waiting - bucket.outcomes.count { PositionOutcome(byte: $0) == .known }
        queues.count(order.service) {
            $0.bucketed -= tasks
            $0.leased += tasks
        }
        totals.leasesGranted += 1
        context.note(.granted(order.lease, order.client, order.secret, users: waiting))
        let settings = settings(order.service)
        let positions = bucket.outcomes.map { PositionOutcome(byte: $0).isWaiting ? UInt8(1) : 0 }
        let lease = try leases.add(
            Lease(
                number: 0, id: order.lease, first: bucket.first, count: bucket.count, client: order.client,
                secret: order.secret, home: order.home, slot: order.slot, granted: now,
                deadline: now.adding(seconds: min(settings.leaseSeconds, settings.maxLeaseSeconds)), state: .live,
                attempt: bucket.attempts + 1, userCount: waiting, reported: false,
                positions: waiting == bucket.count ? nil : positions, isProven: order.isProven))
        if settings.trust == .sampled { try confirmations.setNetwork(order.network, of: lease, in: order.service) }
        return .granted(try record(lease, bucket: bucket))
    }

    private func bucket(for order: GrantOrder, from queue: Int) throws -> Bucket? {
        guard let mixer = BucketMixer(order, queue: queue, in: self) else { return try choose(order, from: queue) }
        return try mixer.bucket()
    }

    /// Picks a random bucket from the oldest epoch that has one for this client, or else forms a new bucket. Users that
    /// were set apart come first for proven clients and last for others. The `skipped` buckets are left out.
    func choose(_ order: GrantOrder, from queue: Int, skipping skipped: Set<TaskKey> = []) throws -> Bucket? {
        if order.isProven, let bucket = try chooseApart(order, from: queue, skipped) { return bucket }
        let allowance = max(1, order.allowance)
        if let bucket = try chooseReady(order, from: queue, allowance, skipped) { return bucket }
        if let bucket = try chooseFormed(order, from: queue, allowance) { return bucket }
        return order.isProven ? nil : try chooseApart(order, from: queue, skipped)
    }

    private func chooseFormed(_ order: GrantOrder, from queue: Int, _ allowance: Int) throws -> Bucket? {
        let size = min(settings(order.service).bucketSize, allowance)
        for _ in 0..<Limits.formingAttempts {
            guard let bucket = try form(queue, size: size, for: order.client) else { return nil }
            if !exclusions.excludes(order.client, bucket.first, bucket.count, at: now) { return bucket }
        }
        return nil
    }

    private func chooseReady(_ order: GrantOrder, from queue: Int, _ allowance: Int, _ skipped: Set<TaskKey>) throws
        -> Bucket?
    {
        // Older programs prefer buckets that fit the allowance. That lets a client choose: with a small usage window it
        // gets the bucket that an accomplice has made small (N12).
        let preferredSize = context.hasVersion3 ? Int.max : allowance
        let hasNoExclusions = context.hasVersion3 && skipped.isEmpty && exclusions.byClient[order.client] == nil
        let entry =
            hasNoExclusions
            ? ready[queue]?.choose(seed: context.choice)
            : ready[queue]?.choose(allowance: preferredSize, seed: context.choice) {
                skipped.contains($0.first) || exclusions.excludes(order.client, $0.first, $0.count, at: now)
            }
        guard let entry, let bucket = try buckets.bucket(at: entry.first) else { return nil }
        return entry.waiting <= allowance ? bucket : try split(bucket, keeping: allowance)
    }

    /// Picks a single user that was set apart.
    private func chooseApart(_ order: GrantOrder, from queue: Int, _ skipped: Set<TaskKey>) throws -> Bucket? {
        let leaseSeconds = settings(order.service).leaseSeconds
        guard
            let entry = isolated[queue]?.choose(
                allowance: 1, seed: context.choice,
                excluded: {
                    !order.isProven && isReserved($0, leaseSeconds: leaseSeconds)
                        || skipped.contains($0.first) || exclusions.excludes(order.client, $0.first, $0.count, at: now)
                }),
            let bucket = try buckets.bucket(at: entry.first)
        else { return nil }
        return entry.waiting <= 1 ? bucket : try split(bucket, keeping: 1)
    }

    /// Whether users that were set apart are still reserved for proven clients. The reservation lasts one lease
    /// duration and doubles each time an unproven client fails to report. So unproven clients cannot hold a user until
    /// it fails.
    private func isReserved(_ entry: ReadyBuckets.Entry, leaseSeconds: Int) -> Bool {
        guard let since = entry.isolatedSince else { return false }
        return now < since.adding(seconds: leaseSeconds << min(entry.unproven, 16))
    }

    /// Splits a bucket after its `count`-th waiting position and returns the front. The rest stays ready in its epoch.
    private func split(_ bucket: Bucket, keeping count: Int) throws -> Bucket {
        var cut = 0
        var seen = 0
        while seen < count {
            if bucket[cut].isWaiting { seen += 1 }
            cut += 1
        }
        var front = bucket
        front.outcomes = Array(bucket.outcomes[..<cut])
        var rest = bucket
        rest.first = bucket.first.advanced(by: cut)
        rest.outcomes = Array(bucket.outcomes[cut...])
        rest.uid = bucket.uid == 0 ? 0 : bucket.uid + Int64(cut)
        cache.forget(bucket.first)
        try buckets.saveShortened(front)
        try buckets.add(rest)
        if bucket.observed || bucket.waiting < bucket.count { try observations.split(bucket.first, at: cut) }
        if bucket.observed {
            for (client, until) in exclusions.excluded(from: rest.first, rest.count, at: now)
            where until == Exclusions.forEver {
                try exclusions.add(client, rest.first, rest.count, until: until)
            }
        }
        offer(rest)
        return front
    }
}

/// Lease ids that will never be granted here, because no bucket was found or they were fenced or cancelled. Each is
/// kept until after its grant order has expired.
final class Refusals {
    /// The raw values are stored: add cases, never renumber them.
    enum Kind: Int64, ColumnProxy { case none = 1, fenced = 2, cancelled = 3 }

    private let sql: StatementCache
    private var earliest = Earliest()

    init(_ sql: StatementCache) { self.sql = sql }

    /// Refuses an id. Its retention starts `at`: now, or the grant order's expiry if that is later.
    func add(_ lease: LeaseID, _ kind: Kind, at: Timestamp) throws {
        try sql.run("INSERT INTO refusals VALUES(?, ?, ?) ON CONFLICT DO NOTHING", lease, kind, at)
        earliest.note(at)
    }

    func contains(_ lease: LeaseID) throws -> Bool { try sql.exists("SELECT 1 FROM refusals WHERE id = ?", lease) }

    func purge(before: Timestamp, limit: Int) throws {
        try sql.run(
            "DELETE FROM refusals WHERE id IN (SELECT id FROM refusals WHERE at <= ? ORDER BY at, id LIMIT ?)", before,
            limit)
        earliest.forget()
    }

    func oldest() throws -> Timestamp? { try earliest.value { try sql.value("SELECT min(at) FROM refusals") } }
}
