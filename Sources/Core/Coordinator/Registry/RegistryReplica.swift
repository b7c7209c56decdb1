import Coding
import Consensus
import HashRing
import ShardMessages

/// Group 0's state as this node's replica has applied it, and the operations that wait for it to advance.
struct RegistryReplica: Sendable {
    /// An outcome from the registry's leader that waits until this node's copy reaches `version`.
    private struct AwaitedVersion: Sendable {
        let version: UInt64
        let ticket: Ticket
        let outcome: RegistryOutcome
        /// When the wait is given up, on the monotonic clock.
        let due: Duration
    }

    /// The replica's own state. It is older than the registry that the node acts on only while a new member catches up
    /// with the image that it received when joining.
    private(set) var state = Registry()
    /// How many more uses of invites need no new image. After a restart, the log replays them.
    private var usesUntilImage: Int = 0
    private var awaitingFounding: [Ticket] = []
    private var awaitingVersion: [AwaitedVersion] = []

    mutating func install(_ image: Registry) { state = image }

    /// Applies committed entries of group 0 synchronously. Its state is small and in memory.
    /// Returns whether the state changed.
    ///
    /// - Parameter known: the version of the registry that the node acts on. No older state is stored: after a restart,
    ///   it would name replicas that this node no longer has.
    mutating func apply(
        _ entries: [Entry], of group: inout HostedGroup, known: UInt64, rules: any NodeRules, in agenda: inout Agenda
    )
        -> Bool
    {
        let before = state
        var needsImage: Bool = false
        for entry in entries {
            guard case .command(let bytes) = entry.payload else { continue }
            // Skipping an unreadable entry would make this registry diverge from the others.
            guard let command = try? RegistryEntry(encoded: bytes) else {
                preconditionFailure("entry \(entry.index) of the registry is of a later version than this program")
            }
            if case .useInvite = command.command, usesUntilImage > 0 { usesUntilImage -= 1 } else { needsImage = true }
            let outcome = rules.apply(command.command, at: command.stamp, to: &state)
            group.withReplica { $0.deliver(.registry(outcome), ofEntry: entry.index, in: &agenda) }
        }
        guard let last = entries.last?.index else { return false }
        group.withReplica { $0.noteApplied(through: last, in: &agenda) }
        guard state != before else { return false }
        if needsImage, state.version >= known { keepImage(through: last, in: &agenda) }
        return true
    }

    /// Persists the whole registry, so that its log up to `index` needs no replay and can be compacted.
    private mutating func keepImage(through index: LogIndex, in agenda: inout Agenda) {
        let write = GroupWrite(group: .registry, registry: RegistryImage(applied: index, bytes: state.encoded()))
        agenda.persist(write, as: .image(index))
        usesUntilImage = state.invites.reduce(0) { $0 + $1.clients.count } / Limits.imageClientsPerLoggedUse
    }

    /// Sends the registry's snapshot to a follower. It is small enough to fit in the message.
    func sendSnapshot(
        to replica: ReplicaID, at node: NodeID, of group: inout HostedGroup, over peers: inout Peers,
        in agenda: inout Agenda
    ) {
        guard let raft = group.replica?.raft, let snapshot = raft.snapshot(at: raft.status.applied) else {
            return group.snapshotEnded(to: replica, through: nil, in: &agenda)
        }
        peers.post(.registrySnapshot(raft.snapshotMessage(snapshot, to: replica), image: state.encoded()), to: node)
        group.snapshotEnded(to: replica, through: snapshot.mark.index, in: &agenda)
    }

    /// Completes the ticket once there is a registry.
    mutating func awaitFounding(_ ticket: Ticket) { awaitingFounding.append(ticket) }

    mutating func noteFounded(in agenda: inout Agenda) {
        for ticket in awaitingFounding.takeAll() { agenda.complete(ticket, with: .done) }
    }

    /// Delivers a registry outcome once this node's copy has reached `version`.
    mutating func deliver(
        _ ticket: Ticket?, _ outcome: RegistryOutcome, version: UInt64, held: UInt64, in agenda: inout Agenda
    ) {
        guard let ticket else { return }
        if held >= version {
            agenda.complete(ticket, with: .registry(outcome))
        } else {
            let due = agenda.now.monotonic + Limits.callTimeout
            awaitingVersion.append(AwaitedVersion(version: version, ticket: ticket, outcome: outcome, due: due))
            agenda.schedule(.awaitedVersion, at: due)
        }
    }

    mutating func serveAwaitedVersions(upTo version: UInt64, in agenda: inout Agenda) {
        guard !awaitingVersion.isEmpty else { return }
        for awaited in awaitingVersion where awaited.version <= version {
            agenda.complete(awaited.ticket, with: .registry(awaited.outcome))
        }
        awaitingVersion.removeAll { $0.version <= version }
    }

    /// Fails calls whose change was committed but did not reach this node's copy of the registry in time.
    mutating func giveUpAwaitedVersions(in agenda: inout Agenda) {
        let time = agenda.now.monotonic
        for awaited in awaitingVersion where awaited.due <= time {
            agenda.fail(awaited.ticket, .deposed.at(.registry))
        }
        awaitingVersion.removeAll { $0.due <= time }
    }
}
