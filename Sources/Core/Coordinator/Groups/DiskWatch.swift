import Consensus
import HashRing

/// Detects that a replica's disk hangs without an error. Heartbeats need no disk, so such a leader would keep its group
/// and answer nothing.
///
/// A long job looks the same, and all replicas may run it at once. So a stall only moves the leadership to a replica that
/// is not stalled. If there is none, the leader stays. A stalled follower still counts for the quorum.
struct DiskWatch: Sendable {
    /// The number of checks in a row at which the same job was the oldest of its queue. Checks are counted instead of
    /// seconds, so that a paused process does not blame its disk.
    private struct Wait<Job: Equatable & Sendable>: Sendable {
        private var job: Job?
        private(set) var checks = 0

        mutating func note(oldest: Job?) {
            checks = oldest != nil && oldest == job ? checks + 1 : 0
            job = oldest
        }
    }

    private var write = Wait<PersistTicket>()
    private var entry = Wait<LogIndex>()
    private var query = Wait<QueryID>()
    /// Counts the offers of leadership, so that the voters get them in turn.
    fileprivate var offers = 0
    private(set) var isStalled = false

    /// Whether the replica declines leadership. This begins before a stall, because nodes check at different moments.
    var isBusy: Bool { max(write.checks, entry.checks, query.checks) >= Limits.busyChecks }

    /// The shard's thread has finished a job, perhaps of another shard. So its own jobs only wait for their turn.
    mutating func noteProgressOfThread() {
        entry.note(oldest: nil)
        query.note(oldest: nil)
    }

    /// Takes the oldest unfinished job of each kind. Returns whether a stall begins.
    fileprivate mutating func check(write: PersistTicket?, entry: LogIndex?, query: QueryID?, isTakingSnapshot: Bool)
        -> Bool
    {
        let wasStalled = isStalled
        self.write.note(oldest: write)
        self.entry.note(oldest: entry)
        self.query.note(oldest: query)
        let limit = isTakingSnapshot ? Limits.snapshotChecks : Limits.stalledChecks
        isStalled = self.write.checks >= Limits.stalledChecks || max(self.entry.checks, self.query.checks) >= limit
        return isStalled && !wasStalled
    }
}

extension Replica {
    /// Whether the replica ignores a message because of its disk.
    func isTooBusy(for message: Consensus.Message.Body) -> Bool {
        guard disk.isBusy else { return false }
        if case .append = message { return raft.commit.rawValue > raft.applied.rawValue + Limits.stalledEntries }
        return message == .campaignNow
    }

    /// Takes the oldest unfinished write and query. Returns whether the replica should offer its leadership.
    mutating func checkDisk(write: PersistTicket?, query: QueryID?, isTakingSnapshot: Bool, in agenda: inout Agenda)
        -> Bool
    {
        let status = raft.status
        let entry = status.applied < handedOut ? status.applied.next : nil
        if disk.check(write: write, entry: entry, query: query, isTakingSnapshot: isTakingSnapshot) {
            agenda.raise(.diskStalled(key))
        }
        return disk.isStalled && status.transferee == nil
    }

    mutating func offerLeadership(to voters: [FollowerStatus], in agenda: inout Agenda) {
        guard !voters.isEmpty else { return }
        disk.offers += 1
        transferLeadership(to: voters[disk.offers % voters.count].id, in: &agenda)
    }
}
