import ShardStore

/// Withdraws the waiting tasks and the id of a discovered user that no counting list names, and brings them back.
///
/// The user stays, as an unmarked one, and so do all results.
final class Withdrawals {
    /// `target` is the service of the task that is in doubt, or empty for the id. `source` is the service of the list.
    static let table: String = """
        CREATE TABLE doubts(
            uid INTEGER NOT NULL, target TEXT NOT NULL, revert INTEGER NOT NULL, source TEXT NOT NULL,
            PRIMARY KEY(uid, target, revert)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX doubts_revert ON doubts(revert);
        """

    private struct Doubt {
        let uid: Int64
        /// `nil` for the id.
        let target: ServiceName?
        let source: ServiceName
    }

    /// The `revert` of a task that was leased. It is withdrawn when that lease ends, so that no two hold it at once (I1).
    private static let afterLease: Int64 = 0

    private let context: ShardContext
    private let channels: Channels
    private let lists: ListSource
    private let datasets: Datasets
    private let marker: TaskMarker
    private let keys: UserKeys
    private let found: FoundIdentities
    private let sql: StatementCache
    /// `false` only if the table is empty. It saves statements, and decides nothing.
    private var mayHaveDoubts: Bool

    init(
        context: ShardContext, channels: Channels, lists: ListSource, datasets: Datasets, marker: TaskMarker,
        keys: UserKeys, found: FoundIdentities
    ) throws {
        self.context = context
        self.channels = channels
        self.lists = lists
        self.datasets = datasets
        self.marker = marker
        self.keys = keys
        self.found = found
        sql = context.sql
        mayHaveDoubts = try sql.exists("SELECT 1 FROM doubts")
    }

    private var tasks: TaskStore { lists.tasks }

    func take(_ listed: [UserReference], of service: ServiceName, doubtedBy revert: RevertID?) throws {
        let targets: [ServiceName] = context.discoveryTargets(of: service)
        for entry in listed {
            guard let user = try lists.users.find(keys.user(forListed: entry).screenName) else { continue }
            guard let revert else {
                try claim(user, as: entry.accountID, for: targets)
                if user.marks.contains(.withdrawn) { try markAgain(user, for: targets) }
                continue
            }
            let isOfID: Bool = user.marks.contains(.listedID) && user.account == entry.accountID
            for target in (isOfID ? [""] : []) + targets.map(\.text) {
                try add(user.uid, target, revert.rawValue, service)
            }
        }
    }

    /// Notes that a counting list names the user.
    func claim(_ user: UserRow, as account: AccountID?, for targets: [ServiceName]) throws {
        if let account, account == user.past.withdrawnID { try found.restoreListedID(of: user) }
        guard mayHaveDoubts else { return }
        for target in (account == user.account ? [""] : []) + targets.map(\.text) {
            try sql.run("DELETE FROM doubts WHERE uid = ? AND target = ?", user.uid, target)
        }
    }

    private func markAgain(_ user: UserRow, for targets: [ServiceName]) throws {
        for service in targets {
            guard let current = try lists.users.find(uid: user.uid),
                let last = try tasks.latest(of: current, service: service), try tasks.isWithdrawn(last, of: current)
            else { continue }
            let marking: Marking = Marking(service: service, lane: .normal)
            _ = try marker.recheck(current, marking, tasks.queues.queue(marking))
        }
    }

    /// Withdraws some of what a revert has left in doubt. Returns whether that was all.
    func step(of revert: RevertID) throws -> Bool {
        let doubts: [Doubt] = try sql.all(
            "SELECT uid, target, source FROM doubts WHERE revert = ? ORDER BY uid, target LIMIT ?", revert.rawValue,
            Limits.rowsPerEntry / 2, read: Self.doubt)
        try withdraw(doubts, of: revert.rawValue)
        return doubts.isEmpty
    }

    /// Withdraws the tasks that have waited for these leases to end.
    func leasesEnded(_ leases: [Lease]) throws {
        for lease in leases where mayHaveDoubts {
            for task in try tasks.table.tasks(from: lease.first, count: lease.count) {
                let doubts: [Doubt] = try sql.all(
                    "SELECT uid, target, source FROM doubts WHERE uid = ? AND target = ? AND revert = ?", task.uid,
                    tasks.service(of: lease.first), Self.afterLease, read: Self.doubt)
                if !doubts.isEmpty { try withdraw(doubts, of: Self.afterLease) }
            }
        }
    }

    private func withdraw(_ doubts: [Doubt], of revert: Int64) throws {
        var refunds: [ServiceName: Int] = [:]
        for doubt in doubts {
            try sql.run(
                "DELETE FROM doubts WHERE uid = ? AND target = ? AND revert = ?", doubt.uid, doubt.target?.text ?? "",
                revert)
            guard let user = try lists.users.find(uid: doubt.uid), user.name != nil else { continue }
            guard let target = doubt.target else {
                try found.withdrawListedID(of: user)
                continue
            }
            guard let task = try discoveredTask(of: user, in: target) else { continue }
            guard task.state != .leased else {
                try add(user.uid, target.text, Self.afterLease, doubt.source)
                continue
            }
            if !user.marks.contains(.withdrawn),
                DiscoveryLedger.day(of: user.added) == DiscoveryLedger.day(of: context.now)
            {
                refunds[doubt.source, default: 0] += 1
            }
            try marker.withdraw(task, of: user)
        }
        for (service, count) in refunds.sorted(by: { $0.key < $1.key }) {
            channels.emit(.review(.budgetReturned(service, count)), to: DiscoveryLedger.budgetShard)
        }
        mayHaveDoubts = try sql.exists("SELECT 1 FROM doubts")
    }

    /// The user's task, if only discovery has asked for it, and it has no verdict. One that has failed is taken too.
    private func discoveredTask(of user: UserRow, in service: ServiceName) throws -> TaskStatus? {
        guard let last = try tasks.latest(of: user, service: service), case let status = try tasks.status(of: last),
            status.outcome.isWaiting || status.state == .failed,
            let owner = try lists.graph.lists.owner(lists.graph.ownerID(user.uid, service)), owner.depth > 0,
            owner.depth != ListOwner.outsideCrawl,
            try !datasets.isInUse || datasets.tables.accounts(of: user.uid).isEmpty,
            try Findings(of: user, for: service, in: lists.observations).decision == nil
        else { return nil }
        return status
    }

    private func add(_ uid: Int64, _ target: String, _ revert: Int64, _ source: ServiceName) throws {
        try sql.run("INSERT OR IGNORE INTO doubts VALUES(?, ?, ?, ?)", uid, target, revert, source)
        mayHaveDoubts = true
    }

    private static func doubt(_ row: StoredRow) throws -> Doubt {
        try Doubt(uid: row[0], target: row.column(1).bytes.isEmpty ? nil : row[1] as ServiceName, source: row[2])
    }
}
