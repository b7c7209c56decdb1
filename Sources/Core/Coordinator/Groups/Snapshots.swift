import Coding
import Consensus
import DequeModule
import HashRing
import ShardMessages

/// Snapshots in transit. They are sent one at a time, so that they do not slow down the node's other work.
struct Snapshots: Sendable {
    private struct Transfer: Sendable {
        let id: TransferID
        let key: GroupKey
        let replica: ReplicaID
        let node: NodeID
        /// The snapshot's index, once it is taken.
        var index: LogIndex?
    }

    enum Payload: Sendable {
        case image(Registry)
        case file(path: String, ShardID)
    }

    /// A received snapshot, while Raft decides whether to accept it.
    private var received: Payload?
    private var current: Transfer?
    private var waiting: Deque<Transfer> = []
    /// The receivers of the waiting transfers, so that a group finds its own without a search through all.
    private var receivers: [GroupKey: Set<ReplicaID>] = [:]
    private var lastID: UInt64 = 0

    /// Whether an applier is copying a shard's file.
    var isTaking: Bool { current != nil && current?.index == nil }

    /// Where the snapshot for a replica of the group is.
    func copy(of key: GroupKey, to replica: ReplicaID) -> CatchUps.Copy {
        if let current, current.key == key, current.replica == replica { return .running }
        return receivers[key]?.contains(replica) == true ? .queued : .none
    }

    // MARK: Sending

    /// Queues a snapshot of the shard for a follower that needs compacted entries.
    mutating func send(
        _ key: GroupKey, to replica: ReplicaID, at node: NodeID, groups: inout GroupTable<HostedGroup>, peers: Peers,
        in agenda: inout Agenda
    ) {
        if copy(of: key, to: replica) == .none {
            lastID += 1
            receivers[key, default: []].insert(replica)
            waiting.append(Transfer(id: TransferID(rawValue: lastID), key: key, replica: replica, node: node))
        }
        beginNext(groups: &groups, peers: peers, in: &agenda)
    }

    /// Starts the next transfer if none is in progress.
    private mutating func beginNext(groups: inout GroupTable<HostedGroup>, peers: Peers, in agenda: inout Agenda) {
        while current == nil, !waiting.isEmpty {
            let transfer = waiting.removeFirst()
            receivers[transfer.key]?.remove(transfer.replica)
            guard groups[transfer.key].leads, peers.isConnected(transfer.node),
                groups[transfer.key].replica?.catchUps.mayCopy(to: transfer.replica) == true,
                let applied = groups[transfer.key].replica?.raft.applied,
                case .shard(let shard) = transfer.key
            else {
                groups[transfer.key].snapshotEnded(to: transfer.replica, through: nil, in: &agenda)
                continue
            }
            current = transfer
            groups[transfer.key].withReplica { $0.catchUps.beginCopy(to: transfer.replica, through: applied) }
            agenda.emit(.takeSnapshot(transfer.id, shard))
        }
    }

    mutating func handleSnapshotTaken(
        _ id: TransferID, index: LogIndex?, groups: inout GroupTable<HostedGroup>, peers: Peers, in agenda: inout Agenda
    ) {
        guard current?.id == id else { return }
        current?.index = index
        offer(groups: &groups, peers: peers, in: &agenda)
    }

    /// Sends the finished snapshot file with its Raft metadata, if the follower still needs it.
    mutating func offer(groups: inout GroupTable<HostedGroup>, peers: Peers, in agenda: inout Agenda) {
        guard let transfer = current else { return }
        guard let index = transfer.index,
            let header = groups[transfer.key].snapshotHeader(at: index, for: transfer.replica)
        else { return end(transfer, through: nil, groups: &groups, peers: peers, in: &agenda) }
        agenda.emit(.sendSnapshot(transfer.id, to: transfer.node, header))
    }

    mutating func handleSent(
        _ id: TransferID, _ result: TransferResult, groups: inout GroupTable<HostedGroup>, peers: Peers,
        in agenda: inout Agenda
    ) {
        guard let transfer = current, transfer.id == id else { return }
        switch result {
        case .received: end(transfer, through: transfer.index, groups: &groups, peers: peers, in: &agenda)
        case .failed: end(transfer, through: nil, groups: &groups, peers: peers, in: &agenda)
        // A new node gets snapshots from all leaders at once. Each keeps its file until its turn.
        case .busy: agenda.schedule(.snapshotOffer, after: Limits.snapshotOfferRetry)
        }
    }

    /// Deletes the file and starts the next transfer. `index` is `nil` unless the follower has the snapshot.
    private mutating func end(
        _ transfer: Transfer, through index: LogIndex?, groups: inout GroupTable<HostedGroup>, peers: Peers,
        in agenda: inout Agenda
    ) {
        current = nil
        agenda.emit(.dropSnapshot(transfer.id))
        groups[transfer.key].withReplica { $0.catchUps.endCopy(to: transfer.replica, through: index) }
        groups[transfer.key].snapshotEnded(to: transfer.replica, through: index, in: &agenda)
        beginNext(groups: &groups, peers: peers, in: &agenda)
    }

    /// Drops the queued transfers to an unreachable node.
    mutating func abandon(to node: NodeID, groups: inout GroupTable<HostedGroup>, in agenda: inout Agenda) {
        for transfer in waiting where transfer.node == node {
            receivers[transfer.key]?.remove(transfer.replica)
            groups[transfer.key].snapshotEnded(to: transfer.replica, through: nil, in: &agenda)
        }
        waiting.removeAll { $0.node == node }
    }

    // MARK: Receiving

    /// Shows Raft a received snapshot. Process the group's output next, then call ``discardReceived(in:)``.
    mutating func receive(
        _ payload: Payload, with message: Consensus.Message, by group: inout HostedGroup, in agenda: inout Agenda
    ) {
        received = payload
        group.withReplica { replica in
            replica.raft.receive(message, now: agenda.now.monotonic)
            replica.touch(in: &agenda)
        }
    }

    /// Discards the received snapshot, unless it was installed.
    mutating func discardReceived(in agenda: inout Agenda) {
        if case .file(let path, _) = received { agenda.emit(.discardReceived(path: path)) }
        received = nil
    }

    /// Installs a snapshot that Raft accepted. The log is discarded, and the received file or image becomes the state.
    mutating func install(
        _ snapshot: Snapshot, _ id: PersistID, into write: inout GroupWrite, of group: inout HostedGroup,
        in agenda: inout Agenda
    ) {
        let index = snapshot.mark.index
        switch received.take() {
        case .image(let registry) where group.key == .registry:
            group.beginInstallation(Replica.Installation(persist: id, through: index, image: registry), in: &agenda)
            write.registry = RegistryImage(applied: index, bytes: registry.encoded())
            write.install = GroupWrite.Installation(snapshot: snapshot, generation: 0, path: nil)
        case .file(let path, let shard) where group.key == .shard(shard):
            group.beginInstallation(Replica.Installation(persist: id, through: index, image: nil), in: &agenda)
            write.install = GroupWrite.Installation(snapshot: snapshot, generation: group.generation, path: path)
        case .image, .file, nil: preconditionFailure("a snapshot comes with its image or file")
        }
    }
}

extension HostedGroup {
    /// The header of a shard's snapshot; `nil` unless this node leads and the follower waits for a snapshot.
    fileprivate func snapshotHeader(at index: LogIndex, for follower: ReplicaID) -> SnapshotHeader? {
        guard let raft = replica?.raft,
            raft.status.followers.contains(where: { $0.id == follower && $0.needsSnapshot }),
            let snapshot = raft.snapshot(at: index), case .shard(let shard) = key
        else { return nil }
        return SnapshotHeader(shard: shard, message: raft.snapshotMessage(snapshot, to: follower))
    }

    mutating func snapshotEnded(to follower: ReplicaID, through index: LogIndex?, in agenda: inout Agenda) {
        withReplica { replica in
            replica.raft.snapshotSent(to: follower, through: index, now: agenda.now.monotonic)
            replica.touch(in: &agenda)
        }
    }
}
