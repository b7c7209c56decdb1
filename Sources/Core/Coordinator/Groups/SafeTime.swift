import Consensus

// Staleness bounds for local replicas.
//
// A leader attaches a ReadIndex request to its heartbeats, which costs no extra message. A quorum's answer proves that
// it was the leader when the heartbeat was sent, so nothing was committed beyond its commit index then. It announces
// that index and time. A replica that has applied the index is up to date as of that time.
//
// A deposed leader gets no quorum, and each confirmation carries its own time. So old leaders, delayed messages and
// paused processes cannot make a replica look fresher than it is. The bound relies on clocks: a leader whose skew
// exceeds `clockSkew` announces no time, and two accepted clocks differ by at most twice that.

/// The time up to which a replica is known to be complete: every write acknowledged earlier has been passed to its
/// applier. This is Spanner's *safe time* (Corbett et al., OSDI 2012, section 4.1.3).
///
/// Its inputs state that nothing was committed beyond an index at a certain time. Such a fact stays true for every
/// replica, so terms and leaders do not matter here.
package struct SafeTime: Sendable {
    /// At `moment` nothing was committed beyond `index`.
    package struct Confirmation: Sendable {
        package var index: LogIndex
        /// By this node's monotonic clock.
        package var moment: Duration

        package init(index: LogIndex, moment: Duration) {
            self.index = index
            self.moment = moment
        }
    }

    private var reached: Duration?
    /// The oldest confirmation that this replica has not reached. It is not replaced by newer ones, because under load
    /// the replica would never reach the newest.
    private var awaited: Confirmation?

    package init() {}

    /// The safe time when entries up to `handedOut` were passed to the applier; `nil` if it is not known yet.
    package func moment(handedOut: LogIndex) -> Duration? {
        guard let awaited, awaited.index <= handedOut else { return reached }
        return max(awaited.moment, reached ?? awaited.moment)
    }

    package mutating func learn(_ confirmation: Confirmation, handedOut: LogIndex) {
        reached = moment(handedOut: handedOut)
        if let awaited, awaited.index <= handedOut { self.awaited = nil }
        if confirmation.index <= handedOut {
            reached = max(confirmation.moment, reached ?? confirmation.moment)
        } else if awaited == nil {
            awaited = confirmation
        }
    }
}
