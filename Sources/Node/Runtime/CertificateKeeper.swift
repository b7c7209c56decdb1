import Coordinator
import Cryptography
import Foundation
import Logging
import ServiceLifecycle

/// Keeps the node's certificate as its registry wants it: of the present authority, from the moment at which that changes, and
/// renewed long before it ends. The founding node's own copy of the authority's key goes once the registry has it.
struct CertificateKeeper: Service {
    let folder: DataFolder
    let node: String
    let network: ClusterNetwork
    /// What clients are shown; `nil` for plain HTTP.
    let served: ServedCertificate?
    let advertise: String
    let logger: Logger

    /// Often enough for a certificate that is renewed a month before it ends, and for one that clients need for a day.
    private static let interval = Duration.seconds(3600)

    func run() async throws {
        await cancelWhenGracefulShutdown {
            await withTaskGroup(of: Void.self) { group in
                group.addTask {
                    repeat { network.lookAtCertificate() } while (try? await Task.sleep(for: Self.interval)) != nil
                }
                group.addTask { await served?.publicCertificate?.watch() }
                for await _ in network.authorityChanges {
                    do { try look() } catch {
                        logger.error("the certificate cannot be renewed", metadata: ["error": "\(error)"])
                    }
                }
                group.cancelAll()
            }
        }
    }

    private func look() throws {
        let certificates = CertificateFolder(path: folder.certificates)
        let now = Date()
        guard let secrets = network.registry?.secrets, !secrets.authorityKey.isEmpty,
            var contents = try certificates.load(now: now)
        else { return }
        if contents.authorityKey != nil {
            // From here on the registry keeps it.
            try certificates.removeAuthorityKey()
            contents.authorityKey = nil
        }
        let authority = try CertificateAuthority(
            certificateDER: secrets.authorityCertificate, keyDER: secrets.authorityKey)
        let chain = try secrets.crossCertificates.map { try Certificate(der: $0) }.filter { now < $0.notValidAfter }
        guard
            authority.certificate != contents.authority || chain != contents.node.chain
                || contents.node.needsRenewal(hosts: [advertise], now: now)
        else { return }
        try certificates.renew(&contents, by: authority, chain: chain, node: node, hosts: [advertise], now: now)
        network.peers.renew(try PeerCertificates(contents))
        try served?.renew(contents.node.forClients())
        logger.notice("the certificate was renewed")
    }
}

/// Ends when the task is cancelled or the services are to stop.
func cancelWhenGracefulShutdown(_ body: @escaping @Sendable () async -> Void) async {
    await withTaskGroup(of: Void.self) { group in
        group.addTask { await body() }
        group.addTask { try? await gracefulShutdown() }
        await group.next()
        group.cancelAll()
    }
}
