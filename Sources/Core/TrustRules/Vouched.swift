import Values

/// The rules while a vouched client is at work.
///
/// The *roots* of trust are the sources that an operator has declared reliable: vouched clients and known answers. A
/// client then earns trust only by agreeing with them, directly or through other trusted clients. So any number of
/// liars gain nothing by agreeing with each other.
package struct Vouched: RegimeRules, Sendable {
    /// Disagreement with trusted sources is ignored below one in this many results (5 %).
    private static let rareDifference: Int = 20

    /// The part of the client's credit that comes from the roots.
    package let rootCredit: Int
    /// `nil` unless the crew is small.
    private let crew: SmallCrew?

    package init(rootCredit: Int, crew: SmallCrew?) { (self.rootCredit, self.crew) = (rootCredit, crew) }

    /// The threshold for suspicion is half the usual one, because one lease has only a few spot checks, and a liar may
    /// never take a second lease.
    package var suspicion: Int { Excess.suspicion / 2 }

    package func wrongKnown(_ earlier: Int, after evidence: Evidence, excessSince: Timestamp, known: Agreement) -> Int {
        // Ignore rare disagreement, because a vouched client makes mistakes too. Otherwise, while liars keep the
        // overall disagreement high, these rare differences would add up and convict an honest client.
        guard known.disagreed * Self.rareDifference >= known.compared else { return 0 }
        // A vouched client settles old disputes in batches. Errors from before the current period of excess
        // disagreement do not count toward it.
        return evidence.granted >= excessSince ? earlier + evidence.withKnown.disagreed : earlier
    }

    package func earnsTrust(_ standing: Standing) -> Bool { rootCredit >= standing.neededCredit }

    /// Whether there are enough witnesses against a client: accusers and wrong known answers. The full number is
    /// required, because the roots will soon supply it. In a small crew, accusers count only if they are its majority.
    package func isWitnessed(_ standing: Standing) -> Bool {
        if let crew, standing.accusers > 0 { return crew.isWitnessed(standing) }
        return standing.accusers + standing.wrongKnown >= TrustLimits.accusers
    }
}
