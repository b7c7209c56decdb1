import Coordinator
import Cryptography
import Foundation
import Metrics
import ShardMessages
import Synchronization
import Values

import enum API.ProgramVersion

/// Gauges for the cluster's totals and counters for this node's storage, updated at each scrape.
struct StateGauges: Sendable {
    /// Their labels are the ids of clients, so a scrape without a token lacks them.
    static let namingClients: Set<String> = ["dmcheck_client_reliability", "dmcheck_client_results_compared"]

    private let registry: PrometheusRegistry
    private let store: [(counter: MirroredCounter, total: any KeyPath<StoreFigures, Int64> & Sendable)]

    init(registry: PrometheusRegistry) {
        self.registry = registry
        store = [
            (MirroredCounter("dmcheck_store_statements_total", registry), \.statements),
            (MirroredCounter("dmcheck_store_rows_total", registry), \.rows),
            (MirroredCounter("dmcheck_store_bytes_written_total", registry), \.bytesWritten),
            (MirroredCounter("dmcheck_store_fsyncs_total", registry), \.fsyncs),
        ]
        // The series exist before the first successful scrape.
        show(ShardStatistics(), waitingSeconds: 0)
    }

    func show(_ statistics: ClusterStatistics, _ figures: StoreFigures, at now: Timestamp) {
        show(statistics.totals, waitingSeconds: Int(now.seconds(since: statistics.totals.tasks.oldestWaiting)))
        show(statistics.totals.trust)
        for figure in store { figure.counter.rise(to: figures[keyPath: figure.total]) }
    }

    private func show(_ totals: ShardStatistics, waitingSeconds: Int) {
        registry.gauge("dmcheck_users").record(totals.users)
        registry.gauge("dmcheck_leases_live").record(totals.leasesLive)
        registry.gauge("dmcheck_oldest_waiting_seconds").record(waitingSeconds)
        for (state, count) in totals.tasks.byState { registry.gauge("dmcheck_tasks", ("state", state)).record(count) }
        for state in ClientState.allCases {
            let count = totals.clients.first { $0.state == state }?.count ?? 0
            registry.gauge("dmcheck_clients", ("state", state.rawValue)).record(count)
        }
    }

    private func show(_ trust: TrustTotals) {
        func byService(_ label: String, _ value: (ServiceTrust) -> Int) {
            registry.replaceGauges(label, by: "service", trust.services.map { ($0.service.text, Double(value($0))) })
        }
        func byClient(_ label: String, _ value: (Agreement) -> Double) {
            registry.replaceGauges(
                label, by: "client", trust.leastReliable.map { ("\($0.client)", value($0.agreement)) })
        }
        byService("dmcheck_trusted_clients", \.trustedClients)
        byService("dmcheck_known_users", \.knownUsers)
        byService("dmcheck_users_awaiting_second", \.awaitingSecond)
        byService("dmcheck_users_awaiting_third", \.awaitingThird)
        byClient("dmcheck_client_reliability", \.share)
        byClient("dmcheck_client_results_compared") { Double($0.compared) }
        registry.gauge("dmcheck_results_compared").record(trust.agreement.compared)
        registry.gauge("dmcheck_results_agreed").record(trust.agreement.agreed)
    }

    /// A counter that mirrors an external total. It never decreases, because concurrent scrapes can report out of
    /// order.
    private final class MirroredCounter: Sendable {
        private let counter: Counter
        private let last = Mutex<Int64>(0)

        init(_ label: String, _ registry: PrometheusRegistry) { counter = Counter(label: label, factory: registry) }

        func rise(to total: Int64) {
            last.withLock { last in
                guard total > last else { return }
                counter.increment(by: total - last)
                last = total
            }
        }
    }
}

/// Gauges for members and shards from this node's local view. They work without a majority, when they matter most.
struct ClusterGauges: Sendable {
    private let withoutLeader: Gauge
    private let underReplicated: Gauge
    private let stalled: Gauge
    private let survived: Gauge
    private let moving: [(gauge: Gauge, stage: ClusterView.Move.Stage)]
    private let members: [(gauge: Gauge, health: ClusterView.Health)]
    private let led: Gauge
    private let clockOffset: Gauge
    private let registry: PrometheusRegistry

    init(registry: PrometheusRegistry) {
        self.registry = registry
        registry.gauge("dmcheck_build_info", ("version", ProgramVersion.text)).record(1)
        withoutLeader = registry.gauge("dmcheck_shards_without_leader")
        underReplicated = registry.gauge("dmcheck_underreplicated_shards")
        stalled = registry.gauge("dmcheck_replicas_stalled")
        survived = registry.gauge("dmcheck_failures_survived")
        led = registry.gauge("dmcheck_shards_led")
        clockOffset = registry.gauge("dmcheck_clock_offset_seconds")
        let stages: [ClusterView.Move.Stage] = [.adding, .copying, .joint, .leading, .removing, .waiting]
        moving = stages.map { (registry.gauge("dmcheck_shards_moving", ("stage", $0.rawValue)), $0) }
        let healths: [ClusterView.Health] = [.alive, .suspect, .dead]
        members = healths.map { (registry.gauge("dmcheck_members", ("health", $0.rawValue)), $0) }
    }

    /// - Parameter node: the id of the node that is scraped.
    func show(_ cluster: ClusterView, by node: String) {
        withoutLeader.record(cluster.shards.count { $0.leader == nil })
        underReplicated.record(cluster.underReplicated)
        stalled.record(cluster.shards.flatMap(\.replicas).count { $0.stalledSeconds != nil })
        let findings: [NodeReport.Finding] = cluster.members.flatMap(\.findings)
        registry.gauge("dmcheck_damaged_replicas", ("state", "replaced")).record(findings.count(where: \.isReplaced))
        registry.gauge("dmcheck_damaged_replicas", ("state", "waiting")).record(findings.count { !$0.isReplaced })
        survived.record(cluster.survivesFailures)
        registry.gauge("dmcheck_replication_factor").record(cluster.replicationFactor)
        for (gauge, stage) in moving { gauge.record(cluster.shards.count { $0.move?.stage == stage }) }
        for (gauge, health) in members { gauge.record(cluster.members.count { $0.health == health }) }
        guard let own = cluster.members.first(where: { "\($0.id)" == node }) else { return }
        led.record(own.leaders)
        registry.gauge("dmcheck_at_capacity").record(own.isAtCapacity ? 1 : 0)
        clockOffset.record(Double(own.clockOffsetMilliseconds) / 1000)
    }

    func show(_ known: Registry) {
        registry.gauge("dmcheck_last_backup_timestamp_seconds").record(
            known.lastBackupAt.onCalendar.milliseconds / 1000)
        if let end = known.secrets.formerAuthorityEnd(after: Date()) {
            registry.gauge("dmcheck_former_authority_expiry_timestamp_seconds").record(end.timeIntervalSince1970)
        }
    }

    /// Records the node's own gauges. Unknown values are omitted, because a zero would trigger an alert.
    func show(_ figures: NodeFigures) {
        for (party, end) in figures.certificateEnds {
            registry.gauge("dmcheck_certificate_expiry_timestamp_seconds", ("shown_to", party))
                .record(end.timeIntervalSince1970)
        }
        if let end = figures.authorityEnd {
            registry.gauge("dmcheck_authority_expiry_timestamp_seconds").record(end.timeIntervalSince1970)
        }
        guard let disk = figures.disk else { return }
        registry.gauge("dmcheck_data_free_bytes").record(disk.free)
        registry.gauge("dmcheck_data_size_bytes").record(disk.size)
    }
}

/// A node's local statistics, read at each scrape: certificate expiry and disk space.
package struct NodeFigures: Sendable {
    /// The node's id, used to find it in the member list.
    package var node: String
    /// When `clients`, `peers` and `browsers` stop trusting the certificate that they are shown.
    package var certificateEnds: [String: Date] = [:]
    package var authorityEnd: Date?
    /// The disk that holds the data folder.
    package var disk: Disk?

    package init(node: String, certificateEnds: [String: Date] = [:], authorityEnd: Date? = nil, disk: Disk? = nil) {
        self.node = node
        self.certificateEnds = certificateEnds
        self.authorityEnd = authorityEnd
        self.disk = disk
    }

    /// File system space, in bytes.
    package struct Disk: Sendable {
        /// Space available to an unprivileged user.
        var free: Double
        /// Total size.
        package var size: Double

        package init?(under path: String) {
            var found = statvfs()
            guard statvfs(path, &found) == 0 else { return nil }
            free = Double(found.f_bavail) * Double(found.f_frsize)
            size = Double(found.f_blocks) * Double(found.f_frsize)
        }
    }
}

/// The kernel's disk statistics for this process.
enum ProcessDisk {
    /// Bytes written to storage since the process started; 0 if unavailable.
    static func bytesWritten() -> Int64 {
        guard let text = try? String(contentsOfFile: "/proc/self/io", encoding: .utf8) else { return 0 }
        for line in text.split(separator: "\n") where line.hasPrefix("write_bytes: ") {
            return Int64(line.dropFirst("write_bytes: ".count)) ?? 0
        }
        return 0
    }
}
