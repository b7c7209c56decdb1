import API
import Coordinator
import Cryptography
import Foundation
import HTTPServer
import Logging
import PeerNetwork
import Routes
import ServiceLifecycle

/// Renews the node's certificate when the authority changes, and well before it expires. On the founding node, also
/// deletes `ca.key` once the registry stores the key. Files that are damaged while the node runs are written again.
struct CertificateRenewer: ServiceLifecycle.Service {
    let folder: DataFolder
    let node: String
    /// The certificates that the node has started with.
    let first: CertificateFolder.Contents
    let network: ClusterNetwork
    /// The certificate of the HTTP port; `nil` for plain HTTP.
    let served: ServedCertificate?
    let hosts: [String]
    let logger: Logger

    /// Check interval. Renewal starts a month before expiry, and a cross-certificate lasts a day.
    private static let intervalSeconds: Double = 3600
    /// How often the wall clock is read.
    private static let clockInterval: Duration = .seconds(5)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withTaskGroup(of: Void.self) { group in
                group.addTask { await requestChecks() }
                group.addTask { await served?.publicCertificate?.watch() }
                var contents: CertificateFolder.Contents = first
                for await _ in network.authorityChanges {
                    do { contents = try renewIfDue(contents) } catch {
                        logger.error("the certificate cannot be renewed", metadata: ["error": "\(error)"])
                    }
                }
                group.cancelAll()
            }
        }
    }

    /// Goes by the wall clock, so that a check also follows when that clock is corrected in either direction.
    private func requestChecks() async {
        var lastCheck: Date = .distantPast
        repeat {
            let now = Date()
            guard now < lastCheck || now.timeIntervalSince(lastCheck) >= Self.intervalSeconds else { continue }
            lastCheck = now
            network.requestCertificateCheck()
        } while (try? await Task.sleep(for: Self.clockInterval)) != nil
    }

    /// Returns the certificates that the node has afterwards.
    private func renewIfDue(_ present: CertificateFolder.Contents) throws -> CertificateFolder.Contents {
        let certificates = CertificateFolder(path: folder.certificates)
        let now = Date()
        var contents: CertificateFolder.Contents = present
        guard let secrets = network.registry?.secrets, !secrets.authorityKey.isEmpty else { return contents }
        if contents.authorityKey != nil {
            // The registry stores the key now.
            try certificates.removeAuthorityKey()
            contents.authorityKey = nil
        }
        if (try? certificates.load()) == nil {
            try certificates.store(contents)
            logger.warning("the certificates were damaged or missing, so they are written again")
        }
        let authority = try CertificateAuthority(in: secrets)
        let chain = try secrets.crossCertificates(validAt: now)
        if let end = secrets.formerAuthorityEnd(after: now) {
            logger.warning("\(Wording.formerAuthority(endsAt: end))")
        }
        guard
            authority.certificate != contents.authority || chain != contents.node.chain
                || contents.node.needsRenewal(hosts: hosts, now: now)
        else { return contents }
        try certificates.renew(&contents, by: authority, chain: chain, node: node, hosts: hosts, now: now)
        // Shown before it is stored: a client with the new `ca.pem` does not trust the old certificate.
        try served?.renew(contents.node.forClients())
        try certificates.store(contents)
        network.peers.renew(try PeerCertificates(contents))
        logger.notice("the certificate was renewed")
        return contents
    }
}
