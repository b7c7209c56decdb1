import Coordinator
import Cryptography
import Datasets
import Foundation
import HashRing
import Membership
import PeerNetwork
import ShardMessages
import Values

import enum API.Wording

/// Asks the other members of a stopped node which shards need no recovery. It changes nothing in the node's folder.
package enum MajorityProbe {
    /// The whole request on the peer port. The TLS handshake has proved who sends it.
    static let request: [UInt8] = Array("dmcheck-majority-1".utf8)

    /// How long a silent member is waited for, because it may just be starting.
    private static let patience: Duration = .seconds(10)
    private static let pause: Duration = .milliseconds(250)

    private struct Answer: Codable, Sendable {
        let healthyShards: [String]
        /// `false` while a replica has applied nothing, as after a start and before the first election.
        let isFinal: Bool
    }

    /// What one member has said.
    package struct Reply: Sendable, CustomStringConvertible {
        /// The shards that have a healthy majority once the stopped node runs again.
        package let healthyShards: [ShardID]
        package let description: String

        fileprivate init(from address: HostPort, _ words: String, healthyShards: [ShardID] = []) {
            self.healthyShards = healthyShards
            description = "asked \(address): \(words)"
        }
    }

    /// Asks all members that the folder lists, at the same time.
    package static func ask(around path: String, addressBook: AddressBook = AddressBook()) async throws -> [Reply] {
        let folder = DataFolder(path: path)
        let peers: [KnownPeer] = LogRepair.peers(in: folder).sorted { $0.address < $1.address }
        guard !peers.isEmpty else { return [] }
        // Without its key the node gets no answer, but the operator still learns who is running.
        let key = try CertificateFolder(path: folder.certificates).nodeKey() ?? NodeCertificate.newKey()
        let certificate: NodeCertificate = try NodeCertificate.proof(of: key, now: Date())
        addressBook.restore(from: folder)
        let questions: [Task<Reply, any Error>] = peers.map { peer in
            Task { try await ask(peer, showing: certificate, addressBook) }
        }
        var replies: [Reply] = []
        for question in questions { replies.append(try await question.value) }
        return replies
    }

    private static func ask(_ peer: KnownPeer, showing certificate: NodeCertificate, _ addressBook: AddressBook)
        async throws -> Reply
    {
        let address = HostPort(host: peer.address.host, port: Int(peer.address.port))
        let link = JoinConnection(
            address: address, authority: nil, certificate: certificate, isLocalOnly: false, addressBook: addressBook,
            keys: [peer.key])
        let deadline: ContinuousClock.Instant = .now + patience
        var answer: Answer?
        var silence: String = ""
        while answer?.isFinal != true, ContinuousClock.now < deadline {
            do throws(JoinError) {
                let reply = try await link.ask { _ in request }
                answer = (try? JSONDecoder().decode(Answer.self, from: Data(reply.answer))) ?? answer
                silence = "it is running, but does not say which shards are healthy"
            } catch {
                silence = "no answer (\(error.reason(at: address).trimmingPrefix("\(address): ")))"
            }
            try await Task.sleep(for: pause)
        }
        guard let answer else { return Reply(from: address, silence) }
        let healthy: [ShardID] = answer.healthyShards.compactMap { ShardID($0) }
        let shards: String = healthy.isEmpty ? "no shard" : Wording.count(healthy.count, "shard")
        return Reply(from: address, "it sees a healthy majority for \(shards)", healthyShards: healthy)
    }

    /// Answers another member's ``request``. Anybody else gets an empty object.
    ///
    /// - Parameter key: the public key that it has proved, as `SubjectPublicKeyInfo`.
    static func answer(to key: [UInt8]?, in registry: Registry?, by performer: (any CallPerforming)?) async -> [UInt8] {
        let nothing: [UInt8] = Array("{}".utf8)
        guard let fingerprint = try? key.map({ try PublicKey(der: $0).fingerprint }),
            let asker = registry?.members.first(where: { $0.key == fingerprint })?.name,
            let view = try? await performer?.run(ClusterCall(), for: .node)
        else { return nothing }
        let answer = Answer(
            healthyShards: view.shards.filter { view.hasHealthyMajority($0, with: asker) }.map(\.id.description),
            isFinal: view.shards.flatMap(view.undamagedVoters).allSatisfy { $0.applied > 0 })
        return (try? Array(JSONEncoder().encode(answer))) ?? nothing
    }
}

extension ClusterView {
    /// The shard's voters on members that answer, and have found no damage in the shard or in their log.
    fileprivate func undamagedVoters(of shard: Shard) -> [Replica] {
        let files: [GroupKey] = [.shard(shard.id), .registry]
        let undamaged: [Member] = members.filter { member in
            !member.programVersion.isEmpty && member.findings.allSatisfy { $0.isReplaced || !files.contains($0.group) }
        }
        return shard.replicas.filter { $0.role == .voter && undamaged.map(\.id).contains($0.node) }
    }

    /// Whether a running member has a good copy, and the good copies are a majority with that of the stopped member.
    fileprivate func hasHealthyMajority(_ shard: Shard, with stopped: String) -> Bool {
        let voters: [NodeID] = shard.replicas.filter { $0.role == .voter }.map(\.node)
        let running: [NodeID] = undamagedVoters(of: shard).filter { $0.applied > 0 }.map(\.node)
        let good: [NodeID] = running + members.filter { $0.name == stopped }.map(\.id)
        return !running.isEmpty && 2 * voters.count(where: good.contains) > voters.count
    }
}
