import ShardMessages
import Values

/// Chooses the bucket for a grant. It forms or splits one if no ready bucket fits.
struct BucketChoice: UsesQueues, UsesBuckets, UsesObservations {
    let stores: Stores

    private var forming: BucketForming { BucketForming(stores: stores) }

    /// Picks a random bucket from the oldest epoch that has one for this client, or else forms a new bucket. Users that
    /// were set apart come first for proven clients and last for others. The `skipped` buckets are left out.
    func choose(_ order: GrantOrder, from queue: Int, skipping skipped: Set<TaskKey> = []) throws -> Bucket? {
        if order.isProven, let bucket = try chooseApart(order, from: queue, skipped) { return bucket }
        let allowance = max(1, order.allowance)
        if let bucket = try chooseReady(order, from: queue, allowance, skipped) { return bucket }
        if let bucket = try chooseFormed(order, from: queue, allowance) { return bucket }
        return order.isProven ? nil : try chooseApart(order, from: queue, skipped)
    }

    /// Whether a bucket that `isFree` accepts is ready for this client, or one could be formed. It changes nothing.
    func hasBucket(for order: GrantOrder, in queue: Int, where isFree: (TaskKey) throws -> Bool) throws -> Bool {
        func isAllowed(_ entry: ReadyBuckets.Entry) throws -> Bool {
            try !buckets.isBarred(order, from: entry) && isFree(entry.first)
        }
        if queues[queue].waiting > 0 { return true }
        if try buckets.ready[queue]?.entries.contains(where: isAllowed) == true { return true }
        let leaseSeconds: Int = context.settings(order.service).leaseSeconds
        return try (buckets.isolated[queue]?.entries ?? []).contains {
            try (order.isProven || !isReserved($0, leaseSeconds: leaseSeconds)) && isAllowed($0)
        }
    }

    private func chooseFormed(_ order: GrantOrder, from queue: Int, _ allowance: Int) throws -> Bucket? {
        let size = min(context.settings(order.service).bucketSize, allowance)
        for _ in 0..<Limits.formingAttempts {
            guard let bucket = try forming.form(queue, size: size, for: order.client) else { return nil }
            if !buckets.exclusions.excludes(order.client, bucket.first, bucket.count, at: context.now) { return bucket }
        }
        return nil
    }

    private func chooseReady(_ order: GrantOrder, from queue: Int, _ allowance: Int, _ skipped: Set<TaskKey>) throws
        -> Bucket?
    {
        let entry: ReadyBuckets.Entry?
        let takesAnyBucket: Bool = try !oldLogPrefersFittingBuckets && skipped.isEmpty && !buckets.mayBar(order)
        if takesAnyBucket {
            entry = buckets.ready[queue]?.choose(seed: context.choice)
        } else {
            entry = buckets.ready[queue]?.choose(
                allowance: oldLogPrefersFittingBuckets ? allowance : .max, seed: context.choice,
                excluded: { skipped.contains($0.first) || buckets.isBarred(order, from: $0) })
        }
        guard let entry, let bucket = try buckets.table.bucket(at: entry.first) else { return nil }
        return entry.waiting <= allowance ? bucket : try split(bucket, keeping: allowance)
    }

    /// Picks a single user that was set apart.
    private func chooseApart(_ order: GrantOrder, from queue: Int, _ skipped: Set<TaskKey>) throws -> Bucket? {
        let leaseSeconds = context.settings(order.service).leaseSeconds
        func isExcluded(_ entry: ReadyBuckets.Entry) -> Bool {
            if !order.isProven, isReserved(entry, leaseSeconds: leaseSeconds) { return true }
            return skipped.contains(entry.first) || buckets.isBarred(order, from: entry)
        }
        let entry = buckets.isolated[queue]?.choose(allowance: 1, seed: context.choice, excluded: isExcluded)
        guard let entry, let bucket = try buckets.table.bucket(at: entry.first) else { return nil }
        return entry.waiting <= 1 ? bucket : try split(bucket, keeping: 1)
    }

    /// Whether users that were set apart are still reserved for proven clients. The reservation lasts one lease
    /// duration and doubles each time an unproven client fails to report. So unproven clients cannot hold a user until
    /// it fails.
    private func isReserved(_ entry: ReadyBuckets.Entry, leaseSeconds: Int) -> Bool {
        guard let since = entry.isolatedSince else { return false }
        return context.now < since.adding(seconds: leaseSeconds << min(entry.unproven, 16))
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
        try buckets.saveSplit(front, rest)
        if bucket.observed || bucket.waiting < bucket.count { try observations.table.split(bucket.first, at: cut) }
        if bucket.observed {
            for (client, until) in buckets.exclusions.excluded(from: rest.first, rest.count, at: context.now)
            where until == Exclusions.forEver {
                try buckets.exclusions.add(client, rest.first, rest.count, until: until)
            }
        }
        return front
    }

    // MARK: Old logs

    /// Buckets that fit the client's allowance were preferred. That let a client choose its bucket: with a small usage
    /// window, it got the bucket that an accomplice had made small.
    private var oldLogPrefersFittingBuckets: Bool { !context.version.includes(.relationsAndTrust) }
}
