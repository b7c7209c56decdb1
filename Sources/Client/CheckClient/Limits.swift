import Values

/// The limits of this library, with the reasons for their values.
package enum Limits {
    /// The longest answer that is read whole. A page of 1000 records with history stays below a tenth of it.
    static let answerBytes = 16 << 20
    /// How long one attempt at a call may take: the node's own 10 s, plus the round trip.
    package static let attemptSeconds = 15.0
    /// How long one streamed call may take: ten million rows at a tenth of the import's goal are 17 minutes.
    static let streamSeconds = 3600.0
    /// A node closes a connection that takes nothing of an answer for this long.
    static let unreadAnswer: Duration = .seconds(30)
    /// How long a node that was silent is passed over, if others answer: longer than the election that its absence causes.
    static let silentNodeSeconds: Double = 30
    /// How often the system probes an idle connection. Some routers forget one after half a minute.
    static let keepAliveSeconds: CInt = 15
    /// After this long without an acknowledgement, the system ends a connection. A weak Wi-Fi recovers sooner, and
    /// nobody waits for a minute.
    static let unacknowledgedSeconds: CInt = 45
    /// The connect timeout. A node on the same continent needs less than a second.
    static let connectSeconds = 5.0
    /// The connect timeout including a DNS look-up, which takes 5 seconds more for each name server that is silent.
    static let connectByNameSeconds: Double = 12
    /// How often a volunteer checks for a new authority. The previous one stays usable for a day.
    static let authorityCheckSeconds = 3600.0
    /// How often a volunteer refreshes its list of nodes, so that it knows new ones before an old one fails.
    static let memberCheckSeconds: Double = 15
    /// How soon to look for a new authority after a certificate was refused. Removing a compromised node replaces it at
    /// once.
    static let authorityRetrySeconds = 5.0
    /// The first retry delay after all nodes have failed.
    static let firstPauseSeconds = 0.25
    /// The longest retry delay without a `Retry-After`.
    static let longestPauseSeconds = 15.0
    /// The longest pause that a node may ask for: a day.
    static let longestRetryAfterSeconds = 86400.0
    /// The default time for which a call is retried before it fails.
    package static let patienceSeconds = 10.0
    /// For how long a proxy may answer in the place of a node that restarts. After that, the address counts as wrong. With
    /// the last pause, its user learns that within a minute.
    package static let restartSeconds: Double = 45
    /// Base URLs of one client: a cluster has tens of nodes at most.
    package static let nodes = 64

    /// The length of the platform's rate limit window.
    package static let windowSeconds = Double(CommonLimits.lookupWindowSeconds)
    /// To include more users in a checker run, the volunteer waits at most 1/15 of the rate limit window (a minute).
    static let shortWaitsPerWindow = 15.0
    /// Users in a checker's first run, and in the run after a failure. Three failed runs then use only a twelfth of the
    /// platform's limit.
    static let usersOfFirstRun = 5
    /// Users per run until the checker has returned a full window of results. This bounds the cost of a failure.
    static let usersOfEarlyRun = 20
    /// The next lease is requested when this many users remain, so that it arrives before the checker runs out.
    static let usersBeforeNextLease = 60
    /// A report is sent once this many rows are waiting: a third of a default bucket.
    static let rowsPerReport = 60
    /// Maximum rows per report, to stay within the body limit of one megabyte. A bucket may be larger.
    static let largestReport = 1000
    /// Maximum time that a result waits to be reported. This bounds the work lost in a crash.
    static let reportAgeSeconds = 5.0
    /// How long a lease request may wait at the node: short, since a clean stop waits for its answer.
    static let leaseWaitSeconds = 3
    /// The long polls of an idle volunteer double from the first to the longest. The first is short, because only its end
    /// shows work that has come to another service just before. With the longest, a silent connection is still noticed
    /// within half a minute.
    static let idlePollSeconds: (first: Int, longest: Int) = (1, 10)
    /// The shortest pause after a poll that the work of others has ended. It keeps below one request a second.
    static let falseAlarmPauseSeconds: Double = 1.5
    /// How long a poll waits for the connection, before it opens another: several round trips.
    static let connectionTurnSeconds: Double = 1
    /// A call without a result for this long holds up no other work. A node answers within this time if it can.
    static let overdueSeconds: Double = 10
    /// Maximum workers per volunteer; well above the default cap of 10 leases per client.
    package static let workers = 100
    /// A program is asked about a control account after each so many failed runs in a row. On trial it is asked once, and
    /// sooner, because a short list would end the volunteer.
    static let runsBeforeControl: (usual: Int, onTrial: Int) = (10, 2)
    /// The failed runs that end the trial of a program: 60 look-ups at most. A failed control ends it after 20 accounts,
    /// and not at once, since the control may be an account on which the program fails.
    static let runsOfTrial: (most: Int, afterFailedControl: Int) = (55, 21)
    /// The accounts of a lease that a trial tries before it takes the next, if the control has passed. Its tries then
    /// reach past a hundred failing accounts in a row.
    static let triesOfSampledLease: Int = 2
    /// How long a program may take for the control account.
    static let controlSeconds: Double = 60
    /// The longest list that serves as a control: one page of a platform.
    static let usersOfControlList: Int = 100
    /// The usual attempts at one account. Also the hangs that end a trial.
    package static let checkerFailures = 3
    /// Failed controls or requests to a platform in a row before the leases go back. With the rests between them, they take
    /// two minutes.
    static let failuresBeforeRelease: Int = 8
    /// The pause between a program's runs while they fail. A hundred failing accounts take a minute, and an outage that the
    /// control does not show costs one look-up in two seconds. New work waits no longer than that.
    static let retrySeconds: (shortest: Double, perFailure: Double, longest: Double) = (0.2, 0.01, 2)
    /// The pauses between the attempts at one account. While the checker answers no other, it may be down, so the
    /// attempts then cover two minutes.
    static let attemptPauses: (usual: [Double], inDoubt: [Double]) = ([1, 4], [5, 10, 15, 30, 60])
    /// For how long a program may answer nothing before a volunteer at its cap gives a lease back. It is shorter than two
    /// minutes, because other work may be waiting.
    static let outageSecondsAtCap: Double = 60
    /// How long an account is first set aside, unless a look-up costs money. Each further time is twice as long.
    static let firstSetAsideSeconds: Double = 120
    /// The longest back-off: one platform window, after which most rate limits reset.
    static let longestRestSeconds = 900.0
    /// Minimum timeout for a checker that has produced results before, even if leases are shorter.
    static let shortestSilenceSeconds = 60.0
    /// How long a checker may take to end after its last result.
    static let checkerExitSeconds = 30.0
    /// Output lines allowed beyond two per user. This permits some remarks but stops endless output.
    package static let checkerLinesBeyond = 100
    /// Maximum checker remarks shown per lease, and rejected rows shown per report.
    static let shownRemarks = 3
    /// A timer that is this late shows that the computer was asleep, or the process suspended.
    static let sleepSeconds: Double = 20
    /// Shorter waits are not announced.
    static let shownWaitSeconds = 10.0
    /// The pause that a node with few clients asks for when a service has no work.
    static let idleRetrySeconds: Double = 1
    /// How long a clean stop tries to deliver before it leaves the rest to expire.
    static let stopSeconds = 15.0
    /// A second stop signal within this time is treated as a duplicate of the first.
    static let secondStopSeconds = 1.0
    /// How long a refused client waits before it asks whether it may work again.
    static let quarantinePauseSeconds = 60.0
    /// The longest line a checker may write: a result with its note is far below.
    package static let checkerLineBytes = 64 << 10
    /// Maximum size of a profile file.
    static let profileBytes = 64 << 10
    /// The maximum size of a volunteer's saved work: some hundred timestamps and leases, and ``paidResults`` of 150
    /// bytes each.
    static let savedWorkBytes = 4 << 20
    /// Processes on one machine that share a profile and keep saved work of their own.
    static let processesOfProfile = 16
    /// Allowed multiples of the platform's rate limit. High values suit the demo checker, which needs no time.
    package static let speeds = 0.001...1_000_000

    /// The longest line that a checker of lists may write: about a million users. Longer lists need several lines.
    package static let listLineBytes = 64 << 20
    /// A checker's output is not read while this many listed users wait for the cluster.
    static let unreportedListedUsers = 20_000
    /// Empty pages in a row after which a list is given up. Bluesky sends one if it hides all accounts of a page.
    static let emptyPages = 100

    /// The latest pages of a list with which a new one is compared. A repeated page shows that the cursors form a loop.
    static let comparedPages: Int = 32
    /// How many opted-out accounts of one list are remembered, to count each only once. One account in seven opts out,
    /// so this covers a list of 140,000. They take 320 kB of the saved work.
    static let comparedHiddenEntries: Int = 20_000
    /// Lists in a row that exceed the whole daily limit, after which no more accounts are looked up that day.
    static let unaffordableLists: Int = 3

    /// How long a platform may take to answer. Generous, since an abandoned look-up may still be charged.
    static let platformAnswerSeconds = 30.0
    /// For how long a platform that has never answered may be unreachable: enough for a few attempts.
    static let firstContactSeconds: Double = 2
    /// The pause at a rate limit whose headers give no time in the future.
    static let unstatedRateLimitSeconds = 10.0
    /// That pause doubles with each refusal in a row, up to one window of Bluesky.
    static let longestUnstatedRateLimitSeconds: Double = 300
    /// The burst size of the request pacing: one second of requests.
    static let requestsAtOnce: Int = 10
    /// The maximum number of concurrent look-ups for accounts that a batch's answer has left out.
    static let lookUpsAtOnce: Int = 5
    /// The longest pause at a rate limit: a little more than the longest window, in case a header is wrong.
    static let longestRateLimitSeconds = 1000.0
    /// Failed requests in a row that end the volunteer, if they may have been charged or the platform has never
    /// answered. They take half a minute.
    static let platformFailuresBeforeExit = 6
    /// Accounts in a row for which X may leave out who can write to them, before the volunteer stops paying: half a
    /// request, since some accounts of a request do not exist.
    static let accountsWithoutField: Int = 50
    /// Look-ups at a platform pause while this many results wait for the cluster: two requests to X.
    static let unreportedResults = 200
    /// The limits on unreported work for a free platform: verdicts that are being looked up or reported, and users in lists.
    static let verdictsUnderWay: Int = 750, unreportedEntries: Int = 3000
    /// A volunteer takes the next lease when it holds less work than this. The pages of a list follow each other, so a
    /// long list that is discovered late delays the end of the whole job.
    static let secondsAhead: Double = 9
    /// A volunteer asks for leases of about this much work. With more, other volunteers would be idle at the end of a
    /// job.
    static let secondsPerLease: Double = 30
    /// The highest request rate that a volunteer assumes when it sizes its leases.
    static let plannedRate: Double = 50
    /// Requests that may start at once after a late wake-up.
    static let caughtUpRequests: Double = 2
    /// The lease duration that built-in volunteers ask for. If a volunteer dies, its lease and the grace period end
    /// within 90 seconds.
    package static let shortLeaseSeconds: Int = 60
    /// The longest time for which a user is set aside.
    static let memorySeconds: Double = 3600
    /// The maximum number of given-back users that a volunteer remembers for ``memorySeconds``.
    static let rememberedUsers: Int = 10_000
    /// The longest pause after leases that held only users that the volunteer had given back. It also delays new work.
    static let longestSetAsidePauseSeconds: Double = 10
    /// Paid results that are kept until the cluster confirms them: those of several lost leases.
    package static let paidResults = 1000
    /// How long a saved paid result may be reported in place of a new look-up: the default maximum duration of a lease.
    static let paidResultSeconds = 7200.0
    /// The last seconds of ``stopSeconds`` are reserved for reporting. Before them, a paid request may still finish.
    static let lastReportSeconds = 5.0
    /// How often a volunteer looks for new services.
    static let serviceListingSeconds = 60.0
    /// A token file: three tokens of some hundred bytes at most.
    static let tokenFileBytes = 16 << 10
    /// How long a login waits for the browser: enough to find a password and a second factor.
    package static let loginSeconds = 600.0

    /// The most connections of a volunteer to one node. Ten are for five leases in lost shards, each of which keeps a
    /// report and a renewal waiting.
    package static func connections(workers: Int, platform: PlatformTerms?) -> Int {
        2 * workers + 2 + (platform?.requestsInFlight ?? 0) / 2 + 10
    }
}
