import Coding
import ShardMessages
import Values

/// Finds the cool-downs that leave a client nothing to take from a queue.
struct CoolDownReader: UsesQueues, UsesBuckets, UsesTrust {
    let stores: Stores

    /// The newest first.
    func coolDowns() -> [Restriction] {
        let found: [Restriction] = buckets.exclusions.byClient.keys.flatMap(coolDowns)
        return Array(found.sorted { ($1.until, $0.client) < ($0.until, $1.client) }.prefix(Restriction.mostReported))
    }

    /// A vouched client has none, because its next request ends them.
    func coolDowns(of client: ClientID) -> [Restriction] {
        guard let exclusions = buckets.exclusions.byClient[client], !trust.statuses.isVouched(client) else { return [] }
        let active: [Exclusions.Exclusion] = exclusions.filter { $0.until > context.now.milliseconds }
        let affected = Set(active.filter { $0.until != Exclusions.forEver }.map { queues.index(of: $0.first.queue) })
        return affected.sorted().compactMap { coolDown(of: client, in: $0, active) }
    }

    /// The blocks of 64 tasks that a range touches. Exclusions are indexed by block, so a bucket is compared with only a few.
    private func blocks(from first: TaskKey, count: Int) -> ClosedRange<Int> {
        (first.number / 64)...((first.number + count) / 64)
    }

    /// Stops at the first bucket that the client may take, so the cost does not grow with the length of the queue.
    private func coolDown(of client: ClientID, in queue: Int, _ exclusions: [Exclusions.Exclusion]) -> Restriction? {
        guard queues[queue].waiting == 0 else { return nil }
        var byBlock: [Int: [Exclusions.Exclusion]] = [:]
        for exclusion in exclusions where queues.index(of: exclusion.first.queue) == queue {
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
