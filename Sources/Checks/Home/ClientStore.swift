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
