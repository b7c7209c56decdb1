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
    /// The run that began when a service that feeds this one was continued. It keeps a stopped crawl's seeds stopped.
    package var afterFeeder: Int = 0
    /// The services that were taken out of `discoverFor` since the last walk. Their crawls may still go on from its lists.
    package var formerTargets: [ServiceName] = []
    /// Set by `service discover --older-than`: a list from before this time is read again.
    package var freshSince: Timestamp?

    package init() {}

    package var present: Int { max(afterStop, lastWalk) }
    /// The last run that went over the stored lists.
    package var lastWalk: Int { max(afterDiscover, afterFeeder) }
    /// Whether the seeds of earlier runs lead nowhere.
    package var isStopped: Bool { afterStop > afterDiscover }

    /// Whether the list of a seed, or of an account that another service has found in this run, leads on.
    package func admitsEntrance(of run: Int) -> Bool { !isStopped || run >= afterStop }

    package mutating func begin(_ run: Int, by order: Order) {
        switch order {
        case .stop: afterStop = run
        case .discover: afterDiscover = run
        }
    }

    private var hasFieldsOfVersion15: Bool { afterFeeder > 0 || !formerTargets.isEmpty || freshSince != nil }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var runs = Self()
        runs.afterStop = try coder.next(\.afterStop)
        runs.afterDiscover = try coder.next(\.afterDiscover)
        runs.afterFeeder = try coder.trailing { $0.hasFieldsOfVersion15 ? $0.afterFeeder : nil } ?? 0
        runs.formerTargets = try coder.trailing { $0.hasFieldsOfVersion15 ? $0.formerTargets : nil } ?? []
        runs.freshSince = try coder.trailing(\.freshSince)
        return runs
    }
}

extension Service {
    /// `nil` before the first order, so that programs before state version 14 can read the service.
    package var storedRuns: CrawlRuns? { runs == CrawlRuns() ? nil : runs }

    /// Remembers the other services that a change of the settings has taken out of `discoverFor`.
    package mutating func noteFormerTargets(of earlier: Service) {
        guard schema == .users else { return }
        let all = Set(runs.formerTargets + earlier.discoversFor)
        runs.formerTargets = all.subtracting(discoversFor + [name]).sorted()
    }
}

extension [Service] {
    package var latestRun: Int { lazy.map(\.runs.present).max() ?? 0 }

    /// The services that get tasks from the lists of `name`, directly or through others. That may include `name` itself.
    package func fed(by name: ServiceName) -> [ServiceName] { reached(from: name, by: \.discoversFor) }

    private func reached(from name: ServiceName, by targetsOf: (Service) -> [ServiceName]) -> [ServiceName] {
        var found: [ServiceName] = []
        var sources = [name]
        while let next = sources.popLast() {
            guard let source = first(where: { $0.name == next }), source.schema == .users else { continue }
            let targets = targetsOf(source).filter { !found.contains($0) }
            found += targets
            sources += targets
        }
        return found
    }

    /// Begins a new run in every crawl that `name` feeds or has fed, because their paths may have come from its earlier run.
    ///
    /// - Parameter freshSince: for next month's crawl, which reads their older lists again too.
    package mutating func continueCrawls(fedBy name: ServiceName, in run: Int, freshSince: Timestamp?) {
        let fed = fed(by: name)
        let affected = reached(from: name) { $0.discoversFor + $0.runs.formerTargets }
        for index in indices where self[index].schema == .users {
            let isOwn = self[index].name == name
            guard isOwn || affected.contains(self[index].name) else { continue }
            self[index].runs.formerTargets = []
            if !isOwn { self[index].runs.afterFeeder = run }
            if let freshSince, isOwn || fed.contains(self[index].name) { self[index].runs.freshSince = freshSince }
        }
    }
}
