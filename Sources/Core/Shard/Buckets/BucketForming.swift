import ShardMessages
import Values

/// Makes buckets of the tasks that wait in a queue.
struct BucketForming: UsesTasks, UsesQueues, UsesBuckets {
    let stores: Stores

    /// Forms full buckets, and buckets of any size for urgent tasks. The work is bounded and continues after the next
    /// log entry.
    func formDue() throws {
        var budget = Limits.bucketsPerEntry
        for queue in queues.all where queue.waiting > 0 {
            guard let service = context.service(queue.service), service.state == .active else { continue }
            let size = service.settings.bucketSize
            while budget > 0,
                queues[queue.id].waiting >= size || (queue.lane == .urgent && queues[queue.id].waiting > 0)
            {
                guard try form(queue.id, size: size) != nil else { break }
                budget -= 1
            }
        }
    }

    /// Forms one bucket of up to `size` waiting tasks of a queue, oldest first. With `client`, the bucket does not mix
    /// tasks that the client is excluded from with other tasks.
    ///
    /// - Returns: the ready bucket, or `nil` if no task is waiting.
    func form(_ id: Int, size: Int, for client: ClientID? = nil) throws -> Bucket? {
        let range = try waitingTasks(id, size: size, for: client)
        guard let first = range.first else { return nil }
        let settings = context.settings(queues[id].service)
        let neighbours = zip(range, range.dropFirst()).allSatisfy { $1.uid == $0.uid + 1 }
        var bucket = Bucket(
            first: first.key, state: .ready, redundancy: settings.redundancy,
            hasEarlier: range.contains { $0.previous != nil }, uid: neighbours ? first.uid : 0,
            epoch: context.currentEpoch(of: queues[id].service), formed: context.now,
            outcomes: range.map { task in
                switch task.mark {
                case .waiting: PositionOutcome.waiting.byte
                case .moved: PositionOutcome.moved.byte
                case .deleted: PositionOutcome.deleted.byte
                case .withdrawn: PositionOutcome.withdrawn.byte
                }
            })
        if bucket.hasEarlier { try inherit(range, &bucket) }
        try buckets.add(formed: bucket)
        return bucket
    }

    /// The tasks of the next bucket, from the first waiting task to the `size`-th.
    private func waitingTasks(_ id: Int, size: Int, for client: ClientID?) throws -> [Task] {
        let largest = context.largestBucket(of: queues[id].service)
        let limit = min(max(1, size), largest, queues[id].waiting)
        let looks = client != nil && !buckets.exclusions.isEmpty
        var range: [Task] = []
        var live = 0
        var end = 0
        var kept: Bool?
        var number = queues[id].formed
        reading: while live < limit, number < queues[id].next {
            let chunk = min(queues[id].next - number, limit)
            for task in try tasks.table.tasks(from: TaskKey(queue: id, number: number), count: chunk) {
                number = task.key.number + 1
                if task.mark != .waiting {
                    // Moved or deleted tasks before the first waiting task belong to no bucket.
                    if !range.isEmpty { range.append(task) }
                } else {
                    if looks, let client {
                        let excluded = try inherited(by: task).contains { $0.client == client }
                        if let kept, kept != excluded { break reading }
                        kept = excluded
                    }
                    range.append(task)
                    live += 1
                    end = range.count
                }
                if live == limit || range.count == Limits.bucketPositions { break reading }
            }
        }
        return Array(range.prefix(end))
    }

    /// The exclusions that a task inherits from the user's earlier tasks.
    private func inherited(by task: Task) throws -> [(client: ClientID, until: Int64)] {
        guard !buckets.exclusions.isEmpty else { return [] }
        var found: [(client: ClientID, until: Int64)] = []
        var next = try tasks.task(before: task)
        var moved = true
        var endedChecks: Int = 0
        while let key = next {
            let isMoved: Bool = try tasks.status(of: key).outcome == .moved
            if !isMoved { endedChecks += 1 }
            // The previous check has inherited from all before it.
            if endedChecks > 1, !oldLogInheritsFromEveryCheck { break }
            // A task that was moved during an earlier check has no votes that still count.
            moved = (moved || oldLogCountsEarlierMoves) && isMoved
            found += buckets.exclusions.excluded(from: key, 1, at: context.now).filter {
                moved || $0.until != Exclusions.forEver
            }
            next = try tasks.task(before: tasks.table.task(key))
        }
        return found
    }

    private func inherit(_ range: [Task], _ bucket: inout Bucket) throws {
        for task in range where task.mark == .waiting && task.previous != nil {
            for (client, until) in try inherited(by: task) {
                try buckets.exclusions.add(client, bucket.first, bucket.count, until: until)
            }
            if let key = try tasks.task(before: task) {
                let earlier = try tasks.status(of: key)
                if earlier.outcome == .moved, earlier.bucket?.bucket.observed == true { bucket.observed = true }
            }
        }
    }

    // MARK: Old logs

    private var oldLogInheritsFromEveryCheck: Bool { !context.version.includes(.longHistories) }
    private var oldLogCountsEarlierMoves: Bool { !context.version.includes(.relationsAndTrust) }
}
