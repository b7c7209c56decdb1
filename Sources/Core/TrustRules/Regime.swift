import Values

/// The rules by which a client is judged. They depend on who else is at work.
package enum Regime: Sendable {
    case crowd(Crowd)
    case smallCrew(SmallCrew)
    case vouched(Vouched)

    /// - Parameters:
    ///   - rootCredit: see ``Vouched/rootCredit``; `nil` if no vouched client is at work.
    ///   - crew: `nil` unless the crew is counted, and small.
    package init(rootCredit: Int?, crew: SmallCrew?) {
        if let rootCredit {
            self = .vouched(Vouched(rootCredit: rootCredit, crew: crew))
        } else {
            self = crew.map(Self.smallCrew) ?? .crowd(Crowd())
        }
    }
}

/// The questions that each ``Regime`` answers for a ``TrackRecord``.
package protocol RegimeRules {
    /// The ``Excess`` at which trust ends.
    var suspicion: Int { get }

    /// The wrong known answers that count against the client, with those of the new evidence.
    ///
    /// - Parameter known: all of the client's comparisons with known answers.
    func wrongKnown(_ earlier: Int, after evidence: Evidence, excessSince: Timestamp, known: Agreement) -> Int

    /// Whether the client cannot be trusted, although its excess is small.
    func isContested(_ standing: Standing) -> Bool

    /// Whether a client with a small excess has shown enough to be trusted.
    func earnsTrust(_ standing: Standing) -> Bool

    /// Whether enough speaks against a client with a large excess. Two liars can outvote an honest client on many
    /// users at once, so the number of disagreements alone proves nothing.
    func isWitnessed(_ standing: Standing) -> Bool
}

extension RegimeRules {
    package var suspicion: Int { Excess.suspicion }

    package func wrongKnown(_ earlier: Int, after evidence: Evidence, excessSince: Timestamp, known: Agreement) -> Int {
        earlier + evidence.withKnown.disagreed
    }

    package func isContested(_ standing: Standing) -> Bool { false }
}

/// What speaks for and against a client in one service. Quarantined clients are in none of the numbers.
package struct Standing: Sendable {
    /// The service's setting.
    package var trustAfter: Int
    /// See ``Evidence/independentClients``.
    package var independentClients: Int = 0
    /// Results that agreed since the client was last under suspicion.
    package var credit: Int = 0
    /// Results that wait for a third client.
    package var disputes: Int = 0
    /// Known answers that it got right, ever.
    package var rightKnown: Int = 0
    /// Known answers that it got wrong since its excess was last zero.
    package var wrongKnown: Int = 0
    /// Partners that mostly agree with it and do not accuse it, and partners that mostly disagree.
    package var allies: Int = 0
    package var opponents: Int = 0
    /// Clients that have outvoted it since its excess was last zero.
    package var accusers: Int = 0
    package var areAccusersTrusted: Bool = true

    package init(trustAfter: Int) { self.trustAfter = trustAfter }

    /// Whether known answers alone show that it is right, whatever other clients say.
    var isBackedByKnownAnswers: Bool { rightKnown >= trustAfter }

    var hasManyIndependent: Bool { independentClients >= TrustLimits.manyIndependent }

    /// The credit that trust needs. Each open dispute may yet turn out to be a lie.
    var neededCredit: Int { disputes + trustAfter }

    /// Whether it has enough credit, and either known answers or `needed` allies back it.
    func hasCreditAndBacking(allies needed: Int) -> Bool {
        credit >= neededCredit && (isBackedByKnownAnswers || allies >= max(opponents, needed, 1))
    }
}
