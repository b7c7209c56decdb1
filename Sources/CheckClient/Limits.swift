/// The limits of this library, each with where its number comes from.
package enum Limits {
    /// The longest answer that is read whole. A page of 1000 records with history stays below a tenth of it.
    package static let answerBytes = 16 << 20
    /// How long one attempt at a call may take: the node's own 10 s, plus the way there and back.
    package static let attemptSeconds = 15.0
    /// How long one streamed call may take: ten million rows at a tenth of the import's goal are 17 minutes.
    package static let streamSeconds = 3600.0
    /// How long a connection may take to be made; a node on the same continent needs less than one.
    package static let connectSeconds = 5.0
    /// How often a volunteer asks who certifies the nodes: an earlier authority is believed for a day.
    package static let authorityCheckSeconds = 3600.0
    /// The first pause after every node was tried in vain.
    package static let firstPauseSeconds = 0.25
    /// The longest pause between attempts when no node said one.
    package static let longestPauseSeconds = 15.0
    /// The longest pause that a node may ask for: a day.
    package static let longestRetryAfterSeconds = 86400.0
    /// How long a call is repeated before the caller hears of it, unless it says otherwise.
    package static let patienceSeconds = 10.0
    /// Items a page: the interface's largest.
    package static let pageItems = 1000
    /// Base URLs of one client: a cluster has tens of nodes at most.
    package static let nodes = 64
    /// An invite link: five addresses with the longest host names need less than half of it.
    package static let inviteLinkBytes = 4096
    /// Bytes of one piece of a streamed body.
    package static let pieceBytes = 64 << 10

    /// Look-ups in a window: the platform's limit.
    package static let lookupsPerWindow = 180
    /// The platform's window.
    package static let windowSeconds = 900.0
    /// Part of a window that a lease waits for more users to go into one run: a minute.
    package static let shortWaitsPerWindow = 15.0
    /// Users of a checker's first run, and of the next after a failure: three vain tries use a twelfth of the platform's limit.
    package static let usersOfFirstRun = 5
    /// Users of a run until the checker has answered for a whole window: what a failure may cost.
    package static let usersOfEarlyRun = 20
    /// The next lease is asked for when the checker has so few users left: a lease request is over before they are.
    package static let usersBeforeNextLease = 60
    /// Rows that wait for one report before it leaves: a third of a default bucket.
    package static let rowsPerReport = 60
    /// The most rows in one report: the interface's limit of a bucket is larger, a megabyte of rows is not.
    package static let largestReport = 1000
    /// How long a row may wait for others before its report leaves: what a crash may cost.
    package static let reportAgeSeconds = 5.0
    /// How long a lease request may wait at the node: short, since a clean stop waits for its answer.
    package static let leaseWaitSeconds = 3
    /// Workers of one volunteer: more leases than the interface's default cap of 10 allow a client nothing.
    package static let workers = 100
    /// Failures of a checker in a row, without a result between them, before the lease goes back.
    package static let checkerFailures = 3
    /// The first rest of a checker that keeps failing; it doubles with each further failure.
    package static let firstRestSeconds = 15.0
    /// The longest rest: the platform's window, after which most things that were refused are allowed again.
    package static let longestRestSeconds = 900.0
    /// How long a checker that answered before may be silent, where leases are shorter than that.
    package static let shortestSilenceSeconds = 60.0
    /// How long a checker may take to end after its last result.
    package static let checkerExitSeconds = 30.0
    /// Lines that a checker may write beyond two for each user: some remarks, but no stream without end.
    package static let checkerLinesBeyond = 100
    /// A checker's remarks that are shown of one lease, and refused rows of one report.
    package static let shownRemarks = 3
    /// A wait that is shorter than this is not worth a line.
    package static let shownWaitSeconds = 10.0
    /// How long a clean stop tries to deliver before it leaves the rest to expire.
    package static let stopSeconds = 15.0
    /// A second wish to stop within this time is the first one told twice.
    package static let secondStopSeconds = 1.0
    /// How long a refused client waits before it asks whether it may work again.
    package static let quarantinePauseSeconds = 60.0
    /// The longest line a checker may write: a result with its note is far below.
    package static let checkerLineBytes = 64 << 10
    /// The profile file: four short fields.
    package static let profileBytes = 64 << 10
    /// A volunteer's saved work: a few hundred moments, a few leases, and ``paidResults`` of 150 bytes each.
    package static let savedWorkBytes = 4 << 20
    /// Processes on one machine that share a profile and keep saved work of their own.
    package static let processesOfProfile = 16
    /// How fast the platform's limit may be exceeded: the demo's look-ups take no time.
    package static let speeds = 0.001...1_000_000

    /// How long a platform may take to answer. Generous, since an abandoned look-up may still be charged.
    package static let platformAnswerSeconds = 30.0
    /// The pause at a rate limit whose headers give no time in the future.
    package static let unstatedRateLimitSeconds = 10.0
    /// The longest pause at a rate limit: a little more than the longest window, in case a header is wrong.
    package static let longestRateLimitSeconds = 1000.0
    /// Failed requests in a row that end the volunteer, if they may have been charged or the platform has never
    /// answered. They take half a minute.
    package static let platformFailuresBeforeExit = 6
    /// Failed requests in a row before the leases go back. They take two minutes.
    package static let platformFailuresBeforeRelease = 8
    /// Look-ups at a platform pause while this many results wait for the cluster: two requests to X.
    package static let unreportedResults = 200
    /// Paid results that are kept until the cluster confirms them: those of several lost leases.
    package static let paidResults = 1000
    /// How long such a result may replace a look-up: the longest life of a lease by default.
    package static let paidResultSeconds = 7200.0
    /// The end of ``stopSeconds`` that is kept for reporting. Until then a paid request may still finish.
    package static let lastReportSeconds = 5.0
    /// How often a volunteer looks for new services.
    package static let serviceListingSeconds = 60.0
    /// The longest account id that the interface takes.
    package static let accountIDBytes = 128
    /// A token file: three tokens of some hundred bytes at most.
    package static let tokenFileBytes = 16 << 10
    /// How long a login waits for the browser: enough to find a password and a second factor.
    package static let loginSeconds = 600.0
}
