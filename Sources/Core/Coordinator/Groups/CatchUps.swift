import Consensus

/// What a leader knows about the replicas that are behind: learners that are not caught up, and followers that need a
/// snapshot.
///
/// A snapshot is useful only together with the entries after it. So the leader holds them in its log from the start of
/// the copy until the replica has caught up. It also notices a replica that makes no replication progress. Time is counted in checks,
/// as in ``DiskWatch``.
struct CatchUps: Sendable {
    /// Where a replica's snapshot is.
    enum Copy: Sendable {
        case none
        /// It waits for this node's other snapshots.
        case queued
        /// It is being taken or sent.
        case running
    }

    private struct Record: Sendable {
        /// The log entries after this index are kept until the replica has them.
        var held: LogIndex?
        var match: LogIndex = .zero
        /// The smallest distance to the commit index so far.
        var leastLag: UInt64 = .max
        /// The number of checks since the replica's lag last reached a new minimum. Checks while it was unreachable or
        /// queued do not count.
        var idleChecks: Int = 0
        /// The number of checks since the replica last acknowledged an entry or was receiving a snapshot.
        var silentChecks: Int = 0
        /// The checks until the next copy may begin.
        var restChecks: Int = 0
        var hasBegun: Bool = false
        var hasReceived: Bool = false
        /// Whether a copy was begun again since the last check.
        var isRepeated: Bool = false
        var isStalled: Bool = false
        var isReachable: Bool = true

        mutating func check(match: LogIndex, commit: LogIndex, copy: Copy, isReachable: Bool) {
            let hasAdvanced = match > self.match
            let lag = commit.rawValue - min(match, commit).rawValue
            self.match = match
            self.isReachable = isReachable
            silentChecks = hasAdvanced || copy != .none ? 0 : silentChecks + 1
            restChecks = max(0, restChecks - 1)
            if silentChecks >= Limits.heldChecks { held = nil }
            if hasAdvanced, lag < leastLag {
                noteProgress(lag: lag)
            } else if isReachable, copy != .queued {
                idleChecks += 1
            }
            // A snapshot transfer may take long, so it has a higher limit. A repeated transfer does not, because the
            // time of the first was wasted.
            let limit = copy == .running && !isRepeated ? Limits.copyChecks : Limits.catchUpChecks
            isStalled = isReachable && (isStalled || idleChecks >= limit)
            isRepeated = false
        }

        mutating func noteProgress(lag: UInt64) { (leastLag, idleChecks, isStalled) = (lag, 0, false) }

        var idleSeconds: Int { Int((Limits.announcementInterval * idleChecks).components.seconds) }
    }

    private var records: [ReplicaID: Record] = [:]

    // MARK: Copies

    /// Whether a snapshot transfer may begin. After a failed transfer to a stalled replica there is a back-off, so that
    /// the leader does not copy the whole shard again and again.
    func mayCopy(to replica: ReplicaID) -> Bool { records[replica]?.restChecks ?? 0 == 0 }

    /// Notes the start of a copy, which will contain at least the entries through `index`.
    mutating func beginCopy(to replica: ReplicaID, through index: LogIndex) {
        var record = records[replica] ?? Record()
        (record.held, record.isRepeated, record.hasBegun) = (index, record.hasBegun, true)
        records[replica] = record
    }

    /// Notes the end of a copy. `index` is the snapshot's last index, or `nil` after a failure.
    mutating func endCopy(to replica: ReplicaID, through index: LogIndex?) {
        guard var record = records[replica] else { return }
        record.held = index
        if index == nil {
            if record.isStalled { record.restChecks = Limits.copyRestChecks }
        } else if !record.hasReceived {
            // Only the first snapshot is progress. A replica that needs one after another never catches up.
            record.hasReceived = true
            record.noteProgress(lag: .max)
        }
        records[replica] = record
    }

    /// The index after which the log must be kept, if any. A replica that needs entries that are gone loses its claim,
    /// and gets another snapshot.
    mutating func held(in log: ReplicatedLog, for followers: [FollowerStatus]) -> LogIndex? {
        followers.compactMap { follower -> LogIndex? in
            guard let held = records[follower.id]?.held else { return nil }
            let index = max(held, follower.match)
            if log.cost(after: index) != nil { return index }
            records[follower.id]?.held = nil
            return nil
        }.min()
    }

    /// Stops holding the log, which has become too large.
    mutating func releaseLog() {
        for replica in records.keys { records[replica]?.held = nil }
    }

    /// The replicas for which the log is held, and that can be expected to take it. They are in no order.
    var promisingCopies: [ReplicaID] {
        records.compactMap { $1.held != nil && $1.isReachable && !$1.isStalled ? $0 : nil }
    }

    // MARK: Progress

    /// The replicas that make no replication progress, in order of their ids.
    var stalled: [(replica: ReplicaID, seconds: Int)] {
        records.filter(\.value.isStalled).map { ($0.key, $0.value.idleSeconds) }.sorted { $0.0 < $1.0 }
    }

    /// Whether the replica was behind at the last check, or a copy has begun since.
    func follows(_ replica: ReplicaID) -> Bool { records[replica] != nil }

    /// Checks a follower that is behind. Returns the seconds without progress if a stall begins.
    ///
    /// - Parameter kept: the entries that the log keeps for every follower.
    mutating func check(_ follower: FollowerStatus, in status: Status, copy: Copy, isReachable: Bool, kept: UInt64)
        -> Int?
    {
        var record = records.removeValue(forKey: follower.id) ?? Record()
        let isNear = follower.match >= status.base.index && follower.match.rawValue + kept >= status.commit.rawValue
        if copy == .none, isNear, follower.isCaughtUp { return nil }
        let wasStalled = record.isStalled
        record.check(match: follower.match, commit: status.commit, copy: copy, isReachable: isReachable)
        if isReachable || record.held != nil { records[follower.id] = record }
        return record.isStalled && !wasStalled ? record.idleSeconds : nil
    }

    /// Forgets the replicas that have left the group.
    mutating func keep(only configuration: Configuration) {
        records = records.filter { configuration.contains($0.key) }
    }
}
