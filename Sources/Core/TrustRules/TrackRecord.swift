import Coding
import Values

/// The evidence about one client in one service, and what follows from it: trust, or quarantine.
///
/// A client with a small ``Excess`` can earn trust, and one with a large excess loses it. It is unreliable once the
/// excess is a proof and has witnesses. The ``Regime`` says how much of each is enough.
package struct TrackRecord: Sendable, PackedRecord {
    /// What new evidence changed. `since` is when the client was last confirmed.
    package enum Finding: Hashable, Sendable {
        case trusted
        case trustLost(since: Timestamp)
        case unreliable(since: Timestamp)
    }

    /// What is known besides the record.
    package struct Background {
        let settings: ServiceSettings
        /// The client's totals over all services. They include the new evidence.
        let known: Agreement
        let partners: [ClientAgreement]
        /// The clients of the cluster that are trusted in the service, and those that are quarantined.
        let trusted: Set<ClientID>
        let quarantined: Set<ClientID>

        package init(
            settings: ServiceSettings, known: Agreement, partners: [ClientAgreement], trusted: Set<ClientID>,
            quarantined: Set<ClientID>
        ) {
            (self.settings, self.known, self.partners) = (settings, known, partners)
            (self.trusted, self.quarantined) = (trusted, quarantined)
        }
    }

    package let service: ServiceName
    package private(set) var isTrusted: Bool = false
    package private(set) var isUnreliable: Bool = false
    /// Results that wait for a third client.
    package private(set) var disputes: Int = 0
    /// Results that agreed since the client was last under suspicion.
    private var credit: Int = 0
    /// Since the excess was last zero: wrong known answers, and the clients that outvoted this one.
    private var wrongKnown: Int = 0
    private var accusers: [ClientID] = []
    private var leases = ComparedLeases()

    package init(service: ServiceName) { self.service = service }

    package var hasCredit: Bool { credit > 0 }

    // MARK: New evidence

    package mutating func add(_ evidence: Evidence, under regime: Regime, _ background: Background) -> Finding? {
        switch regime {
        case .crowd(let rules): add(evidence, by: rules, background)
        case .smallCrew(let rules): add(evidence, by: rules, background)
        case .vouched(let rules): add(evidence, by: rules, background)
        }
    }

    private mutating func add(_ evidence: Evidence, by rules: some RegimeRules, _ background: Background) -> Finding? {
        leases.add(evidence.total, grantedAt: evidence.granted)
        disputes = max(0, disputes + evidence.disputes)
        credit += evidence.total.agreed
        let excess: Excess = leases.excess(over: background.settings.minimumAgreement)
        wrongKnown = rules.wrongKnown(
            wrongKnown, after: evidence, excessSince: leases.beginning(of: excess), known: background.known)
        accusers.removeAll(where: background.quarantined.contains)
        accusers.addAccusers(evidence.accusers)
        guard !isUnreliable else { return nil }
        if excess.amount == 0 { (wrongKnown, accusers) = (0, []) }
        let standing: Standing = standing(after: evidence, background)
        return excess.amount < rules.suspicion ? weighTrust(standing, rules) : suspect(of: excess, standing, rules)
    }

    private func standing(after evidence: Evidence, _ background: Background) -> Standing {
        var standing = Standing(trustAfter: background.settings.trustAfter)
        standing.independentClients = evidence.independentClients
        (standing.credit, standing.disputes) = (credit, disputes)
        (standing.rightKnown, standing.wrongKnown) = (background.known.agreed, wrongKnown)
        standing.accusers = accusers.count
        standing.areAccusersTrusted = accusers.allSatisfy(background.trusted.contains)
        for partner in background.partners where !background.quarantined.contains(partner.client) {
            let lead: Int = partner.agreed - partner.agreement.disagreed
            if lead > 0, !accusers.contains(partner.client) { standing.allies += 1 }
            if lead < 0 { standing.opponents += 1 }
        }
        return standing
    }

    /// For a client with a small excess. It keeps its trust unless it is contested.
    private mutating func weighTrust(_ standing: Standing, _ rules: some RegimeRules) -> Finding? {
        if rules.isContested(standing) { return endTrust(before: leases.newest, standing) }
        guard !isTrusted, rules.earnsTrust(standing) else { return nil }
        isTrusted = true
        return .trusted
    }

    /// For a client with a large excess. It has to earn all of its credit again.
    private mutating func suspect(of excess: Excess, _ standing: Standing, _ rules: some RegimeRules) -> Finding? {
        credit = 0
        isUnreliable = rules.isWitnessed(standing) && excess.isProof(isMostlyWrong: leases.isMostlyWrong)
        guard isUnreliable else { return endTrust(before: excess.start, standing) }
        isTrusted = false
        return .unreliable(since: leases.lastConfirmed(before: excess.start, trustAfter: standing.trustAfter))
    }

    private mutating func endTrust(before period: Int, _ standing: Standing) -> Finding? {
        guard isTrusted else { return nil }
        isTrusted = false
        return .trustLost(since: leases.lastConfirmed(before: period, trustAfter: standing.trustAfter))
    }

    // MARK: When others are found out

    /// Whether it is unreliable only on the word of other clients, and most of them are among `clients`.
    ///
    /// - Parameter excused: its disagreements with roots that were found out. Its accusers were trusted through those.
    package func isAccused(mostlyBy clients: Set<ClientID>, excused: Int) -> Bool {
        isUnreliable
            && (wrongKnown > 0 ? wrongKnown <= excused : accusers.count(where: clients.contains) * 2 > accusers.count)
    }

    /// Drops the accusers that are quarantined, and their share of the disagreements behind the excess. Otherwise the
    /// client's own rare errors would find new accusers for an excess that liars have caused.
    package mutating func dismissAccusers(among quarantined: Set<ClientID>, settings: ServiceSettings) {
        let dismissed: Int = accusers.count(where: quarantined.contains)
        guard dismissed > 0 else { return }
        let excess: Excess = leases.excess(over: settings.minimumAgreement)
        let outvoted: Int = max(0, leases.disagreements(behind: excess) - wrongKnown)
        leases.excuse(outvoted * dismissed / accusers.count, behind: excess)
        accusers.removeAll(where: quarantined.contains)
    }

    package mutating func withdrawTrust(keeping agreed: Int) { (isTrusted, credit) = (false, min(credit, agreed)) }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var track = try Self(service: coder.next(\.service))
        track.isTrusted = try coder.next(\.isTrusted)
        track.isUnreliable = try coder.next(\.isUnreliable)
        track.disputes = try coder.next(\.disputes)
        track.credit = try coder.next(\.credit)
        track.wrongKnown = try coder.next(\.wrongKnown)
        track.accusers = try coder.next(\.accusers)
        track.leases = try coder.next(\.leases)
        return track
    }
}
