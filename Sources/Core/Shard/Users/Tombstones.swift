import Coding
import Cryptography
import ShardMessages
import ShardStore
import Values

/// Markers of deleted users. Names are stored as keyed hashes, so they cannot be identified without the key.
final class Tombstones {
    private let key: AuthenticationKey
    private let sql: StatementCache
    /// Whether the table has rows. Avoids hashing until the first deletion.
    private var any: Bool

    init(_ sql: StatementCache, key: [UInt8]) throws {
        self.sql = sql
        self.key = AuthenticationKey(key)
        any = try sql.exists("SELECT 1 FROM tombstones")
    }

    private func hash(_ name: ScreenName) -> [UInt8] {
        key.code(for: Array(name.folded.utf8))
    }

    var isEmpty: Bool { !any }

    /// The first 64 bits of the keyed hash.
    func shortHash(_ bytes: [UInt8]) -> Int64 { bytes.withUnsafeBytes { key.shortCode(for: $0) } }

    func key(_ name: ScreenName) -> NameKey { name.ascii.withBytes { key.shortCode(for: $0) } }

    /// The short hashes of deleted names, in unsigned order.
    func shortHashes(after last: Int64, limit: Int) throws -> [Int64] {
        let prefix = withUnsafeBytes(of: last.bigEndian) { [UInt8]($0) }
        let start: [UInt8] = prefix + [UInt8](repeating: 0xFF, count: SHA256.byteCount)
        return try sql.all("SELECT hash FROM tombstones WHERE hash > ? ORDER BY hash LIMIT ?", start, limit) { row in
            let hash: [UInt8] = try row[0]
            try row.require(hash.count == SHA256.byteCount, at: 0)
            return Self.shortened(hash)
        }
    }

    private static func shortened(_ hash: [UInt8]) -> Int64 {
        hash.withUnsafeBytes { Int64(bigEndian: $0.loadUnaligned(as: Int64.self)) }
    }

    func add(_ name: ScreenName, uid: Int64, generation: Int64, at: Timestamp) throws {
        try sql.run("INSERT INTO tombstones VALUES(?, ?, ?, ?)", hash(name), uid, generation, at)
        any = true
    }

    /// The generation of the last deleted user of that name; 0 if there was none.
    func generation(of name: ScreenName) throws -> Int64 {
        guard any else { return 0 }
        let last: Int? = try sql.first("SELECT max(generation) FROM tombstones WHERE hash = ?", hash(name)) {
            try $0.count(0)
        }
        return Int64(last ?? 0)
    }

    /// The deleted users that had that name.
    func deleted(_ name: ScreenName) throws -> [Int64] {
        guard any else { return [] }
        return try sql.all("SELECT uid FROM tombstones WHERE hash = ? ORDER BY uid", hash(name)) { try $0[0] }
    }
}
