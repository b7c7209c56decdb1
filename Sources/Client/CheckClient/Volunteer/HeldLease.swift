import Foundation
import Values

/// A lease that a volunteer holds. Each user is waiting, being checked, checked, being reported, or unanswered.
struct HeldLease: Sendable {
    /// The checker's work on this lease.
    enum Run: Sendable {
        /// No run is active. The next may start at `notBefore`.
        case none(notBefore: Double)
        /// A run is active. `silentSince` is its start or latest result; `isProductive` means that it gave a result.
        case underWay(silentSince: Double, isProductive: Bool)
    }

    /// A result that waits to be reported, and since when.
    struct Row: Sendable {
        let result: CheckResult
        let since: Double
        /// Whether the saved work has this part of a list.
        var isSaved: Bool = false
    }

    let id: String
    let service: String
    /// Set if the service has the schema `users`.
    let listService: ListService?
    /// Whether every node that may get its reports knows flags.
    private let takesFlags: Bool
    private let takesIDs: Bool
    private let takesCounts: Bool
    /// The folded names of the users whose profile the cluster wants.
    private let wantedProfiles: Set<String>
    /// The time from grant to deadline when the volunteer took the lease.
    let length: Double
    /// How long a checker may be silent. A lease that was asked to be short does not make it less.
    var patience: Double
    /// Waiting rows at which a report is sent.
    var rowsPerReport: Int = Limits.rowsPerReport
    /// The deadline, by the volunteer's clock.
    private(set) var deadline: Double
    /// When to renew the lease.
    private(set) var renewAt: Double
    /// A renewal would move the deadline.
    var renewable = true
    var run = Run.none(notBefore: -.infinity)
    /// Users not handed to the checker yet, in the bucket's order.
    var waiting: ArraySlice<UserReference>
    /// Users in the checker, by folded name.
    var beingChecked: [String: UserReference] = [:]
    /// Unfinished lists, by the leased name.
    var lists: [String: ListProgress]
    /// Folded names of the lists that have ended. The checker may not know that, so its further parts are ignored.
    var endedLists: Set<String> = []
    /// Results not reported yet.
    var rows: [Row] = []
    /// Results in the report that is being sent.
    var reporting: [Row] = []
    /// Users on whom the checker gave no result.
    var unanswered = 0
    /// Those of them that it would give none on again.
    var unanswerable: [String] = []
    /// How often a platform's answer has left each user out.
    var omissions: [UserReference: Int] = [:]
    var suspects: Suspects = Suspects()
    /// The number of output lines that were not results.
    var remarks = 0
    /// Whether the next report gives back the remaining users.
    var releasing = false
    var report = Retry()
    var renewal = Retry()

    init(_ lease: Lease, direction: ListDirection?, deadline: Double, now: Double) {
        id = lease.id
        service = lease.service
        takesFlags = lease.takesFlags == true
        takesIDs = lease.takesIDs == true
        takesCounts = lease.takesCounts == true
        wantedProfiles = Set(lease.users.lazy.filter { $0.wantsProfile == true }.map { $0.screenName.lowercased() })
        listService = lease.maxConnections.map {
            ListService(name: lease.service, direction: direction, maxConnections: Int($0))
        }
        lists = lease.users.reduce(into: [:]) { lists, user in
            if let part = user.nextPart { lists[user.screenName] = ListProgress(nextPart: Int(part)) }
        }
        length = max(0, lease.deadline.timeIntervalSince(lease.grantedAt))
        patience = max(length, Limits.shortestSilenceSeconds)
        waiting = lease.users.map(\.reference)[...]
        self.deadline = deadline
        renewAt = now
        extend(to: deadline, now: now)
    }

    /// Sets the deadline, and schedules a renewal after two thirds of the remaining time. A short lease is renewed
    /// after one third, so that it outlasts a minute without a node.
    mutating func extend(to deadline: Double, now: Double) {
        // A node before 0.6.0 does not show that its clock was set forward.
        self.deadline = min(deadline, now + max(length, Double(Limits.shortLeaseSeconds)))
        let left: Double = max(0, self.deadline - now)
        renewAt = now + left * (left < Double(2 * Limits.shortLeaseSeconds) ? 1 : 2) / 3
    }

    /// The profile, if the cluster has asked for it. Any other is neither saved nor sent.
    func wanted(_ profile: AccountProfile?, of screenName: String) -> AccountProfile? {
        profile != nil && wantedProfiles.contains(screenName.lowercased()) ? profile?.bounded : nil
    }

    /// The results of the report that is being sent, in the form that the cluster takes.
    var reportedResults: [CheckResult] {
        reporting.map { row in
            var result: CheckResult = takesFlags ? row.result : row.result.flagged([])
            result.profile = wanted(result.profile, of: result.screenName)
            if !takesCounts { result = result.withoutCounts }
            guard !takesIDs else { return result }
            (result.currentName, result.details["listSize"]) = (nil, nil)
            result.list?.related.removeAll { $0.accountID != nil && ScreenName($0.screenName)?.isID != false }
            return result
        }
    }

    /// Requeues the rows of a failed report.
    mutating func takeBackRows() {
        rows = reporting + rows
        reporting = []
    }

    /// Whether a checker run is active.
    var isInRun: Bool { if case .underWay = run { true } else { false } }

    var hasLists: Bool { listService != nil }

    /// Whether no user is waiting or being checked.
    var isChecked: Bool { waiting.isEmpty && beingChecked.isEmpty }

    /// Whether to keep renewing. Sending a long list, or any report to a busy cluster, may take longer than the lease.
    var needsRenewal: Bool { renewable && !(isChecked && rows.isEmpty) }

    /// The number of users that are waiting or being checked.
    var unchecked: Int { waiting.count + beingChecked.count }

    /// When to stop work on a lease that cannot be renewed: just before its deadline, in time to give back the rest.
    var endsAt: Double? {
        renewable || isChecked ? nil : deadline - min(Limits.reportAgeSeconds, length / 10)
    }

    /// When the run counts as hung: it gave a result and was then silent for a whole lease length. A run without
    /// results may print them all at the end, so it has until ``endsAt``. So has a run for lists: one list may take
    /// several windows of a rate limit.
    var hangsAt: Double? {
        guard !hasLists, case .underWay(let silentSince, isProductive: true) = run else { return nil }
        return silentSince + patience
    }

    /// Results that the cluster did not confirm.
    var unreported: Int { rows.count + reporting.count }

    /// Their size, counted in users.
    var backlog: Int { hasLists ? (reporting + rows).reduce(0) { $0 + $1.result.size } : unreported }

    /// How many rows fit into the next report.
    ///
    /// It has only one part of each list. If the cluster rejects a part, the next one must not complete the list.
    var rowsOfNextReport: Int {
        guard hasLists else { return min(rows.count, Limits.largestReport) }
        var names: Set<String> = []
        var size = 0
        return rows.prefix { row in
            size += row.result.size
            return names.insert(row.result.screenName).inserted && size <= ListPart.maximumUsers
        }.count
    }

    /// When the next report is due: at once if it is full or the last, and otherwise at the oldest row's maximum age or
    /// shortly before the deadline. `nil` if there is nothing to report.
    var reportAt: Double? {
        if isChecked || backlog >= rowsPerReport { return -.infinity }
        return rows.first.map { min($0.since + Limits.reportAgeSeconds, deadline - Limits.reportAgeSeconds) }
    }
}
