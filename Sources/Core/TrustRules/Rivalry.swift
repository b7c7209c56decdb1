import Coding
import Values

/// Where a client stands when the crew is split. The raw values are stored: never renumber them.
package enum Camp: UInt8, Hashable, Sendable, CodedByProxy {
    case none = 0
    /// It is in one of two camps, and nothing shows that its own is much the larger.
    case contested = 1
    /// It has opponents, and most of the crew agrees with it.
    case majority = 2
}

/// With how many clients a client agrees, and how many oppose it.
package struct Rivalry: Hashable, Sendable {
    /// Fewer comparisons of a pair say nothing.
    private static let evidence: Int = 3

    package private(set) var allies: Int
    package private(set) var opponents: Int
    package private(set) var opponentsInMajority: Int
    /// With all opponents together.
    package private(set) var disagreements: Int

    package init(allies: Int = 0, opponents: Int = 0, opponentsInMajority: Int = 0, disagreements: Int = 0) {
        (self.allies, self.opponents) = (allies, opponents)
        (self.opponentsInMajority, self.disagreements) = (opponentsInMajority, disagreements)
    }

    /// An opponent differs in more than a fifth of the results. Quarantined partners are left out.
    package init(among partners: [ClientAgreement], quarantined: Set<ClientID>, majority: Set<ClientID>) {
        self.init()
        for partner in partners where !quarantined.contains(partner.client) {
            if partner.agreement.disagreed >= Self.evidence, partner.agreement.disagreed * 4 > partner.agreed {
                opponents += 1
                disagreements += partner.agreement.disagreed
                if majority.contains(partner.client) { opponentsInMajority += 1 }
            } else if partner.agreed >= Self.evidence {
                allies += 1
            }
        }
    }
}
