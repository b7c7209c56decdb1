import Coordinator
import Cryptography
import Foundation
import PeerNetwork
import ShardMessages
import Values

/// The cluster's certificate authority, with a P-256 key (see the Operating page). It is created when the cluster
/// is founded and replaced whenever a node is removed. Clients trust it; nodes authenticate each other by their member
/// keys instead.
package struct CertificateAuthority: Sendable {
    package let certificate: Certificate
    package let key: PrivateKey

    /// Lifetime of an authority. It is long because a cluster that removes no node never replaces its authority.
    static let lifetimeDays = 3650
    /// How long clients that trust only the previous authority still accept the current one.
    static let crossLifetimeSeconds = 86_400.0
    /// Nodes' clocks may differ a little from the founder's.
    static let backdateSeconds = 3600.0
    /// The prefix of the common name. The cluster id follows it.
    /// Some clients refuse a certificate that lasts more than 825 days.
    private static let longestExtensionSeconds: Double = 730 * 86_400
    private static let nameHead = "dmcheck cluster "

    /// Creates a self-signed authority. Its subject name is unique, so that clients cannot confuse two authorities.
    /// It is valid from 1970 on, because it could not be renewed if the clock turns out to be ahead.
    package static func found(cluster: String, now: Date) throws -> CertificateAuthority {
        let key = try PrivateKey.make()
        let content = CertificateContent(
            commonName: "\(nameHead)\(cluster)", unit: "authority \(key.publicKey.fingerprint.prefix(4).hex)",
            publicKey: key.publicKey, notValidBefore: Date(timeIntervalSince1970: 0),
            notValidAfter: now.addingTimeInterval(Double(lifetimeDays) * 86_400), role: .authority)
        return CertificateAuthority(certificate: try content.signed(by: key, of: nil), key: key)
    }

    /// Creates the next authority and a cross-certificate for it, signed by this one.
    package func successor(now: Date) throws -> (authority: CertificateAuthority, crossCertificate: Certificate) {
        let next = try Self.found(cluster: cluster, now: now)
        let content = CertificateContent(
            commonName: next.certificate.commonName, unit: next.certificate.unit,
            publicKey: next.certificate.publicKey, notValidBefore: now.addingTimeInterval(-Self.backdateSeconds),
            notValidAfter: now.addingTimeInterval(Self.crossLifetimeSeconds), role: .authority)
        return (next, try content.signed(by: key, of: certificate))
    }

    package init(certificate: Certificate, key: PrivateKey) {
        self.certificate = certificate
        self.key = key
    }

    /// Loads the authority from the DER bytes stored in the registry.
    ///
    /// - Throws: a decoding error, or ``CertificateMismatch`` if the key does not match the certificate.
    package init(certificateDER: [UInt8], keyDER: [UInt8]) throws {
        self.init(certificate: try Certificate(der: certificateDER), key: try PrivateKey(der: keyDER))
        guard key.publicKey == certificate.publicKey else { throw CertificateMismatch() }
    }

    init(in secrets: ClusterSecrets) throws {
        try self.init(certificateDER: secrets.authorityCertificate, keyDER: secrets.authorityKey)
    }

    /// The cluster id in the certificate; empty if it has none.
    package var cluster: String {
        let name = certificate.commonName
        return name.hasPrefix(Self.nameHead) ? String(name.dropFirst(Self.nameHead.count)) : ""
    }

    /// A certificate with a new key, for a node that has none yet.
    ///
    /// - Parameter hosts: names and addresses by which the node is reached, besides the loopback's.
    package func issue(node: String, hosts: [String], now: Date) throws -> NodeCertificate {
        let nodeKey = try NodeCertificate.newKey()
        return NodeCertificate(
            certificate: try issue(for: nodeKey.publicKey, node: node, hosts: hosts, now: now), key: nodeKey)
    }

    /// Issues a certificate for a node's own key, when the node joins and at every renewal.
    ///
    /// Possession of the private key is not checked here. Every TLS handshake with the certificate proves it.
    ///
    /// A renewed certificate also covers the last 90 days of the one that it replaces. So clients still accept it if only a
    /// wrong clock has made the renewal due.
    package func issue(
        for publicKey: PublicKey, node: String, hosts: [String], now: Date, replacing old: Certificate? = nil
    ) throws -> Certificate {
        let lifetime = Double(NodeCertificate.lifetimeDays) * 86_400
        let oldStart: Date = old?.notValidAfter.addingTimeInterval(-lifetime) ?? now
        let lastIssued: Date = min(
            max(oldStart, now - Self.longestExtensionSeconds), now + Self.longestExtensionSeconds)
        var names: [Certificate.Name] = []
        for host in ["localhost", "127.0.0.1", "::1"] + hosts where !host.isEmpty {
            let name = IPAddress.bytes(of: host).map { Certificate.Name.address($0) } ?? .host(host)
            if !names.contains(name) { names.append(name) }
        }
        let content = CertificateContent(
            commonName: node, publicKey: publicKey,
            notValidBefore: min(now, lastIssued).addingTimeInterval(-Self.backdateSeconds),
            notValidAfter: max(now, lastIssued).addingTimeInterval(lifetime), role: .endpoint,
            names: names + [.uri(PeerIdentity.uri(cluster: cluster, node: node))])
        return try content.signed(by: key, of: certificate)
    }
}

extension ClusterSecrets.Authority {
    /// Creates the successor of the authority in `secrets`; `nil` if they hold no usable authority.
    ///
    /// - Parameter isCompromised: whether the current key has leaked. If so, the cross-certificate is left out.
    static func next(
        after secrets: ClusterSecrets, isCompromised: Bool, at time: Timestamp
    ) -> ClusterSecrets.Authority? {
        let now = Date(timeIntervalSince1970: Double(time.onCalendar.milliseconds) / 1000)
        guard let next = try? CertificateAuthority(in: secrets).successor(now: now) else { return nil }
        return ClusterSecrets.Authority(
            certificate: next.authority.certificate.der, key: next.authority.key.der,
            crossCertificate: isCompromised ? [] : next.crossCertificate.der)
    }
}

/// A key and a certificate that do not belong together.
package struct CertificateMismatch: Error {}
