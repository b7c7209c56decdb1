import ShardMessages
import Values

/// All that a shard stores about its users: the tables, and the counts, indexes and caches in memory.
///
/// A store uses only those that are built before it. Each write updates the totals and invalidates the caches that
/// depend on it, so only stores and hooks call `noteChange`. Writes that concern several stores are at the end of this file.
///
/// The counts of tasks by state are the exception: the command updates them, because it knows the sum for a whole report.
final class Stores {
    let context: ShardContext
    fileprivate let channels: Channels
    fileprivate let queues: TaskQueues
    fileprivate let users: UsersTable
    fileprivate let accountMismatches: AccountMismatches
    fileprivate let leases: LeasesTable
    fileprivate let refusals: Refusals
    fileprivate let graph: Graph
    fileprivate let identities: Identities
    fileprivate let datasets: Datasets
    fileprivate let trust: TrustStore
    fileprivate let tasks: TaskStore
    fileprivate let buckets: BucketStore
    fileprivate let observations: ObservationStore
    fileprivate let doubts: DoubtsTable

    init(_ context: ShardContext, channels: Channels) throws {
        self.context = context
        self.channels = channels
        queues = try TaskQueues(context)
        let cache = BucketCache()
        users = try UsersTable(context, queues: queues, cache: cache)
        accountMismatches = AccountMismatches(sql: context.sql)
        leases = try LeasesTable(context.sql, shard: context.shard, queues: queues)
        refusals = Refusals(context.sql)
        graph = try Graph(context, channels: channels, queues: queues, tombstones: users.tombstones)
        identities = try Identities(context, channels: channels, users: users)
        datasets = try Datasets(context, channels: channels, users: users, identities: identities)
        trust = try TrustStore(context: context, queues: queues, cache: cache)
        let bucketsTable = BucketsTable(sql: context.sql, queues: queues)
        let hooks = TaskHooks(datasets: datasets, graph: graph, identities: identities, trust: trust)
        tasks = try TaskStore(context: context, queues: queues, users: users, buckets: bucketsTable, hooks: hooks)
        buckets = try BucketStore(
            table: bucketsTable, cache: cache, context: context, users: users, tasks: tasks, hooks: hooks)
        observations = try ObservationStore(context: context, tasks: tasks, leases: leases, statuses: trust.statuses)
        doubts = try DoubtsTable(context.sql)
    }
}

/// The code for one subject, such as granting or reporting.
///
/// A part's head names the stores that it uses, as in `struct TaskMarker: UsesTasks, UsesQueues, UsesBuckets`. The
/// others are not in its scope, because ``Stores`` shows them only to this file. It can still reach them through another
/// part, through a store, or by the writes at the end of this file.
///
/// A part holds only a reference to the stores, so it is created wherever it is needed. The three parts that run
/// durable jobs also keep those jobs' state, and ``ShardParts`` owns them.
protocol ShardPart {
    var stores: Stores { get }
}

extension ShardPart {
    var context: ShardContext { stores.context }
}

// MARK: What a part's head can name

protocol UsesUsers: ShardPart {}
extension UsesUsers { var users: UsersTable { stores.users } }

protocol UsesTasks: ShardPart {}
extension UsesTasks { var tasks: TaskStore { stores.tasks } }

protocol UsesQueues: ShardPart {}
extension UsesQueues { var queues: TaskQueues { stores.queues } }

protocol UsesBuckets: ShardPart {}
extension UsesBuckets { var buckets: BucketStore { stores.buckets } }

protocol UsesLeases: ShardPart {}
extension UsesLeases { var leases: LeasesTable { stores.leases } }

protocol UsesRefusals: ShardPart {}
extension UsesRefusals { var refusals: Refusals { stores.refusals } }

protocol UsesObservations: ShardPart {}
extension UsesObservations { var observations: ObservationStore { stores.observations } }

protocol UsesMismatches: ShardPart {}
extension UsesMismatches { var accountMismatches: AccountMismatches { stores.accountMismatches } }

protocol UsesDoubts: ShardPart {}
extension UsesDoubts { var doubts: DoubtsTable { stores.doubts } }

protocol UsesChannels: ShardPart {}
extension UsesChannels { var channels: Channels { stores.channels } }

protocol UsesDatasets: ShardPart {}
extension UsesDatasets { var datasets: Datasets { stores.datasets } }

protocol UsesGraph: ShardPart {}
extension UsesGraph { var graph: Graph { stores.graph } }

protocol UsesIdentities: ShardPart {}
extension UsesIdentities { var identities: Identities { stores.identities } }

protocol UsesTrust: ShardPart {}
extension UsesTrust { var trust: TrustStore { stores.trust } }

// MARK: Writes that other stores must learn of

extension UsesUsers {
    /// Gives a user another id, or none.
    func setAccount(_ account: AccountID?, of user: inout UserRow, isFound: Bool = false) throws {
        let before: AccountID? = user.account
        try stores.users.setAccount(&user, account, isFound: isFound)
        try stores.identities.noteNewID(of: user, before: before)
        stores.datasets.noteChange(ofUser: user.uid)
    }

    /// Gives a user another key of this shard. Its rows in datasets stay with it.
    func setKey(_ key: ScreenName, of user: inout UserRow) throws {
        user.name = key
        try stores.users.saveNameAndPast(of: &user)
        try stores.datasets.tables.moveRows(ofUser: user.uid, to: key)
        stores.identities.noteChange(of: user.uid)
    }
}

extension UsesIdentities {
    /// Stores the state that an alias has sent to a user.
    func saveAlias(_ alias: UserAddress, state: AliasState, of uid: Int64) throws {
        try stores.identities.keep(state, of: alias, for: uid)
        stores.datasets.noteChange(ofUser: uid)
    }

    func removeAlias(_ alias: UserAddress, of uid: Int64, isStored: Bool) throws {
        if isStored { try stores.identities.keep(nil, of: alias, for: uid) }
        stores.datasets.noteChange(ofUser: uid)
    }
}

extension UsesMismatches {
    /// Stores that a client has found a different account id under a user's name.
    func addMismatch(_ found: ReportInProgress.FoundAccount, by lease: Lease) throws {
        if found.flagsUser, let user = try stores.users.find(uid: found.uid) {
            try stores.users.setPossiblyRenamed(true, of: user)
        }
        stores.datasets.noteChange(ofUser: found.uid)
        try stores.accountMismatches.add(
            AccountMismatch(account: found.account, client: lease.client, lease: lease.id, at: context.now),
            to: found.uid)
    }
}

extension UsesTasks {
    /// Takes back tasks that are neither leased nor done. Their users are then unmarked for their services.
    func withdrawTasks(_ tasks: [(task: TaskStatus, user: UserRow)]) throws {
        var positions: [TaskKey: [Int]] = [:]
        for (task, user) in tasks {
            try stores.users.mark(user.uid, .withdrawn)
            stores.queues.move(1, from: task.state, to: .unmarked, in: stores.tasks.service(of: task.key))
            if let (bucket, position) = task.bucket {
                positions[bucket.first, default: []].append(position)
            } else {
                stores.queues[task.key.queue].waiting -= 1
                try stores.tasks.table.mark(task.key, .withdrawn)
            }
        }
        for (first, positions) in positions.sorted(by: { $0.key < $1.key }) {
            guard var bucket = try stores.buckets.table.bucket(at: first) else { continue }
            for position in positions { bucket[position] = .withdrawn }
            try stores.buckets.save(&bucket)
        }
    }

    /// Withdraws tasks, and recounts the users in their datasets.
    func withdrawAndRecount(_ tasks: [(task: TaskStatus, user: UserRow)]) throws {
        try withdrawTasks(tasks)
        for (_, user) in tasks { stores.datasets.noteChange(ofUser: user.uid) }
    }
}

extension UsesQueues {
    /// Updates the counts for a verdict that changed without a report: by a revert, or because a waiting result was accepted.
    func replaceVerdict(_ old: Verdict?, by new: Verdict?, of uid: Int64, in service: ServiceName) {
        stores.queues.replaceVerdict(old, by: new, in: service)
        stores.datasets.noteChange(ofUser: uid)
        if context.version.includes(.openRequests) {
            // Unlike a report, this verdict can be of any age. It may be too old for a dataset, an order or a crawl.
            stores.datasets.noteDoubt(about: uid)
            if stores.graph.isInUse || stores.tasks.hasOrdersAfterRevert {
                stores.graph.review(.result, of: stores.graph.ownerID(uid, service))
            }
            if new == .nonexistent { stores.identities.noteRedecision(of: uid) }
        }
        let losesList = old == .listed && context.version.includes(.discoveryPasses)
        if new == .listed || losesList { stores.graph.noteChange(of: stores.graph.ownerID(uid, service)) }
        if new == nil { stores.graph.noteWaiting(stores.graph.ownerID(uid, service)) }
        if new == .skipped || old == .skipped { stores.graph.noteSkipping(of: stores.graph.ownerID(uid, service)) }
    }
}
