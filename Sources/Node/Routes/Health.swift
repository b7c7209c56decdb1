import Coordinator
import Cryptography
import HTTPTypes

/// Endpoints for health, readiness, the authority and metrics.
extension Endpoints {
    var health: [Route] {
        [
            Route(
                .get, "/healthz", "The process runs", access: .anyone,
                replies: [.json(200, "The process is running", .health)]
            ) { _ in
                .json { $0.field("status", "ok") }
            },
            Route(
                .get, "/readyz", "The node can serve", access: .anyone,
                replies: [.json(200, "The node is ready", .readiness)],
                problems: [.unavailable]
            ) { _ in
                let response = try await perform(.readiness)
                guard case .readiness(let reasons) = response else { throw UnexpectedResponse(response: response) }
                guard reasons.isEmpty else {
                    var problem = Problem.unavailable(
                        reasons.joined(separator: "; "), retryAfterSeconds: 1, outcome: .notApplied)
                    problem.reasons = reasons
                    throw problem
                }
                return .json {
                    $0.field("status", "ready")
                    $0.strings("reasons", [])
                }
            },
            Route(
                .get, "/authority", "The current certificate authority, and the members' addresses and keys",
                access: .anyone, replies: [.json(200, "The authority", .authority)], problems: [.unavailable]
            ) { _ in
                guard let registry = environment.registry(),
                    let certificate = try? Certificate(der: registry.secrets.authorityCertificate)
                else {
                    throw Problem.unavailable(
                        "This node has no registry yet.", retryAfterSeconds: 1, outcome: .notApplied)
                }
                return .json {
                    $0.field("certificate", certificate.pem)
                    $0.array("members") {
                        for member in registry.members {
                            $0.object {
                                $0.field("http", member.http)
                                $0.field("key", member.key.hex)
                            }
                        }
                    }
                }
            },
            Route(
                .get, "/metrics", "Prometheus text", access: .operatorUnlessLoopback,
                replies: [.text("text/plain", "All metrics")], problems: [.unauthenticated, .forbidden]
            ) { call in
                if let caller = call.caller == .nobody ? environment.ownCaller : call.caller {
                    await bringUpToDate(for: caller)
                }
                return .text(200, PrometheusRegistry.contentType, environment.metrics.exposition())
            },
        ]
    }

    /// Refreshes the gauges. If a shard is unavailable, they keep their last values and the scrape still succeeds.
    private func bringUpToDate(for caller: Caller) async {
        async let statistics = try? perform(.statistics(caller))
        async let cluster = try? perform(.cluster(caller, digest: false))
        if case .statistics(let statistics)? = await statistics {
            gauges.show(statistics, environment.store(), at: environment.now())
        }
        let view = await cluster
        guard let figures = environment.figures() else { return }
        clusterGauges.show(figures)
        if case .cluster(let view)? = view { clusterGauges.show(view, by: figures.node) }
    }
}
