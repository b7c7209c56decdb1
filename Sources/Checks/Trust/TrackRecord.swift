import Coding

/// The evidence about one client in one service, and the rules that turn it into trust or quarantine.
///
/// The test is a cumulative sum (CUSUM): the *excess* is the largest number of disagreements beyond those that
/// `minimumAgreement` allows, over all periods that end now. So a long honest past does not hide recent lies. The
/// Performance page has the error rates.
struct TrackRecord: PackedRecord {
    /// The comparisons of one lease. The first period also holds all older leases.
    private struct Period: PackedRecord {
        var start: Timestamp
        var agreement = Agreement()

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(start: coder.next(\.start), agreement: coder.next(\.agreement))
        }
    }

    /// What new evidence changed. `since` is when the client was last confirmed.
    enum Finding {
        case trusted
        case trustLost(since: Timestamp)
        case unreliable(since: Timestamp)
    }

    let service: ServiceName
    private(set) var isTrusted = false
    private(set) var isUnreliable = false
    /// Results that wait for a third client.
    private(set) var disputes = 0
    /// Results that agreed since the client was last under suspicion.
    private var credit = 0
    /// Since the excess was last zero: wrong known answers, and the clients that outvoted this one.
    private var wrongKnown = 0
    private var accusers: [ClientID] = []
    /// Oldest first. A disagreement is settled later than the agreements of its lease, and must be weighed with them.
    private var periods = [Period(start: Timestamp(milliseconds: 0))]

    /// The excess at which trust ends.
    private static let suspicion = 3 * ServiceSettings.wholeShare
    /// The same against the roots. One lease has only a few spot checks, and a liar may take no second one.
    private static let rootSuspicion: Int = 3 * ServiceSettings.wholeShare / 2
    /// The excess at which a client is unreliable, and the same for one that was wrong more often than right.
    private static let proof = 6 * ServiceSettings.wholeShare
    private static let earlyProof = 4 * ServiceSettings.wholeShare
    /// Less than one in this many results that differ from the roots' is no evidence.
    private static let rareDifference: Int = 20
    /// Agreeing partners that trust needs in a crowd.
    private static let allies = 3

    init(service: ServiceName) { self.service = service }

    var hasCredit: Bool { credit > 0 }

    /// Whether it is unreliable only on the word of other clients, and most of them are among `clients`.
    ///
    /// - Parameter excused: its disagreements with roots that were found out. Its accusers were trusted through those.
    func isAccused(mostlyBy clients: Set<ClientID>, excused: Int) -> Bool {
        isUnreliable
            && (wrongKnown > 0 ? wrongKnown <= excused : accusers.count(where: clients.contains) * 2 > accusers.count)
    }

    /// Drops the accusers that are quarantined, and their share of the disagreements behind the excess. Otherwise the
    /// client's own rare errors would find new accusers for an excess that liars have caused.
    mutating func dismissAccusers(among quarantined: Set<ClientID>, settings: ServiceSettings) {
        let dismissed: Int = accusers.count(where: quarantined.contains)
        guard dismissed > 0 else { return }
        let suspect: Range<Int> = excess(settings).start..<periods.count
        let disagreed: Int = periods[suspect].reduce(0) { $0 + $1.agreement.disagreed }
        var excused: Int = max(0, disagreed - wrongKnown) * dismissed / accusers.count
        for index in suspect {
            let share: Int = min(excused, periods[index].agreement.disagreed)
            periods[index].agreement.compared -= share
            excused -= share
        }
        accusers.removeAll(where: quarantined.contains)
    }

    mutating func withdrawTrust(keeping agreed: Int) { (isTrusted, credit) = (false, min(credit, agreed)) }

    /// - Parameters:
    ///   - reliability: the client's totals, which already include `evidence`.
    ///   - rootCredit: the part of its credit that comes from the roots; `nil` if no vouched client is at work.
    ///   - rivalry: `nil` unless the crew is counted, and small.
    mutating func add(
        _ evidence: Evidence, to reliability: Reliability, settings: ServiceSettings, others: TrustStatuses,
        rootCredit: Int?, rivalry: Rivalry?
    ) -> Finding? {
        file(evidence.total, at: evidence.granted)
        disputes = max(0, disputes + evidence.disputes)
        credit += evidence.total.agreed
        let (excess, start) = excess(settings)
        // A vouched client settles old disputes in batches. Errors from before the excess began say nothing about it.
        if rootCredit == nil || evidence.granted >= periods[start].start { wrongKnown += evidence.withKnown.disagreed }
        // A vouched client errs too. While liars keep the excess up, such rare differences would add up to a proof.
        if rootCredit != nil, reliability.known.disagreed * Self.rareDifference < reliability.known.compared {
            wrongKnown = 0
        }
        accusers.removeAll(where: others.quarantined.contains)
        accusers.addAccusers(evidence.accusers)
        guard !isUnreliable else { return nil }
        if excess == 0 { (wrongKnown, accusers) = (0, []) }
        let partners = reliability.partners.filter { !others.quarantined.contains($0.client) }
        let allies = partners.count { $0.agreement.agreed > $0.agreement.disagreed && !accusers.contains($0.client) }
        guard excess >= (rootCredit == nil ? Self.suspicion : Self.rootSuspicion) else {
            let opponents = partners.count { $0.agreement.agreed < $0.agreement.disagreed }
            let isRooted: Bool = rootCredit != nil || reliability.known.agreed >= settings.trustAfter
            if !isRooted, rivalry?.camp == .contested {
                defer { isTrusted = false }
                return isTrusted ? .trustLost(since: lastConfirmed(before: periods.count - 1, settings)) : nil
            }
            let needed: Int =
                evidence.voices >= Limits.crowd ? Self.allies : min(Self.allies, (rivalry?.workers ?? 0) / 2)
            guard !isTrusted, isRooted || allies >= max(opponents, needed, 1),
                rootCredit ?? credit >= disputes + settings.trustAfter
            else { return nil }
            isTrusted = true
            return .trusted
        }
        let wasTrusted = isTrusted
        (isTrusted, credit) = (false, 0)
        let witnesses =
            rootCredit == nil
            ? min(Limits.accusers, witnesses(against: allies, among: evidence.voices, others)) : Limits.accusers
        let isWitnessed: Bool =
            if let rivalry, !accusers.isEmpty {
                rivalry.isOutnumbered || wrongKnown >= Limits.accusers
            } else {
                accusers.count + wrongKnown >= witnesses
            }
        isUnreliable = isWitnessed && excess >= (isMostlyWrong ? Self.earlyProof : Self.proof)
        let since = lastConfirmed(before: start, settings)
        return isUnreliable ? .unreliable(since: since) : wasTrusted ? .trustLost(since: since) : nil
    }

    /// How many clients must have outvoted this one. Two liars can outvote an honest client on many users at once, so
    /// the number of disagreements alone proves nothing.
    private func witnesses(against allies: Int, among voices: Int, _ others: TrustStatuses) -> Int {
        let areTrusted = accusers.allSatisfy(others.trusted(for: service).contains)
        return areTrusted && voices < Limits.crowd ? allies + 1 : max(allies + 2, voices / 2 + 1)
    }

    private var isMostlyWrong: Bool { periods.reduce(0) { $0 + $1.agreement.disagreed - $1.agreement.agreed } > 0 }

    private mutating func file(_ agreement: Agreement, at start: Timestamp) {
        guard agreement.compared > 0 else { return }
        let index = periods.lastIndex { $0.start <= start } ?? 0
        guard periods[index].start != start else { return periods[index].agreement += agreement }
        periods.insert(Period(start: start, agreement: agreement), at: index + 1)
        guard periods.count > Limits.periodsPerClient else { return }
        let oldest = periods.remove(at: 1)
        periods[0].agreement += oldest.agreement
    }

    /// The excess in millionths, and the period in which it begins.
    private func excess(_ settings: ServiceSettings) -> (amount: Int, start: Int) {
        var (amount, start) = (0, 0)
        for (index, period) in periods.enumerated() {
            if amount == 0 { start = index }
            let required = period.agreement.compared * settings.minimumAgreement
            amount = max(0, amount + required - period.agreement.agreed * ServiceSettings.wholeShare)
        }
        return (amount, start)
    }

    /// Lies can begin before the first one is seen. So a time counts as confirmed only if `trustAfter` results agreed
    /// between it and the period `end`.
    private func lastConfirmed(before end: Int, _ settings: ServiceSettings) -> Timestamp {
        var agreed = 0
        for period in periods[..<end].reversed() {
            agreed += period.agreement.agreed
            if agreed >= settings.trustAfter { return period.start }
        }
        return periods[0].start
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var track = try Self(service: coder.next(\.service))
        track.isTrusted = try coder.next(\.isTrusted)
        track.isUnreliable = try coder.next(\.isUnreliable)
        track.disputes = try coder.next(\.disputes)
        track.credit = try coder.next(\.credit)
        track.wrongKnown = try coder.next(\.wrongKnown)
        track.accusers = try coder.next(\.accusers)
        track.periods = try coder.next(\.periods)
        try coder.require(!track.periods.isEmpty, "track record")
        return track
    }
}
