import DequeModule

// MARK: - Stored state

/// The state that a replica stores besides its log (Raft, figure 2, "persistent state").
package struct HardState: Hashable, Sendable {
    /// The latest term seen.
    package var term: Term
    /// The candidate that got this replica's vote in `term`.
    package var vote: ReplicaID?
    /// A lower bound of the commit index. It is written with every batch of entries, so it includes the commit index
    /// that the leader sent with them.
    package var commit: LogIndex

    /// The defaults are those of a new replica.
    package init(term: Term = .none, vote: ReplicaID? = nil, commit: LogIndex = .zero) {
        self.term = term
        self.vote = vote
        self.commit = commit
    }
}

/// The stored state from which a replica starts.
package struct Restored: Sendable {
    /// The last hard state that was written.
    package var hardState: HardState
    /// The last entry of the compacted prefix (or of the snapshot that the replica was built from).
    package var base: LogMark
    /// The active configuration at any index from `base` through `applied`.
    package var configuration: Configuration
    /// The log after `base`, without gaps.
    package var entries: [Entry]
    /// The last applied index, from `base.index` through the last entry.
    package var applied: LogIndex

    /// Collects the state read from disk.
    package init(
        hardState: HardState, base: LogMark, configuration: Configuration, entries: [Entry], applied: LogIndex
    ) {
        self.hardState = hardState
        self.base = base
        self.configuration = configuration
        self.entries = entries
        self.applied = applied
    }

    /// The state of a replica of a new group. All founding voters must get the same configuration.
    package static func founding(_ configuration: Configuration) -> Restored {
        Restored(
            hardState: HardState(), base: .zero, configuration: configuration, entries: [], applied: .zero)
    }

    /// The state of a replica that joins an existing group. It gets its configuration from the leader, and does not
    /// campaign until it is a voter.
    package static let joining = Restored.founding(Configuration(voters: []))
}

/// One atomic write. Writes must complete in the order of their ids.
///
/// A new commit index alone causes no write, so idle and read-only groups write nothing. It is included in the next
/// write.
package struct Persist: Hashable, Sendable {
    /// The sequence number.
    package let id: PersistID
    /// If set: first install this snapshot and drop the whole log.
    package let snapshot: Snapshot?
    /// If set: the new hard state.
    package let hardState: HardState?
    /// If set: drop all entries at and after this index before adding `entries`.
    package let truncateFrom: LogIndex?
    /// Entries to append. They follow the stored log without a gap.
    package let entries: [Entry]
}

// MARK: - Writes in progress

/// The writes in progress and the messages that wait for them.
///
/// Writes are numbered and finish in order. A message that promises durable state has a *gate*: the number of the write
/// with that state. The message is sent when that write is done.
struct Durability: Sendable {
    /// A write in progress.
    struct Write: Sendable {
        let id: PersistID
        /// The last log index that the write covers. A truncation lowers it.
        var last: LogIndex
        let snapshot: Snapshot?
    }

    struct Held: Sendable {
        let gate: PersistID
        let message: Message
    }

    /// The last write handed to the caller, and the last write completed.
    var issued = PersistID.zero
    var done = PersistID.zero
    /// Whether the hard state or the log changed since the last write was issued.
    var isDirty = false
    /// The write that covers the current term and vote.
    var termGate = PersistID.zero
    /// The hard state of the last write issued.
    var written: HardState
    var writes = Deque<Write>()
    var held: [Held] = []

    init(written: HardState) { self.written = written }

    /// The write that covers all changes so far.
    var gate: PersistID { isDirty ? issued.next : issued }

    /// Makes the writes in progress confirm no entry after `index`.
    mutating func limitWrites(to index: LogIndex) {
        for position in writes.indices {
            writes[position].last = min(writes[position].last, index)
        }
    }
}

extension RaftGroup {
    mutating func hardStateChanged() {
        durability.isDirty = true
        durability.termGate = durability.gate
    }

    mutating func takePersist() -> Persist? {
        guard durability.isDirty else { return nil }
        let entries = log.slice(from: log.issued.next, through: log.last, bytes: .max, count: .max)
        let hardState = rules.hardState(term: term, vote: vote, commit: commit)
        let persist = Persist(
            id: durability.issued.next,
            snapshot: unwrittenSnapshot,
            hardState: hardState == durability.written ? nil : hardState,
            truncateFrom: log.replacedFrom,
            entries: entries)
        durability.issued = persist.id
        durability.isDirty = false
        durability.written = hardState
        durability.writes.append(
            Durability.Write(id: persist.id, last: log.last, snapshot: persist.snapshot))
        unwrittenSnapshot = nil
        log.issued = log.last
        log.replacedFrom = nil
        return persist
    }

    /// Reports that the write `id` and all earlier writes are on disk.
    package mutating func persisted(_ id: PersistID, now: Duration) {
        clock = max(clock, now)
        guard id > durability.done, id <= durability.issued else { return }
        durability.done = id
        while let write = durability.writes.first, write.id <= id {
            durability.writes.removeFirst()
            log.durable = max(log.durable, min(write.last, log.last))
            if let snapshot = write.snapshot { finishInstallation(of: snapshot) }
        }
        releaseHeldMessages()
        if isLeader { updateOwnMatch(now: now) }
        countOwnVote(now: now)
    }
}

// MARK: - Messages that wait for a write

/// The state that must be on disk before a message is sent.
package enum Gate {
    /// None: the message makes no promise.
    case open
    /// The current term and vote. For vote requests and a leader's messages, which need not wait for entries.
    case term
    /// All changes so far. For acknowledgements and granted votes.
    case everything
}

extension RaftGroup {
    mutating func send(_ body: Message.Body, to: ReplicaID, after gate: Gate) {
        send(Message(from: id, to: to, term: term, body: body), after: gate)
    }

    mutating func send(_ message: Message, after gate: Gate) {
        let needed: PersistID =
            switch gate {
            case .open: .zero
            case .term: durability.termGate
            case .everything: durability.gate
            }
        if needed <= durability.done {
            outbox.append(message)
        } else {
            durability.held.append(Durability.Held(gate: needed, message: message))
        }
    }

    private mutating func releaseHeldMessages() {
        guard !durability.held.isEmpty else { return }
        let done = durability.done
        for held in durability.held where held.gate <= done { outbox.append(held.message) }
        durability.held.removeAll { $0.gate <= done }
    }
}
