import Coding

/// The last stop and the last continuation of a service's crawl.
///
/// Each of them begins a *run*. Runs are numbered through the whole cluster, because services can feed each other. A list
/// leads to further accounts only if its account was reached in the present run. So a stop needs no message to those accounts.
package struct CrawlRuns: Hashable, Sendable, PackedRecord {
    /// What an operator can order.
    package enum Order: String, Hashable, Sendable, CodedByProxy {
        /// The new run has no seeds, until one is added.
        case stop
        /// The new run starts from all seeds, and goes over the stored lists.
        case discover
    }

    package var afterStop: Int = 0
    package var afterDiscover: Int = 0

    package init() {}

    package var present: Int { max(afterStop, afterDiscover) }
    /// Whether the seeds of earlier runs lead nowhere.
    package var isStopped: Bool { afterStop > afterDiscover }

    package mutating func begin(_ run: Int, by order: Order) {
        switch order {
        case .stop: afterStop = run
        case .discover: afterDiscover = run
        }
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var runs = Self()
        runs.afterStop = try coder.next(\.afterStop)
        runs.afterDiscover = try coder.next(\.afterDiscover)
        return runs
    }
}

extension Service {
    /// `nil` before the first order, so that programs before state version 14 can read the service.
    package var storedRuns: CrawlRuns? { runs.present > 0 ? runs : nil }
}

extension [Service] {
    package var latestRun: Int { lazy.map(\.runs.present).max() ?? 0 }
}
