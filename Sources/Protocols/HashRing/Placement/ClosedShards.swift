/// The zones that each shard no longer accepts. Proposals from these zones are dropped before sorting.
///
/// There is one bit per shard and zone. Zones from 63 on share the last bit, which is set only when the shard is full.
/// So a proposal that passes this filter must still be checked.
struct ClosedShards {
    private var zonesByShard: [UInt64]

    init(shardCount: Int) {
        zonesByShard = Array(repeating: 0, count: shardCount)
    }

    /// Whether `shard` is known to refuse all nodes of `zone`.
    func refuses(_ zone: Int, at shard: Int) -> Bool {
        zonesByShard[shard] & Self.bit(of: zone) != 0
    }

    /// Records that `shard` has all its replicas.
    mutating func close(_ shard: Int) {
        zonesByShard[shard] = .max
    }

    /// Records that `zone` has reached its limit for `shard`.
    mutating func close(_ shard: Int, to zone: Int) {
        if zone < Self.shared { zonesByShard[shard] |= Self.bit(of: zone) }
    }

    private static let shared = UInt64.bitWidth - 1

    private static func bit(of zone: Int) -> UInt64 { 1 << UInt64(min(zone, shared)) }
}
