import API
import Coordinator
import HashRing
import ShardMessages
import Values

/// Who holds work now.
extension Endpoints {
    var liveLeases: [Route] {
        [
            Route(ListLiveLeases.self) { operation, call in
                let now: Timestamp = environment.now()
                let filter: LiveLeaseFilter = LiveLeaseFilter(
                    client: operation.client, service: operation.service, isSlow: operation.slow, at: now)
                let page: Listing<LiveLeaseRecord> = try await call.list(.liveLeases(filter))
                return API.Page(page) { LiveLease($0, at: now) }
            }
        ]
    }

    /// One for each shard, in their order.
    func lateLeases(_ report: StatisticsReport, oldest: Int, _ call: Call) async throws -> [LateLeases] {
        guard report.statistics.totals.leasesLive > 0 else {
            return report.statistics.shards.map { _ in LateLeases(slow: 0, oldest: []) }
        }
        return try await call.run(QueryCall.lateLeases(at: report.now, oldest: oldest))
    }
}

extension LiveLease {
    init(_ record: LiveLeaseRecord, at now: Timestamp) {
        self.init()
        client = record.client.description
        service = record.service.text
        shard = record.shard.description
        grantedAt = record.timing.grantedAt.date
        deadline = record.timing.deadline.date
        state = record.timing.state(at: now)
        slow = record.timing.isSlow(at: now)
        remaining = record.remaining
    }
}
