import HashRing
import ShardMessages
import Values

/// Compares this node's wall clock with the clocks of its peers.
///
/// One stamp from a fast clock would move a shard's time into the future. A skewed clock is therefore corrected by the
/// peers' median. A jump of the local clock is detected at once by comparing it with the monotonic clock. An error that
/// most clocks share cannot be detected, and ends with a new era (``ClockHistory``).
struct Clocks: Sendable {
    /// The registry's current era.
    var era: Int = 0
    private var reading: Moment
    private var peers: [NodeID: PeerClock] = [:]
    /// The clocks of peers whose link has broken. A busy machine loses links, and their first messages are late too.
    private var disconnected: [NodeID: PeerClock] = [:]
    /// The peers whose last announcement did not fit the other clocks.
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
        if peers.isEmpty || peers.count == 1 && isConfirmed { return 0 }
        let own: Int64 = reading.origin
        if let only = peers.values.first, peers.count == 1 { return own - only.origin }
        let all = (peers.values.map(\.origin) + [own]).sorted()
        return own - all[(all.count - 1) / 2]
    }

    /// Whether this node's clock skew is too large for it to lead.
    var isSkewed: Bool { abs(ownOffset) > Limits.clockSkew }

    /// Whether the skew may be no more than the delay of the first messages from a peer.
    var mayBeDelay: Bool {
        (0...Limits.firstMessageDelay).contains(ownOffset) && !peers.values.allSatisfy(\.wasSteady)
    }

    /// Whether a peer's clock skew, as seen from here, is too large for it to lead.
    func isSkewed(_ node: NodeID) -> Bool { skewed.contains(node) }

    /// The time that the coordinator uses.
    var corrected: Moment {
        let wall = isSkewed ? Timestamp(milliseconds: reading.wall.milliseconds - ownOffset) : reading.wall
        return Moment(monotonic: reading.monotonic, wall: wall.inEra(era))
    }

    mutating func read(_ new: Moment) {
        if abs(new.origin - reading.origin) > Limits.clockSkew { isConfirmed = false }
        reading = Moment(monotonic: max(new.monotonic, reading.monotonic), wall: new.wall)
    }

    /// Records a peer's wall time.
    mutating func note(_ node: NodeID, wall: Timestamp) {
        let announced = Moment(monotonic: reading.monotonic, wall: wall.clamped)
        let hasJumped: Bool = peers[node].map { abs(announced.origin - $0.last.origin) > Limits.clockSkew } ?? true
        if let known = disconnected.removeValue(forKey: node),
            known.origin - announced.origin <= Limits.firstMessageDelay
        {
            peers[node] = known
        }
        peers[node, default: PeerClock(announced)].note(announced)
        // A clock rejected by several peers stays rejected after most of those peers leave.
        isConfirmed = !isSkewed
        if abs(announced.origin - reading.origin + ownOffset) <= Limits.clockSkew {
            skewed.remove(node)
        } else if peers.count > 1 || hasJumped {
            skewed.insert(node)
        }
    }

    mutating func forget(_ node: NodeID) {
        skewed.remove(node)
        guard let clock = peers.removeValue(forKey: node) else { return }
        // A clock that differs from this one may be corrected while its node is away.
        if abs(clock.origin - reading.origin) <= Limits.clockSkew { disconnected[node] = clock }
    }
}

/// An estimate of a peer's clock, from the times in its announcements.
///
/// A delay makes that clock look slow, and never fast. So the least delayed announcement counts, as in NTP's clock
/// filter. The estimate falls only if the announced time goes back, or if several announcements in a row agree, which
/// those of a busy machine do not.
private struct PeerClock: Sendable {
    /// See `Moment.origin`.
    private(set) var origin: Int64
    private(set) var last: Moment
    private(set) var wasSteady: Bool = false
    /// The first of the latest announcements that agree, and their number.
    private var steadySince: Moment
    private var steadyCount: Int = 0

    init(_ announced: Moment) {
        origin = announced.origin
        last = announced
        steadySince = announced
    }

    mutating func note(_ announced: Moment) {
        if abs(announced.origin - steadySince.origin) > Limits.steadyDelay {
            steadySince = announced
            steadyCount = 0
        }
        steadyCount += 1
        let isSteady: Bool =
            steadyCount > Limits.steadyIntervals
            && announced.monotonic - steadySince.monotonic >= Limits.announcementInterval * Limits.steadyIntervals
        let wasSetBack: Bool = announced.wall < last.wall
        origin = isSteady || wasSetBack ? announced.origin : max(origin, announced.origin)
        wasSteady = wasSteady || isSteady
        last = announced
    }
}

extension Moment {
    /// What the wall clock showed when this node's monotonic clock was zero, in milliseconds. It changes only when the
    /// wall clock is set or drifts, so readings from different moments can be compared.
    fileprivate var origin: Int64 {
        let (seconds, attoseconds) = monotonic.components
        return wall.milliseconds - (seconds * 1000 + attoseconds / 1_000_000_000_000_000)
    }
}
