import Cryptography
import ShardStore

/// Markers of deleted users. Names are stored as keyed hashes, so they cannot be identified without the key.
final class Tombstones {
    private let key: AuthenticationKey
    private let insert: Statement
    private let generation: Statement
    private let byUID: Statement
    private let following: Statement
    /// Whether the table has rows. Avoids hashing until the first deletion.
    private var any: Bool

    init(_ connection: Connection, key: [UInt8]) throws {
        self.key = AuthenticationKey(key)
        insert = try connection.prepare("INSERT INTO tombstones VALUES(?1, ?2, ?3, ?4)")
        generation = try connection.prepare("SELECT max(generation) FROM tombstones WHERE hash = ?1")
        byUID = try connection.prepare("SELECT uid FROM tombstones WHERE hash = ?1 ORDER BY uid")
        following = try connection.prepare("SELECT hash FROM tombstones WHERE hash > ?1 ORDER BY hash LIMIT ?2")
        any = try connection.number("SELECT EXISTS(SELECT 1 FROM tombstones)") == 1
    }

    private func hash(_ name: ScreenName) -> [UInt8] {
        key.code(for: Array(name.folded.utf8))
    }

    var isEmpty: Bool { !any }

    /// The first 64 bits of the keyed hash.
    func shortHash(_ bytes: [UInt8]) -> Int64 { Self.shortened(key.code(for: bytes)) }

    /// The short hashes of deleted names, in unsigned order.
    func shortHashes(after last: Int64, limit: Int) throws -> [Int64] {
        let prefix = withUnsafeBytes(of: last.bigEndian) { [UInt8]($0) }
        following.bind(1, prefix + [UInt8](repeating: 0xFF, count: SHA256.byteCount))
        following.bind(2, limit)
        var hashes: [Int64] = []
        while try following.next() { hashes.append(Self.shortened(following.blob(0))) }
        return hashes
    }

    private static func shortened(_ hash: [UInt8]) -> Int64 {
        hash.withUnsafeBytes { Int64(bigEndian: $0.loadUnaligned(as: Int64.self)) }
    }

    func add(_ name: ScreenName, uid: Int64, generation: Int64, at: Timestamp) throws {
        insert.bind(1, hash(name))
        insert.bind(2, uid)
        insert.bind(3, generation)
        insert.bind(4, at.milliseconds)
        try insert.run()
        any = true
    }

    /// The generation of the last deleted user of that name; 0 if there was none.
    func generation(of name: ScreenName) throws -> Int64 {
        guard any else { return 0 }
        generation.bind(1, hash(name))
        guard try generation.next() else { return 0 }
        defer { generation.reset() }
        return generation.int(0)
    }

    /// The deleted users that had that name.
    func deleted(_ name: ScreenName) throws -> [Int64] {
        guard any else { return [] }
        byUID.bind(1, hash(name))
        var uids: [Int64] = []
        while try byUID.next() { uids.append(byUID.int(0)) }
        return uids
    }
}
