import ShardMessages
import TrustRules
import Values

/// Mixes users that wait for confirmation, known answers and new users into one bucket for a grant.
struct BucketMixer: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesObservations, UsesTrust {
    let order: GrantOrder
    let service: Service
    let queue: Int

    let stores: Stores

    private var choice: BucketChoice { BucketChoice(stores: stores) }
    private var held: HeldUsers { HeldUsers(stores: stores) }
    private var isVouched: Bool { trust.statuses.isVouched(order.client) }

    private var size: Int {
        max(1, min(order.allowance, service.settings.bucketSize, context.largestBucket(of: service.name)))
    }

    /// The bucket to grant; `nil` if the list has no work for this client.
    func bucket() throws -> Bucket? {
        if order.onlyConfirms, !isVouched { return nil }
        let base = try order.onlyConfirms ? nil : chooseBase()
        if base?.isolatedSince != nil { return base }
        let portion: Int? = base.flatMap { self.portion(of: $0) }
        let newUsers: Int = base == nil ? 0 : portion ?? size
        let known = try isVouched ? [] : knownAnswers(among: plannedSize(withNew: newUsers))
        let cover: Int = isVouched ? 0 : min(portion ?? 0, size / 2)
        let offers = try held.offers(for: order, in: service, limit: max(1, size - known.count - cover)).filter {
            try !isBlocked($0.bucket)
        }
        guard base != nil || !offers.isEmpty else { return nil }
        // Moving a user costs a few rows. So on a busy shard, spot checks wait until they fill a lease.
        let isCheap = size <= Limits.smallLease || offers.reduce(0) { $0 + $1.count } >= size
        let isDue = !offers.isEmpty && isCheap || offers.contains(where: \.isDue)
        let mustMix: Bool = portion != nil || !known.isEmpty || isDue
        if let base, !mustMix {
            if base.waiting >= size { return base }
            if offers.isEmpty, !canTopUp(base) { return base }
        }

        var builder = try BucketBuilder(.mixed, order.marking, in: buckets)
        for row in known {
            let task: TaskKey = try builder.append(row.uid, row.answer.user, .known, previous: nil)
            try trust.known.show(row.uid, to: order.client, as: task)
        }
        let isSampled: Bool = held.samplesNewcomers(in: service.name)
        let crew: Crew = trust.statuses.crew(of: service.name)
        for offer in offers where builder.bucket.count < size {
            if isSampled {
                try builder.sample(offer.count, from: offer.bucket)
                try held.noteTaken(from: offer.bucket, in: service, crew)
            } else {
                try builder.take(offer.count, from: offer.bucket)
            }
        }
        // A vouched client's spot checks are not mixed with new users: it need not be kept from recognising them, and
        // its look-ups are scarce.
        if let base, builder.bucket.count < size, !isVouched || offers.isEmpty {
            try fill(&builder, like: base, upTo: min(size, builder.bucket.count + (portion ?? size)))
        }
        return try builder.finish()
    }

    /// Whether ``bucket()`` has anything to choose from. It changes nothing.
    func hasWork() throws -> Bool {
        guard order.onlyConfirms else {
            return try choice.hasBucket(for: order, in: queue) { try !isBlocked($0) } || hasOffers()
        }
        return try isVouched && (mustAnnounceItself || hasOffers())
    }

    private func hasOffers() throws -> Bool {
        try held.offers(for: order, in: service, limit: size).contains { try !isBlocked($0.bucket) }
    }

    /// A client that only confirms must count as present before the first result, or newcomers would confirm each other.
    /// Its reservation does that, although the grant is refused. A node says by itself where it is present.
    private var mustAnnounceItself: Bool {
        service.settings.trust == .sampled && !trust.statuses.isPresent(order.client, in: service.name)
            && trust.statuses.role(of: order.client).node == nil
    }

    /// Whether lease sizes are varied, so that a client cannot recognise a spot check by its small lease. This is not
    /// done if the service has few users.
    private var variesSizes: Bool {
        service.settings.trust == .sampled && size > Limits.smallLease
            && queues.counts[service.name]?.marked ?? 0 > 2 * Limits.smallLease
            && trust.statuses.crewSize(in: [service.name]) > 1
    }

    /// A limit on the new users in a lease; `nil` for a full lease. A shard's last users are leased about half at a
    /// time, down to ``Pacing/smallestLease``, so that some remain to mix with their spot checks. A vouched client gets few, so that it soon returns for
    /// spot checks.
    private func portion(of base: Bucket) -> Int? {
        guard base.isFresh, variesSizes else { return nil }
        let smallest: Int = Pacing(of: service.name, stores: stores)?.smallestLease ?? 1
        guard !isVouched else {
            let crew: Crew = trust.statuses.crew(of: service.name)
            let roots: Int = crew.vouched.count - crew.away.count
            return trust.statuses.workers(in: [service.name]) > roots ? max(smallest, Limits.vouchedSample) : nil
        }
        var left: Int = queues[queue].waiting
        for entry in buckets.ready[queue]?.entries ?? [] where entry.isFresh {
            left += entry.waiting
            guard left < 2 * size else { return nil }
        }
        let half: Int = max(smallest, left / 4 + context.draw(2, below: left / 2 + 1))
        return smallest > 1 && left - half < smallest ? left : half
    }

    /// The approximate size that the lease will have. The number of known answers is a share of this size.
    private func plannedSize(withNew count: Int) throws -> Int {
        guard count < size, trust.known.count(in: service.name) > 0, variesSizes else { return size }
        return min(size, try held.offers(for: order, in: service, limit: size).reduce(count) { $0 + $1.count })
    }

    /// The bucket that would be granted without mixing. Its users that already have a result are held first: they were
    /// raised to urgent or reopened by a revert, or sampling was turned on since.
    private func chooseBase() throws -> Bucket? {
        for _ in 0..<Limits.formingAttempts {
            guard var base = try chooseUnblocked() else { return nil }
            guard base.observed else { return base }
            try held.collect(from: &base, for: service, lane: order.lane)
            try buckets.readyChanged(&base)
            if base.waiting > 0 { return base }
        }
        return nil
    }

    private func chooseUnblocked() throws -> Bucket? {
        var blocked: Set<TaskKey> = []
        while let bucket = try choice.choose(order, from: queue, skipping: blocked) {
            buckets.offer(bucket)
            guard try isBlocked(bucket.first) else { return bucket }
            blocked.insert(bucket.first)
        }
        return nil
    }

    /// Whether a waiting user of the bucket is leased as a known answer now. The bucket then waits for that lease,
    /// and for no later one: a user with a waiting task is not chosen as a known answer.
    private func isBlocked(_ first: TaskKey) throws -> Bool {
        guard context.version.includes(.exclusiveKnownAnswers),
            trust.known.count(in: service.name) > 0, let bucket = try buckets.table.bucket(at: first)
        else { return false }
        return try buckets.bucketUsers(bucket).entries.enumerated().contains { position, entry in
            guard bucket[position].isWaiting, let name = entry.user?.screenName,
                let shown = try trust.known.find(name, in: service.name)?.last
            else { return false }
            return try tasks.status(of: shown).outcome.isKnown
        }
    }

    private func canTopUp(_ base: Bucket) -> Bool {
        base.isFresh && (buckets.ready[queue]?.entries ?? []).contains { $0.first != base.first && isFiller($0) }
    }

    private func isFiller(_ entry: ReadyBuckets.Entry) -> Bool {
        entry.isFresh && !buckets.isBarred(order, from: entry)
    }

    /// Fills the bucket with new users. Users that were leased before pass their count of attempts on to the bucket, so
    /// they are not mixed with users from other buckets.
    private func fill(_ builder: inout BucketBuilder, like base: Bucket, upTo size: Int) throws {
        builder.bucket.inheritAttempts(of: base)
        guard base.isFresh else { return try builder.take(size - builder.bucket.count, from: base.first) }
        var blocked: Set<TaskKey> = []
        for _ in 0..<Limits.formingAttempts where builder.bucket.count < size {
            guard let filler = try chooseFiller(skipping: &blocked) else { return }
            try builder.take(size - builder.bucket.count, from: filler)
        }
    }

    /// Chooses a bucket to take new users from. What is left from an earlier mix comes first, so that small buckets do
    /// not pile up.
    private func chooseFiller(skipping blocked: inout Set<TaskKey>) throws -> TaskKey? {
        while let entry = buckets.ready[queue]?.choose(
            allowance: size - 1, seed: context.choice, excluded: { blocked.contains($0.first) || !isFiller($0) })
        {
            guard try isBlocked(entry.first) else { return entry.first }
            blocked.insert(entry.first)
        }
        return nil
    }

    /// Known answers that the client has not seen, and that nobody holds now.
    private func knownAnswers(among size: Int) throws -> [KnownAnswers.Row] {
        guard trust.known.count(in: service.name) > 0 else { return [] }
        let isTrusted = trust.statuses.crew(of: service.name).trusted.contains(order.client)
        let share = isTrusted ? min(service.settings.spotCheckShare, Limits.knownShare) : Limits.knownShare
        let whole = ServiceSettings.wholeShare
        let wanted = (size * share + context.draw(1, below: whole)) / whole
        guard wanted > 0 else { return [] }
        var chosen: [KnownAnswers.Row] = []
        for row in try trust.known.sample(in: service.name, limit: wanted + Limits.knownSkipped)
        where chosen.count < wanted {
            if try isAvailable(row) { chosen.append(row) }
        }
        return chosen
    }

    private func isAvailable(_ row: KnownAnswers.Row) throws -> Bool {
        guard order.isByID || !row.answer.user.screenName.isID, try !trust.known.wasShown(row.uid, to: order.client)
        else { return false }
        if let last = row.last, try tasks.status(of: last).outcome.isWaiting { return false }
        // A known answer that is also an ordinary user must first get its ordinary check, and from another client.
        guard let user = try users.find(row.answer.user.screenName),
            let task = try tasks.latest(of: user, service: service.name)
        else { return true }
        return try !tasks.status(of: task).outcome.isWaiting
            && !observations.history(of: user, service: service.name).contains { $0.clients.contains(order.client) }
    }
}
