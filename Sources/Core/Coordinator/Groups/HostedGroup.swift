import Consensus
import HashRing
import Invariants
import ShardMessages
import Values

/// A Raft group as this node hosts it: the life of its replica, and what outlasts one.
///
/// Only the transitions below change that life. The registry decides when a replica is created or dropped
/// (`Reconfiguring.swift`), and `Repair.swift` decides when a damaged one stops.
///
///               createReplica           noteDamage            stopReplica
///     absent ----------------> running ------------> damaged -------------> stopped
///        ^                        |                     |                      |
///        +------------------------+---------------------+----------------------+
///                                         dropReplica
///
/// A replica that is on the disk at the node's start begins as running. A damaged one works like a running one, and a group's
/// only replica never stops. Independently of damage, the shard's file goes through these steps:
///
///     createReplica ---------------------------------+
///                                                    +--> opening --handleOpened--> open
///     beginInstallation --> finishInstallation ------+
///
/// A leader steps down before its replica stops or is dropped. Its queries and unproposed commands can then safely go to the
/// next leader (`Proposing.swift`). Those in the log fail with an unknown outcome, because the other replicas may apply them.
struct HostedGroup: Sendable {
    enum Life: Hashable, Sendable {
        case absent
        case running(ReplicaID)
        case damaged(ReplicaID)
        /// Its log and its file stay on the disk, but it must not run again.
        case stopped(ReplicaID)

        /// The replica whose files this node has.
        var heldID: ReplicaID? {
            switch self {
            case .absent: nil
            case .running(let id), .damaged(let id), .stopped(let id): id
            }
        }

        /// The replica, if it takes part in its group.
        var activeID: ReplicaID? {
            switch self {
            case .running(let id), .damaged(let id): id
            case .absent, .stopped: nil
            }
        }

        /// The replica, if it is to be replaced.
        var damagedID: ReplicaID? {
            switch self {
            case .damaged(let id), .stopped(let id): id
            case .absent, .running: nil
            }
        }
    }

    /// The stages of this node's leadership of the group.
    enum LeaderState: Hashable, Sendable {
        /// This node is not the leader.
        case following
        /// Elected; the first entry of its own term is not applied yet.
        case elected
        /// Applying the registry's configuration and resuming the work of previous leaders.
        case recovering(Leadership)
        case serving(Leadership)

        var leadership: Leadership? {
            switch self {
            case .following, .elected: nil
            case .recovering(let leadership), .serving(let leadership): leadership
            }
        }
    }

    /// The term of this node's leadership and its start on the monotonic clock.
    struct Leadership: Hashable, Sendable {
        var term: Term
        var since: Duration
    }

    let key: GroupKey
    private(set) var life: Life = .absent
    /// All that ends with an active replica. It is kept outside ``life``, because an enum's payload cannot be changed in
    /// place. After a copy, the next append would copy the whole log.
    private(set) var replica: Replica?
    var leaderState: LeaderState = .following
    var rebalancing: Rebalancing = Rebalancing()

    /// The generation of the shard's file. Each replica and each snapshot gets a new one.
    private(set) var generation: UInt64 = 0
    /// The `openShard` effects that are not answered. While there are any, inputs about the shard refer to an older file.
    private var pendingOpens: Int = 0
    /// The shard's state after the last applied batch. Like the digests, it describes the file, which a stopped replica keeps.
    private(set) var summary: ShardSummary?
    var digests: ReplicaDigests = ReplicaDigests()
    /// The latest damage that was found here, and when on the monotonic clock.
    var finding: (detail: String, time: Duration)?

    /// A group without a replica on this node.
    init(_ key: GroupKey) { self.key = key }

    init(_ stored: RestoredNode.Group, summary: ShardSummary?, seed: UInt64, now: Duration, rules: any RaftRules) {
        key = stored.key
        life = .running(stored.replica)
        replica = Replica(stored.replica, of: key, restored: stored.restored, seed: seed, now: now, rules: rules)
        generation = stored.generation
        self.summary = summary
    }

    var isActive: Bool { life.activeID != nil }
    /// Whether the replica is active, and inputs about the shard refer to its present file.
    var isOpen: Bool { isActive && pendingOpens == 0 }
    var leads: Bool { replica?.raft.isLeader ?? false }
    /// Whether this node is the established leader and accepts commands and queries.
    var isEstablishedLeader: Bool { leaderState.leadership != nil }

    /// Changes the active replica in place. Returns `nil` if there is none. Frequent reads use it too, because
    /// unwrapping ``replica`` may copy it.
    @discardableResult @inline(__always)
    mutating func withReplica<Value>(_ change: (inout Replica) -> Value) -> Value? { replica?.update(change) }

    /// Passes a Raft message to the replica. A new one ignores messages until its first file exists, so a leader adds
    /// replicas no faster than this node creates their files.
    mutating func receive(_ message: Consensus.Message, in agenda: inout Agenda) {
        if pendingOpens > 0, summary == nil { return }
        replica?.receive(message, in: &agenda)
    }

    // MARK: A replica's life

    mutating func createReplica(_ id: ReplicaID, on node: NodeID, rules: any RaftRules, in agenda: inout Agenda) {
        Invariant.check(life == .absent, "a node holds one replica of a group")
        // The randomized timeouts differ for each replica.
        let seed = id.rawValue &* 0x9E37_79B9_7F4A_7C15 ^ UInt64(truncatingIfNeeded: node.rawValue)
        life = .running(id)
        replica = Replica(id, of: key, restored: .joining, seed: seed, now: agenda.now.monotonic, rules: rules)

        generation += 1
        agenda.persist(GroupWrite(group: key, create: id, generation: generation), as: .other)
        openFile(in: &agenda)
        replica?.touch(in: &agenda)
    }

    mutating func noteDamage() {
        if case .running(let id) = life { life = .damaged(id) }
    }

    /// To the other replicas this is like a crash.
    mutating func stopReplica(in agenda: inout Agenda) {
        Invariant.check(life.damagedID != nil, "only a damaged replica stops")
        if case .damaged(let id) = life { endReplica(as: .stopped(id), in: &agenda) }
    }

    /// Forgets the replica and deletes its log.
    mutating func dropReplica(in agenda: inout Agenda) {
        endReplica(as: .absent, in: &agenda)
        summary = nil
        digests = ReplicaDigests()
        agenda.persist(GroupWrite(group: key, remove: true), as: .removal(key))
    }

    private mutating func endReplica(as next: Life, in agenda: inout Agenda) {
        Invariant.check(leaderState == .following, "a leader steps down before its replica ends")
        replica?.loseAwaited(in: &agenda)
        Invariant.check(replica?.hasWaiters != true, "a stopped replica awaits no proposal and no read")
        replica = nil
        life = next
    }

    // MARK: Its file

    /// Deletes the shard's file after the deletion of its log is durable. A log must never exist without its file. If a
    /// new replica was created meanwhile, the old file is already closed and is deleted at the next start.
    func finishDrop(in agenda: inout Agenda) {
        if case .shard(let shard) = key, !isActive { agenda.emit(.dropShard(shard)) }
    }

    /// Replaces the replica's log and state by a snapshot, which a shard stores under the next ``generation``.
    mutating func beginInstallation(_ installation: Replica.Installation, in agenda: inout Agenda) {
        if case .shard = key { generation += 1 }
        replica?.restart(from: installation, in: &agenda)
    }

    /// Completes an installation if its snapshot has become durable. Returns the image if it is of the registry.
    mutating func finishInstallation(through id: PersistID, in agenda: inout Agenda) -> Registry? {
        guard let installed = replica?.takeInstallation(durableThrough: id) else { return nil }
        openFile(in: &agenda)
        return installed.image
    }

    private mutating func openFile(in agenda: inout Agenda) {
        guard case .shard(let shard) = key else { return }
        pendingOpens += 1
        agenda.emit(.openShard(shard, generation: generation))
    }

    /// Handles an opened shard file, either empty or from a snapshot.
    mutating func handleOpened(_ found: ShardSummary?, in agenda: inout Agenda) {
        pendingOpens -= 1
        guard isOpen, let found else { return }
        summary = found
        replica?.raft.applied(through: LogIndex(found.applied), now: agenda.now.monotonic)
        replica?.touch(in: &agenda)
    }

    /// Delivers the outcomes of a shard's applied batch to their operations.
    mutating func handleApplied(_ batch: AppliedBatch, in agenda: inout Agenda) {
        summary = batch.summary
        for applied in batch.outcomes {
            if case .digest(let bytes) = applied.outcome { digests.take(bytes, at: LogIndex(applied.index)) }
            replica?.deliver(.outcome(applied.outcome), ofEntry: LogIndex(applied.index), in: &agenda)
        }
        replica?.noteApplied(through: LogIndex(batch.summary.applied), in: &agenda)
    }

    /// The maximum staleness of the local replica. Returns `nil` if the replica is missing, being opened or empty. Also
    /// returns `nil` if this node is the only voter, because a linearizable read is then local.
    ///
    /// Without a confirmation since startup, the time of the last applied entry is used. No later entry is older.
    func staleness(at now: Moment, registryTime: Timestamp) -> Duration? {
        guard isOpen, let replica, replica.installation == nil, !replica.isOnlyVoter else { return nil }
        if let moment = replica.reads.safeTime(handedOut: replica.handedOut) {
            return max(.zero, now.monotonic - moment)
        }
        let time = key == .registry ? registryTime : summary?.time
        guard let time, time.milliseconds > 0 else { return nil }
        // The age of an entry is unknown if the clocks were set back since.
        guard time.era == now.wall.era, time <= now.wall.adding(seconds: Limits.clockSetBackSeconds) else { return nil }
        return .milliseconds(max(0, now.wall.milliseconds - time.milliseconds)) + Limits.clockDistance
    }

    // MARK: Invariants

    /// The first invariant that does not hold. They all hold whenever the coordinator has handled its inputs.
    mutating func violation() -> String? {
        guard pendingOpens >= 0 else { return "a file opens only when it was asked to" }
        guard life.damagedID == nil || finding != nil else { return "a damaged replica has a finding" }
        guard life.activeID == withReplica({ $0.raft.id }) else { return "a replica runs exactly while it is active" }
        guard isActive || leaderState == .following else { return "a leader has a replica" }
        return replica?.violation(in: leaderState)
    }
}

extension Replica {
    @inline(__always)
    fileprivate mutating func update<Value>(_ change: (inout Replica) -> Value) -> Value { change(&self) }
}

extension GroupTable where Value == HostedGroup {
    var isDiskStalled: Bool { contains { $0.replica?.disk.isStalled == true } }

    /// The total number of entries that the replicas have applied; `nil` while an entry is being written.
    var appliedEntries: UInt64? {
        guard !contains(where: { $0.replica?.proposals.isWriting == true }) else { return nil }
        return reduce(0) { $0 + ($1.replica?.handedOut.rawValue ?? 0) }
    }
}
