/// Mixes users that wait for confirmation, known answers and new users into one bucket for a grant.
struct BucketMixer {
    private let store: TaskStore
    private let order: GrantOrder
    private let service: Service
    private let queue: Int
    private let size: Int

    /// `nil` if the service has nothing to mix.
    init?(_ order: GrantOrder, queue: Int, in store: TaskStore) {
        guard let service = store.context.service(order.service) else { return nil }
        let held = store.queues.find(Marking(service: order.service, lane: order.lane), role: .held)
        guard store.measuresClients(service) || held.flatMap({ store.ready[$0]?.entries.first }) != nil else {
            return nil
        }
        self.store = store
        self.order = order
        self.service = service
        self.queue = queue
        size = max(1, min(order.allowance, service.settings.bucketSize, store.largestBucket(of: service.name)))
    }

    private var held: HeldUsers { HeldUsers(store: store, service: service, lane: order.lane) }

    /// The bucket to grant; `nil` if the list has no work for this client.
    func bucket() throws -> Bucket? {
        let base = try chooseBase()
        if base?.isolatedSince != nil { return base }
        let known = try knownAnswers()
        let offers = try held.offers(for: order, limit: max(1, size - known.count)).filter { try !isBlocked($0.bucket) }
        guard base != nil || !offers.isEmpty else { return nil }
        // Moving a user costs a few rows. So on a busy shard, spot checks wait until they fill a lease.
        let isCheap = size <= Limits.smallLease || offers.reduce(0) { $0 + $1.count } >= size
        let isDue = !offers.isEmpty && isCheap || offers.contains(where: \.isDue)
        if let base, known.isEmpty, !isDue, base.waiting >= size || offers.isEmpty && !canTopUp(base) { return base }

        var builder = try BucketBuilder(.mixed, Marking(service: order.service, lane: order.lane), in: store)
        for answer in known { try builder.add(answer, for: order.client) }
        for offer in offers where builder.bucket.count < size { try builder.take(offer.count, from: offer.bucket) }
        if let base, builder.bucket.count < size { try fill(&builder, like: base) }
        return try builder.finish()
    }

    /// The bucket that would be granted without mixing. Its users that already have a result are held first: they were
    /// raised to urgent or reopened by a revert, or sampling was turned on since.
    private func chooseBase() throws -> Bucket? {
        for _ in 0..<Limits.formingAttempts {
            guard var base = try chooseUnblocked() else { return nil }
            guard base.observed else { return base }
            try held.collect(from: &base)
            try store.readyChanged(&base)
            if base.waiting > 0 { return base }
        }
        return nil
    }

    private func chooseUnblocked() throws -> Bucket? {
        var blocked: Set<TaskKey> = []
        while let bucket = try store.choose(order, from: queue, skipping: blocked) {
            store.offer(bucket)
            guard try isBlocked(bucket.first) else { return bucket }
            blocked.insert(bucket.first)
        }
        return nil
    }

    /// Whether a waiting user of the bucket is leased as a known answer now (I1). The bucket then waits for that lease,
    /// and for no later one: a user with a waiting task is not chosen as a known answer.
    private func isBlocked(_ first: TaskKey) throws -> Bool {
        guard store.context.configuration.stateVersion >= StateVersion.exclusiveKnownAnswers,
            store.known.count(in: service.name) > 0, let bucket = try store.buckets.bucket(at: first)
        else { return false }
        return try store.bucketUsers(bucket).entries.enumerated().contains { position, entry in
            guard bucket[position].isWaiting, let name = entry.user?.screenName,
                let shown = try store.known.find(name, in: service.name)?.last
            else { return false }
            return try store.status(of: shown).outcome.isKnown
        }
    }

    private func canTopUp(_ base: Bucket) -> Bool {
        base.isFresh && (store.ready[queue]?.entries ?? []).contains { $0.first != base.first && isFiller($0) }
    }

    private func isFiller(_ entry: ReadyBuckets.Entry) -> Bool {
        entry.isFresh && !store.exclusions.excludes(order.client, entry.first, entry.count, at: store.now)
    }

    /// Fills the bucket with new users. Users that were leased before pass on their attempts, so they are not mixed with
    /// other new ones.
    private func fill(_ builder: inout BucketBuilder, like base: Bucket) throws {
        builder.bucket.inheritAttempts(of: base)
        guard base.isFresh else { return try builder.take(size - builder.bucket.count, from: base.first) }
        var blocked: Set<TaskKey> = []
        for _ in 0..<Limits.formingAttempts where builder.bucket.count < size {
            guard let filler = try chooseFiller(skipping: &blocked) else { return }
            try builder.take(size - builder.bucket.count, from: filler)
        }
    }

    /// The rest of an earlier mix is used first, so that small buckets do not pile up.
    private func chooseFiller(skipping blocked: inout Set<TaskKey>) throws -> TaskKey? {
        while let entry = store.ready[queue]?.choose(
            allowance: size - 1, seed: store.context.choice, excluded: { blocked.contains($0.first) || !isFiller($0) })
        {
            guard try isBlocked(entry.first) else { return entry.first }
            blocked.insert(entry.first)
        }
        return nil
    }

    /// Known answers that the client has not seen, and that nobody holds now.
    private func knownAnswers() throws -> [KnownAnswers.Row] {
        guard store.known.count(in: service.name) > 0 else { return [] }
        let isTrusted = store.trust.trusted(for: service.name).contains(order.client)
        let share = isTrusted ? min(service.settings.spotCheckShare, Limits.knownShare) : Limits.knownShare
        let whole = ServiceSettings.wholeShare
        let wanted = (size * share + store.context.draw(1, below: whole)) / whole
        guard wanted > 0 else { return [] }
        var chosen: [KnownAnswers.Row] = []
        for row in try store.known.sample(in: service.name, limit: wanted + Limits.knownSkipped)
        where chosen.count < wanted {
            if try isAvailable(row) { chosen.append(row) }
        }
        return chosen
    }

    private func isAvailable(_ row: KnownAnswers.Row) throws -> Bool {
        guard try !store.known.wasShown(row.uid, to: order.client) else { return false }
        if let last = row.last, try store.status(of: last).outcome.isWaiting { return false }
        // A user that is on the list anyway is first checked like any other.
        guard let user = try store.users.find(row.answer.user.screenName),
            let task = try store.latest(of: user, service: service.name)
        else { return true }
        return try !store.status(of: task).outcome.isWaiting
            && !store.history(of: user, service: service.name).contains { $0.clients.contains(order.client) }
    }

}

/// Builds a held or mixed bucket from tasks of other buckets. The tasks stay `bucketed` and keep their observations.
struct BucketBuilder {
    private let store: TaskStore
    private var users: [BucketUsers.Entry] = []
    var bucket: Bucket

    init(_ role: TaskQueue.Role, _ marking: Marking, in store: TaskStore) throws {
        self.store = store
        let queue = try store.queues.queue(marking, role: role)
        bucket = Bucket(
            first: TaskKey(queue: queue, number: store.queues[queue].next), state: .ready, redundancy: 1,
            hasEarlier: true, uid: 0, epoch: store.now, formed: store.now, outcomes: [])
    }

    /// Moves waiting positions here. The caller saves `source`.
    mutating func move(_ positions: [Int], from source: inout Bucket) throws {
        for position in positions {
            let key = source.first.advanced(by: position)
            let uid = source.uid > 0 ? source.uid + Int64(position) : try store.tasks.task(key)?.uid
            guard let uid, let user = try store.users.find(uid: uid) else { continue }
            try store.users.setLast(uid, try append(uid, user.reference, source[position], previous: user.last))
            source[position] = .moved
        }
        bucket.redundancy = max(bucket.redundancy, source.redundancy)
        bucket.observed = bucket.observed || source.observed
        guard let first = positions.first, let last = positions.last else { return }
        let range = source.first.advanced(by: first)
        for (client, until) in store.exclusions.excluded(from: range, last - first + 1, at: store.now) {
            try store.exclusions.add(client, bucket.end.advanced(by: -positions.count), positions.count, until: until)
        }
    }

    /// Moves the first `count` waiting users of a ready bucket here.
    mutating func take(_ count: Int, from first: TaskKey) throws {
        guard var source = try store.buckets.bucket(at: first) else { return }
        try move(Array(source.outcomes.indices.filter { source[$0].isWaiting }.prefix(count)), from: &source)
        try store.readyChanged(&source)
    }

    mutating func add(_ known: KnownAnswers.Row, for client: ClientID) throws {
        let key = try append(known.uid, known.answer.user, .known, previous: nil)
        try store.known.show(known.uid, to: client, as: key)
    }

    /// Stores the bucket as a ready one.
    func finish() throws -> Bucket {
        store.queues[bucket.queue].formed = bucket.end.number
        store.queues[bucket.queue].waiting = 0
        try store.buckets.add(bucket)
        store.offer(bucket)
        if store.queues[bucket.queue].role == .mixed { store.cache.keep(bucket.first, BucketUsers(users)) }
        return bucket
    }

    private mutating func append(
        _ uid: Int64, _ user: UserReference?, _ outcome: PositionOutcome, previous: TaskKey?
    ) throws -> TaskKey {
        users.append(BucketUsers.Entry(uid: uid, user: user))
        bucket.outcomes.append(outcome.byte)
        return try store.append(uid: uid, to: bucket.queue, previous: previous)
    }
}
