/// Brings tasks and counters in line with the observations, after one lease's work was reverted or restored.
///
/// A task that loses its verdict opens again in its old bucket. The other clients' observations are stored with that
/// bucket, so they still count.
struct Redecision {
    /// A bucket with changes that are not saved yet.
    private struct Edit {
        var bucket: Bucket
        var isReopened = false
        /// The clients whose votes on its waiting tasks count.
        var voters: Set<ClientID> = []
    }

    private let store: TaskStore
    private let lease: Lease
    private let service: ServiceName
    private let isUndo: Bool
    private var edits: [TaskKey: Edit] = [:]

    /// Stores the mark, and decides again on `users`, which were read before.
    static func apply(_ mark: RevertMark, to lease: Lease, users: [LeasedUser], in store: TaskStore) throws {
        try store.revertMarks.save(mark, of: lease)
        var redecision = Redecision(
            store: store, lease: lease, service: store.service(of: lease.first), isUndo: mark.period.until != nil)
        for user in users {
            let hasMismatch = try redecision.updateRenamed(user.user, within: mark.work)
            if hasMismatch || mark.covers(user.position) { try redecision.decide(user) }
        }
        for (_, edit) in redecision.edits.sorted(by: { $0.key < $1.key }) { try redecision.save(edit) }
    }

    /// If the lease reported an account mismatch for the user, updates `possiblyRenamed` and returns `true`.
    private func updateRenamed(_ user: UserRow, within work: ClientWork) throws -> Bool {
        guard user.possiblyRenamed || isUndo,
            try store.mismatches.all(of: user.uid).contains(where: { $0.lease == lease.id && work.includes($0.at) })
        else { return false }
        let isRenamed = try store.currentMismatches(of: user.uid).contains { $0.account != user.account }
        if isRenamed != user.possiblyRenamed {
            try store.users.flagRenamed(user.uid, isRenamed)
            store.totals.possiblyRenamed += isRenamed ? 1 : -1
        }
        return true
    }

    private mutating func decide(_ user: LeasedUser) throws {
        let tasks = try user.tasks.compactMap { $0.service == service ? try store.reloaded($0) : nil }
        let current = CurrentVerdict(tasks, service: service)
        store.datasets.noteChange(ofUser: user.user.uid)
        store.queues.count(service) { counts in
            if let old = user.current.verdict { counts.byVerdict[Int(old.rawValue)] -= 1 }
            if let new = current.verdict { counts.byVerdict[Int(new.rawValue)] += 1 }
        }
        if current.verdict == .listed { store.graph.noteChange(of: store.graph.ownerID(user.user.uid, service)) }
        guard let task = tasks.last, let first = task.bucket, var edit = try takeEdit(of: first) else { return }
        let position = task.key.number - first.number
        let before = edit.bucket[position]
        let after = outcome(after: before, current, isLeased: edit.bucket.state == .leased)
        if after != before {
            store.queues.count(service) { counts in
                counts[TaskStatus(key: task.key, bucket: (edit.bucket, position), outcome: before).state] -= 1
                counts[TaskStatus(key: task.key, bucket: (edit.bucket, position), outcome: after).state] += 1
            }
            edit.bucket[position] = after
        }
        if after.isWaiting {
            edit.isReopened = edit.isReopened || !before.isWaiting || before.isMismatched && !isUndo
            for vote in current.quorum.votes { edit.voters.insert(vote.client) }
        }
        edits[first] = edit
    }

    private mutating func takeEdit(of first: TaskKey) throws -> Edit? {
        if let edit = edits.removeValue(forKey: first) { return edit }
        guard let bucket = try store.buckets.bucket(at: first) else { return nil }
        store.withdraw(bucket)
        return Edit(bucket: bucket)
    }

    private func outcome(after before: PositionOutcome, _ current: CurrentVerdict, isLeased: Bool) -> PositionOutcome {
        // A volunteer is working on the user. Its result is still accepted.
        if isLeased, before.isOpen { return before }
        if current.isOfLatestTask, let verdict = current.verdict { return .verdict(verdict) }
        if isUndo, before.verdict == nil { return before }
        var after = isLeased ? PositionOutcome.reopened : .waiting
        after.raised = before.isWaiting && before.raised
        return after
    }

    private func save(_ edit: Edit) throws {
        var bucket = edit.bucket
        if edit.isReopened { restart(&bucket) }
        if isUndo || bucket.waiting > 0 { try exclude(edit.voters, from: bucket) }
        if store.queues[bucket.queue].role == .held, bucket.waiting > 0 { try release(&bucket) }
        if bucket.state == .ready { try store.readyChanged(&bucket) } else { try store.buckets.save(bucket) }
    }

    /// A held bucket stands for a set of voters, which has changed. Its users return to the ordinary buckets, where the
    /// next grant holds those again that still have votes.
    private func release(_ held: inout Bucket) throws {
        var builder = try BucketBuilder(.mixed, store.queues[held.queue].marking, in: store)
        builder.bucket.epoch = store.currentEpoch(of: service)
        try builder.move(held.outcomes.indices.filter { held[$0].isWaiting }, from: &held)
        _ = try builder.finish()
    }

    /// Reopens a bucket and resets the counters that would make it fail.
    private func restart(_ bucket: inout Bucket) {
        if bucket.state == .closed {
            bucket.state = .ready
            bucket.epoch = store.currentEpoch(of: service)
        }
        if bucket.attempts >= store.settings(service).maxAttempts { bucket.attempts = 0 }
        (bucket.rounds, bucket.unproven, bucket.returned) = (0, 0, 0)
        bucket.isolatedSince = nil
        bucket.observed = true
    }

    /// Excludes the bucket's voters from it, and the reverted client during the cool-down.
    private func exclude(_ voters: Set<ClientID>, from bucket: Bucket) throws {
        let exclusions = store.exclusions
        try exclusions.lift(lease.client, from: bucket.first)
        // With sampling, a grant looks at the voters of each user.
        let voters = store.settings(service).trust == .sampled ? [] : voters
        var ends = voters.sorted().map { (client: $0, until: Exclusions.forEver) }
        let coolDown = store.settings(service).coolDownSeconds
        if !isUndo, coolDown > 0 { ends.append((lease.client, store.now.adding(seconds: coolDown).milliseconds)) }
        for (client, until) in ends where exclusions.byClient[client, default: []].count < Limits.exclusionsByRevert {
            try exclusions.add(client, bucket.first, bucket.count, until: until)
        }
    }
}
