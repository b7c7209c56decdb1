import HashRing
import ShardMessages
import Values

// Admission control. A leader does not log a client's command that the shard would refuse, because anybody could
// otherwise fill every replica's disk. Apply repeats the check, because the shard may change in between.

/// A leader's credential cache: clients at their home shard, and lease holders at the lease's shard. Their commands are
/// proposed without an admission query.
///
/// The cache is updated from each applied batch. An honest client needs one query per leadership, or none if it
/// registered or got its lease under this leader.
///
/// The cache also keeps useless commands out of the log. After a lease request that opened no slot, the client's next
/// request is checked. A holder may report one row per leased user. Further reports are previewed, and only rows that
/// change something are logged. Those are limited too, because concurrent copies of a report would all pass the
/// preview.
struct KnownCallers: Sendable {
    private struct Holder: Sendable {
        var client: ClientID
        var secret: SecretHash
        /// The number of leased users.
        var users: Int
        /// The number of report rows logged for the lease, without those that added a part to a list.
        var rows = 0
    }

    private struct Client: Sendable {
        var secret: SecretHash
        /// The service in which its last request got a lease at once, so that its next one needs no preview.
        var grantedIn: ServiceName?
    }

    private var clients: [ClientID: Client] = [:]
    private var holders: [LeaseID: Holder] = [:]

    mutating func apply(_ change: CredentialChange) {
        switch change {
        case .registered(let client, let secret): note(client, secret)
        case .ended(let client), .openedNothing(let client): clients[client] = nil
        case .granted(let lease, let client, let secret, let users):
            note(lease, Holder(client: client, secret: secret, users: users))
        case .partStored(let lease): holders[lease]?.rows -= 1
        case .leaseEnded(let lease): holders[lease] = nil
        }
    }

    /// Caches the credentials of a reservation that passed its check.
    mutating func noteAdmitted(_ reservation: Reservation) { note(reservation.client, reservation.secret) }

    mutating func noteGranted(_ reservation: Reservation) {
        guard covers(.mayLease(reservation)) else { return }
        clients[reservation.client]?.grantedIn = reservation.service
    }

    /// Whether the client's last request was granted, in the same service. Only one request learns that.
    mutating func takeGrant(before reservation: Reservation) -> Bool {
        guard covers(.mayLease(reservation)) else { return false }
        return clients[reservation.client]?.grantedIn.take() == reservation.service
    }

    /// Counts the rows of a previewed report. Returns whether they may be logged.
    mutating func admits(_ preview: ReportPreview, of report: Command) -> Bool {
        guard preview.changesAnything, case .report(let lease, let client, let secret, _, _) = report else {
            return true
        }
        // An unknown lease was granted under an earlier leader or was evicted.
        var holder =
            holders[lease]
            ?? Holder(client: client, secret: secret, users: preview.rows.count + preview.receipt.remaining)
        holder.rows += preview.rows.count
        guard holder.rows <= holder.users * Limits.rowsPerLeasedUser else { return false }
        note(lease, holder)
        return true
    }

    /// Counts the rows of a report that is logged without a preview.
    mutating func noteWritten(_ command: Command) {
        if case .report(let lease, _, _, let rows, _) = command { holders[lease]?.rows += rows.count }
    }

    /// Whether the admission query can be skipped.
    func covers(_ check: Query) -> Bool {
        if case .mayLease(let reservation) = check {
            return clients[reservation.client]?.secret.matches(reservation.secret) ?? false
        }
        if case .lease(let lease, let client, let secret) = check {
            return holder(of: lease, client, secret) != nil
        }
        if case .mayReport(let lease, let client, let secret, let rows, let release) = check,
            let holder = holder(of: lease, client, secret)
        {
            return holder.rows + rows.count <= holder.users && (release || !rows.isEmpty)
        }
        return false
    }

    private func holder(of lease: LeaseID, _ client: ClientID, _ secret: SecretHash) -> Holder? {
        holders[lease].flatMap { $0.client == client && $0.secret.matches(secret) ? $0 : nil }
    }

    /// A full cache is cleared. That costs one query per caller.
    private mutating func note(_ client: ClientID, _ secret: SecretHash) {
        if clients.count >= Limits.knownCallers { clients = [:] }
        clients[client] = Client(secret: secret)
    }

    private mutating func note(_ lease: LeaseID, _ holder: Holder) {
        if holders.count >= Limits.knownCallers { holders = [:] }
        holders[lease] = holder
    }
}
