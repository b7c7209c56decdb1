import DequeModule

/// The reports that wait for the shards of one thread.
///
/// The thread works in order, so every read and renewal waits for all reports that were handed to it. Only a small window
/// of them is therefore under way. The others wait here, where they can be overtaken or refused.
struct ReportQueue: Sendable {
    private struct Waiting: Sendable {
        let ticket: Ticket
        let cost: Int
        let since: Duration
    }

    /// Oldest first. It is empty unless the window is full.
    private var waiting: Deque<Waiting> = []
    /// The reports that have begun and are not answered, with their costs, which add up to `costUnderWay`.
    private var underWay: [OperationID: Int] = [:]
    private var costUnderWay: Int = 0
    /// Within ``Limits/reportWindow``. It follows the applier's delay alone, so a distant follower does not shrink it.
    private var window: Int = Limits.reportWindow.first
    private var applyDelay: Duration = .zero
    /// About as many reports as have begun in the last three seconds.
    private var recentStarts: Double = 0

    /// Whether it has had a report in the last seconds.
    var isInUse: Bool { !underWay.isEmpty || recentStarts > 0.25 }

    /// How long the oldest report has waited.
    func wait(at now: Duration) -> Duration { waiting.first.map { now - $0.since } ?? .zero }

    /// Whether a further report would wait too long.
    func isFull(at now: Duration) -> Bool {
        Double(waiting.count) > recentStarts && wait(at: now) > Limits.reportWait.long
    }

    /// Returns whether the report may begin at once. Otherwise its ticket is completed or failed.
    mutating func enter(_ ticket: Ticket, cost: Int, in agenda: inout Agenda) -> Bool {
        if costUnderWay < window {
            begin(ticket.operation, cost: cost)
            return true
        }
        if isFull(at: agenda.now.monotonic) {
            agenda.fail(ticket, .overloaded)
        } else {
            waiting.append(Waiting(ticket: ticket, cost: cost, since: agenda.now.monotonic))
        }
        return false
    }

    mutating func noteApplied(after delay: Duration) { applyDelay = delay }

    /// Ends a report, and begins those for which there is room now.
    mutating func leave(_ operation: OperationID, in agenda: inout Agenda) {
        guard let cost = underWay.removeValue(forKey: operation) else { return }
        costUnderWay -= cost
        if applyDelay > Limits.applyDelay.long {
            window = max(Limits.reportWindow.least, window - cost / 2)
        } else if applyDelay < Limits.applyDelay.short, !waiting.isEmpty {
            window = min(Limits.reportWindow.most, window + cost / 2)
        }

        refuseOverdue(in: &agenda)
        while costUnderWay < window, let next = waiting.popFirst() {
            begin(next.ticket.operation, cost: next.cost)
            agenda.complete(next.ticket, with: .done)
        }
    }

    /// Runs once in each ``Limits/announcementInterval``.
    mutating func check(in agenda: inout Agenda) {
        recentStarts *= 0.75
        refuseOverdue(in: &agenda)
    }

    private mutating func begin(_ operation: OperationID, cost: Int) {
        underWay[operation] = cost
        costUnderWay += cost
        recentStarts += 1
    }

    private mutating func refuseOverdue(in agenda: inout Agenda) {
        while wait(at: agenda.now.monotonic) > Limits.reportWait.most {
            agenda.fail(waiting.removeFirst().ticket, .overloaded)
        }
    }
}
