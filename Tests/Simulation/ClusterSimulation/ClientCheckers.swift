import HashRing
import ShardMessages
import Values

// MARK: Statistics

/// Checks I4 by counting each client's leases and results at the shards that granted them. The counts at the client's
/// home may lag behind, but must never be higher.
struct StatisticsChecker {
    private struct Account {
        var grants = 0
        var endings = 0
        var results = 0
    }

    private var accounts: [ClientID: Account] = [:]

    /// - Parameter wasGranted: Whether a lease was granted before this entry.
    mutating func observe(_ entry: AppliedEntry, wasGranted: (LeaseID) -> Bool) {
        switch (entry.command, entry.outcome) {
        case (.grant(let order), .granted) where !wasGranted(order.lease):
            accounts[order.client, default: Account()].grants += 1
        case (.report(_, let client, _, _, _), .reported(let receipt)):
            accounts[client, default: Account()].results += receipt.accepted
        default: break
        }
        for case .leaseEnded(let client, _, _, _, _, _) in entry.emitted {
            accounts[client, default: Account()].endings += 1
        }
    }

    /// Describes the counts in `record` that are too high. With `isSettled`, every difference counts.
    func differences(_ record: ClientRecord, held: Int, isSettled: Bool) -> [String] {
        var found: [String] = []
        let known = accounts[record.id] ?? Account()
        let statistics = record.statistics
        let results = statistics.usersByVerdict.reduce(0) { $0 + $1.count }
        for (what, home, own) in [
            ("leases", statistics.bucketsAssigned, known.grants),
            ("ended leases", statistics.bucketsDone + statistics.bucketsReleased, known.endings),
            ("results", results, known.results),
        ] where home > own || isSettled && home != own {
            found.append("I4: client \(record.id) has \(own) \(what), but its home counts \(home)")
        }
        if statistics.bucketsHeld < 0 || isSettled && statistics.bucketsHeld != held {
            found.append("I4: client \(record.id) holds \(held) leases, but its home counts \(statistics.bucketsHeld)")
        }
        return found
    }
}

// MARK: Slots

/// Checks the rules of the lease exchange that I4 depends on, with a model of each slot's current ask and state.
struct SlotChecker {
    private struct SlotKey: Hashable {
        let home: ShardID
        let slot: SlotID
    }

    private struct Slot {
        /// The lease id of the latest ask.
        var lease: LeaseID
        var isAsking = true
        /// Whether a committed answer closed the slot. No lease may be granted for it afterwards.
        var isClosed = false
        var isCounted = false
        /// The number of unregistrations that the client had begun when the slot was opened.
        let unregistrations: Int
        /// Whether the home has learned that its lease has ended.
        var hasEnded: Bool = false

        var isInUse: Bool { !isClosed && !hasEnded }
    }

    private struct Request {
        /// The home's time when it opened the first slots.
        let time: Timestamp
        var slots: [SlotKey] = []
    }

    private struct RequestKey: Hashable {
        let client: ClientID
        let key: String
    }

    private static let keyLifetimeSeconds: Int = 24 * 3600

    private let findings: Findings
    private var slots: [SlotKey: Slot] = [:]
    private var requests: [RequestKey: Request] = [:]
    /// The number of unregistrations that each client has begun.
    private var unregistrations: [ClientID: Int] = [:]
    /// The slots of leases that were granted.
    private var granted: [LeaseID: SlotKey] = [:]

    init(_ findings: Findings) { self.findings = findings }

    /// - Parameter wasGranted: Whether a lease was granted before this entry.
    mutating func observe(_ entry: AppliedEntry, wasGranted: (LeaseID) -> Bool) {
        switch (entry.command, entry.outcome) {
        case (.reserve(let reservation), .reserved(let answer)): open(answer.slots, for: reservation, in: entry)
        case (.ask(let slot, let last, _), .asked(let ask)):
            if wasGranted(last) {
                findings.report("I4: \(last) was granted, but its slot now asks for \(ask.lease)")
            }
            slots[SlotKey(home: entry.shard, slot: slot)]?.lease = ask.lease
        case (.granted(let slot, let lease, _, _), _): count(slot, lease, at: entry.shard)
        case (.exhausted(let slot, let lease), _), (.slotCancelled(let slot, let lease), _):
            close(slot, lease, at: entry.shard)
        case (.inbox(_, let first, let events), .inbox(_, let through)):
            guard !events.isEmpty, through >= first + UInt64(events.count) - 1 else { return }
            for event in events { observe(event, at: entry.shard) }
        case (.inboxes(let batches), .inboxes(let watermarks)):
            for (batch, mark) in zip(batches, watermarks)
            where mark.through + 1 >= batch.first + UInt64(batch.events.count) {
                for event in batch.events { observe(event, at: entry.shard) }
            }
        case (.grant(let order), .granted) where !wasGranted(order.lease): checkGrant(order)
        case (.beginUnregister(let client, _, _), .ending): unregistrations[client, default: 0] += 1
        case (.cancel(let lease, let client), _) where !entry.emitted.isEmpty: checkCancel(lease, of: client)
        default: break
        }
    }

    private mutating func open(_ asks: [SlotAsk], for reservation: Reservation, in entry: AppliedEntry) {
        guard !asks.isEmpty else { return }
        let places = asks.map { SlotKey(home: entry.shard, slot: $0.slot) }
        for (place, ask) in zip(places, asks) {
            slots[place] = Slot(lease: ask.lease, unregistrations: unregistrations[reservation.client] ?? 0)
        }
        guard let key = reservation.key?.key else { return }
        let request = RequestKey(client: reservation.client, key: key)
        if !reservation.continues, let earlier = requests[request] {
            if mustBeReplayed(earlier, at: entry.time) {
                findings.report("I4: the key \(key) of client \(reservation.client) opened slots a second time")
            }
            requests[request] = nil
        }
        requests[request, default: Request(time: entry.time)].slots += places
    }

    /// An idempotency key may open slots again only if its earlier slots got no lease, or if it has expired. It does not
    /// expire while one of them is in use.
    private func mustBeReplayed(_ request: Request, at time: Timestamp) -> Bool {
        let earlier = request.slots.compactMap { slots[$0] }
        if earlier.contains(where: \.isInUse) { return true }
        let isRecent = time < request.time.adding(seconds: Self.keyLifetimeSeconds)
        return isRecent && earlier.contains(where: \.isCounted)
    }

    private mutating func count(_ slot: SlotID, _ lease: LeaseID, at home: ShardID) {
        let place = SlotKey(home: home, slot: slot)
        guard let known = slots[place], known.isAsking, known.lease == lease else { return }
        slots[place]?.isAsking = false
        slots[place]?.isCounted = true
    }

    private mutating func close(_ slot: SlotID, _ lease: LeaseID, at home: ShardID) {
        let place = SlotKey(home: home, slot: slot)
        guard slots[place]?.lease == lease else { return }
        slots[place]?.isAsking = false
        slots[place]?.isClosed = true
    }

    /// An event about a dead or ended lease proves the grant, even if the home had not recorded it.
    private mutating func observe(_ event: OutboxEvent, at home: ShardID) {
        switch event {
        case .leaseDead(_, let slot, let lease, _), .leaseEnded(_, let slot, let lease, _, _, _):
            let place = SlotKey(home: home, slot: slot)
            guard slots[place]?.lease == lease else { return }
            slots[place]?.isAsking = false
            slots[place]?.isCounted = true
            if case .leaseEnded = event { slots[place]?.hasEnded = true }
        case .resultsAccepted, .faults, .revert, .graph, .compared, .trustChanged, .datasetDropped, .datasetChanged,
            .account, .measured,
            .rootChanged, .review, .contactsFiled, .recovery:
            break
        }
    }

    /// I1: an earlier unregistration must not cancel a lease that the client got after it registered again.
    private func checkCancel(_ lease: LeaseID, of client: ClientID) {
        guard let place = granted[lease], let slot = slots[place], slot.unregistrations == unregistrations[client] ?? 0
        else { return }
        findings.report(
            "I1: \(lease) was taken from client \(client) by an unregistration that had begun before it was asked for")
    }

    private mutating func checkGrant(_ order: GrantOrder) {
        granted[order.lease] = SlotKey(home: order.home, slot: order.slot)
        guard let slot = slots[SlotKey(home: order.home, slot: order.slot)] else {
            return findings.report("I4: \(order.lease) was granted for a slot that its home never opened")
        }
        if slot.lease != order.lease {
            findings.report("I4: \(order.lease) was granted, but its slot belongs to \(slot.lease)")
        } else if slot.isClosed {
            findings.report("I4: \(order.lease) was granted after its slot had been closed")
        }
    }
}

// MARK: Credentials

/// Checks I11: no log contains a client's command with a secret that the client never registered.
struct CredentialChecker {
    private let findings: Findings
    /// A client can have had several secrets, because an operator can let it register again.
    private var secrets: [ClientID: Set<SecretHash>] = [:]

    init(_ findings: Findings) { self.findings = findings }

    mutating func observe(_ entry: AppliedEntry) {
        if case (.register(let client, let registration), .registered) = (entry.command, entry.outcome) {
            secrets[client, default: []].insert(registration.secret)
        }
        guard let (client, secret) = entry.command.sender, secrets[client]?.contains(secret) != true else { return }
        let name = String("\(entry.command)".prefix { $0 != "(" })
        findings.report("I11: shard \(entry.shard) has a \(name) in its log that is not client \(client)'s")
    }
}

extension Command {
    /// The credentials in a client's command. `nil` for registrations and for commands that no client sends.
    fileprivate var sender: (ClientID, SecretHash)? {
        if case .reserve(let reservation) = self { return (reservation.client, reservation.secret) }
        if case .beginUnregister(let client, by: .client(let secret), _) = self { return (client, secret) }
        if case .report(_, let client, let secret, _, _) = self { return (client, secret) }
        if case .renew(_, let client, let secret) = self { return (client, secret) }
        if case .giveBack(_, let client, let secret) = self { return (client, secret) }
        return nil
    }
}
