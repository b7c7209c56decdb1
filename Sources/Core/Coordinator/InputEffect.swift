import Coding
import Consensus
import HashRing
import Membership
import ShardMessages
import Values

/// The two clocks, read once for each input by the runtime.
package struct Moment: Hashable, Sendable {
    /// Time since an arbitrary origin. It never jumps, so it is used for timeouts and durations.
    package var monotonic: Duration
    /// The wall clock, used for stamps.
    package var wall: Timestamp

    package init(monotonic: Duration, wall: Timestamp) {
        self.monotonic = monotonic
        self.wall = wall
    }
}

/// Identifies a request on this node. Assigned by the runtime and unique within the process.
package struct RequestID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (lhs: RequestID, rhs: RequestID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// Identifies a pending query. Assigned by the coordinator.
package struct QueryID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package static func < (lhs: QueryID, rhs: QueryID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// A Raft group. Group 0 is the registry; every other group is the shard with that number.
package enum GroupKey: Hashable, Comparable, Sendable {
    case registry
    case shard(ShardID)
}

extension GroupKey: CodedByProxy {
    /// 0 for the registry.
    package var number: UInt16 {
        switch self {
        case .registry: 0
        case .shard(let shard): shard.rawValue
        }
    }

    package var proxy: UInt16 { number }

    package init?(proxy: UInt16) {
        guard let key = proxy == 0 ? .registry : ShardID(rawValue: proxy).map(Self.shard) else { return nil }
        self = key
    }
}

/// Identifies a persist effect. Tickets increase and become durable in order.
package struct PersistTicket: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package static func < (lhs: PersistTicket, rhs: PersistTicket) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// An input to the coordinator.
package enum Input: Sendable {
    /// Time passed; due by ``Coordinator/nextDeadline`` at the latest.
    case tick
    case request(RequestID, Submission)
    /// A call was forwarded to the shard's leader. The coordinator watches that node and may emit ``Effect/silent(_:)``.
    case forwarding(ShardID)
    /// The caller no longer waits. A long poll is dropped; a mutation that has started continues.
    case abandoned(RequestID)
    /// Everything up to and including this ticket is on disk.
    case persisted(PersistTicket)
    case applied(ShardID, AppliedBatch)
    /// The result of a query; `nil` if the store failed.
    case answered(QueryID, QueryResult?)
    /// The shard's file is durable up to this index, so the log may be compacted.
    case checkpointed(ShardID, durable: LogIndex)
    /// The digest for the entry at `index` is being computed in the background.
    case digesting(ShardID, index: LogIndex)
    /// A digest has been computed in the background; `nil` if it was cancelled.
    case digested(ShardID, index: LogIndex, [UInt8]?)
    /// The space that the node's files take, and the load on them. Both are only reported, and decide nothing.
    case diskMeasured(bytes: Int, load: DatabaseLoad?)
    case warningsChanged(NodeWarnings)
    /// Transfer all leaderships while still serving requests (SIGTERM).
    case handOver
    /// Transfer the remaining leaderships, then refuse new requests and finish the pending ones.
    case drain

    /// A message from a peer link. Messages from one peer arrive in order.
    case peer(NodeID, PeerMessage)
    /// The link to a peer is up.
    case connected(NodeID)
    /// The link to a peer broke. Messages sent on it may be lost.
    case disconnected(NodeID)
    /// A gossip datagram, decrypted and decoded.
    case datagram(Datagram, from: PeerAddress)
    /// A member proved its key at an address other than the known one.
    case found(NodeID, at: PeerAddress)
    /// The members' addresses, from the answer to this member's repeated join.
    case contacts(Contacts)

    /// A shard's file is open and empty, or is the snapshot that was installed. `nil` follows ``damaged(_:)``.
    case opened(ShardID, ShardSummary?)
    case damaged(FoundDamage)
    /// A snapshot was taken at `index`; `nil` if it failed. Later entries may have been applied meanwhile.
    case snapshotTaken(TransferID, index: LogIndex?)
    /// A snapshot was received by its target, or could not be sent.
    case snapshotSent(TransferID, TransferResult)
    /// A peer's snapshot of a shard has arrived and lies at `path`.
    case snapshotReceived(from: NodeID, SnapshotHeader, path: String)
}

/// How an attempt to send a snapshot has ended.
package enum TransferResult: Sendable {
    case received
    /// The target is receiving another snapshot. Nothing was sent.
    case busy
    case failed
}

/// An action for the runtime. Effects are executed in order, and the coordinator never blocks on one.
package enum Effect: Sendable {
    /// One part of the next `node.db` transaction.
    case persist(PersistTicket, GroupWrite)
    /// Committed entries, to be applied in order. Registry entries never come here: the coordinator applies them
    /// itself.
    case apply(ShardID, [CommittedEntry])
    /// Query the shard after all earlier `apply` effects. `at` is the wall time of the query.
    case query(QueryID, ShardID, Query, at: Timestamp)
    case reply(RequestID, Result<AnyServed, Refusal>)
    /// Compact the group's log through this index. The configuration is the one in force at that index or later.
    case compact(GroupKey, through: LogIndex, Configuration)
    /// The registry changed; the runtime reads limits and settings from it (rate limits, enrollment).
    case settingsChanged(ClusterSettings)
    /// Something an operator should see, for log and metrics.
    case alarm(Alarm)
    /// ``Input/handOver`` has finished: all possible transfers are done or have timed out.
    case handedOver
    /// ``Input/drain`` has finished: no request is pending.
    case drained

    /// The new table of leaders, by which the runtime routes requests from now on. It comes before the replies that
    /// depend on it.
    case leadersChanged(LeaderTable)
    /// The node has been silent for too long. Requests forwarded to it have an unknown outcome.
    case silent(NodeID)
    /// Send these messages in order. They are dropped if the link is down.
    case send(NodeID, [PeerMessage])
    /// Encrypt and send one datagram.
    case datagram(Datagram, to: PeerAddress)
    /// Keep links to these nodes and reject all others.
    case peers([NodeID: KnownPeer])
    /// The registry changed. The runtime reads the gossip keys and the certificate authority from it.
    case registryChanged(Registry)

    /// Open the shard's file of that generation, making an empty one if there is none; answered with ``Input/opened``.
    /// Whatever file was open for the shard is closed first.
    case openShard(ShardID, generation: UInt64)
    /// Close the shard's file and delete it: the replica is gone.
    case dropShard(ShardID)
    /// Take a snapshot after all earlier `apply` effects.
    case takeSnapshot(TransferID, ShardID)
    /// Send the snapshot that was taken. Its file stays until ``dropSnapshot(_:)``.
    case sendSnapshot(TransferID, to: NodeID, SnapshotHeader)
    /// Discard the snapshot that was taken.
    case dropSnapshot(TransferID)
    /// Delete a received snapshot file.
    case discardReceived(path: String)
}

/// One atomic write of a group to `node.db`.
package struct GroupWrite: Sendable {
    package var group: GroupKey
    /// The new term, vote and commit index, if they changed.
    package var hardState: HardState?
    /// Entries at and after it are replaced.
    package var truncateFrom: LogIndex?
    /// Entries to append, without gaps.
    package var entries: [Entry] = []
    /// The registry's state after applying up to an index; only group 0 sets it.
    package var registry: RegistryImage?
    /// Creates a replica. Any previous replica of the group is deleted with its log.
    package var create: ReplicaID?
    /// The generation of a new replica's file.
    package var generation: UInt64 = 0
    /// Deletes the replica and its log.
    package var remove = false
    /// Replaces the log with a snapshot, before the other parts of this write.
    package var install: Installation?

    /// A snapshot that replaces the log and the shard's file.
    package struct Installation: Sendable {
        /// The snapshot's log position and configuration.
        package var snapshot: Snapshot
        /// The generation of the shard's file from then on; 0 for the registry, which has none.
        package var generation: UInt64
        /// The received file, which must be moved into place first; `nil` for the registry.
        package var path: String?
    }
}

/// The registry's state, encoded, with the index up to which it is applied.
package struct RegistryImage: Sendable {
    /// The last entry that it holds.
    package var applied: LogIndex
    package var bytes: [UInt8]
    package init(applied: LogIndex, bytes: [UInt8]) {
        self.applied = applied
        self.bytes = bytes
    }
}

/// A committed entry for the applier. `command` is `nil` for empty and configuration entries.
package struct CommittedEntry: Sendable {
    package var index: LogIndex
    /// The term it was proposed in.
    package var term: Term
    package var command: [UInt8]?
}

/// Something an operator should see.
package enum Alarm: Hashable, Sendable {
    /// A task has waited longer than its service's `maxWaitSeconds`.
    case waitExceeded(ServiceName, oldest: Timestamp)
    /// The node has begun to hold new leases back.
    case atCapacity
    /// A query or an apply failed for a reason of the store.
    case storeFault(ShardID)
    /// This node's clock skew is too large. Until the clock is corrected, it leads only if no other can.
    case clockSkewed(milliseconds: Int)
    /// The clocks are behind the latest entry. Unless a new era handles that, nothing is granted until they reach it.
    case clockSetBack(from: Timestamp, to: Timestamp, isHandled: Bool)
    /// The disk does not answer. Another replica leads the group meanwhile, if one can.
    case diskStalled(GroupKey)
    /// The node is reachable, but its replica has made no replication progress for that many seconds.
    case catchUpStalled(GroupKey, NodeID, seconds: Int)
    /// A member has been dead for so long that its replicas are being replaced.
    case memberLost(NodeID)
    /// The disk lost log entries, up to this index, that this node had acknowledged. The node must stop, and may
    /// return only through a ``RejoinCall``.
    case forgotten(GroupKey, through: LogIndex)
    /// The node runs from a copy of its folder whose replicas the cluster has replaced since. It must stop, and may
    /// return only through a ``RejoinCall``.
    case outdatedFolder
    /// A file of this node is damaged, or its replica differs from the others.
    case damaged(GroupKey, detail: String)
    /// The node must stop because of the damage that it has reported. Either it has the only replica of this shard, or,
    /// for the registry, it can now return through a ``RejoinCall``.
    case cannotContinue(GroupKey)
}
