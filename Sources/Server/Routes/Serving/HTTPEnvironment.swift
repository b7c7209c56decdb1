import Coordinator
import Datasets
import Foundation
import HashRing
import Logging
import Pages
import ShardMessages
import Values

/// The dependencies of the HTTP server.
package struct HTTPEnvironment: Sendable {
    package var performer: any CallPerforming
    /// This node's name; `nil` if the server runs without a node.
    package var name: String?
    /// The settings in force.
    package var settings: @Sendable () -> ClusterSettings
    /// Wall-clock time, for responses.
    package var now: @Sendable () -> Timestamp
    /// The cluster's time for a date that a caller gives. See ``ClockHistory``.
    package var timeOfDate: @Sendable (Timestamp) -> Timestamp = { $0 }
    /// Monotonic time, for rate limits.
    package var monotonicMilliseconds: @Sendable () -> Int64
    /// Storage counters since the process started.
    package var store: @Sendable () -> StoreFigures
    /// The caller assumed for requests without a token.
    package var anonymous = Caller.nobody
    /// The caller that the dashboard and metrics use for loopback requests, if any.
    package var ownCaller: Caller?
    /// Where the page for volunteers looks accounts up.
    package var bluesky = WebAddress.bluesky
    /// Where the console resolves Bluesky's short links.
    package var shortLinks: WebAddress = .blueskyLinks
    /// Whether a volunteer in this process takes all work on Bluesky.
    package var hasOwnVolunteer: Bool = false
    /// The absolute path of the data folder, if it has an operator's token, with which commands can reach the node.
    package var operatorsFolder: String?
    /// SHA-256 of the authority's certificate (DER). Join tokens carry it, so that a new node can verify the cluster.
    package var authorityFingerprint: @Sendable () -> [UInt8]
    package var metrics: PrometheusRegistry
    package var logger: Logger
    /// This node's current registry; `nil` until it has one.
    package var registry: @Sendable () -> Registry? = { nil }
    /// This node's local statistics; `nil` if the server runs without a node.
    package var figures: @Sendable () -> NodeFigures? = { nil }
    package var addressFindings: @Sendable () -> AddressFindings = { AddressFindings() }
    /// When the certificate of `--http-certificate` expires, if the node has one.
    package var publicCertificateEnd: @Sendable () -> Date? = { nil }
    /// The table that the coordinator published last.
    package var leaders: @Sendable () -> LeaderTable = { LeaderTable() }
    /// Forwards a call to the node that leads a shard.
    package var forward: @Sendable (ForwardedCall, ShardID, NodeName, RouteTimeout) async -> ForwardedAnswer = {
        _, _, _, _ in .notExecuted
    }
    /// How long forwarding is retried after the first failure; slightly longer than an election.
    package var forwardingRetryTime = Duration.milliseconds(1200)
    /// The source of calls forwarded by other nodes; `nil` without a peer network.
    package var forwardedCalls: ForwardedCalls?
    /// Detects process pauses. Writes that arrived during a pause are not executed.
    package var pauseDetector = PauseDetector()
    /// The long polls on this node, including forwarded ones.
    let longPolls = LongPolls()
    let awaitedOrders: AwaitedOrders = AwaitedOrders()
    let proxyWatch: ProxyWatch = ProxyWatch()
    package let volunteerNews: VolunteerNews = VolunteerNews()
    package let grantMeter: GrantMeter = GrantMeter()
    package let address: PublicAddress = PublicAddress()
    /// Where snapshots for backups are taken; `nil` where nothing is stored.
    package var backups: (any BackupSource)?
    /// An existing private folder for temporary files. A node empties its own when it starts.
    package var scratchFolder: String = "/tmp"

    package init(
        performer: any CallPerforming, settings: @escaping @Sendable () -> ClusterSettings,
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

    var isPlayground: Bool { registry()?.isPlayground == true }

    package func datasets(for caller: Caller, stale: StaleRead? = nil) -> DatasetAccess {
        var node = DatasetAccess.Environment(
            performer: performer, now: now, registry: registry, scratchFolder: scratchFolder,
            hasOwnVolunteer: hasOwnVolunteer)
        node.awaitedOrders = awaitedOrders
        node.proxyWarning = proxyWarning
        node.blueskyWarning = blueskyWarning
        return DatasetAccess(node, caller: caller, stale: stale)
    }
}
