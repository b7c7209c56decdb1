import Values

/// The rules while a vouched client is at work.
///
/// The *roots* of trust are what an operator stands for: vouched clients and known answers. Trust then comes only from
/// them, directly or through trusted clients. So any number of liars gain nothing by agreeing with each other.
package struct Vouched: RegimeRules, Sendable {
    /// Disagreement with trusted sources is ignored below one in this many results (5 %).
    private static let rareDifference: Int = 20

    /// The part of the client's credit that comes from the roots.
    package let rootCredit: Int
    /// `nil` unless the crew is small.
    private let crew: SmallCrew?

    package init(rootCredit: Int, crew: SmallCrew?) { (self.rootCredit, self.crew) = (rootCredit, crew) }

    /// Half as much as otherwise. One lease has only a few spot checks, and a liar may take no second one.
    package var suspicion: Int { Excess.suspicion / 2 }

    package func wrongKnown(_ earlier: Int, after evidence: Evidence, excessSince: Timestamp, known: Agreement) -> Int {
        // A vouched client errs too. While liars keep the excess up, such rare differences would add up to a proof.
        guard known.disagreed * Self.rareDifference >= known.compared else { return 0 }
        // A vouched client settles old disputes in batches. Errors from before the current excess began do not count
        // for it.
        return evidence.granted >= excessSince ? earlier + evidence.withKnown.disagreed : earlier
    }

    package func earnsTrust(_ standing: Standing) -> Bool { rootCredit >= standing.neededCredit }

    /// The full number of witnesses is needed, because the roots will soon supply it. In a small crew, accusers count
    /// only if they are most of it.
    package func isWitnessed(_ standing: Standing) -> Bool {
        if let crew, standing.accusers > 0 { return crew.isWitnessed(standing) }
        return standing.accusers + standing.wrongKnown >= TrustLimits.accusers
    }
}
