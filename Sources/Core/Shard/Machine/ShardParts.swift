import ShardMessages
import Values

/// The parts that ``ShardMachine`` hands commands and queries to, and the work that follows every log entry.
final class ShardParts: UsesUsers, UsesTasks, UsesQueues, UsesBuckets, UsesLeases, UsesRefusals, UsesObservations,
    UsesDatasets,
    UsesGraph, UsesTrust
{
    let stores: Stores
    let jobs: UserJobs
    let revertJobs: RevertJobs
    let accountWork: AccountWork

    init(_ context: ShardContext, channels: Channels) throws {
        stores = try Stores(context, channels: channels)
        jobs = try UserJobs(stores: stores)
        revertJobs = try RevertJobs(stores: stores)
        accountWork = try AccountWork(stores: stores)
    }

    // Commands
    var forming: BucketForming { BucketForming(stores: stores) }
    var adding: AddingUsers { AddingUsers(stores: stores) }
    var deleting: DeletingUsers { DeletingUsers(stores: stores) }
    var knownAnswers: KnownAnswerCalls { KnownAnswerCalls(stores: stores) }
    var granting: Granting { Granting(stores: stores) }
    var holding: LeaseHolding { LeaseHolding(stores: stores) }
    var reporting: Reporting { Reporting(stores: stores) }
    var listReview: ListReview { ListReview(stores: stores) }
    var graphWork: GraphWork { GraphWork(stores: stores) }
    var datasetCalls: DatasetCalls { DatasetCalls(stores: stores) }
    var datasetPasses: DatasetPasses { DatasetPasses(stores: stores) }
    private var marking: DatasetMarking { DatasetMarking(stores: stores) }
    var acceptance: Acceptance { Acceptance(stores: stores) }
    private var followUps: FollowUps { FollowUps(stores: stores) }
    private var discovery: Discovery { Discovery(stores: stores) }

    // Queries
    var spotCheckPolicy: SpotCheckPolicy { SpotCheckPolicy(stores: stores) }
    var leaseReader: LeaseReader { LeaseReader(stores: stores) }
    var liveLeaseReader: LiveLeaseReader { LiveLeaseReader(stores: stores) }
    var userReader: UserReader { UserReader(stores: stores) }
    var traceReader: TraceReader { TraceReader(stores: stores) }
    var statisticsReader: StatisticsReader { StatisticsReader(stores: stores) }
    var workReader: WorkReader { WorkReader(stores: stores) }
    var originReader: OriginReader { OriginReader(stores: stores) }
    var accountReader: AccountReader { AccountReader(stores: stores) }
    var pastReader: PastReader { PastReader(stores: stores) }
    var datasetNeeds: DatasetNeeds { DatasetNeeds(stores: stores) }
    var batches: DiscoveryBatches { DiscoveryBatches(stores: stores) }
    var discovered: DiscoveredUsers { DiscoveredUsers(stores: stores) }
    var lists: ListSource { ListSource(stores: stores) }

    /// Whether a durable job waits.
    var hasJobs: Bool {
        jobs.hasWork || graphWork.hasWork || revertJobs.hasWork || datasets.isErasing || accountWork.hasWork
            || acceptance.hasWork || followUps.hasWork || datasetPasses.hasWork
    }

    /// Takes over the registry's configuration, and starts the work that its changes cause.
    func configure(_ configuration: DomainConfiguration) throws {
        let oldVersion: VersionInForce = context.version
        let oldLimits: [Int]? = context.listLimits
        let oldSampled: [ServiceName] = context.sampledServices
        let oldServices = context.configuration.services
        try context.configure(configuration)

        func versionBrings(_ feature: VersionInForce.Feature) -> Bool {
            context.version.includes(feature) && !oldVersion.includes(feature)
        }
        if versionBrings(.contacts) { try datasets.catalog.countEarlierNotes() }
        if context.listLimits != oldLimits { datasetPasses.beginAll() }
        if versionBrings(.departuresByTies) { datasetPasses.beginWhereTiesShowMembership() }
        if versionBrings(.openRequests) { datasetPasses.beginReviewOfAnswers() }
        if versionBrings(.downtime) { try restartWaits() }
        try trust.review(oldSampled.filter { !context.sampledServices.contains($0) })
        if context.version.includes(.endingWaits) {
            let unsorted = context.sampledServices.filter { versionBrings(.endingWaits) || !oldSampled.contains($0) }
            try trust.review(unsorted, roles: [.main, .mixed])
        }
        if versionBrings(.endingWaits) { try acceptance.searchHeldBuckets() }
        if versionBrings(.taskReasons) { try OldLogTasks(stores: stores).beginTakeover() }
        if context.version.includes(.taskReasons) {
            try CrawlSteering(stores: stores).takeOrders(since: oldServices)
        } else {
            try OldLogCrawlSteering(stores: stores).takeOrders(since: oldServices)
        }
        leases.noteAllLive()
    }

    /// Does the work that follows every log entry.
    func finishEntry() throws {
        try followUps.finishEntry()
        try OldLogWithdrawals(stores: stores).leasesEnded(graph.takeEndedLeases())
        try accountWork.finishEntry()
        for owner in graph.skipping { datasets.noteDoubt(about: owner.uid) }
        try marking.askAboutDoubted()
        if context.version.includes(.taskReasons) {
            try OldLogDiscovery(stores: stores).sendClaims()
            try TaskReview(stores: stores).finishEntry()
        } else {
            try OldLogUnwantedTasks(stores: stores).finishEntry()
            try OldLogDiscovery(stores: stores).sendClaims()
            try OldLogListFollowing(stores: stores).finishEntry()
        }
        try forming.formDue()
        try HeldUsers(stores: stores).finishEntry()
        try datasets.finishEntry(in: observations, datasetNeeds)
    }

    /// Frees what a log entry or a query has kept of the rows that it has read.
    func forgetRecent() {
        users.forgetRecent()
        tasks.table.forgetRecent()
        observations.recentChecks.forget()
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
        guard stamp > context.now.adding(seconds: Downtime.silenceSeconds), context.version.includes(.downtime),
            buckets.nextGivingUp != nil || stamp.era > context.now.era
        else { return }
        try context.noteDowntime(from: context.now, to: stamp)
    }

    /// Protects what is under way if the shard's time leaps forward, since a clock may have been set and no time has passed.
    func noteLeap(to stamp: Timestamp) throws {
        // An idle shard is silent until its next purge, so only a longer silence is a leap.
        let silenceEnd: Timestamp = stamp.adding(seconds: -Limits.latePurgeSeconds)
        guard silenceEnd > context.now.adding(seconds: Limits.refusalSeconds) else { return }
        // The entry that brings state version 11 can also be the first of an era.
        guard context.version.includes(.eras) || stamp.era > 0 else { return }
        // An order from a node whose time has leapt first can still be valid.
        try refusals.keepAll(from: stamp)
        if silenceEnd > context.now.adding(seconds: Limits.uploadSeconds) {
            try datasets.catalog.keepUploads(from: stamp)
        }
        if stamp.era > context.now.era { users.endResultHistory(at: stamp) }
    }

    /// Lets all waits begin again. Before state version 8, nobody has noted how much of them was downtime.
    private func restartWaits() throws {
        if buckets.nextGivingUp != nil { try context.noteDowntime(from: Timestamp(milliseconds: 0), to: context.now) }
    }

    /// When ``purge()`` next has work to do, or must show that the shard is on.
    func nextPurge() throws -> Timestamp? {
        let givingUp: Timestamp? = buckets.nextGivingUp
        let pulse: Timestamp? =
            givingUp != nil && context.version.includes(.downtime)
            ? context.now.adding(seconds: Downtime.pulseSeconds) : nil
        return [
            try refusals.oldest()?.adding(seconds: Limits.refusalSeconds),
            buckets.exclusions.nextEnd.map(Timestamp.init(milliseconds:)), givingUp, pulse,
            OldLogDiscovery(stores: stores).nextWakeUp, discovery.nextResumption, datasetPasses.nextPeriod,
            graph.ledger.walkDeadline, trust.nextSearch,
        ].compactMap { $0 }.min()
    }

    /// Deletes expired refusals and exclusions, and fails users that were set apart for too long. The work is bounded.
    func purge() throws {
        try buckets.giveUpApart()
        try acceptance.endOverdue()
        if let due = trust.nextSearch, due <= context.now { try acceptance.searchHeldBuckets() }
        try discovery.resumeIfDue()
        try CrawlWalk(stores: stores).endIfDue()
        try refusals.purge(before: context.now.adding(seconds: -Limits.refusalSeconds), limit: Limits.purgeRows)
        try buckets.exclusions.purge(at: context.now, limit: Limits.purgeRows)
    }
}
