/// The rules for a crew so small that one client can be compared with most of the others.
///
/// Comparisons cannot tell which of two camps is right. So only a majority of the whole crew quarantines a client, and
/// the verdicts of a camp that has no majority are flagged.
package struct SmallCrew: RegimeRules, Sendable {
    /// Fewer disagreements in all make no camp.
    private static let quarrel: Int = 10

    /// The clients of the whole cluster that have lately registered or worked.
    private let size: Int
    /// Those of them that have asked for work.
    private let workers: Int
    /// Of the client that is judged.
    private let rivalry: Rivalry

    /// `nil` if the crew is too large to be counted.
    package init?(size: Int, workers: Int, rivalry: Rivalry) {
        guard size < TrustLimits.countedCrew else { return nil }
        (self.size, self.workers, self.rivalry) = (size, workers, rivalry)
    }

    /// Whether most of the crew opposes the client. For one without any ally, two of a majority speak for all of it.
    package var isOutnumbered: Bool {
        rivalry.opponents * 2 > size || rivalry.allies == 0 && rivalry.opponentsInMajority > 1
    }

    package var camp: Camp { isInMajority ? .majority : isInQuarrel ? .contested : .none }

    private var isInMajority: Bool {
        rivalry.opponents > 0 && (rivalry.allies + 1) * 2 > size && rivalry.allies >= rivalry.opponents
    }

    /// The opponents are more than the allies, or several and more than a third of them.
    private var isInQuarrel: Bool {
        let (allies, opponents): (Int, Int) = (rivalry.allies, rivalry.opponents)
        return rivalry.disagreements >= Self.quarrel && (opponents > allies || opponents > 1 && opponents * 3 > allies)
    }

    package func isContested(_ standing: Standing) -> Bool { !standing.isBackedByKnownAnswers && camp == .contested }

    /// Half of the workers must be allies, or as many as in a crowd.
    package func earnsTrust(_ standing: Standing) -> Bool {
        standing.hasCreditAndBacking(
            allies: standing.hasManyIndependent ? TrustLimits.allies : min(TrustLimits.allies, workers / 2))
    }

    /// Accusers count only if they are most of the crew. Without any, known answers count as they do in a crowd.
    package func isWitnessed(_ standing: Standing) -> Bool {
        guard standing.accusers > 0 else { return Crowd().isWitnessed(standing) }
        return isOutnumbered || standing.wrongKnown >= TrustLimits.accusers
    }
}
