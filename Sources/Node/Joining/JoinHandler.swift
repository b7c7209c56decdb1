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
        case .answered(.success(.joined(let registry))): image = registry
        case .answered(.failure(let refusal)): throw JoinRefusal(refusal)
        default: throw JoinRefusal("the cluster gave no answer; try again", isTemporary: true)
        }
        let registry = try Registry(image: image)
        let authority = try CertificateAuthority(
            certificateDER: registry.secrets.authorityCertificate, keyDER: registry.secrets.authorityKey)
        let certificate = try authority.issue(for: key, node: request.node, hosts: request.hosts, now: Date())
        return JoinAnswer(
            cluster: registry.cluster, certificate: Base64URL.encode(certificate.der),
            registry: Base64URL.encode(image))
    }

    private func join(_ newcomer: Newcomer) async throws -> Performed {
        guard let performer else { throw JoinRefusal("this node is just starting; try again", isTemporary: true) }
        return await performer.perform(.join(newcomer))
    }
}
