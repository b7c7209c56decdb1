import Coordinator
import Foundation
import HashRing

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
    /// The secret of its token, base64url.
    package var secret: String
    /// The newest command version that the node can apply. Old programs omit it, which means 1.
    package var stateVersion: UInt32?
}

extension JoinRequest {
    /// Builds the request from the node's configuration.
    init(_ configuration: NodeConfiguration, node: NodeID, token: JoinToken) {
        self.init(
            node: node.description, name: configuration.name, http: configuration.advertisedHTTP.description,
            peer: configuration.advertisedPeer.description, zone: configuration.zone, weight: configuration.weight,
            hosts: [configuration.advertise], secret: Base64URL.encode(token.secret),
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
    package func newcomer(with key: [UInt8]) throws(JoinRefusal) -> Newcomer {
        guard let node = NodeID(node), let secret = Base64URL.decode(secret),
            Registry.Member.isName(name), Self.isAddress(http), Self.isAddress(peer),
            PeerLimits.weights.contains(weight), zone.isEmpty || Registry.Member.isName(zone),
            hosts.count <= PeerLimits.certificateHosts, hosts.allSatisfy(Self.isHost)
        else { throw .malformed }
        return Newcomer(
            node: node, key: key, name: name, http: http, peer: peer, zone: zone, weight: weight,
            tokenDigest: Digests.sha256(secret), stateVersion: stateVersion ?? 1)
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
