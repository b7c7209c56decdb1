import ShardMessages
import TrustRules
import Values

/// Accepts unconfirmed results without a new look-up. It removes the need for a confirmation from the stored
/// observation, so the verdict is derived like any other.
///
/// - When sampling is turned off, the last result is accepted. If others differ from it, it is flagged `disputed`.
/// - When a client is vouched for, its results are accepted.
/// - Newcomers that have agreed beside a vouched client confirm each other after all, once it has left or has failed at their users.
/// - A vouched client's conditional result is accepted with its flag, if nobody else is at work or takes it in time.
/// - When a client earns trust, its waiting results are treated like its next ones: a random share stays for spot checks, and the rest
///   is accepted. It could not know which of them would be compared. Without ``Pacing``, or among camps, that needs a small crew and no wrong result.
/// - A trusted client's undisputed result is accepted when nobody has taken it for two lease durations and the client finds no
///   other work. At the latest it is after `maxWaitSeconds`, when the other users fail.
struct Acceptance: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesObservations, UsesIdentities, UsesTrust {
    /// One lease's report on one bucket.
    private struct Report: Hashable {
        let bucket: TaskKey
        let lease: Int64
    }

    /// What lets the results of one bucket count.
    private struct Grounds {
        let crew: Crew
        /// `nil` outside a held bucket.
        let wait: HeldWait?
        /// Whether a trusted client's undisputed result is enough.
        let byTrust: Bool
    }

    let stores: Stores

    var hasWork: Bool { !trust.reviews.isEmpty || !trust.cleared.isEmpty || !trust.due.isEmpty }

    func step() throws {
        if !trust.cleared.isEmpty { return try acceptClearedBuckets() }
        try trust.due.isEmpty ? reviewNextBuckets() : acceptDueBuckets()
    }

    // MARK: What starts an acceptance

    /// Stores a client's new status, and starts what follows from it.
    func take(_ status: RootStatus, of client: ClientID) throws {
        let wasVouched: Bool = trust.statuses.isVouched(client)
        let isNewlyVouched: Bool = try trust.statuses.set(status, of: client)
        guard context.version.includes(.endingWaits) else {
            let hasLeft: Bool = status.hasLeft && context.version.includes(.safeDefaults)
            if isNewlyVouched || hasLeft { try trust.review(context.sampledServices) }
            return
        }
        if isNewlyVouched { try trust.review(context.sampledServices, roles: [.held, .mixed]) }
        if wasVouched { try searchHeldBuckets() }
    }

    /// Sees to it that the results of a held bucket are accepted, if they count now or will with time. It reads no table.
    func watch(_ first: TaskKey, with voters: Voters, after wait: HeldWait, _ crew: Crew) throws {
        guard context.version.includes(.endingWaits), let isDue = isDue(first, with: voters, after: wait, crew) else {
            return
        }
        if isDue { try trust.setDue(trust.due + [first]) }
        try trust.setNextSearch(trust.nextSearch ?? context.now.adding(seconds: Limits.confirmationSeconds))
    }

    /// Watches all held buckets anew. O(held buckets).
    func searchHeldBuckets() throws {
        var (due, isAnyWatched): ([TaskKey], Bool) = ([], false)
        for queue in queues.all where queue.role == .held {
            let crew: Crew = trust.statuses.crew(of: queue.service)
            for entry in buckets.ready[queue.id]?.entries ?? [] {
                guard let voters = trust.confirmations.voters[entry.first],
                    let isDue = isDue(entry.first, with: voters, after: HeldWait(entry), crew)
                else { continue }
                isAnyWatched = true
                if isDue { due.append(entry.first) }
            }
        }
        // A search must not undo the progress of the steps since the last one.
        let known: Set<TaskKey> = Set(trust.due)
        try trust.setDue(trust.due + due.filter { !known.contains($0) })
        try trust.setNextSearch(isAnyWatched ? context.now.adding(seconds: Limits.confirmationSeconds) : nil)
    }

    /// Whether the results may count now; `nil` if time alone cannot make them count.
    private func isDue(_ first: TaskKey, with voters: Voters, after wait: HeldWait, _ crew: Crew) -> Bool? {
        if voters.includeAny(of: crew.vouched) { return true }
        let service: ServiceName = tasks.service(of: first)
        let counting: Int = voters.all.count { !crew.quarantined.contains($0.client) }
        guard !voters.isDisputed, counting >= max(2, context.settings(service).redundancy) else { return nil }
        return !crew.hasRoot || trust.prospect(of: wait, voters: [], in: service) == .none
    }

    /// Notes the results with which a client waits alone, so that the next steps accept them.
    func clearWaitingResults(of client: ClientID, in services: [ServiceName], isFlawless: Bool) throws {
        let alone: Set<TaskKey> = Set(trust.confirmations.buckets(ofOnly: client))
        guard !alone.isEmpty else { return }
        let services: [ServiceName] = services.filter {
            Pacing(of: $0, stores: stores)?.isAmongCamps(trust.statuses.crew(of: $0)) == false
                || isFlawless && trust.statuses.samplesNewcomers(in: $0)
        }
        var own: [TaskKey] = []
        for queue in queues.all where queue.role == .held && services.contains(queue.service) {
            // A client that regains its trust must still pass the spot checks from before.
            let keepsSpotChecks: Bool = Pacing(of: queue.service, stores: stores) != nil
            for entry in buckets.ready[queue.id]?.entries ?? [] where alone.contains(entry.first) {
                let isSpotCheck: Bool = trust.confirmations.voters[entry.first]?.isSpotCheck == true
                if !(keepsSpotChecks && isSpotCheck) { own.append(entry.first) }
            }
        }
        if !own.isEmpty { try trust.setCleared(trust.cleared + own) }
    }

    // MARK: Going through buckets

    private func acceptDueBuckets() throws {
        var left: ArraySlice<TaskKey> = trust.due[...]
        var rows: Int = 0
        while rows < Limits.rowsPerEntry, let first = left.popFirst() {
            guard var bucket = try buckets.table.bucket(at: first) else { continue }
            rows += try 1 + accept(unconfirmedPositions(in: bucket), in: &bucket, byTrust: false)
        }
        try trust.setDue(Array(left))
    }

    private func acceptClearedBuckets() throws {
        var left: ArraySlice<TaskKey> = trust.cleared[...]
        var rows: Int = 0
        while rows < Limits.rowsPerEntry, let first = left.popFirst() {
            guard var bucket = try buckets.table.bucket(at: first) else { continue }
            let service: ServiceName = tasks.service(of: first)
            let pacing: Pacing? = Pacing(of: service, stores: stores)
            rows += try 1 + accept(positionsNotDrawn(in: bucket, pacing), in: &bucket, byTrust: true)
            if pacing != nil { try trust.confirmations.makeSpotCheck(first) }
        }
        try trust.setCleared(Array(left))
    }

    private func positionsNotDrawn(in bucket: Bucket, _ pacing: Pacing?) -> [Int] {
        let waiting: [Int] = unconfirmedPositions(in: bucket)
        guard
            let drawn = pacing?.spotChecks(
                among: waiting.count, sampled: bucket.count - waiting.count, seed: context.seed(for: bucket.first))
        else {
            let share: Int = context.settings(tasks.service(of: bucket.first)).spotCheckShare
            return waiting.filter { context.draw(bucket.first.number + $0, below: ServiceSettings.wholeShare) >= share }
        }
        return waiting.indices.filter { !drawn.contains($0) }.map { waiting[$0] }
    }

    /// Reviews the next buckets of unconfirmed results, including those whose users have failed or were withdrawn.
    private func reviewNextBuckets() throws {
        var rows: Int = 0
        while rows < Limits.rowsPerEntry, let next = trust.reviews.first {
            let later: [TaskKey] = Array(trust.reviews.dropFirst())
            guard var bucket = try buckets.table.bucket(from: next) else { return try trust.setReviews(later) }
            rows += try 1 + accept(unconfirmedPositions(in: bucket), in: &bucket, byTrust: false)
            if bucket.state == .ready, bucket.observed, queues[bucket.queue].role != .held {
                // At the end of the log entry, its users with a result are held.
                buckets.offer(bucket)
                rows += bucket.waiting
            }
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
            let grounds: Grounds = grounds(for: bucket, byTrust: true)
            return try unconfirmedPositions(in: bucket).contains {
                try acceptable(first.advanced(by: $0), grounds) != nil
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

    // MARK: Accepting

    private func grounds(for bucket: Bucket, byTrust: Bool) -> Grounds {
        Grounds(
            crew: trust.statuses.crew(of: tasks.service(of: bucket.first)),
            wait: queues[bucket.queue].role == .held ? HeldWait(bucket) : nil, byTrust: byTrust)
    }

    private func unconfirmedPositions(in bucket: Bucket) -> [Int] {
        let isHeld: Bool = queues[bucket.queue].role == .held
        return bucket.outcomes.indices.filter { position in
            let outcome = bucket[position]
            guard isHeld else { return outcome.failure == .noAgreement }
            if outcome == .withdrawn { return context.version.includes(.taskReasons) }
            return outcome.isWaiting ? !outcome.isMismatched : outcome.failure == .noAgreement
        }
    }

    /// What accepting the task's result would decide; `nil` if it may not be accepted.
    private func acceptable(_ key: TaskKey, _ grounds: Grounds) throws
        -> (uid: Int64, check: Check, report: Report, agreeing: [Observation])?
    {
        var checks: CheckReader = CheckReader(upTo: key, in: observations)
        guard let uid = try tasks.table.task(key)?.uid, let user = try users.find(uid: uid),
            try tasks.latest(of: user, service: tasks.service(of: key)) == key, let check = try checks.next(),
            let (report, agreeing) = decision(in: check, of: user, grounds)
        else { return nil }
        return (uid, check, report, agreeing)
    }

    /// Accepts those unconfirmed results of a bucket that may be accepted, and saves the bucket. Returns the number of
    /// users that were read.
    ///
    /// - Parameter byTrust: whether a trusted client's undisputed result is enough.
    private func accept(_ positions: [Int], in bucket: inout Bucket, byTrust: Bool) throws -> Int {
        let service: ServiceName = tasks.service(of: bucket.first)
        let grounds: Grounds = grounds(for: bucket, byTrust: byTrust)
        var changes: [Report: [Int: ObservationRow]] = [:]
        for position in positions {
            let key: TaskKey = bucket.first.advanced(by: position)
            guard let (uid, check, report, agreeing) = try acceptable(key, grounds),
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
    private func decision(in check: Check, of user: UserRow, _ grounds: Grounds) -> (Report, [Observation])? {
        func counts(_ observation: Observation) -> Bool { observation.counts(for: user, asOf: nil) }
        let all: [Observation] = Quorum(check.tasks.flatMap(\.observations).filter(counts)).votes
        let service: ServiceName = check.tasks[0].service
        guard
            var chosen = acceptedVote(among: all, in: service, grounds)
                ?? acceptedConditional(among: all, in: service, grounds)
        else { return nil }
        chosen.row.needsSecond = false
        chosen.row.ignored = all.map(\.client).filter(grounds.crew.quarantined.contains)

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

    /// The vote that may decide, with its flags.
    private func acceptedVote(among all: [Observation], in service: ServiceName, _ grounds: Grounds) -> Observation? {
        let crew: Crew = grounds.crew
        var votes: [Observation] = all.filter { !$0.row.isConditional && !crew.quarantined.contains($0.client) }
        if context.version.includes(.endingWaits) { votes = votes.withoutShortLists }
        if var vouched = votes.last(where: { crew.vouched.contains($0.client) && $0.row.verdict != .unknown }) {
            vouched.row.isFinal = true
            return vouched
        }

        let hasRoot: Bool =
            crew.hasRoot && trust.prospect(of: grounds.wait, voters: all.map(\.client), in: service) != .none
        let isPairWithoutRoot: Bool =
            votes.count > 1 && !votes.isDisputed && !hasRoot && context.version.includes(.safeDefaults)
        let isTrusted: Bool =
            grounds.byTrust && !votes.isDisputed && votes.contains { crew.trusted.contains($0.client) }
        guard context.settings(service).trust == .off || isPairWithoutRoot || isTrusted, var last = votes.last else {
            return nil
        }
        last.row.isFinal = false
        if votes.isDisputed { last.row.details.flags.append(AnswerFlag.disputed.rawValue) }
        return last
    }

    /// A vouched client's conditional result, as a verdict with the flag `conditional`. Other volunteers get some time to
    /// find one that holds for everybody.
    private func acceptedConditional(among all: [Observation], in service: ServiceName, _ grounds: Grounds)
        -> Observation?
    {
        guard context.version.includes(.endingWaits) else { return nil }
        let isAlone: Bool = trust.statuses.workers(in: [service]) <= 1
        let hasWaited: Bool =
            grounds.wait.map { $0.seconds(until: context.now) >= context.settings(service).patienceSeconds } ?? true
        guard isAlone || hasWaited,
            var vote = all.last(where: { $0.row.isConditional && grounds.crew.vouched.contains($0.client) })
        else {
            return nil
        }
        vote.row.followsChecker = false
        vote.row.isFinal = true
        vote.row.details.flags.append(AnswerFlag.conditional.rawValue)
        return vote
    }
}
