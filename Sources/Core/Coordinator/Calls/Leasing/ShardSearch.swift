import HashRing
import ShardMessages
import Values

/// Where one lease request looks for buckets.
struct ShardSearch: Sendable {
    private let service: ServiceName
    /// The shards that seemed to have work in each lane when the attempt began, in a random order.
    private(set) var urgent: [ShardID] = []
    private(set) var normal: [ShardID] = []
    /// Where the request has found no bucket since it began or was woken. It does not ask there again, whatever the
    /// hints say.
    private var exhausted: Set<ExhaustedShard> = []

    init(for service: ServiceName) { self.service = service }

    var isEmpty: Bool { urgent.isEmpty && normal.isEmpty }
    var refusingShards: [ShardID] { Set(exhausted.map(\.shard)).sorted() }

    mutating func beginAttempt(in leasing: inout LeasingContext) {
        urgent = leasing.shuffledShards(of: service, lane: .urgent, without: exhausted)
        normal = leasing.shuffledShards(of: service, lane: .normal, without: exhausted)
    }

    mutating func noteRefusal(of ask: SlotAsk) {
        exhausted.insert(ExhaustedShard(shard: ask.lease.shard, lane: ask.lane))
    }

    /// The shards of this attempt that may still have work in the lane, in their order.
    func remaining(in lane: Lane, by leasing: LeasingContext) -> [ShardID] {
        let withWork = Set(leasing.shardsWithWork(for: service, lane: lane, without: exhausted))
        return (lane == .urgent ? urgent : normal).filter(withWork.contains)
    }

    /// Whether another attempt would have a shard to ask.
    func mayFindMore(by leasing: LeasingContext) -> Bool {
        Lane.allCases.contains { !leasing.shardsWithWork(for: service, lane: $0, without: exhausted).isEmpty }
    }
}
