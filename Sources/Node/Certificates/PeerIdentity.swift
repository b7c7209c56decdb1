import Cryptography
import HashRing
import NIOSSL

/// The identity that a node claims: its cluster id and NodeID.
///
/// A certificate carries it as the alternative name `dmcheck://CLUSTER/NODEID`. Between peers, neither this name nor
/// the authority's signature is proof. A member must hold the key that the registry stores for its NodeID.
package struct PeerIdentity: Hashable, Sendable {
    /// The cluster's id.
    package var cluster: String
    package var node: NodeID

    package init(cluster: String, node: NodeID) {
        self.cluster = cluster
        self.node = node
    }

    private static let scheme = "dmcheck://"
    /// Maximum URI length; more than a cluster id and a NodeID need.
    private static let longestURI = 256

    /// The identity URI in a node's certificate.
    static func uri(cluster: String, node: String) -> String { "\(scheme)\(cluster)/\(node)" }

    /// The identity in a certificate; `nil` when it holds none, a malformed one or several.
    package init?(_ certificate: Certificate) {
        let uris = certificate.names.compactMap { name in
            if case .uri(let uri) = name, uri.utf8.starts(with: Self.scheme.utf8) { uri } else { nil }
        }
        // The certificate is untrusted input, and comparing long non-ASCII strings can take seconds.
        guard uris.count == 1, let uri = uris.first, uri.utf8.count <= Self.longestURI,
            uri.utf8.allSatisfy({ $0 < 0x80 })
        else { return nil }
        let parts = uri.dropFirst(Self.scheme.count).split(separator: "/", omittingEmptySubsequences: false)
        guard parts.count == 2, !parts[0].isEmpty, let node = NodeID(parts[1]) else { return nil }
        self.init(cluster: String(parts[0]), node: node)
    }
}

/// The identity that a peer claims, and the key that it proved in the TLS handshake.
struct PresentedIdentity: Sendable {
    let peer: PeerIdentity
    /// SHA-256 of the public key.
    let key: [UInt8]

    /// `nil` without a certificate, or with one that names no node.
    init?(_ certificate: NIOSSLCertificate?) {
        guard let bytes = try? certificate?.toDERBytes(), let shown = try? Certificate(der: bytes),
            let peer = PeerIdentity(shown)
        else { return nil }
        self.peer = peer
        key = shown.publicKey.fingerprint
    }
}
