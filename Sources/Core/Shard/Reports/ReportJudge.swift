import ShardMessages
import Values

/// Decides what each row of a report means. ``Reporting`` stores the result.
struct ReportJudge: UsesUsers, UsesTasks, UsesBuckets, UsesObservations {
    let stores: Stores

    private var leaseReader: LeaseReader { LeaseReader(stores: stores) }
    private var mismatches: MismatchRules { MismatchRules(stores: stores) }
    private var hooks: ReportHooks { ReportHooks(stores: stores) }

    /// Whether the report has rows, and all are of another schema than the lease's service.
    func isOfOtherSchema(_ rows: [ReportedResult], _ lease: Lease) -> Bool {
        let kind = context.schema(of: tasks.service(of: lease.first)).kind
        return !rows.isEmpty && rows.allSatisfy { !kind.accepts($0) }
    }

    // MARK: From a row to an observation

    /// Evaluates the rows one by one. Only the ``ResultKind`` writes, and not in a preview.
    func evaluate(_ rows: [ReportedResult], under lease: Lease, _ bucket: Bucket, isPreview: Bool) throws
        -> ReportInProgress
    {
        let service = tasks.service(of: lease.first)
        let kind = context.schema(of: service).kind
        var report = ReportInProgress(
            lease: lease, bucket: bucket, users: try buckets.bucketUsers(bucket), service: service,
            kind: hooks.begin(kind, under: lease, for: service, isPreview: isPreview))
        report.rows.reserveCapacity(min(rows.count, bucket.count))
        hooks.reportBegins(&report)
        if bucket.observed || bucket.hasEarlier { report.reader = try VoteReader(bucket, in: observations) }
        for row in rows.indices {
            var result = rows[row]
            hooks.rowArrives(&result, row: row, &report)
            let unchanged = result.countsInReceipt ? nil : report.receipt
            if kind.accepts(result) {
                try evaluate(result, row: row, &report)
            } else {
                report.reject(row, .malformedRow)
            }
            if let unchanged { report.receipt = unchanged }
        }
        return report
    }

    private func evaluate(_ result: ReportedResult, row: Int, _ report: inout ReportInProgress) throws {
        let hint = self.hint(row < report.order.count ? report.order[row] : row, in: report.lease)
        guard let position = try position(of: result.screenName, among: report.users, hint: hint),
            report.lease.holds(position)
        else {
            if try wasDeleted(result.screenName, from: report.lease, report.users) {
                report.receipt.discarded += 1
            } else {
                report.reject(row, .notInBucket)
            }
            return
        }
        let uid = report.users.entries[position].uid
        guard report.bucket[position].acceptsRow else {
            return try judgeSecondRow(result, row: row, at: position, &report)
        }
        if result.details.size > Limits.noteLength {
            report.reject(row, .malformedRow)
            return
        }
        if result.details.isMadeUp, try hooks.hasRealResult(uid, in: report.service) {
            return report.reject(row, .conflictsWithEarlier)
        }
        guard try checkAccount(of: result, row: row, at: position, &report) else {
            return report.reject(row, .accountMismatch)
        }

        var observation = ObservationRow(result, at: position)
        try hooks.addIdentity(from: result, of: uid, to: &observation, &report)
        switch try report.kind.take(result, uid: uid, observation: &observation) {
        case .whole:
            report.changes[position] = row
            report.bucket[position].dismissMismatch()
            try take(&observation, &report)
            report.rows.append(consume observation)
        case .partial:
            report.partialRows.append(row)
            report.bucket[position].dismissMismatch()
            report.receipt.accepted += 1
        case .replayed: report.receipt.replayed += 1
        case .conflicting: report.reject(row, .conflictsWithEarlier)
        }
    }

    /// A row about a user that the lease has reported already may only repeat the first.
    private func judgeSecondRow(
        _ result: ReportedResult, row: Int, at position: Int, _ report: inout ReportInProgress
    ) throws {
        let uid: Int64 = report.users.entries[position].uid
        let taken: ObservationRow? = try report.taken(position, by: observations)
        if try report.kind.isRepeated(result, uid: uid, taken: taken) {
            report.receipt.replayed += 1
        } else {
            let isMismatch: Bool = try mismatches.isMismatch(result, under: report.lease, uid: uid)
            report.reject(row, isMismatch ? .accountMismatch : .conflictsWithEarlier)
        }
    }

    /// Returns whether the row is about the account that the user stands for. An id that differs is noted in the report.
    @inline(__always)
    private func checkAccount(
        of result: ReportedResult, row: Int, at position: Int, _ report: inout ReportInProgress
    ) throws -> Bool {
        guard let stated = result.accountID, let stored = report.users.entries[position].user?.accountID else {
            return true
        }
        if stated == stored || stated.isRounded(from: stored) { return true }

        let uid: Int64 = report.users.entries[position].uid
        // A rounded stored id is an error of the imported list and still means this account.
        if stored.isRounded(from: stated) {
            report.accounts.append(ReportInProgress.FoundAccount(uid: uid, account: stated, flagsUser: true))
            return true
        }
        let isNewMismatch: Bool =
            try report.bucket[position].isOpen || !mismatches.isMismatch(result, under: report.lease, uid: uid)
        if isNewMismatch {
            report.changes[position] = row
            try mismatches.judgeMismatch(stated, position, &report)
        }
        return false
    }

    // MARK: From an observation to a verdict

    /// Accepts one row. It completes a verdict, or the position waits for another client.
    private func take(_ row: inout ObservationRow, _ report: inout ReportInProgress) throws {
        let position = row.position
        report.receipt.accepted += 1
        report.accepted[Int(row.verdict.rawValue)] += 1
        if try hooks.takeAsKnownAnswer(&row, &report) { return }

        let (votes, ended) = try report.reader?.votes(at: position) ?? ([], nil)
        if ended != nil { report.rechecks.append(report.rows.count) }
        if !report.lease.isByID, report.reader != nil {
            try keepKnownOptOut(&row, after: votes, ended, report)
        }
        guard try decides(&row, after: votes, &report) else {
            report.bucket[position].reported = true
            if row.isConditional { report.bucket[position].makeConditional(row.verdict) }
            return
        }
        report.bucket[position] = .verdict(row.verdict)
        report.verdicts[Int(row.verdict.rawValue)] += 1
        // After an undo, a task can have a verdict of its own while it is leased.
        let mayHaveOwnVerdict: Bool = report.bucket.observed && !observations.revertMarks.isEmpty
        if report.bucket.hasEarlier || mayHaveOwnVerdict { try countReplacedVerdict(at: position, ended, &report) }
    }

    /// - Parameter ended: the last task of the user's previous check.
    private func countReplacedVerdict(at position: Int, _ ended: TaskKey?, _ report: inout ReportInProgress) throws {
        let start: TaskKey? = observations.revertMarks.isEmpty ? ended : report.bucket.first.advanced(by: position)
        guard let old = try observations.verdict(from: start, service: report.service) else { return }
        report.replaced[Int(old.rawValue)] += 1
    }

    /// Whether `row` completes a verdict: enough distinct clients agree. Also stores in the row how many had to agree.
    private func decides(_ row: inout ObservationRow, after votes: [Observation], _ report: inout ReportInProgress)
        throws -> Bool
    {
        let client = report.lease.client
        let redundancy = report.bucket.redundancy
        let others = votes.isEmpty ? votes : votes.filter { $0.client != client }
        try hooks.setTerms(of: &row, after: others, &report)
        guard !others.isEmpty else {
            if !row.isFinal {
                let needsConfirmation: Bool = row.needsSecond || row.hasIgnored || row.isConditional
                if redundancy > 1 || needsConfirmation { return false }
            }
            hooks.verdictReached(by: &row, agreeing: nil, &report)
            return true
        }

        var quorum = Quorum(others)
        let own = Observation(
            client: client, lease: report.lease.id, home: report.lease.home, at: context.now, row: row,
            isByID: report.lease.isByID)
        let agreeing: [Observation]? = quorum.add(own, redundancy: redundancy)
        let isDecided = agreeing != nil
        if isDecided { hooks.verdictReached(by: &row, agreeing: agreeing, &report) }
        let isCompared: Bool = hooks.compare(own, with: others, decides: isDecided, &report)
        if isDecided, !isCompared { tallyAgreement(in: quorum, with: own, &report) }
        return isDecided
    }

    /// Counts for each client whether it agreed with the deciding observation.
    private func tallyAgreement(in quorum: Quorum, with own: Observation, _ report: inout ReportInProgress) {
        for vote in quorum.votes {
            report.judged[vote.client, default: AgreementTally()].judged += 1
            if !vote.differs(from: own) { report.judged[vote.client, default: AgreementTally()].agreeing += 1 }
            report.homes[vote.client] = vote.home
        }
    }

    // MARK: A report that is sent again

    /// The receipt for a repeated report on a lease that its holder's results ended. Rows accepted earlier count as
    /// `replayed`. Returns `nil`, meaning `leaseGone`, if the report has a new row or the lease ended in another way.
    func repeated(_ rows: [ReportedResult], under lease: Lease) throws -> ReportReceipt? {
        guard lease.state == .done || lease.state == .releasedByReport,
            let bucket = try buckets.table.bucket(at: lease.first)
        else { return nil }
        let users = try leaseReader.users(of: lease, bucket)
        let taken = try observations.rows(of: lease)
        var receipt = ReportReceipt()
        receipt.state = lease.state == .done ? .done : .released
        let service = tasks.service(of: lease.first)
        let kind = context.schema(of: service).kind
        let preview = hooks.begin(kind, under: lease, for: service, isPreview: true)
        for (row, result) in rows.enumerated() where result.countsInReceipt {
            if !kind.accepts(result) {
                receipt.rejected.append(ReportReceipt.Rejected(row: row, reason: .malformedRow))
            } else if let position = try position(of: result.screenName, among: users, hint: hint(row, in: lease)) {
                if taken[position] == nil,
                    try mismatches.isMismatch(result, under: lease, uid: users.entries[position].uid)
                {
                    receipt.rejected.append(ReportReceipt.Rejected(row: row, reason: .accountMismatch))
                    continue
                }
                guard try preview.isRepeated(result, uid: users.entries[position].uid, taken: taken[position]) else {
                    return nil
                }
                receipt.replayed += 1
            } else if try wasDeleted(result.screenName, from: lease, users) {
                receipt.discarded += 1
            } else {
                return nil
            }
        }
        if lease.state == .releasedByReport {
            receipt.remaining = users.entries.indices.count {
                lease.holds($0) && taken[$0] == nil && users.entries[$0].user != nil
            }
        }
        return receipt
    }

    // MARK: Finding a row's user

    /// The position of a name in the bucket. Former names match too, because a user's key may have changed since the
    /// grant.
    @inline(__always)
    private func position(of name: ScreenName, among users: BucketUsers, hint: Int) throws -> Int? {
        if let position = users.position(of: name, hint: hint) { return position }
        return try buckets.formerNames(among: users)[name]
    }

    /// The position at which to look first for a row's user. A position outside the lease can hold an older, moved task
    /// of the same user.
    private func hint(_ row: Int, in lease: Lease) -> Int { lease.holds(row) || oldLogLooksOutsideLease ? row : .max }

    /// Whether `name` belongs to a user of this lease that has been deleted.
    private func wasDeleted(_ name: ScreenName, from lease: Lease, _ users: BucketUsers) throws -> Bool {
        let gone = try self.users.tombstones.deleted(name)
        guard !gone.isEmpty else { return false }
        return users.entries.enumerated().contains { lease.holds($0.offset) && gone.contains($0.element.uid) }
    }

    // MARK: Clients that ask by name, and old logs

    /// Keeps the opt-out that another client found in this check or the previous one. A client that does not ask by id
    /// may not detect opt-outs.
    private func keepKnownOptOut(
        _ row: inout ObservationRow, after votes: [Observation], _ ended: TaskKey?, _ report: ReportInProgress
    ) throws {
        guard context.version.includes(.accounts), !row.details.isOptedOut else { return }
        let isOptedOut: Bool =
            if let newer = votes.last(where: \.isByID) {
                newer.row.details.isOptedOut
            } else if let ended, try tasks.status(of: ended).outcome.verdict == .protected {
                try observations.currentRecord(upTo: ended, service: report.service)?.details.isOptedOut == true
            } else {
                false
            }
        guard isOptedOut else { return }
        row.details = ResultDetails(note: "reported as \(row.verdict.name) by a client that cannot see opting out")
        row.details.flags = ["optedOut"]
        row.verdict = .protected
        row.list = nil
    }

    private var oldLogLooksOutsideLease: Bool { !context.version.includes(.relationsAndTrust) }
}
