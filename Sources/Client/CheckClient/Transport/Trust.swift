import Foundation
import NIOSSL

/// Which certificates a client accepts from a node.
public enum Trust: Hashable, Sendable {
    /// Certificates for the node's host that the system's authorities have signed. `SSL_CERT_FILE` names another file
    /// of authorities, and `SSL_CERT_DIR` further folders.
    case system
    /// Only certificates signed by the authority in this PEM file, such as the cluster's `certs/ca.pem`, for the node's host.
    case authority(file: String)
    /// The same. But a node that is addressed by name may have a public certificate instead, as with ``system``.
    case authorityOrSystem(file: String)
    /// Only certificates signed by the cluster's authority in this PEM file, for any host. The client asks for the
    /// cluster's certificate even where a node has a public one. Use it when the addresses come from somebody else.
    case pinned(file: String)

    /// The TLS configuration for connections to `nodes`.
    ///
    /// - Throws: ``ClientError/badInput(_:)`` when the file cannot be read or holds no certificate.
    func configuration(for nodes: [NodeAddress]) throws(ClientError) -> TLSConfiguration {
        var configuration = TLSConfiguration.makeClientConfiguration()
        configuration.minimumTLSVersion = .tlsv12
        configuration.certificateVerification = .fullVerification
        let system = SystemAuthorities()
        switch self {
        case .system:
            configuration.trustRoots =
                system.file.map { .file($0) } ?? (system.folderFiles.isEmpty ? .default : .certificates([]))
            configuration.additionalTrustRoots = system.folderFiles.map { .file($0) }
        case .authority(let file): configuration.trustRoots = .certificates(try Self.certificates(in: file))
        case .authorityOrSystem(let file):
            configuration.trustRoots = .certificates(try Self.certificates(in: file))
            if nodes.contains(where: { $0.hostName != nil }) {
                configuration.additionalTrustRoots = ([system.file].compactMap(\.self) + system.folderFiles).map {
                    .file($0)
                }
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

/// The certificate authorities of this machine, and those that `SSL_CERT_FILE` and `SSL_CERT_DIR` name.
struct SystemAuthorities: Sendable {
    /// Where Debian, Fedora, openSUSE and others keep their authorities.
    private static let usualFiles: [String] = [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        "/etc/ssl/cert.pem",
    ]
    private static let usualFolder: String = "/etc/ssl/certs"

    private let namedFile: String?
    private let namedFolders: [String]

    init(environment: [String: String] = ProcessInfo.processInfo.environment) {
        namedFile = environment["SSL_CERT_FILE"].flatMap { $0.isEmpty ? nil : $0 }
        namedFolders = (environment["SSL_CERT_DIR"] ?? "").split(separator: ":").map(String.init)
    }

    /// The PEM files in the named folders. The system's own folder is skipped, because the system's bundle holds the
    /// same certificates.
    var folderFiles: [String] {
        namedFolders.filter { $0 != Self.usualFolder }.flatMap { folder in
            ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).map { "\(folder)/\($0)" }
        }.filter(Self.holdsCertificates)
    }

    /// The named file, or else the system's. `nil` on a system without authorities, such as a minimal container.
    var file: String? { ([namedFile].compactMap(\.self) + Self.usualFiles).first(where: Self.isReadable) }

    /// The TLS configuration for hosts outside the cluster. It always includes the system's authorities, because
    /// `SSL_CERT_FILE` may hold only the cluster's.
    var configuration: TLSConfiguration {
        let files: [String] = [Self.usualFiles.first(where: Self.isReadable), namedFile].compactMap(\.self)
        var configuration: TLSConfiguration = .makeClientConfiguration()
        // `trustRoots` accepts a folder, and `additionalTrustRoots` does not.
        configuration.trustRoots = Self.isReadable(Self.usualFolder) ? .file(Self.usualFolder) : .certificates([])
        configuration.additionalTrustRoots = (files.filter(Self.holdsCertificates) + folderFiles).map { .file($0) }
        return configuration
    }

    /// Advice for the user when a certificate is signed by an unknown authority.
    var remedy: String {
        if let namedFile, !Self.holdsCertificates(namedFile) {
            return "SSL_CERT_FILE names \(namedFile), which cannot be read or holds no certificate; give it a PEM file"
        }
        guard file != nil else { return "install the package ca-certificates, or name a PEM file in SSL_CERT_FILE" }
        return
            "if a proxy inspects HTTPS here, name its authority's PEM file in SSL_CERT_FILE; also check this machine's clock"
    }

    private static func holdsCertificates(_ path: String) -> Bool {
        (try? NIOSSLCertificate.fromPEMFile(path))?.isEmpty == false
    }

    private static func isReadable(_ path: String) -> Bool { FileManager.default.isReadableFile(atPath: path) }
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
