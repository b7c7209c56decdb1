import NIOCore

/// The sizes of a measurement, each with its reason.
enum Limits {
    /// Users stored: the size for which the goals are given.
    static let users = 1_000_000
    /// Users stored when instructions are counted: so many that no shard runs out of whole buckets.
    static let countedUsers = 100_000
    /// Buckets before the count. Nearly every shard has then prepared its statements.
    static let warmingBuckets = 48
    /// Buckets whose instructions are counted: enough to even out the random choice of shards.
    static let countedBuckets = 128
    /// How many times slower than real time the counted node's clock runs. Its first checkpoint is due after half a
    /// second, which is then a quarter of an hour: later than the end of the count, even on a slow machine.
    static let clockSlowness = 2000
    /// The time limit of the count, which takes about half a minute.
    static let countingSeconds = 600
    /// The most instructions for each checked user: the count of release 0.6.0 on Debian 12, and 3 % more. Two counts of
    /// one program differ by less than 1 %.
    static let instructionsPerUser = 1.03 * 18_100
    /// The same for each follow, in a first list and in an unchanged one. Those counts differ by about 1 %.
    static let instructionsPerFollow: (first: Double, unchanged: Double) = (1.03 * 46_300, 1.03 * 21_700)
    /// Concurrent volunteers: the number for which the goals are given.
    static let volunteers = 16
    /// Users of a bucket: the platform's 180 look-ups in 15 minutes, and the service's default.
    static let bucketSize = 180
    /// Reports in one transaction of the baseline: one for each volunteer.
    static let submitsPerTransaction = 16
    /// Tasks of the baseline: 375 whole transactions, so that it runs for some seconds, checkpoints included.
    static let baselineTasks = 375 * submitsPerTransaction * bucketSize
    /// How many of the users the load phase takes; the rest is for the latencies at half of that load.
    static let loadShare = 0.55
    /// The time limit of a phase, so that a slow run still ends.
    static let phaseSeconds = 45
    /// Timeout for a start. The goal is 2 s with a million users, but under callgrind an empty node needs 15 s.
    static let readySeconds = 180
    /// Timeout for stopping a node, as in the scripts.
    static let stopSeconds = 30
    /// Timeout for background work: marking, compaction and checkpoints.
    static let settleSeconds = 90
    /// A node counts as idle when its folder keeps its size for this time. Checkpoints are ten seconds apart.
    static let quietSeconds = 12
    /// Long enough for two heartbeats, two checkpoints and a tick of every slower timer.
    static let idleSeconds = 10
    /// Empty answers in a row after which a volunteer stops.
    static let emptyAnswers = 200
    /// The size of a measured cluster: the smallest that survives the loss of a node.
    static let nodes = 3
    /// How often a leader is killed: enough for a median and a worst case.
    static let kills = 20
    /// How often a leader is paused and resumed.
    static let pauses = 3
    /// How long a fault is observed: twice the longest allowed gap after a kill.
    static let watchSeconds = 3
    /// Timeout for rebalancing, which normally takes seconds.
    static let balanceSeconds = 120
    /// Users that PostgreSQL checks for the comparison: seconds of work.
    static let comparedUsers = 150_000
    /// Users of one turn at a cluster: more than it takes for the spot checks of 16 shards to fill a lease on each.
    static let usersPerTurn: Int = 75_000
    /// The writer's timeout for one call. It then tries the next node.
    static let writerPatienceMilliseconds: Int64 = 1000
    /// Users per call of the writer. Each call then reaches nearly all of 16 shards.
    static let usersPerWrite = 50
    /// The data of each node when nodes are rebooted: so much that copying it would miss every goal.
    static let rebootMegabytes: Int = 1000
    /// How long a rebooted node is away. The others compact their logs meanwhile, at their next checkpoint.
    static let rebootSeconds: Int = 12
    /// The interval of steady writes: 1,000 users a second, which leaves two cores room for catching up.
    static let steadyWritePause: Duration = .milliseconds(50)
    /// Timeout for copies of that data. A gigabyte takes about 20 s for each node.
    static let copySeconds: Int = 600
    /// The maximum size of a response. The longest expected is a lease of 180 users, about 12 KiB.
    static let responseBytes = 16 << 20
    /// Volunteers start after this delay, when all TLS handshakes are complete.
    static let handshakes = TimeAmount.milliseconds(500)
    /// Rounds of work that finish no user before a measurement fails.
    static let idleRounds = 10

    /// The mean length of a list when storing is measured: what an active account follows.
    static let longList = 200
    /// The default bucket size of `followings`.
    static let listsPerBucket = 4
    /// Timeout for storing all long lists; ten times what raw SQLite needs on a slow machine.
    static let storingSeconds = 600
    /// The mean length of a list in discovery: the goal names ten relations for each user.
    static let shortList = 10
    /// The bucket size in discovery. A report then has as many relations as one with long lists.
    static let discoveryBucket = listsPerBucket * longList / shortList
    /// Users whose followers are compared with the graph: two for each shard on average.
    static let sampledUsers = 32
    /// Names in one recheck or one part of a list.
    static let namesPerCall = 1000
    /// The default page size of a listing.
    static let pageSize = 100
    /// Pages that the baseline reads; enough for a median.
    static let pageReads = 100
    /// How long pages are read under load: more than one checkpoint interval.
    static let readingSeconds = 15

    /// Users that are checked before trust is measured: several buckets for each volunteer.
    static let usersUntilTrusted = 20_000
    /// Turns of each of two compared nodes or clusters. A turn lasts about a second with a million users.
    static let turns = 4

    /// The round trip to the stand-in for Bluesky: that of a nearby data centre.
    static let roundTrip = TimeAmount.milliseconds(30)
    /// The most actors that Bluesky takes in one `getProfiles`.
    static let profilesPerRequest = 25
    /// The sizes of the files for which the goals of `check` and of datasets are given.
    static let liveHandles = 1000
    static let checkedRows = 100_000
    static let checkedColumns = 20
    static let datasetColumns = 10
    /// Rows of the large file in a quick run: several batches and pages.
    static let quickRows = 5000
    /// One of so many accounts of the large file is gone. Each costs a request of its own.
    static let goneOneIn = 500
    /// How often a command's peak memory is read. Only what it allocates in its last interval is missed.
    static let memoryPoll = TimeAmount.milliseconds(10)
}
