import Coding
import Coordinator
import Cryptography
import Datasets
import Foundation
import NIOCore
import ShardMessages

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
        let authority = try CertificateAuthority(in: registry.secrets)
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
