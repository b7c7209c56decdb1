import Coordinator
import Cryptography
import Foundation
import HashRing
import Logging
import Routes
import ShardStore
import Values

/// Initializes an empty folder for a new member. The identity is generated here. Everything else comes from the
/// cluster, which is authenticated by the cluster secret or by the fingerprint in the join token.
package enum JoiningFolder {
    /// Joins the cluster at the `--join` addresses.
    ///
    /// - Returns: `false` if there is no cluster, and this node must found it.
    static func join(
        _ configuration: NodeConfiguration, _ folder: DataFolder, _ log: NodeLog, logger: Logger
    ) async throws -> Bool {
        guard !configuration.join.isEmpty else { return false }
        guard let secret = configuration.clusterSecret else {
            try await joinWithToken(configuration, folder, log, logger: logger)
            return true
        }
        let bootstrap = ClusterBootstrap(
            configuration: configuration, secret: secret, node: NodeID(rawValue: .random(in: 1 ... .max)),
            key: try NodeCertificate.newKey(), logger: logger)
        guard case .admitted(let welcome) = try await bootstrap.run(in: folder) else { return false }
        try store(welcome, node: bootstrap.node, key: bootstrap.key, folder, log)
        return true
    }

    private static func joinWithToken(
        _ configuration: NodeConfiguration, _ folder: DataFolder, _ log: NodeLog, logger: Logger
    ) async throws {
        guard let text = configuration.joinToken,
            let token = JoinToken(text.trimmingCharacters(in: .whitespacesAndNewlines))
        else {
            throw StartError(
                "--join needs a join token, but it is missing or invalid",
                remedy: "make one with dmcheck join-token create and give it with --join-token-file")
        }
        let node = NodeID(rawValue: UInt128.random(in: 1 ... .max))
        let key = try NodeCertificate.newKey()
        let answer = try await ask(
            JoinRequest(configuration, node: node, token: token), token, configuration,
            certificate: NodeCertificate.proof(of: key, now: Date()), logger: logger)
        guard let welcome = try answer.welcome() else {
            throw StartError(
                "the cluster refused this node: \(answer.refusal ?? "no reason given")",
                remedy: "make a new token with dmcheck join-token create, or choose another --name")
        }
        try store(welcome, node: node, key: key, folder, log)
    }

    static func store(
        _ welcome: JoinAnswer.Welcome, node: NodeID, key: PrivateKey, _ folder: DataFolder, _ log: NodeLog
    )
        throws
    {
        let registry = welcome.registry
        guard let replica = registry.replica(of: .registry, on: node) else {
            throw StartError(
                "the cluster's answer does not list this node as a member", remedy: "try again with a new token")
        }
        try CertificateFolder(path: folder.certificates).store(
            CertificateFolder.Contents(
                authority: Certificate(der: registry.secrets.authorityCertificate),
                node: NodeCertificate(certificate: welcome.certificate, key: key)))
        try log.found(as: node, replica: replica, of: registry, image: welcome.image)
    }

    /// Delays between join attempts, half a minute in total. A join fails temporarily during an election, or when many
    /// nodes join at once.
    package static let pauses: [Duration] = [.milliseconds(500)] + [1, 2, 4, 8, 8, 8].map { .seconds($0) }

    /// Sends the request to the `--join` addresses. Retries after each pause until there is a final answer.
    ///
    /// - Parameter certificate: a certificate for the node's key.
    package static func ask(
        _ request: JoinRequest, _ token: JoinToken, _ configuration: NodeConfiguration, certificate: NodeCertificate,
        pauses: [Duration] = pauses, logger: Logger
    ) async throws -> JoinAnswer {
        do {
            for (attempt, pause) in pauses.enumerated() {
                let reason: String
                do {
                    let answer = try await askOnce(request, token, configuration, certificate)
                    guard answer.isTemporary == true else { return answer }
                    reason = answer.refusal ?? "none"
                } catch JoinError.noAnswer {
                    reason = "\(JoinError.noAnswer)"
                }
                if attempt == 0 {
                    logger.notice(
                        "cannot join the cluster yet; retrying",
                        metadata: ["reason": "\(reason)"])
                }
                try await Task.sleep(for: pause)
            }
            return try await askOnce(request, token, configuration, certificate)
        } catch JoinError.otherMachine {
            throw configuration.outOfReach(from: "the cluster")
        } catch let error as JoinError {
            throw StartError(
                "cannot join through \(configuration.join.map(\.description).joined(separator: ", ")): \(error)",
                remedy: "give --join the peer address (--peer) of a running member, and a token of that cluster")
        }
    }

    private static func askOnce(
        _ request: JoinRequest, _ token: JoinToken, _ configuration: NodeConfiguration, _ certificate: NodeCertificate
    ) async throws -> JoinAnswer {
        let bytes = try await Joining.ask(
            addresses: configuration.join, authorityFingerprint: token.authorityFingerprint,
            certificate: certificate, request: try request.encoded(), isLocalOnly: configuration.isLocalOnly,
            addressBook: configuration.addressBook)
        guard let answer = JoinAnswer(encoded: bytes) else {
            throw StartError("the cluster's answer cannot be read", remedy: "start the same version as its members")
        }
        return answer
    }
}
