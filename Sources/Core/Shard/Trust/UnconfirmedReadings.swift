import ShardMessages
import Values

/// Lets a withdrawn task wait again, if it has readings that no second client has confirmed yet.
///
/// Only the results of one check decide together. So a crawl or a dataset continues that check, and begins no new one.
struct UnconfirmedReadings: UsesTasks, UsesQueues, UsesBuckets, UsesObservations, UsesDatasets, UsesGraph, UsesTrust {
    let stores: Stores
    /// The buckets whose users must be grouped by their voters again.
    private var reopened: Set<TaskKey> = []

    init(stores: Stores) { self.stores = stores }

    /// Returns `false`, and has changed nothing, if the check has no reading to keep.
    ///
    /// - Parameter accepts: whether the caller could do with a reading. Any of them may become the verdict without a look-up,
    ///   and an outdated one would dispute a new one. So all must pass.
    mutating func resume(_ check: LatestCheck, if accepts: (Observation) throws -> Bool) throws -> Bool {
        guard let task = check.task, task.outcome == .withdrawn else { return false }
        let service = check.service
        let current = try observations.currentVerdict(upTo: task.key, service: service.name)
        let votes = current.quorum.votes
        guard !current.isOfLatestTask, let last = votes.last, try last.at >= graph.ledger.freshSince(in: service.name)
        else { return false }
        if context.version.includes(.openRequests), try !votes.allSatisfy(accepts) { return false }

        guard case (var bucket, let position)? = task.bucket else {
            try tasks.table.mark(task.key, .moved)
            try tasks.add(for: check.user, to: task.key.queue, replacing: .unmarked, origin: nil)
            return true
        }
        buckets.withdraw(bucket)
        if bucket.state == .closed { bucket.state = .ready }
        bucket[position] = bucket.state == .leased ? .reopened : .waiting
        bucket.observed = true
        queues.move(1, from: .unmarked, to: bucket.state == .leased ? .leased : .bucketed, in: service.name)
        try buckets.save(&bucket)
        datasets.noteChange(ofUser: check.user.uid)

        let isSampled = queues[bucket.queue].role == .held || votes.contains(where: \.row.needsSecond)
        if isSampled, bucket.state == .ready {
            reopened.insert(bucket.first)
        } else if service.settings.trust != .sampled {
            // No client may confirm itself.
            for vote in votes {
                try buckets.exclusions.add(vote.client, bucket.first, bucket.count, until: Exclusions.forEver)
            }
        }
        return true
    }

    /// Moves the sampled ones into held buckets. Doing that once keeps the users of one lease together.
    func finish() throws {
        for first in reopened.sorted() {
            guard var bucket = try buckets.table.bucket(at: first), bucket.state == .ready,
                let service = context.service(tasks.service(of: first))
            else { continue }
            try HeldUsers(stores: stores).collect(
                from: &bucket, for: service, lane: tasks.lane(of: first), wasSampled: true)
            try buckets.readyChanged(&bucket)
            if service.settings.trust == .off { try trust.review([service.name]) }
        }
    }
}
