import ShardMessages
import Values

/// Recomputes tasks and counters from the observations, after one lease's work was reverted, restored or put in doubt.
///
/// A task that loses its verdict opens again in its old bucket. The other clients' observations are stored with that
/// bucket, so they still count.
struct Redecision: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesObservations, UsesDatasets, UsesGraph,
    UsesIdentities
{
    /// A bucket with changes that are not saved yet.
    private struct Edit {
        var bucket: Bucket
        var isReopened = false
        /// The clients whose votes on its waiting tasks count.
        var voters: Set<ClientID> = []
    }

    /// The work on one lease.
    private struct Pass {
        enum Cause { case revert, undo, spotCheck }

        let lease: Lease
        let service: ServiceName
        let cause: Cause
        var edits: [TaskKey: Edit] = [:]

        var isUndo: Bool { cause == .undo }
    }

    let stores: Stores

    private var mismatches: MismatchRules { MismatchRules(stores: stores) }

    /// Stores the revert's mark, and recomputes the verdicts of `users`, which hold the state before it.
    func apply(_ mark: RevertMark, to lease: Lease, users: [LeasedUser]) throws {
        try observations.revertMarks.save(mark, of: lease)
        var pass: Pass = Pass(
            lease: lease, service: tasks.service(of: lease.first), cause: mark.period.until == nil ? .revert : .undo)
        for user in users {
            let hasMismatch = try updateRenamed(user.user, within: mark.work, pass)
            if hasMismatch || mark.covers(user.position) { try decide(user, &pass) }
        }
        for (_, edit) in pass.edits.sorted(by: { $0.key < $1.key }) { try save(edit, pass) }
    }

    /// Lets verdicts that rest on this lease alone wait for a second client after all.
    func requireConfirmation(of users: [LeasedUser], in lease: Lease) throws {
        var rows: [Int: ObservationRow] = [:]
        for user in users {
            rows[user.position] = user.observation?.row
            rows[user.position]?.needsSecond = true
        }
        try observations.table.replace(rows, of: lease.first, by: lease.number)
        var pass: Pass = Pass(lease: lease, service: tasks.service(of: lease.first), cause: .spotCheck)
        for user in users { try decide(user, &pass) }
        for (_, edit) in pass.edits.sorted(by: { $0.key < $1.key }) { try save(edit, pass) }
    }

    /// If the lease reported an account mismatch for the user, updates `possiblyRenamed` and returns `true`.
    private func updateRenamed(_ user: UserRow, within work: ClientWork, _ pass: Pass) throws -> Bool {
        guard user.possiblyRenamed || pass.isUndo else { return false }
        let reported: [AccountMismatch] = try mismatches.table.all(of: user.uid)
        guard reported.contains(where: { $0.lease == pass.lease.id && work.includes($0.at) }) else { return false }
        let isRenamed = try mismatches.current(of: user.uid).contains { $0.account != user.account }
        try users.setPossiblyRenamed(isRenamed, of: user)
        return true
    }

    private func decide(_ user: LeasedUser, _ pass: inout Pass) throws {
        let observed = try user.tasks.compactMap { $0.service == pass.service ? try observations.reloaded($0) : nil }
        let current = CurrentVerdict(observed, service: pass.service)
        if pass.cause == .revert { try datasets.profiles.erase(user.user.uid, from: pass.lease) }
        if pass.cause == .revert, datasets.hasPrivateData, context.schema(of: pass.service) == .verdict {
            try datasets.reach.eraseAnswers(of: user.user.uid, since: pass.lease.granted)
        }
        if datasets.asksForDetails { datasets.noteDoubt(about: user.user.uid) }
        if observed.contains(where: { $0.observations.contains(where: \.row.identifies) }) || !user.user.marks.isEmpty {
            identities.noteRedecision(of: user.user.uid)
        }
        replaceVerdict(user.current.verdict, by: current.verdict, of: user.user.uid, in: pass.service)
        // Without crawls and datasets, every task is an order.
        if graph.isInUse || datasets.wasEverUsed {
            graph.review(.result, of: graph.ownerID(user.user.uid, pass.service))
        }
        guard let task = observed.last, let first = task.bucket, var edit = try takeEdit(of: first, &pass) else {
            return
        }
        let position = task.key.number - first.number
        let before = edit.bucket[position]
        let after = outcome(after: before, current, isLeased: edit.bucket.state == .leased, pass)
        if after != before {
            let old = TaskStatus(key: task.key, bucket: (edit.bucket, position), outcome: before)
            let new = TaskStatus(key: task.key, bucket: (edit.bucket, position), outcome: after)
            queues.move(1, from: old.state, to: new.state, in: pass.service)
            edit.bucket[position] = after
        }
        if after.isWaiting {
            edit.isReopened = edit.isReopened || !before.isWaiting || before.isMismatched && !pass.isUndo
            for vote in current.quorum.votes { edit.voters.insert(vote.client) }
        }
        pass.edits[first] = edit
    }

    private func takeEdit(of first: TaskKey, _ pass: inout Pass) throws -> Edit? {
        if let edit = pass.edits.removeValue(forKey: first) { return edit }
        guard let bucket = try buckets.table.bucket(at: first) else { return nil }
        buckets.withdraw(bucket)
        return Edit(bucket: bucket)
    }

    private func outcome(after before: PositionOutcome, _ current: CurrentVerdict, isLeased: Bool, _ pass: Pass)
        -> PositionOutcome
    {
        // A volunteer is working on the user. Its result is still accepted.
        if isLeased, before.isOpen { return before }
        if current.isOfLatestTask, let verdict = current.verdict { return .verdict(verdict) }
        if pass.isUndo && before.verdict == nil || before == .withdrawn { return before }
        var after = isLeased ? PositionOutcome.reopened : .waiting
        after.raised = before.isWaiting && before.raised
        return after
    }

    private func save(_ edit: Edit, _ pass: Pass) throws {
        var bucket = edit.bucket
        if edit.isReopened { restart(&bucket, pass) }
        if pass.isUndo || pass.cause == .revert && bucket.waiting > 0 { try exclude(edit.voters, from: bucket, pass) }
        if queues[bucket.queue].role == .held, bucket.waiting > 0 { try release(&bucket, pass) }
        try buckets.save(&bucket)
    }

    /// A held bucket groups users that have the same voters, and the revert has changed those. So its users return to
    /// ordinary buckets, and the next grant regroups them.
    private func release(_ held: inout Bucket, _ pass: Pass) throws {
        var builder = try BucketBuilder(.mixed, queues[held.queue].marking, in: buckets)
        builder.bucket.epoch = context.currentEpoch(of: pass.service)
        try builder.move(held.outcomes.indices.filter { held[$0].isWaiting }, from: &held)
        _ = try builder.finish()
    }

    /// Reopens a bucket and resets the counters that would make it fail.
    private func restart(_ bucket: inout Bucket, _ pass: Pass) {
        if bucket.state == .closed {
            bucket.state = .ready
            bucket.epoch = context.currentEpoch(of: pass.service)
        }
        if bucket.attempts >= context.settings(pass.service).maxAttempts { bucket.attempts = 0 }
        bucket.rounds = 0
        bucket.unproven = 0
        bucket.returned = 0
        bucket.isolatedSince = nil
        bucket.observed = true
    }

    /// Excludes the bucket's voters from it, and the reverted client during the cool-down.
    private func exclude(_ voters: Set<ClientID>, from bucket: Bucket, _ pass: Pass) throws {
        try buckets.exclusions.lift(pass.lease.client, from: bucket.first)
        // With sampling, no exclusion is needed for voters, because a grant checks the voters of each user itself.
        let voters = context.settings(pass.service).trust == .sampled ? [] : voters
        var ends = voters.sorted().map { (client: $0, until: Exclusions.forEver) }
        let coolDown = context.settings(pass.service).coolDownSeconds
        if !pass.isUndo, coolDown > 0 {
            ends.append((pass.lease.client, context.now.adding(seconds: coolDown).milliseconds))
        }
        for (client, until) in ends
        where buckets.exclusions.byClient[client, default: []].count < Limits.exclusionsByRevert {
            try buckets.exclusions.add(client, bucket.first, bucket.count, until: until)
        }
    }
}
