import Checks
import Consensus
import HashRing

extension NodeState {
    // MARK: Sending

    /// Starts a snapshot for a follower that needs compacted entries.
    mutating func wantSnapshot(_ request: SnapshotRequest, at position: Int) {
        guard let node = registry.node(of: request.to, in: groups[position].key), peers.isConnected(node) else {
            return snapshotEnded(to: request.to, through: nil, at: position)
        }
        if case .registry = groups[position].key {
            sendRegistry(to: request.to, at: node)
        } else {
            snapshots.add(position: position, replica: request.to, node: node)
            beginSnapshot()
        }
    }

    /// Sends the registry's snapshot. It is small enough to fit in the message.
    private mutating func sendRegistry(to replica: ReplicaID, at node: NodeID) {
        guard let raft = groups[0].raft, let snapshot = raft.snapshot(at: raft.status.applied),
            let image = try? replicated.image()
        else { return snapshotEnded(to: replica, through: nil, at: 0) }
        post(.registrySnapshot(raft.snapshotMessage(snapshot, to: replica), image: image), to: node)
        snapshotEnded(to: replica, through: snapshot.mark.index, at: 0)
    }

    private mutating func beginSnapshot() {
        while let transfer = snapshots.begin() {
            guard groups[transfer.position].leads, peers.isConnected(transfer.node),
                case .shard(let shard) = groups[transfer.position].key
            else {
                _ = snapshots.finish(transfer.id)
                snapshotEnded(to: transfer.replica, through: nil, at: transfer.position)
                continue
            }
            effects.append(.takeSnapshot(transfer.id, shard))
        }
    }

    /// Sends a finished snapshot file with its Raft metadata.
    mutating func tookSnapshot(_ id: TransferID, index: LogIndex?) {
        guard let transfer = snapshots.current, transfer.id == id else { return }
        guard let index, let raft = groups[transfer.position].raft, raft.isLeader,
            let snapshot = raft.snapshot(at: index), case .shard(let shard) = groups[transfer.position].key
        else {
            effects.append(.dropSnapshot(id))
            _ = snapshots.finish(id)
            snapshotEnded(to: transfer.replica, through: nil, at: transfer.position)
            return beginSnapshot()
        }
        snapshots.noteTaken(index)
        let header = SnapshotHeader(shard: shard, message: raft.snapshotMessage(snapshot, to: transfer.replica))
        effects.append(.sendSnapshot(id, to: transfer.node, header))
    }

    mutating func sentSnapshot(_ id: TransferID, isReceived: Bool) {
        guard let transfer = snapshots.finish(id) else { return }
        snapshotEnded(to: transfer.replica, through: isReceived ? transfer.index : nil, at: transfer.position)
        beginSnapshot()
    }

    mutating func abandonSnapshots(to node: NodeID) {
        for transfer in snapshots.removeWaiting(for: node) {
            snapshotEnded(to: transfer.replica, through: nil, at: transfer.position)
        }
    }

    private mutating func snapshotEnded(to replica: ReplicaID, through index: LogIndex?, at position: Int) {
        groups[position].raft?.snapshotSent(to: replica, through: index, now: now.monotonic)
        touch(position)
    }

    // MARK: Receiving

    /// Handles a received snapshot file. If Raft accepts it, it is installed atomically; otherwise it is discarded.
    mutating func receivedSnapshot(_ header: SnapshotHeader, at path: String, from node: NodeID) {
        guard let position = position(of: header.shard), let raft = groups[position].raft,
            raft.id == header.message.to, groups[position].installing == nil, registry.member(node) != nil,
            speaks(node, for: header.message.from, in: .shard(header.shard))
        else { return effects.append(.discardReceived(path: path)) }
        received = ReceivedFile(position: position, path: path)
        groups[position].raft?.receive(header.message, now: now.monotonic)
        touch(position)
        carryReady(of: position)
        if received != nil {
            received = nil
            effects.append(.discardReceived(path: path))
        }
    }

    mutating func receiveRegistry(_ message: Consensus.Message, image: [UInt8], from node: NodeID) {
        guard let raft = groups[0].raft, raft.id == message.to, groups[0].installing == nil,
            speaks(node, for: message.from, in: .registry),
            let registry = try? Registry(image: image)
        else { return }
        receivedRegistry = registry
        groups[0].raft?.receive(message, now: now.monotonic)
        touch(0)
        carryReady(of: 0)
        receivedRegistry = nil
    }

    /// Installs a snapshot that Raft accepted. The log is discarded, and the received file or image becomes the state.
    mutating func install(_ snapshot: Snapshot, _ id: PersistID, into write: inout GroupWrite, at position: Int) {
        // Entries covered by the snapshot are never applied here, so their outcomes are unknown.
        loseAwaited(at: position)
        var installation = GroupWrite.Installation(snapshot: snapshot, generation: 0, path: nil)
        if position == 0 {
            guard let registry = receivedRegistry, let bytes = try? registry.image() else {
                preconditionFailure("a snapshot of the registry comes with its image")
            }
            write.registry = RegistryImage(applied: snapshot.mark.index, bytes: bytes)
        } else {
            guard let file = received, file.position == position else {
                preconditionFailure("a snapshot of a shard comes with its file")
            }
            received = nil
            groups[position].generation += 1
            installation.generation = groups[position].generation
            installation.path = file.path
        }
        write.install = installation
        groups[position].installing = HostedGroup.Installing(
            persist: id, generation: installation.generation, image: receivedRegistry, through: snapshot.mark.index)
        groups[position].handedOut = snapshot.mark.index
    }

    /// Completes an installation after the snapshot has become durable.
    mutating func finishInstallation(at position: Int, through id: PersistID) {
        guard let installing = groups[position].installing, installing.persist <= id else { return }
        groups[position].installing = nil
        switch groups[position].key {
        case .registry:
            guard let image = installing.image else { return }
            replicated = image
            registryImage = installing.through
            adoptReplicated()
        case .shard(let shard): open(shard, generation: installing.generation, at: position)
        }
    }

    /// Handles an opened shard file, either empty or from a snapshot.
    mutating func opened(_ shard: ShardID, _ summary: ShardSummary) {
        guard let position = position(of: shard) else { return }
        groups[position].opening -= 1
        guard groups[position].opening == 0, groups[position].raft != nil else { return }
        summaries[shard.index] = summary
        groups[position].raft?.applied(through: LogIndex(summary.applied), now: now.monotonic)
        touch(position)
    }
}

/// A received snapshot file that Raft has not accepted yet.
struct ReceivedFile: Sendable {
    let position: Int
    let path: String
}
