import Consensus
import HashRing
import ShardMessages

// A replica's log and file: how they are created, opened and deleted.

extension HostedGroup {
    mutating func createReplica(_ replica: ReplicaID, on node: NodeID, rules: any RaftRules, in agenda: inout Agenda) {
        // The randomized timeouts differ for each replica.
        let seed = replica.rawValue &* 0x9E37_79B9_7F4A_7C15 ^ UInt64(truncatingIfNeeded: node.rawValue)
        raft = RaftGroup(
            id: replica, settings: Limits.raftSettings(for: key), restored: .joining, seed: seed,
            now: agenda.now.monotonic,
            rules: rules)
        handedOut = .zero
        generation += 1
        agenda.persist(GroupWrite(group: key, create: replica, generation: generation), as: .other)
        if case .shard(let shard) = key {
            summary = nil
            open(shard, generation: generation, in: &agenda)
        }
        touch(in: &agenda)
    }

    /// Forgets the replica and deletes its log. What a later replica needs is kept.
    mutating func dropReplica(in agenda: inout Agenda) {
        loseAwaited(in: &agenda)
        var empty = HostedGroup(key)
        empty.generation = generation
        empty.opening = opening
        empty.rebalancing = rebalancing
        empty.finding = finding
        self = empty
        agenda.persist(GroupWrite(group: key, remove: true), as: .removal(key))
    }

    /// Deletes the shard's file after the deletion of its log is durable. A log must never exist without its file. If a
    /// new replica was created meanwhile, the old file is already closed and is deleted at the next start.
    func finishDrop(in agenda: inout Agenda) {
        if case .shard(let shard) = key, raft == nil { agenda.emit(.dropShard(shard)) }
    }

    /// Completes an installation after the snapshot has become durable. Returns the image if it is of the registry.
    mutating func finishInstallation(through id: PersistID, in agenda: inout Agenda) -> Registry? {
        guard let installed = installing, installed.persist <= id else { return nil }
        installing = nil
        retention = LogRetention()
        if case .shard(let shard) = key { open(shard, generation: installed.generation, in: &agenda) }
        return installed.image
    }

    private mutating func open(_ shard: ShardID, generation: UInt64, in agenda: inout Agenda) {
        opening += 1
        agenda.emit(.openShard(shard, generation: generation))
    }

    /// Handles an opened shard file, either empty or from a snapshot.
    mutating func handleOpened(_ found: ShardSummary?, in agenda: inout Agenda) {
        opening -= 1
        guard opening == 0, raft != nil, let found else { return }
        summary = found
        raft?.applied(through: LogIndex(found.applied), now: agenda.now.monotonic)
        touch(in: &agenda)
    }
}
