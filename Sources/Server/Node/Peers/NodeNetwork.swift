import Coding
import Coordinator
import Cryptography
import Foundation
import HashRing
import Logging
import NIOPosix
import PeerNetwork
import Routes
import ShardMessages
import ShardStore
import Values

/// The peer network of a starting node: listening, and initialized from the stored registry.
struct NodeNetwork {
    let network: ClusterNetwork
    /// The bound port for links and gossip.
    let port: Int
    /// SHA-256 of the node's public key.
    let key: [UInt8]
    /// The initial secrets of a new cluster. Unused once the registry exists.
    let secrets: ClusterSecrets
    /// Whether this node is the only member.
    let isAlone: Bool

    /// Refuses a downgrade below the cluster's state version, because the program could not apply newer commands.
    static func refuseIfTooOld(for registry: Registry) throws {
        guard registry.stateVersion > StateVersion.newest else { return }
        throw StartError(
            "the cluster's commands are of version \(registry.stateVersion), and this program supports versions up to "
                + "\(StateVersion.newest)",
            remedy: "start the program that the cluster's other nodes run")
    }

    static func open(
        _ found: StoredNodeState, _ certificates: CertificateFolder.Contents, _ configuration: NodeConfiguration,
        in folder: DataFolder, limits: PeerLimits, logger: Logger, metrics: PrometheusRegistry
    ) async throws -> NodeNetwork {
        let registry = try found.registry.map { try Registry($0, in: folder) }
        if let registry { try refuseIfTooOld(for: registry) }
        try PrivateFile.makeFolder(folder.transfers)
        configuration.addressBook.keep(in: folder)
        let peers = PeerNetwork(
            identity: found.node, cluster: found.identity.cluster, listen: configuration.boundPeer,
            certificates: try PeerCertificates(certificates), inbox: folder.transfers,
            eventLoopGroup: NodeThreads.coordinator, logger: logger, metrics: metrics, limits: limits,
            addressBook: configuration.addressBook)
        let network = ClusterNetwork(
            peers: peers, identity: found.node, cluster: found.identity.cluster, boot: found.identity.starts ?? 1,
            registry: registry, join: configuration.join,
            proof: configuration.clusterSecret.map { ($0, certificates.node.key.publicKey.fingerprint) },
            logger: logger, metrics: metrics)
        // The number of this start must be on disk before anything is sealed with it.
        try found.identity.write(to: folder.identity)
        let port: Int
        do {
            port = try await peers.start(network)
        } catch {
            throw StartError.listening(on: configuration.peer, option: "--peer", error)
        }
        var secrets = ClusterSecrets()
        secrets.authorityCertificate = certificates.authority.der
        if let key = certificates.authorityKey {
            secrets.authorityKey = key.der
        }
        secrets.placement = found.keys.placement
        secrets.tombstone = found.keys.tombstone
        secrets.gossip = [ClusterSecrets.GossipKey(number: 1, bytes: .secret(count: 32))]
        return NodeNetwork(
            network: network, port: port, key: certificates.node.key.publicKey.fingerprint, secrets: secrets,
            isAlone: (registry?.members.count ?? 1) <= 1)
    }
}
