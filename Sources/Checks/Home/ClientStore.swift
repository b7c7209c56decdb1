import HashRing
import ShardStore

/// The clients whose home is this shard: identity, slots and behaviour. Its rows alone are enough to check I4.
final class ClientStore {
    let context: ShardContext
    let channels: Channels
    let clients: ClientsTable
    let slots: SlotsTable
    let keys: KeysTable
    let activity: ActivityTable
    let reverts: RevertOrders
    let sources: SourcesTable
    let reputations: Reputations
    /// Whether a service uses sampling or known answers.
    let isMeasuring: (Service) -> Bool
    var lanes: LaneTurn
    private var saved = State()

    /// Counters that are stored in the `state` table.
    private struct State: Hashable {
        var lastSlot: UInt64 = 0
        var lastActivity: Int64 = 0
        var laneTurn = 0
    }

    static let tables =
        ClientsTable.tables + SlotsTable.tables + KeysTable.tables + ActivityTable.tables + SourcesTable.tables

    init(_ context: ShardContext, channels: Channels, trust: TrustStatuses, isMeasuring: @escaping (Service) -> Bool)
        throws
    {
        self.isMeasuring = isMeasuring
        self.context = context
        self.channels = channels
        clients = try ClientsTable(context.connection)
        slots = try SlotsTable(context.connection)
        keys = try KeysTable(context.connection)
        activity = try ActivityTable(context)
        reverts = try RevertOrders(context, channels: channels, activity: activity)
        sources = try SourcesTable(context.connection)
        reputations = try Reputations(context, channels: channels, statuses: trust)
        lanes = LaneTurn()
        if let bytes = try context.load("home") {
            var reader = PackedReader(bytes)
            saved = State(
                lastSlot: reader.varint(), lastActivity: Int64(bitPattern: reader.varint()), laneTurn: reader.count())
        }
        slots.start(after: saved.lastSlot)
        activity.start(after: saved.lastActivity)
        lanes = LaneTurn(turn: saved.laneTurn)
    }

    /// Applies a command; `nil` if it is not for the client store.
    func apply(_ command: Command) throws -> Outcome? {
        switch command {
        case .register(let id, let registration): try register(id, registration)
        case .reserve(let reservation): try reserve(reservation)
        case .ask(let slot, let lease, let shard): try ask(slot, after: lease, shard: shard)
        case .granted(let slot, let lease, let users, _): try granted(slot, lease: lease, users: users)
        case .exhausted(let slot, let lease): try exhausted(slot, lease: lease)
        case .fault(let id, let fault, let count, let lease): try countFault(id, fault, count: count, lease: lease)
        case .touch(let ids): try touch(ids)
        case .beginUnregister(let id, let cause, let generation):
            try beginUnregister(id, by: cause, generation: generation)
        case .slotCancelled(let slot, let lease): try slotCancelled(slot, lease: lease)
        case .finishUnregister(let id, let generation): try finishUnregister(id, generation: generation)
        case .revert(let work):
            try clients.find(work.client).map { try reverts.start(work, of: $0) } ?? .refused(.unknownClient)
        case .undoRevert(let id): try reverts.undo(id)
        case .quarantine(let id, let reason): try quarantine(id, reason: reason)
        case .reinstate(let id): try reinstate(id)
        case .keepSources(let records): try keep(records)
        case .configure, .digest, .jobStep, .purge, .inbox, .outboxDelivered, .addUsers, .addKnown, .mark,
            .markUnmarked, .recheck, .recheckOlder, .deleteUser, .graph, .grant, .fence, .cancel, .report, .renew,
            .giveBack, .lapse, .release:
            nil
        }
    }

    /// Changes a client that exists; nothing happens for one that never registered.
    func update(_ id: ClientID, _ change: (inout HomeClient) throws -> Void) throws {
        guard var client = try clients.find(id) else { return }
        try change(&client)
        try clients.save(client)
    }

    /// When ``purge()`` next has work to do.
    func nextPurge() throws -> Timestamp? {
        let oldest = [try keys.oldestKey(), try slots.oldestEnd()].compactMap(\.self).min()
        return [oldest?.adding(seconds: Limits.memorySeconds), try sources.nextEnd()].compactMap(\.self).min()
    }

    private func keep(_ records: [SourceRecord]) throws -> Outcome {
        for record in records { try sources.save(record) }
        return .done
    }

    /// Deletes keys and closed slots older than 24 hours, and network usage older than an hour.
    func purge() throws {
        try sources.purge(at: context.now, limit: Limits.purgeRows)
        let before = context.now.adding(seconds: -Limits.memorySeconds)
        try keys.purge(before: before, limit: Limits.purgeRows) { try slots.find($0)?.isOpen == true }
        try slots.purge(before: before, limit: Limits.purgeRows)
    }

    /// Writes pending in-memory changes to the tables.
    func flush() throws {
        try clients.flush()
        try slots.flush()
        let now = State(lastSlot: slots.lastID, lastActivity: activity.lastNumber, laneTurn: lanes.turn)
        guard now != saved else { return }
        var writer = PackedWriter()
        writer.varint(context.faults.contains(.omitLastSlot) ? 0 : now.lastSlot)
        writer.varint(UInt64(bitPattern: now.lastActivity))
        writer.count(now.laneTurn)
        try context.store("home", writer.bytes)
        saved = now
    }
}

extension ClientStore {
    /// Answers a query; `nil` if it is not for the client store.
    func query(_ query: Query) throws -> QueryResult? {
        switch query {
        case .authenticate(let id, let secret):
            guard let client = try clients.find(id), client.isRegistered, client.secret.matches(secret) else {
                return .refused(.unauthenticated)
            }
            return .authenticated
        case .mayLease(let reservation): return try mayLease(reservation)
        case .mayRegister(let id, let registration):
            return try objection(to: registration, of: id).map { .refused($0) } ?? .authenticated
        case .mayUnregister(let id, let cause):
            if let refusal = try objection(toEnding: id, by: cause) { return .refused(refusal) }
            return try clients.find(id).map { .registration(generation: $0.generation) } ?? .refused(.unknownClient)
        case .client(let id):
            guard let client = try clients.find(id) else { return .refused(.unknownClient) }
            return .client(try record(of: client))
        case .clients(let page): return .clients(try list(page))
        case .activity(let id, let from, let to, let page):
            guard try clients.find(id) != nil else { return .refused(.unknownClient) }
            return .activity(try activity.list(id, from: from, to: to, page: page))
        case .slots(let id): return .slots(slots.open(of: id).map(\.ask))
        case .openWork, .lease, .mayRenew, .mayReport, .leaseAsGranted, .leases, .users, .user, .events, .counts,
            .export, .relations, .outbox, .statistics, .digest, .audit:
            return nil
        }
    }

    private func mayLease(_ reservation: Reservation) throws -> QueryResult {
        switch try admission(reservation) {
        case .refused(let refusal): return .refused(refusal)
        case .replay(let answer), .nothing(let answer): return .mayLease(answer)
        case .open(_, let service, var answer, let slots, let room):
            answer.users = min(room, slots * service.settings.bucketSize)
            return .mayLease(answer)
        }
    }

    func record(of client: HomeClient) throws -> ClientRecord {
        var record = client.record(at: context.now)
        record.reliability = try reputations.reliability(of: client.id)
        record.isAgreementSecret = context.configuration.services.contains(where: isMeasuring)
        return record
    }

    private func list(_ page: Page) throws -> Listing<ClientRecord> {
        var after: UInt64?
        if let position = page.after {
            var reader = PackedReader(position)
            after = reader.varint()
        }
        let found = try clients.list(after: after, limit: page.limit)
        guard found.count == page.limit, let last = found.last else {
            return Listing(items: try found.map(record), next: nil)
        }
        var writer = PackedWriter()
        writer.varint(last.id.rawValue)
        return Listing(items: try found.map(record), next: writer.bytes)
    }

    /// The work that a new leader resumes: undecided slots and unfinished unregistrations.
    func openWork() throws -> (undecided: [OpenWork.ClientSlot], ending: [OpenWork.Ending]) {
        let undecided = slots.undecided.map { OpenWork.ClientSlot(client: $0.client, ask: $0.ask) }
        let ending = try clients.endingClients().compactMap { id in
            try clients.find(id).map {
                OpenWork.Ending(client: id, generation: $0.generation, open: slots.open(of: id).map(\.ask))
            }
        }
        return (undecided, ending)
    }

    /// The number of clients in each state, in the order of ``ClientState``.
    func clientCounts() throws -> [ShardStatistics.ClientStateCount] {
        let counts = try clients.counts()
        func sum(_ statuses: HomeClient.Status...) -> Int { statuses.reduce(0) { $0 + (counts[$1] ?? 0) } }
        return [
            .init(state: .active, count: sum(.active)),
            .init(state: .unregistered, count: sum(.ending, .unregistered, .reset)),
            .init(state: .throttled, count: sum(.throttled)),
            .init(state: .quarantined, count: sum(.quarantined)),
        ]
    }
}
