import AnswerRules
import HashRing
import ShardMessages
import ShardStore
import Values

/// A shard's part of all datasets: it stores their rows, keeps their counts true and erases them.
///
/// ``DatasetCatalog`` decides which datasets exist, and ``DatasetMarking`` has their accounts checked.
final class Datasets {
    static let schema: String = DatasetCatalog.table + DatasetTables.tables

    let catalog: DatasetCatalog
    let tables: DatasetTables
    let figures: FiguresTable
    let profiles: Profiles
    let reach: ReachTables
    let filed: FiledContacts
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
    /// Tasks that may have lost their reason: those of users that left a dataset, and in old logs those that came back
    /// from a lease unfinished.
    private var leftBehind: (left: [(uid: Int64, question: Question)], returned: [TaskKey]) = ([], [])
    /// The users that left a dataset without terms. Nothing tells whether their old tasks were for it, so those stay.
    private var leftWithoutTerms: [Int64] = []
    /// The users whose answers may no longer meet a dataset's terms, although none of their tasks has changed.
    private var doubted: Set<Int64> = []
    /// Whether a task has become unwanted while it was leased, before state version 15.
    private(set) var watchesLeases: Bool
    /// Whether the shard has ever had a dataset.
    private(set) var wasEverUsed: Bool
    /// Whether ``NewUserAdoption`` is used. Only a test turns it off.
    var adoptsNewUsersDirectly: Bool = true

    init(_ context: ShardContext, channels: Channels, users: UsersTable, identities: Identities) throws {
        let sql: StatementCache = context.sql
        self.context = context
        self.channels = channels
        self.users = users
        self.identities = identities
        catalog = try DatasetCatalog(context, sql)
        tables = DatasetTables(sql: sql)
        figures = FiguresTable(sql: sql)
        profiles = Profiles(context)
        reach = ReachTables(sql: sql, listings: GroupListings(context: context))
        filed = FiledContacts(sql: sql, channels: channels)
        watchesLeases = try context.load("leftLeases") ?? false
        parts = Dictionary(uniqueKeysWithValues: try tables.parts(includingErased: false).map { ($0.id, $0) })
        wasEverUsed = try tables.hasAnyPart()
    }

    /// Whether the shard has any dataset. If not, the bookkeeping for datasets is skipped.
    var isInUse: Bool { !parts.isEmpty }

    /// Whether ``reach`` may have rows.
    var hasPrivateData: Bool { parts.values.contains(where: \.hasPrivateData) }

    func whole(_ id: DatasetID) -> DatasetPart? { parts[id].flatMap { $0.state == .whole ? $0 : nil } }

    var liveParts: some Sequence<DatasetPart> { parts.values.lazy.filter { !$0.isDropped } }

    var wholeParts: [DatasetPart] { parts.values.filter { $0.state == .whole }.sorted { $0.id < $1.id } }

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
        wasEverUsed = true
    }

    func store(_ rows: [DatasetRow], in id: DatasetID) throws -> DatasetStep {
        let part: DatasetPart = try livePart(id)
        // Adopting begins after all rows are acknowledged. A delayed duplicate of this command must not bring back rows
        // that were erased since.
        guard part.state == .filling else { return DatasetStep() }
        for row in rows { try tables.insert(row, into: id) }
        save(part)
        return DatasetStep()
    }

    func store(_ contacts: [Filed<Int>], in id: DatasetID) throws {
        var part: DatasetPart = try livePart(id)
        guard part.state == .filling else { return }
        for contact in contacts { try filed.insert(contact, into: id) }
        part.hasFiledContacts = true
        save(part)
    }

    // MARK: Accounts

    /// Adds an account to a dataset and to its counts.
    func add(_ account: DatasetAccount, of user: UserRow, to part: inout DatasetPart) throws {
        try tables.save(account)
        part.progress.count(account.standing, 1)
        if user.marks.contains(.aliases) { identities.noteChange(of: user.uid) }
        guard context.version.includes(.jobs) || user.marks.contains(.aliases) else { return }
        save(part)
        noteChange(ofUser: user.uid)
    }

    /// Adds an account with its first row, and with a standing that is already true of the tasks that it has just got.
    func addCounted(_ account: DatasetAccount, to part: inout DatasetPart) throws {
        try tables.addMember(account.uid, row: account.firstRow, of: part.id)
        try tables.save(account)
        part.progress.rows += 1
        part.progress.count(account.standing, 1)
        changedUsers.remove(account.uid)
    }

    /// Binds the user's unbound rows to it, and returns them.
    func bindRows(of user: UserRow) throws -> [(dataset: DatasetID, number: Int)] {
        let rows: [(dataset: DatasetID, number: Int)] = try tables.unboundRows(of: user)
        try users.mark(user.uid, .unboundRows, false)
        for (id, number) in rows { try tables.bindRow(number, of: id, .bound) }
        noteChange(ofUser: user.uid)
        return rows
    }

    /// Call this after rows have moved to another user. Erases the user's ties where it has no row left.
    func finishMovingRows(of uid: Int64, in ids: [DatasetID]) throws {
        for id in ids where try hasPrivateData && !tables.contains(uid, in: id) { try reach.erase(uid, in: id) }
        if context.version.includes(.jobs) { identities.noteChange(of: uid) }
    }

    /// Recounts an account at the end of the log entry. If its ties have failed, the recount creates a new task for them.
    func refresh(_ uid: Int64, in part: DatasetPart) throws {
        if part.terms != nil, part.hasPrivateData, try reach.hasFailed(uid, in: part.id) {
            try reach.removeTask(of: uid, in: part.id)
        }
        noteChange(ofUser: uid)
    }

    // MARK: Ties

    /// Stores an account's ties, and ends the task of reading them.
    func saveTies(_ ties: ReachTables.StoredTies, of uid: Int64, in id: DatasetID) throws {
        try reach.save(ties, of: uid, in: id)
        try reach.removeTask(of: uid, in: id)
        noteChange(ofUser: uid)
    }

    /// Gives up reading an account's ties. Its earlier ties are erased, because they would look like the new result.
    func failTies(of uid: Int64, in id: DatasetID) throws {
        try reach.putBack(uid, in: id, due: nil, attempts: Limits.tieAttempts)
        try reach.eraseTies(of: uid, in: id)
        noteChange(ofUser: uid)
    }

    /// Erases one batch of the ties and members that a client has reported. Returns `false` if none were left.
    func revertSomePrivateWork(_ work: ClientWork) throws -> Bool {
        let reverted: [(uid: Int64, dataset: DatasetID)] = try reach.eraseSome(of: work)
        for (uid, id) in reverted {
            noteChange(ofUser: uid)
            if try reach.isJoiningReverted(of: uid, in: id) { try removeAddedMember(uid, from: id) }
        }
        return try !reverted.isEmpty || reach.listings.eraseSome(of: work)
    }

    /// Removes an account that a reading has added, unless a row of the organiser has turned out to be that account.
    private func removeAddedMember(_ uid: Int64, from id: DatasetID) throws {
        let rows: [Int] = try tables.rows(ofUser: uid).filter { $0.dataset == id }.map(\.number)
        guard let part = unlessDropped(id), rows.allSatisfy({ $0 >= PrivateLeasing.firstAddedRow }) else { return }
        for number in rows { try tables.deleteRow(number, of: id, uid: uid) }
        changeProgress(of: id) { $0.rows -= rows.count }
        for account in try tables.accounts(of: uid) where account.dataset == id {
            changeProgress(of: id) { $0.count(account.standing, -1) }
        }
        try forget(uid, in: part)
    }

    // MARK: Counts

    /// Notes that a user's task or results have changed.
    func noteChange(ofUser uid: Int64) { if isInUse { changedUsers.insert(uid) } }

    func noteChange(ofTask key: TaskKey) { if isInUse { changedTasks.append(key) } }

    func noteDoubt(about uid: Int64) { if isInUse, context.version.includes(.jobs) { doubted.insert(uid) } }

    /// The users whose lists a dataset asks for, and whose tasks or results have changed in this log entry.
    func changedListAccounts(in tasks: TaskStore) throws -> [(uid: Int64, question: Question)] {
        guard liveParts.contains(where: { $0.questions != [.dm] }) else { return [] }
        let uids = try changedUsers.union(changedTasks.compactMap { try tasks.table.task($0)?.uid })
        return try uids.sorted().flatMap { uid in
            try tables.accounts(of: uid).flatMap { unlessDropped($0.dataset)?.questions ?? [] }
                .filter { $0 != .dm }.map { (uid, $0) }
        }
    }

    func takeDoubted() -> [Int64] { exchange(&doubted, with: []).sorted() }

    /// Counts the changed users again, and writes the changed parts.
    func finishEntry(in store: ObservationStore, _ needs: DatasetNeeds) throws {
        guard isInUse else { return }
        for key in changedTasks { if let task = try store.tasks.table.task(key) { changedUsers.insert(task.uid) } }
        for uid in changedUsers.sorted() { try recount(uid, needs) }
        try filed.send()
        for id in changedParts.sorted() {
            guard let part = parts[id] else { continue }
            try tables.save(part)
            if part.state == .erased { parts[id] = nil }
        }
        changedParts = []
        changedUsers = []
        changedTasks = []
    }

    private func recount(_ uid: Int64, _ needs: DatasetNeeds) throws {
        try eraseUnwantedProfile(of: uid)
        for var account in try tables.accounts(of: uid) where account.otherID.isEmpty {
            guard let part = parts[account.dataset], !part.isDropped, let user = try users.find(uid: uid) else {
                continue
            }
            var (standing, figures) = try needs.count(of: user, in: part, firstRow: account.firstRow)
            if part.hasPrivateData {
                // An account that is counted under an alias still needs ties for its own rows.
                let isCounted: Bool = standing != .countedElsewhere
                var own: Standing =
                    try isCounted ? standing : needs.ownCount(of: user, in: part, firstRow: account.firstRow).0
                own = try TieKeeping(stores: needs.stores).update(user, in: part, standing: own)
                try GroupMembers(stores: needs.stores).update(user, in: part)
                if isCounted { standing = own }
            }
            if part.hasFiledContacts, try ContactCalls(stores: needs.stores).handOver(contactsOf: user, in: part),
                standing != .countedElsewhere
            {
                // The node finds the other marked accounts in the catalog.
                standing.canWrite = Reach.canWrite(byPlatform: standing.canWrite, isMarked: true)
            }
            try setFigures(figures, of: uid, in: part.id)
            guard standing != account.standing else { continue }
            changeProgress(of: part.id) {
                $0.count(account.standing, -1)
                $0.count(standing, 1)
            }
            account.standing = standing
            try tables.save(account)
        }
    }

    private func setFigures(_ new: AccountFigures, of uid: Int64, in id: DatasetID) throws {
        guard context.version.includes(.jobs) else { return }
        let old = try figures.replace(by: new, of: uid, in: id)
        guard old != new else { return }
        change(id) { part in
            var sum: AccountFigures = part.figures ?? AccountFigures()
            sum.count(old, times: -1)
            sum.count(new, times: 1)
            part.figures = sum
        }
    }

    private func changeProgress(of id: DatasetID, _ body: (inout DatasetProgress) -> Void) {
        change(id) { body(&$0.progress) }
    }

    /// Changes a part in place, unless it is dropped. A copy for each account would copy all its counts.
    private func change(_ id: DatasetID, _ body: (inout DatasetPart) -> Void) {
        guard let place = parts.index(forKey: id), !parts.values[place].isDropped else { return }
        body(&parts.values[place])
        changedParts.insert(id)
    }

    // MARK: Who has asked for a task

    /// Notes that a user has left a dataset, so that its tasks may be withdrawn.
    func noteLeaving(_ uid: Int64, _ part: DatasetPart) {
        leftBehind.left += (part.terms?.questions ?? []).map { (uid, $0) }
        if part.terms == nil, context.version.includes(.taskReasons) { leftWithoutTerms.append(uid) }
    }

    func takeLeftWithoutTerms() -> [Int64] { exchange(&leftWithoutTerms, with: []) }

    func watchEndingLeases() throws {
        guard !watchesLeases else { return }
        watchesLeases = true
        try context.store("leftLeases", true)
    }

    /// Notes the tasks that still wait in a bucket whose lease has ended.
    func noteReturn(of bucket: Bucket) {
        guard watchesLeases else { return }
        leftBehind.returned += bucket.outcomes.indices.filter { bucket[$0].isWaiting }.map(bucket.first.advanced)
    }

    func takeLeftBehind() -> (left: [(uid: Int64, question: Question)], returned: [TaskKey]) {
        exchange(&leftBehind, with: ([], []))
    }

    // MARK: Erasing

    /// Counts the rows of a user that has turned out to be a blocked account.
    func countAsBlocked(_ uid: Int64) throws {
        for (id, _) in try tables.rows(ofUser: uid) { changeProgress(of: id) { $0.blocked += 1 } }
    }

    private func eraseUnwantedProfile(of uid: Int64) throws {
        if try profiles.isInUse(), try detailsSince(of: uid) == nil { try profiles.erase(uid) }
    }

    /// Erases the rows of a deleted user.
    func userDeleted(_ uid: Int64) throws {
        guard isInUse else { return }
        try profiles.erase(uid)
        for (id, number) in try tables.rows(ofUser: uid) {
            try tables.deleteRow(number, of: id, uid: nil)
            if parts[id]?.hasPrivateData == true { try reach.erase(uid, in: id) }
        }
        try uncount(uid)
    }

    /// Removes a user from the accounts and counts of all datasets. Its rows are not deleted.
    func uncount(_ uid: Int64) throws {
        if try profiles.isInUse() { noteChange(ofUser: uid) }
        for (id, number) in try tables.rows(ofUser: uid) {
            try tables.removeMember(uid, row: number, of: id)
            changeProgress(of: id) { $0.rows -= 1 }
        }
        for account in try tables.accounts(of: uid) {
            try tables.deleteAccounts(of: uid, in: account.dataset)
            try setFigures(AccountFigures(), of: uid, in: account.dataset)
            changeProgress(of: account.dataset) { $0.count(account.standing, -1) }
        }
    }

    /// Tells every shard that the catalog has dropped a dataset, so that its rows are erased even if the calling node
    /// crashes.
    func dropEverywhere(_ id: DatasetID?) throws -> DatasetStep {
        guard let id else { return DatasetStep() }
        try drop(id)
        for shard in context.shards where shard != context.shard { channels.emit(.datasetDropped(id), to: shard) }
        return DatasetStep(dropped: id)
    }

    /// Changes a dataset's terms in the catalog, and tells every shard, so that they apply even if the calling node
    /// crashes.
    func change(_ name: DatasetName, by change: DatasetChange) throws {
        let (id, terms) = try catalog.change(name, by: change)
        announce(terms, of: id)
    }

    /// Changes a dataset's senders or group after a report, a deletion or a revert, and tells every shard.
    func reviseTerms(of id: DatasetID, _ revise: (inout DatasetTerms) -> Void) throws {
        guard var record = try catalog.record(id), var terms = record.terms, terms.revise(revise) else { return }
        record.terms = terms
        try catalog.save(record)
        announce(terms, of: id)
    }

    func announce(_ terms: DatasetTerms, of id: DatasetID) {
        for shard in context.shards { channels.emit(.datasetChanged(id, terms), to: shard) }
    }

    /// Ends a client's leases on ties, when it has unregistered or is no longer vouched for.
    func endPrivateLeases(of client: ClientID) throws {
        if hasPrivateData { try reach.endLeases(of: client, at: context.now) }
    }

    func drop(_ id: DatasetID) throws {
        guard try (parts[id] ?? tables.part(id))?.isDropped != true else { return }
        var part = DatasetPart(
            id: id, state: .erasing, terms: parts[id]?.terms, hasPrivateData: parts[id]?.hasPrivateData == true)
        if context.version.includes(.endingWaits) { part.walk = AccountWalk(expecting: parts[id]?.progress.rows ?? 0) }
        save(part)
    }

    /// The dropped datasets that still have something to erase.
    var erasingParts: [DatasetPart] { parts.values.filter { $0.state == .erasing }.sorted { $0.id < $1.id } }

    /// Erases what a dataset keeps about a user, apart from its rows.
    func forget(_ uid: Int64, in part: DatasetPart) throws {
        if try tables.contains(uid, in: part.id) { noteLeaving(uid, part) }
        try tables.deleteAccounts(of: uid, in: part.id)
        try setFigures(AccountFigures(), of: uid, in: part.id)
        try eraseUnwantedProfile(of: uid)
        if part.hasPrivateData { try reach.erase(uid, in: part.id) }
        identities.noteChange(of: uid)
    }

    var isErasing: Bool { parts.values.contains { $0.state == .erasing } }

    func purge() throws {
        for id in try catalog.expire() { _ = try dropEverywhere(id) }
    }

    // MARK: Restoring

    /// Drops the datasets that a backup does not hold whole: those that were added, replaced or deleted while its
    /// shards were copied. The others get the newest terms that any shard has.
    static func reconcile(_ shards: [ShardParts]) throws {
        let current: [ShardParts] = shards.filter { $0.context.version.includes(.datasets) }
        let published: [DatasetID] = try current.flatMap { try $0.datasets.catalog.publishedIDs() }
        let whole = Set(published.filter { id in shards.allSatisfy { $0.datasets.whole(id) != nil } })
        let known: [DatasetID] = try current.flatMap {
            try $0.datasets.catalog.allIDs() + $0.datasets.tables.parts(includingErased: true).map(\.id)
        }
        if let catalog = current.first(where: { $0.context.shard == DatasetID.catalog }) {
            let copied = try catalog.datasets.catalog.publishedRecords()
            for shard in current {
                for part in shard.datasets.wholeParts {
                    try DatasetRecovery(stores: catalog.stores).catchUp(
                        part.id, terms: part.terms, endOfRows: shard.datasets.tables.endOfRows(of: part.id))
                }
            }
            for record in copied { try DatasetRecovery(stores: catalog.stores).forgetReadings(after: record) }
        }
        let records: [DatasetRecord] = try current.flatMap { try $0.datasets.catalog.publishedRecords() }
        for shard in current {
            for id in Set(known).subtracting(whole).sorted() {
                try shard.datasets.catalog.deleteKeepingNotes(id)
                try shard.datasets.drop(id)
            }
            for record in records where shard.context.version.includes(.jobs) {
                if let terms = record.terms { shard.datasetPasses.adopt(terms, of: record.id) }
            }
            try shard.datasets.finishEntry(in: shard.observations, shard.datasetNeeds)
        }
    }
}
