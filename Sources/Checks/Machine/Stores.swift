/// All that a shard stores about its users: the tables, and the counts, indexes and caches in memory.
///
/// A store uses only those that are built before it. Its writes keep its own totals and caches true. A write that
/// concerns several stores is a method here. The counts of tasks by state are moved by the command that changes them: it knows
/// the sum for a whole report, and a store would have to compare every position.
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

    /// Takes a verdict that has changed without a report: by a revert, or because a waiting result was accepted.
    func replaceVerdict(_ old: Verdict?, by new: Verdict?, of uid: Int64, in service: ServiceName) {
        queues.replaceVerdict(old, by: new, in: service)
        datasets.noteChange(ofUser: uid)
        if new == .listed { graph.noteChange(of: graph.ownerID(uid, service)) }
        if new == .skipped || old == .skipped { graph.noteSkipping(of: graph.ownerID(uid, service)) }
    }
}

/// The code for one subject, such as granting or reporting.
///
/// A part holds only the stores, so it costs nothing to make one where it is needed. The three that run durable jobs
/// also keep the state of those, and ``ShardParts`` owns them.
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
