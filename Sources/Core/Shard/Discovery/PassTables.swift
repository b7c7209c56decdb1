import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// The lists that discovery works on in one shard. They are of one service.
struct ListBatch: PackedRecord {
    /// Some chunks of one list.
    struct Part: PackedRecord {
        let list: ListID
        /// The list was followed before, so its marked and deleted names are already counted.
        let isRepeated: Bool
        /// The run and the depth of its names.
        let run: Int
        let depth: Int
        let chunks: Range<Int>
        /// The names that were added in passes which did not finish the batch.
        var addedEarlier: Int = 0

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            let (list, isRepeated) = try (coder.next(\.list), coder.next(\.isRepeated))
            let (run, depth) = try (coder.next(\.run), coder.next(\.depth))
            let (first, end) = try (coder.next(\.chunks.lowerBound), coder.next(\.chunks.upperBound))
            try coder.require(first <= end, "chunks")
            return try Self(
                list: list, isRepeated: isRepeated, run: run, depth: depth, chunks: first..<end,
                addedEarlier: coder.next(\.addedEarlier))
        }
    }

    let service: ServiceName
    var parts: [Part]

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(service: coder.next(\.service), parts: coder.next(\.parts))
    }
}

/// What makes the steps of a pass safe to repeat: this shard's own progress, its last receipt for each shard with lists,
/// and, in the shard of the budgets, each shard's last grant.
final class PassTables {
    struct Progress: PackedRecord {
        /// The number of the pass that is under way, or that comes next.
        var number: Int = 1
        /// How many receipts all ended passes have got. A restore compares that with the other shards' counts.
        var receipts: Int = 0
        var batch: ListBatch?

        static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
            try Self(number: coder.next(\.number), receipts: coder.next(\.receipts), batch: coder.next(\.batch))
        }
    }

    /// `count` is the number of receipts that the source has ever got. A grant is `open` until its unused part is returned.
    static let tables: String = """
        CREATE TABLE discovery_receipts(source INTEGER PRIMARY KEY, count INTEGER NOT NULL, receipt BLOB NOT NULL) STRICT;
        CREATE TABLE discovery_grants(
            source INTEGER PRIMARY KEY, pass INTEGER NOT NULL, service TEXT NOT NULL, day INTEGER NOT NULL,
            open INTEGER NOT NULL, shares BLOB NOT NULL
        ) STRICT;
        """

    private(set) var progress: Progress
    private let context: ShardContext
    private let ledger: DiscoveryLedger
    private let sql: StatementCache

    init(_ context: ShardContext, ledger: DiscoveryLedger) throws {
        self.context = context
        self.ledger = ledger
        sql = context.sql
        progress = try context.load("passes") ?? Progress()
    }

    var listsInBatch: Int { progress.batch?.parts.count ?? 0 }

    func update(_ change: (inout Progress) -> Void) throws {
        change(&progress)
        try context.store("passes", progress)
    }

    // MARK: Receipts

    func receipt(for source: ShardID) throws -> AdditionReceipt? {
        try sql.first("SELECT receipt FROM discovery_receipts WHERE source = ?", source) { try $0.record(0) }
    }

    func save(_ receipt: AdditionReceipt, for source: ShardID) throws {
        try sql.run(
            """
            INSERT INTO discovery_receipts VALUES(?1, 1, ?2)
            ON CONFLICT DO UPDATE SET count = count + 1, receipt = ?2
            """, source, receipt.encoded())
    }

    // MARK: Grants

    /// Gives each share as much of today's budget as is left. A pass that has asked before gets the same grant.
    func grant(_ request: BudgetRequest) throws -> BudgetGrant {
        let last = try sql.first("SELECT pass, shares FROM discovery_grants WHERE source = ?", request.pass.source) {
            try BudgetGrant(pass: $0.count(0), shares: $0.record(1))
        }
        if let last, last.pass >= request.pass.number { return last }

        var left = try ledger.spend(request.shares.reduce(0) { $0 + $1.count }, of: request.service)
        var grant = BudgetGrant(pass: request.pass.number, shares: [])
        for var share in request.shares {
            share.count = min(share.count, left)
            left -= share.count
            if !share.isEmpty { grant.shares.append(share) }
        }
        try sql.run(
            "REPLACE INTO discovery_grants VALUES(?, ?, ?, ?, ?, ?)", request.pass.source, grant.pass, request.service,
            DiscoveryLedger.day(of: context.now), grant.total > 0, grant.shares.encoded())
        return grant
    }

    /// Budget that was taken yesterday is not added to today's.
    func close(_ returned: BudgetReturn) throws {
        let closed: [(service: ServiceName, day: Int64)] = try sql.all(
            "UPDATE discovery_grants SET open = 0 WHERE source = ? AND pass = ? AND open RETURNING service, day",
            returned.pass.source, returned.pass.number
        ) { try ($0[0], $0[1]) }
        for grant in closed where grant.day == DiscoveryLedger.day(of: context.now) {
            try ledger.refund(Int64(returned.unused), to: grant.service)
        }
    }

    func usedUpBudgets() throws -> [ServiceName] {
        let today = DiscoveryLedger.day(of: context.now)
        return try context.configuration.services.filter { $0.schema == .users }.map(\.name).filter { service in
            try ledger.budgetLeft(of: service) == 0
                && !sql.exists("SELECT 1 FROM discovery_grants WHERE open AND service = ? AND day = ?", service, today)
        }
    }

    // MARK: After a loss of data

    /// A recovered shard may have lost the pass that would close its grant.
    func closeAllGrants() throws { try sql.run("UPDATE discovery_grants SET open = 0") }

    /// Makes the copies of a backup's shards fit together. An open pass is left to the next leader, as after a crash. O(shards²).
    ///
    /// - Returns: whether a copy may lack an addition, or a user that a look-up has found. That is also assumed once after the
    ///   recovery of a single shard.
    static func reconcile(_ shards: [PassTables]) throws -> Bool {
        let progress = Dictionary(shards.map { ($0.context.shard, $0.progress) }) { first, _ in first }
        // By source, without the receipts of its open pass.
        var given: [ShardID: Int] = [:]
        var hasLaterPass = false
        for shard in shards {
            try shard.sql.forEach("SELECT * FROM discovery_receipts") { row in
                let (source, receipt): (ShardID, AdditionReceipt) = try (row[0], row.record(2))
                guard let own = progress[source] else { return }
                let isOfOpenPass = own.batch != nil && receipt.pass == own.number
                given[source, default: 0] += try row.count(1) - (isOfOpenPass ? 1 : 0)
                if receipt.pass >= own.number, !isOfOpenPass { hasLaterPass = true }
            }
        }

        var hasOtherCount = false
        let budgets = shards.first { $0.context.shard == .budgets }?.sql
        for shard in shards {
            let (source, own) = (shard.context.shard, shard.progress)
            // The shard of the budgets is copied first, and every pass asks it. A pass that it lacks has looked its names up
            // during the backup, perhaps in a shard that was copied already.
            let granted: Int? = try budgets?.value("SELECT pass FROM discovery_grants WHERE source = ?", source)
            if granted ?? 0 < own.number - 1 { hasLaterPass = true }

            // The grant of any other pass would stay open for ever.
            let openPass = own.batch == nil ? 0 : own.number
            try budgets?.run(
                "UPDATE discovery_grants SET open = 0 WHERE source = ? AND pass != ?", source, openPass)
            guard own.receipts != given[source, default: 0] else { continue }
            hasOtherCount = true
            try shard.update { $0.receipts = given[source, default: 0] }
        }
        return hasLaterPass || hasOtherCount
    }
}
