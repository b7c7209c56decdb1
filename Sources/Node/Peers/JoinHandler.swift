import Checks
import Coding
import Coordinator
import Cryptography
import Foundation
import NIOCore

/// Handles join requests. The registry checks the token, then this node issues the certificate.
package struct JoinHandler: Sendable {
    /// Sends requests to the registry; `nil` while the node is starting.
    private let performer: (any CallPerforming)?

    package init(performer: (any CallPerforming)?) { self.performer = performer }

    /// - Parameter key: the public key proved in the TLS handshake, as `SubjectPublicKeyInfo`.
    package func answer(_ bytes: [UInt8], key: [UInt8]?) async -> [UInt8] {
        guard let request = try? JoinRequest(encoded: bytes) else {
            return (try? JoinAnswer(refusal: JoinRefusal.malformed.description).encoded()) ?? []
        }
        return (try? await answer(request, key: key, secret: nil).encoded()) ?? []
    }

    /// - Parameter secret: the cluster secret, if the node has proved it.
    func answer(_ request: JoinRequest, key: [UInt8]?, secret: ClusterSecret?) async -> JoinAnswer {
        do {
            return try await admit(request, key, secret)
        } catch {
            return JoinAnswer(refusal: "\(error)", isTemporary: (error as? JoinRefusal)?.isTemporary)
        }
    }

    private func admit(_ request: JoinRequest, _ shown: [UInt8]?, _ secret: ClusterSecret?) async throws -> JoinAnswer {
        // Parse the key before spending the token, so that every admitted node can get a certificate.
        guard let key = try? shown.map({ try PublicKey(der: $0) }) else { throw JoinRefusal.keyless }
        var newcomer: JoiningNode = try request.newcomer(with: key.fingerprint)
        if let secret { (newcomer.tokenDigest, newcomer.isBySecret) = (secret.digest, true) }
        let image: [UInt8]
        switch try await join(newcomer) {
        case .success(let registry): image = registry
        // The member that this node replaces may not have been declared dead yet.
        case .failure(.conflict(let reason)) where secret != nil: throw JoinRefusal(reason, isTemporary: true)
        case .failure(let refusal): throw await explained(JoinRefusal(refusal))
        }
        let registry = try Registry(encoded: image)
        let authority = try CertificateAuthority(
            certificateDER: registry.secrets.authorityCertificate, keyDER: registry.secrets.authorityKey)
        let certificate = try authority.issue(for: key, node: request.node, hosts: request.hosts, now: Date())
        return JoinAnswer(
            cluster: registry.cluster, certificate: Base64URL.encode(certificate.der),
            registry: Base64URL.encode(image))
    }

    /// If a temporary refusal is caused by a missing majority, adds that cause, because waiting may not help then.
    private func explained(_ refusal: JoinRefusal) async -> JoinRefusal {
        guard refusal.isTemporary, let view = try? await performer?.run(ClusterCall(), for: .node), view.isMinority
        else { return refusal }
        return JoinRefusal(
            "that member reaches no majority. If the other members have lost their disks, stop it and run dmcheck "
                + "shard recover there (see \"A majority is lost\" in Runbooks.md)", isTemporary: true)
    }

    private func join(_ newcomer: JoiningNode) async throws -> Result<[UInt8], Refusal> {
        guard let performer else { throw JoinRefusal("this node is just starting; try again", isTemporary: true) }
        return await performer.result(of: JoinCall(newcomer), for: .nobody)
    }
}

/// A join token: a fingerprint that identifies the cluster, and a secret that admits a new node.
///
/// Its text form is `dmcheck-join-` followed by base64url of a version byte, the fingerprint and the secret.
package struct JoinToken: Hashable, Sendable {
    /// Length of the fingerprint and of the secret.
    package static let partBytes = 32

    /// SHA-256 of the authority's certificate in DER.
    package let authorityFingerprint: [UInt8]
    /// 256 random bits.
    package let secret: [UInt8]

    private static let head = "dmcheck-join-"
    private static let version: UInt8 = 1
    /// Maximum text length; longer than any valid token.
    private static let longestText = 128

    /// Creates a token; `nil` unless both parts have ``partBytes`` bytes.
    ///
    /// - Parameter secret: random bytes. The caller supplies them, because state machines and the simulation are
    ///   deterministic.
    package init?(authorityFingerprint: [UInt8], secret: [UInt8]) {
        guard authorityFingerprint.count == Self.partBytes, secret.count == Self.partBytes else { return nil }
        self.authorityFingerprint = authorityFingerprint
        self.secret = secret
    }

    /// Parses the canonical form that ``text`` produces.
    package init?(_ text: String) {
        guard text.utf8.count <= Self.longestText, text.hasPrefix(Self.head),
            let bytes = Base64URL.decode(String(text.dropFirst(Self.head.count))),
            bytes.count == 1 + 2 * Self.partBytes, bytes[0] == Self.version
        else { return nil }
        self.init(
            authorityFingerprint: Array(bytes[1...Self.partBytes]), secret: Array(bytes.suffix(Self.partBytes)))
    }

    /// The text form, including the secret.
    package var text: String { Self.head + Base64URL.encode([Self.version] + authorityFingerprint + secret) }

}

extension JoinToken: CustomStringConvertible {
    /// Omits the secret, because descriptions end up in logs.
    package var description: String { "\(Self.head)…" }
}
