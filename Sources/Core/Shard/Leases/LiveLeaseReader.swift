import Coding
import ShardMessages
import Values

/// Shows an operator who holds work. The live leases are in memory, so only those that are shown cost a read.
struct LiveLeaseReader: UsesTasks, UsesBuckets, UsesLeases {
    let stores: Stores

    /// In the order of their grants. The cursor is a lease's number, so it outlasts that lease.
    func list(_ filter: LiveLeaseFilter, _ page: Page) throws -> Listing<LiveLeaseRecord> {
        let after: Int64 = page.cursor(Int64.self) ?? 0
        let wanted: [Lease] = leases.live.values.filter { $0.number > after && matches($0, filter) }
        let shown: [Lease] = oldest(max(1, page.limit), of: wanted)
        return Listing(
            items: try shown.map(record), next: shown.count < wanted.count ? shown.last?.number.encoded() : nil)
    }

    func late(at now: Timestamp, oldest count: Int) throws -> LateLeases {
        let all: [Lease] = Array(leases.live.values)
        return LateLeases(slow: all.count { $0.timing.isSlow(at: now) }, oldest: try oldest(count, of: all).map(record))
    }

    private func matches(_ lease: Lease, _ filter: LiveLeaseFilter) -> Bool {
        if let client = filter.client, client != lease.client { return false }
        if let service = filter.service, service != tasks.service(of: lease.first) { return false }
        return filter.isSlow == nil || filter.isSlow == lease.timing.isSlow(at: filter.now)
    }

    private func oldest(_ count: Int, of all: [Lease]) -> [Lease] {
        count > 0 ? Array(all.sorted { $0.number < $1.number }.prefix(count)) : []
    }

    private func record(_ lease: Lease) throws -> LiveLeaseRecord {
        LiveLeaseRecord(
            client: lease.client, service: tasks.service(of: lease.first), shard: lease.id.shard, timing: lease.timing,
            remaining: try buckets.table.bucket(at: lease.first)?.open ?? 0)
    }
}

extension Lease {
    fileprivate var timing: LeaseTiming { LeaseTiming(grantedAt: granted, deadline: deadline, reported: reported) }
}
