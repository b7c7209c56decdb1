import ShardMessages
import Values

/// The buckets of a shard, with an index of those that can be granted and a cache of their users.
///
/// Both can be rebuilt from the tables, and always lead to the same decisions as they do.
final class BucketStore {
    let exclusions: Exclusions
    /// The grantable buckets of each queue.
    private(set) var ready: [Int: ReadyBuckets] = [:]
    /// The buckets of each queue that were set apart. Their users are granted one by one.
    private(set) var isolated: [Int: ReadyBuckets] = [:]
    /// The buckets outside the held queues that the present log entry has offered, and that may have users with a result.
    private var withResults: Set<TaskKey> = []
    private let cache: BucketCache

    let table: BucketsTable
    let context: ShardContext
    let users: UsersTable
    let tasks: TaskStore
    private let hooks: TaskHooks

    init(
        table: BucketsTable, cache: BucketCache, context: ShardContext, users: UsersTable, tasks: TaskStore,
        hooks: TaskHooks
    ) throws {
        self.table = table
        self.cache = cache
        self.context = context
        self.users = users
        self.tasks = tasks
        self.hooks = hooks
        exclusions = try Exclusions(context.sql)
        for bucket in try table.ready() { offer(bucket) }
        withResults = []
    }

    // MARK: Buckets that can be granted

    /// Adds a bucket to the index of grantable buckets, or updates its entry.
    func offer(_ bucket: Bucket) {
        if bucket.observed, tasks.queues[bucket.queue].role != .held { withResults.insert(bucket.first) }
        if bucket.isolatedSince == nil {
            ready[tasks.queues.index(of: bucket.queue), default: ReadyBuckets()].put(bucket)
        } else {
            isolated[tasks.queues.index(of: bucket.queue), default: ReadyBuckets()].put(bucket)
        }
    }

    /// Removes a bucket from the index of grantable buckets.
    func withdraw(_ bucket: Bucket) {
        withResults.remove(bucket.first)
        let queue = tasks.queues.index(of: bucket.queue)
        if bucket.isolatedSince == nil { ready[queue]?.remove(bucket) } else { isolated[queue]?.remove(bucket) }
    }

    /// Passes on each grantable bucket that this log entry has changed, and that may have users with a result.
    func takeBucketsWithResults(_ take: (TaskKey) throws -> Void) rethrows {
        guard !withResults.isEmpty else { return }
        for first in withResults.sorted() { try take(first) }
        withResults = []
    }

    /// Stores a bucket that was formed of pending tasks.
    func add(formed bucket: Bucket) throws {
        let waiting: Int = bucket.waiting
        tasks.queues[bucket.queue].formed = bucket.end.number
        tasks.queues[bucket.queue].waiting -= waiting
        tasks.queues.move(waiting, from: .pending, to: .bucketed, in: tasks.service(of: bucket.first))
        try table.add(bucket)
        offer(bucket)
    }

    /// Stores the two halves of a ready bucket. The front is about to be granted.
    func saveSplit(_ front: Bucket, _ rest: Bucket) throws {
        cache.forget(front.first)
        try table.saveShortened(front)
        try table.add(rest)
        offer(rest)
    }

    /// Marks a ready bucket as leased. Returns the number of its waiting positions, known answers included.
    func lease(_ bucket: inout Bucket) throws -> Int {
        withdraw(bucket)
        bucket.state = .leased
        try table.save(bucket)
        let waiting: Int = bucket.waiting
        let known: Int = bucket.outcomes.count { PositionOutcome(byte: $0) == .known }
        tasks.queues.move(waiting - known, from: .bucketed, to: .leased, in: tasks.service(of: bucket.first))
        return waiting
    }

    /// Saves a bucket whose positions have changed. A ready one is closed when none of them waits.
    func save(_ bucket: inout Bucket) throws {
        if bucket.state == .ready { try readyChanged(&bucket) } else { try table.save(bucket) }
    }

    /// The same for a bucket that is known to be ready.
    func readyChanged(_ bucket: inout Bucket) throws {
        if bucket.waiting == 0 {
            withdraw(bucket)
            try close(&bucket)
            try hooks.bucketEmptied(bucket.first)
        } else {
            offer(bucket)
        }
        try table.save(bucket)
    }

    /// Closes a bucket that is not offered. The caller saves it.
    func close(_ bucket: inout Bucket) throws {
        bucket.state = .closed
        try exclusions.bucketClosed(bucket)
        cache.forget(bucket.first)
    }

    /// The services and lanes that have work to grant, sorted.
    var readiness: [ShardSummary.Readiness] {
        var all: [ShardSummary.Readiness] = []
        for queue in tasks.queues.all where queue.role == .main {
            let held = tasks.queues.find(queue.marking, role: .held).flatMap { ready[$0]?.count } ?? 0
            let buckets =
                (ready[queue.id]?.count ?? 0) + (isolated[queue.id]?.count ?? 0) + (queue.waiting > 0 ? 1 : 0) + held
            guard buckets > 0, context.service(queue.service)?.state == .active else { continue }
            all.append(ShardSummary.Readiness(service: queue.service, lane: queue.lane, buckets: buckets))
        }
        return all.sorted { ($0.service, $0.lane) < ($1.service, $1.lane) }
    }

    // MARK: The users of a bucket

    /// The users of a bucket by position, from the cache if possible.
    func bucketUsers(_ bucket: Bucket) throws -> BucketUsers {
        if let known = cache.find(bucket.first), known.entries.count == bucket.count { return known }
        let users = try readUsers(from: bucket.first, count: bucket.count, neighboursFrom: bucket.uid)
        cache.keep(bucket.first, users)
        return users
    }

    func readUsers(from first: TaskKey, count: Int, neighboursFrom uid: Int64) throws -> BucketUsers {
        let entries: [BucketUsers.Entry] =
            try uid > 0
            ? users.references(uid...uid + Int64(count) - 1)
            : tasks.table.tasks(from: first, count: count).map { task in
                let user =
                    try task.uid < 0
                    ? hooks.userOutsideTable(task.uid) : users.find(uid: task.uid)?.reference
                return BucketUsers.Entry(uid: task.uid, user: user)
            }
        return try users.hasNameless() ? BucketUsers(showing: entries) : BucketUsers(entries)
    }

    /// The name that a user without one has given up.
    func formerName(of entry: BucketUsers.Entry) throws -> ScreenName? {
        try entry.user?.screenName.isID == true ? users.find(uid: entry.uid)?.past.formerName : nil
    }

    /// The positions of the users that have given up their names, by those names.
    func formerNames(among users: BucketUsers) throws -> [ScreenName: Int] {
        if let known = users.formerNames { return known }
        var found: [ScreenName: Int] = [:]
        for (position, entry) in users.entries.enumerated() {
            if let name = try formerName(of: entry) { found[name] = position }
        }
        users.formerNames = found
        return found
    }

    /// Whether any user may be one that cannot be looked up by its key.
    func mayNeedIDs() throws -> Bool { try hooks.mayHaveRenamedUsers || users.hasNameless() }

    /// The positions of the users that have no name, or another one than their key.
    func positionsThatNeedIDs(in bucket: Bucket) throws -> [Int] {
        guard try mayNeedIDs() else { return [] }
        let entries: [BucketUsers.Entry] = try bucketUsers(bucket).entries
        return try entries.indices.filter {
            try entries[$0].user?.screenName.isID == true
                || hooks.mayHaveRenamedUsers && users.find(uid: entries[$0].uid)?.marks.contains(.renamed) == true
        }
    }

    /// Whether the client must not get the bucket.
    func isBarred(_ order: GrantOrder, from entry: ReadyBuckets.Entry) -> Bool {
        if entry.needsID, !order.isByID { return true }
        return exclusions.excludes(order.client, entry.first, entry.count, at: context.now)
    }

    /// A quick test before ``isBarred(_:from:)``: `false` means that no bucket is barred for this order. Add a new
    /// condition to both functions.
    func mayBar(_ order: GrantOrder) throws -> Bool {
        if exclusions.byClient[order.client] != nil { return true }
        return try !order.isByID && mayNeedIDs()
    }

    /// Caches the users of a bucket that is about to be granted.
    func keepNames(_ users: BucketUsers, in bucket: TaskKey) { cache.keep(bucket, users) }

    // MARK: Failing

    /// Fails all waiting positions, or those in `positions`. They stay failed until they are rechecked.
    func fail(_ bucket: inout Bucket, _ failure: TaskFailure, positions: Range<Int>? = nil) {
        var waiting = 0
        for position in positions ?? bucket.outcomes.indices where bucket[position].isWaiting {
            bucket[position] = .failed(bucket[position].isMismatched ? .accountMismatch : failure)
            hooks.taskFailed(bucket.first.advanced(by: position))
            waiting += 1
        }
        tasks.queues.move(waiting, from: .bucketed, to: .failed, in: tasks.service(of: bucket.first))
    }

    /// When the next bucket that was set apart or held reaches `maxWaitSeconds`. O(buckets set apart).
    var nextGivingUp: Timestamp? {
        tasks.queues.all.compactMap { queue in
            guard let service = context.service(queue.service), service.state == .active else { return nil }
            let since =
                queue.role == .held
                ? ready[queue.id]?.entries.first.map { Timestamp(milliseconds: $0.epoch) }
                : isolated[queue.id]?.firstIsolated
            return since.map { context.endOfWait(for: service.name, since: $0) }
        }.min()
    }

    /// Fails a bounded number of users that were set apart or held and got no verdict within `maxWaitSeconds`. Skips
    /// services that are not active.
    func giveUpApart() throws {
        for queue in tasks.queues.all where queue.role != .held || oldLogFailsHeldUsers {
            guard let service = context.service(queue.service), service.state == .active else { continue }
            func isOver(_ start: Timestamp) -> Bool {
                context.endOfWait(for: service.name, since: start) <= context.now
            }
            let entries =
                queue.role == .held
                ? (ready[queue.id]?.entries ?? []).filter { isOver(Timestamp(milliseconds: $0.epoch)) }
                : (isolated[queue.id]?.entries ?? []).filter { $0.isolatedSince.map(isOver) ?? false }
            for entry in entries.prefix(Limits.purgeRows) {
                guard var bucket = try table.bucket(at: entry.first) else { continue }
                fail(&bucket, bucket.observed ? .noAgreement : .noProvenClient)
                try readyChanged(&bucket)
            }
        }
    }

    // MARK: Old logs

    /// From state version 7 on, ``Acceptance`` ends the wait of held users.
    private var oldLogFailsHeldUsers: Bool { !context.version.includes(.roots) }
}
