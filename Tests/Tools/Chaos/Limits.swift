/// Every limit of a run, with its reason.
enum Limits {
    /// A cluster of this size has these zones.
    static let nodesInZones = 9
    static let zones = ["a", "b", "c"]
    // The service under test. Durations are short, so that a run of minutes covers every way a lease can end.
    static let bucketSize = 10
    static let leaseSeconds = 8
    static let graceSeconds = 3
    static let maxLeaseSeconds = 60
    static let coolDownSeconds = 1
    static let epochSeconds = 5
    static let shards = 16
    static let largeShards = 4

    /// With three nodes, this many volunteers keep two cores at most half busy.
    static let volunteers = 8
    /// The timeout of a call. It allows for an election and a retry inside the node.
    static let callPatience = 6.0
    /// A node on this machine accepts at once or not at all.
    static let connectPatience: Int64 = 1
    /// The maximum number of attempts for one request.
    static let attempts = 12
    /// Waiting users: enough to keep all volunteers busy, and few enough to finish soon after the operator stops.
    static let waitingUsers = 400
    static let addedAtOnce = 25
    /// The default rate limit. A volunteer stays far below it, and a flood exceeds it at once.
    static let requestsPerSecond = 100
    /// Enough parallel requests to hit the rate limit on two busy cores, while leaving connections for others.
    static let floodAtOnce = 24

    /// So few datasets that most uploads replace one.
    static let datasets = 3
    /// Rows of a file. The larger ones need several reads of the shards for an export.
    static let datasetRows = 20...400
    /// The pause between calls about datasets, in seconds. An upload writes to every shard, and must not crowd out leases.
    static let datasetPause = 0.3...1.2

    /// The share of their throughput that clients must keep during a flood. About 0.8 is normal; the margin is for a
    /// busy machine.
    static let shareInFlood = 0.2

    // Faults.
    static let calmSeconds = 3.0...6.0
    static let faultSeconds = 2.0...8.0
    /// The chance that one more fault joins those of a step. Half of the faults stay alone, and show their own effect.
    static let overlapPercent: Int = 50
    /// When an overlapping fault begins: before the shortest fault ends.
    static let companionDelay: ClosedRange<Double> = 0...1.5
    /// A revert is requested up to this long before each fault: about the time that a small one takes.
    static let revertLeadMilliseconds: UInt64 = 80
    /// The crawl and the outreach add work for this share of the time of faults. They finish and read their results in
    /// the rest, so that they do not make the run longer.
    static let crawlShare = 0.8
    /// The longest time from a grant to the report of a volunteer that waits for the lease to expire.
    static let latestSubmitSeconds = Double(leaseSeconds + graceSeconds) + lateBy.upperBound
    /// The delay of a late report after its lease has certainly expired, in seconds.
    static let lateBy = 0.5...3.0
    /// A node with a few thousand users is ready in a second. The margin is for a busy machine.
    static let readySeconds = 60.0
    /// Moving a node's replicas normally takes seconds.
    static let settleSeconds = 120.0
    static let stopSeconds = 30.0
    /// A shorter timeout for stopping the nodes of an interrupted run.
    static let hurriedStopSeconds = 10.0
    /// Timeout for the checks after a signal. A long history takes about half a minute.
    static let afterSignalSeconds = 120.0
    /// Signals within this interval count as one, which was sent to both the process and its group.
    static let sameSignalSeconds = 1
    /// The space for the data of replaced nodes. Half an hour produces dozens of them.
    static let removedDataBytes = 1 << 30
    /// Timeout for the work that is left after the last fault: a few hundred users and some abandoned leases.
    static let drainSeconds = 180.0
    /// Timeout for the exit of a node with a full disk. It notices at its next write, and it writes constantly.
    static let endSeconds = 60.0
    /// Free space on a small disk: enough for a node to start, and quick to fill.
    static let smallDiskKiB = 16 << 10
    /// Writes per second on a slow disk. A group commit then takes 0.1 s or more.
    static let slowWrites = 10...40
    /// How far a clock jumps, in seconds: far beyond the half second that is tolerated.
    static let jumpSeconds = 2.0...60.0
    /// The seconds that a drifting clock gains or loses per second.
    static let driftRate = 0.1...0.4
    /// A clock drifts in steps, each too small to count as a jump.
    static let driftStepSeconds: Double = 1
    /// The errors that clocks share. One outlasts leases and uploads, and the other also keys and certificates.
    static let clockErrors: [(seconds: Double, text: String)] = [(3600, "an hour"), (400 * 86_400, "400 days")]
    /// Work must go on within this time after the clocks are right.
    static let clockHealingSeconds: Double = 30
    /// Nodes announce their time once a second. Until they have heard each other, they may still use the wrong one.
    static let clockNewsSeconds: Double = 3
    /// Enough for a start and an election.
    static let blindStartSeconds: Double = 4
    /// A leader whose clock jumped hands over in about a second. The margin is for a busy machine.
    static let skewSeconds = 20.0
    /// Old enough that a certificate (90 days, renewed after 60) is due, or has expired.
    static let certificateDays = 62...95
    /// The remaining validity at which a certificate is due.
    static let dueDays: Double = 30
    static let renewalSeconds = 30.0
    /// The base delay of packets, in seconds. A packet takes up to twice as long.
    static let packetDelay = 0.005...0.06
    /// Packet loss in percent: that of a bad radio link, or worse.
    static let packetLoss = 2...20
    static let packetsReordered = 10...50
    /// The duration of each pause and each run of a stuttering node, in seconds.
    static let pulse = 0.05...0.4

    // The status, and the cost of faults.
    /// How long every shard has to take a write after a kill. An election needs two seconds at most. The margin is for a
    /// busy machine, and a lasting fault outlasts it.
    static let trialSeconds: Double = 20
    /// The fewest attempts at that write, in case the whole machine pauses.
    static let trialAttempts: Int = 4
    /// The users of that write. They miss one of 16 shards once in 25,000 times.
    static let trialUsers: Int = 200
    /// How long the status is read during a lasting fault: several times, since a late report can hide a wrong promise.
    static let readingSeconds: Double = 3
    /// Added to a wait for a time of day, because timers use another clock.
    static let timerMargin: Double = 0.01
    /// Longer than the ten seconds between checkpoints, at which the other nodes compact their logs.
    static let absenceSeconds: Double = 12
    /// The size in the shards' files of what a node misses before it returns behind a slow link. It is half as large in
    /// the logs.
    static let backlogMegabytes: Int = 5
    /// The slow link needs 20 s for that backlog from the logs, and 40 s for copies of the shards.
    static let slowLinkBits: Int = 1_000_000
    /// The least that an IPv6 link must carry. Appends exceed it, and heartbeats do not.
    static let largestPacketBytes: Int = 1280
    /// How long a name hangs before a node restarts. By then the others have begun to look it up.
    static let hangingSeconds: Double = 4
    /// The wait before elections are counted, in addition to the pause between faults. Nodes have then forgotten a
    /// wrong clock.
    static let afterEffectSeconds: Double = 2
    /// How long leaders may take to return to their places before a calm period.
    static let restSeconds: Double = 15
    /// Half of the skew at which a node gives up its leaderships.
    static let harmlessSkewSeconds: Double = 0.25

    /// The users and rows of the work around a recovery: enough that nearly every shard gets some.
    static let newUsers: Int = 80

    /// Twice a lease and its grace period. By then the last expiry has reached the client's home.
    static let lastLeaseSeconds = 2.0 * Double(leaseSeconds + graceSeconds)
    /// Timeout for the digests of all replicas.
    static let digestSeconds = 60.0
    /// The number of parallel reads of the final state.
    static let readers = 16
}
