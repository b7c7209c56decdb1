import ShardMessages
import TrustRules
import Values

/// The points at which datasets, lists, aliases and trust take part in a report, in the order in which it passes them.
///
/// The hooks that run for each row are inlined, and take large values `inout` so that they are not copied.
struct ReportHooks: UsesUsers, UsesLeases, UsesObservations, UsesChannels, UsesDatasets, UsesGraph, UsesIdentities,
    UsesTrust
{
    let stores: Stores

    private var leaseHooks: LeaseHooks { LeaseHooks(stores: stores) }
    private var profiles: ProfileKeeping { ProfileKeeping(stores: stores) }

    // MARK: A report is judged

    /// Makes the ``ResultKind`` that takes one report's rows. Lists attach here, as ``ListKind``.
    func begin(
        _ kind: any ResultKind.Type, under lease: Lease, for service: ServiceName, isPreview: Bool
    ) -> any ResultKind {
        kind.init(lease, for: service, context: context, graph: graph, isPreview: isPreview)
    }

    /// Looks up once what the hooks below need for every row.
    func reportBegins(_ report: inout ReportInProgress) {
        report.observesAllNames = identities.isInUse
        report.order = leaseHooks.shownOrder(of: report.lease, count: report.bucket.count)
        // Each report of a lease must come to the same draw.
        let spotChecks: Set<Int>? = Pacing(of: report.service, stores: stores)?.spotChecks(
            among: report.bucket.count, seed: leaseHooks.secretSeed(of: report.lease, purpose: [1]))
        report.comparison = Comparison(
            report.lease, for: report.service, spotChecks: spotChecks, context: context, trust: trust)
        let othersNeedConfirmation: Bool = report.bucket.redundancy > 1 || report.comparison?.isSampled == true
        report.isFinal = othersNeedConfirmation && trust.statuses.isVouched(report.lease.client)
    }

    /// Takes the profile out of a row. It is kept for datasets, and is no part of the observation.
    @inline(__always)
    func rowArrives(_ result: inout ReportedResult, row: Int, _ report: inout ReportInProgress) {
        guard let profile = result.details.profile, context.version.includes(.profiles) else { return }
        report.profiles[row] = profile
        result.details.profile = nil
    }

    /// Whether the user or one of its aliases has a result that is not made up. A made-up one must not replace it.
    func hasRealResult(_ uid: Int64, in service: ServiceName) throws -> Bool {
        guard context.version.includes(.safeDefaults), let user = try users.find(uid: uid) else { return false }
        let findings = try Findings(of: user, for: service, in: observations)
        let own: [Observation] = findings.undecided + [findings.conditional, findings.decision].compactMap(\.self)
        if own.contains(where: { !$0.row.details.isMadeUp }) { return true }

        guard let question = context.service(service).flatMap(Question.init(answeredBy:)) else { return false }
        return try identities.aliases(of: user).contains { alias in
            let answer: QuestionAnswer? = alias.state.answers.dropFirst(question.number).first
            return answer?.verdict != nil && answer?.flags.contains(.demo) == false
        }
    }

    /// Keeps the id that the client has found for a user without one.
    @inline(__always)
    func addIdentity(
        from result: ReportedResult, of uid: Int64, to observation: inout ObservationRow,
        _ report: inout ReportInProgress
    ) throws {
        let position: Int = observation.position
        if let found = result.accountID, report.users.entries[position].user?.accountID == nil, !oldLogDropsIDs {
            observation.account = found
            // The account was looked up by name, so it has that name.
            if observation.foundName == nil, !oldLogDropsNames, try !hasLostID(uid, since: report.lease.number) {
                observation.foundName = .own
            }
        }
        if observation.foundName != nil, oldLogDropsNames { observation.foundName = nil }
    }

    /// Whether the lease contained an id that has been withdrawn since. Its client may then not have asked for the name.
    private func hasLostID(_ uid: Int64, since lease: Int64) throws -> Bool {
        guard identities.isInUse, context.version.includes(.taskReasons) else { return false }
        return try users.find(uid: uid)?.past.doubtedLeases.contains(lease) == true
    }

    /// Compares the row with its user's known answer, if there is one.
    ///
    /// - Returns: whether the user was leased only for that. The row then makes no verdict.
    @inline(__always)
    func takeAsKnownAnswer(_ row: inout ObservationRow, _ report: inout ReportInProgress) throws -> Bool {
        try report.comparison?.compareWithKnown(row, of: report.users.entries[row.position])
        guard report.bucket[row.position] == .known else { return false }
        report.bucket[row.position] = .deleted
        return true
    }

    /// Stores in the row whether it decides alone, or who must confirm it.
    @inline(__always)
    func setTerms(of row: inout ObservationRow, after others: [Observation], _ report: inout ReportInProgress) throws {
        if report.isFinal { row.isFinal = !row.isConditional && row.verdict != .unknown }
        guard !others.isEmpty else {
            report.comparison?.setTerms(of: &row, after: others, root: .expected)
            return
        }
        let isOverruled: Bool = row.isShortList && hasWholeList(others, unlike: row)
        if isOverruled { row.isFinal = false }
        let wait: HeldWait? = try report.reader?.earlierWait(at: row.position)
        report.comparison?.setTerms(
            of: &row, after: others,
            root: trust.prospect(of: wait, voters: others.lazy.map(\.client), in: report.service))
        if isOverruled { row.ignored = [report.lease.client] }
    }

    /// Whether a whole list differs from `row`. A short list never replaces that, not even a vouched client's.
    private func hasWholeList(_ votes: [Observation], unlike row: ObservationRow) -> Bool {
        context.version.includes(.endingWaits)
            && votes.contains {
                $0.row.isWholeList && !$0.row.agrees(with: row) && !trust.statuses.quarantined.contains($0.client)
            }
    }

    /// A found id or name counts when its verdict does.
    ///
    /// - Parameter agreeing: the votes behind the verdict, with that of `row` last; `nil` if nobody else has voted.
    @inline(__always)
    func verdictReached(by row: inout ObservationRow, agreeing: [Observation]?, _ report: inout ReportInProgress) {
        guard report.needsNameObservation(row) else { return }
        guard let agreeing else { return report.observeName([row]) }
        report.observeName(agreeing.dropLast().map(\.row) + [row])
    }

    /// Collects evidence about the clients of a sampled service.
    ///
    /// - Returns: whether the service is sampled. The evidence then replaces the plain count of agreement.
    @inline(__always)
    func compare(_ own: Observation, with others: [Observation], decides: Bool, _ report: inout ReportInProgress)
        -> Bool
    {
        guard let comparison = report.comparison, comparison.isSampled else { return false }
        comparison.compare(own, with: others, decides: decides)
        return true
    }

    // MARK: Results are accepted

    /// Notes the users for aliases and datasets, which catch up at the end of the log entry, and keeps the profiles.
    func resultsStored(_ rows: [ObservationRow], of report: ReportInProgress, under lease: Lease) throws {
        let leased: [BucketUsers.Entry] = report.users.entries
        identities.note(report.nameObservations)
        if datasets.isInUse {
            for row in rows { datasets.noteChange(ofUser: leased[row.position].uid) }
        }
        guard datasets.asksForDetails else { return }
        for row in rows {
            let profile: String? = report.changes[row.position].flatMap { report.profiles[$0] }
            try profiles.take(profile, with: row, of: leased[row.position].uid, from: lease)
        }
    }

    /// Sends the evidence to the clients' homes.
    func resultsCounted(of report: ReportInProgress) throws {
        try report.comparison?.save(leases: leases, channels: channels)
    }

    // MARK: Old logs

    private var oldLogDropsIDs: Bool { !context.version.includes(.datasets) }
    private var oldLogDropsNames: Bool { !context.version.includes(.accounts) }
}
