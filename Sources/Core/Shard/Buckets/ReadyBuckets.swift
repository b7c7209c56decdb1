import Values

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
        var needsID: Bool
        var returned: Int
        var formed: Timestamp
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
            unproven: bucket.unproven, isolatedSince: bucket.isolatedSince, isFresh: bucket.isFresh,
            needsID: bucket.needsID, returned: bucket.returned, formed: bucket.formed)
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
