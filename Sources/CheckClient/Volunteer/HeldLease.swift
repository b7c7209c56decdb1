import Foundation

/// A lease in a volunteer's hands, and where each of its users is: not handed out yet, in the checker, found out, on its
/// way to the cluster, or without an answer.
struct HeldLease: Sendable {
    /// The checker's work on this lease.
    enum Run: Sendable {
        /// None; one may begin from this moment.
        case none(notBefore: Double)
        /// Under way; since when it has said nothing, and whether it gave a result yet.
        case underWay(silentSince: Double, isProductive: Bool)
    }

    /// A result that waits to be reported, and since when.
    struct Row: Sendable {
        let result: CheckResult
        let since: Double
    }

    let id: String
    let service: String
    /// From grant to deadline: what the cluster gives for such a list.
    private let length: Double
    /// When it dies, by the volunteer's clock.
    private(set) var deadline: Double
    /// When to ask for more time.
    private(set) var renewAt: Double
    /// A renewal would move the deadline.
    var renewable = true
    var run = Run.none(notBefore: -.infinity)
    /// Users not handed to the checker yet, in the bucket's order.
    var waiting: ArraySlice<UserReference>
    /// Users in the checker, by folded name.
    var inHand: [String: UserReference] = [:]
    /// Results not reported yet.
    var rows: [Row] = []
    /// Results on their way.
    var reporting: [Row] = []
    /// Users on whom the checker gave no result.
    var unanswered = 0
    /// How often a platform's answer has left each user out.
    var omissions: [UserReference: Int] = [:]
    /// What the checker said beside its results.
    var remarks = 0
    /// What is left goes back with the next report.
    var releasing = false
    var report = Retry()
    var renewal = Retry()

    init(_ lease: Lease, deadline: Double, now: Double) {
        id = lease.id
        service = lease.service
        length = max(0, lease.deadline.timeIntervalSince(lease.grantedAt))
        waiting = lease.users[...]
        self.deadline = deadline
        renewAt = now
        extend(to: deadline, now: now)
    }

    /// Takes a new deadline; asks for the next when two thirds of the time to it are over.
    mutating func extend(to deadline: Double, now: Double) {
        self.deadline = deadline
        renewAt = now + max(0, deadline - now) * 2 / 3
    }

    /// The checker has nothing more to say about it.
    var isChecked: Bool { waiting.isEmpty && inHand.isEmpty }

    /// Users that the checker still has to do with.
    var unchecked: Int { waiting.count + inHand.count }

    /// When work on a lease that cannot be extended ends, a moment before the lease does, so that the rest can be given back.
    var endsAt: Double? {
        renewable || isChecked ? nil : deadline - min(Limits.reportAgeSeconds, length / 10)
    }

    /// When the checker counts as hanging: it answered before, and has said nothing for as long as a whole lease. One that has not
    /// answered yet may be of those that answer at the end; it has until the lease does.
    var hangsAt: Double? {
        guard case .underWay(let silentSince, isProductive: true) = run else { return nil }
        return silentSince + max(length, Limits.shortestSilenceSeconds)
    }

    /// Results that the cluster did not confirm.
    var unreported: Int { rows.count + reporting.count }

    /// Whether a report should leave now.
    func isReportDue(now: Double, stopping: Bool) -> Bool {
        if stopping || isChecked || rows.count >= Limits.rowsPerReport { return true }
        guard let first = rows.first else { return false }
        return now >= reportAt(first)
    }

    /// When a report should leave at the latest; `nil` while there is nothing to report.
    var reportAt: Double? { rows.first.map(reportAt) }

    /// In time for the row's age, and before the lease dies.
    private func reportAt(_ first: Row) -> Double {
        min(first.since + Limits.reportAgeSeconds, max(first.since, deadline - Limits.reportAgeSeconds))
    }
}
