import Cryptography
import Foundation
import HTTPServer
import NIOCore
import NIOSSL
import PeerNetwork

/// A node's certificate and private key. The certificate is renewed. The key never changes, because peers identify the
/// node by it.
package struct NodeCertificate: Sendable {
    package let certificate: Certificate
    package let key: PrivateKey
    /// Cross-certificates that link earlier authorities to the current one.
    package var chain: [Certificate]

    /// Lifetime of a certificate. It is renewed after `renewalDays`, long before it expires.
    static let lifetimeDays = 90
    static let renewalDays = 60

    package init(certificate: Certificate, key: PrivateKey, chain: [Certificate] = []) {
        self.certificate = certificate
        self.key = key
        self.chain = chain
    }

    /// A self-signed certificate for a joining node. It only proves that the node holds the key.
    package static func proof(of key: PrivateKey, now: Date) throws -> NodeCertificate {
        let content = CertificateContent(
            commonName: "dmcheck newcomer", publicKey: key.publicKey, notValidBefore: now,
            notValidAfter: now.addingTimeInterval(86_400), role: .endpoint)
        return NodeCertificate(certificate: try content.signed(by: key, of: nil), key: key)
    }

    /// Generates a P-256 key.
    package static func newKey() throws -> PrivateKey { try PrivateKey.make() }

    /// Whether the key matches the certificate.
    var isWhole: Bool { key.publicKey == certificate.publicKey }

    /// Whether the certificate is past two thirds of its lifetime, is not valid yet, or lacks one of `hosts`.
    package func needsRenewal(hosts: [String], now: Date) -> Bool {
        let renewal = certificate.notValidAfter
            .addingTimeInterval(-Double(Self.lifetimeDays - Self.renewalDays) * 86400)
        return now >= renewal || now < certificate.notValidBefore || !names(hosts)
    }

    /// Whether the certificate has the identity URI that peers require. Certificates of older versions lack it.
    func names(cluster: String, node: String) -> Bool {
        certificate.names.contains(.uri(PeerIdentity.uri(cluster: cluster, node: node)))
    }

    private func names(_ hosts: [String]) -> Bool {
        hosts.filter { !$0.isEmpty }.allSatisfy { host in
            certificate.names.contains(IPAddress.bytes(of: host).map { .address($0) } ?? .host(host))
        }
    }

    /// The TLS configuration of the HTTP port.
    func forClients() throws -> TLSConfiguration {
        let (certificate, key) = try forTLS()
        return try HTTPServerConfiguration.tls(certificates: [certificate] + chain.map { try $0.forTLS() }, key: key)
    }

    /// The certificate and key as NIOSSL types.
    package func forTLS() throws -> (certificate: NIOSSLCertificate, key: NIOSSLPrivateKey) {
        let key = try NIOSSLPrivateKey(bytes: self.key.der, format: .der)
        return (try certificate.forTLS(), key)
    }
}

extension Certificate {
    /// The certificate in NIOSSL's type.
    package func forTLS() throws -> NIOSSLCertificate {
        try NIOSSLCertificate(bytes: der, format: .der)
    }
}

/// Converts IP addresses to the binary form used in certificates.
enum IPAddress {
    /// 4 bytes for IPv4, 16 for IPv6, `nil` for a name.
    static func bytes(of host: String) -> [UInt8]? {
        switch try? SocketAddress(ipAddress: host, port: 0) {
        case .v4(let address): withUnsafeBytes(of: address.address.sin_addr.s_addr) { Array($0) }
        case .v6(let address): withUnsafeBytes(of: address.address.sin6_addr) { Array($0) }
        default: nil
        }
    }
}

extension PeerCertificates {
    /// - Throws: ``CertificateMismatch`` if key, certificate and authority do not match, or an NIOSSL error.
    package init(authority: Certificate, node: NodeCertificate) throws {
        guard node.isWhole, let identity = PeerIdentity(node.certificate),
            node.certificate.isSigned(by: authority.publicKey)
        else { throw CertificateMismatch() }
        let (certificate, key) = try node.forTLS()
        try self.init(identity: identity, authority: authority.forTLS(), certificate: certificate, key: key)
    }

    package init(_ contents: CertificateFolder.Contents) throws {
        try self.init(authority: contents.authority, node: contents.node)
    }
}
