import Checks
import Consensus
import DequeModule
import HashRing

/// A Raft group, this node's replica of it if there is one, and its pending proposals and reads. Only ``isAlone``
/// depends on the number of voters.
struct HostedGroup: Sendable {
    let key: GroupKey
    /// This node's replica; `nil` where it holds none.
    var raft: RaftGroup?
    /// The generation of the shard's file.
    var generation: UInt64 = 0
    /// The number of pending `openShard` effects. While it is positive, inputs about the shard refer to an older file.
    var opening = 0
    /// A snapshot that is being written to disk.
    var installing: Installing?
    /// The result of the last `digest` command on this replica.
    var digest: NodeReport.Digest?
    var leaderState = LeaderState.following

    /// Commands that the next ``NodeState/flush(using:)`` stamps and proposes, all with one persist effect.
    var unproposed: [Proposal] = []
    /// Proposed and not committed, in order of the log.
    var proposed = Deque<Awaited>()
    /// Committed and handed to the applier, in order of the log.
    var applying = Deque<Awaited>()
    /// Queries for which the next flush requests a read index.
    var unread: [Question] = []
    /// Batches of queries that wait for their read index, or for the entries up to it to reach the applier.
    var reading: [Reading] = []
    /// The last index passed to the applier.
    var handedOut: LogIndex
    /// Whether the group is in `NodeState.touched`.
    var isTouched = false
    /// When a request was last sent to the group's remote leader, and whether a timer monitors that leader.
    var asked = Duration.zero
    var isWatched = false
    /// The Raft deadline for which a timer is set.
    var timer: Duration?
    /// The pending ReadIndex request that was sent with this leader's last heartbeat, and its start time.
    var confirming: (id: ReadID, asked: Moment)?
    /// The result of the last such request.
    var confirmed: Announcement.Confirmation?
    /// Up to when this replica is known to be complete.
    var safeTime = SafeTime()

    /// The stages of this node's leadership of the group.
    enum LeaderState: Hashable, Sendable {
        /// This node is not the leader.
        case following
        /// Elected; the first entry of its own term is not applied yet.
        case elected
        /// Applying the registry's configuration and resuming the work of previous leaders.
        case recovering(Leadership)
        case serving(Leadership)

        var leadership: Leadership? {
            switch self {
            case .following, .elected: nil
            case .recovering(let leadership), .serving(let leadership): leadership
            }
        }
    }

    /// The term of this node's leadership and its start on the monotonic clock.
    struct Leadership: Hashable, Sendable {
        var term: Term
        var since: Duration
    }

    struct Proposal: Sendable {
        enum Body: Sendable {
            case shard(Command)
            case registry(RegistryCommand)
        }
        var body: Body
        var ticket: Ticket?
    }

    struct Awaited: Sendable {
        var index: LogIndex
        var term: Term
        var ticket: Ticket?
    }

    struct Question: Sendable {
        enum Body: Sendable {
            case shard(Query)
            /// An admission check. The command is proposed if it passes.
            case admission(of: Command)
            case registry
        }
        var body: Body
        var ticket: Ticket
    }

    struct Reading: Sendable {
        var id: ReadID
        /// The read index; `nil` until Raft has confirmed it.
        var index: LogIndex?
        var questions: [Question]
    }

    /// A snapshot that Raft has accepted and that is not durable yet.
    struct Installing: Sendable {
        var persist: PersistID
        var generation: UInt64
        /// The registry's image, for group 0.
        var image: Registry?
        var through: LogIndex
    }

    /// A group without a replica on this node.
    init(_ key: GroupKey) {
        self.key = key
        handedOut = .zero
    }

    init(_ restored: RestoredNode.Group, seed: UInt64, now: Duration, rules: any RaftRules) {
        key = restored.key
        handedOut = restored.restored.applied
        generation = restored.generation
        raft = RaftGroup(
            id: restored.replica, settings: Settings(), restored: restored.restored, seed: seed, now: now,
            rules: rules)
    }

    /// Proposals whose outcome is not known yet.
    var inFlight: Int { unproposed.count + proposed.count + applying.count }
    var leads: Bool { raft?.isLeader ?? false }
    /// Whether this node is the only voter.
    var isAlone: Bool {
        guard let raft else { return false }
        let configuration = raft.status.configuration
        return !configuration.isJoint && configuration.voters == [raft.id]
    }
    /// Whether this node is the established leader and accepts commands and queries.
    var isEstablishedLeader: Bool { leaderState.leadership != nil }
}
