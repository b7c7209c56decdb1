import Cryptography
import HashRing
import NIOCore
import NIOSSL

/// TLS 1.3 contexts for the peer port. Both sides prove that they hold their keys. A peer is identified by its key
/// (``PresentedIdentity``), not by the signer of its certificate.
///
/// The contexts are created once, because building one costs more than a handshake.
package struct PeerCertificates: Sendable {
    /// This node's identity.
    package let identity: PeerIdentity
    /// For connections that peers open.
    let serving: NIOSSLContext
    /// For joining nodes, which present a self-signed certificate. The server's chain includes the authority's
    /// certificate, so that they can check its fingerprint.
    let admitting: NIOSSLContext
    /// For links to peers.
    let linking: NIOSSLContext
    /// For files to peers.
    let sending: NIOSSLContext

    /// The SNI name that marks a join connection, which has no member certificate. It is a reserved name (RFC 2606).
    package static let joinServerName: String = "join.dmcheck.invalid"

    /// The purpose of a connection, negotiated with ALPN.
    package enum Use: String {
        case link = "dmcheck-link/1"
        case file = "dmcheck-file/1"
        case join = "dmcheck-join/1"
    }

    /// The certificate is the node's, for `identity`, and the authority has signed it.
    ///
    /// - Throws: an NIOSSL error.
    package init(
        identity: PeerIdentity, authority root: NIOSSLCertificate, certificate: NIOSSLCertificate, key: NIOSSLPrivateKey
    ) throws {
        self.identity = identity
        func server(_ uses: [Use], _ verification: CertificateVerification) -> TLSConfiguration {
            var tls = TLSConfiguration.makeServerConfiguration(
                certificateChain: [.certificate(certificate), .certificate(root)], privateKey: .privateKey(key))
            tls.minimumTLSVersion = .tlsv13
            tls.applicationProtocols = uses.map(\.rawValue)
            tls.trustRoots = .certificates([root])
            tls.certificateVerification = verification
            return tls
        }
        serving = try NIOSSLContext(configuration: server([.link, .file], .noHostnameVerification))
        admitting = try NIOSSLContext(configuration: server([.join], .optionalVerification))
        func client(_ use: Use) throws -> NIOSSLContext {
            var tls = TLSConfiguration.makeClientConfiguration()
            tls.minimumTLSVersion = .tlsv13
            tls.applicationProtocols = [use.rawValue]
            tls.certificateChain = [.certificate(certificate)]
            tls.privateKey = .privateKey(key)
            tls.trustRoots = .certificates([root])
            tls.certificateVerification = .noHostnameVerification
            return try NIOSSLContext(configuration: tls)
        }
        linking = try client(.link)
        sending = try client(.file)
    }
}

extension NIOSSLServerHandler {
    /// Accepts any certificate whose private key the peer holds. The caller must check the peer's identity afterwards.
    static func provingKeys(_ context: NIOSSLContext) -> NIOSSLServerHandler {
        NIOSSLServerHandler(
            context: context, customVerificationCallback: { _, promise in promise.succeed(.certificateVerified) })
    }
}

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
    package static func uri(cluster: String, node: String) -> String { "\(scheme)\(cluster)/\(node)" }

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
