import Coordinator
import Cryptography
import Foundation
import NIOCore
import NIOPosix
import PeerNetwork
import Routes
import ShardMessages
import Values

/// The secret of `--cluster-secret-file`. Nodes prove it to each other and never send it.
///
/// A message carries an HMAC over itself and the keys that both ends have proved in the TLS handshake. So it is of no use on
/// another connection, and a relay cannot pass it on.
package struct ClusterSecret: Sendable, CustomStringConvertible {
    /// The fingerprints of the keys of a connection.
    package struct Ends: Sendable {
        let client: [UInt8]
        let server: [UInt8]

        package init(client: [UInt8], server: [UInt8]) { (self.client, self.server) = (client, server) }
    }

    /// The minimum length. Any server that a node contacts receives an HMAC, and could brute-force a short secret offline.
    package static let shortestText: Int = 32
    /// The first byte of a sealed message. A request with a join token is JSON.
    private static let mark: UInt8 = 1

    private let key: AuthenticationKey
    /// Identifies the secret in the registry, which never stores the secret itself.
    let digest: [UInt8]

    /// `nil` if the text is too short. White space around it does not count.
    package init?(_ text: String) {
        let bytes = Array(text.trimmingCharacters(in: .whitespacesAndNewlines).utf8)
        guard bytes.count >= Self.shortestText else { return nil }
        let root = AuthenticationKey(bytes)
        key = AuthenticationKey(root.derivedKey(for: Array("dmcheck proof".utf8)))
        digest = root.derivedKey(for: Array("dmcheck digest".utf8))
    }

    package static func newText() -> String { "dmcheck-secret-" + Base64URL.encode([UInt8].secret(count: 32)) }

    /// A token for `--operator-token-file`.
    package static func newOperatorToken() -> String { OperatorToken(for: Founding.operatorName).text }

    /// Omits the secret, because descriptions end up in logs.
    package var description: String { "dmcheck-secret-…" }

    static func isSealed(_ message: [UInt8]) -> Bool { message.first == mark }

    /// - Parameter request: for an answer, the sealed request.
    package func seal(_ body: some Encodable, between ends: Ends, answering request: [UInt8] = []) -> [UInt8] {
        let bytes = Array((try? JSONEncoder().encode(body)) ?? Data())
        return [Self.mark] + proof(of: bytes, ends, request) + bytes
    }

    /// `nil` unless the message was sealed with this secret, for this connection and this request.
    package func open<Body: Decodable>(_ message: [UInt8], between ends: Ends, answering request: [UInt8] = []) -> Body?
    {
        let bytes = Array(message.dropFirst(1 + SHA256.byteCount))
        guard Self.isSealed(message), let shown = SecretHash(Array(message.dropFirst().prefix(SHA256.byteCount))),
            SecretHash(proof(of: bytes, ends, request))?.matches(shown) == true
        else { return nil }
        return try? JSONDecoder().decode(Body.self, from: Data(bytes))
    }

    private func proof(of body: [UInt8], _ ends: Ends, _ request: [UInt8]) -> [UInt8] {
        key.code(for: ends.client + ends.server + SHA256.hash(request) + body)
    }
}

/// A request that is authenticated by the cluster secret. Without `join` it only asks for the node's status.
struct SecretRequest: Codable, Sendable {
    /// Prevents the replay of an earlier answer.
    var nonce: UInt64 = .random(in: .min ... .max)
    var join: JoinRequest?
}

struct SecretAnswer: Codable, Sendable {
    var standing: RollCall.Standing
    /// From an empty node: the addresses that it founds a cluster with.
    var expected: [String]?
    /// From a member: the authority's certificate, PEM.
    var authority: String?
    var join: JoinAnswer?
}

extension ClusterSecret {
    /// Makes one request.
    ///
    /// - Returns: `nil` if the node does not prove the secret.
    func ask(_ request: SecretRequest, over connection: JoinConnection) async throws(JoinError) -> SecretAnswer? {
        let own: [UInt8] = connection.certificate.key.publicKey.fingerprint
        var sealed: [UInt8] = []
        let (answer, server) = try await connection.ask { server in
            sealed = seal(request, between: Ends(client: own, server: server))
            return sealed
        }
        return open(answer, between: Ends(client: own, server: server), answering: sealed)
    }

    /// Answers one request. A caller without the secret gets only a single byte.
    ///
    /// - Parameters:
    ///   - client: the key of the TLS handshake, as `SubjectPublicKeyInfo`.
    ///   - own: the fingerprint of this node's key.
    func answer(
        _ message: [UInt8], from client: [UInt8]?, at own: [UInt8], by serve: (SecretRequest) async -> SecretAnswer
    ) async -> [UInt8] {
        guard let client else { return [Self.mark] }
        let ends = Ends(client: SHA256.hash(client), server: own)
        guard let request: SecretRequest = open(message, between: ends) else { return [Self.mark] }
        return seal(await serve(request), between: ends, answering: message)
    }

    /// Asks the nodes in turn for the cluster's authority, as PEM.
    package func authority(at addresses: [HostPort]) async throws -> String {
        let certificate: NodeCertificate = try .proof(of: NodeCertificate.newKey(), now: Date())
        var reasons: [String] = []
        let addressBook = AddressBook()
        for await address in addressBook.inOrderOfLookUp(addresses, on: MultiThreadedEventLoopGroup.singleton.any()) {
            let connection = JoinConnection(
                address: address, authority: nil, certificate: certificate, isLocalOnly: false,
                addressBook: addressBook, limits: ClusterBootstrap.statusLimits)
            do throws(JoinError) {
                let answer: SecretAnswer? = try await ask(SecretRequest(), over: connection)
                if let authority = answer?.authority { return authority }
                reasons.append("\(address) \(answer == nil ? ClusterBootstrap.otherSecret : "has no cluster yet")")
            } catch {
                reasons.append(error.reason(at: address))
            }
        }
        throw StartError(reasons.joined(separator: "; "), remedy: "give --join the peer address of a running member")
    }
}

extension JoinError {
    func reason(at address: HostPort) -> String {
        if case .unreachable(let reason) = self { reason } else { "\(address): \(self)" }
    }
}
