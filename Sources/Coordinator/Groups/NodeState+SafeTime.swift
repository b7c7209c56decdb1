import Checks
import Consensus
import HashRing

// Staleness bounds for local replicas.
//
// A leader attaches a ReadIndex request to its heartbeats, which costs no extra message. A quorum's answer proves that
// it was the leader when the heartbeat was sent, so nothing was committed beyond its commit index then. It announces
// that index and time. A replica that has applied the index is up to date as of that time.
//
// A deposed leader gets no quorum, and each confirmation carries its own time. So old leaders, delayed messages and
// paused processes cannot make a replica look fresher than it is. The bound relies on clocks: a leader whose skew
// exceeds `clockSkew` announces no confirmation, and two accepted clocks differ by at most twice that.

extension NodeState {
    /// Attaches a ReadIndex request to the leader's heartbeat, if one is due.
    mutating func confirmLeadership(at position: Int) {
        guard groups[position].isEstablishedLeader, groups[position].confirming == nil,
            let raft = groups[position].raft,
            let due = raft.nextDeadline, due <= now.monotonic
        else { return }
        let id = nextRead()
        guard (try? groups[position].raft?.read(id, now: now.monotonic)) != nil else { return }
        groups[position].confirming = (id, now)
    }

    /// Handles the result of that request. Returns `false` for any other read.
    mutating func takeConfirmation(_ read: ReadState, at position: Int) -> Bool {
        guard let (id, asked) = groups[position].confirming, id == read.id else { return false }
        groups[position].confirming = nil
        guard let index = read.index else { return true }
        groups[position].confirmed = Announcement.Confirmation(index: index.rawValue, at: asked.wall)
        groups[position].safeTime.learn(
            SafeTime.Confirmation(index: index, moment: asked.monotonic), handedOut: groups[position].handedOut)
        return true
    }

    /// Handles a leader's confirmation. `told` is the leader's wall time in the announcement.
    mutating func learn(_ confirmed: Announcement.Confirmation, told: Timestamp, at position: Int) {
        guard groups[position].raft != nil else { return }
        // This node's clock may be slow, so use the latest of the leader's, the local and the corrected time.
        let present = max(told, clocks.wall, now.wall)
        let age = Duration.milliseconds(max(0, present.milliseconds - confirmed.at.milliseconds))
        groups[position].safeTime.learn(
            SafeTime.Confirmation(
                index: LogIndex(confirmed.index), moment: now.monotonic - age - Limits.clockDistance),
            handedOut: groups[position].handedOut)
    }

    /// The maximum staleness of the local replica. Returns `nil` if the replica is missing, being opened or empty. Also
    /// returns `nil` if this node is the only voter, because a linearizable read is then local.
    ///
    /// Without a confirmation since startup, the time of the last applied entry is used. No later entry is older.
    func staleness(of position: Int) -> Duration? {
        guard groups[position].raft != nil, groups[position].opening == 0, groups[position].installing == nil,
            !groups[position].isAlone
        else { return nil }
        if let moment = groups[position].safeTime.moment(handedOut: groups[position].handedOut) {
            return max(.zero, now.monotonic - moment)
        }
        let time = position == 0 ? registry.time : summaries[position - 1]?.time
        guard let time, time.milliseconds > 0 else { return nil }
        return .milliseconds(max(0, now.wall.milliseconds - time.milliseconds)) + Limits.clockDistance
    }
}
