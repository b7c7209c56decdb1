import Coding
import Coordinator
import Cryptography
import Foundation
import HTTPServer
import HashRing
import PeerNetwork
import Routes
import ShardMessages
import Values

/// A node's request to join the cluster, sent as JSON.
package struct JoinRequest: Codable, Hashable, Sendable {
    package var node: String
    package var name: String
    package var http: String
    package var peer: String
    package var zone: String
    package var weight: Int
    /// Names and addresses for its certificate.
    package var hosts: [String]
    /// The secret of its token, base64url. Under the cluster secret it is not used.
    package var secret: String
    /// The newest command version that the node can apply.
    package var stateVersion: UInt32
}

extension JoinRequest {
    /// Builds the request from the node's configuration.
    init(_ configuration: NodeConfiguration, node: NodeID, token: JoinToken?) {
        self.init(
            node: node.description, name: configuration.name, http: configuration.advertisedHTTP.description,
            peer: configuration.advertisedPeer.description, zone: configuration.zone, weight: configuration.weight,
            hosts: [configuration.advertise], secret: Base64URL.encode(token?.secret ?? [0]),
            stateVersion: StateVersion.newest)
    }

    /// Decodes a request. ``newcomer(with:)`` validates it.
    package init(encoded bytes: [UInt8]) throws(JoinRefusal) {
        guard let request = JSONDocument.decode(JoinRequest.self, from: bytes) else { throw .malformed }
        self = request
    }

    package func encoded() throws -> [UInt8] { Array(try JSONEncoder().encode(self)) }

    /// Validates the request. Every field is bounded, because the sender is not authenticated yet and accepted values
    /// are stored in every node's registry.
    ///
    /// - Parameter key: the fingerprint of the key proved in the TLS handshake.
    package func newcomer(with key: [UInt8]) throws(JoinRefusal) -> JoiningNode {
        guard let node = NodeID(node), let secret = Base64URL.decode(secret),
            Registry.Member.isName(name), Self.isAddress(http), Self.isAddress(peer),
            CommonLimits.weights.contains(weight), zone.isEmpty || Registry.Member.isName(zone),
            hosts.count <= PeerLimits.certificateHosts, hosts.allSatisfy(Self.isHost)
        else { throw .malformed }
        return JoiningNode(
            node: node, key: key, name: name, http: http, peer: peer, zone: zone, weight: weight,
            tokenDigest: SHA256.hash(secret), stateVersion: stateVersion)
    }

    /// Whether `text` is a `HOST:PORT` in canonical form.
    private static func isAddress(_ text: String) -> Bool {
        guard let address = HostPort(text) else { return false }
        return address.description == text && isHost(address.host)
    }

    /// Whether a certificate can hold the name: visible ASCII (RFC 5280, 4.2.1.6).
    private static func isHost(_ text: String) -> Bool {
        PeerLimits.hostBytes.contains(text.utf8.count) && text.utf8.allSatisfy { $0 > 0x20 && $0 < 0x7F }
    }
}

extension JSONDocument {
    /// Maximum key length; longer than any field name.
    private static let longestKey = 32

    /// Decodes an untrusted object with Foundation's decoder. Long keys are rejected first, because that decoder hashes
    /// keys and a long run of combining marks takes seconds.
    static func decode<Value: Decodable>(_ type: Value.Type, from bytes: [UInt8]) -> Value? {
        guard let root = try? JSONDocument(parsing: bytes).root,
            root.members.allSatisfy({ $0.key.text.utf8.count <= longestKey })
        else { return nil }
        return try? JSONDecoder().decode(type, from: Data(bytes))
    }
}

/// The response to a join request.
package struct JoinAnswer: Codable, Hashable, Sendable {
    /// The reason for a refusal. If it is set, `cluster`, `certificate` and `registry` are `nil`.
    package var refusal: String?
    /// Whether the refusal is temporary, so that a retry may succeed.
    package var isTemporary: Bool?
    package var cluster: String?
    /// The new node's certificate: DER in base64url.
    package var certificate: String?
    /// The registry image in base64url. It includes the members, the keys and the new node's registry replica.
    package var registry: String?
}

extension JoinAnswer {
    /// The initial state of an admitted node.
    package struct Welcome: Sendable {
        /// The registry, decoded from `image`.
        package let registry: Registry
        package let image: [UInt8]
        package let certificate: Certificate
    }

    /// Decodes a response; `nil` if it is malformed.
    package init?(encoded bytes: [UInt8]) {
        guard let answer = JSONDocument.decode(JoinAnswer.self, from: bytes) else { return nil }
        self = answer
    }

    package func encoded() throws -> [UInt8] { Array(try JSONEncoder().encode(self)) }

    /// The decoded state; `nil` if the node was refused.
    ///
    /// - Throws: if the registry or the certificate cannot be decoded.
    package func welcome() throws -> Welcome? {
        guard let image = registry.flatMap(Base64URL.decode), let bytes = certificate.flatMap(Base64URL.decode) else {
            return nil
        }
        return Welcome(
            registry: try Registry(encoded: image), image: image, certificate: try Certificate(der: bytes))
    }
}

/// Why a join was refused, as a sentence for the operator.
package struct JoinRefusal: Error, Equatable, CustomStringConvertible {
    /// The request cannot be decoded or has an invalid field.
    package static let malformed = JoinRefusal("the request is malformed")

    /// The connection has no client certificate, or its key cannot be parsed.
    package static let keyless = JoinRefusal("the connection does not prove that the joining node has a private key")

    package let description: String
    /// Whether the same request may be granted a little later.
    let isTemporary: Bool

    init(_ description: String, isTemporary: Bool = false) {
        self.description = description
        self.isTemporary = isTemporary
    }

    /// Converts a refusal of the registry.
    init(_ refusal: Refusal) {
        let isTemporary =
            if case .unavailable = refusal { true } else if case .timeout = refusal { true } else { false }
        self.init(HTTPProblem(refusal, trace: "").detail, isTemporary: isTemporary)
    }
}
