/// With whom a client agrees and who opposes it, and how many clients there are.
///
/// Comparisons cannot tell which of two camps is right. So only a majority of the whole crew quarantines a client, and
/// the verdicts of a camp that has no majority are flagged.
struct Rivalry {
    /// Fewer comparisons of a pair say nothing.
    private static let evidence: Int = 3

    /// The clients at work in the whole cluster, with this one. From ``Limits/countedCrew`` on it is a lower bound.
    let crew: Int
    private var allies: Int = 0
    private var opponents: Int = 0

    /// Quarantined partners are left out.
    init(among partners: [ClientAgreement], _ statuses: TrustStatuses, at now: Timestamp) {
        crew = statuses.crewSize(at: now)
        for partner in partners where !statuses.quarantined.contains(partner.client) {
            if partner.agreement.disagreed >= Self.evidence, partner.agreement.disagreed * 4 > partner.agreed {
                opponents += 1
            } else if partner.agreed >= Self.evidence {
                allies += 1
            }
        }
    }

    /// Whether one client can be compared with most of the others.
    var isCrewSmall: Bool { crew < Limits.countedCrew }

    var isOutnumbered: Bool { opponents * 2 > crew }

    /// Whether it is in one of two camps, and nothing shows that its own is much the larger.
    var isContested: Bool {
        guard isCrewSmall else { return opponents > max(allies, 2) }
        return opponents > allies || opponents > 1 && opponents * 3 > allies && (allies + 1) * 2 <= crew
    }
}
