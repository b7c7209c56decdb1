import ShardMessages
import TrustRules
import Values

/// Accepts unconfirmed results without a new look-up. It removes the need for a confirmation from the stored
/// observation, so the verdict is derived like any other.
///
/// - When sampling is turned off, the last result is accepted. If others differ from it, it is flagged `disputed`.
/// - When a client is vouched for, its results are accepted.
/// - When the last vouched client leaves, newcomers that have agreed beside it confirm each other after all.
/// - When one of a small crew earns trust without a single wrong result, its waiting results are treated like its next ones: a random
///   share stays for spot checks, and the rest is accepted. It could not know which of them would be compared.
/// - A trusted client's undisputed result is accepted when nobody has taken it for two lease durations and the client finds no
///   other work. At the latest it is after `maxWaitSeconds`, when the other users fail.
struct Acceptance: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesObservations, UsesIdentities, UsesTrust {
    /// One lease's report on one bucket.
    private struct Report: Hashable {
        let bucket: TaskKey
        let lease: Int64
    }

    let stores: Stores

    var hasWork: Bool { !trust.reviews.isEmpty || !trust.cleared.isEmpty }

    func step() throws {
        try trust.cleared.isEmpty ? reviewNextBuckets() : acceptClearedBuckets()
    }

    /// Notes the results with which a client waits alone, so that the next steps accept them.
    func clearWaitingResults(of client: ClientID, in services: [ServiceName]) throws {
        guard trust.statuses.samplesNewcomers else { return }
        let held: [TaskKey] = queues.all.filter { $0.role == .held && services.contains($0.service) }
            .flatMap { buckets.ready[$0.id]?.entries.map(\.first) ?? [] }
        let own: [TaskKey] = held.filter { trust.confirmations.voters[$0]?.all.map(\.client) == [client] }
        if !own.isEmpty { try trust.setCleared(trust.cleared + own) }
    }

    private func acceptClearedBuckets() throws {
        var left: ArraySlice<TaskKey> = trust.cleared[...]
        var rows: Int = 0
        while rows < Limits.rowsPerEntry, let first = left.popFirst() {
            guard var bucket = try buckets.table.bucket(at: first) else { continue }
            let share: Int = context.settings(tasks.service(of: first)).spotCheckShare
            let notDrawn: [Int] = unconfirmedPositions(in: bucket).filter {
                context.draw(first.number + $0, below: ServiceSettings.wholeShare) >= share
            }
            rows += try 1 + accept(notDrawn, in: &bucket, byTrust: true)
        }
        try trust.setCleared(Array(left))
    }

    /// Reviews the next buckets of unconfirmed results, including those whose users have failed or were withdrawn.
    private func reviewNextBuckets() throws {
        var rows: Int = 0
        while rows < Limits.rowsPerEntry, let next = trust.reviews.first {
            let later: [TaskKey] = Array(trust.reviews.dropFirst())
            guard var bucket = try buckets.table.bucket(from: next) else { return try trust.setReviews(later) }
            rows += try 1 + accept(unconfirmedPositions(in: bucket), in: &bucket, byTrust: false)
            try trust.setReviews([bucket.end] + later)
        }
    }

    /// Accepts or fails a batch of unconfirmed results that have waited for `maxWaitSeconds`.
    func endOverdue() throws {
        var rows: Int = 0
        for queue in queues.all where queue.role == .held && context.version.includes(.roots) {
            guard let service = context.service(queue.service), service.state == .active else { continue }
            for entry in buckets.ready[queue.id]?.entries ?? [] {
                let start = Timestamp(milliseconds: entry.epoch)
                guard context.endOfWait(for: service.name, since: start) <= context.now else { break }
                guard rows < Limits.rowsPerEntry, var bucket = try buckets.table.bucket(at: entry.first) else { return }
                rows += try 1 + accept(unconfirmedPositions(in: bucket), in: &bucket, byTrust: true)
                buckets.fail(&bucket, .noAgreement)
                try buckets.readyChanged(&bucket)
            }
        }
    }

    /// Accepts an idle volunteer's overdue results.
    func endLoneWait(for order: GrantOrder) throws {
        var rows: Int = 0
        for first in overdueBuckets(ofLoneVoterOf: order) where rows < Limits.rowsPerEntry {
            guard var bucket = try buckets.table.bucket(at: first) else { continue }
            rows += try 1 + accept(unconfirmedPositions(in: bucket), in: &bucket, byTrust: true)
        }
    }

    /// Whether ``endLoneWait(for:)`` has a result to accept. It changes nothing.
    func wouldEndLoneWait(for order: GrantOrder) throws -> Bool {
        try overdueBuckets(ofLoneVoterOf: order).contains { first in
            guard let bucket = try buckets.table.bucket(at: first) else { return false }
            let crew: Crew = trust.statuses.crew(of: order.service)
            return try unconfirmedPositions(in: bucket).contains {
                try acceptable(first.advanced(by: $0), crew, byTrust: true) != nil
            }
        }
    }

    /// The held buckets that have waited for two lease durations with the results of this trusted client alone.
    ///
    /// A vouched client need not be alone, if the others agree with it. Its `unknown` is not final, and only trusted clients
    /// confirm beside it. So among newcomers, nobody could take such a bucket.
    private func overdueBuckets(ofLoneVoterOf order: GrantOrder) -> [TaskKey] {
        guard context.version.includes(.roots), let service = context.service(order.service), service.state == .active,
            let queue = queues.find(order.marking, role: .held)
        else { return [] }
        let crew: Crew = trust.statuses.crew(of: order.service)
        guard crew.trusted.contains(order.client) else { return [] }
        let due: Int64 = context.now.adding(seconds: -2 * service.settings.leaseSeconds).milliseconds
        let isVouched: Bool = context.version.includes(.vouchedAgreements) && crew.vouched.contains(order.client)
        return (buckets.ready[queue]?.entries ?? []).prefix { $0.epoch <= due }.map(\.first).filter { first in
            guard let voters = trust.confirmations.voters[first] else { return false }
            let counting: [ClientID] = voters.all.map(\.client).filter { !crew.quarantined.contains($0) }
            return counting == [order.client] || isVouched && !voters.isDisputed && counting.contains(order.client)
        }
    }

    private func unconfirmedPositions(in bucket: Bucket) -> [Int] {
        bucket.outcomes.indices.filter { position in
            let outcome = bucket[position]
            if outcome == .withdrawn { return context.version.includes(.taskReasons) }
            return outcome.isWaiting ? !outcome.isMismatched : outcome.failure == .noAgreement
        }
    }

    /// What accepting the task's result would decide; `nil` if it may not be accepted.
    private func acceptable(_ key: TaskKey, _ crew: Crew, byTrust: Bool) throws
        -> (uid: Int64, check: Check, report: Report, agreeing: [Observation])?
    {
        var checks: CheckReader = CheckReader(upTo: key, in: observations)
        guard let uid = try tasks.table.task(key)?.uid, let user = try users.find(uid: uid),
            try tasks.latest(of: user, service: tasks.service(of: key)) == key, let check = try checks.next(),
            let (report, agreeing) = decision(in: check, of: user, crew, byTrust: byTrust)
        else { return nil }
        return (uid, check, report, agreeing)
    }

    /// Accepts those unconfirmed results of a bucket that may be accepted, and saves the bucket. Returns the number of
    /// users that were read.
    ///
    /// - Parameter byTrust: whether a trusted client's undisputed result is enough.
    private func accept(_ positions: [Int], in bucket: inout Bucket, byTrust: Bool) throws -> Int {
        let service: ServiceName = tasks.service(of: bucket.first)
        let crew: Crew = trust.statuses.crew(of: service)
        var changes: [Report: [Int: ObservationRow]] = [:]
        for position in positions {
            let key: TaskKey = bucket.first.advanced(by: position)
            guard let (uid, check, report, agreeing) = try acceptable(key, crew, byTrust: byTrust),
                let row = agreeing.last?.row
            else { continue }
            let old: Verdict? = try observations.currentVerdict(upTo: key, service: service).verdict
            queues.move(1, from: check.state, to: .done, in: service)
            replaceVerdict(old, by: row.verdict, of: uid, in: service)
            bucket[position] = .verdict(row.verdict)
            changes[report, default: [:]][row.position] = row
            identities.note([(uid, NameObservation(agreeing.map(\.row), lease: report.lease))])
        }
        for (report, rows) in changes.sorted(by: { ($0.key.bucket, $0.key.lease) < ($1.key.bucket, $1.key.lease) }) {
            try observations.table.replace(rows, of: report.bucket, by: report.lease)
        }
        guard !changes.isEmpty else { return positions.count }
        try buckets.save(&bucket)
        return positions.count
    }

    /// The observations that make a verdict once the last one is accepted, and the report that stores it. The last one
    /// is returned in its accepted form.
    private func decision(in check: Check, of user: UserRow, _ crew: Crew, byTrust: Bool) -> (Report, [Observation])? {
        func counts(_ observation: Observation) -> Bool { observation.counts(for: user, asOf: nil) }
        let all: [Observation] = Quorum(check.tasks.flatMap(\.observations).filter(counts)).votes
        let votes: [Observation] = all.filter { !$0.row.isConditional && !crew.quarantined.contains($0.client) }
        let vouched: Observation? = votes.last { crew.vouched.contains($0.client) && $0.row.verdict != .unknown }
        let isPairWithoutRoot: Bool =
            votes.count > 1 && !votes.isDisputed && !crew.hasRoot && context.version.includes(.safeDefaults)
        let mayAccept: Bool =
            context.settings(check.tasks[0].service).trust == .off || isPairWithoutRoot
            || byTrust && !votes.isDisputed && votes.contains { crew.trusted.contains($0.client) }
        guard var chosen = vouched ?? (mayAccept ? votes.last : nil) else { return nil }
        chosen.row.needsSecond = false
        chosen.row.isFinal = vouched != nil
        chosen.row.ignored = all.map(\.client).filter(crew.quarantined.contains)
        if vouched == nil, votes.isDisputed { chosen.row.details.flags.append(AnswerFlag.disputed.rawValue) }

        var changed: [ObservedTask] = check.tasks
        guard let place = changed.lastIndex(where: { $0.observations.contains { $0.lease == chosen.lease } }),
            let bucket = changed[place].bucket
        else { return nil }
        changed[place].observations = changed[place].observations.map { $0.lease == chosen.lease ? chosen : $0 }
        guard let agreeing = Check(tasks: changed, state: check.state).decisions(counting: counts).last,
            agreeing.last?.lease == chosen.lease
        else { return nil }
        return (Report(bucket: bucket, lease: chosen.leaseNumber), agreeing)
    }
}
