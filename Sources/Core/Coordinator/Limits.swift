import Consensus
import HashRing

/// The coordinator's limits and timeouts, with their reasons.
package enum Limits {
    /// Bytes of a dataset's rows in one command, unless one row is larger. A log entry may have 256 KiB.
    static let bytesPerCommand: Int = 128 * 1024
    /// Commands of one fan-out that are under way in one shard: keeps the log busy and the memory small.
    static let commandsPerShard = 2
    /// The same for all shards together. A thousand at once would delay the heartbeats behind them.
    static let commandsPerFanOut: Int = 128
    /// Pending requests on this node. Each has a few hundred bytes of state.
    static let requestsUnderWay = 8192

    /// What applying a report costs, in units of one verdict: the report itself, and each account in a list.
    static let reportCost: (base: Int, listedUser: Int) = (20, 5)
    /// The cost of the reports that a thread may have under way. At first, that is ten buckets or four pages of follows.
    static let reportWindow: (least: Int, first: Int, most: Int) = (500, 2000, 200_000)
    /// That window grows while a committed entry waits less than `short` for the applier, and shrinks beyond `long`. A
    /// read waits as long, and an operator's command makes several in turn.
    static let applyDelay: (short: Duration, long: Duration) = (.milliseconds(50), .milliseconds(150))
    /// If reports wait less than `short`, more leases may be under way, and beyond `long` fewer. A report is refused
    /// after `most`, which leaves the others time to finish within `requestTimeout`.
    static let reportWait: (short: Duration, long: Duration, most: Duration) = (
        .milliseconds(500), .milliseconds(1500), .seconds(6)
    )
    /// How long a lease request waits for its turn, and the retry delay if it gets none.
    static let leaseTurn: (wait: Duration, retrySeconds: Int) = (.seconds(2), 5)
    /// The most leases that one request counts as: a client's default cap.
    static let leasesPerTurn: Int = 10
    /// After this many announcement intervals in which no lease request has waited, leases are no longer paced. That is
    /// longer than the retry delay.
    static let calmChecks: Int = 10
    /// For this many announcement intervals, a node remembers why leases are paced. That covers the calm ones.
    static let strainChecks: Int = 3 * calmChecks
    /// A disk is blamed if its writes wait so long, and so many times as long as those of most other nodes.
    static let slowDisk: (milliseconds: Int, factor: Int) = (50, 4)

    /// Clients, and lease holders, in a shard leader's credential cache: about 1 MB for each kind. A miss costs one
    /// query.
    static let knownCallers = 8192

    /// Report rows that a leader logs per leased user. One is normal. The rest allows for corrections and for
    /// duplicates that several processes of one volunteer send at once.
    static let rowsPerLeasedUser = 16

    /// How long a request may take, as the interface promises.
    package static let requestTimeout = Duration.seconds(10)

    /// How much longer the dry run of a revert may take. It reads every observation of the client.
    static let workCountPatience = Duration.seconds(50)
    /// The retry delay after a refusal because of overload or a missing leader.
    static let busyRetrySeconds = 1
    /// After an empty answer, so many clients of a service are told to return to this node in each of the next seconds.
    static let retriesPerSecond: Int = 5
    /// The retry delay of the others. With it, the most clients that a node takes send about 120 requests a second for each
    /// service. It is shorter than a connection may stay idle.
    static let crowdRetrySeconds: ClosedRange<Int> = 20...50
    /// A long poll that watches other services is also ended by work that has come so long before it. Its client has heard of
    /// older work in its last answer.
    static let gapBetweenPolls: Duration = .seconds(1)
    /// How long after its booked second a client still counts as one that returns early. A tab pauses for at least two seconds.
    static let retryLatenessSeconds: Int64 = 3
    /// The shards that a lease request previews together, if the first has no work for its client.
    static let previewsAtOnce: Int = 64
    /// The retry delay when the cap is reached. It can be long, because the client knows when it ends a lease.
    static let capRetrySeconds = 5
    /// For how long a lease request goes from shard to shard, beyond its wait. The rest of `requestTimeout` is for the step
    /// that is then under way: a preview and two commits.
    static let leaseSearch: Duration = .seconds(4)
    /// Reservation rounds of one lease request.
    static let reserveRounds = 4
    /// Leases for which one request may ask; apply clamps to the cap.
    static let leasesPerRequest = 1000
    /// Long polls woken by one increase of available work.
    static let wakesAtOnce = 256

    /// Background commands are proposed together with the next urgent command, or at the next multiple of this time.
    static let proposalGrid = Duration.milliseconds(20)
    /// The batching delay of `granted` commands. Its only effect is that the slot stays undecided at its home shard.
    static let settlementDelay = Duration.milliseconds(50)
    /// The batch size at which a home shard's `granted` commands are sent before that delay ends.
    static let settlementsAtOnce = 64

    /// Networks tracked per shard, a few hundred bytes each. An attacker who can fill the table already has that many
    /// budgets.
    static let sourcesPerShard = 2048
    /// Networks in one command: 256 with thirteen bins are below 30 KiB.
    static let sourcesPerCommand = 256
    /// The batching delay for writing counts of shown users. A crash loses the counts of this period.
    static let sourceDelay = Duration.milliseconds(100)
    /// The batching delay for counts of reported users. Losing them only makes a budget slightly smaller.
    static let resultsDelay = Duration.seconds(1)
    /// Each node may use a tenth of a network's budget while the leader that counts it is unavailable.
    static let uncountedShare = 10
    /// A node's credit in one network's budget: enough for so many requests, and at most so many users. A crash can lose it.
    static let credit: (requests: Int, users: Int) = (16, 4096)
    /// Unused credit goes back after this time, so a lowered budget or a busier node does not wait long for it.
    static let creditLife: Duration = .seconds(1)
    /// The retry delay when a network's budget is exhausted. Results from its other clients soon make room.
    static let sourceRetrySeconds = 5

    /// Events in one delivery: about 10 KiB encoded.
    static let eventsPerDelivery = 128
    /// Undelivered events kept in memory per pair of shards; more are read from the outbox again.
    static let eventsKept = 1024
    /// The number of delivered events at which they are acknowledged early.
    static let acknowledgedEvents = 64
    /// The batching delay of acknowledgements. They only free outbox rows.
    static let acknowledgementDelay = Duration.seconds(1)
    /// The round in which passed spot checks and pointers to accounts are delivered, unless another event takes them along.
    static let routineDelay = Duration.seconds(1)
    /// The rounds of so many targets begin together, and share writes and messages. The next targets follow one step
    /// later, so that no turn of the coordinator takes long.
    static let targetsInStep: Int = 128
    /// Enough steps for the most shards that a cluster can have.
    static let stepsInRound: Int = ShardID.valid.count / targetsInStep
    /// Deliveries of rounds that are under way at the same time. With commits of 20 ms, that allows 3,200 a second.
    static let deliverySlots: Int = 64
    /// Outboxes that are read at the same time. A node that takes over hundreds of shards may find one for each pair.
    static let outboxReads: Int = 256
    /// The round in which failed deliveries are repeated.
    static let deliveryRetry = Duration.milliseconds(200)

    /// The least time between two rounds of discovery. The more shards a list is spread over, the fewer names each gets, so
    /// the longer they are gathered. Up to 16 shards nothing waits. Events that can come for every pair of shards use it too.
    static func discoveryRound(shards: Int) -> Duration { .milliseconds(min(10 * max(0, shards - 16), 1000)) }
    /// The longest that a list waits for others, whatever its shard's clock says.
    static let longestGathering: Duration = .seconds(1)
    /// The pause after a round of discovery that has achieved nothing. It doubles, because each round logs a few entries.
    static let discoveryRetry: (first: Duration, longest: Duration) = (.milliseconds(25), .seconds(3))
    /// The size of a batch, in chunks of 32 names. A round holds about 130,000 names at most, which take 20 MB. A batch has at
    /// most 2,000, and fewer in a small cluster, so that each target can add its part in one entry.
    static func chunksPerBatch(sources: Int, shards: Int) -> Int { min(64, 15 * shards, 4096 / sources) }
    /// Names in one look-up. It occupies the shard's applier for about ten milliseconds.
    static let namesPerLookUp: Int = 2000

    /// How often a client's last access is written, at most.
    static let touchInterval = Duration.seconds(60)
    /// The batching delay of `touch` commands.
    static let touchDelay = Duration.seconds(2)
    /// Clients in one touch.
    static let clientsPerTouch = 256
    /// Clients remembered as touched within the interval. The set is cleared when it is full.
    static let touchedClients = 100_000

    /// Leases in one lapse or release; each may put a whole bucket back, which is one row.
    static let leasesPerExpiry = 64
    /// The retry delay of a `lapse` or `release` that had no effect yet.
    static let expiryRetry = Duration.seconds(1)

    /// The retry delay of a failed recovery step.
    static let recoveryRetry = Duration.milliseconds(500)
    /// The retry delay of a registration that arrived during an unregistration.
    static let registrationRetry = Duration.milliseconds(100)
    /// The interval of checks for overdue tasks. An alarm may be this late.
    static let waitWatch = Duration.seconds(60)
    /// How often a shard is purged at most.
    static let purgeInterval = Duration.seconds(1)
    /// Queries for one page of a listing before a partial page is returned.
    static let queriesPerPage = 256
    /// The most shards that such a page asks at once. It may have to drop all but one of their answers.
    static let shardsListedAtOnce: Int = 16
    /// The relations that the record of a user shows, as the interface promises.
    static let relationsInUser = 100
    /// The time limit of the search for them. After that, the record shows the newest that were found.
    static let newestRelationsPatience = Duration.seconds(2)
    /// How long counts wait for discovery. A list of a few hundred names takes five commits, and a round takes one.
    static let countsPatience = (rounds: 24, time: Duration.milliseconds(300))
    /// The longer wait that applies if the counts would wrongly show that no work is left.
    static let finalCountsPatience = (rounds: 2000, time: Duration.seconds(5))
    /// How long a request that started a job waits for the job's end before it answers.
    static let jobWait = Duration.seconds(8)

    /// Invites that are neither expired nor used up.
    package static let invites = 1000
    /// Invites that are still listed after they have ended.
    static let spentInvites: Int = 50
    /// Opened sign-in links and ended sessions that have not expired yet. Each takes 40 bytes.
    static let spentTickets: Int = 2000
    /// Operators of a cluster: people and programs that run it, each with a token of its own.
    package static let operators = 100
    /// Revoked operators that are remembered, so that an old request queued on a stopped node cannot restore them.
    static let revokedOperators = 100
    /// How long a new, unused operator may be created again with another token, in case the answer with the first token
    /// was lost.
    static let operatorRetrySeconds = 600
    /// The minimum interval between writes of an operator's last use. The value only serves to find unused tokens.
    static let operatorUseSeconds = 3600
    /// Services of a cluster that are not revoked.
    package static let services = 100
    /// Entries of the registry's log kept before they are compacted.
    static let registryEntriesKept: UInt64 = 64
    /// The registry's image lists the clients of every invite. For so many of them, one more use may stay in the log alone.
    /// So a use causes about 600 bytes of images, however long the lists are.
    static let imageClientsPerLoggedUse: Int = 64

    /// Members of a cluster, including joining ones: twice the largest ring whose balance is tested.
    static let members = 400
    /// Removed nodes that are remembered and refused. Far more than ever leave a cluster.
    static let removedNodes = 4096
    /// How many names of removed nodes, and how many retired cluster secrets, are remembered.
    static let removedNames: Int = 1024
    /// An invite link stays valid through this many removals of nodes, and so does a `ca.pem` for its last day. Each
    /// removal leaves a kilobyte of certificates in the registry, and half of that in the handshakes of that day.
    package static let successions: Int = 16
    /// A member with a TCP link counts as cut off from UDP if no datagram has come from it for this time, plus two
    /// seconds for each member. A member probes every other member at least once in two rounds.
    static let gossipSilence: Duration = .seconds(10)
    /// How long a datagram or an announcement shows that its sender runs. One of three nodes probes each other one at
    /// least every three seconds.
    static let signOfLife: Duration = .seconds(4)
    /// Join tokens that are neither expired nor used up.
    static let joinTokens = 1000
    /// Gossip keys accepted for decryption: the previous, the current and the next.
    static let gossipKeys = 3
    /// The length of ``ClusterSecrets/crossCertificates``. Old logs replay by it, so it must not change.
    static let crossCertificates = 8
    /// Former peer addresses kept per member, so that it is found if it moves back.
    static let formerPeers = 3
    /// How long a key rotation waits for all live members: two push-pull rounds. A member that is later gets the key
    /// over its links and is cut off from gossip until then.
    static let gossipKeyTimeout = Duration.seconds(60)

    /// Pending remote calls: a few for each pending request.
    static let callsUnderWay = 32_768
    /// How often a call is sent before it fails.
    static let callAttempts = 4
    /// How long a call to another node may take: less than a request, so that its caller can still answer.
    static let callTimeout = Duration.seconds(8)
    /// How long a request or call waits for a leader. An election after a broken link takes a fifth of this, and a node
    /// in a minority still answers within a second.
    static let leaderWait = Duration.milliseconds(800)
    /// How long a former leader waits for the outcome of its proposals. The next leader commits or overwrites them
    /// within a few round trips.
    static let proposalOutcomeTimeout = Duration.milliseconds(600)
    /// How long a leader, or a leader's quorum, may be silent before pending requests fail, and the check interval.
    /// This is four heartbeats, so callers are answered within a second of the last one.
    static let silence = Duration.milliseconds(650)
    static let silenceGrain = Duration.milliseconds(150)
    /// How long a removal waits for a shard's majority. That covers a short pause of a node, the election and another
    /// survey, and leaves time for the rest of the request.
    static let majorityWait: Duration = .seconds(6)
    /// A leader is forgotten after this many announcement intervals in which nothing has confirmed it.
    static let unconfirmedChecks: Int = 4
    /// The timeout for a node's report.
    static let reportTimeout = Duration.seconds(1)
    /// The timeout for other nodes to deliver pending events to a home shard.
    static let drainTimeout = Duration.milliseconds(500)
    /// A shard's first digest after a start is due after this time, and one `spacing` later for each further shard.
    static let firstDigest: (delay: Duration, spacing: Duration) = (.seconds(600), .seconds(60))
    /// The time between two digests of a shard, and the delay before a failed digest is retried. The two add up to a
    /// day.
    static let digestInterval: (regular: Duration, retry: Duration) = (.seconds(23 * 3600), .seconds(3600))
    /// The pause before a replica compares its digest. An operator who asked for digests sees a difference first.
    static let digestComparisonPause: Duration = .seconds(3)
    /// How long a finding of damage is still shown, so that an operator sees it although it was repaired at once.
    static let findingLifetime: Duration = .seconds(24 * 3600)
    /// The timeout and polling interval for the digests of all replicas.
    static let digestTimeout = Duration.seconds(5)
    static let digestRetry = Duration.milliseconds(50)
    /// Shards that are asked for their digests at the same time, and how long the followers of the last ones may lag.
    static let digestsAtOnce: Int = 32
    static let digestLag: Duration = .seconds(2)
    /// How often a shard is asked in such a round. The pauses between the attempts outlast an election.
    static let digestAttempts: Int = 3

    /// A batch of Raft messages ends once its entries have this size.
    static let raftBatchBytes: Int = 1 << 20
    /// Heartbeats of all groups are sent at multiples of this, so that they share a message.
    static let heartbeatGrid = Duration.milliseconds(150)
    /// Raft's heartbeat interval. It is below the grid, so that a timer that fires late does not skip the next multiple.
    private static let heartbeatInterval = Duration.milliseconds(100)
    /// The Raft settings of every replica, whether it was restored or created. Each node acts on its own replica of the
    /// registry. No request waits for a follower of a shard.
    static func raftSettings(for group: GroupKey) -> Consensus.Settings {
        var settings = Consensus.Settings(heartbeatInterval: heartbeatInterval)
        settings.sendsCommitAtOnce = group == .registry
        settings.sparing = group == .registry ? nil : sparing
        return settings
    }
    /// What a shard's leader holds back for a spare voter. That voter stays well within `transferLag`, and a large entry
    /// goes out at once. The patience is above a usual commit under load, and is rounded up to `proposalGrid`.
    private static let sparing: Consensus.Settings.Sparing = Consensus.Settings.Sparing(
        entries: Int(transferLag) / 2, bytes: 64 * 1024, patience: .milliseconds(20))
    /// The interval of announcements. New work is known on all nodes within a second.
    static let announcementInterval = Duration.milliseconds(900)
    /// A disk has stalled if one job stays first in its queue for this many announcement intervals: about 11 seconds. Any
    /// request that waited for it has timed out by then.
    static let stalledChecks = 12
    /// A replica declines leadership if one disk job stays first in its queue for this many announcement intervals.
    static let busyChecks = 9
    /// Replaces `stalledChecks` while a snapshot is taken: ten minutes. A change of leader discards the snapshot, so
    /// with a short limit a large shard would never be copied.
    static let snapshotChecks = 667
    /// Committed entries that a stalled follower keeps in memory for its applier. It then accepts no more.
    static let stalledEntries: UInt64 = 20_000
    /// How far a clock may be from its peers' median, in milliseconds.
    static let clockSkew: Int64 = 500
    /// The largest difference between two clocks that are both within `clockSkew`.
    static let clockDistance = Duration.milliseconds(2 * clockSkew)
    /// Announcements agree if their delays differ by at most this many milliseconds.
    static let steadyDelay: Int64 = 150
    /// For how many intervals a peer's announcements must agree before its clock counts as slow.
    static let steadyIntervals: Int = 4
    /// The longest delay of a new link's first message, in milliseconds. A much shorter silence closes the link.
    static let firstMessageDelay: Int64 = 10_000
    /// A new era begins if the clocks are this far behind a group's time. A smaller step is waited out: it stops grants
    /// for as long as it exceeds `requestTimeout`.
    static let clockSetBackSeconds: Int = 15
    /// While no new era begins, the alarm is repeated about once a minute.
    static let checksPerClockAlarm: Int = 60
    /// How much later a replica with a skewed clock or a stalled disk campaigns. By then, the election timeout of every
    /// other voter has passed.
    static let lateCampaign: Duration = .seconds(2)

    /// The delay from a broken link to the leader until the first follower campaigns. The others have noticed by then.
    static let successionDelay = Duration.milliseconds(20)
    /// The extra delay for each further follower. An election takes two round trips and a disk write.
    static let successionStep = Duration.milliseconds(120)
    /// The retry delay of such a campaign.
    static let successionRetry = Duration.milliseconds(250)

    /// How often a leader compares its group with the ring, and how soon after a step.
    static let rebalancingInterval = Duration.seconds(1)
    static let rebalancingStep = Duration.milliseconds(100)
    /// Shards led here that get new replicas at the same time. Creating so many files holds up the other shards of the
    /// receiver for a few tenths of a second.
    static let copiesAtOnce = 16
    /// How long a copy counts among those, so that a stuck receiver holds up no other.
    static let copyTurn: Duration = .seconds(30)
    /// How long a new leader waits before it transfers leadership for balance: five gossip rounds. By then it knows
    /// whether the previous leader is shutting down.
    static let minimumLeadership = Duration.seconds(1)
    /// The maximum lag, in entries, of the target of a leadership transfer. Proposals pause until it has caught up, and
    /// this many fit in one message.
    static let transferLag: UInt64 = 64
    /// A learner that is at most this many entries behind counts as having a full copy of the shard.
    static let copiedLag: UInt64 = 1000
    /// The minimum interval between attempts to transfer leadership.
    static let transferRetry = Duration.seconds(2)
    /// How often the registry's leader checks the members.
    static let memberWatchInterval = Duration.milliseconds(500)
    /// Entries of a shard that are kept for a replica that is behind, so that a short absence needs no snapshot.
    static let entriesKeptForFollowers: UInt64 = 20_000
    /// How much longer than `replaceAfterSeconds` they are kept: a node that returns just in time must still connect.
    static let returnGrace: Duration = .seconds(10)
    /// A voter works if its log holds what was committed this long ago, and it has answered since. That is far above a
    /// round trip and an fsync, and shows a fault within five seconds. Its file may lag more, because a long query of
    /// another shard can hold up the thread that applies it.
    static let voterLag: (log: Duration, file: Duration) = (.seconds(3), .seconds(7))
    /// Leadership goes to the preferred node only if that has applied what was committed this long ago. It serves
    /// nothing until it has applied the rest.
    static let successorLag: Duration = .seconds(1)
    /// The pause before the reports are collected again, if they show a leadership on its way between two nodes.
    static let surveyRetry: Duration = .milliseconds(100)
    /// For how many announcement intervals a leader holds the log after a snapshot while none of it is acknowledged: two
    /// minutes, enough for a restart.
    static let heldChecks: Int = 133
    /// A replica has stalled if it makes no replication progress for this many intervals: about 30 seconds.
    static let catchUpChecks: Int = 34
    /// Replaces `catchUpChecks` during one copy: half an hour, in which 20 GB cross a link of 100 Mbit/s.
    static let copyChecks: Int = 2000
    /// The intervals between a failed copy to a stalled replica and the next one: about ten seconds.
    static let copyRestChecks: Int = 11
    /// How often a snapshot is offered to a node that is receiving another one. Each offer costs a handshake.
    static let snapshotOfferRetry: Duration = .milliseconds(500)

    /// The timeout and polling interval for leadership transfers at shutdown.
    static let handoverTimeout = Duration.seconds(3)
    static let handoverStep = Duration.milliseconds(20)
}
