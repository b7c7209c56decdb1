import Coordinator
import Cryptography
import Foundation
import HashRing
import ShardMessages
import Values

/// `node.json`: the node's identity and its addresses at the last start.
///
/// The identity is also stored in `node.db`. If the two differ, the folder mixes files of two nodes and the node
/// refuses to start: a voter that lost its vote record must never vote again.
struct IdentityFile: Codable, Hashable, Sendable {
    /// The folder's layout; raised when an older program could not read it.
    var version = 1
    /// 32 hex digits.
    var node: String
    /// The cluster's id.
    var cluster: String
    /// The node's display name.
    var name: String
    /// `HOST:PORT`, as last started.
    var http: String
    /// `HOST:PORT`, as last started.
    var peer: String
    /// Chosen when the cluster was founded.
    var shards: Int
    /// Whether clients speak plain HTTP to it.
    var insecureHTTP = false
    /// The start counter, which distinguishes sealed datagrams of different runs. Absent in folders of older versions.
    var starts: UInt64?

    /// Reads the file; `nil` if it is missing or damaged. Every start writes it again from `node.db`.
    static func read(_ path: String) throws(StartError) -> IdentityFile? {
        guard let bytes = try PrivateFile.read(path),
            let identity = try? JSONDecoder().decode(IdentityFile.self, from: Data(bytes))
        else { return nil }
        guard identity.version == 1 else {
            throw StartError(
                "\(path) was written by a newer dmcheck (layout \(identity.version))",
                remedy: "start that version, or a newer one; if none has run here, delete that file and start again")
        }
        return identity
    }

    /// Replaces the file.
    func write(to path: String) throws(StartError) {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys, .withoutEscapingSlashes]
        guard let bytes = try? encoder.encode(self) else {
            throw StartError("cannot encode \(path)", remedy: "report this: it is a bug")
        }
        try PrivateFile.write(bytes + [0x0A], to: path)
    }
}

/// The keys that are made once, at founding, and never rotate.
struct ClusterKeys: Sendable {
    /// Length of each key in bytes: the output length of SHA-256, the longest that adds strength to HMAC (RFC 2104,
    /// section 3).
    static let length = 32

    /// Maps users and clients to shards. It is secret, so outsiders cannot compute the mapping.
    let placement: [UInt8]
    /// Hashes the names of deleted users.
    let tombstone: [UInt8]

    static func make(using random: inout BufferedRandom) -> ClusterKeys {
        func key() -> [UInt8] { (0..<length).map { _ in random.next() } }
        return ClusterKeys(placement: key(), tombstone: key())
    }

    /// The shard of a key: HMAC-SHA-256 under the placement key, its first 64 bits modulo the number of shards.
    func placement(shards: Int) -> @Sendable (PlacementKey) -> ShardID {
        let key = AuthenticationKey(placement)
        return { ShardID(index: Int(Self.hash($0, under: key) % UInt64(shards))) }
    }

    var forShards: ShardKeys {
        let key = AuthenticationKey(placement)
        return ShardKeys(tombstone: tombstone) { Self.hash(.user($0), under: key) }
    }

    private static func hash(_ placed: PlacementKey, under key: AuthenticationKey) -> UInt64 {
        let text =
            switch placed {
            case .user(let name): name.folded
            case .client(let client): "c:\(client)"
            case .source(let source): "s:\(source)"
            }
        return key.code(for: Array(text.utf8)).withUnsafeBytes { UInt64(bigEndian: $0.loadUnaligned(as: UInt64.self)) }
    }
}

extension ClusterKeys {
    init(_ secrets: ClusterSecrets) { self.init(placement: secrets.placement, tombstone: secrets.tombstone) }
}
