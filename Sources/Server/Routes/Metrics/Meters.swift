import Coordinator
import Datasets
import ShardMessages
import Synchronization

/// Finds the recent load on a node's database from its counters, which are sampled regularly.
package struct LoadMeter: Sendable {
    /// Long enough to include several checkpoints, which cause most of the writes.
    private static let periodMilliseconds: Int64 = 60_000

    /// Oldest first.
    private var samples: [(figures: StoreFigures, at: Int64)] = []

    package init() {}

    /// Takes a sample, and returns the load in the period that ends with it; `nil` for the first sample.
    package mutating func load(after figures: StoreFigures, at milliseconds: Int64) -> DatabaseLoad? {
        samples.append((figures, milliseconds))
        while samples.count > 2, milliseconds - samples[1].at >= Self.periodMilliseconds { samples.removeFirst() }
        let first = samples[0]
        guard first.at < milliseconds else { return nil }
        func rise(_ counter: KeyPath<StoreFigures, Int64>) -> UInt64 {
            UInt64(clamping: figures[keyPath: counter] - first.figures[keyPath: counter])
        }
        return DatabaseLoad(
            milliseconds: UInt64(milliseconds - first.at), statements: rise(\.statements), rows: rise(\.rows),
            bytesWritten: rise(\.bytesWritten), fsyncs: rise(\.fsyncs))
    }
}

/// Finds the cluster's rate of grants in about the last minute. The shards store only their totals.
package final class GrantMeter: Sendable {
    private static let periodMilliseconds: Int64 = 60_000
    /// The least time between two samples that are kept.
    private static let shortestMilliseconds: Int64 = 1000
    /// An average over a longer time is not the recent rate.
    private static let longestMilliseconds: Int64 = 300_000
    /// As often as Prometheus usually reads the same totals.
    private static let interval: Duration = .seconds(15)

    /// Oldest first.
    private let samples: Mutex<[(total: UInt64, at: Int64)]> = Mutex([])

    package init() {}

    /// Takes a sample, and returns the grants a second before it; `nil` if there is no recent one to compare with.
    package func rate(total: UInt64, at now: Int64) -> Double? {
        samples.withLock { samples in
            samples.removeAll { now - $0.at > Self.longestMilliseconds }
            while samples.count > 1, now - samples[1].at >= Self.periodMilliseconds { samples.removeFirst() }
            if samples.last.map({ now - $0.at >= Self.shortestMilliseconds }) ?? true { samples.append((total, now)) }
            let first = samples[0]
            guard now - first.at >= Self.shortestMilliseconds else { return nil }
            return Double(total - min(total, first.total)) * 1000 / Double(now - first.at)
        }
    }

    /// Takes samples until the task is cancelled, so that the first caller gets a rate too.
    package func run(in environment: HTTPEnvironment) async {
        var pause = Duration.milliseconds(Self.shortestMilliseconds)
        while (try? await Task.sleep(for: pause)) != nil {
            pause = min(pause * 2, Self.interval)
            guard let statistics = try? await environment.performer.run(QueryCall.statistics(), for: .node) else {
                continue
            }
            _ = rate(total: statistics.totals.leasesGranted, at: environment.monotonicMilliseconds())
        }
    }
}
