import HashRing
import ShardMessages
import Values

/// Starts a durable job over all users in every shard. It answers with the number of affected users when the jobs end
/// or ``Limits/jobWait`` has passed. The jobs continue after the answer.
///
/// That number is an estimate from the counts. ``JobProgress`` has the exact ones.
package struct JobCall: CoordinatorCall, Operation {
    package typealias Answer = Int
    enum Phase: Sendable { case countingBefore, starting, waiting, countingAfter }
    enum Step { case countedBefore, started, jobsEnded, due, countedAfter }

    /// Rechecks the verdicts that are older than this; `nil` marks the unmarked users.
    private let olderThanSeconds: Int?
    /// That age as a time, from the arrival of the call.
    private var olderThan: Timestamp?
    let marking: Marking
    let id: JobID
    var outstanding = 0
    var phase = Phase.countingBefore
    var before = ShardCounts()
    var after = ShardCounts()

    package init(_ marking: Marking, olderThanSeconds: Int? = nil, id: JobID) {
        (self.marking, self.olderThanSeconds, self.id) = (marking, olderThanSeconds, id)
    }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<Int> {
        var job: JobCall = self
        job.olderThan = olderThanSeconds.map { cluster.registry.clocks.time($0, before: cluster.now.wall) }
        return Plan(job, needs: job.command.needs)
    }

    var delivery: DeliveryOutcome { phase == .countingBefore ? .notApplied : .unknown }

    var command: Command { .reportedJob(id, marking, olderThan: olderThan) }

    mutating func begin(in node: inout NodeContext) { askAll(in: &node, then(.countedBefore)) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        let reply = reply.ifLost(delivery)
        switch step {
        case .countedBefore:
            guard case .answer(.counts(let counts)) = reply else { throw reply.failure }
            before.add(counts)
            outstanding -= 1
            if outstanding == 0 { startJobs(in: &node) }
        case .started:
            if reply.refusal == .notConfigured { throw Loss.deposed.refusal }
            let hasJob = if case .outcome(.jobStarted) = reply { true } else { false }
            if !hasJob { try reply.expect(outcome: .done) }
            outstanding -= 1
            if outstanding == 0 { awaitJobs(in: &node) }
        case .jobsEnded:
            guard phase == .waiting else { return }
            outstanding -= 1
            if outstanding == 0 { count(in: &node) }
        case .due: if phase == .waiting { count(in: &node) }
        case .countedAfter:
            guard case .answer(.counts(let counts)) = reply else { throw reply.failure }
            after.add(counts)
            outstanding -= 1
            if outstanding == 0 { finish(max(0, before.ended - after.ended), in: &node) }
        }
    }

    mutating func handle(_ notice: Notice, in node: inout NodeContext) throws(Refusal) {
        switch notice {
        case .abandoned: if phase == .countingBefore { throw .timeout(.notApplied) }
        case .shuttingDown: if phase == .waiting { count(in: &node) }
        case .ready, .ending: break
        }
    }

    private mutating func askAll(in node: inout NodeContext, _ next: Continuation) {
        outstanding = node.shards.count
        for shard in node.shards { node.ask(.counts(marking.service), of: shard, next) }
    }

    private mutating func startJobs(in node: inout NodeContext) {
        phase = .starting
        outstanding = node.shards.count
        for shard in node.shards { node.propose(command, to: shard, then(.started)) }
    }

    private mutating func awaitJobs(in node: inout NodeContext) {
        phase = .waiting
        node.wake(after: Limits.jobWait, then(.due))
        outstanding = node.awaitJobs(then(.jobsEnded))
        if outstanding == 0 || node.isDraining { node.wakeNow(then(.due)) }
    }

    private mutating func count(in node: inout NodeContext) {
        phase = .countingAfter
        if olderThan == nil { return finish(before.unmarked, in: &node) }
        askAll(in: &node, then(.countedAfter))
    }
}

extension ShardCounts {
    /// Tasks that are over.
    fileprivate var ended: Int { done + failed }
}
