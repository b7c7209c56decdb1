import Checks
import Coordinator
import Cryptography
import Foundation
import Metrics
import Synchronization

/// Gauges for the cluster's totals and counters for this node's storage, updated at each scrape.
struct StateGauges: Sendable {
    private let registry: PrometheusRegistry
    private let users: Gauge
    private let leases: Gauge
    private let oldest: Gauge
    private let tasks: [(gauge: Gauge, count: any KeyPath<ShardCounts, Int> & Sendable)]
    private let clients: [(gauge: Gauge, state: ClientState)]
    private let store: [(counter: MirroredCounter, total: any KeyPath<StoreFigures, Int64> & Sendable)]

    init(registry: PrometheusRegistry) {
        self.registry = registry
        users = Gauge(label: "dmcheck_users", factory: registry)
        leases = Gauge(label: "dmcheck_leases_live", factory: registry)
        oldest = Gauge(label: "dmcheck_oldest_waiting_seconds", factory: registry)
        func task(_ state: String) -> Gauge {
            Gauge(label: "dmcheck_tasks", dimensions: [("state", state)], factory: registry)
        }
        tasks = [
            (task("unmarked"), \.unmarked), (task("pending"), \.pending), (task("bucketed"), \.bucketed),
            (task("leased"), \.leased), (task("done"), \.done), (task("failed"), \.failed),
        ]
        clients = ClientState.allCases.map {
            (Gauge(label: "dmcheck_clients", dimensions: [("state", $0.rawValue)], factory: registry), $0)
        }
        store = [
            (MirroredCounter("dmcheck_store_statements_total", registry), \.statements),
            (MirroredCounter("dmcheck_store_rows_total", registry), \.rows),
            (MirroredCounter("dmcheck_store_bytes_written_total", registry), \.bytesWritten),
            (MirroredCounter("dmcheck_store_fsyncs_total", registry), \.fsyncs),
        ]
    }

    func show(_ statistics: ClusterStatistics, _ figures: StoreFigures, at now: Timestamp) {
        users.record(statistics.totals.users)
        leases.record(statistics.totals.leasesLive)
        let waiting =
            statistics.totals.tasks.oldestWaiting.map { max(0, now.milliseconds - $0.milliseconds) / 1000 } ?? 0
        oldest.record(waiting)
        for task in tasks { task.gauge.record(statistics.totals.tasks[keyPath: task.count]) }
        for client in clients {
            client.gauge.record(statistics.totals.clients.first { $0.state == client.state }?.count ?? 0)
        }
        for figure in store { figure.counter.rise(to: figures[keyPath: figure.total]) }
        show(statistics.totals.trust)
    }

    private func show(_ trust: TrustTotals) {
        func byService(_ label: String, _ value: (TrustTotals.OfService) -> Int) {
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
        Gauge(label: "dmcheck_results_compared", factory: registry).record(trust.agreement.compared)
        Gauge(label: "dmcheck_results_agreed", factory: registry).record(trust.agreement.agreed)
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
    private let moving: [(gauge: Gauge, stage: ClusterView.Move.Stage)]
    private let members: [(gauge: Gauge, health: ClusterView.Health)]
    private let led: Gauge
    private let clockOffset: Gauge
    private let registry: PrometheusRegistry

    init(registry: PrometheusRegistry) {
        self.registry = registry
        func gauge(_ label: String, _ dimensions: [(String, String)] = []) -> Gauge {
            Gauge(label: label, dimensions: dimensions, factory: registry)
        }
        withoutLeader = gauge("dmcheck_shards_without_leader")
        underReplicated = gauge("dmcheck_underreplicated_shards")
        led = gauge("dmcheck_shards_led")
        clockOffset = gauge("dmcheck_clock_offset_seconds")
        let stages: [ClusterView.Move.Stage] = [.adding, .copying, .joint, .leading, .removing, .waiting]
        moving = stages.map { (gauge("dmcheck_shards_moving", [("stage", $0.rawValue)]), $0) }
        let healths: [ClusterView.Health] = [.alive, .suspect, .dead]
        members = healths.map { (gauge("dmcheck_members", [("health", $0.rawValue)]), $0) }
    }

    /// - Parameter node: the id of the node that is scraped.
    func show(_ cluster: ClusterView, by node: String) {
        withoutLeader.record(cluster.shards.count { $0.leader == nil })
        underReplicated.record(cluster.underReplicated)
        for (gauge, stage) in moving { gauge.record(cluster.shards.count { $0.move?.stage == stage }) }
        for (gauge, health) in members { gauge.record(cluster.members.count { $0.health == health }) }
        guard let own = cluster.members.first(where: { "\($0.id)" == node }) else { return }
        led.record(own.leaders)
        clockOffset.record(Double(own.clockOffsetMilliseconds) / 1000)
    }

    /// Records the node's own gauges. Unknown values are omitted, because a zero would trigger an alert.
    func show(_ figures: NodeFigures) {
        func record(_ value: Double?, _ label: String, _ dimensions: [(String, String)] = []) {
            guard let value else { return }
            Gauge(label: label, dimensions: dimensions, factory: registry).record(value)
        }
        let expiry = "dmcheck_certificate_expiry_timestamp_seconds"
        record(figures.clientsCertificateEnds, expiry, [("shown_to", "clients")])
        record(figures.peersCertificateEnds, expiry, [("shown_to", "peers")])
        record(figures.disk?.free, "dmcheck_data_free_bytes")
        record(figures.disk?.size, "dmcheck_data_size_bytes")
    }
}

/// A node's local statistics, read at each scrape: certificate expiry and disk space.
struct NodeFigures: Sendable {
    /// The node's id, used to find it in the member list.
    var node: String
    /// Expiry of the HTTP port's certificate, in seconds since 1970.
    var clientsCertificateEnds: Double?
    /// Expiry of the peer port's certificate, in seconds since 1970.
    var peersCertificateEnds: Double?
    /// The disk that holds the data folder.
    var disk: Disk?

    /// File system space, in bytes.
    struct Disk: Sendable {
        /// Space available to an unprivileged user.
        var free: Double
        /// Total size.
        var size: Double

        init?(under path: String) {
            var found = statvfs()
            guard statvfs(path, &found) == 0 else { return nil }
            free = Double(found.f_bavail) * Double(found.f_frsize)
            size = Double(found.f_blocks) * Double(found.f_frsize)
        }
    }

    /// Returns a function that reads the current values from the data folder.
    static func source(of folder: DataFolder, node: String) -> @Sendable () -> NodeFigures {
        {
            let end = certificateEnd(in: folder)
            return NodeFigures(
                node: node, clientsCertificateEnds: end, peersCertificateEnds: end, disk: Disk(under: folder.path))
        }
    }

    private static func certificateEnd(in folder: DataFolder) -> Double? {
        guard let pem = try? PrivateFile.read(folder.certificates + "/node.pem"),
            let certificate = try? Certificate.all(inPEM: String(decoding: pem, as: UTF8.self)).first
        else { return nil }
        return certificate.notValidAfter.timeIntervalSince1970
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
