extension TaskStore {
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
        guard let first = range.first, let last = range.last else { return nil }
        let settings = settings(queues[id].service)
        let neighbours = zip(range, range.dropFirst()).allSatisfy { $1.uid == $0.uid + 1 }
        var bucket = Bucket(
            first: first.key, state: .ready, redundancy: settings.redundancy,
            hasEarlier: range.contains { $0.previous != nil }, uid: neighbours ? first.uid : 0,
            epoch: currentEpoch(of: queues[id].service), formed: now,
            outcomes: range.map { task in
                switch task.mark {
                case .waiting: PositionOutcome.waiting.byte
                case .moved: PositionOutcome.moved.byte
                case .deleted: PositionOutcome.deleted.byte
                }
            })
        if bucket.hasEarlier { try inherit(range, &bucket) }
        let waiting = bucket.waiting
        queues[id].formed = last.key.number + 1
        queues[id].waiting -= waiting
        queues.count(queues[id].service) {
            $0.pending -= waiting
            $0.bucketed += waiting
        }
        try buckets.add(bucket)
        offer(bucket)
        return bucket
    }

    /// When the service's current epoch began.
    func currentEpoch(of service: ServiceName) -> Timestamp {
        let length = Int64(max(1, settings(service).epochSeconds)) * 1000
        return Timestamp(milliseconds: now.milliseconds - now.milliseconds % length)
    }

    /// The tasks of the next bucket, from the first waiting task to the `size`-th.
    private func waitingTasks(_ id: Int, size: Int, for client: ClientID?) throws -> [Task] {
        let largest = largestBucket(of: queues[id].service)
        let limit = min(max(1, size), largest, queues[id].waiting)
        let looks = client != nil && !exclusions.isEmpty
        var range: [Task] = []
        var live = 0
        var end = 0
        var kept: Bool?
        var number = queues[id].formed
        reading: while live < limit, number < queues[id].next {
            let chunk = min(queues[id].next - number, limit)
            for task in try tasks.tasks(from: TaskKey(queue: id, number: number), count: chunk) {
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
        guard !exclusions.isEmpty else { return [] }
        var found: [(client: ClientID, until: Int64)] = []
        var next = try self.task(before: task)
        var moved = true
        var endedChecks: Int = 0
        while let key = next {
            let isMoved: Bool = try status(of: key).outcome == .moved
            if !isMoved { endedChecks += 1 }
            // The previous check has inherited from all before it.
            if endedChecks > 1, context.hasLongHistories { break }
            // A task that was moved during an earlier check has no votes that still count.
            moved = (moved || !context.hasVersion3) && isMoved
            found += exclusions.excluded(from: key, 1, at: now).filter { moved || $0.until != Exclusions.forEver }
            next = try self.task(before: tasks.task(key))
        }
        return found
    }

    private func inherit(_ range: [Task], _ bucket: inout Bucket) throws {
        for task in range where task.mark == .waiting && task.previous != nil {
            for (client, until) in try inherited(by: task) {
                try exclusions.add(client, bucket.first, bucket.count, until: until)
            }
            if let key = try self.task(before: task) {
                let earlier = try status(of: key)
                if earlier.outcome == .moved, earlier.bucket?.bucket.observed == true { bucket.observed = true }
            }
        }
    }
}

/// An in-memory index of the grantable buckets of one queue, oldest epoch first. It is loaded from the table when the
/// shard is opened.
struct ReadyBuckets {
    struct Entry: Equatable {
        var epoch: Int64
        var first: TaskKey
        var count: Int
        var waiting: Int
        var unproven: Int
        var isolatedSince: Timestamp?
        var isFresh: Bool
    }

    private(set) var entries: [Entry] = []

    var count: Int { entries.count }

    /// The bucket that has waited longest: the first of the oldest epoch.
    var oldest: TaskKey? { entries.first?.first }

    /// The earliest time at which one of the buckets was set apart. O(buckets).
    var firstIsolated: Timestamp? { entries.compactMap(\.isolatedSince).min() }

    /// The index of the entry with this key, or its insertion point.
    private func place(_ epoch: Int64, _ first: TaskKey) -> Int {
        var low = 0
        var high = entries.count
        while low < high {
            let middle = (low + high) / 2
            if (entries[middle].epoch, entries[middle].first) < (epoch, first) {
                low = middle + 1
            } else {
                high = middle
            }
        }
        return low
    }

    mutating func put(_ bucket: Bucket) {
        let entry = Entry(
            epoch: bucket.epoch.milliseconds, first: bucket.first, count: bucket.count, waiting: bucket.waiting,
            unproven: bucket.unproven, isolatedSince: bucket.isolatedSince, isFresh: bucket.isFresh)
        let place = place(entry.epoch, entry.first)
        if place < entries.count, entries[place].first == entry.first {
            entries[place] = entry
        } else {
            entries.insert(entry, at: place)
        }
    }

    mutating func remove(_ bucket: Bucket) {
        let place = place(bucket.epoch.milliseconds, bucket.first)
        if place < entries.count, entries[place].first == bucket.first { entries.remove(at: place) }
    }

    /// Picks a random bucket from the oldest epoch. O(log buckets).
    func choose(seed: UInt64) -> Entry? {
        guard let oldest = entries.first else { return nil }
        return entries[Int(seed % UInt64(place(oldest.epoch, TaskKey(rawValue: .max))))]
    }

    /// Picks a random bucket from the oldest epoch that has one for this client.
    ///
    /// Within an epoch, buckets that fit `allowance` are preferred. The caller splits a larger one. O(buckets in the
    /// epochs searched).
    func choose(allowance: Int, seed: UInt64, excluded: (Entry) -> Bool) -> Entry? {
        var start = 0
        while start < entries.count {
            let epoch = entries[start].epoch
            var fitting: [Int] = []
            var larger: [Int] = []
            var end = start
            while end < entries.count, entries[end].epoch == epoch {
                if !excluded(entries[end]) {
                    if entries[end].waiting <= allowance {
                        fitting.append(end)
                    } else {
                        larger.append(end)
                    }
                }
                end += 1
            }
            let eligible = fitting.isEmpty ? larger : fitting
            if !eligible.isEmpty { return entries[eligible[Int(seed % UInt64(eligible.count))]] }
            start = end
        }
        return nil
    }
}
