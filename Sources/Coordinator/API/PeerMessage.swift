import Checks
import Consensus
import HashRing
import Membership

/// A message between nodes. It may be lost when the link breaks, but a link never duplicates or reorders messages.
public enum PeerMessage: Sendable {
    /// All Raft messages of one turn for one peer, from any number of groups.
    case raft([GroupMessage])
    /// The whole registry, for a replica that needs entries which were compacted.
    case registrySnapshot(Consensus.Message, image: [UInt8])
    /// A remote call on behalf of one of the sender's operations.
    case call(CallID, CallBody)
    /// The answer to a call.
    case answer(CallID, CallAnswer)
    /// The groups that the sender leads and their available work.
    case leading(Announcement)
    /// A part of a gossip push-pull exchange.
    case pushPull(PushPull)
    /// The addresses of the members that the sender knows. The first message on every link.
    case contacts(Contacts)
}

/// A message of one group.
public struct GroupMessage: Sendable {
    public var group: GroupKey
    public var message: Consensus.Message
    public init(group: GroupKey, message: Consensus.Message) {
        self.group = group
        self.message = message
    }
}

/// Identifies a remote call. Assigned by the caller and unique within its process.
public struct CallID: Hashable, Comparable, Sendable {
    public let rawValue: UInt64
    public init(rawValue: UInt64) { self.rawValue = rawValue }
    public static func < (lhs: CallID, rhs: CallID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// The request of a remote call.
public enum CallBody: Sendable {
    /// Commit and apply the command. With `admits`, it first passes admission control.
    case command(ShardID, Command, admits: Bool)
    /// Answer the query linearizably.
    case query(ShardID, Query)
    /// Commit and apply a registry entry. With `nil`, only read the registry's version linearizably.
    case registry(entry: [UInt8]?)
    /// Add these tallies to the network usage that the shard's leader keeps.
    case sources(ShardID, [SourceTally])
    /// Deliver all pending events for this home shard from the shards that the receiver leads.
    case drain(toward: ShardID)
    /// Return the receiver's ``NodeReport``.
    case report
}

/// The answer to a remote call.
public enum CallAnswer: Sendable {
    case outcome(Outcome)
    case found(QueryResult)
    /// The outcome and a registry version that includes it. The caller waits until its own copy has that version.
    case registry(RegistryOutcome, version: UInt64)
    /// The tallies were counted. The value is how many of the last tally's wanted users fit in the budget.
    case room(Int)
    case drained
    case report(NodeReport)
    /// The call failed or its outcome is unknown.
    case lost(Loss)
    /// The receiver is not the leader. Contains a leader hint, if it has one.
    case elsewhere(NodeID?)
}

/// The groups that a node leads. Sent to all peers about once a second and after changes.
public struct Announcement: Sendable {
    public struct Lead: Sendable {
        public var group: GroupKey
        /// The leader's term.
        public var term: UInt64
        /// The shard's grantable work.
        public var ready: [ShardSummary.Readiness]
        /// Whether a durable job waits there.
        public var jobs: Bool
        /// The latest commit index confirmed by a quorum, if any.
        public var confirmed: Confirmation?
        public init(
            group: GroupKey, term: UInt64, ready: [ShardSummary.Readiness], jobs: Bool, confirmed: Confirmation?
        ) {
            self.group = group
            self.term = term
            self.ready = ready
            self.jobs = jobs
            self.confirmed = confirmed
        }
    }

    /// States that no entry after `index` was committed at the time `at`.
    public struct Confirmation: Hashable, Sendable {
        public var index: UInt64
        /// The time, by the leader's clock.
        public var at: Timestamp
        public init(index: UInt64, at: Timestamp) {
            self.index = index
            self.at = at
        }
    }

    /// The sender's wall clock.
    public var wall: Timestamp
    /// The groups that changed, or all groups that the sender leads.
    public var leads: [Lead]
    public init(wall: Timestamp, leads: [Lead]) {
        self.wall = wall
        self.leads = leads
    }
}

/// A node's replicas and leaderships, used to build the cluster view.
public struct NodeReport: Sendable {
    public struct Replica: Sendable {
        public var group: GroupKey
        public var id: ReplicaID
        public var term: UInt64
        /// The last entry it has applied.
        public var applied: UInt64
        /// The replica's latest digest, if any.
        public var digest: Digest?
        /// Set only by an established leader.
        public var leadership: Leadership?
        public init(
            group: GroupKey, id: ReplicaID, term: UInt64, applied: UInt64, digest: Digest?, leadership: Leadership?
        ) {
            self.group = group
            self.id = id
            self.term = term
            self.applied = applied
            self.digest = digest
            self.leadership = leadership
        }
    }

    /// A digest of a shard's contents.
    public struct Digest: Hashable, Sendable {
        /// The index of the `digest` command.
        public var index: UInt64
        public var bytes: [UInt8]
        public init(index: UInt64, bytes: [UInt8]) {
            self.index = index
            self.bytes = bytes
        }
    }

    /// A leader's view of its group.
    public struct Leadership: Sendable {
        /// The current Raft configuration.
        public var configuration: Configuration
        /// The learners that have not caught up, with their match indexes.
        public var catchingUp: [(replica: ReplicaID, match: UInt64)]
        /// The end of the log.
        public var lastIndex: UInt64
        public init(
            configuration: Configuration, catchingUp: [(replica: ReplicaID, match: UInt64)], lastIndex: UInt64
        ) {
            self.configuration = configuration
            self.catchingUp = catchingUp
            self.lastIndex = lastIndex
        }
    }

    /// In order of groups.
    public var replicas: [Replica]
    /// How far its clock is from its peers' median.
    public var clockOffsetMilliseconds: Int
    public init(replicas: [Replica], clockOffsetMilliseconds: Int) {
        self.replicas = replicas
        self.clockOffsetMilliseconds = clockOffsetMilliseconds
    }
}

/// Identifies a snapshot transfer.
public struct TransferID: Hashable, Comparable, Sendable {
    public let rawValue: UInt64
    public init(rawValue: UInt64) { self.rawValue = rawValue }
    public static func < (lhs: TransferID, rhs: TransferID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// The metadata sent with a shard's snapshot.
public struct SnapshotHeader: Sendable {
    public var shard: ShardID
    /// The Raft message that installs the snapshot.
    public var message: Consensus.Message
    public init(shard: ShardID, message: Consensus.Message) {
        self.shard = shard
        self.message = message
    }
}
