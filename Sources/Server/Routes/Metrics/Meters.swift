import Coordinator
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

/// Finds the rate of grants from their total, which is sampled whenever somebody asks for the statistics.
package final class GrantMeter: Sendable {
    /// Earlier calls get the previous rate, so that several dashboards do not shorten each other's interval.
    private static let shortestMilliseconds: Int64 = 1000
    /// An average over a longer time is not the recent rate.
    private static let longestMilliseconds: Int64 = 300_000

    private struct Sample {
        var total: UInt64
        var at: Int64
        var rate: Double?
    }

    private let last: Mutex<Sample?> = Mutex(nil)

    package init() {}

    /// Takes a sample, and returns the grants a second since the previous one; `nil` if there is no recent one.
    package func rate(total: UInt64, at milliseconds: Int64) -> Double? {
        last.withLock { last in
            var sample = Sample(total: total, at: milliseconds)
            if let last, milliseconds - last.at <= Self.longestMilliseconds {
                let elapsed = milliseconds - last.at
                guard elapsed >= Self.shortestMilliseconds else { return last.rate }
                sample.rate = Double(total - min(total, last.total)) * 1000 / Double(elapsed)
            }
            last = sample
            return sample.rate
        }
    }
}
