import HashRing
import ShardStore

/// A shard's part of all datasets: it stores their rows, keeps their counts true and erases them.
///
/// ``DatasetCatalog`` decides which datasets exist, and ``DatasetMarking`` has their accounts checked.
final class Datasets {
    static let schema: String = DatasetCatalog.table + DatasetTables.tables

    let catalog: DatasetCatalog
    let tables: DatasetTables
    private let context: ShardContext
    private let channels: Channels
    private let users: UsersTable
    private let identities: Identities
    /// The parts that are not erased.
    private var parts: [DatasetID: DatasetPart]
    /// What this log entry has changed.
    private var changedParts: Set<DatasetID> = []
    private var changedUsers: Set<Int64> = []
    private var changedTasks: [TaskKey] = []

    init(_ context: ShardContext, channels: Channels, users: UsersTable, identities: Identities) throws {
        let sql: StatementCache = context.sql
        self.context = context
        self.channels = channels
        self.users = users
        self.identities = identities
        catalog = try DatasetCatalog(context, sql)
        tables = DatasetTables(sql: sql)
        parts = Dictionary(uniqueKeysWithValues: try tables.parts(includingErased: false).map { ($0.id, $0) })
    }

    /// A shard without datasets spends no time on them.
    var isInUse: Bool { !parts.isEmpty }

    func whole(_ id: DatasetID) -> DatasetPart? { parts[id].flatMap { $0.state == .whole ? $0 : nil } }

    func unlessDropped(_ id: DatasetID) -> DatasetPart? { parts[id].flatMap { $0.isDropped ? nil : $0 } }

    /// The part of a dataset, or a new one.
    ///
    /// - Throws: ``CheckRefusal/unknownDataset`` if the dataset was dropped.
    func livePart(_ id: DatasetID) throws -> DatasetPart {
        let part: DatasetPart = try parts[id] ?? tables.part(id) ?? DatasetPart(id: id)
        guard !part.isDropped else { throw CheckRefusal.unknownDataset }
        return part
    }

    func save(_ part: DatasetPart) {
        parts[part.id] = part
        changedParts.insert(part.id)
    }

    func store(_ rows: [DatasetRow], in id: DatasetID) throws -> DatasetStep {
        let part: DatasetPart = try livePart(id)
        // Adopting begins after all rows are acknowledged. A late copy must not bring back rows that were erased since.
        guard part.state == .filling else { return DatasetStep() }
        for row in rows { try tables.insert(row, into: id) }
        save(part)
        return DatasetStep()
    }

    // MARK: Counts

    /// Notes that a user's task or results have changed.
    func noteChange(ofUser uid: Int64) { if isInUse { changedUsers.insert(uid) } }

    func noteChange(ofTask key: TaskKey) { if isInUse { changedTasks.append(key) } }

    /// Counts the changed users again, and writes the changed parts.
    func finishEntry(in store: ObservationStore) throws {
        guard isInUse else { return }
        for key in changedTasks { if let task = try store.tasks.table.task(key) { changedUsers.insert(task.uid) } }
        for uid in changedUsers.sorted() { try recount(uid, in: store) }
        for id in changedParts.sorted() {
            guard let part = parts[id] else { continue }
            try tables.save(part)
            if part.state == .erased { parts[id] = nil }
        }
        (changedParts, changedUsers, changedTasks) = ([], [], [])
    }

    private func recount(_ uid: Int64, in store: ObservationStore) throws {
        for var account in try tables.accounts(of: uid) where account.otherID.isEmpty {
            guard let part = parts[account.dataset], !part.isDropped, let user = try users.find(uid: uid) else {
                continue
            }
            let standing: Standing =
                try identities.isCountedElsewhere(user, in: part.id)
                ? .countedElsewhere : Standing(of: user, questions: part.questions, in: store, identities)
            guard standing != account.standing else { continue }
            changeProgress(of: part.id) {
                $0.count(account.standing, -1)
                $0.count(standing, 1)
            }
            account.standing = standing
            try tables.save(account)
        }
    }

    private func changeProgress(of id: DatasetID, _ change: (inout DatasetProgress) -> Void) {
        guard var part = unlessDropped(id) else { return }
        change(&part.progress)
        save(part)
    }

    // MARK: Erasing

    /// Counts the rows of a user that has turned out to be a blocked account.
    func countAsBlocked(_ uid: Int64) throws {
        for (id, _) in try tables.rows(ofUser: uid) { changeProgress(of: id) { $0.blocked += 1 } }
    }

    /// Erases the rows of a deleted user.
    func userDeleted(_ uid: Int64) throws {
        guard isInUse else { return }
        for (id, number) in try tables.rows(ofUser: uid) { try tables.deleteRow(number, of: id, uid: nil) }
        try uncount(uid)
    }

    /// Takes a user out of all datasets and their counts. Its rows stay.
    func uncount(_ uid: Int64) throws {
        for (id, number) in try tables.rows(ofUser: uid) {
            try tables.removeMember(uid, row: number, of: id)
            changeProgress(of: id) { $0.rows -= 1 }
        }
        for account in try tables.accounts(of: uid) {
            try tables.deleteAccounts(of: uid, in: account.dataset)
            changeProgress(of: account.dataset) { $0.count(account.standing, -1) }
        }
    }

    /// Tells every shard that the catalog has dropped a dataset, so that its rows go even if no node asks for it.
    func dropEverywhere(_ id: DatasetID?) throws -> DatasetStep {
        guard let id else { return DatasetStep() }
        try drop(id)
        for shard in context.shards where shard != context.shard { channels.emit(.datasetDropped(id), to: shard) }
        return DatasetStep(dropped: id)
    }

    func drop(_ id: DatasetID) throws {
        guard try (parts[id] ?? tables.part(id))?.isDropped != true else { return }
        save(DatasetPart(id: id, state: .erasing))
    }

    func erase(_ id: DatasetID) throws -> DatasetStep {
        try drop(id)
        guard parts[id] != nil else { return DatasetStep() }
        let (rows, next) = try tables.rows(of: id, from: 0)
        for row in rows {
            let uid: Int64? = try row.user.flatMap { try users.find($0.screenName)?.uid }
            try tables.deleteRow(row.number, of: id, uid: uid)
            guard let uid else { continue }
            try tables.deleteAccounts(of: uid, in: id)
            identities.noteChange(of: uid)
        }
        if next == nil { save(DatasetPart(id: id, state: .erased)) }
        return DatasetStep(next: next)
    }

    /// Whether ``step()`` has work to do.
    var hasWork: Bool { parts.values.contains { $0.state == .erasing } }

    func step() throws {
        guard let id = parts.values.filter({ $0.state == .erasing }).map(\.id).min() else { return }
        _ = try erase(id)
    }

    func purge() throws {
        for id in try catalog.expire() { _ = try dropEverywhere(id) }
    }

    // MARK: Restoring

    /// Drops the datasets that a backup does not hold whole: those that were added, replaced or deleted while its
    /// shards were copied.
    static func reconcile(_ stores: [(datasets: Datasets, observations: ObservationStore)]) throws {
        let current: [(datasets: Datasets, observations: ObservationStore)] = stores.filter(
            \.datasets.context.hasDatasets)
        let published: [DatasetID] = try current.flatMap { try $0.datasets.catalog.publishedIDs() }
        let whole = Set(published.filter { id in stores.allSatisfy { $0.datasets.whole(id) != nil } })
        let known: [DatasetID] = try current.flatMap {
            try $0.datasets.catalog.allIDs() + $0.datasets.tables.parts(includingErased: true).map(\.id)
        }
        for store in current {
            for id in Set(known).subtracting(whole).sorted() {
                try store.datasets.catalog.delete(id)
                try store.datasets.drop(id)
            }
            try store.datasets.finishEntry(in: store.observations)
        }
    }
}
