import Checks
import Coding
import Consensus
import HashRing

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

    /// Older than the registry that the node acts on only while a newcomer catches up with its join image.
    private(set) var state = Registry()
    private var awaitingFounding: [Ticket] = []
    private var awaitingVersion: [AwaitedVersion] = []

    mutating func install(_ image: Registry) { state = image }

    /// Applies committed entries of group 0 synchronously. Its state is small and in memory.
    /// Returns whether the state changed.
    mutating func apply(_ entries: [Entry], of group: inout HostedGroup, rules: any NodeRules, in agenda: inout Agenda)
        -> Bool
    {
        let before = state
        for entry in entries {
            guard case .command(let bytes) = entry.payload else { continue }
            // Skipping an unreadable entry would make this registry diverge from the others.
            guard let command = try? RegistryEntry(encoded: bytes) else {
                preconditionFailure("entry \(entry.index) of the registry is of a later version than this program")
            }
            let outcome = rules.apply(command.command, at: command.stamp, to: &state)
            let ticket = group.takeTicket(at: entry.index, in: &agenda)
            agenda.complete(ticket, with: .registry(outcome))
        }
        guard let last = entries.last?.index else { return false }
        group.noteApplied(through: last, in: &agenda)
        guard state != before else { return false }
        keepImage(through: last, in: &agenda)
        return true
    }

    /// Persists the whole registry, so that its log up to `index` needs no replay and can be compacted.
    private mutating func keepImage(through index: LogIndex, in agenda: inout Agenda) {
        let write = GroupWrite(group: .registry, registry: RegistryImage(applied: index, bytes: state.encoded()))
        agenda.persist(write, as: .image(index))
    }

    /// Completes the ticket once there is a registry.
    mutating func awaitFounding(_ ticket: Ticket) { awaitingFounding.append(ticket) }

    fileprivate mutating func noteFounded(in agenda: inout Agenda) {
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

    fileprivate mutating func serveAwaitedVersions(upTo version: UInt64, in agenda: inout Agenda) {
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
            agenda.fail(awaited.ticket, .deposed)
        }
        awaitingVersion.removeAll { $0.due <= time }
    }
}

extension NodeState {
    /// Adopts the state of the local replica of group 0. A new member keeps its join image until the replica has caught
    /// up.
    mutating func adoptReplicated() {
        guard registryReplica.state.version >= registry.version else { return }
        let before = registry
        registry = registryReplica.state
        registryReplica.noteFounded(in: &agenda)
        if registry.settings != before.settings || before.version == 0 {
            agenda.emit(.settingsChanged(registry.settings))
        }
        followRegistry(since: before)
        // A new state version may bring services. A shard without a leader is configured by its next one.
        if before.version > 0, registry.stateVersion > before.stateVersion {
            for shard in shards where leads(shard) { propose(.configure(registry.domain), to: shard) }
        }
    }

    /// Compacts the registry's log after its image is durable. A few entries are kept for lagging followers.
    mutating func compactRegistry(through index: LogIndex) {
        guard index.rawValue > Limits.registryEntriesKept else { return }
        let through = LogIndex(index.rawValue - Limits.registryEntriesKept)
        guard let status = groups[0].raft?.status, groups[0].installing == nil, through > status.base.index else {
            return
        }
        groups[0].raft?.compact(through: through)
        agenda.emit(.compact(.registry, through: through, status.configuration))
    }

    /// Updates this node's replicas and links after a change of the registry.
    mutating func followRegistry(since before: Registry) {
        peers.noteRegistry(version: registry.version)
        if registry.members != before.members || registry.pins != before.pins
            || registry.shardCount != before.shardCount
        {
            ring.update(registry) { [rules, peers] in rules.isOnRing($0, health: peers.health(of: $0.node)) }
            peers.updatePeers(registry: registry, in: &agenda)
            for member in before.members where registry.member(member.node) == nil {
                peers.expel(member.node, registry: registry, in: &agenda)
            }
        }
        if registry.replicas != before.replicas {
            ring.updateCopies(registry)
            reconcileReplicas()
        }
        peers.forgetContacts(registry: registry, in: &agenda)
        agenda.emit(.registryChanged(registry))
        registryReplica.serveAwaitedVersions(upTo: registry.version, in: &agenda)
        for position in groups.indices where groups[position].isEstablishedLeader {
            groups[position].scheduleRebalancing(soon: true, in: &agenda)
        }
    }

    // MARK: Replicas

    /// Creates and drops local replicas to match the registry.
    private mutating func reconcileReplicas() {
        for position in groups.indices {
            let key = groups[position].key
            let wanted = registry.replica(of: key, on: identity.node)
            guard wanted != groups[position].raft?.id else { continue }
            if groups[position].raft != nil {
                // A newly founded registry lists no replicas until its layout is applied.
                guard !registry.replicas(of: key).isEmpty else { continue }
                drop(position)
            }
            if let wanted { create(wanted, at: position) }
        }
    }

    private mutating func create(_ replica: ReplicaID, at position: Int) {
        let key = groups[position].key
        let generation = groups[position].generation + 1
        groups[position].raft = RaftGroup(
            id: replica, settings: Settings(), restored: .joining, seed: entropySeed(replica), now: now.monotonic,
            rules: rules)
        groups[position].handedOut = .zero
        groups[position].generation = generation
        agenda.persist(GroupWrite(group: key, create: replica, generation: generation), as: .other)
        if case .shard(let shard) = key {
            groups[position].summary = nil
            groups[position].open(shard, generation: generation, in: &agenda)
        }
        groups[position].touch(in: &agenda)
    }

    private mutating func drop(_ position: Int) {
        if groups[position].leaderState != .following { stepDown(at: position) }
        groups[position].loseAwaited(in: &agenda)
        let key = groups[position].key
        groups[position].removeReplica()
        agenda.persist(GroupWrite(group: key, remove: true), as: .removal(key))
    }

    /// Deletes the shard's file after the deletion of its log is durable. A log must never exist without its file. If a
    /// new replica was created meanwhile, the old file is already closed and is deleted at the next start.
    mutating func finishDrop(of key: GroupKey) {
        guard case .shard(let shard) = key, let position = position(of: key), groups[position].raft == nil else {
            return
        }
        agenda.emit(.dropShard(shard))
    }

    /// The seed for a replica's randomized timeouts, different for each replica.
    private func entropySeed(_ replica: ReplicaID) -> UInt64 {
        replica.rawValue &* 0x9E37_79B9_7F4A_7C15 ^ UInt64(truncatingIfNeeded: identity.node.rawValue)
    }
}
