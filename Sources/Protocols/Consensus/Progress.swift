import DequeModule

/// The leader's replication state for one replica.
package struct Progress: Sendable {
    let id: ReplicaID
    var lists: Lists
    /// The last index known to match the leader's log and to be on the replica's disk.
    package var match = LogIndex.zero
    /// The next entry to send.
    package var next: LogIndex
    var mode = Mode.probe(isWaiting: false)
    /// The last commit index sent in an append.
    var sentCommit = LogIndex.zero
    /// The time of the last answer; initially the time at which tracking began.
    var lastHeard: Duration
    /// Whether the replica has answered in this term.
    var hasAnswered = false
    /// The last read round that the replica confirmed.
    var round: UInt64 = 0
    /// `match` at the last heartbeat answer, to detect lost appends.
    var matchAtHeartbeat = LogIndex.zero
    var catchUp: CatchUp
    /// Whether the last commit did not need this voter, so that its entries may be held back.
    var isSpare: Bool = false

    package init(id: ReplicaID, lists: Lists, next: LogIndex, now: Duration) {
        self.id = id
        self.lists = lists
        self.next = next
        lastHeard = now
        catchUp = CatchUp(start: now)
    }

    /// How a leader sends to a replica.
    enum Mode: Hashable, Sendable {
        /// One append at a time, until the logs are known to match.
        case probe(isWaiting: Bool)
        /// Pipelined appends, up to the in-flight limits.
        case replicate(Inflight)
        /// No appends: the replica needs a snapshot through at least this index.
        case snapshot(atLeast: LogIndex)
    }

    /// The lists of the configuration that contain a replica.
    package struct Lists: OptionSet, Hashable, Sendable {
        package let rawValue: UInt8
        package init(rawValue: UInt8) { self.rawValue = rawValue }
        package static let incoming = Lists(rawValue: 1)
        package static let outgoing = Lists(rawValue: 2)
        package static let learner = Lists(rawValue: 4)

        package init(of id: ReplicaID, in configuration: Configuration) {
            self = []
            if configuration.voters.contains(id) { insert(.incoming) }
            if configuration.outgoing.contains(id) { insert(.outgoing) }
            if configuration.learners.contains(id) { insert(.learner) }
        }
    }

    var isVoter: Bool { !lists.isDisjoint(with: [.incoming, .outgoing]) }

    /// Switches to probing at `next`, but not before `match.next`.
    mutating func probe(from next: LogIndex) {
        self.next = max(next, match.next)
        sentCommit = min(sentCommit, self.next.previous)
        mode = .probe(isWaiting: false)
    }

    /// Records that an append with `count` entries was sent.
    mutating func sent(count: Int, bytes: Int, commit: LogIndex) {
        sentCommit = max(sentCommit, commit)
        switch mode {
        case .probe:
            mode = .probe(isWaiting: true)
        case .replicate(var inflight):
            guard count > 0 else { return }
            // Release the enum's copy, so that `inflight` changes in place.
            mode = .probe(isWaiting: true)
            next = LogIndex(next.rawValue + UInt64(count))
            inflight.add(last: next.previous, bytes: bytes)
            mode = .replicate(inflight)
        case .snapshot:
            break
        }
    }

    /// Records an acknowledgement through `index`. Returns whether `match` advanced.
    mutating func accepted(through index: LogIndex, base: LogIndex) -> Bool {
        let didAdvance = index > match
        if didAdvance {
            match = index
            next = max(next, index.next)
        }
        switch mode {
        case .probe:
            // An answer to the probe reaches at least `match`. If each older one ended the probe too, the whole window
            // would be sent again for each, and reordered messages would multiply.
            guard index == match else { break }
            next = match.next
            mode = .replicate(Inflight())
        case .replicate(var inflight):
            mode = .probe(isWaiting: false)
            inflight.free(through: index)
            mode = .replicate(inflight)
        case .snapshot:
            if match >= base {
                next = match.next
                mode = .replicate(Inflight())
            }
        }
        return didAdvance
    }

    /// Records that the append after `index` was rejected, and probes after `hint`. Ignores an outdated rejection.
    mutating func rejected(index: LogIndex, hint: LogIndex) {
        switch mode {
        case .replicate: guard index > match else { return }
        case .probe: guard next.previous == index else { return }
        case .snapshot: return
        }
        probe(from: min(index, hint.next))
    }

    /// Whether appends were probably lost: some are in flight, and none was acknowledged since the last heartbeat
    /// answer.
    package var hasStalled: Bool {
        guard case .replicate(let inflight) = mode else { return false }
        return !inflight.isEmpty && match == matchAtHeartbeat
    }
}

/// The unacknowledged appends to one follower, in order.
struct Inflight: Hashable, Sendable {
    private struct Sent: Hashable, Sendable {
        let last: LogIndex
        let bytes: Int
    }

    private var messages = Deque<Sent>()
    private(set) var bytes = 0

    var count: Int { messages.count }
    var isEmpty: Bool { messages.isEmpty }

    mutating func add(last: LogIndex, bytes: Int) {
        messages.append(Sent(last: last, bytes: bytes))
        self.bytes += bytes
    }

    /// Removes the appends that end at or before `index`.
    mutating func free(through index: LogIndex) {
        while let first = messages.first, first.last <= index {
            bytes -= first.bytes
            messages.removeFirst()
        }
    }
}

/// Measures whether a learner keeps up (thesis, section 4.2.1). In each round it must reach the commit index from the
/// start of the round. It is caught up while a round takes at most one election timeout.
struct CatchUp: Hashable, Sendable {
    private var target = LogIndex.zero
    private var start: Duration
    private var lastRoundWasInTime = false
    private var hasTarget = false

    init(start: Duration) { self.start = start }

    mutating func observe(match: LogIndex, commit: LogIndex, now: Duration, timeout: Duration) {
        if hasTarget {
            guard match >= target else { return }
            lastRoundWasInTime = now - start <= timeout
        }
        hasTarget = true
        target = commit
        start = now
    }

    /// Whether the last round finished in time and the current round is not overdue.
    func isCaughtUp(match: LogIndex, now: Duration, timeout: Duration) -> Bool {
        lastRoundWasInTime && (now - start <= timeout || match >= target)
    }
}
