import ShardMessages
import Values

/// One of a user's tasks with everything that clients reported on it.
struct ObservedTask {
    var key: TaskKey
    var service: ServiceName
    /// `nil` if the task has no bucket yet.
    var bucket: TaskKey?
    var redundancy: Int
    /// Whether the next task of the service continues this one, so that the observations of both count together.
    var isMoved: Bool
    /// Oldest first, including the reverted ones.
    var observations: [Observation] = []
}

/// What the observations of one user and service say now, without the reverted ones.
struct CurrentVerdict {
    /// The observations that make the verdict, with the deciding one last. Empty if there is no verdict.
    private(set) var sources: [Observation] = []
    /// Whether the user's latest task made the verdict.
    private(set) var isOfLatestTask = false
    /// The votes on the user's latest task.
    private(set) var quorum = Quorum()

    var verdict: Verdict? { sources.last?.row.verdict }

    init(_ tasks: [ObservedTask], service: ServiceName) {
        var continues = false
        for task in tasks where task.service == service {
            if !continues { (quorum, isOfLatestTask) = (Quorum(), false) }
            continues = task.isMoved
            for observation in task.observations where !observation.isReverted {
                guard let agreeing = quorum.add(observation, redundancy: task.redundancy) else { continue }
                (sources, isOfLatestTask) = (agreeing, true)
            }
        }
    }

    func rests(on lease: LeaseID) -> Bool { sources.contains { $0.lease == lease } }
}

/// Folds the observations of one user and service into verdicts with periods of validity.
struct VerdictHistory {
    /// An observation with the rule that it was counted under.
    private struct Vote {
        var observation: Observation
        var redundancy: Int
        /// Counts the user's checks. Only the votes of one check decide together.
        var check: Int
    }

    private let service: ServiceName
    private let only: Verdict?
    private(set) var records: [VerdictRecord] = []
    private var quorum = Quorum()
    private var check = 0

    /// O(observations), for each revert or undo that concerns the user.
    init(_ tasks: [ObservedTask], service: ServiceName, only: Verdict?) {
        self.service = service
        self.only = only
        var votes: [Vote] = []
        var checks = 0
        for task in tasks where task.service == service {
            votes += task.observations.map { Vote(observation: $0, redundancy: task.redundancy, check: checks) }
            if !task.isMoved { checks += 1 }
        }
        let changes = votes.flatMap(\.observation.reverts).flatMap { [$0.since, $0.until ?? $0.since] }
        var later = votes[...]
        for moment in Set(changes).sorted() {
            while let vote = later.first, vote.observation.at <= moment { add(later.removeFirst()) }
            decideAgain(from: votes[..<later.startIndex], at: moment)
        }
        for vote in later { add(vote) }
    }

    private mutating func add(_ vote: Vote) {
        if vote.check != check { (quorum, check) = (Quorum(), vote.check) }
        let observation = vote.observation
        if observation.row.isConditional, only == nil { addConditional(observation) }
        guard let agreeing = quorum.add(observation, redundancy: vote.redundancy),
            only == nil || only == observation.row.verdict
        else { return }
        // A verdict closes all earlier ones, including conditional ones.
        for index in records.indices where records[index].validTo == nil { records[index].validTo = observation.at }
        records.append(
            VerdictRecord(
                service: service, verdict: observation.row.verdict, conditional: false,
                validFrom: observation.at, validTo: nil, clients: agreeing.map(\.client), leases: agreeing.map(\.lease),
                details: observation.row.details))
    }

    /// A conditional verdict closes nothing.
    private mutating func addConditional(_ observation: Observation) {
        if let last = records.indices.last, records[last].conditional, records[last].validTo == nil {
            records[last].clients.append(observation.client)
            records[last].leases.append(observation.lease)
            return
        }
        records.append(
            VerdictRecord(
                service: service, verdict: observation.row.verdict, conditional: true, validFrom: observation.at,
                validTo: nil, clients: [observation.client], leases: [observation.lease],
                details: observation.row.details))
    }

    /// After a revert or its undo: closes the verdicts that no longer hold, and opens those that hold instead.
    private mutating func decideAgain(from votes: ArraySlice<Vote>, at moment: Timestamp) {
        var recount = VerdictHistory([], service: service, only: only)
        for vote in votes where !vote.observation.isReverted(at: moment) { recount.add(vote) }
        (quorum, check) = (recount.quorum, recount.check)
        let before = records.indices.filter { records[$0].validTo == nil }
        let after = recount.records.filter { $0.validTo == nil }
        let unchanged = zip(before, after).prefix { records[$0].leases == $1.leases }.count
        for index in before.dropFirst(unchanged) { records[index].validTo = moment }
        for var record in after.dropFirst(unchanged) {
            record.validFrom = moment
            records.append(record)
        }
    }
}
