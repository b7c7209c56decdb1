import Coding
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

    private static let alphabet = Array("ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-_".utf8)
    /// The position in ``alphabet`` of each byte.
    private static let values = (0...UInt8.max).map { alphabet.firstIndex(of: $0) }

    /// The text by which clients name the lease.
    package var description: String {
        let bytes = bytes
        var text: [UInt8] = []
        text.reserveCapacity(24)
        for start in stride(from: 0, to: 18, by: 3) {
            let group = UInt32(bytes[start]) << 16 | UInt32(bytes[start + 1]) << 8 | UInt32(bytes[start + 2])
            for shift in [18, 12, 6, 0] as [UInt32] { text.append(Self.alphabet[Int(group >> shift & 63)]) }
        }
        return String(decoding: text, as: UTF8.self)
    }

    /// `nil` for every text that is not exactly what ``description`` gives.
    package init?(_ text: String) {
        guard text.utf8.count == 24 else { return nil }
        var bytes: [UInt8] = []
        bytes.reserveCapacity(18)
        var group: UInt32 = 0
        for (position, character) in text.utf8.enumerated() {
            guard let value = Self.values[Int(character)] else { return nil }
            group = group << 6 | UInt32(value)
            if position % 4 == 3 {
                for shift in stride(from: 16, through: 0, by: -8) { bytes.append(UInt8(group >> shift & 255)) }
                group = 0
            }
        }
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
