import Consensus
import HashRing
import HeapModule
import ShardMessages

/// The coordinator's timers.
enum TimedWork: Sendable {
    /// Tick a Raft group.
    case group(GroupKey)
    /// Propose the group's commands that have waited for others.
    case proposals(GroupKey)
    /// Send the entries that the group's leader holds for spare voters, if their commit is overdue.
    case heldEntries(GroupKey)
    /// A request has timed out.
    case request(RequestID)
    /// Wake an operation. The ticket is boxed, so that the many other timers stay small.
    indirect case operation(Ticket)
    /// Send the queued `granted` commands to this home shard.
    case settlements(ShardID)
    /// Acknowledge this shard's delivered events.
    case acknowledgements(ShardID)
    /// Deliver the events that have waited for a round, or whose delivery has failed.
    case delivery(OutboxPair)
    /// Write and send network usage.
    case sources
    /// Send the queued access times to this home shard.
    case touches(ShardID)
    /// Check this shard's leases for expiry.
    case expiry(ShardID)
    case purge(ShardID)
    case job(ShardID)
    /// Begin a round of discovery.
    case discovery
    /// A remote call has timed out.
    case call(CallID)
    /// A former leader did not report a command's outcome in time.
    case abandonedCall(CallID, at: NodeID)
    /// A call has waited long enough for a leader.
    case parkedCall(CallID)
    /// The wait for this node's copy of the registry has timed out.
    case awaitedVersion
    /// Announce this node's leaderships.
    case announcement
    /// Campaign in a group that lost its leader.
    case succession(GroupKey)
    /// Take the group's next rebalancing step.
    case rebalancing(GroupKey)
    /// Offer the finished snapshot to its receiver again.
    case snapshotOffer
    /// Tick the membership protocol.
    case gossip
    /// Check the members, if this node leads the registry.
    case memberWatch
    /// The wait for proposals from an ended leadership has timed out.
    case proposalOutcome(GroupKey)
    /// Check whether the group's remote leader is silent.
    case watch(GroupKey)
    /// Continue the leadership transfers of a shutdown.
    case handover
}

/// A timer that may be set many times. Only the earliest time counts, so entries do not pile up in the queue.
struct EarliestTimer: Sendable {
    private var due: Duration?

    mutating func set(_ work: TimedWork, at time: Duration, in agenda: inout Agenda) {
        if let due, due <= time { return }
        due = time
        agenda.schedule(work, at: time)
    }

    /// Clears the timer if it is due. Returns `false` for an entry that was replaced by an earlier one.
    mutating func fire(at now: Duration) -> Bool {
        guard let time = due, time <= now else { return false }
        due = nil
        return true
    }
}

/// A priority queue by due time, FIFO for equal times.
///
/// Elements cannot be cancelled. The consumer checks whether an element is still relevant.
struct DeadlineQueue<Element: Sendable>: Sendable {
    private struct Node: Comparable, Sendable {
        let due: Duration
        let order: UInt64
        let element: Element

        static func == (lhs: Node, rhs: Node) -> Bool { lhs.order == rhs.order }
        static func < (lhs: Node, rhs: Node) -> Bool { (lhs.due, lhs.order) < (rhs.due, rhs.order) }
    }

    private var heap: Heap<Node> = Heap()
    private var added: UInt64 = 0

    /// The earliest due time.
    var next: Duration? { heap.min?.due }

    mutating func add(_ element: Element, due: Duration) {
        added += 1
        heap.insert(Node(due: due, order: added, element: element))
    }

    /// The first element that is due at `now`, if any.
    mutating func takeDue(at now: Duration) -> Element? {
        guard let next, next <= now else { return nil }
        return heap.removeMin().element
    }
}

extension Duration {
    /// The next multiple of `grid` at or after this.
    func rounded(upTo grid: Duration) -> Duration {
        let (own, step) = (nanoseconds, grid.nanoseconds)
        return .nanoseconds((own + step - 1) / step * step)
    }

    private var nanoseconds: Int64 { components.seconds * 1_000_000_000 + components.attoseconds / 1_000_000_000 }
}
