extension TaskStore {
    /// The services and lanes that have work to grant, sorted.
    var readiness: [ShardSummary.Readiness] {
        var all: [ShardSummary.Readiness] = []
        for queue in queues.all where queue.role == .main {
            let held = queues.find(queue.marking, role: .held).flatMap { ready[$0]?.count } ?? 0
            let buckets =
                (ready[queue.id]?.count ?? 0) + (apart[queue.id]?.count ?? 0) + (queue.waiting > 0 ? 1 : 0) + held
            guard buckets > 0, context.service(queue.service)?.state == .active else { continue }
            all.append(ShardSummary.Readiness(service: queue.service, lane: queue.lane, buckets: buckets))
        }
        return all.sorted { ($0.service, $0.lane) < ($1.service, $1.lane) }
    }

    /// Returns the lease changes of the current entry. O(1) each.
    func takeLeaseChanges() -> [AppliedBatch.LeaseChange] {
        leases.takeChanged().map { lease in
            guard lease.state == .live else { return AppliedBatch.LeaseChange(lease: lease.id, term: nil) }
            return AppliedBatch.LeaseChange(
                lease: lease.id,
                term: AppliedBatch.LeaseTerm(
                    deadline: lease.deadline, graceEnd: graceEnd(lease), isDead: lease.isDead, time: now))
        }
    }

    /// When ``purge()`` next has work to do.
    func nextPurge() throws -> Timestamp? {
        [
            try refusals.oldest()?.adding(seconds: Limits.refusalSeconds),
            exclusions.nextEnd.map(Timestamp.init(milliseconds:)), nextGivingUp, graph.ledger.nextWakeUp,
        ].compactMap { $0 }.min()
    }

    /// Deletes expired refusals and exclusions, and fails users that were set apart for too long. The work is bounded.
    func purge() throws {
        try giveUpApart()
        try refusals.purge(before: now.adding(seconds: -Limits.refusalSeconds), limit: Limits.purgeRows)
        try exclusions.purge(at: now, limit: Limits.purgeRows)
    }
}
