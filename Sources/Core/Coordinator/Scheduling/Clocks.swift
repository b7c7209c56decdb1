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
    private var peers: [NodeID: PeerClock] = [:] {
        didSet { sortedOrigins = peers.values.map(\.origin).sorted() }
    }
    /// Those of `peers`. Stored, because every turn of the coordinator needs the median.
    private var sortedOrigins: [Int64] = []
    /// The clocks of peers whose link has broken. A busy machine loses links, and their first messages are late too.
    private var disconnected: [NodeID: PeerClock] = [:]
    /// The peers whose last announcement did not fit the other clocks.
    private var skewed: Set<NodeID> = []
    /// Whether the local clock agreed with the peers at the last announcement and has not jumped since.
    private var isConfirmed = false
    /// The origin of the time that this node last used beside a peer, or of a later entry. It decides between two clocks.
    private var knownOrigin: Int64?
    /// The origin of a clock that would have shown the time of the latest entry when that was last looked at.
    private var earliestOrigin: Int64 = .min
    /// Set while the only clock in `peers` is that of a disconnected node. It can still show this node's skew.
    private var lastPeerEndsAt: Duration?

    init(_ reading: Moment) { self.reading = reading }

    /// The uncorrected wall time, which is sent to peers.
    var wall: Timestamp { reading.wall }

    /// The local clock's offset from the median of all known clocks, in milliseconds; positive if it is ahead.
    ///
    /// Two clocks have no majority. Then a clock counts as skewed if it has just started, has jumped, or was
    /// already skewed. Two clocks that slowly drift apart are both accepted.
    var ownOffset: Int64 {
        if peers.isEmpty || peers.count == 1 && isConfirmed { return 0 }
        let own: Int64 = reading.origin
        if peers.count == 1 { return own - sortedOrigins[0] }

        // The own clock is the median if it lies between the two middle peers. Otherwise the nearer of them is.
        let middle = sortedOrigins.count / 2
        return own - min(max(own, sortedOrigins[middle - 1]), sortedOrigins[middle])
    }

    /// Whether this node's clock skew is so large that another node should lead.
    var isSkewed: Bool { abs(ownOffset) > Limits.clockSkew }

    /// Whether the skew may be no more than the delay of the first messages from a peer.
    var mayBeDelay: Bool {
        (0...Limits.firstMessageDelay).contains(ownOffset) && !peers.values.allSatisfy(\.wasSteady)
    }

    /// Whether a peer's clock skew, as seen from here, is so large that another node should lead.
    func isSkewed(_ node: NodeID) -> Bool { skewed.contains(node) }

    /// Whether this node uses its peers' time instead of its own.
    ///
    /// Two nodes can both count as skewed. If each took the other's time, the one with the right clock would stamp the
    /// wrong date. So both reject a clock that is earlier than their data. Otherwise they take the one that is nearer to
    /// the last known time, and in doubt the slower one.
    var followsPeers: Bool {
        guard isSkewed else { return false }
        guard peers.count == 1, let peer = peers.values.first, let knownOrigin else { return true }
        func isBeforeData(_ origin: Int64) -> Bool { origin + 2 * Limits.clockSkew < earliestOrigin }
        if isBeforeData(reading.origin) != isBeforeData(peer.origin) { return isBeforeData(reading.origin) }

        let expected = knownOrigin - Limits.steadyDelay
        return abs(peer.origin - expected) < abs(reading.origin - expected)
    }

    var uncorrected: Moment { time(setBackBy: 0) }
    /// The time that the coordinator uses.
    var corrected: Moment { time(setBackBy: followsPeers ? ownOffset : 0) }
    /// The later of this node's time and its peers', for an age that must not be too low.
    var latest: Moment { time(setBackBy: isSkewed ? min(0, ownOffset) : 0) }

    private func time(setBackBy milliseconds: Int64) -> Moment {
        let wall = Timestamp(milliseconds: reading.wall.milliseconds - milliseconds)
        return Moment(monotonic: reading.monotonic, wall: wall.inEra(era))
    }

    /// Takes the time of an applied entry. The right time is not earlier.
    mutating func noteEntry(of time: Timestamp) {
        guard time.milliseconds > 0 else { return }
        earliestOrigin = Moment(monotonic: reading.monotonic, wall: time).origin
        knownOrigin = max(knownOrigin ?? .min, earliestOrigin)
    }

    mutating func read(_ new: Moment) {
        if abs(new.origin - reading.origin) > Limits.clockSkew { isConfirmed = false }
        reading = Moment(monotonic: max(new.monotonic, reading.monotonic), wall: new.wall)
        if let end = lastPeerEndsAt, reading.monotonic >= end { dropLastPeer() }
    }

    private mutating func dropLastPeer() {
        if let node = peers.keys.first { drop(node) }
        lastPeerEndsAt = nil
    }

    /// Records a peer's wall time.
    mutating func note(_ node: NodeID, wall: Timestamp) {
        if lastPeerEndsAt != nil { dropLastPeer() }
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
        knownOrigin = reading.origin - (followsPeers ? ownOffset : 0)
        if abs(announced.origin - reading.origin + ownOffset) <= Limits.clockSkew {
            skewed.remove(node)
        } else if peers.count > 1 || hasJumped {
            skewed.insert(node)
        }
    }

    mutating func forget(_ node: NodeID) {
        skewed.remove(node)
        // If only the link to that node broke, it can vote for this one again before its next announcement.
        if peers.count == 1, peers[node] != nil {
            lastPeerEndsAt = reading.monotonic + Limits.announcementInterval * 2
        } else {
            drop(node)
        }
    }

    private mutating func drop(_ node: NodeID) {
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
