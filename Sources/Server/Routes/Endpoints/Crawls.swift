import API
import Coordinator
import HTTPServer
import ShardMessages
import Values

/// Stopping and continuing a crawl.
extension Endpoints {
    /// For a service without lists, it does nothing.
    func discover(_ operation: DiscoverUsers, _ call: Call) async throws -> Done {
        let registry = try await call.run(RegistryReadCall())
        let hasRuns = registry.service(operation.name)?.schema == .users
        if hasRuns || operation.olderThanSeconds != nil {
            let order = try await call.run(
                SteerCrawlCall(.discover, of: operation.name, olderThanSeconds: operation.olderThanSeconds))
            if order.isEverywhere, operation.olderThanSeconds == nil {
                try await endWalk(of: operation.name, call)
            }
        } else {
            try await call.run(BroadcastCall(.graph(.discover(operation.name))))
        }
        return Done()
    }

    /// Has the tasks withdrawn that the new run has not reached. If it is too large, or a shard is away, the shards do that
    /// later by themselves.
    private func endWalk(of service: ServiceName, _ call: Call) async throws {
        let deadline: ContinuousClock.Instant = .now + Self.patience.total
        // The walk also goes through the services that this one feeds.
        guard try await waitForCounts(of: service, until: deadline, call, toLack: \.underWay),
            (try? await call.run(BroadcastCall(.graph(.endWalk)))) != nil
        else { return }
        try await waitForCounts(of: service, until: deadline, call, toLack: \.underWay)
    }

    /// Answers when the tasks are withdrawn. In a very large crawl that goes on after the answer.
    func stop(_ operation: StopCrawl, _ call: Call) async throws -> API.Service {
        let service = operation.name
        var seeds: [ScreenName] = []
        for name in try names(operation.forgetSeeds ?? [], inField: "forgetSeeds") {
            seeds += try await keys(ofSeed: name, in: service, call)
        }

        // The stop comes first, so that it holds even if the call breaks off.
        let stopped = try await call.run(SteerCrawlCall(.stop, of: service))
        for key in seeds { try await call.run(CommandCall(.graph(.forgetSeed(key, service)), to: .user(key))) }

        if stopped.isEverywhere {
            try await waitForCounts(of: service, until: .now + Self.patience.total, call, toLack: \.ownUnderWay)
        }
        return API.Service(stopped.service)
    }

    private static let patience: (total: Duration, pause: Duration) = (.seconds(5), .milliseconds(50))

    /// Returns whether the work has ended in time. The order is in force, so it is no failure if a shard cannot be read.
    @discardableResult
    private func waitForCounts(
        of service: ServiceName, until deadline: ContinuousClock.Instant, _ call: Call,
        toLack work: @Sendable (ShardMessages.DiscoveryCounts) -> Int
    ) async throws -> Bool {
        while ContinuousClock.now < deadline, let counts = try? await call.run(QueryCall.counts(of: service)) {
            guard let discovery = counts.discovery, work(discovery) > 0 else { return true }
            try await Task.sleep(for: Self.patience.pause)
        }
        return false
    }

    /// The keys under which the account is a seed. It may have been added under another name, or by its id.
    private func keys(ofSeed name: ScreenName, in service: ServiceName, _ call: Call) async throws -> [ScreenName] {
        let keys = try await call.run(AccountCall(name: name)).keys
        let areSeeds = try await call.run(all: keys.map { QueryCall.isSeed($0, of: service) })
        guard areSeeds.contains(true) else {
            throw Refusal.conflict(
                "\(name.folded) is no seed of \(service), so this call has changed nothing; the seeds have depth 0 in "
                    + "\"dmcheck export --service \(service) --what accounts\"")
        }
        return zip(keys, areSeeds).filter(\.1).map(\.0)
    }
}
