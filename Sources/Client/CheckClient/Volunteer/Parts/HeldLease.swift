import Foundation
import Values

/// A lease that a volunteer holds. Each user is waiting, being checked, checked, being reported, or unanswered.
struct HeldLease: Sendable {
    /// The checker's work on this lease.
    private enum Run: Sendable {
        case none
        /// A run is active. `silentSince` is its start or latest result; `isProductive` means that it gave a result.
        case underWay(silentSince: Double, isProductive: Bool)
    }

    /// A result that waits to be reported, and since when.
    private struct Row: Sendable {
        let result: CheckResult
        let since: Double
        /// Whether the saved work has this part of a list.
        var isSaved: Bool = false
    }

    /// What has become of a result of the checker.
    enum Reception {
        case ignored
        case refused(VolunteerNotice)
        /// `isPaged`: it belongs to a list whose pages are read from a platform.
        case taken(isPaged: Bool)
    }

    let id: String
    let service: String
    /// Set if the service has the schema `users`.
    let listService: ListService?
    /// The folded names of the users whose profile the cluster wants.
    private let wantedProfiles: Set<String>
    var term: LeaseTerm
    /// How long a checker may be silent. A lease that was asked to be short does not make it less.
    private var patience: Double
    /// Waiting rows at which a report is sent.
    private var rowsPerReport: Int = Limits.rowsPerReport
    private var run = Run.none
    /// Users not handed to the checker yet, in the bucket's order.
    private(set) var waiting: ArraySlice<UserReference>
    /// Users in the checker, by folded name.
    private(set) var beingChecked: [String: UserReference] = [:]
    /// Unfinished lists, by the leased name.
    private(set) var lists: [String: ListProgress]
    /// Folded names of the lists that have ended. The checker may not know that, so its further parts are ignored.
    private var endedLists: Set<String> = []
    /// Results not reported yet.
    private var rows: [Row] = []
    /// Results in the report that is being sent.
    private var reporting: [Row] = []
    /// Users for which the checker gave no result.
    private(set) var unanswered = 0
    /// Those of them that it would give none on again.
    private(set) var unanswerable: [String] = []
    /// How often a platform's answer has left each user out.
    private var omissions: [UserReference: Int] = [:]
    private(set) var suspects: Suspects = Suspects()
    /// Whether a run has hung. The next may hang on its first user.
    private var hasHung: Bool = false
    /// The number of output lines that were not results.
    private var remarks = 0
    /// Whether the next report gives back the remaining users.
    private var releasing = false
    private var report = Retry()
    /// Whether the cluster does not answer for this lease, as when its shard is lost. The lease keeps its results, and its
    /// calls are repeated, but it must not use up what the other leases need.
    private(set) var isCutOff: Bool = false

    /// - Parameter isResumed: whether this volunteer has asked for it before a restart.
    init(
        _ lease: Lease, for configuration: VolunteerConfiguration, direction: ListDirection?, isResumed: Bool,
        deadline: Double, now: Double
    ) {
        id = lease.id
        service = lease.service
        wantedProfiles = Set(lease.users.lazy.filter { $0.wantsProfile == true }.map { $0.screenName.lowercased() })
        listService = lease.maxConnections.map {
            ListService(name: lease.service, direction: direction, maxConnections: Int($0))
        }
        lists = lease.users.reduce(into: [:]) { lists, user in
            if let part = user.nextPart { lists[user.screenName] = ListProgress(nextPart: Int(part)) }
        }
        term = LeaseTerm(
            length: max(0, lease.deadline.timeIntervalSince(lease.grantedAt)), deadline: deadline, now: now)
        patience = max(term.length, Limits.shortestSilenceSeconds)
        waiting = lease.users.map(\.reference)[...]

        // If all its users were deleted, the next report ends the lease.
        releasing = lease.users.isEmpty
        // Asking for short leases must not shorten the checker's timeout. If the service itself sets a shorter lease, that holds.
        if let asked = configuration.leaseSeconds.map(Double.init), lease.deadline >= lease.grantedAt + asked,
            patience <= asked || isResumed
        {
            patience = max(patience, Double(ServiceSettings().leaseSeconds))
        }
        if configuration.isAlone, case .concurrent(let platform) = configuration.checkerKind {
            rowsPerReport = platform.usersPerRequest
        }
    }

    var hasLists: Bool { listService != nil }

    /// Whether no user is waiting or being checked.
    var isChecked: Bool { waiting.isEmpty && beingChecked.isEmpty }

    /// The number of users that are waiting or being checked.
    var unchecked: Int { waiting.count + beingChecked.count }

    /// Leaves some waiting users unanswered.
    mutating func leaveOut(where isLeftOut: (UserReference) -> Bool) {
        let count = waiting.count
        waiting.removeAll(where: isLeftOut)
        unanswered += count - waiting.count
    }

    /// Moves the first waiting user to the end, so many times.
    mutating func rotate(by count: Int) {
        let moved = count % max(1, waiting.count)
        waiting = waiting.dropFirst(moved) + waiting.prefix(moved)
    }

    /// Answers the waiting users whose results are known.
    mutating func fill(now: Double, with result: (UserReference) -> CheckResult?) {
        rows += waiting.compactMap(result).map { Row(result: $0, since: now) }
        waiting.removeAll { result($0) != nil }
    }

    /// Ends the work. The next report gives back what has no result.
    mutating func giveUp() {
        unanswered += unchecked
        beingChecked = [:]
        waiting = []
        for name in lists.keys { forgetList(of: name) }
        run = .none
    }
}

// MARK: Checking

extension HeldLease {
    /// Whether a checker run is active.
    var isInRun: Bool { if case .underWay = run { true } else { false } }
    /// Whether the active run has given a result.
    var isProductive: Bool { if case .underWay(_, true) = run { true } else { false } }

    /// When a program may begin the next run; `nil` if it has one, or needs none.
    func nextRun(of checker: CheckerHealth) -> Double? {
        guard !isInRun, let user = waiting.first, !releasing else { return nil }
        return suspects.failuresAlone[user]?.nextAttempt(workedAt: checker.workedAt) ?? -.infinity
    }

    var sizeOfNextRun: Int { suspects.sizeOfNextRun(from: waiting) }

    /// Whether the checker has failed on each user that is left. Such a lease mostly waits, so it occupies no worker.
    var hasOnlySuspects: Bool {
        func isSuspect(_ user: UserReference) -> Bool { suspects.failuresAlone[user] != nil }
        return !isChecked && waiting.allSatisfy(isSuspect) && beingChecked.values.allSatisfy(isSuspect)
    }

    /// Whether a result is more likely to come from a new lease than from this one.
    func isUnpromising(for checker: CheckerHealth) -> Bool {
        let isSampled = checker.failedRuns.samplesLeases && suspects.failuresAlone.count >= Limits.triesOfSampledLease
        return hasOnlySuspects || (isSampled && !isChecked)
    }

    /// When to stop work on a lease that cannot be renewed: just before its deadline, in time to give back the rest.
    var endsAt: Double? {
        term.isRenewable || isChecked ? nil : deadline - min(Limits.reportAgeSeconds, term.length / 10)
    }

    /// When the run counts as hung: it gave a result and was then silent for a whole lease length. A run without
    /// results may print them all at the end, so it has until ``endsAt``. So has a run for lists: one list may take
    /// several windows of a rate limit.
    var hangsAt: Double? {
        guard !hasLists, case .underWay(let silentSince, let isProductive) = run, isProductive || hasHung else {
            return nil
        }
        return silentSince + patience
    }

    /// Hands a waiting user to the checker.
    mutating func begin(_ user: UserReference, now: Double) {
        if waiting.first == user { waiting.removeFirst() } else { waiting.removeAll { $0 == user } }
        beingChecked[user.screenName.lowercased()] = user
        run = .underWay(silentSince: now, isProductive: false)
    }

    mutating func take(_ found: CheckResult, in agenda: inout Agenda) -> Reception {
        guard isInRun else { return .ignored }
        let folded = found.screenName.lowercased()
        guard let user = beingChecked[folded] else {
            return endedLists.contains(folded) ? .ignored : .refused(.notAsked(screenName: found.screenName))
        }
        guard hasLists == (found.list != nil) else {
            let fields = hasLists ? "related or outcome, not verdict" : "a verdict; for lists give --service"
            return .refused(.checkerRemark("a result for \(service) needs \(fields)"))
        }

        var result = found
        result.screenName = user.screenName
        run = .underWay(silentSince: agenda.now, isProductive: true)
        let isPaged = lists[user.screenName]?.position != nil
        if let listService {
            addList(result, maxConnections: listService.maxConnections, in: &agenda)
        } else {
            beingChecked[folded] = nil
            rows.append(Row(result: result, since: agenda.now))
        }
        return .taken(isPaged: isPaged)
    }

    /// Returns those of the users that are still being checked. The caller must retry them or set them aside.
    mutating func takeBack(_ names: [String]) -> [UserReference] {
        names.compactMap { beingChecked.removeValue(forKey: $0.lowercased()) }
    }

    mutating func retry(_ users: [UserReference], first: Bool = false) {
        waiting.insert(contentsOf: users, at: first ? waiting.startIndex : waiting.endIndex)
    }

    /// The user is given back at the end of the lease.
    mutating func setAside(_ name: String) {
        unanswered += 1
        unanswerable.append(name)
    }

    /// Users that a platform has left out get a few more attempts. Returns the number of those that get none.
    mutating func retryOmitted(_ users: [UserReference]) -> Int {
        let before = unanswered
        for user in users {
            omissions[user, default: 0] += 1
            if omissions[user, default: 0] < Limits.checkerFailures {
                retry([user])
            } else {
                giveUp(on: user.screenName)
            }
        }
        return unanswered - before
    }

    /// See ``Suspects/noteFailure(leaving:of:now:)``.
    mutating func noteFailure(leaving users: [UserReference], of run: RunSchedule.Run, now: Double) -> Suspects.Record?
    {
        suspects.noteFailure(leaving: users, of: run, now: now)
    }

    mutating func recallSuspect(_ user: UserReference, now: Double) { suspects.recall(user, now: now) }

    mutating func noteHang() { hasHung = true }

    mutating func endRun() { run = .none }

    /// The time of a sleep does not count as silence of the checker.
    mutating func noteWaking(at now: Double) {
        if isInRun { run = .underWay(silentSince: now, isProductive: isProductive) }
    }

    /// Shows only the first remarks. A checker that logs to standard output would cause one per user.
    mutating func remark(_ notice: VolunteerNotice, in agenda: inout Agenda) {
        remarks += 1
        if remarks <= Limits.shownRemarks { agenda.say(notice) }
        if remarks == Limits.shownRemarks + 1 { agenda.say(.moreRemarks) }
    }
}

// MARK: Lists

extension HeldLease {
    /// Whether the pages of a list are being read from a platform.
    var isPaging: Bool { lists.values.contains { $0.position != nil } }

    var savedLists: SavedLists { SavedLists(progress: lists, rows: (reporting + rows).map(\.result)) }

    mutating func markRowsSaved() {
        for place in reporting.indices { reporting[place].isSaved = true }
        for place in rows.indices { rows[place].isSaved = true }
    }

    /// - Parameter latestReading: when a second reading begins at the latest. The clock may have been set back.
    mutating func restore(_ saved: SavedLists, latestReading: Double, now: Double) {
        let names = Set(waiting.map(\.screenName))
        let finished = Set(saved.rows.filter(\.isFinal).map(\.screenName))
        lists.merge(saved.progress.filter { names.contains($0.key) }) { _, saved in saved }
        for name in finished { lists[name] = nil }
        for name in delayedLists(at: latestReading) { lists[name]?.position?.notBefore = latestReading }
        rows = saved.rows.filter { names.contains($0.screenName) }.map { Row(result: $0, since: now) }
        waiting.removeAll { finished.contains($0.screenName) }
    }

    mutating func setProgress(_ progress: ListProgress, of name: String) { lists[name] = progress }

    /// Whether it has nothing to do until a second reading may begin.
    func awaitsSecondReadings(now: Double) -> Bool { !isChecked && delayedLists(at: now).count == unchecked }

    mutating func beginSecondReadingsEarly(now: Double) {
        for name in delayedLists(at: now) {
            lists[name]?.position?.notBefore = nil
            lists[name]?.position?.isEarly = true
        }
    }

    private func delayedLists(at time: Double) -> [String] {
        lists.compactMap { name, list in list.position?.notBefore ?? time > time ? name : nil }
    }

    /// A program reads an unfinished list from its beginning again.
    mutating func restartLists() { lists = lists.mapValues { ListProgress(nextPart: $0.nextPart) } }

    /// Queues the parts for a checker's row. Gives the list up if the row is out of order.
    private mutating func addList(_ result: CheckResult, maxConnections: Int, in agenda: inout Agenda) {
        let name = result.screenName
        guard let parts = lists[name, default: ListProgress()].rows(for: result, maxConnections: maxConnections) else {
            giveUp(on: name)
            return agenda.say(.listGivenBack(screenName: name, "the checker's parts are not numbered 0, 1, 2, ..."))
        }
        if let last = parts.last, last.isFinal {
            if last.verdict != .listed { forgetList(of: name) }
            endList(of: name)
        }
        rows += parts.map { Row(result: $0, since: agenda.now) }
    }

    /// Stops the work on one user, and drops what has been read of its list.
    mutating func giveUp(on name: String) {
        forgetList(of: name)
        endList(of: name)
        waiting.removeAll { $0.screenName == name }
        setAside(name)
    }

    /// Drops a list's progress and its unsent parts.
    private mutating func forgetList(of name: String) {
        lists[name] = nil
        rows.removeAll { $0.result.screenName == name }
    }

    private mutating func endList(of name: String) {
        lists[name] = nil
        beingChecked[name.lowercased()] = nil
        endedLists.insert(name.lowercased())
    }
}

// MARK: Without an answer

extension HeldLease {
    /// Whether it is cut off, and gives the checker nothing more to do.
    func isStranded(now: Double) -> Bool { isCutOff && (isChecked || now >= deadline) }

    /// Brings ``isCutOff`` up to date.
    mutating func watchContact(in agenda: inout Agenda) {
        let owesReport = unreported > 0 || isChecked
        let isReportOverdue = owesReport && agenda.isDue(report.overdueAt)
        isCutOff = isReportOverdue || agenda.isDue(term.overdueAt)
    }
}

// MARK: Renewing

extension HeldLease {
    var deadline: Double { term.deadline }

    /// Sending a long list, or any report to a busy cluster, may take longer than the lease.
    mutating func renewIfDue(in agenda: inout Agenda) {
        if !isChecked || !rows.isEmpty { term.renewIfDue(id, in: &agenda) }
    }
}

// MARK: Reporting

extension HeldLease {
    /// Whether results are on their way to the cluster.
    var isReporting: Bool { !reporting.isEmpty }
    /// Whether the saved work lacks some of those.
    var reportsUnsavedRows: Bool { reporting.contains { !$0.isSaved } }

    /// Results that the cluster did not confirm.
    var unreported: Int { rows.count + reporting.count }

    /// Their size, counted in users.
    var backlog: Int { hasLists ? (reporting + rows).reduce(0) { $0 + $1.result.size } : unreported }

    /// - Parameter lastAt: for a volunteer that stops, when to send everything and to give the rest back.
    mutating func reportIfDue(lastAt: Double?, in agenda: inout Agenda) {
        guard agenda.isDue(report.readyAt), agenda.isDue(lastAt ?? reportAt) else { return }
        let isStopping = lastAt != nil
        if isStopping, rows.isEmpty { return report.send(.giveBack(lease: id), in: &agenda) }

        let count = rowsOfNextReport
        let hasRest = isChecked && (releasing || unanswered > 0)
        let release = (isStopping || hasRest) && count == rows.count
        guard !rows.isEmpty || release else { return }

        reporting = Array(rows.prefix(count))
        rows.removeFirst(count)
        report.send(.report(lease: id, Report(results: reportedResults, release: release)), in: &agenda)
    }

    mutating func noteReceipt(rejecting rejected: [CheckResult]) {
        for row in rejected {
            if row.list == nil { unanswerable.append(row.screenName) } else { giveUp(on: row.screenName) }
        }
        endReport()
        // All results are sent. If the lease is still open, give back its remaining users.
        if isChecked, rows.isEmpty { releasing = true }
    }

    /// The cluster has refused the whole report, and would do so again.
    mutating func dropReport() {
        for row in reporting {
            if hasLists { giveUp(on: row.result.screenName) } else { setAside(row.result.screenName) }
        }
        endReport()
    }

    mutating func retryReport(after error: ClientError, in agenda: inout Agenda) {
        rows = exchange(&reporting, with: []) + rows
        report.retry(after: error, in: &agenda)
    }

    private mutating func endReport() {
        report.succeeded()
        reporting = []
    }

    /// The profile, if the cluster has asked for it. Any other is neither saved nor sent.
    func wanted(_ profile: AccountProfile?, of screenName: String) -> AccountProfile? {
        profile != nil && wantedProfiles.contains(screenName.lowercased()) ? profile?.bounded : nil
    }

    /// The results of the report that is being sent, in the form that the cluster takes.
    private var reportedResults: [CheckResult] {
        reporting.map { row in
            var result: CheckResult = row.result
            result.profile = wanted(result.profile, of: result.screenName)
            return result
        }
    }

    /// How many rows fit into the next report.
    ///
    /// It has only one part of each list. If the cluster rejects a part, the next one must not complete the list.
    private var rowsOfNextReport: Int {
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
    private var reportAt: Double? {
        if isChecked || backlog >= rowsPerReport { return -.infinity }
        return rows.first.map { min($0.since + Limits.reportAgeSeconds, deadline - Limits.reportAgeSeconds) }
    }
}
