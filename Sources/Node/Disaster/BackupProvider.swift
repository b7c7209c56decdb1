import Coding
import Coordinator
import Cryptography
import HashRing
import NIOCore
import ShardStore
import Synchronization

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// Provides the parts of a backup from a running node: its registry and snapshots of the shards that it leads.
struct BackupProvider: Sendable {
    let host: CoordinatorHost
    let appliers: [ShardID: ShardApplier]
    let folder: DataFolder
    let network: ClusterNetwork
    let clock: any NodeClock
    private let held = HeldSnapshots()

    /// Timeout for copying a shard; enough for ten gigabytes on a slow disk.
    static let longestCopySeconds = 600

    /// File name prefix of a snapshot. The file is unlinked as soon as it is open.
    private static let prefix = "backup-"

    /// Deletes snapshot files left by a killed process.
    static func discardLeftovers(in folder: DataFolder) {
        for name in PrivateFile.names(in: folder.transfers) where name.hasPrefix(prefix) {
            PrivateFile.remove("\(folder.transfers)/\(name)")
        }
    }

    /// The registry image for a backup; `nil` if the node has no registry yet.
    func registry() throws -> (cluster: String, shards: Int, image: [UInt8])? {
        guard let registry = network.registry, registry.shardCount > 0 else { return nil }
        return (registry.cluster, registry.shardCount, registry.imageForBackup())
    }

    /// Takes a snapshot that includes all acknowledged writes of a shard, and keeps it open for reading in pieces.
    ///
    /// - Returns: the snapshot and its name; `nil` if this node does not lead the shard or holds too many snapshots.
    func takeSnapshot(of shard: ShardID) async throws -> (name: String, snapshot: BackupSnapshot)? {
        guard held.hasRoom, let applier = appliers[shard], await host.serves(shard) else { return nil }
        var random = SystemRandomNumberGenerator()
        let name = Base64URL.encode((0..<16).map { _ in UInt8.random(in: .min ... .max, using: &random) })
        let path = "\(folder.transfers)/\(Self.prefix)\(name)"
        guard try await applier.snapshot(into: path) != nil else { return nil }
        // Unlink the file once it is open, so that a failed backup leaves nothing on disk.
        defer { PrivateFile.remove(path) }
        let snapshot = try await BackupSnapshot(path)
        held.hold(snapshot, name, clock)
        return (name, snapshot)
    }

    /// Reads a piece of a snapshot; `nil` for an unknown name. Reading the last byte releases the snapshot.
    func piece(of name: String, at offset: Int) async throws -> ByteBuffer? {
        guard let snapshot = held.use(name) else { return nil }
        let piece = try await snapshot.read(at: offset)
        if offset + piece.readableBytes >= snapshot.bytes { held.release(name) }
        return piece
    }
}

/// The snapshots that are being downloaded, keyed by random names.
final class HeldSnapshots: Sendable {
    private struct Held {
        let snapshot: BackupSnapshot
        var wasRead = true
    }

    /// Maximum number of snapshots. A backup reads one at a time, and each can be as large as a shard.
    private static let limit = 8
    /// Idle time after which a snapshot is released; much longer than reading a piece takes.
    private static let patience = Duration.seconds(60)

    private let held = Mutex<[String: Held]>([:])

    var hasRoom: Bool { held.withLock { $0.count < Self.limit } }

    func hold(_ snapshot: BackupSnapshot, _ name: String, _ clock: any NodeClock) {
        held.withLock { $0[name] = Held(snapshot: snapshot) }
        Task {
            while isRead(name) { try await clock.sleep(until: clock.now().monotonic + Self.patience) }
            release(name)
        }
    }

    func use(_ name: String) -> BackupSnapshot? {
        held.withLock { held in
            held[name]?.wasRead = true
            return held[name]?.snapshot
        }
    }

    func release(_ name: String) { held.withLock { _ = $0.removeValue(forKey: name) } }

    /// Whether the snapshot was read since the previous call.
    private func isRead(_ name: String) -> Bool {
        held.withLock { held in
            defer { held[name]?.wasRead = false }
            return held[name]?.wasRead ?? false
        }
    }
}

/// An open, unlinked copy of a shard's file. Its disk space is freed with the last reference.
final class BackupSnapshot: Sendable {
    /// Size of a piece. It is well below the frame limit of a peer link.
    private static let pieceBytes = 1 << 20

    let bytes: Int
    /// SHA-256 of its contents, hex.
    let sha256: String
    private let file: DiskFile

    fileprivate init(_ path: String) async throws {
        let file = try await DiskFile.reading(path)
        var hash = SHA256()
        var count = 0
        do {
            while true {
                let piece = try await file.read(Self.pieceBytes, at: count)
                if piece.readableBytes == 0 { break }
                count += piece.readableBytes
                piece.withUnsafeReadableBytes { hash.update($0) }
            }
        } catch {
            file.close()
            throw error
        }
        self.file = file
        bytes = count
        sha256 = hash.finalize().hex
    }

    deinit { file.close() }

    func read(at offset: Int) async throws -> ByteBuffer { try await file.read(Self.pieceBytes, at: offset) }
}

/// Writes a backup to `NAME.part`, and renames it to `NAME` once it is complete, synced and verified. The file has mode
/// `0600` because it contains all users and verdicts, the placement key and the tombstone key.
///
/// The format is a magic line followed by parts. A part is a four-byte header length, a JSON header and the data.
package final class BackupWriter {
    /// The first bytes of every backup.
    static let magic = Array("dmcheck-backup\n".utf8)

    private let path: String
    private let stream: BackupStream
    private var hash = SHA256()
    private var bytes = 0
    private var isKept = false
    /// The state at the start of the current part, for ``rewind()``.
    private var mark = (hash: SHA256(), bytes: 0)

    private var temporary: String { path + ".part" }

    /// Begins a backup.
    ///
    /// - Throws: ``BackupError/exists(file:)`` if the file exists, or an I/O error.
    package init(path: String, manifest: BackupManifest) throws(BackupError) {
        guard !BackupStream.exists(path) else { throw .exists(file: path) }
        self.path = path
        stream = try BackupStream.creating(path + ".part")
        try put(Self.magic)
        guard let bytes = (try? JSONEncoder().encode(manifest)).map({ Array($0) }) else { throw .foreign(file: path) }
        try put(BackupPart(name: BackupPart.manifest, bytes: bytes.count, sha256: SHA256.hash(bytes).hex))
        try put(bytes)
    }

    /// Removes an unfinished backup.
    deinit { if !isKept { PrivateFile.remove(temporary) } }

    /// Begins a shard's part with the size and digest that its node reported. Add the data with ``append(_:)``.
    package func begin(shard: Int, bytes: Int, sha256: String) throws(BackupError) {
        mark = (hash, self.bytes)
        try put(BackupPart(name: BackupPart.shard(shard), bytes: bytes, sha256: sha256))
    }

    /// Appends data to the current part.
    package func append(_ bytes: [UInt8]) throws(BackupError) { try put(bytes) }

    /// Discards the current part, after a failed download.
    package func rewind() throws(BackupError) {
        try stream.truncate(to: mark.bytes)
        (hash, bytes) = mark
    }

    /// Ends the backup, makes it durable, and reads all of it back.
    ///
    /// - Returns: its size in bytes.
    /// - Throws: ``BackupError``; then there is no file.
    package func finish() throws(BackupError) -> Int {
        let end = BackupPart(name: BackupPart.end, bytes: 0, sha256: hash.finalize().hex)
        try put(end)
        try stream.sync()
        let size = try BackupReader.check(temporary).bytes
        try BackupStream.move(temporary, to: path)
        isKept = true
        return size
    }

    private func put(_ part: BackupPart) throws(BackupError) {
        guard let header = try? JSONEncoder().encode(part) else { throw .foreign(file: path) }
        try put(Array(header).encoded(.fixedWidth))
    }

    private func put(_ bytes: [UInt8]) throws(BackupError) {
        hash.update(bytes)
        self.bytes += bytes.count
        try stream.write(bytes)
    }
}
