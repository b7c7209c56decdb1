import Consensus
import Coordinator
import Cryptography
import Foundation
import HashRing
import Logging
import ShardStore

/// Makes the files in `certs` again at a start, if one is damaged or missing.
///
/// The registry has the authority and its key, so clients keep their `ca.pem`. Only the node's own key exists nowhere
/// else. The registry names each member by its key, and a node can change that entry alone only if it is the only
/// voter of every group.
struct CertificateRepair {
    let folder: DataFolder
    let log: NodeLog
    let logger: Logger

    private var files: CertificateFolder { CertificateFolder(path: folder.certificates) }

    func run(hosts: [String]) throws {
        guard let node = try log.value(for: IdentityKey.node.rawValue).flatMap(NodeID.init),
            let cluster = try log.value(for: IdentityKey.cluster.rawValue)
        else { return }
        let registry: Registry? = try log.registryState().map { try Registry($0, in: folder) }
        let member: Registry.Member? = registry?.member(node)
        guard let problem = problem(for: member) else { return }
        if let registry { try NodeNetwork.refuseIfTooOld(for: registry) }
        let key: PrivateKey = try files.nodeKey() ?? NodeCertificate.newKey()
        if let registry, let member, member.key != key.publicKey.fingerprint {
            try register(key, of: member, in: registry)
        }
        // Until the registry stores an authority, no client can know one.
        let secrets: ClusterSecrets? = registry.flatMap { $0.secrets.authorityKey.isEmpty ? nil : $0.secrets }
        let authority: CertificateAuthority =
            try secrets.map(CertificateAuthority.init(in:)) ?? .found(cluster: cluster, now: Date())
        let certificate = try authority.issue(for: key.publicKey, node: node.description, hosts: hosts, now: Date())
        try files.removeAuthorityKey()
        try files.store(
            CertificateFolder.Contents(
                authority: authority.certificate, authorityKey: secrets == nil ? authority.key : nil,
                node: NodeCertificate(certificate: certificate, key: key)))
        logger.warning("the certificates are made again", metadata: ["damage": "\(problem)"])
    }

    private func problem(for member: Registry.Member?) -> String? {
        do throws(StartError) {
            guard let contents = try files.load() else { return "\(files.path)/node.pem is missing" }
            let isOwn: Bool = member == nil || member?.key == contents.node.key.publicKey.fingerprint
            return isOwn ? nil : "\(files.path)/node.key is the key of another node"
        } catch {
            return error.problem
        }
    }

    private func register(_ key: PrivateKey, of member: Registry.Member, in registry: Registry) throws {
        let replicas = try log.groups().map { try SurvivingReplica($0, Founding.records(of: $0, in: log)) }
            .filter { !$0.isEmpty }
        let alone: Int = replicas.count { own in own.configuration.hasQuorum { $0 == own.id } }
        guard alone == registry.shardCount + 1 else {
            let isSpare: Bool = replicas.allSatisfy { own in own.configuration.hasQuorum { $0 != own.id } }
            let recover: String = "run dmcheck shard recover --accept-data-loss --data \(folder.path)"
            throw StartError(
                "\(files.path)/node.key is damaged or missing, and the other nodes know this one only by that key",
                remedy: isSpare
                    ? "\(StartError.replaceNode(member.name)). That needs a majority: if too few nodes can start, run "
                        + "dmcheck shard recover on one that can; if none can, \(recover)"
                    : "they have no majority without it, so stop them, \(recover), and follow its advice")
        }
        try Recovery.replaceKey(of: member.node, by: key.publicKey.fingerprint, in: replicas[0], log, folder)
        logger.warning("the node's key is damaged or missing, so it has a new one")
        for other in registry.members where other.node != member.node {
            logger.error(
                "a member knows only this node's old key: \(StartError.replaceNode(other.name))",
                metadata: ["member": "\(other.name)"])
        }
    }
}
