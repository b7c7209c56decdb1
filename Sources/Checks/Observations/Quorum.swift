/// The rule that says which observations of a task make its verdict.
///
/// It depends only on the stored observations. So a report and the history, which is derived later, always agree.
struct Quorum {
    /// Each client's latest observation, oldest first.
    private(set) var votes: [Observation] = []

    /// Starts from observations that made no verdict.
    init(_ earlier: [Observation] = []) {
        for observation in earlier { replaceVote(by: observation) }
    }

    /// Counts the task's next observation. Conditional results never decide (N14).
    ///
    /// - Returns: the agreeing observations, with this one last, if they make a verdict.
    mutating func add(_ observation: Observation, redundancy: Int) -> [Observation]? {
        replaceVote(by: observation)
        let row = observation.row
        guard !row.isConditional, !row.ignored.contains(observation.client) else { return nil }
        let agreeing = votes.filter {
            !$0.row.isConditional && $0.row.agrees(with: row) && !row.ignored.contains($0.client)
        }
        return agreeing.count >= max(redundancy, row.needsSecond ? 2 : 1) ? agreeing : nil
    }

    private mutating func replaceVote(by observation: Observation) {
        votes.removeAll { $0.client == observation.client }
        votes.append(observation)
    }
}
