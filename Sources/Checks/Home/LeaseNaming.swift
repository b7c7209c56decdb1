import Cryptography
import HashRing

/// Derives lease ids: the first 128 bits of SHA-256 over the entry's random seed, the slot and the ask number. So each
/// ask has a unique id that outsiders cannot guess.
enum LeaseNaming {
    static func lease(_ seed: RandomSeed, slot: SlotID, ask: UInt64, at shard: ShardID) -> LeaseID {
        var hash = SHA256()
        withUnsafeBytes(of: seed.rawValue.bigEndian) { hash.update($0) }
        withUnsafeBytes(of: slot.rawValue.bigEndian) { hash.update($0) }
        withUnsafeBytes(of: ask.bigEndian) { hash.update($0) }
        let secret = hash.finalize().prefix(16).reduce(UInt128(0)) { $0 << 8 | UInt128($1) }
        return LeaseID(shard: shard, secret: secret)
    }
}
