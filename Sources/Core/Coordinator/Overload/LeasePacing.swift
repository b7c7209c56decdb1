import DequeModule

/// Holds new leases back while reports have to wait.
///
/// A lease causes its reports only seconds later. If all clients got one whenever the queues were short, the load would
/// come in waves. So a lease that ends makes room for one more, as an acknowledgement does in TCP, and the number under way
/// changes only slowly.
struct LeasePacing: Sendable {
    private struct Waiting: Sendable {
        let ticket: Ticket
        let leases: Int
        let since: Duration
    }

    /// The leases that may still begin; `nil` while they are not paced. A request for several can make it negative.
    private var credit: Int?
    /// Oldest first. It is empty while there is credit.
    private var waiting: Deque<Waiting> = []
    /// Whether the last check has found too much work. A lease that ends is then not replaced.
    private var isCongested: Bool = false
    /// The credit that a check has last added. An empty queue does not reset it, because refused clients return together,
    /// seconds later.
    private var growth: Int = 0
    /// The checks since the last congestion, or since a request last had to wait.
    private var calmChecks: Int = 0

    var isPacing: Bool { credit != nil }

    /// Returns whether the request may go on at once. Otherwise its ticket is completed or failed.
    mutating func enter(_ ticket: Ticket, leases: Int, in agenda: inout Agenda) -> Bool {
        guard isPacing else { return true }
        waiting.append(Waiting(ticket: ticket, leases: leases, since: agenda.now.monotonic))
        release(in: &agenda)
        return false
    }

    /// For leases that have ended, or that a request has not got in its turn.
    mutating func makeRoom(for leases: Int, in agenda: inout Agenda) {
        guard !isCongested else { return }
        credit? += leases
        release(in: &agenda)
    }

    /// Runs once in each ``Limits/announcementInterval``.
    ///
    /// - Parameter hasRoom: whether the node could do more.
    mutating func check(isCongested: Bool, hasRoom: Bool, in agenda: inout Agenda) {
        self.isCongested = isCongested
        calmChecks = isCongested || !waiting.isEmpty ? 0 : calmChecks + 1
        if !hasRoom { growth = 0 }
        if isCongested {
            if !isPacing { agenda.raise(.atCapacity) }
            credit = 0
        } else if calmChecks >= Limits.calmChecks {
            credit = nil
        } else if hasRoom, !waiting.isEmpty {
            growth += growth / 4 + 1
            credit? += growth
        }

        release(in: &agenda)
        while let first = waiting.first, agenda.now.monotonic - first.since > Limits.leaseTurn.wait {
            agenda.fail(waiting.removeFirst().ticket, .overloaded)
        }
    }

    private mutating func release(in agenda: inout Agenda) {
        while let left = credit, left > 0, let next = waiting.popFirst() {
            credit = left - next.leases
            agenda.complete(next.ticket, with: .done)
        }
    }
}
