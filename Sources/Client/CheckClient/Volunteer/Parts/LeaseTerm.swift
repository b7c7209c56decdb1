/// The deadline of a held lease, and its renewals.
struct LeaseTerm: Sendable {
    /// The time from grant to deadline when the volunteer took the lease.
    let length: Double
    /// By the volunteer's clock.
    private(set) var deadline: Double
    /// Whether a renewal would move the deadline.
    private(set) var isRenewable: Bool = true
    private var renewAt: Double
    private var renewal: Retry = Retry()

    init(length: Double, deadline: Double, now: Double) {
        self.length = length
        self.deadline = deadline
        renewAt = now
        extend(to: deadline, now: now)
    }

    var isBeingRenewed: Bool { renewal.inFlight }

    /// When an unanswered renewal shows that the lease is cut off. A late one does no harm before the deadline.
    var overdueAt: Double? { renewal.overdueAt.map { max($0, deadline) } }

    mutating func renewIfDue(_ lease: String, in agenda: inout Agenda) {
        guard isRenewable, agenda.isDue(renewAt) else { return }
        renewal.sendIfDue(.renew(lease: lease), in: &agenda)
    }

    mutating func noteRenewal(until stated: Double, now: Double) {
        // The node has just renewed the lease. If it still seems over, the clocks disagree: a proxy can hide that
        // the node's clock was set back. Renewing it again would change nothing.
        let renewed = stated > now + Limits.firstPauseSeconds ? stated : now + length
        renewal.succeeded()
        renewal.pause(Limits.firstPauseSeconds, now: now)
        // The lease has reached its maximum duration, so further renewals are useless.
        if renewed < deadline + 1, deadline > now { isRenewable = false }
        extend(to: renewed, now: now)
    }

    mutating func stopRenewing() {
        renewal.succeeded()
        isRenewable = false
    }

    mutating func retryRenewal(after error: ClientError, in agenda: inout Agenda) {
        renewal.retry(after: error, in: &agenda)
    }

    /// Sets the deadline, and schedules a renewal after two thirds of the remaining time. A short lease is renewed
    /// after one third, so that it outlasts a minute without a node.
    private mutating func extend(to deadline: Double, now: Double) {
        // A proxy that replaces the `Date` header hides that the node's clock was set forward.
        self.deadline = min(deadline, now + max(length, Double(Limits.shortLeaseSeconds)))
        let left: Double = max(0, self.deadline - now)
        renewAt = now + left * (left < Double(2 * Limits.shortLeaseSeconds) ? 1 : 2) / 3
    }
}
