/// A node's offer to hold a shard, packed into one word for fast sorting.
///
/// Proposals are ordered by time, then by node. A node never makes two at the same time.
struct Proposal: Comparable {
    private let bits: UInt64

    /// `time` is in ticks since the start.
    init(time: UInt64, node: Int, shard: Int) {
        bits =
            time << (Self.nodeBits + Self.shardBits)
            | UInt64(truncatingIfNeeded: node) << Self.shardBits
            | UInt64(truncatingIfNeeded: shard)
    }

    var time: UInt64 { bits >> (Self.nodeBits + Self.shardBits) }
    var node: Int { Int(truncatingIfNeeded: bits >> Self.shardBits & (1 << Self.nodeBits - 1)) }
    var shard: Int { Int(truncatingIfNeeded: bits & (1 << Self.shardBits - 1)) }

    static func < (left: Proposal, right: Proposal) -> Bool { left.bits < right.bits }

    /// Enough for `Limits.members` and `Limits.shards`. The remaining 44 bits hold 16 time units.
    private static let nodeBits: UInt64 = 10
    private static let shardBits: UInt64 = 10
}
