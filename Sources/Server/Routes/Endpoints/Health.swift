import API
import Coordinator
import Cryptography
import HTTPServer

/// Health, readiness and the authority.
extension Endpoints {
    private static func readiness(unless reasons: [String]) throws -> API.Readiness {
        guard reasons.isEmpty else {
            var problem = HTTPProblem.unavailable(reasons.joined(separator: "; "))
            problem.reasons = reasons
            throw problem
        }
        return API.Readiness()
    }

    var health: [Route] {
        [
            Route(ShowHealth.self) { _, _ in API.Health() },
            Route(ShowReadiness.self) { operation, call in
                try Self.readiness(unless: await call.run(ReadinessCall(isPartial: operation.partial)))
            },
            Route(ShowStartup.self) { operation, call in
                var reasons = try await call.run(ReadinessCall(isAboutStartup: true))
                if operation.ready { reasons += try await call.run(ReadinessCall()) }
                return try Self.readiness(unless: reasons)
            },
            Route(ShowAuthority.self) { _, _ in
                guard let registry = environment.registry(),
                    let certificate = certificateTexts.text(of: registry.secrets.authorityCertificate)
                else {
                    throw HTTPProblem.unavailable("This node has no registry yet.")
                }
                return .with {
                    $0.certificate = certificate
                    let earlier: [String] = registry.secrets.succession.compactMap(certificateTexts.text(of:))
                    $0.succession = earlier.isEmpty ? nil : earlier.joined()
                    $0.members = registry.members.map { member in
                        .with { ($0.http, $0.key) = (member.http, member.key.hex) }
                    }
                }
            },
        ]
    }
}
