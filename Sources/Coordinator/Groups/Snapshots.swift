import Checks
import Coding
import Consensus
import HashRing

/// Snapshots in transit. They are sent one at a time, so that they do not slow down the node's other work.
struct Snapshots: Sendable {
    fileprivate struct Transfer: Sendable {
        let id: TransferID
        let position: Int
        let replica: ReplicaID
        let node: NodeID
        /// The snapshot's index, once it is taken.
        var index: LogIndex?
    }

    /// The payload of a received snapshot, while Raft decides whether to accept it.
    fileprivate var received: (position: Int, path: String)?
    fileprivate var receivedRegistry: Registry?
    fileprivate private(set) var current: Transfer?
    private var waiting: [Transfer] = []
    private var lastID: UInt64 = 0

    /// Whether an applier is copying a shard's file.
    var isTaking: Bool { current != nil && current?.index == nil }

    fileprivate mutating func add(position: Int, replica: ReplicaID, node: NodeID) {
        let isKnown = ([current].compactMap(\.self) + waiting).contains {
            $0.position == position && $0.replica == replica
        }
        guard !isKnown else { return }
        lastID += 1
        waiting.append(
            Transfer(id: TransferID(rawValue: lastID), position: position, replica: replica, node: node, index: nil))
    }

    /// Starts the next transfer if none is in progress.
    fileprivate mutating func begin() -> Transfer? {
        guard current == nil, !waiting.isEmpty else { return nil }
        current = waiting.removeFirst()
        return current
    }

    fileprivate mutating func noteTaken(_ index: LogIndex) { current?.index = index }

    fileprivate mutating func finish(_ id: TransferID) -> Transfer? {
        guard let transfer = current, transfer.id == id else { return nil }
        current = nil
        return transfer
    }

    /// Removes and returns the queued transfers to an unreachable node.
    fileprivate mutating func removeWaiting(for node: NodeID) -> [Transfer] {
        let removed = waiting.filter { $0.node == node }
        waiting.removeAll { $0.node == node }
        return removed
    }
}

extension NodeState {
    // MARK: Sending

    /// Starts a snapshot for a follower that needs compacted entries.
    mutating func wantSnapshot(_ request: SnapshotRequest, at position: Int) {
        guard let node = registry.node(of: request.to, in: groups[position].key), peers.isConnected(node) else {
            return groups[position].snapshotEnded(to: request.to, through: nil, in: &agenda)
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
        guard let raft = groups[0].raft, let snapshot = raft.snapshot(at: raft.status.applied) else {
            return groups[0].snapshotEnded(to: replica, through: nil, in: &agenda)
        }
        let image = registryReplica.state.encoded()
        peers.post(.registrySnapshot(raft.snapshotMessage(snapshot, to: replica), image: image), to: node)
        groups[0].snapshotEnded(to: replica, through: snapshot.mark.index, in: &agenda)
    }

    private mutating func beginSnapshot() {
        while let transfer = snapshots.begin() {
            guard groups[transfer.position].leads, peers.isConnected(transfer.node),
                case .shard(let shard) = groups[transfer.position].key
            else {
                _ = snapshots.finish(transfer.id)
                groups[transfer.position].snapshotEnded(to: transfer.replica, through: nil, in: &agenda)
                continue
            }
            agenda.emit(.takeSnapshot(transfer.id, shard))
        }
    }

    /// Sends a finished snapshot file with its Raft metadata.
    mutating func tookSnapshot(_ id: TransferID, index: LogIndex?) {
        guard let transfer = snapshots.current, transfer.id == id else { return }
        guard let index, let raft = groups[transfer.position].raft, raft.isLeader,
            let snapshot = raft.snapshot(at: index), case .shard(let shard) = groups[transfer.position].key
        else {
            agenda.emit(.dropSnapshot(id))
            _ = snapshots.finish(id)
            groups[transfer.position].snapshotEnded(to: transfer.replica, through: nil, in: &agenda)
            return beginSnapshot()
        }
        snapshots.noteTaken(index)
        let header = SnapshotHeader(shard: shard, message: raft.snapshotMessage(snapshot, to: transfer.replica))
        agenda.emit(.sendSnapshot(id, to: transfer.node, header))
    }

    mutating func sentSnapshot(_ id: TransferID, isReceived: Bool) {
        guard let transfer = snapshots.finish(id) else { return }
        groups[transfer.position].snapshotEnded(
            to: transfer.replica, through: isReceived ? transfer.index : nil, in: &agenda)
        beginSnapshot()
    }

    mutating func abandonSnapshots(to node: NodeID) {
        for transfer in snapshots.removeWaiting(for: node) {
            groups[transfer.position].snapshotEnded(to: transfer.replica, through: nil, in: &agenda)
        }
    }

    // MARK: Receiving

    /// Handles a received snapshot file. If Raft accepts it, it is installed atomically; otherwise it is discarded.
    mutating func receivedSnapshot(_ header: SnapshotHeader, at path: String, from node: NodeID) {
        guard let position = position(of: header.shard), let raft = groups[position].raft,
            raft.id == header.message.to, groups[position].installing == nil, registry.member(node) != nil,
            peers.speaks(node, for: header.message.from, in: .shard(header.shard), registry: registry)
        else { return agenda.emit(.discardReceived(path: path)) }
        snapshots.received = (position, path)
        groups[position].raft?.receive(header.message, now: agenda.now.monotonic)
        groups[position].touch(in: &agenda)
        processReady(of: position)
        if snapshots.received != nil {
            snapshots.received = nil
            agenda.emit(.discardReceived(path: path))
        }
    }

    mutating func receiveRegistry(_ message: Consensus.Message, image: [UInt8], from node: NodeID) {
        guard let raft = groups[0].raft, raft.id == message.to, groups[0].installing == nil,
            peers.speaks(node, for: message.from, in: .registry, registry: registry),
            let registry = try? Registry(encoded: image)
        else { return }
        snapshots.receivedRegistry = registry
        groups[0].raft?.receive(message, now: agenda.now.monotonic)
        groups[0].touch(in: &agenda)
        processReady(of: 0)
        snapshots.receivedRegistry = nil
    }

    /// Installs a snapshot that Raft accepted. The log is discarded, and the received file or image becomes the state.
    mutating func install(_ snapshot: Snapshot, _ id: PersistID, into write: inout GroupWrite, at position: Int) {
        // Entries covered by the snapshot are never applied here, so their outcomes are unknown.
        groups[position].loseAwaited(in: &agenda)
        var installation = GroupWrite.Installation(snapshot: snapshot, generation: 0, path: nil)
        if position == 0 {
            guard let registry = snapshots.receivedRegistry else {
                preconditionFailure("a snapshot of the registry comes with its image")
            }
            write.registry = RegistryImage(applied: snapshot.mark.index, bytes: registry.encoded())
        } else {
            guard let file = snapshots.received, file.position == position else {
                preconditionFailure("a snapshot of a shard comes with its file")
            }
            snapshots.received = nil
            groups[position].generation += 1
            installation.generation = groups[position].generation
            installation.path = file.path
        }
        write.install = installation
        groups[position].installing = HostedGroup.Installing(
            persist: id, generation: installation.generation, image: snapshots.receivedRegistry,
            through: snapshot.mark.index)
        groups[position].handedOut = snapshot.mark.index
    }

    /// Completes an installation after the snapshot has become durable.
    mutating func finishInstallation(at position: Int, through id: PersistID) {
        guard let installing = groups[position].installing, installing.persist <= id else { return }
        groups[position].installing = nil
        switch groups[position].key {
        case .registry:
            guard let image = installing.image else { return }
            registryReplica.install(image)
            adoptReplicated()
        case .shard(let shard): groups[position].open(shard, generation: installing.generation, in: &agenda)
        }
    }

    /// Handles an opened shard file, either empty or from a snapshot.
    mutating func opened(_ shard: ShardID, _ summary: ShardSummary) {
        guard let position = position(of: shard) else { return }
        groups[position].opening -= 1
        guard groups[position].opening == 0, groups[position].raft != nil else { return }
        groups[position].summary = summary
        groups[position].raft?.applied(through: LogIndex(summary.applied), now: agenda.now.monotonic)
        groups[position].touch(in: &agenda)
    }
}

extension HostedGroup {
    fileprivate mutating func snapshotEnded(to replica: ReplicaID, through index: LogIndex?, in agenda: inout Agenda) {
        raft?.snapshotSent(to: replica, through: index, now: agenda.now.monotonic)
        touch(in: &agenda)
    }

    mutating func open(_ shard: ShardID, generation: UInt64, in agenda: inout Agenda) {
        opening += 1
        agenda.emit(.openShard(shard, generation: generation))
    }
}
