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
    let listReview: ListReview
    let graphWork: GraphWork
    let datasetCalls: DatasetCalls
    let datasetPasses: DatasetPasses
    private let marking: DatasetMarking
    private let unwanted: UnwantedTasks
    let accountWork: AccountWork
    let acceptance: Acceptance
    private let discovery: Discovery
    private let withdrawals: Withdrawals

    // Queries
    let leaseReader: LeaseReader
    let userReader: UserReader
    let traceReader: TraceReader
    let statisticsReader: StatisticsReader
    let workReader: WorkReader
    let originReader: OriginReader
    let accountReader: AccountReader
    let pastReader: PastReader
    let datasetNeeds: DatasetNeeds
    let lists: ListSource

    init(_ context: ShardContext, channels: Channels) throws {
        self.context = context
        queues = try TaskQueues(context)
        users = try UsersTable(context, queues: queues)
        leases = try LeasesTable(context.sql, shard: context.shard, queues: queues)
        refusals = Refusals(context.sql)
        graph = try Graph(context, channels: channels, queues: queues, tombstones: users.tombstones)
        let identities: Identities = try Identities(context, channels: channels, users: users)
        datasets = try Datasets(context, channels: channels, users: users, identities: identities)
        trust = try TrustStore(context: context, queues: queues)
        let bucketsTable: BucketsTable = BucketsTable(sql: context.sql, queues: queues)
        let tasks: TaskStore = TaskStore(
            context: context, queues: queues, buckets: bucketsTable, graph: graph, datasets: datasets)
        buckets = try BucketStore(
            table: bucketsTable, context: context, users: users, tasks: tasks, trust: trust, datasets: datasets,
            identities: identities)
        observations = try ObservationStore(context: context, tasks: tasks, leases: leases, statuses: trust.statuses)

        // Users and their tasks
        let marker: TaskMarker = TaskMarker(users: users, tasks: tasks, buckets: buckets)
        let mismatches: MismatchRules = MismatchRules(
            context: context, users: users, tasks: tasks, buckets: buckets, leases: leases,
            revertMarks: observations.revertMarks, marker: marker, datasets: datasets, identities: identities)
        let sightings: SightingReader = SightingReader(tasks: tasks, observations: observations, identities: identities)
        datasetNeeds = DatasetNeeds(
            context: context, datasets: datasets, observations: observations, identities: identities,
            sightings: sightings, graph: graph)
        let keys: UserKeys = UserKeys(
            context: context, users: users, buckets: buckets, graph: graph, datasets: datasets, identities: identities,
            sightings: sightings)
        lists = ListSource(
            graph: graph, users: users, tasks: tasks, leases: leases, observations: observations, sightings: sightings)
        let erasure: Erasure = Erasure(context: context, users: users, graph: graph)
        discovery = Discovery(context: context, tasks: tasks, graph: graph, lists: lists)
        adding = AddingUsers(
            context: context, users: users, tasks: tasks, buckets: buckets, trust: trust, graph: graph, marker: marker,
            mismatches: mismatches, erasure: erasure, discovery: discovery, keys: keys)
        deleting = DeletingUsers(
            context: context, users: users, tasks: tasks, buckets: buckets, observations: observations, trust: trust,
            mismatches: mismatches, graph: graph, datasets: datasets, erasure: erasure, identities: identities,
            sightings: sightings)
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
            tombstones: users.tombstones, graph: graph, leaseReader: leaseReader, mismatches: mismatches,
            identities: identities)
        acceptance = Acceptance(
            context: context, buckets: buckets, observations: observations, graph: graph, datasets: datasets,
            identities: identities)
        granting = Granting(
            context: context, users: users, tasks: tasks, buckets: buckets, leases: leases, refusals: refusals,
            observations: observations, trust: trust, leaseReader: leaseReader, choice: choice, held: held,
            acceptance: acceptance, needs: datasetNeeds, graph: graph)
        holding = LeaseHolding(
            context: context, channels: channels, tasks: tasks, buckets: buckets, leases: leases, refusals: refusals,
            leaseReader: leaseReader, ending: ending)
        reporting = Reporting(
            context: context, channels: channels, users: users, tasks: tasks, buckets: buckets, leases: leases,
            observations: observations, datasets: datasets, leaseReader: leaseReader, mismatches: mismatches,
            judge: judge, ending: ending, identities: identities)

        // Reverts, lists and datasets
        workReader = WorkReader(
            context: context, users: users, tasks: tasks, buckets: bucketsTable, leases: leases,
            observations: observations)
        let redecision: Redecision = Redecision(
            context: context, users: users, tasks: tasks, buckets: buckets, observations: observations,
            mismatches: mismatches, graph: graph, datasets: datasets, identities: identities)
        marking = DatasetMarking(
            context: context, users: users, queues: queues, observations: observations, graph: graph,
            datasets: datasets, needs: datasetNeeds, marker: marker, adding: adding, keys: keys, identities: identities)
        datasetPasses = DatasetPasses(context: context, datasets: datasets, marking: marking)
        unwanted = UnwantedTasks(
            users: users, observations: observations, datasets: datasets, needs: datasetNeeds, marker: marker)
        let found: FoundIdentities = FoundIdentities(
            context: context, users: users, tasks: tasks, buckets: buckets, leases: leases, observations: observations,
            datasets: datasets, identities: identities, sightings: sightings, keys: keys, marker: marker,
            marking: marking, mismatches: mismatches)
        withdrawals = try Withdrawals(
            context: context, channels: channels, lists: lists, datasets: datasets, marker: marker, keys: keys,
            found: found)
        listReview = ListReview(context: context, channels: channels, lists: lists, withdrawals: withdrawals)
        revertJobs = try RevertJobs(
            context: context, channels: channels, tasks: tasks, revertMarks: observations.revertMarks, marker: marker,
            reader: workReader, redecision: redecision, statuses: trust.statuses, review: listReview)
        let discovered: DiscoveredUsers = DiscoveredUsers(
            context: context, users: users, tasks: tasks, graph: graph, marker: marker, adding: adding,
            discovery: discovery, keys: keys, withdrawals: withdrawals)
        graphWork = GraphWork(
            context: context, users: users, queues: queues, graph: graph, erasure: erasure, discovery: discovery,
            discovered: discovered, deleting: deleting)
        let answers: AnswerReader = AnswerReader(
            users: users, tasks: tasks, observations: observations, graph: graph, identities: identities,
            sightings: sightings)
        datasetCalls = DatasetCalls(
            context: context, users: users, datasets: datasets, marking: marking, passes: datasetPasses,
            needs: datasetNeeds,
            identities: identities, answers: answers, lists: lists)

        // Accounts
        accountWork = try AccountWork(
            context: context, channels: channels, users: users, identities: identities, found: found,
            sightings: sightings, answers: answers, datasets: datasets, graph: graph, graphWork: graphWork,
            erasure: erasure, discovery: discovery, deleting: deleting)
        accountReader = AccountReader(lists: lists, identities: identities)
        pastReader = PastReader(
            context: context, lists: lists, identities: identities, datasets: datasets, needs: datasetNeeds)

        // Readers
        userReader = UserReader(
            context: context, users: users, tasks: tasks, observations: observations, mismatches: mismatches,
            graph: graph, discovery: discovery, sightings: sightings)
        traceReader = TraceReader(
            context: context, users: users, tasks: tasks, leases: leases, observations: observations,
            mismatches: mismatches, discovery: discovery)
        statisticsReader = StatisticsReader(
            context: context, users: users, tasks: tasks, buckets: buckets, leases: leases, trust: trust, held: held,
            discovery: discovery)
        originReader = OriginReader(context: context, users: users, observations: observations)
    }

    /// Whether a durable job waits.
    var hasJobs: Bool {
        jobs.hasWork || graph.hasWork || revertJobs.hasWork || datasets.hasWork || accountWork.hasWork
            || acceptance.hasWork || datasetPasses.hasWork
    }

    /// Does the work that follows every log entry.
    func finishEntry() throws {
        try withdrawals.leasesEnded(graph.takeEndedLeases())
        try accountWork.finishEntry()
        for owner in graph.skipping { datasets.noteDoubt(about: owner.uid) }
        try marking.askAboutDoubted()
        try unwanted.finishEntry()
        try graphWork.finishEntry()
        try forming.formDue()
        try datasets.finishEntry(in: observations, datasetNeeds)
    }

    /// Writes pending in-memory changes to the tables.
    func flush() throws {
        try graph.ledger.flush()
        try accountWork.flush()
        try queues.flush()
        try users.flush()
    }

    /// Notes the silence before an entry with this stamp, if it shows that the shard was off.
    func noteSilence(until stamp: Timestamp) throws {
        guard stamp > context.now.adding(seconds: Downtime.silenceSeconds), context.notesDowntime,
            buckets.nextGivingUp != nil
        else { return }
        try context.noteDowntime(from: context.now, to: stamp)
    }

    /// Lets all waits begin again. Before state version 8, nobody has noted how much of them was downtime.
    func restartWaits() throws {
        if buckets.nextGivingUp != nil { try context.noteDowntime(from: Timestamp(milliseconds: 0), to: context.now) }
    }

    /// When ``purge()`` next has work to do, or must show that the shard is on.
    func nextPurge() throws -> Timestamp? {
        let givingUp: Timestamp? = buckets.nextGivingUp
        let pulse: Timestamp? =
            givingUp != nil && context.notesDowntime ? context.now.adding(seconds: Downtime.pulseSeconds) : nil
        return [
            try refusals.oldest()?.adding(seconds: Limits.refusalSeconds),
            buckets.exclusions.nextEnd.map(Timestamp.init(milliseconds:)), givingUp, pulse,
            graph.ledger.nextWakeUp, discovery.nextResumption, datasetPasses.nextPeriod,
        ].compactMap { $0 }.min()
    }

    /// Deletes expired refusals and exclusions, and fails users that were set apart for too long. The work is bounded.
    func purge() throws {
        try buckets.giveUpApart()
        try acceptance.endOverdue()
        try discovery.resumeIfDue()
        try refusals.purge(before: context.now.adding(seconds: -Limits.refusalSeconds), limit: Limits.purgeRows)
        try buckets.exclusions.purge(at: context.now, limit: Limits.purgeRows)
    }
}
