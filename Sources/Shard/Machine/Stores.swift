import ShardMessages
import Values

/// All that a shard stores about its users: the tables, and the counts, indexes and caches in memory.
///
/// A store uses only those that are built before it. Each write updates the totals and invalidates the caches that
/// depend on it, so only stores call `noteChange`. A write that concerns several stores is a method of this class.
///
/// The counts of tasks by state are the exception: the command updates them, because it knows the sum for a whole report.
final class Stores {
    let context: ShardContext
    let channels: Channels
    let queues: TaskQueues
    let users: UsersTable
    let mismatches: AccountMismatches
    let leases: LeasesTable
    let refusals: Refusals
    let graph: Graph
    let identities: Identities
    let datasets: Datasets
    let trust: TrustStore
    let tasks: TaskStore
    let buckets: BucketStore
    let observations: ObservationStore
    let doubts: DoubtsTable

    init(_ context: ShardContext, channels: Channels) throws {
        self.context = context
        self.channels = channels
        queues = try TaskQueues(context)
        let cache = BucketCache()
        users = try UsersTable(context, queues: queues, cache: cache)
        mismatches = AccountMismatches(sql: context.sql)
        leases = try LeasesTable(context.sql, shard: context.shard, queues: queues)
        refusals = Refusals(context.sql)
        graph = try Graph(context, channels: channels, queues: queues, tombstones: users.tombstones)
        identities = try Identities(context, channels: channels, users: users)
        datasets = try Datasets(context, channels: channels, users: users, identities: identities)
        trust = try TrustStore(context: context, queues: queues, cache: cache)
        let bucketsTable = BucketsTable(sql: context.sql, queues: queues)
        tasks = TaskStore(
            context: context, queues: queues, users: users, buckets: bucketsTable, graph: graph, datasets: datasets)
        buckets = try BucketStore(
            table: bucketsTable, cache: cache, context: context, users: users, tasks: tasks, trust: trust,
            datasets: datasets,
            identities: identities)
        observations = try ObservationStore(context: context, tasks: tasks, leases: leases, statuses: trust.statuses)
        doubts = try DoubtsTable(context.sql)
    }

    /// Gives a user another id, or none.
    func setAccount(_ account: AccountID?, of user: inout UserRow, isFound: Bool = false) throws {
        let before: AccountID? = user.account
        try users.setAccount(&user, account, isFound: isFound)
        try identities.noteNewID(of: user, before: before)
        datasets.noteChange(ofUser: user.uid)
    }

    /// Gives a user another key of this shard. Its rows in datasets stay with it.
    func setKey(_ key: ScreenName, of user: inout UserRow) throws {
        user.name = key
        try users.saveNameAndPast(of: &user)
        try datasets.tables.moveRows(ofUser: user.uid, to: key)
        identities.noteChange(of: user.uid)
    }

    /// Stores the state that an alias has sent to a user.
    func saveAlias(_ alias: UserAddress, state: AliasState, of uid: Int64) throws {
        try identities.keep(state, of: alias, for: uid)
        datasets.noteChange(ofUser: uid)
    }

    func removeAlias(_ alias: UserAddress, of uid: Int64, isStored: Bool) throws {
        if isStored { try identities.keep(nil, of: alias, for: uid) }
        datasets.noteChange(ofUser: uid)
    }

    /// Stores the accepted rows of a report.
    func addObservations(_ rows: [ObservationRow], about leased: BucketUsers, under lease: Lease) throws {
        try observations.table.add(bucket: lease.first, lease: lease.number, at: context.now, rows: rows)
        guard datasets.isInUse else { return }
        for row in rows { datasets.noteChange(ofUser: leased.entries[row.position].uid) }
    }

    /// Stores that a client has found a different account id under a user's name.
    func addMismatch(_ found: ReportInProgress.FoundAccount, by lease: Lease) throws {
        if found.flagsUser, let user = try users.find(uid: found.uid) { try users.setPossiblyRenamed(true, of: user) }
        datasets.noteChange(ofUser: found.uid)
        try mismatches.add(
            AccountMismatch(account: found.account, client: lease.client, lease: lease.id, at: context.now),
            to: found.uid)
    }

    /// Takes back a task that is neither leased nor done. The user is then unmarked for its service.
    func withdraw(_ task: TaskStatus, of user: UserRow) throws {
        try users.mark(user.uid, .withdrawn)
        queues.move(1, from: task.state, to: .unmarked, in: tasks.service(of: task.key))
        guard case (var bucket, let position)? = task.bucket else {
            queues[task.key.queue].waiting -= 1
            return try tasks.table.mark(task.key, .withdrawn)
        }
        bucket[position] = .withdrawn
        try buckets.save(&bucket)
    }

    /// Withdraws a task that a dataset had asked for, and recounts the user in its remaining datasets.
    func withdrawDatasetTask(_ task: TaskStatus, of user: UserRow) throws {
        try withdraw(task, of: user)
        datasets.noteChange(ofUser: user.uid)
    }

    /// Updates the counts for a verdict that changed without a report: by a revert, or because a waiting result was accepted.
    func replaceVerdict(_ old: Verdict?, by new: Verdict?, of uid: Int64, in service: ServiceName) {
        queues.replaceVerdict(old, by: new, in: service)
        datasets.noteChange(ofUser: uid)
        if new == .listed { graph.noteChange(of: graph.ownerID(uid, service)) }
        if new == .skipped || old == .skipped { graph.noteSkipping(of: graph.ownerID(uid, service)) }
    }
}

/// The code for one subject, such as granting or reporting.
///
/// A part holds only a reference to the stores, so it is created wherever it is needed. The three parts that run
/// durable jobs also keep those jobs' state, and ``ShardParts`` owns them.
protocol ShardPart {
    var stores: Stores { get }
}

extension ShardPart {
    var context: ShardContext { stores.context }
    var channels: Channels { stores.channels }
    var queues: TaskQueues { stores.queues }
    var users: UsersTable { stores.users }
    var leases: LeasesTable { stores.leases }
    var refusals: Refusals { stores.refusals }
    var graph: Graph { stores.graph }
    var identities: Identities { stores.identities }
    var datasets: Datasets { stores.datasets }
    var trust: TrustStore { stores.trust }
    var tasks: TaskStore { stores.tasks }
    var buckets: BucketStore { stores.buckets }
    var observations: ObservationStore { stores.observations }
}
