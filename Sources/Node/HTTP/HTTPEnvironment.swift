import Checks
import Coordinator
import Logging

/// What the HTTP face needs of the node around it.
package struct HTTPEnvironment: Sendable {
    package var performer: any RequestPerforming
    /// The settings in force.
    package var settings: @Sendable () -> ClusterSettings
    /// The time, as answers show it.
    package var now: @Sendable () -> Timestamp
    /// Time that never jumps, since an arbitrary origin; rates go by it.
    package var monotonicMilliseconds: @Sendable () -> Int64
    /// What the stores have done since the process started.
    package var store: @Sendable () -> StoreFigures
    /// Who calls without a token.
    package var anonymous = Caller.nobody
    /// On whose behalf dashboard and metrics ask for a peer on the loopback interface, if the node may.
    package var ownCaller: Caller?
    /// Where the page for volunteers looks accounts up.
    package var bluesky = PlatformAddress.bluesky
    /// SHA-256 of the authority's certificate (DER): what a join token carries, so that a newcomer knows whom to believe.
    package var authorityFingerprint: @Sendable () -> [UInt8]
    package var metrics: PrometheusRegistry
    package var logger: Logger
    /// The registry as this node goes by it; `nil` as long as there is none.
    package var registry: @Sendable () -> Registry? = { nil }
    /// What the node knows of itself alone; `nil` where there is no node around.
    var figures: @Sendable () -> NodeFigures? = { nil }
    /// Has another node answer a call.
    package var forward: @Sendable (ForwardedCall, NodeName) async -> ForwardedAnswer = { _, _ in .elsewhere }
    /// How long a call is forwarded again after its first attempt failed: a little more than an election.
    package var forwardingPatience = Duration.milliseconds(1200)
    /// Where calls that other nodes pass on wait to be answered, and who performs them; `nil` for a node by itself.
    package var passedOn: (calls: ForwardedCalls, performer: any RequestPerforming)?
    /// What came while the process stood still is not carried out any more.
    package var standstill = Standstill()
    /// Lease requests that wait for work here, those that other nodes pass on included.
    let longPolls = LongPolls()
    let inviteLinks = InviteLinks()
    /// Where snapshots for backups are taken; `nil` where nothing is stored.
    var backups: BackupDesk?

    package init(
        performer: any RequestPerforming, settings: @escaping @Sendable () -> ClusterSettings,
        now: @escaping @Sendable () -> Timestamp, monotonicMilliseconds: @escaping @Sendable () -> Int64,
        store: @escaping @Sendable () -> StoreFigures = { StoreFigures() }, ownCaller: Caller? = nil,
        authorityFingerprint: @escaping @Sendable () -> [UInt8] = { [] },
        metrics: PrometheusRegistry, logger: Logger
    ) {
        self.performer = performer
        self.settings = settings
        self.now = now
        self.monotonicMilliseconds = monotonicMilliseconds
        self.store = store
        self.ownCaller = ownCaller
        self.authorityFingerprint = authorityFingerprint
        self.metrics = metrics
        self.logger = logger
    }
}
