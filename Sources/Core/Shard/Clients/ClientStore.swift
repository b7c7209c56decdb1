import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// The clients whose home is this shard: identity, slots and behaviour. Its rows alone are enough to check that
/// `assigned = done + released + held`.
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
    private struct State: Hashable, PackedRecord {
        var lastSlot: UInt64 = 0
        var lastActivity: Int64 = 0
        var laneTurn = 0

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(
                lastSlot: coder.next(\.lastSlot), lastActivity: Int64(coder.next { Int($0.lastActivity) }),
                laneTurn: coder.next(\.laneTurn))
        }
    }

    static let tables =
        ClientsTable.tables + SlotsTable.tables + KeysTable.tables + ActivityTable.tables + SourcesTable.tables

    init(_ context: ShardContext, channels: Channels, trust: TrustStatuses, isMeasuring: @escaping (Service) -> Bool)
        throws
    {
        self.isMeasuring = isMeasuring
        self.context = context
        self.channels = channels
        clients = ClientsTable(context.sql)
        slots = try SlotsTable(context.sql)
        keys = KeysTable(context.sql)
        activity = ActivityTable(context)
        reverts = RevertOrders(context, channels: channels, activity: activity)
        sources = SourcesTable(context.sql)
        reputations = Reputations(context, channels: channels, statuses: trust)
        saved = try context.load("home") ?? State()
        slots.start(after: saved.lastSlot)
        activity.start(after: saved.lastActivity)
        lanes = LaneTurn(turn: saved.laneTurn)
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

    func keep(_ records: [SourceRecord]) throws -> Outcome {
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
        try context.store("home", now)
        saved = now
    }

    // MARK: Queries

    func authenticate(_ id: ClientID, _ secret: SecretHash) throws -> QueryResult {
        guard let client = try clients.find(id), client.isRegistered, client.secret.matches(secret) else {
            return .refused(.unauthenticated)
        }
        return .authenticated
    }

    func mayUnregister(_ id: ClientID, by cause: EndingCause) throws -> QueryResult {
        if let refusal = try rejection(toEnding: id, by: cause) { return .refused(refusal) }
        return try answer(about: id) { .registration(generation: $0.generation) }
    }

    /// Refuses a query about a client that never registered.
    func answer(about id: ClientID, _ result: (HomeClient) throws -> QueryResult) throws -> QueryResult {
        try clients.find(id).map(result) ?? .refused(.unknownClient)
    }

    func mayLease(_ reservation: Reservation) throws -> QueryResult {
        switch try admission(reservation) {
        case .refused(let refusal): return .refused(refusal)
        case .replay(let answer), .nothing(let answer): return .mayLease(answer)
        case .open(let claim, let slots, let room):
            var answer = claim.answer
            answer.users = min(room, slots * claim.service.settings.bucketSize)
            return .mayLease(answer)
        }
    }

    func record(of client: HomeClient) throws -> ClientRecord {
        var record = client.record(at: context.now)
        record.reliability = try reputations.reliability(of: client.id)
        record.isVouched = try record.reliability != nil && reputations.isVouched(client.id)
        // A registration in an older log comes before the table of these names.
        if context.version.includes(.roots) { record.displayName = try clients.displayName(of: client.id) }
        record.isReset = client.status == .reset
        record.isAgreementSecret = context.configuration.services.contains(where: isMeasuring)
        return record
    }

    /// A whole record takes several statements, so a filter first leaves out what it can tell without one.
    func list(_ page: Page, _ filter: ClientFilter?) throws -> Listing<ClientRecord> {
        let after: UInt64? = page.cursor(UInt64.self)
        var found: [HomeClient] =
            switch filter {
            case nil: try clients.list(after: after, limit: page.limit)
            case .sanctioned: try clients.listInactive(after: after, limit: page.limit)
            case .compared: try reputations.comparedClients(after: after, limit: page.limit).compactMap(clients.find)
            }
        let next: [UInt8]? = found.count == page.limit ? found.last?.id.encoded() : nil
        if filter == .sanctioned { found.removeAll { !ClientFilter.sanctioned.includes($0.record(at: context.now)) } }
        return Listing(items: try found.map(record), next: next)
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
