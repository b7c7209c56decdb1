import Coding
import HashRing
import ShardMessages
import ShardStore
import TrustRules
import Values

/// The evidence about the clients of a home shard. Every change of a client's ``TrustStatus`` is sent to all shards.
final class Reputations {
    /// What a client has to do with the roots of trust.
    private struct Roots: Equatable, PackedRecord {
        var status: RootStatus = RootStatus()
        var isWithdrawn: Bool = false
        /// For each track: the results that agreed with the roots since the client was last under suspicion.
        var credits: [Int] = []

        subscript(credit track: Int) -> Int {
            get { credits.dropFirst(track).first ?? 0 }
            set {
                guard newValue != self[credit: track] else { return }
                while credits.count <= track { credits.append(0) }
                credits[track] = newValue
            }
        }

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            var roots = try Self(
                status: coder.next(\.status), isWithdrawn: coder.next(\.isWithdrawn), credits: coder.next(\.credits))
            roots.status.role = try coder.trailing(\.status.storedRole)?.value ?? ClientRole()
            return roots
        }
    }

    private struct Reputation: PackedRecord {
        var reliability = Reliability()
        var tracks: [TrackRecord] = []
        var isQuarantined = false
        /// Leases from before this time no longer count for or against the client.
        var clearedAt = Timestamp(milliseconds: 0)
        var roots: Roots = Roots()

        var status: TrustStatus {
            let allies = isQuarantined ? reliability.partners.filter { $0.agreement.agreed > 0 } : []
            return TrustStatus(
                isQuarantined: isQuarantined, trustedFor: reliability.trustedFor, allies: allies.map(\.client))
        }

        var isFlawless: Bool {
            !reliability.trustedFor.isEmpty && reliability.agreement.disagreed == 0 && reliability.disputes == 0
        }

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                reliability: coder.next(\.reliability), tracks: coder.next(\.tracks),
                isQuarantined: coder.next(\.isQuarantined), clearedAt: coder.next(\.clearedAt),
                roots: coder.trailing { $0.roots == Roots() ? nil : $0.roots } ?? Roots())
        }
    }

    static let table = """
        CREATE TABLE reputations(
            client INTEGER PRIMARY KEY, compared INTEGER NOT NULL, agreed INTEGER NOT NULL, record BLOB NOT NULL
        ) STRICT;
        """

    private let context: ShardContext
    private let channels: Channels
    private let statuses: TrustStatuses
    private let sql: StatementCache

    init(_ context: ShardContext, channels: Channels, statuses: TrustStatuses) {
        self.statuses = statuses
        self.context = context
        self.channels = channels
        sql = context.sql
    }

    /// As the operator sees it. A dispute with a client that was quarantined since is no longer open.
    func reliability(of client: ClientID) throws -> Reliability? {
        guard var shown = try find(client)?.reliability else { return nil }
        let opponents: [ClientAgreement] = shown.partners.filter { !statuses.quarantined.contains($0.client) }
        if opponents.count < shown.partners.count {
            shown.disputes = min(shown.disputes, opponents.reduce(0) { $0 + $1.agreement.disagreed })
        }
        return shown
    }

    /// The totals of this shard's clients. O(clients).
    func totals() throws -> TrustTotals {
        func agreement(_ row: StoredRow) throws -> Agreement {
            let agreement: Agreement = try Agreement(compared: row[0], agreed: row[1])
            try row.require(0 <= agreement.agreed && agreement.agreed <= agreement.compared, at: 1)
            return agreement
        }
        var totals = TrustTotals()
        totals.agreement =
            try sql.first("SELECT sum(compared), sum(agreed) FROM reputations", read: agreement) ?? Agreement()
        totals.leastReliable = try sql.all(
            """
            SELECT compared, agreed, client FROM reputations WHERE compared > 0
            ORDER BY 1.0 * agreed / compared, client LIMIT ?
            """, TrustTotals.leastReliableClients
        ) { try ClientAgreement(client: $0[2], agreement: agreement($0)) }
        return totals
    }

    func add(_ evidence: Evidence, about client: ClientID, hasRoot: Bool) throws -> TrackRecord.Finding? {
        guard let settings = context.service(evidence.service)?.settings else { return nil }
        var finding: TrackRecord.Finding?
        try update(client) { reputation in
            reputation.reliability.agreement += evidence.total
            reputation.reliability.known += evidence.withKnown
            for partner in evidence.partners {
                reputation.reliability.partners.add(partner.agreement, with: partner.client)
            }
            guard evidence.granted >= reputation.clearedAt, reputation.roots.status.vouchedAt == nil else { return }
            let index = reputation.tracks.firstIndex { $0.service == evidence.service } ?? reputation.tracks.count
            if index == reputation.tracks.count { reputation.tracks.append(TrackRecord(service: evidence.service)) }
            // The accusers of a quarantined client are kept, in case they are found out.
            if context.version.includes(.roots), reputation.tracks[index].isUnreliable { return }
            if context.version.includes(.roots) {
                reputation.tracks[index].dismissAccusers(among: statuses.quarantined, settings: settings)
                reputation.roots[credit: index] += (hasRoot ? evidence.total : evidence.withKnown).agreed
            }
            let regime = Regime(
                rootCredit: hasRoot ? reputation.roots[credit: index] : nil,
                crew: context.version.includes(.roots) ? smallCrew(around: reputation) : nil)
            let background = TrackRecord.Background(
                settings: settings, known: reputation.reliability.known, partners: reputation.reliability.partners,
                trusted: statuses.trusted(for: evidence.service), quarantined: statuses.quarantined)
            finding = reputation.tracks[index].add(evidence, under: regime, background)
            if !reputation.tracks[index].hasCredit { reputation.roots[credit: index] = 0 }
        }
        return finding
    }

    private func rivalry(of reputation: Reputation) -> Rivalry {
        Rivalry(among: reputation.reliability.partners, quarantined: statuses.quarantined, majority: statuses.majority)
    }

    private func smallCrew(around reputation: Reputation) -> SmallCrew? {
        let services: [ServiceName] = reputation.tracks.map(\.service)
        return SmallCrew(
            size: statuses.crewSize(in: services), workers: statuses.workers(in: services),
            rivalry: rivalry(of: reputation))
    }

    private func camp(of reputation: Reputation) -> Camp {
        guard context.version.includes(.roots) else { return .none }
        return smallCrew(around: reputation)?.camp ?? Crowd().camp(of: rivalry(of: reputation))
    }

    /// Lets the shards count a client among the crew, unless enough others are counted.
    func noteWork(of client: ClientID, isAsking: Bool) throws {
        guard context.version.includes(.roots) else { return }
        let status: RootStatus = try find(client)?.roots.status ?? RootStatus()
        // A node's volunteer is counted by its role.
        guard status.role.node == nil || status.vouchedAt == nil else { return }
        let isFresh: Bool = status.seenAt.map { $0.adding(seconds: Limits.presenceSeconds / 4) > context.now } ?? false
        guard !isFresh || isAsking && !status.hasAskedForWork else { return }
        // Those who have only registered must not keep the workers from being counted.
        let counted: Int =
            isAsking && context.version.includes(.endingWaits)
            ? statuses.workers(in: [], within: Limits.presenceSeconds / 2)
            : statuses.crewSize(in: [], within: Limits.presenceSeconds / 2)
        guard counted < TrustLimits.countedCrew else { return }
        try update(client) { ($0.roots.status.seenAt, $0.roots.status.hasAskedForWork) = (context.now, isAsking) }
    }

    // MARK: Vouching

    func isVouched(_ client: ClientID) throws -> Bool { try find(client)?.roots.status.vouchedAt != nil }

    /// Whether the shards know the client as vouched for, and not as quarantined. It reads no table.
    func isRoot(_ client: ClientID) -> Bool { statuses.isVouched(client) }

    /// The same for a node's own volunteer.
    func isVolunteerOfNode(_ client: ClientID) -> Bool { statuses.role(of: client).node != nil && isRoot(client) }

    /// Returns whether the client's being vouched for has changed.
    func vouch(_ vouching: Vouching, for client: ClientID) throws -> Bool {
        let roots: Roots = try find(client)?.roots ?? Roots()
        let isVouched: Bool = vouching != .withdrawn
        let isOwn: Bool = vouching == .own || isVouched && roots.status.role.isOperatorsOwn
        if isOwn != roots.status.role.isOperatorsOwn {
            try update(client) { $0.roots.status.role.isOperatorsOwn = isOwn }
        }
        guard isVouched != (roots.status.vouchedAt != nil), vouching != .invited || !roots.isWithdrawn else {
            return false
        }
        try update(client) {
            ($0.roots.isWithdrawn, $0.roots.status.wasVouched, $0.roots.status.hasLeft) = (!isVouched, true, false)
            ($0.roots.status.vouchedAt, $0.roots.status.visits) = (isVouched ? context.now : nil, [])
        }
        return true
    }

    func attend(_ volunteer: NodeVolunteer) throws {
        try update(volunteer.client) {
            $0.roots.status.role.node = volunteer.node
            $0.roots.status.role.services = volunteer.services
            $0.roots.status.seenAt = nil
        }
        if !volunteer.services.isEmpty { _ = try vouch(.invited, for: volunteer.client) }
    }

    /// Lets the shards know that a vouched client is still at work.
    func noteVisit(of client: ClientID, to service: ServiceName) throws {
        guard statuses.isVouched(client), let status = try find(client)?.roots.status,
            status.hasLeft
                || !status.visits.contains(where: {
                    $0.service == service && $0.at.adding(seconds: Limits.presenceSeconds / 4) > context.now
                })
        else { return }
        try update(client) {
            $0.roots.status.hasLeft = false
            $0.roots.status.visits.removeAll { $0.service == service }
            $0.roots.status.visits.append(RootStatus.Visit(service: service, at: context.now))
        }
    }

    /// Nobody waits for a vouched client that has unregistered.
    func noteLeaving(of client: ClientID) throws {
        if try isVouched(client) {
            try update(client) { ($0.roots.status.hasLeft, $0.roots.status.visits) = (true, []) }
        }
    }

    // MARK: Revising

    /// Ends the trust that a client of this shard would not have without the quarantined ones. Returns when its record
    /// begins; `nil` if it keeps its trust.
    func withdrawBorrowedTrust(of client: ClientID) throws -> Timestamp? {
        guard let reputation = try find(client), !reputation.isQuarantined else { return nil }
        let fallen: Agreement = statuses.withFallenRoots(among: reputation.reliability.partners)
        // The comparisons with vouched clients are among those with known answers.
        let support = Support(
            known: max(0, reputation.reliability.known.agreed - fallen.agreed),
            partners: reputation.reliability.partners.filter { !statuses.isVouched($0.client) },
            quarantined: statuses.quarantined)
        let tracks: [Int] = reputation.tracks.indices.filter {
            let track: TrackRecord = reputation.tracks[$0]
            return track.isTrusted && support.isTrustBorrowed(trustAfter: context.settings(track.service).trustAfter)
        }
        guard !tracks.isEmpty else { return nil }
        try update(client) { changed in
            for index in tracks {
                changed.tracks[index].withdrawTrust(keeping: support.own)
                changed.roots[credit: index] = min(support.own, changed.roots[credit: index])
            }
        }
        return reputation.clearedAt
    }

    /// This shard's unreliable clients whose accusers are mostly quarantined, or have turned out to be a camp without a
    /// majority. O(quarantined clients).
    func victims() throws -> [(client: ClientID, service: ServiceName)] {
        try statuses.quarantined.sorted().compactMap { client in
            guard let reputation = try find(client) else { return nil }
            let hasOnlyRivals: Bool = smallCrew(around: reputation)?.isOutnumbered == false
            let doubted: Set<ClientID> = statuses.quarantined.union(hasOnlyRivals ? statuses.contested : [])
            let excused: Int = statuses.withFallenRoots(among: reputation.reliability.partners).disagreed
            return reputation.tracks.first { $0.isAccused(mostlyBy: doubted, excused: excused) }.map {
                (client, $0.service)
            }
        }
    }

    /// When the record of a contested client begins; `nil` for any other.
    func startOfContest(of client: ClientID) throws -> Timestamp? {
        context.version.includes(.roots)
            ? try find(client).flatMap { $0.roots.status.camp == .contested ? $0.clearedAt : nil } : nil
    }

    /// Looks at this shard's contested clients again, after one of their opponents may have been quarantined.
    func reviewContested() throws {
        for client in statuses.contested.sorted() where try find(client) != nil { try update(client) { _ in } }
    }

    /// For an unreliable client of this shard that was confirmed mostly by quarantined ones: when its record begins.
    /// None of its work since then counts as confirmed.
    func startOfCollusion(of client: ClientID) throws -> Timestamp? {
        guard let reputation = try find(client), reputation.tracks.contains(where: \.isUnreliable) else { return nil }
        let support = Support(
            known: reputation.reliability.known.agreed, partners: reputation.reliability.partners,
            quarantined: statuses.quarantined)
        return support.isCollusion ? reputation.clearedAt : nil
    }

    func setInvite(_ invite: InviteID, of client: ClientID) throws {
        if context.version.includes(.relationsAndTrust) { try update(client) { $0.reliability.invite = invite } }
    }

    /// Stops the client's results from counting, where sampling or known answers are in use.
    func quarantine(_ client: ClientID) throws {
        let isSampled = context.configuration.services.contains { $0.settings.trust == .sampled }
        guard try isSampled || find(client)?.tracks.isEmpty == false else { return }
        try update(client) { $0.isQuarantined = true }
    }

    /// Ends a quarantine. The client is then treated as new.
    func reinstate(_ client: ClientID) throws {
        if try find(client)?.isQuarantined == true { try clear(client, keepingVouch: true) }
    }

    /// Treats the client as new. Its totals stay.
    func clear(_ client: ClientID, keepingVouch: Bool) throws {
        guard var roots = try find(client)?.roots else { return }
        if keepingVouch { roots.credits = [] } else { roots = Roots() }
        try update(client) { $0 = Reputation(reliability: $0.reliability, clearedAt: context.now, roots: roots) }
    }

    func clients() throws -> [ClientID] { try sql.all("SELECT client FROM reputations ORDER BY 1") { try $0[0] } }

    /// Up to `limit` clients that have partners, in the order of the clients' table. O(clients).
    func comparedClients(after id: UInt64?, limit: Int) throws -> [ClientID] {
        var found: [ClientID] = []
        let full: [ClientID]? = try sql.scan(
            "SELECT client, record FROM reputations WHERE client > ? ORDER BY client", ClientsTable.storedID(id)
        ) { row in
            let reputation: Reputation = try row.record(1)
            if !reputation.reliability.partners.isEmpty { found.append(try row[0]) }
            return found.count < limit ? nil : found
        }
        return full ?? found
    }

    /// Replaces a shard's copy of the client's status, which may differ after a restore or a recovery.
    func repeatStatus(of client: ClientID, to shard: ShardID) throws {
        let reputation: Reputation = try find(client) ?? Reputation()
        if context.version.includes(.roots) {
            channels.emit(.rootChanged(client: client, reputation.roots.status), to: shard)
        }
        channels.emit(.trustChanged(client: client, reputation.status), to: shard)
    }

    private func find(_ client: ClientID) throws -> Reputation? {
        try sql.first("SELECT record FROM reputations WHERE client = ?", client) { try $0.record(0) as Reputation }
    }

    private func update(_ client: ClientID, _ change: (inout Reputation) -> Void) throws {
        var reputation = try find(client) ?? Reputation()
        let (before, rootBefore): (TrustStatus, RootStatus) = (reputation.status, reputation.roots.status)
        change(&reputation)
        let trusted = reputation.isQuarantined ? [] : reputation.tracks.filter(\.isTrusted)
        reputation.reliability.trustedFor = trusted.map(\.service)
        reputation.roots.status.earnedFor = reputation.tracks.enumerated().filter { index, track in
            track.isTrusted && !reputation.isQuarantined
                && reputation.roots[credit: index] >= max(1, context.settings(track.service).trustAfter)
        }.map(\.element.service)
        let isRooted: Bool =
            reputation.roots.status.vouchedAt != nil
            || reputation.tracks.indices.contains {
                reputation.roots[credit: $0] >= max(1, context.settings(reputation.tracks[$0].service).trustAfter)
            }
        let camp: Camp = camp(of: reputation)
        reputation.roots.status.camp = isRooted && camp == .contested ? .none : camp
        reputation.reliability.disputes = reputation.tracks.reduce(0) { $0 + $1.disputes }
        try sql.run(
            "INSERT OR REPLACE INTO reputations VALUES(?, ?, ?, ?)", client, reputation.reliability.agreement.compared,
            reputation.reliability.agreement.agreed, reputation.encoded())
        for shard in context.shards where reputation.roots.status != rootBefore {
            channels.emit(.rootChanged(client: client, reputation.roots.status), to: shard)
        }
        guard reputation.isQuarantined != before.isQuarantined || reputation.reliability.trustedFor != before.trustedFor
        else { return }
        var status: TrustStatus = reputation.status
        status.isFlawless = context.version.includes(.safeDefaults) && reputation.isFlawless
        for shard in context.shards { channels.emit(.trustChanged(client: client, status), to: shard) }
    }
}
