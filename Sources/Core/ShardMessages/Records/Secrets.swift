import Coding
import HashRing
import SeededRandom
import Values

/// SHA-256 of a secret, 32 bytes. The cluster never keeps the secret itself.
package struct SecretHash: Hashable, Sendable {
    /// The digest, 32 bytes.
    package let bytes: [UInt8]

    /// `nil` when it is not 32 bytes.
    package init?(_ bytes: [UInt8]) {
        guard bytes.count == 32 else { return nil }
        self.bytes = bytes
    }

    /// Compares in constant time, so that an answer's delay tells nothing about the stored digest.
    package func matches(_ other: SecretHash) -> Bool {
        var difference: UInt8 = 0
        for (left, right) in zip(bytes, other.bytes) { difference |= left ^ right }
        return difference == 0
    }
}

extension SecretHash: Coded {
    package func write(to writer: inout ByteWriter) { writer.raw(bytes) }

    package init(from reader: inout ByteReader) throws(CodingError) {
        self = try Self(Array(reader.raw(32))).orMalformed()
    }
}

/// 128 random bits that the proposer adds to a command. Apply derives all its random choices from them.
package struct RandomSeed: Hashable, Sendable {
    package let rawValue: UInt128

    package init(rawValue: UInt128) { self.rawValue = rawValue }
}

/// The cluster's secrets that a shard needs.
package struct ShardKeys: Sendable {
    /// Hashes the names of deleted users.
    package let tombstone: [UInt8]
    /// The keyed hash of a name. Modulo the number of shards, it is the index of the user's shard.
    package let placement: @Sendable (ScreenName) -> UInt64

    package init(tombstone: [UInt8], placement: @escaping @Sendable (ScreenName) -> UInt64) {
        self.tombstone = tombstone
        self.placement = placement
    }
}
