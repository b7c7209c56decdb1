/// Builds the parts of a shard that keep its users, and gives each the parts that it needs.
///
/// A part can only use those that are built before it, so there is no cycle. Only ``ShardMachine`` sees them all.
final class ShardParts {
    // State
    let leases: LeasesTable
    let graph: Graph
    let datasets: Datasets
    let trust: TrustStore
    let buckets: BucketStore
    let observations: ObservationStore
    private let context: ShardContext
    private let queues: TaskQueues
    private let users: UsersTable
    private let refusals: Refusals

    // Commands
    let forming: BucketForming
    let adding: AddingUsers
    let deleting: DeletingUsers
    let granting: Granting
    let holding: LeaseHolding
    let reporting: Reporting
    let jobs: UserJobs
    let revertJobs: RevertJobs
    let graphWork: GraphWork
    let datasetCalls: DatasetCalls

    // Queries
    let leaseReader: LeaseReader
    let userReader: UserReader
    let traceReader: TraceReader
    let statisticsReader: StatisticsReader
    let workReader: WorkReader
    let originReader: OriginReader
    let lists: ListSource

    init(_ context: ShardContext, channels: Channels) throws {
        self.context = context
        queues = try TaskQueues(context)
        users = try UsersTable(context, queues: queues)
        leases = try LeasesTable(context.sql, shard: context.shard, queues: queues)
        refusals = Refusals(context.sql)
        graph = try Graph(context, channels: channels, queues: queues, tombstones: users.tombstones)
        datasets = try Datasets(context, channels: channels, users: users)
        trust = try TrustStore(context: context, queues: queues)
        let bucketsTable: BucketsTable = BucketsTable(sql: context.sql, queues: queues)
        let tasks: TaskStore = TaskStore(
            context: context, queues: queues, buckets: bucketsTable, graph: graph, datasets: datasets)
        buckets = try BucketStore(
            table: bucketsTable, context: context, users: users, tasks: tasks, trust: trust, datasets: datasets)
        observations = try ObservationStore(context: context, tasks: tasks, leases: leases)

        // Users and their tasks
        let marker: TaskMarker = TaskMarker(users: users, tasks: tasks, buckets: buckets)
        let mismatches: MismatchRules = MismatchRules(
            context: context, users: users, tasks: tasks, buckets: buckets, leases: leases,
            revertMarks: observations.revertMarks, marker: marker, datasets: datasets)
        lists = ListSource(graph: graph, users: users, tasks: tasks, leases: leases, observations: observations)
        let erasure: Erasure = Erasure(users: users, graph: graph)
        let discovery: Discovery = Discovery(context: context, tasks: tasks, graph: graph, lists: lists)
        adding = AddingUsers(
            context: context, users: users, tasks: tasks, buckets: buckets, trust: trust, graph: graph, marker: marker,
            mismatches: mismatches, erasure: erasure, discovery: discovery)
        deleting = DeletingUsers(
            context: context, users: users, tasks: tasks, buckets: buckets, observations: observations, trust: trust,
            mismatches: mismatches, graph: graph, datasets: datasets, erasure: erasure)
        jobs = try UserJobs(context: context, users: users, tasks: tasks, observations: observations, marker: marker)

        // Leases
        forming = BucketForming(context: context, tasks: tasks, buckets: buckets)
        let choice: BucketChoice = BucketChoice(
            context: context, buckets: buckets, observations: observations.table, forming: forming)
        let held: HeldUsers = HeldUsers(
            context: context, tasks: tasks, buckets: buckets, leases: leases, observations: observations, trust: trust,
            mismatches: mismatches)
        leaseReader = LeaseReader(
            context: context, tasks: tasks, buckets: buckets, leases: leases, trust: trust,
            tombstones: users.tombstones, graph: graph)
        let ending: LeaseEnding = LeaseEnding(
            context: context, channels: channels, users: users, tasks: tasks, buckets: buckets, leases: leases,
            graph: graph, marker: marker, held: held)
        let judge: ReportJudge = ReportJudge(
            context: context, tasks: tasks, buckets: buckets, observations: observations, trust: trust,
            tombstones: users.tombstones, graph: graph, leaseReader: leaseReader, mismatches: mismatches)
        granting = Granting(
            context: context, users: users, tasks: tasks, buckets: buckets, leases: leases, refusals: refusals,
            observations: observations, trust: trust, leaseReader: leaseReader, choice: choice, held: held)
        holding = LeaseHolding(
            context: context, channels: channels, tasks: tasks, buckets: buckets, leases: leases, refusals: refusals,
            leaseReader: leaseReader, ending: ending)
        reporting = Reporting(
            context: context, channels: channels, users: users, tasks: tasks, buckets: buckets, leases: leases,
            observations: observations, datasets: datasets, leaseReader: leaseReader, mismatches: mismatches,
            judge: judge, ending: ending)

        // Reverts, lists and datasets
        workReader = WorkReader(
            context: context, users: users, tasks: tasks, buckets: bucketsTable, leases: leases,
            observations: observations)
        let redecision: Redecision = Redecision(
            context: context, users: users, tasks: tasks, buckets: buckets, observations: observations,
            mismatches: mismatches, graph: graph, datasets: datasets)
        revertJobs = try RevertJobs(
            context: context, channels: channels, tasks: tasks, revertMarks: observations.revertMarks, marker: marker,
            reader: workReader, redecision: redecision)
        let discovered: DiscoveredUsers = DiscoveredUsers(
            context: context, users: users, tasks: tasks, graph: graph, marker: marker, adding: adding,
            discovery: discovery)
        graphWork = GraphWork(
            context: context, users: users, queues: queues, graph: graph, erasure: erasure, discovery: discovery,
            discovered: discovered, deleting: deleting)
        let marking: DatasetMarking = DatasetMarking(
            context: context, users: users, queues: queues, observations: observations, graph: graph,
            datasets: datasets, marker: marker, adding: adding)
        let answers: AnswerReader = AnswerReader(users: users, tasks: tasks, observations: observations, graph: graph)
        datasetCalls = DatasetCalls(
            context: context, users: users, datasets: datasets, marking: marking, answers: answers, lists: lists)

        // Readers
        userReader = UserReader(
            context: context, users: users, tasks: tasks, observations: observations, mismatches: mismatches,
            graph: graph, discovery: discovery)
        traceReader = TraceReader(
            context: context, users: users, tasks: tasks, leases: leases, observations: observations,
            mismatches: mismatches, discovery: discovery)
        statisticsReader = StatisticsReader(
            context: context, users: users, tasks: tasks, buckets: buckets, leases: leases, trust: trust, held: held,
            discovery: discovery)
        originReader = OriginReader(context: context, users: users, observations: observations)
    }

    /// Whether a durable job waits.
    var hasJobs: Bool { jobs.hasWork || graph.hasWork || revertJobs.hasWork || datasets.hasWork }

    /// Does the work that follows every log entry.
    func finishEntry() throws {
        try graphWork.finishEntry()
        try forming.formDue()
        try datasets.finishEntry(in: observations)
    }

    /// Writes pending in-memory changes to the tables.
    func flush() throws {
        try graph.ledger.flush()
        try queues.flush()
        try users.flush()
    }

    /// When ``purge()`` next has work to do.
    func nextPurge() throws -> Timestamp? {
        [
            try refusals.oldest()?.adding(seconds: Limits.refusalSeconds),
            buckets.exclusions.nextEnd.map(Timestamp.init(milliseconds:)), buckets.nextGivingUp,
            graph.ledger.nextWakeUp,
        ].compactMap { $0 }.min()
    }

    /// Deletes expired refusals and exclusions, and fails users that were set apart for too long. The work is bounded.
    func purge() throws {
        try buckets.giveUpApart()
        try refusals.purge(before: context.now.adding(seconds: -Limits.refusalSeconds), limit: Limits.purgeRows)
        try buckets.exclusions.purge(at: context.now, limit: Limits.purgeRows)
    }
}
