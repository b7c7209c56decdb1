extension TaskStore {
    /// Applies a report row by row. The lease ends when no user remains or `release` is set.
    func report(
        _ id: LeaseID, _ client: ClientID, _ secret: SecretHash, rows: [ReportedResult], release: Bool
    ) throws -> Outcome {
        switch try holding(id, client, secret) {
        case .refused(let refusal): return .refused(refusal)
        case .held(let lease, _) where isOfOtherSchema(rows, lease),
            .ended(let lease) where isOfOtherSchema(rows, lease):
            return .refused(.wrongSchema)
        case .ended(let lease):
            guard let receipt = try repeated(rows, under: lease) else { return .refused(.leaseGone) }
            return .reported(receipt)
        case .held(var lease, let held):
            let report = try judge(rows, under: lease, held, isPreview: false)
            var bucket = report.bucket
            try store(report, &lease)
            let receipt = report.answer(release: release)
            switch receipt.state {
            case .done: try end(&lease, &bucket, .done)
            case .released: try end(&lease, &bucket, .releasedByReport)
            case .open where report.changes.contains(where: { $0 != nil }) || !report.partialRows.isEmpty:
                try buckets.save(bucket)
                try leases.save(lease)
            case .open: break
            }
            return .reported(receipt)
        }
    }

    /// Previews a report without changing anything.
    func mayReport(
        _ id: LeaseID, _ client: ClientID, _ secret: SecretHash, rows: [ReportedResult], release: Bool
    ) throws -> QueryResult {
        switch try holding(id, client, secret) {
        case .refused(let refusal): return .refused(refusal)
        case .held(let lease, _) where isOfOtherSchema(rows, lease),
            .ended(let lease) where isOfOtherSchema(rows, lease):
            return .refused(.wrongSchema)
        case .ended(let lease):
            guard let receipt = try repeated(rows, under: lease) else { return .refused(.leaseGone) }
            return .mayReport(ReportPreview(receipt: receipt, rows: [], isOver: true))
        case .held(let lease, let bucket):
            let report = try judge(rows, under: lease, bucket, isPreview: true)
            return .mayReport(
                ReportPreview(
                    receipt: report.answer(release: release),
                    rows: (report.partialRows + report.changes.compactMap(\.self)).sorted(), isOver: false))
        }
    }

    /// Whether the report has rows, and all are of another schema than the lease's service.
    private func isOfOtherSchema(_ rows: [ReportedResult], _ lease: Lease) -> Bool {
        let kind = schema(of: service(of: lease.first)).kind
        return !rows.isEmpty && rows.allSatisfy { !kind.accepts($0) }
    }

    /// The receipt for a repeated report on a lease that its holder's results ended. Rows accepted earlier count as
    /// `replayed`. Returns `nil`, meaning `leaseGone`, if the report has a new row or the lease ended in another way.
    private func repeated(_ rows: [ReportedResult], under lease: Lease) throws -> ReportReceipt? {
        guard lease.state == .done || lease.state == .releasedByReport, let bucket = try buckets.bucket(at: lease.first)
        else { return nil }
        let users = try users(of: lease, bucket)
        let taken = try self.rows(of: lease)
        var receipt = ReportReceipt()
        receipt.state = lease.state == .done ? .done : .released
        let kind = schema(of: service(of: lease.first)).kind
        let preview = kind.init(lease, in: self, isPreview: true)
        for (row, result) in rows.enumerated() where result.countsInReceipt {
            if !kind.accepts(result) {
                receipt.rejected.append(ReportReceipt.Rejected(row: row, reason: .malformedRow))
            } else if let position = users.position(of: result.screenName, hint: hint(row, in: lease)) {
                if taken[position] == nil, try isMismatch(result, under: lease, uid: users.entries[position].uid) {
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

    /// Evaluates the rows one by one. Only the ``ResultKind`` writes, and not in a preview.
    private func judge(_ rows: [ReportedResult], under lease: Lease, _ bucket: Bucket, isPreview: Bool) throws
        -> ReportInProgress
    {
        let service = service(of: lease.first)
        let kind = schema(of: service).kind
        var report = ReportInProgress(
            lease: lease, bucket: bucket, users: try bucketUsers(bucket), service: service,
            kind: kind.init(lease, in: self, isPreview: isPreview))
        report.rows.reserveCapacity(min(rows.count, bucket.count))
        report.order = shownOrder(of: lease, count: bucket.count)
        report.comparison = Comparison(lease, in: self)
        if bucket.observed || bucket.hasEarlier { report.reader = try VoteReader(bucket, in: self) }
        for row in rows.indices {
            let result = rows[row]
            let unchanged = result.countsInReceipt ? nil : report.receipt
            if kind.accepts(result) {
                try judge(result, row: row, &report)
            } else {
                report.reject(row, .malformedRow)
            }
            if let unchanged { report.receipt = unchanged }
        }
        return report
    }

    private func judge(_ result: ReportedResult, row: Int, _ report: inout ReportInProgress) throws {
        let hint = self.hint(row < report.order.count ? report.order[row] : row, in: report.lease)
        guard let position = report.users.position(of: result.screenName, hint: hint),
            report.lease.holds(position)
        else {
            if try wasDeleted(result.screenName, from: report.lease, report.users) {
                report.receipt.discarded += 1
            } else {
                report.reject(row, .notInBucket)
            }
            return
        }
        // A client may correct which account it has seen.
        let outcome = report.bucket[position]
        let uid = report.users.entries[position].uid
        guard outcome.isOpen || outcome.isMismatched || outcome.isOutdated || outcome.isKnown else {
            let taken = try report.taken(position, by: self)
            if try report.kind.isRepeated(result, uid: uid, taken: taken) {
                report.receipt.replayed += 1
            } else {
                let isMismatch = try isMismatch(result, under: report.lease, uid: uid)
                report.reject(row, isMismatch ? .accountMismatch : .conflictsWithEarlier)
            }
            return
        }
        if result.details.size > Limits.noteLength {
            report.reject(row, .malformedRow)
            return
        }
        if let stated = result.accountID, let known = report.users.entries[position].user?.accountID, stated != known,
            !stated.isRounded(from: known)
        {
            // A rounded stored id is an error of the imported list and still means this account.
            guard known.isRounded(from: stated) else {
                if try outcome.isOpen || !isMismatch(result, under: report.lease, uid: uid) {
                    report.changes[position] = row
                    try judgeMismatch(stated, position, &report)
                }
                return report.reject(row, .accountMismatch)
            }
            report.accounts.append(ReportInProgress.FoundAccount(uid: uid, account: stated, flagsUser: true))
        }
        var observation = ObservationRow(result, at: position)
        if let found = result.accountID, report.users.entries[position].user?.accountID == nil, context.hasDatasets {
            observation.account = found
        }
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

    /// Accepts one row. It completes a verdict, or the position waits for another client.
    private func take(_ row: inout ObservationRow, _ report: inout ReportInProgress) throws {
        let position = row.position
        report.receipt.accepted += 1
        report.accepted[Int(row.verdict.rawValue)] += 1
        try report.comparison?.compareWithKnown(row, of: report.users.entries[position])
        guard report.bucket[position] != .known else { return report.bucket[position] = .deleted }
        let (votes, ended) = try report.reader?.votes(at: position) ?? ([], nil)
        if ended != nil { report.rechecks.append(report.rows.count) }
        guard decides(&row, after: votes, &report) else {
            report.bucket[position].reported = true
            if row.isConditional { report.bucket[position].makeConditional(row.verdict) }
            return
        }
        report.bucket[position] = .verdict(row.verdict)
        report.verdicts[Int(row.verdict.rawValue)] += 1
        // After an undo, a task can have a verdict of its own while it is leased.
        if report.bucket.hasEarlier || report.bucket.observed && !revertMarks.isEmpty {
            let key = report.bucket.first.advanced(by: position)
            if let old = try verdict(
                from: revertMarks.isEmpty ? ended : key, service: report.service)
            {
                report.replaced[Int(old.rawValue)] += 1
            }
        }
    }

    /// Writes the accepted rows as one record, updates the counters and emits events.
    private func store(_ report: ReportInProgress, _ lease: inout Lease) throws {
        for found in report.accounts { try note(found, by: lease) }
        queues.count(report.service) {
            $0.leased -= report.failed
            $0.failed += report.failed
        }
        if !report.partialRows.isEmpty { lease.reported = true }
        if !report.rows.isEmpty {
            lease.reported = true
            let rows = report.rowsByPosition
            try observations.add(bucket: lease.first, lease: lease.number, at: now, rows: rows)
            if datasets.isInUse {
                for row in rows { datasets.noteChange(ofUser: report.users.entries[row.position].uid) }
            }
            for index in report.rechecks where context.hasLongHistories {
                let row: ObservationRow = report.rows[index]
                try streaks.note(
                    row, on: lease.first.advanced(by: row.position), of: report.users.entries[row.position].uid,
                    in: report.service)
            }
            totals.resultsAccepted += rows.count
            if context.keepsResultHistory { totals.history.record(rows.count, at: now) }
            let finished = report.verdicts.reduce(0, +)
            queues.count(report.service) {
                $0.leased -= finished
                $0.done += finished
                for verdict in $0.byVerdict.indices {
                    $0.byVerdict[verdict] += report.verdicts[verdict] - report.replaced[verdict]
                }
            }
            let counts = report.accepted.verdictCounts
            try report.comparison?.save()
            let own = report.judged[lease.client] ?? AgreementTally()
            channels.emit(
                .resultsAccepted(
                    client: lease.client, counts: counts, conclusive: rows.indices.count { rows[$0].isConclusive },
                    agreeing: own.agreeing, judged: own.judged, at: now),
                to: lease.home)
            for client in report.judged.keys.sorted() where client != lease.client {
                guard let other = report.judged[client], let home = report.homes[client] else { continue }
                channels.emit(
                    .resultsAccepted(
                        client: client, counts: [], conclusive: 0, agreeing: other.agreeing, judged: other.judged,
                        at: now),
                    to: home)
            }
        }
        let unassignedRows = report.receipt.rejected.count { $0.reason == .notInBucket }
        if unassignedRows > 0 {
            channels.emit(
                .faults(client: lease.client, fault: .unassignedUser, count: unassignedRows, lease: lease.id, at: now),
                to: lease.home)
        }
    }

    /// Where to look first for a row's user. A position that was not granted can hold an older, moved task of the same
    /// user. Programs before state version 3 look there too.
    private func hint(_ row: Int, in lease: Lease) -> Int { lease.holds(row) || !context.hasVersion3 ? row : .max }

    /// Whether `name` belongs to a user of this lease that has been deleted.
    private func wasDeleted(_ name: ScreenName, from lease: Lease, _ users: BucketUsers) throws -> Bool {
        let gone = try tombstones.deleted(name)
        guard !gone.isEmpty else { return false }
        return users.entries.enumerated().contains { lease.holds($0.offset) && gone.contains($0.element.uid) }
    }
}
