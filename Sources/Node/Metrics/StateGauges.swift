import Checks
import Coordinator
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
