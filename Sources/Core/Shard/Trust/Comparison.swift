import HashRing
import ShardMessages
import TrustRules
import Values

/// Compares the rows of one report with other clients' results and with known answers. It says how many clients must
/// agree with each row, and collects the evidence. Nothing is written before ``save(leases:channels:)``.
final class Comparison {
    private let context: ShardContext
    private let trust: TrustStore
    private let lease: Lease
    private let service: Service
    private let crew: Crew
    private let isTrusted: Bool
    /// A vouched client's `unknown` is not final. But nobody may be there to check it, so it is never drawn.
    private let isSpared: Bool
    private let isQuarantined: Bool
    private let hasKnown: Bool
    /// The positions of the lease that are repeated if its client is trusted; `nil` without ``Pacing``, where each row has its own draw.
    private let spotChecks: Set<Int>?
    private var contradicted: Set<LeaseID> = []
    /// The clients whose results this report repeats.
    private var repeated: Set<ClientID> = []
    private var evidence: [LeaseID: Evidence] = [:]
    /// Known answers that the client met as ordinary users of the list.
    private var shown: [(uid: Int64, task: TaskKey)] = []

    let isSampled: Bool

    private var isPaced: Bool { spotChecks != nil }

    /// `nil` if there is nothing to compare, and the client's results count as usual.
    init?(_ lease: Lease, for name: ServiceName, spotChecks: Set<Int>?, context: ShardContext, trust: TrustStore) {
        guard let service = context.service(name), trust.measuresClients(service) else { return nil }
        self.context = context
        self.trust = trust
        self.lease = lease
        self.service = service
        isSampled = service.settings.trust == .sampled
        crew = trust.statuses.crew(of: service.name)
        isTrusted = crew.trusted.contains(lease.client)
        isSpared = crew.vouched.contains(lease.client) && context.version.includes(.safeDefaults)
        isQuarantined = trust.statuses.quarantined.contains(lease.client)
        hasKnown = trust.known.count(in: service.name) > 0
        self.spotChecks = spotChecks
    }

    /// Stores in `row` what it needs to make a verdict, so that later changes of trust do not change the history.
    ///
    /// The client learns nothing of the draw while it can change its answer.
    func setTerms(of row: inout ObservationRow, after others: [Observation], root: RootProspect) {
        row.ignored = isQuarantined ? [lease.client] : others.compactMap { counts($0) ? nil : $0.client }
        guard isSampled, !row.isFinal else { return }
        let position: Int = row.position
        var isDrawn: Bool {
            guard !isSpared else { return false }
            return spotChecks?.contains(position)
                ?? (context.draw(position, below: ServiceSettings.wholeShare) < service.settings.spotCheckShare)
        }
        row.needsSecond = !isTrusted || others.contains { counts($0) && !$0.row.isConditional } || isDrawn
        row.awaitsTrust = isPaced && !isTrusted && others.isEmpty
        // Newcomers do not confirm each other. A trusted client's confirmation is drawn for a spot check like its other results.
        guard crew.hasRoot, root != .none, !isQuarantined,
            !isTrusted || !others.contains(where: { crew.trusted.contains($0.client) }) && isDrawn
        else { return }
        row.ignored = others.map(\.client).filter { !crew.trusted.contains($0) }
    }

    /// Records how an observation compares with the earlier ones. An opting out that one of the two could not see is
    /// no evidence.
    func compare(_ own: Observation, with others: [Observation], decides: Bool) {
        for vote in others { repeated.insert(vote.client) }
        let earlier = others.filter { isEvidence($0.row) && !$0.yields(to: own) && !own.yields(to: $0) }
        guard !earlier.isEmpty, isEvidence(own.row) else { return }
        let all = earlier + [own]
        for vote in earlier {
            let agreement = Agreement(compared: 1, agreed: vote.row.agrees(with: own.row) ? 1 : 0)
            note(own.lease) { $0.partners.add(agreement, with: vote.client) }
            note(vote.lease) { $0.partners.add(agreement, with: own.client) }
        }
        if earlier.isDisputed { for vote in earlier { note(vote.lease) { $0.disputes -= 1 } } }
        if all.isDisputed, !decides { for vote in all { note(vote.lease) { $0.disputes += 1 } } }
        guard decides else { return }
        noteIfContradicted(earlier[0], by: own)
        guard !own.row.isFinal else {
            for vote in earlier where vote.row.isConclusive && own.row.isConclusive {
                note(vote.lease) { $0.withKnown.count(agrees: vote.row.agrees(with: own.row)) }
            }
            return
        }
        let winners = all.filter { counts($0) && $0.row.agrees(with: own.row) }.map(\.client)
        // `unknown` contradicts no answer. A client that reports it too often is not lying, so it gets no accusers.
        for vote in all where winners.count > 1 && (own.row.isConclusive || !vote.row.isConclusive) {
            guard !crew.hasRoot || winners.contains(where: { $0 != vote.client && crew.trusted.contains($0) }) else {
                continue
            }
            let agrees = vote.row.agrees(with: own.row)
            note(vote.lease) {
                $0.withVerdicts.count(agrees: agrees)
                if !agrees, vote.row.isConclusive { $0.accusers.addAccusers(winners) }
            }
        }
    }

    /// Only for an account's first result. Otherwise the errors of those who repeat a lease would have their own repeated.
    private func noteIfContradicted(_ vote: Observation, by verdict: Observation) {
        guard isPaced, vote.row.isConclusive, verdict.row.isConclusive, vote.differs(from: verdict),
            crew.trusted.contains(vote.client),
            !crew.vouched.contains(vote.client)
        else { return }
        contradicted.insert(vote.lease)
    }

    /// Compares a row with its user's known answer, if there is one. Each answer measures a client once.
    func compareWithKnown(_ row: ObservationRow, of entry: BucketUsers.Entry) throws {
        guard hasKnown, let name = entry.user?.screenName, let known = try trust.known.find(name, in: service.name)
        else { return }
        if entry.uid != known.uid {
            guard try !trust.known.wasShown(known.uid, to: lease.client) else { return }
            shown.append((known.uid, lease.first.advanced(by: row.position)))
        }
        if row.isConclusive { note(lease.id) { $0.withKnown.count(agrees: row.verdict == known.answer.verdict) } }
    }

    /// Sends the evidence to the clients' home shards.
    func save(leases: LeasesTable, channels: Channels) throws {
        for (uid, task) in shown { try trust.known.show(uid, to: lease.client, as: task) }
        for client in repeated.sorted() { try trust.confirmations.sampleReturned(of: client) }
        guard !evidence.isEmpty else { return }
        try trust.setContradicted(trust.contradicted + contradicted.subtracting(trust.contradicted).sorted())
        let independent = try trust.independentClients(in: service)
        for id in evidence.keys.sorted() {
            guard var found = evidence[id], let compared = try leases.find(id) else { continue }
            (found.granted, found.independentClients) = (compared.granted, independent)
            found.isRoutine = found.total.disagreed == 0 && crew.trusted.contains(compared.client)
            let event: OutboxEvent =
                crew.hasRoot ? .measured(client: compared.client, found) : .compared(client: compared.client, found)
            channels.emit(event, to: compared.home)
        }
    }

    /// A conditional result depends on who has asked, and a short list on what the platform has shown to that client.
    private func isEvidence(_ row: ObservationRow) -> Bool {
        !row.isConditional && !(row.isShortList && context.version.includes(.endingWaits))
    }

    private func counts(_ vote: Observation) -> Bool { !trust.statuses.quarantined.contains(vote.client) }

    private func note(_ id: LeaseID, _ change: (inout Evidence) -> Void) {
        change(&evidence[id, default: Evidence(service: service.name)])
    }
}

extension [Observation] {
    /// Whether some of them disagree.
    var isDisputed: Bool { dropFirst().contains { $0.differs(from: self[0]) } }
}
