import API
import Coordinator
import Datasets
import HTTPServer
import ShardMessages
import Tables
import Values

/// The cluster's statistics, limits and metrics.
extension Endpoints {
    /// How long a call measures the rate of grants if it has no earlier sample. Even the fastest volunteer may pause for
    /// a second.
    private static let firstRateTime: Duration = .seconds(2)
    private static let resultRateSeconds: Int = 60

    package var figures: [Route] {
        [
            Route(ShowStats.self) { _, call in
                var report: StatisticsReport = try await statistics(call)
                if report.grantsPerSecond == nil {
                    try await Task.sleep(for: Self.firstRateTime)
                    report = try await statistics(call)
                }
                var stats: Stats = Stats(report, late: try await lateLeases(report, oldest: 0, call))
                let sentences: [String] = await waitingReasons(by: report.statistics.totals)?.all ?? []
                if !sentences.isEmpty { stats.waitingFor = sentences }
                return stats
            },
            Route(ShowProgress.self, handler: progress),
            Route(ListLimits.self) { _, call in
                try await call.run(AuthenticationCall(as: .either))
                return try Page(call.page, of: limits(environment.settings())) { limit in
                    .with {
                        $0.name = limit.name
                        $0.value = Double(limit.value)
                        $0.unit = limit.unit
                        $0.source = limit.source
                    }
                }
            },
            Route(custom: ShowMetrics.self) { _, call in
                if let caller = call.caller == .nobody ? environment.ownCaller : call.caller {
                    await bringUpToDate(call.made(by: caller))
                }
                let role = await environment.performer.result(of: AuthenticationCall(as: .operator), for: call.caller)
                let maySeeClients: Bool = environment.isPlayground || (try? role.get()) != nil
                let text = environment.metrics.exposition(without: maySeeClients ? [] : StateGauges.namingClients)
                return .text(200, PrometheusRegistry.contentType, text)
            },
        ]
    }

    /// `nil` while this node has no registry.
    func waitingReasons(by totals: ShardStatistics) async -> WaitingReasons? {
        guard let registry = environment.registry() else { return nil }
        return await WaitingReasons(registry: registry, totals: totals, asking: environment.datasets(for: .node))
    }

    /// The cluster's totals and recent rates.
    package func statistics(_ call: Call) async throws -> StatisticsReport {
        let statistics: ClusterStatistics = try await readStatistics(call)
        let totals = statistics.totals
        let now = environment.now()
        let results = totals.history.resultsPerSecond(window: Self.resultRateSeconds, now: now)
        let grants = environment.grantMeter.rate(total: totals.leasesGranted, at: environment.monotonicMilliseconds())
        // A recent grant would have left a live lease or a result.
        let isIdle = totals.leasesLive == 0 && results == 0
        return StatisticsReport(
            statistics: statistics, grantsPerSecond: grants ?? (isIdle ? 0 : nil), resultsPerSecond: results,
            node: environment.name, store: environment.store(), now: now)
    }

    /// A shard counts a client as throttled until its next lease. This counts it as the listing of clients shows it: as
    /// active once the throttle has ended.
    private func readStatistics(_ call: Call) async throws -> ClusterStatistics {
        var statistics = try await call.run(QueryCall.statistics())
        let inForce = statistics.totals.restrictions.count { $0.service == nil }
        guard inForce < Restriction.mostReported,
            let throttled = statistics.totals.clients.firstIndex(where: { $0.state == .throttled }),
            let active = statistics.totals.clients.firstIndex(where: { $0.state == .active })
        else { return statistics }
        statistics.totals.clients[active].count += statistics.totals.clients[throttled].count - inForce
        statistics.totals.clients[throttled].count = inForce
        return statistics
    }

    /// Refreshes the gauges. If a shard is unavailable, they keep their last values and the scrape still succeeds.
    private func bringUpToDate(_ call: Call) async {
        async let statistics = try? readStatistics(call)
        async let cluster = try? call.run(ClusterCall())
        if let statistics = await statistics {
            gauges.show(statistics, environment.store(), at: environment.now())
        }
        let view = await cluster
        guard let figures = environment.figures() else { return }
        clusterGauges.show(figures)
        if let known = environment.registry() { clusterGauges.show(known) }
        if let view { clusterGauges.show(view, by: figures.node) }
    }

    /// Each limit, and how it was measured or derived.
    private func limits(_ settings: ClusterSettings) -> [(name: String, value: Int, unit: String, source: String)] {
        let service = ServiceSettings()
        return [
            ("users", 10_000_000, "users", "no bound, but the most that were measured; only the disks limit them"),
            (
                "clients", HTTPLimits().connections, "clients a node at once",
                "each connected client needs one connection; offline clients do not count"
            ),
            ("nodes", 400, "members", "a bound; the largest cluster that was measured had 24"),
            ("replicas", CommonLimits.replicaCounts.upperBound, "replicas of a shard", "a write waits for a majority"),
            ("bucketSize", service.bucketSize, "users", "a client checks 180 users in 15 minutes by default"),
            (
                "maxOutstanding", service.maxOutstanding, "leases",
                "a service's default; ten buckets take two and a half hours at the default pace"
            ),
            (
                "shards", CommonLimits.shardCounts.upperBound, "shards",
                "a bound, measured on three nodes; chosen at the founding, and each adds load to an idle node"
            ),
            ("screenName", XPlatform.longestName, "characters", "the longest name that X allows"),
            ("handle", BlueskyPlatform.longestName, "characters", "a Bluesky handle is a domain name"),
            ("did", BlueskyPlatform.longestID, "characters", "four times the length of a usual Bluesky id"),
            ("usersPerRequest", CommonLimits.usersPerRequest, "rows", "enough for 100 full buckets"),
            ("rowsPerReport", HTTPLimits.rowsPerReport, "rows", "enough for 100 full buckets"),
            (
                "usersBody", HTTPLimits.usersBody, "bytes",
                "enough for usersPerRequest rows with the longest handles and ids"
            ),
            ("resultsBody", HTTPLimits.resultsBody, "bytes", "enough for a bucket's results with their notes"),
            (
                "partsPerList", Limits.partsPerList, "parts",
                "enough for a million names in parts of 100"
            ),
            ("smallBody", HTTPLimits.smallBody, "bytes", "other requests have only a few fields"),
            ("importLine", TableLimits.lineBytes, "bytes", "a usual line has about 80 bytes"),
            ("fileCell", TableLimits.cellBytes, "bytes", "enough for the longest cell that Excel allows"),
            ("fileRow", TableLimits.rowBytes, "bytes", "a dataset's row must fit into one log entry"),
            ("fileHeadings", TableLimits.headingBytes, "bytes", "all headings must fit into one log entry"),
            ("fileColumns", TableLimits.columns, "columns", "even a wide survey has only a few hundred columns"),
            ("fileRows", TableLimits.rows, "rows", "about ten full Excel sheets; an import of users has no limit"),
            (
                "filePage", TableLimits.pageBytes, "bytes",
                "the largest JSON value in a file; a page of 1,000 users takes about 1 MiB"
            ),
            (
                "fileUnpacked", TableLimits.unpackedBytes, "bytes",
                "the unpacked size of a gzip file or a sheet; a million rows take about 200 MiB"
            ),
            (
                "fileUnpackedRatio", TableLimits.unpackedRatio, "times",
                "how much a file may expand once it exceeds 64 MiB; real tables expand about 30 times"
            ),
            (
                "jsonDepth", JSONLimits.depth, "levels",
                "requests need only 4 levels; the limit protects the parser's stack"
            ),
            ("head", HTTPLimits.headBytes, "bytes", "the request line and all headers together"),
            (
                "connections", HTTPLimits().connections, "connections",
                "a waiting client takes 58 KiB of memory with TLS, so all take 232 MiB"
            ),
            (
                "connectionsPerSource", HTTPLimits().connectionsPerSource, "connections",
                "one network gets a quarter of all connections; then its longest idle one is closed"
            ),
            (
                "connectionsPerClient", HTTPLimits().connectionsPerClient, "connections",
                "enough for several processes that share one client's profile"
            ),
            (
                "longPollsPerSource", HTTPLimits.longPollsPerSource, "waiting requests",
                "one network may wait on a quarter of all connections; then its oldest request is answered"
            ),
            (
                "longPollsPerClient", HTTPLimits.longPollsPerClient, "waiting requests",
                "enough for several processes that share one client's profile"
            ),
            (
                "requestsPerSecondPerClient", settings.requestsPerSecondPerClient, "requests/s",
                "a cluster setting; each node counts for itself"
            ),
            (
                "registrationsPerMinutePerSource", settings.registrationsPerMinutePerSource, "registrations/min",
                "a cluster setting; each node counts for itself"
            ),
            (
                "unreportedUsersPerSource", settings.unreportedUsersPerSource, "users/h",
                "a cluster setting; each user that a network reports allows it two more"
            ),
            ("longPoll", CommonLimits.longestWaitSeconds, "seconds", "half of the usual timeout of a proxy"),
            ("pageItems", CommonLimits.pageItems, "items", "keeps a page of users at about 100 KiB"),
        ]
    }
}

extension ShardCounts {
    var byState: [String: Int] {
        [
            "unmarked": unmarked, "pending": pending, "bucketed": bucketed, "leased": leased, "done": done,
            "failed": failed,
        ]
    }
}

extension Stats {
    init(_ report: StatisticsReport, late: [LateLeases]) {
        self.init()
        let totals = report.statistics.totals
        let tasks = totals.tasks
        users = totals.users
        tasksByState = tasks.byState
        tasksByState["deleted"] = tasks.deleted
        clientsByState = totals.clients.reduce(into: [:]) { $0[$1.state.rawValue] = $1.count }
        leasesLive = totals.leasesLive
        leasesSlow = late.reduce(0) { $0 + $1.slow }
        grantsPerSecond = report.grantsPerSecond ?? 0
        resultsPerSecond = report.resultsPerSecond
        node = report.node
        databaseStatementsPerUser = report.perUser(report.store.statements)
        databaseBytesPerUser = report.perUser(report.store.bytesWritten)
        fsyncsPerUser = report.perUser(report.store.fsyncs)
        oldestWaitingSeconds = report.now.seconds(since: tasks.oldestWaiting)
    }
}

/// Storage counters since the node started.
package struct StoreFigures: Sendable {
    package var statements: Int64
    /// Rows written, changed and deleted.
    package var rows: Int64
    var bytesWritten: Int64
    package var fsyncs: Int64
    /// Results stored by this node's shards; the divisor of the per-user figures.
    package var results: Int64

    package init(statements: Int64 = 0, rows: Int64 = 0, bytesWritten: Int64 = 0, fsyncs: Int64 = 0, results: Int64 = 0)
    {
        self.statements = statements
        self.rows = rows
        self.bytesWritten = bytesWritten
        self.fsyncs = fsyncs
        self.results = results
    }
}

/// The answer of `GET /v1/stats`, and what the dashboard shows.
package struct StatisticsReport: Sendable {
    package var statistics: ClusterStatistics
    /// `nil` until a second sample shows it.
    var grantsPerSecond: Double?
    var resultsPerSecond: Double
    /// The node that `store` describes.
    var node: String?
    package var store: StoreFigures
    package var now: Timestamp

    /// Divides `figure` by the results stored since the node started; 0 if there are none.
    func perUser(_ figure: Int64) -> Double {
        store.results == 0 ? 0 : Double(figure) / Double(store.results)
    }
}
