import Checks
import Consensus
import HashRing
import Membership

// Updates this node's replicas and links after a change of the registry.

extension NodeState {
    mutating func followRegistry(since before: Registry) {
        gossip.noteRegistry(version: registry.version)
        if registry.members != before.members || registry.pins != before.pins
            || registry.shardCount != before.shardCount
        {
            ring.update(
                registry, leavingOut: faults.contains(.placeByGossip) ? { [self] in health(of: $0) == .dead } : nil)
            updatePeers()
            for member in before.members where registry.member(member.node) == nil { expel(member.node) }
        }
        if registry.replicas != before.replicas {
            ring.updateCopies(registry)
            reconcileReplicas()
        }
        forgetContacts()
        effects.append(.registryChanged(registry))
        serveAwaitedVersions()
        for position in groups.indices where groups[position].isEstablishedLeader {
            scheduleRebalancing(of: position, soon: true)
        }
    }

    private mutating func serveAwaitedVersions() {
        guard !awaitingVersion.isEmpty else { return }
        let version = registry.version
        for awaited in awaitingVersion where awaited.version <= version {
            events.append((awaited.ticket.operation, .registry(awaited.ticket.step, .success(awaited.outcome))))
        }
        awaitingVersion.removeAll { $0.version <= version }
    }

    /// Fails calls whose change was committed but did not reach this node's copy of the registry in time.
    mutating func giveUpAwaitedVersions() {
        let time = now.monotonic
        for awaited in awaitingVersion where awaited.due <= time {
            events.append((awaited.ticket.operation, .registry(awaited.ticket.step, .failure(.deposed))))
        }
        awaitingVersion.removeAll { $0.due <= time }
    }

    // MARK: Replicas

    /// Creates and drops local replicas to match the registry.
    mutating func reconcileReplicas() {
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
            rules: faults.ofConsensus)
        groups[position].handedOut = .zero
        groups[position].generation = generation
        var write = GroupWrite(group: key)
        write.create = replica
        write.generation = generation
        effects.append(.persist(persists.issue(.other), write))
        if case .shard(let shard) = key {
            summaries[shard.index] = nil
            open(shard, generation: generation, at: position)
        }
        touch(position)
    }

    private mutating func drop(_ position: Int) {
        if groups[position].leaderState != .following { stepDown(at: position) }
        loseAwaited(at: position)
        let key = groups[position].key
        var group = HostedGroup(key)
        group.generation = groups[position].generation
        group.opening = groups[position].opening
        groups[position] = group
        var write = GroupWrite(group: key)
        write.remove = true
        effects.append(.persist(persists.issue(.removal(key)), write))
        if case .shard(let shard) = key { summaries[shard.index] = nil }
    }

    /// Deletes the shard's file after the deletion of its log is durable. A log must never exist without its file. If a
    /// new replica was created meanwhile, the old file is already closed and is deleted at the next start.
    mutating func finishDrop(of key: GroupKey) {
        guard case .shard(let shard) = key, let position = position(of: key), groups[position].raft == nil else {
            return
        }
        effects.append(.dropShard(shard))
    }

    mutating func open(_ shard: ShardID, generation: UInt64, at position: Int) {
        groups[position].opening += 1
        effects.append(.openShard(shard, generation: generation))
    }

    /// The seed for a replica's randomized timeouts, different for each replica.
    private func entropySeed(_ replica: ReplicaID) -> UInt64 {
        replica.rawValue &* 0x9E37_79B9_7F4A_7C15 ^ UInt64(truncatingIfNeeded: identity.node.rawValue)
    }
}

extension PeerAddress {
    /// `HOST:PORT`, `[HOST]:PORT` for IPv6; `nil` for anything else.
    init?(text: String) {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]) else {
            return nil
        }
        var host = String(text[..<colon])
        if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) }
        guard let address = try? PeerAddress(host: host, port: port) else { return nil }
        self = address
    }
}
