import Coding
import Consensus
import Coordinator
import Cryptography
import Datasets
import Foundation
import HashRing
import Logging
import Membership
import NIOCore
import NIOPosix
import PeerNetwork
import ShardStore
import Values

/// Brings back a member whose `node.db` is damaged.
///
/// The process first replaces itself, so that none of its replicas keeps running. It then asks the other members for a
/// ``RejoinCall``. Only after their answer does it delete its data. The node keeps its name, id and certificates.
struct LogRepair {
    /// The whole request on the peer port. The TLS handshake has proved who sends it.
    static let request: [UInt8] = Array("dmcheck-rejoin-1".utf8)

    /// The pause between two rounds of requests, and the rounds between two lines in the log.
    private static let retry: (pause: Duration, roundsPerReminder: Int) = (.seconds(1), 30)
    /// How much a repair adds to the start counter. Peers reject datagrams with a start number that they have seen
    /// before, and an old copy of a folder has too low a counter.
    static let skippedStarts: UInt64 = 1000
    private static let writer = DispatchQueue(label: "peers")

    private struct Answer: Codable {
        var registry: Data?
        var refusal: String?
        var isFinal: Bool = false
    }

    let configuration: NodeConfiguration
    let folder: DataFolder
    let logger: Logger

    /// Stores the peers in the background. After a failure the node still has the earlier list.
    static func remember(_ peers: [KnownPeer], in folder: DataFolder) {
        writer.async { try? PrivateFile.write(peers.encodedRows(), to: folder.peers) }
    }

    /// What an earlier start has found wrong with `node.db`, if that is not repaired yet. Damage in its checksums ends
    /// when the operator deletes them.
    var pendingDamage: DamageMarker? {
        get throws {
            let damage: DamageMarker? = try DamageMarker.read(in: folder)
            let isOver: Bool =
                damage?.state == .damagedChecksums && !PrivateFile.names(in: folder.path).contains("node.db-sums")
            return isOver ? nil : damage
        }
    }

    /// Whether the node knows other members that could replace its log.
    var hasPeers: Bool { !peers.isEmpty }

    private var peers: [KnownPeer] { Self.peers(in: folder) }

    static func peers(in folder: DataFolder) -> [KnownPeer] {
        (try? [KnownPeer](encodedRows: PrivateFile.read(folder.peers) ?? [])) ?? []
    }

    /// If the error is a damaged `node.db` and there are other members, restarts this program in the same process
    /// (`execv`). Otherwise it returns.
    func restart(after error: any Error) {
        guard case StoreError.corrupt(let file, let detail) = error, file.hasPrefix(folder.log), hasPeers else {
            return
        }
        guard (try? DamageMarker(file: file, detail: detail).write(in: folder)) != nil else { return }
        // The listening sockets must not stay open.
        for descriptor in PrivateFile.names(in: "/dev/fd").compactMap({ Int32($0) }) where descriptor > STDERR_FILENO {
            _ = fcntl(descriptor, F_SETFD, FD_CLOEXEC)
        }
        for number in StopSignal.numbers { signal(number, SIG_DFL) }
        let arguments: [UnsafeMutablePointer<CChar>?] = CommandLine.arguments.map { strdup($0) } + [nil]
        execv(Bundle.main.executablePath ?? CommandLine.arguments[0], arguments)
    }

    /// Replaces the folder's log and shards with those of a new member. It first waits until every group has a majority
    /// without this node.
    func rejoin(as identity: IdentityFile, after damage: DamageMarker) async throws {
        logger.error("the log is damaged: asking the other nodes for new replicas", metadata: ["damage": "\(damage)"])
        let remedy: String = "start this node with an empty folder and a join token"
        guard let key = try CertificateFolder(path: folder.certificates).nodeKey() else {
            throw StartError(
                "the log is damaged (\(damage)), and so is certs/node.key",
                remedy: StartError.replaceNode(identity.name))
        }
        let certificate = try NodeCertificate.proof(of: key, now: Date())
        let members: [KnownPeer] = peers
        let addresses: [HostPort] = members.map { HostPort(host: $0.address.host, port: Int($0.address.port)) }
        let lastResort: String =
            damage.state == .damagedChecksums
            ? "stop this node, delete \(folder.log)-sums and start again; the log then counts as right without proof"
            : "run dmcheck shard recover on one that is, and restore a backup only if none is"
        let asked: [HostPort] = addresses + configuration.join.filter { !addresses.contains($0) }
        let addressBook: AddressBook = configuration.addressBook
        for round in 0... {
            var refusal: String = "no member that runs this release answers"
            for await address in addressBook.inOrderOfLookUp(asked, on: MultiThreadedEventLoopGroup.singleton.any()) {
                let link = JoinConnection(
                    address: address, authority: nil, certificate: certificate, isLocalOnly: false,
                    addressBook: addressBook, keys: members.map(\.key))
                guard let reply = try? await link.ask({ _ in Self.request }),
                    let answer = try? JSONDecoder().decode(Answer.self, from: Data(reply.answer))
                else { continue }
                if let image = answer.registry { return try replaceData(of: identity, with: Array(image)) }
                refusal = answer.refusal ?? refusal
                if answer.isFinal { throw StartError("the log is damaged (\(damage)), and \(refusal)", remedy: remedy) }
            }
            if round.isMultiple(of: Self.retry.roundsPerReminder) {
                logger.warning(
                    """
                    waiting for a healthy majority to replace the damaged log: start the other nodes; if too few are \
                    intact, \(lastResort)
                    """,
                    metadata: ["reason": "\(refusal)"])
            }
            try await Task.sleep(for: Self.retry.pause)
        }
    }

    /// The marker is deleted last, so the next start repeats a repair that was interrupted.
    private func replaceData(of identity: IdentityFile, with image: [UInt8]) throws {
        let registry = try Registry(encoded: image)
        guard let node = NodeID(identity.node), let replica = registry.replica(of: .registry, on: node) else {
            throw StartError("the cluster's answer does not list this node as a member", remedy: "start the node again")
        }
        // The database goes first, so that it is never left without its checksums.
        for name in PrivateFile.names(in: folder.path) where name.hasPrefix("node.db") {
            PrivateFile.remove("\(folder.path)/\(name)")
        }
        // The next start deletes the old shard files, because the new log refers to none of them.
        let temporary: String = folder.log + ".part"
        func writeLog() throws {
            let log = try NodeLog(path: temporary)
            try log.found(as: node, replica: replica, of: registry, image: image)
            // The same old copy may have been repaired before. Unlike its counter, the replica's id has grown since.
            let starts = max((identity.starts ?? 0) + Self.skippedStarts, replica.rawValue * Self.skippedStarts)
            try log.setStarts(String(starts))
            try log.checkpoint()
        }
        try writeLog()
        try PageChecksums.moveDatabase(temporary, to: folder.log)
        PrivateFile.remove(folder.damageMarker)
    }

    /// Answers another member's ``request``.
    ///
    /// - Parameter key: the public key that it has proved, as `SubjectPublicKeyInfo`.
    static func answer(to key: [UInt8]?, by performer: (any CallPerforming)?) async -> [UInt8] {
        var answer = Answer(refusal: "the other members have no leader")
        if let performer, let key = try? key.map({ try PublicKey(der: $0) }) {
            switch await performer.result(of: RejoinCall(key: key.fingerprint), for: .nobody) {
            case .success(let image): answer = Answer(registry: Data(image))
            case .failure(.conflict(let reason)): answer.refusal = reason
            case .failure(.forbidden(let reason)): answer = Answer(refusal: reason, isFinal: true)
            case .failure: break
            }
        }
        return (try? Array(JSONEncoder().encode(answer))) ?? []
    }
}
