import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// A revert as the client's home shard stores it.
private struct StoredRevert: PackedRecord {
    /// One shard's latest progress.
    struct Part: PackedRecord {
        var counts = WorkCounts()
        var isDone = false

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(counts: coder.next(\.counts), isDone: coder.next(\.isDone))
        }
    }

    var order: RevertOrder
    /// The client's accepted results when the revert began.
    var results: Int
    /// By the shard's index.
    var parts: [Part]
    /// Whether a shard has reverted or restored lists, so that a ``ListReview`` follows. It has a table of its own.
    var hasLists: Bool = false
    /// The stage of that review, which `parts` are then about.
    var stage: ReviewStage?

    var record: RevertRecord {
        let done: Int = Int(stage?.rawValue ?? 0) * parts.count + parts.count(where: \.isDone)
        return RevertRecord(
            order: order, counts: parts.reduce(into: WorkCounts()) { $0.add($1.counts) }, shards: parts.count,
            shardsDone: hasLists ? done / (ReviewStage.allCases.count + 1) : done)
    }

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(order: coder.next(\.order), results: coder.next(\.results), parts: coder.rows(\.parts))
    }
}

/// The reverts of the clients whose home is this shard. It sends each order to all shards and sums up their progress.
final class RevertOrders {
    static let tables = """
        CREATE TABLE reverts(
            number INTEGER PRIMARY KEY, id INTEGER NOT NULL UNIQUE, client INTEGER NOT NULL, revert BLOB NOT NULL
        ) STRICT;
        CREATE INDEX reverts_client ON reverts(client);
        """
    static let reviewsTable: String = "CREATE TABLE revert_reviews(id INTEGER PRIMARY KEY, stage INTEGER) STRICT;"

    private let context: ShardContext
    private let channels: Channels
    private let activity: ActivityTable
    private let sql: StatementCache

    init(_ context: ShardContext, channels: Channels, activity: ActivityTable) {
        self.context = context
        self.channels = channels
        self.activity = activity
        sql = context.sql
    }

    /// Starts a revert. A repeated call names the same revert, unless that is undone or has missed newer results.
    func start(_ work: ClientWork, of client: HomeClient) throws -> Outcome {
        guard context.version.includes(.relationsAndTrust) else { return .refused(.notConfigured) }
        let results = client.counters.verdicts.reduce(0, +)
        if let same = try all(of: work.client).last(where: { $0.order.work == work }), same.order.undoneAt == nil {
            let isPast = work.to.map { $0 <= same.order.startedAt } ?? false
            if isPast || same.results == results || !same.record.isDone { return .revert(same.record) }
        }
        let id = RevertID(home: context.shard, random: context.choice)
        let order = RevertOrder(id: id, work: work, startedAt: context.now)
        var revert = StoredRevert(order: order, results: results, parts: context.shards.map { _ in .init() })
        try send(&revert)
        try log("revert", order)
        return .revert(revert.record)
    }

    func undo(_ id: RevertID) throws -> Outcome {
        guard var revert = try find(id) else { return .refused(.unknownRevert) }
        if revert.order.undoneAt == nil {
            revert.order.undoneAt = context.now
            try send(&revert)
            try log("unrevert", revert.order)
        }
        return .revert(revert.record)
    }

    func noteProgress(_ order: RevertOrder, _ counts: WorkCounts, isDone: Bool, of shard: ShardID) throws {
        guard var revert = try find(order.id), shard.index < revert.parts.count else { return }
        let wasDone = revert.record.isDone
        // The end of the revert says nothing about its undo.
        revert.parts[shard.index].counts = counts
        if revert.stage == nil { revert.parts[shard.index].isDone = isDone && order == revert.order }
        try advance(&revert, wasDone: wasDone)
    }

    func wantReview(for order: RevertOrder) throws {
        guard var revert = try find(order.id), revert.order == order else { return }
        revert.hasLists = true
        try save(revert)
    }

    func noteEnd(of stage: ReviewStage, for order: RevertOrder, in shard: ShardID) throws {
        guard var revert = try find(order.id), revert.order == order, revert.stage == stage,
            shard.index < revert.parts.count
        else { return }
        let wasDone: Bool = revert.record.isDone
        revert.parts[shard.index].isDone = true
        try advance(&revert, wasDone: wasDone)
    }

    /// Saves the revert. When all shards have finished, the next stage begins, or the revert is done.
    private func advance(_ revert: inout StoredRevert, wasDone: Bool) throws {
        let order: RevertOrder = revert.order
        if revert.hasLists, revert.parts.allSatisfy(\.isDone),
            let next = revert.stage == nil ? .doubting : revert.stage?.next
        {
            revert.stage = next
            for index in revert.parts.indices { revert.parts[index].isDone = false }
            for shard in context.shards { channels.emit(.review(.begin(order, next)), to: shard) }
        }
        try save(revert)
        let record = revert.record
        guard record.isDone, !wasDone else { return }
        try log(
            order.undoneAt == nil ? "revertDone" : "unrevertDone", order,
            [
                .init(name: "observations", value: .number(record.counts.observations)),
                .init(name: "users", value: .number(record.counts.users)),
            ])
    }

    func record(_ id: RevertID) throws -> RevertRecord? { try find(id)?.record }

    func list(of client: ClientID, _ page: Page) throws -> Listing<RevertRecord> {
        try Listing(all: all(of: client).map(\.record), page)
    }

    /// After a restore or a recovery: adopts the orders that only other shards know.
    func adopt(_ orders: [RevertOrder]) throws {
        for order in orders where order.id.home == context.shard {
            let known = try find(order.id)
            guard known == nil || order.undoneAt != nil && known?.order.undoneAt == nil else { continue }
            try save(StoredRevert(order: order, results: 0, parts: context.shards.map { _ in .init() }))
        }
    }

    /// Orders every revert again, after events were lost.
    func repeatAll() throws {
        for var revert in try sql.all("SELECT revert FROM reverts ORDER BY number", read: revert) {
            try send(&revert)
        }
    }

    private func send(_ revert: inout StoredRevert) throws {
        revert.stage = nil
        for index in revert.parts.indices { revert.parts[index].isDone = false }
        try save(revert)
        for shard in context.shards { channels.emit(.revert(.order(revert.order)), to: shard) }
    }

    private func log(_ kind: String, _ order: RevertOrder, _ details: [EventRecord.Detail] = []) throws {
        try activity.add(
            kind, of: order.work.client, at: context.now,
            details: [.init(name: "revert", value: .text(order.id.description))] + details)
    }

    private func save(_ revert: StoredRevert) throws {
        try sql.run(
            "INSERT INTO reverts(id, client, revert) VALUES(?1, ?2, ?3) ON CONFLICT(id) DO UPDATE SET revert = ?3",
            revert.order.id.rawValue, revert.order.work.client, revert.encoded())
        guard revert.hasLists else { return }
        try sql.run("REPLACE INTO revert_reviews VALUES(?, ?)", revert.order.id.rawValue, revert.stage)
    }

    private func find(_ id: RevertID) throws -> StoredRevert? {
        try sql.first("SELECT revert FROM reverts WHERE id = ?", id.rawValue, read: revert)
    }

    private func all(of client: ClientID) throws -> [StoredRevert] {
        try sql.all("SELECT revert FROM reverts WHERE client = ? ORDER BY number", client, read: revert)
    }

    private func revert(_ row: StoredRow) throws -> StoredRevert {
        var revert: StoredRevert = try row.record(0)
        try sql.forEach("SELECT stage FROM revert_reviews WHERE id = ?", revert.order.id.rawValue) {
            (revert.hasLists, revert.stage) = (true, try $0[0])
        }
        return revert
    }
}

extension ClientStore {
    /// Distrusts the client's work since `since`. Every shard requeues the users whose verdict rests only on distrusted
    /// work. The verdicts stay until new ones are made.
    func requeueUnconfirmed(of client: ClientID, since: Timestamp) throws {
        let work = ClientWork(client: client, from: since)
        for shard in context.shards { channels.emit(.revert(.distrust(work)), to: shard) }
    }
}
