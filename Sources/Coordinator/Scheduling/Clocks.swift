import HashRing
import ShardMessages
import Values

/// Compares this node's wall clock with the clocks of its peers.
///
/// A shard's time never goes back, so one stamp from a fast clock would delay all later deadlines. A skewed clock is
/// therefore corrected by the peers' median. A jump of the local clock is detected at once by comparing it with the
/// monotonic clock.
struct Clocks: Sendable {
    private var reading: Moment
    /// How far each peer's clock is ahead of this node's, in milliseconds.
    private var ahead: [NodeID: Int64] = [:]
    /// The peers whose clocks are skewed.
    private var skewed: Set<NodeID> = []
    /// Whether the local clock agreed with the peers at the last announcement and has not jumped since.
    private var isConfirmed = false

    init(_ reading: Moment) { self.reading = reading }

    /// The uncorrected wall time, which is sent to peers.
    var wall: Timestamp { reading.wall }

    /// The local clock's offset from the median of all known clocks, in milliseconds; positive if it is ahead.
    ///
    /// Two clocks have no majority. Then a clock is corrected by the other if it has just started, has jumped, or was
    /// already skewed. Two clocks that slowly drift apart are both accepted.
    var ownOffset: Int64 {
        if ahead.isEmpty || ahead.count == 1 && isConfirmed { return 0 }
        if let only = ahead.values.first, ahead.count == 1 { return -only }
        let all = (ahead.values + [0]).sorted()
        return -all[(all.count - 1) / 2]
    }

    /// Whether this node's clock skew is too large for it to lead.
    var isSkewed: Bool { abs(ownOffset) > Limits.clockSkew }

    /// Whether a peer's clock skew, as seen from here, is too large for it to lead.
    func isSkewed(_ node: NodeID) -> Bool { skewed.contains(node) }

    /// The time that the coordinator uses.
    var corrected: Moment {
        guard isSkewed else { return reading }
        return Moment(
            monotonic: reading.monotonic, wall: Timestamp(milliseconds: reading.wall.milliseconds - ownOffset))
    }

    mutating func read(_ new: Moment) {
        let passed = (new.monotonic - reading.monotonic).milliseconds
        let jump = new.wall.milliseconds - reading.wall.milliseconds - passed
        reading = Moment(monotonic: max(new.monotonic, reading.monotonic), wall: new.wall)
        guard abs(jump) > Limits.clockSkew else { return }
        ahead = ahead.mapValues { $0 - jump }
        isConfirmed = false
    }

    /// Records a peer's wall time.
    mutating func note(_ node: NodeID, wall: Timestamp) {
        let difference = wall.milliseconds - reading.wall.milliseconds
        let before = ahead.updateValue(difference, forKey: node)
        // A clock rejected by several peers stays rejected after most of those peers leave.
        isConfirmed = abs(ownOffset) <= Limits.clockSkew
        if abs(difference + ownOffset) <= Limits.clockSkew {
            skewed.remove(node)
        } else if ahead.count > 1 || before.map({ abs(difference - $0) > Limits.clockSkew }) ?? true {
            skewed.insert(node)
        }
    }

    mutating func forget(_ node: NodeID) {
        ahead[node] = nil
        skewed.remove(node)
    }
}

extension Duration {
    fileprivate var milliseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds * 1000 + attoseconds / 1_000_000_000_000_000
    }
}
