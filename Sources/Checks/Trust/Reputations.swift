import Coding
import HashRing
import ShardStore

/// The evidence about the clients of a home shard. Every change of a client's ``TrustStatus`` is sent to all shards.
final class Reputations {
    private struct Reputation: PackedRecord {
        var reliability = Reliability()
        var tracks: [TrackRecord] = []
        var isQuarantined = false
        /// Leases from before this time no longer count for or against the client.
        var clearedAt = Timestamp(milliseconds: 0)

        var status: TrustStatus {
            let allies = isQuarantined ? reliability.partners.filter { $0.agreement.agreed > 0 } : []
            return TrustStatus(
                isQuarantined: isQuarantined, trustedFor: reliability.trustedFor, allies: allies.map(\.client))
        }

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                reliability: coder.next(\.reliability), tracks: coder.next(\.tracks),
                isQuarantined: coder.next(\.isQuarantined), clearedAt: coder.next(\.clearedAt))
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

    func reliability(of client: ClientID) throws -> Reliability? { try find(client)?.reliability }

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

    func add(_ evidence: Evidence, about client: ClientID) throws -> TrackRecord.Finding? {
        guard let settings = context.service(evidence.service)?.settings else { return nil }
        var finding: TrackRecord.Finding?
        try update(client) { reputation in
            reputation.reliability.agreement += evidence.total
            reputation.reliability.known += evidence.withKnown
            for partner in evidence.partners {
                reputation.reliability.partners.add(partner.agreement, with: partner.client)
            }
            guard evidence.granted >= reputation.clearedAt else { return }
            let index = reputation.tracks.firstIndex { $0.service == evidence.service } ?? reputation.tracks.count
            if index == reputation.tracks.count { reputation.tracks.append(TrackRecord(service: evidence.service)) }
            finding = reputation.tracks[index].add(
                evidence, to: reputation.reliability, settings: settings, others: statuses)
        }
        return finding
    }

    /// For an unreliable client of this shard that was confirmed mostly by quarantined ones: when its record begins.
    /// None of its work since then counts as confirmed.
    func startOfCollusion(of client: ClientID) throws -> Timestamp? {
        guard let reputation = try find(client), reputation.tracks.contains(where: \.isUnreliable) else { return nil }
        let support = reputation.reliability.partners.reduce(reputation.reliability.known.agreed) {
            $0 + (statuses.quarantined.contains($1.client) ? -$1.agreement.agreed : $1.agreement.agreed)
        }
        return support < 0 ? reputation.clearedAt : nil
    }

    func setInvite(_ invite: InviteID, of client: ClientID) throws {
        if context.hasVersion3 { try update(client) { $0.reliability.invite = invite } }
    }

    /// Stops the client's results from counting, where sampling or known answers are in use.
    func quarantine(_ client: ClientID) throws {
        let isSampled = context.configuration.services.contains { $0.settings.trust == .sampled }
        guard try isSampled || find(client)?.tracks.isEmpty == false else { return }
        try update(client) { $0.isQuarantined = true }
    }

    /// Ends a quarantine. The client is then treated as new.
    func reinstate(_ client: ClientID) throws {
        if try find(client)?.isQuarantined == true { try clear(client) }
    }

    /// Treats the client as new. Its totals stay.
    func clear(_ client: ClientID) throws {
        guard try find(client) != nil else { return }
        try update(client) { $0 = Reputation(reliability: $0.reliability, clearedAt: context.now) }
    }

    private func find(_ client: ClientID) throws -> Reputation? {
        try sql.first("SELECT record FROM reputations WHERE client = ?", client) { try $0.record(0) as Reputation }
    }

    private func update(_ client: ClientID, _ change: (inout Reputation) -> Void) throws {
        var reputation = try find(client) ?? Reputation()
        let before = reputation.status
        change(&reputation)
        let trusted = reputation.isQuarantined ? [] : reputation.tracks.filter(\.isTrusted)
        reputation.reliability.trustedFor = trusted.map(\.service)
        reputation.reliability.disputes = reputation.tracks.reduce(0) { $0 + $1.disputes }
        try sql.run(
            "INSERT OR REPLACE INTO reputations VALUES(?, ?, ?, ?)", client, reputation.reliability.agreement.compared,
            reputation.reliability.agreement.agreed, reputation.encoded())
        guard reputation.isQuarantined != before.isQuarantined || reputation.reliability.trustedFor != before.trustedFor
        else { return }
        for shard in context.shards { channels.emit(.trustChanged(client: client, reputation.status), to: shard) }
    }
}
