import ShardMessages
import Values

/// Builds a held or mixed bucket from tasks of other buckets. The tasks stay `bucketed` and keep their observations.
struct BucketBuilder {
    private let store: BucketStore
    private var users: [BucketUsers.Entry] = []
    var bucket: Bucket

    init(_ role: TaskQueue.Role, _ marking: Marking, in store: BucketStore) throws {
        self.store = store
        let queue = try store.tasks.queues.queue(marking, role: role)
        bucket = Bucket(
            first: TaskKey(queue: queue, number: store.tasks.queues[queue].next), state: .ready, redundancy: 1,
            hasEarlier: true, uid: 0, epoch: store.context.now, formed: store.context.now, outcomes: [])
    }

    /// Moves waiting positions here. The caller saves `source`.
    mutating func move(_ positions: [Int], from source: inout Bucket) throws {
        for position in positions {
            let key = source.first.advanced(by: position)
            let uid = source.uid > 0 ? source.uid + Int64(position) : try store.tasks.table.task(key)?.uid
            guard let uid, let user = try store.users.find(uid: uid) else { continue }
            try store.users.setLast(append(uid, user.reference, source[position], previous: user.last), of: user)
            source[position] = .moved
        }
        bucket.redundancy = max(bucket.redundancy, source.redundancy)
        bucket.observed = bucket.observed || source.observed
        guard let first = positions.first, let last = positions.last else { return }
        let range = source.first.advanced(by: first)
        for (client, until) in store.exclusions.excluded(from: range, last - first + 1, at: store.context.now) {
            try store.exclusions.add(client, bucket.end.advanced(by: -positions.count), positions.count, until: until)
        }
    }

    /// Moves the first `count` waiting users of a ready bucket here.
    mutating func take(_ count: Int, from first: TaskKey) throws {
        guard var source = try store.table.bucket(at: first) else { return }
        try move(Array(source.outcomes.indices.filter { source[$0].isWaiting }.prefix(count)), from: &source)
        try store.readyChanged(&source)
    }

    /// The same with users that are drawn at random, so that no client knows which of its results are compared.
    mutating func sample(_ count: Int, from first: TaskKey) throws {
        guard var source = try store.table.bucket(at: first) else { return }
        var waiting: [Int] = source.outcomes.indices.filter { source[$0].isWaiting }
        for index in waiting.indices.prefix(count) {
            waiting.swapAt(index, index + store.context.draw(first.number + index, below: waiting.count - index))
        }
        try move(waiting.prefix(count).sorted(), from: &source)
        try store.readyChanged(&source)
    }

    /// Stores the bucket as a ready one.
    func finish() throws -> Bucket {
        store.tasks.queues[bucket.queue].formed = bucket.end.number
        store.tasks.queues[bucket.queue].waiting = 0
        try store.table.add(bucket)
        store.offer(bucket)
        if store.tasks.queues[bucket.queue].role == .mixed, !bucket.needsID {
            store.keepNames(BucketUsers(users), in: bucket.first)
        }
        return bucket
    }

    /// Adds a position, and returns the key of its task.
    mutating func append(
        _ uid: Int64, _ user: UserReference?, _ outcome: PositionOutcome, previous: TaskKey?
    ) throws -> TaskKey {
        users.append(BucketUsers.Entry(uid: uid, user: user))
        bucket.outcomes.append(outcome.byte)
        if user?.screenName.isID == true { bucket.needsID = true }
        return try store.tasks.append(uid: uid, to: bucket.queue, previous: previous, origin: nil)
    }
}
