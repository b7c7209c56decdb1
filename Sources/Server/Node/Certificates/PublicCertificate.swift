import Cryptography
import Foundation
import HTTPServer
import Logging
import NIOSSL
import Synchronization

/// The operator's own certificate for the HTTP port (`--http-certificate`), usually from a public authority.
///
/// Clients that ask for one of its host names get it. All others get the cluster's certificate.
package final class PublicCertificate: CertificateByName {
    /// Paths of two PEM files.
    package struct Files: Sendable {
        /// The certificate, followed by its intermediates.
        package let certificate: String
        package let key: String

        package init(certificate: String, key: String) {
            self.certificate = certificate
            self.key = key
        }
    }

    /// Contents are compared, not modification times: certbot and Kubernetes replace symbolic links.
    private struct Contents: Equatable {
        let certificate: Data?
        let key: Data?

        init(of files: Files) {
            certificate = FileManager.default.contents(atPath: files.certificate)
            key = FileManager.default.contents(atPath: files.key)
        }
    }

    private struct Loaded {
        /// In lower case. A name may start with `*.`.
        let names: [String]
        let expiry: Date
        let tls: NIOSSLContextConfigurationOverride

        /// A wildcard stands for exactly one label (RFC 9525, section 6.3).
        func covers(_ host: String) -> Bool {
            let host = host.lowercased()
            return names.contains(host) || names.contains("*\(host.drop { $0 != "." })")
        }
    }

    /// Reading two small files is cheap, and the operator sees a renewal at once.
    private static let reloadInterval = Duration.seconds(1)

    private let files: Files
    private let logger: Logger
    private let loaded: Mutex<Loaded>
    /// What was read last, usable or not, so that each problem is logged once.
    private let lastRead: Mutex<Contents>

    package init(_ files: Files, logger: Logger) throws(StartError) {
        let contents = Contents(of: files)
        let first = try Self.load(contents, of: files)
        self.files = files
        self.logger = logger
        loaded = Mutex(first)
        lastRead = Mutex(contents)
        log(first)
    }

    /// The certificate and key for a client that asks for `serverName`; `nil` if the name is not covered.
    package func tls(for serverName: String) -> NIOSSLContextConfigurationOverride? {
        loaded.withLock { $0.covers(serverName) ? $0.tls : nil }
    }

    var expiry: Date { loaded.withLock { $0.expiry } }

    /// A host name that browsers accept: `host` if it is covered, else the first name that is not a wildcard.
    package func name(preferring host: String) -> String? {
        loaded.withLock { $0.covers(host) ? host : $0.names.first { !$0.hasPrefix("*") } }
    }

    /// Reloads the files until the task is cancelled.
    package func watch() async {
        while (try? await Task.sleep(for: Self.reloadInterval)) != nil { reload() }
    }

    /// Loads the files if they changed. If they cannot be used, as in the middle of a renewal, the previous pair stays.
    package func reload() {
        let contents = Contents(of: files)
        guard lastRead.withLock({ $0 != contents }) else { return }
        lastRead.withLock { $0 = contents }
        do {
            let next = try Self.load(contents, of: files)
            loaded.withLock { $0 = next }
            log(next)
        } catch {
            logger.warning("keeping the previous public certificate", metadata: ["error": "\(error)"])
        }
    }

    private func log(_ loaded: Loaded) {
        let metadata: Logger.Metadata = [
            "names": "\(loaded.names.joined(separator: ","))", "expires": "\(loaded.expiry)",
        ]
        if loaded.expiry < Date() {
            logger.warning("the public certificate has expired: renew it", metadata: metadata)
        } else {
            logger.notice("loaded the public certificate", metadata: metadata)
        }
    }

    private static func load(_ contents: Contents, of files: Files) throws(StartError) -> Loaded {
        guard let certificatePEM = contents.certificate, let keyPEM = contents.key else {
            throw StartError(
                "cannot read \(contents.certificate == nil ? files.certificate : files.key)",
                remedy: "check that the file exists and that the node's user may read it")
        }
        guard let certificates = try? Certificate.all(inPEM: String(decoding: certificatePEM, as: UTF8.self)),
            let leaf = certificates.first, let chain = try? certificates.map({ try $0.forTLS() })
        else {
            throw StartError(
                "\(files.certificate) holds no certificate", remedy: "give a PEM file such as certbot's fullchain.pem")
        }
        let names = leaf.names.compactMap { name -> String? in
            if case .host(let host) = name { host.lowercased() } else { nil }
        }
        guard !names.isEmpty else {
            throw StartError(
                "the first certificate in \(files.certificate) has no DNS name",
                remedy: "give one with the node's host name as a subject alternative name")
        }
        guard !keyPEM.isEmpty, let key = try? NIOSSLPrivateKey(bytes: Array(keyPEM), format: .pem) else {
            throw StartError("\(files.key) holds no private key", remedy: "give a PEM file without a passphrase")
        }
        let configuration = HTTPServerConfiguration.tls(certificates: chain, key: key)
        guard (try? NIOSSLContext(configuration: configuration)) != nil else {
            throw StartError(
                "the key in \(files.key) does not match \(files.certificate)", remedy: "give the certificate's own key")
        }
        var tls = NIOSSLContextConfigurationOverride()
        tls.certificateChain = configuration.certificateChain
        tls.privateKey = configuration.privateKey
        return Loaded(names: names, expiry: leaf.notValidAfter, tls: tls)
    }
}
