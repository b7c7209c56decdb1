import Coding
import HashRing
import ShardMessages
import Values

/// Leases a bucket to a client.
///
/// A lease begins here. ``LeaseHolding`` renews it, ``Reporting`` takes its results, and ``LeaseEnding`` ends it. The
/// client's home shard has already checked the client's own limits (`Reserving.swift`).
struct Granting: UsesUsers, UsesQueues, UsesBuckets, UsesLeases, UsesRefusals {
    let stores: Stores

    private var leaseReader: LeaseReader { LeaseReader(stores: stores) }
    private var hooks: LeaseHooks { LeaseHooks(stores: stores) }

    /// Grants a bucket under the order's lease id. Idempotent: the same id always gives the same outcome.
    func grant(_ order: GrantOrder) throws -> Outcome {
        if let earlier = try leases.find(order.lease) {
            return .granted(try leaseReader.record(earlier, asGranted: earlier.state != .live))
        }
        if try refusals.contains(order.lease) { return .nothingToGrant }

        guard mayGrant(order), var bucket = try findBucket(for: order) else { return try refuse(order) }
        let lease: Lease = try beginLease(of: &bucket, for: order)
        try hooks.leaseGranted(lease, of: bucket, for: order)
        return .granted(try leaseReader.record(lease, bucket: bucket))
    }

    /// Says whether the order is worth its log entries (I24). It never misses a bucket that ``grant(_:)`` would find.
    ///
    /// It can see work where the grant finds none, but that grant then changes what it has seen. So a client that keeps
    /// asking does not keep writing.
    func preview(_ order: GrantOrder) throws -> GrantPreview {
        guard mayGrant(order), let queue = queues.find(order.marking) else { return GrantPreview(.none) }
        if try hooks.hasWork(for: order, in: queue) { return GrantPreview(.usual) }
        let waived: [Int] = hooks.queuesWithWaivedCoolDowns(for: order)
        if !buckets.exclusions.coolDowns(of: order.client, in: waived).isEmpty { return GrantPreview(.givenBack) }
        let coolDowns: [Restriction] = CoolDownReader(stores: stores).coolDowns(of: order.client)
        return GrantPreview(
            .none, coolDownEnd: coolDowns.filter { $0.service == order.service }.map(\.until).min())
    }

    /// The conditions that do not depend on a bucket.
    private func mayGrant(_ order: GrantOrder) -> Bool {
        let isInTime: Bool = context.now <= order.notAfter
        let isServiceActive: Bool = context.service(order.service)?.state == .active
        return isInTime && isServiceActive
    }

    /// Finds a ready bucket, by the rules of ``BucketChoice``. The search can form and split buckets, so the one that it
    /// returns must be granted.
    private func findBucket(for order: GrantOrder) throws -> Bucket? {
        guard let queue = queues.find(order.marking) else { return nil }
        if let bucket = try hooks.chooseBucket(for: order, from: queue) { return bucket }

        // Only if there is no other work may the client get users that it gave back, since it may fail at them again.
        let waived: [Int] = hooks.queuesWithWaivedCoolDowns(for: order)
        let hadCoolDowns: Bool = try buckets.exclusions.endCoolDowns(of: order.client, in: waived)
        return hadCoolDowns ? try hooks.chooseBucket(for: order, from: queue) : nil
    }

    /// The refusal is stored, because the slot moves to another shard. A late copy of this order must not give the client
    /// a second bucket.
    private func refuse(_ order: GrantOrder) throws -> Outcome {
        try refusals.add(order.lease, .none, at: max(context.now, order.notAfter))
        try hooks.grantRefused(order)
        return .nothingToGrant
    }

    /// Marks the bucket as leased, and stores a lease of its waiting users.
    private func beginLease(of bucket: inout Bucket, for order: GrantOrder) throws -> Lease {
        let userCount: Int = try buckets.lease(&bucket)
        users.countGrant()
        context.note(.granted(order.lease, order.client, order.secret, users: userCount))

        let settings: ServiceSettings = context.settings(order.service)
        let seconds: Int = min(settings.leaseSeconds, settings.maxLeaseSeconds, order.seconds ?? .max)
        let lease = Lease(
            number: 0,  // The table assigns it.
            id: order.lease,
            first: bucket.first,
            count: bucket.count,
            client: order.client,
            secret: order.secret,
            home: order.home,
            slot: order.slot,
            granted: context.now,
            deadline: context.now.adding(seconds: seconds),
            state: .live,
            attempt: bucket.attempts + 1,
            userCount: userCount,
            reported: false,
            positions: userCount == bucket.count ? nil : bucket.waitingMask,
            isProven: order.isProven,
            isByID: order.isByID && context.version.includes(.accounts),
            seconds: order.seconds)
        return try leases.add(lease)
    }
}

extension GrantOrder {
    /// The service and lane in which the client asks for work.
    var marking: Marking { Marking(service: service, lane: lane) }
}
