import Checks
import Coordinator
import Cryptography
import HashRing

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// The keys that are made once, at founding, and never rotate.
struct ClusterKeys: Sendable {
    /// Length of each key in bytes: the output length of SHA-256, the longest that adds strength to HMAC (RFC 2104,
    /// section 3).
    static let length = 32

    /// Maps users and clients to shards. It is secret, so outsiders cannot compute the mapping.
    let placement: [UInt8]
    /// Hashes the names of deleted users.
    let tombstone: [UInt8]

    /// Fresh keys from the system's source of randomness.
    static func make() -> ClusterKeys {
        var random = SystemRandomNumberGenerator()
        func key() -> [UInt8] { (0..<length).map { _ in UInt8.random(in: .min ... .max, using: &random) } }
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
