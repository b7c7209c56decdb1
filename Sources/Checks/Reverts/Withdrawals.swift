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
        var restored: Int64 = 0
        for entry in listed {
            guard let user = try lists.users.find(keys.user(forListed: entry).screenName) else { continue }
            guard let revert else {
                try claim(user, as: entry.accountID)
                if user.marks.contains(.withdrawn), try markAgain(user) { restored += 1 }
                continue
            }
            let isOfID: Bool = user.marks.contains(.listedID) && user.account == entry.accountID
            for target in try (isOfID ? [""] : []) + services(of: user).map(\.text) {
                try add(user.uid, target, revert.rawValue, service)
            }
        }
        if restored > 0 { channels.emit(.review(.budgetReturned(service, -restored)), to: DiscoveryLedger.budgetShard) }
    }

    /// Notes that a counting list names the user.
    func claim(_ user: UserRow, as account: AccountID?) throws {
        if let account, account == user.past.withdrawnID { try found.restoreListedID(of: user) }
        guard mayHaveDoubts else { return }
        try sql.run("DELETE FROM doubts WHERE uid = ? AND (target != '' OR ?)", user.uid, account == user.account)
    }

    /// The services for which the user may have been discovered. The settings may have changed since, to stop a flood.
    private func services(of user: UserRow) throws -> [ServiceName] {
        try lists.graph.lists.owners(of: user.uid).compactMap { lists.graph.service(of: $0.id) }.filter {
            $0.state != .revoked
        }.map(\.name)
    }

    /// Returns whether a task of the user was withdrawn.
    private func markAgain(_ user: UserRow) throws -> Bool {
        try services(of: user).count { service in
            guard let current = try lists.users.find(uid: user.uid),
                let last = try tasks.latest(of: current, service: service), try tasks.isWithdrawn(last, of: current)
            else { return false }
            let marking: Marking = Marking(service: service, lane: .normal)
            return try marker.recheck(current, marking, tasks.queues.queue(marking))
        } > 0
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
        var refunds: [ServiceName: Int64] = [:]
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
        guard !user.marks.contains(.rechecked), let last = try tasks.latest(of: user, service: service),
            case let status = try tasks.status(of: last),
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
