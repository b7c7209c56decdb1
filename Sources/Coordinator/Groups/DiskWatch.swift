import Consensus
import HashRing

/// Detects that a replica's disk hangs without an error.
///
/// Heartbeats need no disk, so such a leader would keep its group and answer nothing. A stalled replica therefore ignores
/// Raft messages and does not campaign. To its group it has crashed: it loses the leadership and is not offered it again.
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

    var isStalled: Bool { max(write.checks, entry.checks, query.checks) >= Limits.stalledChecks }

    /// Takes the oldest unfinished job of each kind. Returns whether a stall begins.
    fileprivate mutating func check(write: PersistTicket?, entry: LogIndex?, query: QueryID?) -> Bool {
        let wasStalled = isStalled
        self.write.note(oldest: write)
        self.entry.note(oldest: entry)
        self.query.note(oldest: query)
        return isStalled && !wasStalled
    }
}

extension NodeState {
    /// Runs once in each ``Limits/announcementInterval``.
    mutating func watchDisk() {
        let (write, queries) = (agenda.oldestWrite, agenda.oldestQueries)
        for position in groups.indices {
            guard let applied = groups[position].raft?.status.applied else { continue }
            let key = groups[position].key
            let entry = applied < groups[position].handedOut ? applied.next : nil
            if groups[position].disk.check(write: write, entry: entry, query: queries[key]) {
                agenda.raise(.diskStalled(key))
            }
        }
    }
}
