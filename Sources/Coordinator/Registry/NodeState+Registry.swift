import Checks
import Consensus
import HashRing

extension NodeState {
    /// Applies committed entries of group 0 synchronously. Its state is small and in memory.
    mutating func applyRegistry(_ entries: [Entry]) {
        let before = replicated
        for entry in entries {
            guard case .command(let bytes) = entry.payload else { continue }
            // Skipping an unreadable entry would make this registry diverge from the others.
            guard let command = try? RegistryEntry(encoded: bytes) else {
                preconditionFailure("entry \(entry.index) of the registry is of a later version than this program")
            }
            answerRegistry(replicated.apply(command.command, at: command.stamp, faults: faults), at: entry.index)
        }
        guard let last = entries.last?.index else { return }
        while let first = groups[0].applying.first, first.index <= last {
            groups[0].applying.removeFirst()
            lose(first, of: .registry, .fault)
        }
        groups[0].raft?.applied(through: last, now: now.monotonic)
        touch(0)
        guard replicated != before else { return }
        keepImage(through: last)
        adoptReplicated()
    }

    /// Adopts the state of the local replica of group 0. A new member keeps its join image until the replica has caught
    /// up.
    mutating func adoptReplicated() {
        guard replicated.version >= registry.version else { return }
        let before = registry
        registry = replicated
        for operation in awaitingRegistry { events.append((operation, .ready)) }
        awaitingRegistry = []
        if registry.settings != before.settings || before.version == 0 {
            effects.append(.settingsChanged(registry.settings))
        }
        followRegistry(since: before)
        // A new state version may bring services. A shard without a leader is configured by its next one.
        if before.version > 0, registry.stateVersion > before.stateVersion {
            for shard in shards where leads(shard) { propose(.configure(registry.domain), to: shard) }
        }
    }

    private mutating func answerRegistry(_ outcome: RegistryOutcome, at index: LogIndex) {
        while let first = groups[0].applying.first, first.index <= index {
            groups[0].applying.removeFirst()
            guard let ticket = first.ticket else { continue }
            events.append(
                (
                    ticket.operation,
                    .registry(ticket.step, first.index == index ? .success(outcome) : .failure(.fault))
                ))
        }
    }

    /// Persists the whole registry, so that its log up to `index` needs no replay and can be compacted.
    private mutating func keepImage(through index: LogIndex) {
        guard let bytes = try? replicated.image() else {
            preconditionFailure("a registry always has an image")
        }
        let write = GroupWrite(
            group: .registry,
            registry: RegistryImage(applied: index, bytes: bytes))
        effects.append(.persist(persists.issue(.image(index)), write))
    }

    /// Compacts the registry's log after its image is durable. A few entries are kept for lagging followers.
    mutating func compactRegistry(through index: LogIndex) {
        registryImage = index
        guard index.rawValue > Limits.registryEntriesKept else { return }
        let through = LogIndex(index.rawValue - Limits.registryEntriesKept)
        guard let status = groups[0].raft?.status, groups[0].installing == nil, through > status.base.index else {
            return
        }
        groups[0].raft?.compact(through: through)
        effects.append(.compact(.registry, through: through, status.configuration))
    }
}
