import Coding

/// A cool-down or a throttle: a rule that keeps a client from waiting work until a known time.
package struct Restriction: Hashable, Sendable, PackedRecord {
    package var client: ClientID
    /// The service of a cool-down; `nil` for a throttle, which applies to all services.
    package var service: ServiceName?
    /// For a cool-down: the waiting users that the client does not get.
    package var users: Int
    /// When the client can get work again.
    package var until: Timestamp

    /// The most cool-downs, and the most throttles, that one shard reports. It bounds the size of the statistics.
    static let mostReported: Int = 100

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            client: coder.next(\.client), service: coder.next(\.service), users: coder.next(\.users),
            until: coder.next(\.until))
    }
}

/// Finds the cool-downs that leave a client nothing to take from a queue.
struct CoolDownReader: ShardPart {
    let stores: Stores

    /// The newest first. Vouched clients are left out, because their next request ends their cool-downs.
    func coolDowns() -> [Restriction] {
        var found: [Restriction] = []
        for (client, exclusions) in buckets.exclusions.byClient where !trust.statuses.isVouched(client) {
            let active: [Exclusions.Exclusion] = exclusions.filter { $0.until > context.now.milliseconds }
            let affected = Set(active.filter { $0.until != Exclusions.forEver }.map(\.first.queue))
            found += affected.sorted().compactMap { coolDown(of: client, in: $0, active) }
        }
        return Array(found.sorted { ($1.until, $0.client) < ($0.until, $1.client) }.prefix(Restriction.mostReported))
    }

    /// The blocks of 64 tasks that a range touches. Exclusions are indexed by block, so a bucket is compared with only a few.
    private func blocks(from first: TaskKey, count: Int) -> ClosedRange<Int> {
        (first.number / 64)...((first.number + count) / 64)
    }

    /// Stops at the first bucket that the client may take, so the cost does not grow with the length of the queue.
    private func coolDown(of client: ClientID, in queue: Int, _ exclusions: [Exclusions.Exclusion]) -> Restriction? {
        guard queues[queue].waiting == 0 else { return nil }
        var byBlock: [Int: [Exclusions.Exclusion]] = [:]
        for exclusion in exclusions where exclusion.first.queue == queue {
            for block in blocks(from: exclusion.first, count: exclusion.count) {
                byBlock[block, default: []].append(exclusion)
            }
        }
        var count: Int = 0
        var earliestEnd: Int64 = Exclusions.forEver
        for entry in [buckets.ready[queue], buckets.isolated[queue]].compactMap({ $0?.entries }).joined() {
            let nearby: [Exclusions.Exclusion] = blocks(from: entry.first, count: entry.count).flatMap {
                byBlock[$0] ?? []
            }
            guard let end = nearby.filter({ $0.covers(entry.first, entry.count) }).map(\.until).max() else {
                return nil
            }
            if end != Exclusions.forEver { count += entry.waiting }
            earliestEnd = min(earliestEnd, end)
        }
        guard count > 0 else { return nil }
        return Restriction(
            client: client, service: queues[queue].service, users: count, until: Timestamp(milliseconds: earliestEnd))
    }
}
