import Coding
import Coordinator
import HashRing
import ShardMessages
import Values

/// The settings with which a simulated cluster is founded.
package struct ClusterDesign: Sendable {
    package var stateVersion = StateVersion.newest
    /// Most simulations are about something else than invites and spot checks.
    package var isPlayground: Bool = true
    package var shardCount = 4
    package var replicationFactor = 3
    /// The zone and the weight of each node, in order of creation. Further nodes begin at the start again.
    package var machines: [(zone: String, weight: Int)] = [("", 1)]
    /// The founding operators.
    package var operators: [(name: String, secret: SecretHash)] = []
    /// Whether the founding operators are revoked when the founding node is removed, as the real first operator is.
    package var operatorsGoWithFounder = false
    /// Whether the nodes are started with a cluster secret.
    package var hasSecret = false
    /// What a node's logs keep for absent replicas.
    package var keptLogBytes: Int = 1 << 20
    /// The same for all replicas.
    package var mostLogBytes: Int = 16 << 20
    /// The rules of every node, unless a fault is planted.
    package var rules: any NodeRules = StandardNodeRules()
    /// Whether the invariants of all groups are checked after each input. That would distort a count of a node's work.
    package var checksEveryGroup: Bool = true

    package init() {}

    /// Makes a node's identity. Placement uses an unkeyed hash, because it need not be secret in a simulation.
    func identity(_ node: NodeID, name: String, number: Int) -> NodeIdentity {
        let (port, machine) = (7480 + 10 * number, machines[number % machines.count])
        let shardCount = shardCount
        var identity = NodeIdentity(
            node: node, cluster: "simulated", name: name, http: "127.0.0.1:\(port)", peer: "127.0.0.1:\(port + 1)",
            zone: machine.zone, weight: machine.weight, shardCount: shardCount, replicationFactor: replicationFactor,
            placement: { key in
                let hash: UInt64 =
                    switch key {
                    case .user(let name): fnv(Array(name.folded.utf8))
                    case .client(let client): fnv(Array("c:\(client)".utf8))
                    case .source(let source): fnv(Array("s:\(source)".utf8))
                    }
                return ShardID.all(count: shardCount)[Int(hash % UInt64(shardCount))]
            },
            inviteDigest: { digest(Array($0.utf8)) },
            foundingOperators: operators.map {
                Registry.Operator(name: $0.name, secret: $0.secret, node: operatorsGoWithFounder ? node : nil)
            })
        identity.key = digest(node.encoded())
        identity.secrets.authorityCertificate = [1]
        identity.nextAuthority = { secrets, isCompromised, _ in
            let next = digest(secrets.authorityCertificate)
            return ClusterSecrets.Authority(
                certificate: next, key: [], crossCertificate: isCompromised ? [] : secrets.authorityCertificate + next)
        }
        identity.secrets.gossip = [ClusterSecrets.GossipKey(number: 1, bytes: [UInt8](repeating: 1, count: 32))]
        identity.stateVersion = stateVersion
        identity.foundsPlayground = isPlayground && stateVersion >= StateVersion.safeDefaults
        identity.keptLogBytes = keptLogBytes
        identity.mostLogBytes = mostLogBytes
        identity.secretDigest = hasSecret ? digest([7]) : []
        return identity
    }
}

/// A cheap 32-byte stand-in for a cryptographic digest.
private func digest(_ bytes: [UInt8]) -> [UInt8] {
    (UInt8(0)..<4).flatMap { round in withUnsafeBytes(of: fnv([round] + bytes)) { Array($0) } }
}

/// FNV-1a with a final mixing step, which improves the low bits.
func fnv(_ bytes: [UInt8]) -> UInt64 {
    let hash = bytes.reduce(UInt64(0xCBF2_9CE4_8422_2325)) { ($0 ^ UInt64($1)) &* 0x100_0000_01B3 }
    return (hash ^ (hash >> 32)) &* 0xD6E8_FEB8_6659_FD93 >> 16
}

/// The durations of simulated operations, in milliseconds.
package struct Latencies: Sendable {
    /// One transaction of a node's log.
    package var write = 1...8
    /// An occasional slow transaction.
    package var slowWrite = 200...1500
    package var slowWriteOneIn = 200
    /// The wait before a shard's applier runs its queued jobs.
    package var turn = 0...3
    /// The interval between checkpoints of the shard files.
    package var checkpoint = 2_000...8_000
    /// A message from one node to another.
    package var message = 0...5
    /// An occasional slow message. It also delays later messages on its link.
    package var slowMessage = 20...200
    package var slowMessageOneIn = 200
    /// The interval between connection attempts.
    package var dialing = 5...200
    /// The time until a silent link is closed.
    package var linkTimeout = 1_000...3_000
    /// The transfer of a snapshot.
    package var transfer = 5...500
    /// The copy of a large shard's file, during which entries are applied. A node then also turns a snapshot away while
    /// it receives another. `nil` stands for shards so small that a copy takes no time.
    package var copy: ClosedRange<Int>?
    /// Whether some copies and transfers fail without a cause.
    package var snapshotsFailByChance = true

    package init() {}
}
