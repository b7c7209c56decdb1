import Coding
import HashRing
import ShardMessages
import Values

/// Leases a bucket to a client.
struct Granting: UsesUsers, UsesQueues, UsesBuckets, UsesLeases, UsesRefusals, UsesDatasets, UsesGraph, UsesTrust {
    let stores: Stores

    private var leaseReader: LeaseReader { LeaseReader(stores: stores) }
    private var choice: BucketChoice { BucketChoice(stores: stores) }
    private var held: HeldUsers { HeldUsers(stores: stores) }
    private var acceptance: Acceptance { Acceptance(stores: stores) }
    private var needs: DatasetNeeds { DatasetNeeds(stores: stores) }

    /// Grants a bucket under the order's lease id. Idempotent: the same id always gives the same outcome.
    func grant(_ order: GrantOrder) throws -> Outcome {
        if let lease = try leases.find(order.lease) {
            return .granted(try leaseReader.record(lease, asGranted: lease.state != .live))
        }
        if try refusals.contains(order.lease) { return .nothingToGrant }
        guard context.now <= order.notAfter, context.service(order.service)?.state == .active,
            let queue = queues.find(Marking(service: order.service, lane: order.lane)),
            var bucket = try suitableBucket(for: order, from: queue) ?? bucketGivenBack(by: order, from: queue)
        else {
            try refusals.add(order.lease, .none, at: max(context.now, order.notAfter))
            try acceptance.endLoneWait(for: order)
            return .nothingToGrant
        }
        let waiting: Int = try buckets.lease(&bucket)
        users.countGrant()
        context.note(.granted(order.lease, order.client, order.secret, users: waiting))
        let settings = context.settings(order.service)
        let positions = bucket.outcomes.map { PositionOutcome(byte: $0).isWaiting ? UInt8(1) : 0 }
        let lease = try leases.add(
            Lease(
                number: 0, id: order.lease, first: bucket.first, count: bucket.count, client: order.client,
                secret: order.secret, home: order.home, slot: order.slot, granted: context.now,
                deadline: context.now.adding(
                    seconds: min(settings.leaseSeconds, settings.maxLeaseSeconds, order.seconds ?? .max)),
                state: .live,
                attempt: bucket.attempts + 1, userCount: waiting, reported: false,
                positions: waiting == bucket.count ? nil : positions, isProven: order.isProven,
                isByID: order.isByID && context.version.includes(.accounts), seconds: order.seconds))
        if settings.trust == .sampled {
            try trust.confirmations.setNetwork(order.network, of: lease, in: order.service)
        }
        try fixListLimits(of: lease, bucket, in: order.service)
        return .granted(try leaseReader.record(lease, bucket: bucket))
    }

    private func fixListLimits(of lease: Lease, _ bucket: Bucket, in name: ServiceName) throws {
        guard context.version.includes(.jobs), datasets.isInUse, let service = context.service(name),
            service.schema == .users
        else {
            return
        }
        let uids: [Int64] = try buckets.bucketUsers(bucket).entries.enumerated().filter { lease.holds($0.offset) }
            .map(\.element.uid)
        let limits: [Int?] = try uids.map {
            try users.find(uid: $0).flatMap { try needs.maxConnections(for: $0, in: service) }
        }
        guard limits.contains(where: { $0 != nil }) else { return }
        for (uid, limit) in zip(uids, limits) {
            try graph.limits.set(limit ?? service.settings.maxConnections, for: uid, under: lease)
        }
    }

    /// No cool-down keeps work from a vouched client. What it has given back comes last, since it may fail at it again.
    ///
    /// The volunteer of release 0.1.0, which asks by id and names no seconds, would pay for such a user again and again.
    private func bucketGivenBack(by order: GrantOrder, from queue: Int) throws -> Bucket? {
        let isPaid: Bool = context.service(order.service)?.platform.definition.terms.centsPerUser ?? 0 > 0
        guard context.version.includes(.shortLeases), trust.statuses.isVouched(order.client),
            !(isPaid && order.isByID && order.seconds == nil),
            try buckets.exclusions.endCoolDowns(of: order.client, in: queue)
        else { return nil }
        return try suitableBucket(for: order, from: queue)
    }

    /// Only a client that asks by id gets renamed users, and those without a name. For another one they are set aside.
    private func suitableBucket(for order: GrantOrder, from queue: Int) throws -> Bucket? {
        guard !order.isByID, try buckets.mayNeedIDs() else { return try bucket(for: order, from: queue) }
        for _ in 0..<Limits.formingAttempts {
            guard var bucket = try bucket(for: order, from: queue) else { return nil }
            let nameless: [Int] = try buckets.positionsThatNeedIDs(in: bucket).filter { bucket[$0].isWaiting }
            if nameless.isEmpty { return bucket }
            bucket.needsID = nameless.count == bucket.waiting
            if !bucket.needsID {
                var builder = try BucketBuilder(.mixed, Marking(service: order.service, lane: order.lane), in: buckets)
                builder.bucket.inheritAttempts(of: bucket)
                builder.bucket.needsID = true
                try builder.move(nameless, from: &bucket)
                _ = try builder.finish()
            }
            try buckets.readyChanged(&bucket)
            if !bucket.needsID { return bucket }
        }
        return nil
    }

    private func bucket(for order: GrantOrder, from queue: Int) throws -> Bucket? {
        guard let service = context.service(order.service), trust.measuresClients(service) || held.hasUsers(for: order)
        else { return try choice.choose(order, from: queue) }
        return try BucketMixer(order: order, service: service, queue: queue, stores: stores).bucket()
    }
}
