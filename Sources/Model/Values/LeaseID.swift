import Coding
import Cryptography
import HashRing

/// The unique id of a lease. It is also the fencing token: every write names it and apply compares it.
///
/// It consists of the bucket's shard and 128 unguessable bits. The text form is 24 characters of base64url. 18 bytes
/// fill them exactly, so each id has only one spelling.
package struct LeaseID: Hashable, Comparable, Sendable, CustomStringConvertible {
    /// The shard that grants and holds the lease.
    package let shard: ShardID
    /// The unguessable part.
    package let secret: UInt128

    package init(shard: ShardID, secret: UInt128) {
        self.shard = shard
        self.secret = secret
    }

    /// By shard, then by secret.
    package static func < (lhs: LeaseID, rhs: LeaseID) -> Bool {
        (lhs.shard, lhs.secret) < (rhs.shard, rhs.secret)
    }

    /// The binary form, 18 bytes: shard, then secret, big endian.
    package var bytes: [UInt8] {
        var bytes: [UInt8] = []
        bytes.reserveCapacity(18)
        withUnsafeBytes(of: shard.rawValue.bigEndian) { bytes.append(contentsOf: $0) }
        withUnsafeBytes(of: secret.bigEndian) { bytes.append(contentsOf: $0) }
        return bytes
    }

    /// `nil` when it is not 18 bytes that name a shard.
    package init?(bytes: some Collection<UInt8>) {
        guard bytes.count == 18 else { return nil }
        let shard = bytes.prefix(2).reduce(UInt16(0)) { $0 << 8 | UInt16($1) }
        guard let shard = ShardID(rawValue: shard) else { return nil }
        self.shard = shard
        secret = bytes.dropFirst(2).reduce(UInt128(0)) { $0 << 8 | UInt128($1) }
    }

    /// The text by which clients name the lease.
    package var description: String { Base64URL.encode(bytes) }

    /// `nil` for every text that is not exactly what ``description`` gives.
    package init?(_ text: String) {
        guard text.utf8.count == 24, let bytes = Base64URL.decode(text) else { return nil }
        self.init(bytes: bytes)
    }
}

extension LeaseID: Coded {
    package func write(to writer: inout ByteWriter) {
        writer.bigEndian(shard.rawValue)
        writer.bigEndian(secret)
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        try self.init(shard: ShardID(rawValue: reader.bigEndian()).orMalformed(), secret: reader.bigEndian())
    }
}
