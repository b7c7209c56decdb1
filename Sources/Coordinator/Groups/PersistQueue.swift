import Consensus
import DequeModule

/// Persist effects that are not durable yet, in order.
struct PersistQueue: Sendable {
    enum Write: Sendable {
        /// A log write. It names the replica because a later replica restarts the persist ids.
        case log(GroupKey, ReplicaID, PersistID)
        /// The deletion of a replica's log. The shard's file is deleted afterwards.
        case removal(GroupKey)
        /// The registry's image up to this index.
        case image(LogIndex)
        /// A write that needs no follow-up.
        case other
    }

    private var waiting = Deque<(ticket: PersistTicket, write: Write)>()
    private var issued: UInt64 = 0

    mutating func issue(_ write: Write) -> PersistTicket {
        issued += 1
        let ticket = PersistTicket(rawValue: issued)
        waiting.append((ticket, write))
        return ticket
    }

    /// Removes and returns the oldest write up to `ticket`.
    mutating func takeDurable(through ticket: PersistTicket) -> Write? {
        guard let first = waiting.first, first.ticket <= ticket else { return nil }
        return waiting.removeFirst().write
    }
}
