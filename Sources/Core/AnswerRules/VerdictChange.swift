import Values

/// When a verdict last changed, and what it was before: the columns `changedAt` and `previousVerdict`.
package struct VerdictChange: Hashable, Sendable {
    package let at: Timestamp?
    package let from: Verdict?

    package init(at: Timestamp? = nil, from: Verdict? = nil) {
        self.at = at
        self.from = from
    }

    /// The change that the checks themselves have seen. A first verdict is no change.
    package init(in answer: some CheckedAnswer) {
        self.init(at: answer.previousVerdict == nil ? nil : answer.since, from: answer.previousVerdict)
    }
}

/// The cells of an earlier answer table about a row's verdict. This is the one place that decides whose change wins: that
/// table's, or the one that the checks have seen.
package struct EarlierVerdict: Hashable, Sendable {
    private let verdict: String
    private let checkedAt: String
    private let changedAt: String
    private let previousVerdict: String

    package init(verdict: String, checkedAt: String, changedAt: String, previousVerdict: String) {
        self.verdict = verdict
        self.checkedAt = checkedAt
        self.changedAt = changedAt
        self.previousVerdict = previousVerdict
    }

    /// The row's last change. The earlier table counts as a check at its time.
    ///
    /// A row without a verdict keeps that table's verdict here, without a time. So that verdict is not lost when the
    /// table is overwritten.
    package func lastChange(beside answer: some CheckedAnswer) -> VerdictChange {
        let seen = VerdictChange(in: answer)
        let stated = VerdictChange(at: Timestamp(changedAt), from: Verdict(name: previousVerdict))
        let keptWithoutTime: Verdict? = stated.at == nil ? stated.from : nil
        guard let before = Verdict(name: verdict) ?? keptWithoutTime else { return seen }
        guard let present = answer.verdict else { return VerdictChange(from: before) }
        if let tableTime = Timestamp(checkedAt) {
            let hasChangedSince: Bool = seen.at.map { $0.onCalendar > tableTime } ?? false
            if hasChangedSince { return seen }
            let isOlderThanTable: Bool = answer.checkedAt.map { $0.onCalendar < tableTime } ?? false
            if present != before, isOlderThanTable { return seen }
        }
        if present != before { return VerdictChange(at: answer.since, from: before) }
        return stated.at == nil || stated.from == nil ? seen : stated
    }

    /// Whether the cells `changedAt` and `previousVerdict` stay as they are written. They may hold the last change even if
    /// they are incomplete or cannot be read.
    package func keepsCells(beside present: Verdict?, lastChange: VerdictChange) -> Bool {
        guard lastChange.at == nil else { return false }
        return verdict.isEmpty ? !changedAt.isEmpty : verdict == present?.name
    }
}
