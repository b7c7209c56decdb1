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
            // Every volunteer asks four times a minute, and OpenSSL is slow to read a certificate (I24).
            Route(custom: ShowAuthority.self) { _, _ in
                guard let registry = environment.registry() else { throw AuthorityFacts.absence }
                return try authorityAnswer.answer(for: AuthorityFacts(of: registry)) { try $0.answer() }
            }.onEventLoop,
        ]
    }
}

/// All that `GET /authority` is made from.
struct AuthorityFacts: Equatable, Sendable {
    fileprivate static var absence: HTTPProblem { .unavailable("This node has no registry yet.") }

    private let certificate: [UInt8]
    private let succession: [[UInt8]]
    private let members: [Registry.Member]

    fileprivate init(of registry: Registry) {
        certificate = registry.secrets.authorityCertificate
        succession = registry.secrets.succession
        members = registry.members
    }

    fileprivate func answer() throws -> Answer {
        guard let present = try? Certificate(der: certificate) else { throw Self.absence }
        let earlier: [Certificate] = succession.compactMap { try? Certificate(der: $0) }
        var authority: API.Authority = API.Authority()
        authority.certificate = present.pem
        authority.succession = earlier.isEmpty ? nil : earlier.map(\.pem).joined()
        authority.members = members.map { member in
            .with { ($0.http, $0.key) = (member.http, member.key.hex) }
        }
        return Answer(200, authority)
    }
}
