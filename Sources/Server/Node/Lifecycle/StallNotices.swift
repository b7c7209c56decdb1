import Coordinator
import Datasets
import Logging
import Routes
import ServiceLifecycle
import ShardMessages
import Values

/// Says in the log when results wait for a confirmation that nobody gives. Only the first shard's leader looks.
struct StallNotices: ServiceLifecycle.Service {
    private static let interval: Duration = .seconds(20)

    let environment: HTTPEnvironment

    func run() async throws {
        try? await cancelWhenGracefulShutdown {
            var (before, told): ([String], [String]) = ([], [])
            while true {
                try await Task.sleep(for: Self.interval)
                let sentences: [String] = await reasons()
                // The same numbers twice mean that nothing moves.
                if sentences == before, sentences != told {
                    for sentence in sentences { environment.logger.notice("\(sentence)") }
                    told = sentences
                }
                before = sentences
            }
        }
    }

    private func reasons() async -> [String] {
        guard let registry = environment.registry(), !environment.leaders().hasRemoteLeader(DatasetID.catalog),
            registry.services.contains(where: { $0.settings.trust == .sampled }),
            let totals = try? await environment.performer.run(QueryCall.statistics(), for: .node, stale: StaleRead())
                .totals
        else { return [] }
        let stalled: [ServiceTrust] = totals.trust.services.filter { $0.awaitingSecond + $0.awaitingThird > 0 }
        guard !stalled.isEmpty else { return [] }
        let reasons = await WaitingReasons(registry: registry, totals: totals, asking: environment.datasets(for: .node))
        return stalled.flatMap { reasons.sentences(for: $0.service) }
    }
}
