import Metrics
import Synchronization

/// The swift-metrics backend. It stores all metrics of the process and writes them in the Prometheus text format.
///
/// A series is a label with its dimensions. The number of series is limited, so that dimension values from outside
/// cannot exhaust memory. Further series are dropped and counted in `dmcheck_metrics_series_dropped_total`.
package final class PrometheusRegistry: MetricsFactory {
    /// A node has a few hundred series; with histograms some thousand lines.
    package static let seriesLimit = 4096

    private enum Kind: String {
        case counter, gauge, histogram
    }

    private struct Family {
        var kind: Kind
        var series: [String: any PrometheusSeries] = [:]
    }

    private struct State {
        var families: [String: Family] = [:]
        var count = 0
        var dropped: Int64 = 0
    }

    /// Locked to find, create or list series. Recording a value does not take this lock.
    private let state = Mutex(State())

    package init() {}

    package func makeCounter(label: String, dimensions: [(String, String)]) -> any CounterHandler {
        series(label, dimensions, .counter) { CounterSeries() }
    }

    package func makeMeter(label: String, dimensions: [(String, String)]) -> any MeterHandler {
        series(label, dimensions, .gauge) { GaugeSeries() }
    }

    package func makeRecorder(
        label: String, dimensions: [(String, String)], aggregate: Bool
    ) -> any RecorderHandler {
        if aggregate {
            series(label, dimensions, .histogram) { HistogramSeries(HistogramBuckets.sizes) }
        } else {
            series(label, dimensions, .gauge) { GaugeSeries() }
        }
    }

    package func makeTimer(label: String, dimensions: [(String, String)]) -> any TimerHandler {
        series(label, dimensions, .histogram) { HistogramSeries(HistogramBuckets.seconds) }
    }

    // Series live as long as the process: a counter that vanished and came back would look like a restart.
    package func destroyCounter(_ handler: any CounterHandler) {}
    package func destroyMeter(_ handler: any MeterHandler) {}
    package func destroyRecorder(_ handler: any RecorderHandler) {}
    package func destroyTimer(_ handler: any TimerHandler) {}

    private func series<Made: PrometheusSeries>(
        _ label: String, _ dimensions: [(String, String)], _ kind: Kind, make: () -> Made
    ) -> Made {
        let name = PrometheusText.name(label)
        let labels = PrometheusText.labels(dimensions)
        return state.withLock { state in
            var family = state.families[name] ?? Family(kind: kind)
            if let known = family.series[labels] as? Made { return known }
            let made = make()
            guard state.count < Self.seriesLimit, family.kind == kind, family.series[labels] == nil else {
                state.dropped += 1
                return made
            }
            family.series[labels] = made
            state.families[name] = family
            state.count += 1
            return made
        }
    }

    /// Finds or creates a gauge.
    func gauge(_ label: String, _ dimensions: (String, String)...) -> Gauge {
        Gauge(label: label, dimensions: dimensions, factory: self)
    }

    /// Replaces all series of a gauge whose dimension values come and go. The caller limits their number.
    func replaceGauges(_ label: String, by dimension: String, _ values: [(String, Double)]) {
        let fresh = PrometheusRegistry()
        for (name, value) in values { fresh.gauge(label, (dimension, name)).record(value) }
        let family = fresh.state.withLock { $0.families[label] }
        state.withLock { $0.families[label] = family }
    }

    /// Everything, in the text format 0.0.4, sorted by name and labels.
    package func exposition(without hidden: Set<String> = []) -> [UInt8] {
        let (families, dropped) = state.withLock { ($0.families, $0.dropped) }
        var text = PrometheusText()
        for (name, family) in families.sorted(by: { $0.key < $1.key }) where !hidden.contains(name) {
            text.type(name, family.kind.rawValue)
            for (labels, series) in family.series.sorted(by: { $0.key < $1.key }) {
                series.write(name: name, labels: labels, to: &text)
            }
        }
        text.type("dmcheck_metrics_series_dropped_total", "counter")
        text.sample("dmcheck_metrics_series_dropped_total", labels: "", Double(dropped))
        return text.bytes
    }

    package static let contentType = "text/plain; version=0.0.4; charset=utf-8"
}

/// One series that can write itself.
private protocol PrometheusSeries: AnyObject, Sendable {
    func write(name: String, labels: String, to text: inout PrometheusText)
}

private final class CounterSeries: CounterHandler, PrometheusSeries {
    private let value = Atomic<Int64>(0)

    func increment(by amount: Int64) { value.wrappingAdd(amount, ordering: .relaxed) }
    func reset() { value.store(0, ordering: .relaxed) }

    func write(name: String, labels: String, to text: inout PrometheusText) {
        text.sample(name, labels: labels, Double(value.load(ordering: .relaxed)))
    }
}

private final class GaugeSeries: MeterHandler, RecorderHandler, PrometheusSeries {
    private let value = Mutex(0.0)

    func set(_ value: Int64) { set(Double(value)) }
    func set(_ value: Double) { self.value.withLock { $0 = value } }
    func increment(by amount: Double) { value.withLock { $0 += amount } }
    func decrement(by amount: Double) { increment(by: -amount) }
    func record(_ value: Int64) { set(value) }
    func record(_ value: Double) { set(value) }

    func write(name: String, labels: String, to text: inout PrometheusText) {
        text.sample(name, labels: labels, value.withLock { $0 })
    }
}

/// A distribution over fixed buckets; quantiles are computed where the samples are collected.
private final class HistogramSeries: RecorderHandler, TimerHandler, PrometheusSeries {
    private struct State {
        var counts: [UInt64]
        var sum = 0.0
        var count: UInt64 = 0
    }

    private let bounds: [Double]
    /// Held for one addition.
    private let state: Mutex<State>

    init(_ bounds: [Double]) {
        self.bounds = bounds
        state = Mutex(State(counts: Array(repeating: 0, count: bounds.count)))
    }

    func record(_ value: Int64) { record(Double(value)) }
    func recordNanoseconds(_ duration: Int64) { record(Double(duration) / 1e9) }

    func record(_ value: Double) {
        guard value.isFinite else { return }
        let bucket = bounds.firstIndex { value <= $0 }
        state.withLock { state in
            if let bucket { state.counts[bucket] += 1 }
            state.sum += value
            state.count += 1
        }
    }

    func write(name: String, labels: String, to text: inout PrometheusText) {
        let state = state.withLock { $0 }
        var cumulative: UInt64 = 0
        for (bound, count) in zip(bounds, state.counts) {
            cumulative += count
            text.bucket(name, labels: labels, bound: PrometheusText.number(bound), cumulative)
        }
        text.bucket(name, labels: labels, bound: "+Inf", state.count)
        text.sample(name + "_sum", labels: labels, state.sum)
        text.sample(name + "_count", labels: labels, Double(state.count))
    }
}

/// Bounds of buckets.
private enum HistogramBuckets {
    /// Latencies, from an in-memory read to the longest long poll.
    static let seconds = [0.0005, 0.001, 0.0025, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10, 40]
    /// Counts and bytes, by powers of four.
    static let sizes = [1.0, 4, 16, 64, 256, 1024, 4096, 16384, 65536, 262_144, 1_048_576]
}
