import Coding

/// With whom a client agrees and who opposes it, and how many clients there are.
///
/// Comparisons cannot tell which of two camps is right. So only a majority of the whole crew quarantines a client, and
/// the verdicts of a camp that has no majority are flagged.
struct Rivalry {
    /// The raw values are stored: never renumber them.
    enum Camp: UInt8, Hashable, Sendable, CodedByProxy {
        case none = 0
        /// It is in one of two camps, and nothing shows that its own is much the larger.
        case contested = 1
        /// It has opponents, and most of the crew agrees with it.
        case majority = 2
    }

    /// Fewer comparisons of a pair say nothing, and fewer disagreements in all make no camp.
    private static let evidence: Int = 3
    private static let quarrel: Int = 10

    /// The clients of the whole cluster that have lately registered or worked. It is exact while ``isCrewSmall``.
    private let crew: Int
    /// Those of them that have asked for work.
    let workers: Int
    private var allies: Int = 0
    private var opponents: Int = 0
    private var opponentsInMajority: Int = 0
    private var disagreements: Int = 0

    /// Quarantined partners are left out.
    init(among partners: [ClientAgreement], _ statuses: TrustStatuses, at now: Timestamp) {
        (crew, workers) = (statuses.crewSize(at: now), statuses.workers(at: now))
        for partner in partners where !statuses.quarantined.contains(partner.client) {
            if partner.agreement.disagreed >= Self.evidence, partner.agreement.disagreed * 4 > partner.agreed {
                opponents += 1
                disagreements += partner.agreement.disagreed
                if statuses.majority.contains(partner.client) { opponentsInMajority += 1 }
            } else if partner.agreed >= Self.evidence {
                allies += 1
            }
        }
    }

    /// Whether one client can be compared with most of the others.
    var isCrewSmall: Bool { crew < Limits.countedCrew }

    /// For a client without any ally, two of a majority speak for all of it.
    var isOutnumbered: Bool { opponents * 2 > crew || allies == 0 && opponentsInMajority > 1 }

    var camp: Camp {
        guard isCrewSmall else { return opponents > max(allies, 2) ? .contested : .none }
        if opponents > 0, (allies + 1) * 2 > crew, allies >= opponents { return .majority }
        return disagreements >= Self.quarrel && (opponents > allies || opponents > 1 && opponents * 3 > allies)
            ? .contested : .none
    }
}
