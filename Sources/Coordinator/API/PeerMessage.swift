import Checks
import Consensus
import HashRing
import Membership

/// A message between nodes. It may be lost when the link breaks, but a link never duplicates or reorders messages.
package enum PeerMessage: Sendable {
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
package struct GroupMessage: Sendable {
    package var group: GroupKey
    package var message: Consensus.Message
    package init(group: GroupKey, message: Consensus.Message) {
        self.group = group
        self.message = message
    }
}

/// Identifies a remote call. Assigned by the caller and unique within its process.
package struct CallID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (lhs: CallID, rhs: CallID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// The request of a remote call.
package enum CallBody: Sendable {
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
package enum CallAnswer: Sendable {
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
package struct Announcement: Sendable {
    package struct Lead: Sendable {
        package var group: GroupKey
        /// The leader's term.
        package var term: UInt64
        /// The shard's grantable work.
        package var ready: [ShardSummary.Readiness]
        /// Whether a durable job waits there.
        package var jobs: Bool
        /// The latest commit index confirmed by a quorum, if any.
        package var confirmed: Confirmation?
        package init(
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
    package struct Confirmation: Hashable, Sendable {
        package var index: UInt64
        /// The time, by the leader's clock.
        package var at: Timestamp
        package init(index: UInt64, at: Timestamp) {
            self.index = index
            self.at = at
        }
    }

    /// The sender's wall clock.
    package var wall: Timestamp
    /// The groups that changed, or all groups that the sender leads.
    package var leads: [Lead]
    package init(wall: Timestamp, leads: [Lead]) {
        self.wall = wall
        self.leads = leads
    }
}

/// A node's replicas and leaderships, used to build the cluster view.
package struct NodeReport: Sendable {
    package struct Replica: Sendable {
        package var group: GroupKey
        package var id: ReplicaID
        package var term: UInt64
        /// The last entry it has applied.
        package var applied: UInt64
        /// The replica's latest digest, if any.
        package var digest: Digest?
        /// Set only by an established leader.
        package var leadership: Leadership?
        package init(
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
    package struct Digest: Hashable, Sendable {
        /// The index of the `digest` command.
        package var index: UInt64
        package var bytes: [UInt8]
        package init(index: UInt64, bytes: [UInt8]) {
            self.index = index
            self.bytes = bytes
        }
    }

    /// A leader's view of its group.
    package struct Leadership: Sendable {
        /// The current Raft configuration.
        package var configuration: Configuration
        /// The learners that have not caught up, with their match indexes.
        package var catchingUp: [(replica: ReplicaID, match: UInt64)]
        /// The end of the log.
        package var lastIndex: UInt64
        package init(
            configuration: Configuration, catchingUp: [(replica: ReplicaID, match: UInt64)], lastIndex: UInt64
        ) {
            self.configuration = configuration
            self.catchingUp = catchingUp
            self.lastIndex = lastIndex
        }
    }

    /// In order of groups.
    package var replicas: [Replica]
    /// How far its clock is from its peers' median.
    package var clockOffsetMilliseconds: Int
    package init(replicas: [Replica], clockOffsetMilliseconds: Int) {
        self.replicas = replicas
        self.clockOffsetMilliseconds = clockOffsetMilliseconds
    }
}

/// Identifies a snapshot transfer.
package struct TransferID: Hashable, Comparable, Sendable {
    package let rawValue: UInt64
    package init(rawValue: UInt64) { self.rawValue = rawValue }
    package static func < (lhs: TransferID, rhs: TransferID) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// The metadata sent with a shard's snapshot.
package struct SnapshotHeader: Sendable {
    package var shard: ShardID
    /// The Raft message that installs the snapshot.
    package var message: Consensus.Message
    package init(shard: ShardID, message: Consensus.Message) {
        self.shard = shard
        self.message = message
    }
}

/// A peer's address and the key that it must present.
package struct KnownPeer: Hashable, Sendable {
    package var address: PeerAddress
    /// SHA-256 of its public key.
    package var key: [UInt8]

    package init(address: PeerAddress, key: [UInt8]) {
        self.address = address
        self.key = key
    }
}

/// The members' addresses and keys. Sent first on every link, for nodes with an outdated registry.
///
/// It is only a hint and contains no secrets. The receiver accepts links from these nodes, but only to replicate the
/// registry. Members, keys, operators and settings come only from its own replica of the registry.
package struct Contacts: Hashable, Sendable {
    package struct Contact: Hashable, Sendable {
        package var node: NodeID
        package var peer: KnownPeer
        /// The member's replica of the registry, for addressing Raft replies.
        package var replica: ReplicaID?
    }

    /// The registry's version.
    package var version: UInt64
    package var members: [Contact]
}

extension Registry {
    /// The addresses and keys of all members.
    package var contacts: Contacts {
        Contacts(
            version: version,
            members: members.compactMap { member in
                guard let address = PeerAddress(text: member.peer) else { return nil }
                return Contacts.Contact(
                    node: member.node, peer: KnownPeer(address: address, key: member.key),
                    replica: replica(of: .registry, on: member.node))
            })
    }
}
