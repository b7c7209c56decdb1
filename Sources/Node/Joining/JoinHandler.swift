import Checks
import Coding
import Coordinator
import Cryptography
import Foundation

/// Handles join requests. The registry checks the token, then this node issues the certificate.
package struct JoinHandler: Sendable {
    /// Sends requests to the registry; `nil` while the node is starting.
    private let performer: (any RequestPerforming)?

    package init(performer: (any RequestPerforming)?) { self.performer = performer }

    /// - Parameter key: the public key proved in the TLS handshake, as `SubjectPublicKeyInfo`.
    package func answer(_ bytes: [UInt8], key: [UInt8]?) async -> [UInt8] {
        let answer: JoinAnswer
        do { answer = try await admit(bytes, key) } catch {
            answer = JoinAnswer(refusal: "\(error)", isTemporary: (error as? JoinRefusal)?.isTemporary)
        }
        return (try? answer.encoded()) ?? []
    }

    private func admit(_ bytes: [UInt8], _ shown: [UInt8]?) async throws -> JoinAnswer {
        let request = try JoinRequest(encoded: bytes)
        // Parse the key before spending the token, so that every admitted node can get a certificate.
        guard let key = try? shown.map({ try PublicKey(der: $0) }) else { throw JoinRefusal.keyless }
        let image: [UInt8]
        switch try await join(request.newcomer(with: key.fingerprint)) {
        case .success(.joined(let registry)): image = registry
        case .failure(let refusal): throw JoinRefusal(refusal)
        default: throw JoinRefusal("the cluster gave no answer; try again", isTemporary: true)
        }
        let registry = try Registry(encoded: image)
        let authority = try CertificateAuthority(
            certificateDER: registry.secrets.authorityCertificate, keyDER: registry.secrets.authorityKey)
        let certificate = try authority.issue(for: key, node: request.node, hosts: request.hosts, now: Date())
        return JoinAnswer(
            cluster: registry.cluster, certificate: Base64URL.encode(certificate.der),
            registry: Base64URL.encode(image))
    }

    private func join(_ newcomer: Newcomer) async throws -> Result<Response, Refusal> {
        guard let performer else { throw JoinRefusal("this node is just starting; try again", isTemporary: true) }
        return await performer.perform(.join(newcomer))
    }
}

/// Limits join connections per source and minute, and concurrent join requests. The caller supplies the time.
struct JoinLimiter: Sendable {
    private static let policy = TokenBucket.Policy(capacity: PeerLimits.joinsPerMinute, windowMilliseconds: 60_000)

    private var sources = RateLimiter<Source>(limit: PeerLimits.joinSources)
    private var requests = SlotPool<ObjectIdentifier, Source>(
        limit: PeerLimits.joinsAtOnce, share: PeerLimits.joinsAtOncePerSource)

    /// Whether `source` may start another handshake.
    mutating func allowsHandshake(_ source: Source, at milliseconds: Int64) -> Bool {
        sources.take(source, policy: Self.policy, at: milliseconds).isAllowed
    }

    /// Takes a slot for a request; call ``leave(_:)`` afterwards. A connection without a request takes no slot.
    mutating func enter(_ request: ObjectIdentifier, from source: Source) -> Bool {
        guard requests.enter(request, of: source) == .free else { return false }
        requests.set(request, isIdle: false)
        return true
    }

    mutating func leave(_ request: ObjectIdentifier) { requests.leave(request) }
}
