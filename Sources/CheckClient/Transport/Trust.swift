import Foundation
import NIOSSL

/// Which certificates a client accepts from a node.
public enum Trust: Hashable, Sendable {
    /// Those of the system's authorities, for the node's host. `SSL_CERT_FILE` names another file of authorities.
    case system
    /// Those of the authority in this PEM file (the cluster's `certs/ca.pem`), for the node's host. If a node is addressed
    /// by name, it may have a public certificate, so the system's authorities are accepted too.
    case authority(file: String)
    /// Only those of the cluster's authority in this PEM file, for any host. The client asks for the cluster's certificate
    /// even where a node has a public one. Use it when the addresses come from somebody else.
    case pinned(file: String)

    /// Where Debian, Fedora, openSUSE and others keep their authorities.
    private static let systemFiles = [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/cert.pem",
    ]

    /// `nil` on a system without authorities, such as a minimal container.
    private static var systemFile: String? {
        let named = ProcessInfo.processInfo.environment["SSL_CERT_FILE"].map { [$0] } ?? []
        return (named + systemFiles).first { FileManager.default.isReadableFile(atPath: $0) }
    }

    /// The TLS configuration for connections to `nodes`.
    ///
    /// - Throws: ``ClientError/badInput(_:)`` when the file cannot be read or holds no certificate.
    func configuration(for nodes: [NodeAddress]) throws(ClientError) -> TLSConfiguration {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        configuration.certificateVerification = .fullVerification
        switch self {
        case .system:
            configuration.trustRoots = Self.systemFile.map { .file($0) } ?? .default
        case .authority(let file):
            configuration.trustRoots = .certificates(try Self.certificates(in: file))
            if nodes.contains(where: { $0.hostName != nil }), let system = Self.systemFile {
                configuration.additionalTrustRoots = [.file(system)]
            }
        case .pinned(let file):
            configuration.trustRoots = .certificates(try Self.certificates(in: file))
            // The authority certifies members only, and any member may answer any call.
            configuration.certificateVerification = .noHostnameVerification
        }
        return configuration
    }

    private static func certificates(in file: String) throws(ClientError) -> [NIOSSLCertificate] {
        guard let certificates = try? NIOSSLCertificate.fromPEMFile(file) else {
            throw .badInput("cannot read the authority's certificate from \(file); give a PEM file with --ca")
        }
        guard !certificates.isEmpty else {
            throw .badInput("\(file) holds no certificate; give the cluster's certs/ca.pem with --ca")
        }
        return certificates
    }
}

/// A server name that no public certificate covers (RFC 6761). A node that is asked for it shows the cluster's certificate.
struct NodeAlias: Sendable {
    /// The server name. The HTTP client must map it to ``host``.
    let name: String
    /// The node's real host name.
    let host: String
    /// The node's base URL with ``name`` as its host.
    let url: String

    /// `nil` for an IP address or plain HTTP: then the client sends no server name.
    init?(_ node: NodeAddress) {
        guard let host = node.hostName, let parts = URLComponents(string: node.description), parts.scheme == "https"
        else { return nil }
        self.host = host
        name = "node0.dmcheck.invalid"
        url = "https://\(name):\(parts.port ?? 443)"
    }
}
