import Coordinator
import Cryptography
import Foundation
import HashRing
import NIOCore
import NIOPosix
import PeerNetwork
import Routes
import ShardStore
import Synchronization

/// Provides the parts of a backup from a running node: its registry and snapshots of the shards that it leads.
struct BackupProvider: BackupSource {
    let host: CoordinatorHost
    let appliers: [ShardID: ShardApplier]
    let folder: DataFolder
    let network: ClusterNetwork
    let clock: any NodeClock
    private let held = HeldSnapshots()

    /// File name prefix of a snapshot. The file is unlinked as soon as it is open.
    private static let prefix = "backup-"

    /// Deletes snapshot files left by a killed process.
    static func discardLeftovers(in folder: DataFolder) {
        for name in PrivateFile.names(in: folder.transfers) where name.hasPrefix(prefix) {
            PrivateFile.remove("\(folder.transfers)/\(name)")
        }
    }

    func registry() throws -> (cluster: String, shards: Int, image: [UInt8])? {
        guard let registry = network.registry, registry.shardCount > 0 else { return nil }
        return (registry.cluster, registry.shardCount, registry.imageForBackup())
    }

    /// Takes a snapshot with all acknowledged writes of a shard, and without any data that acknowledged deletions have
    /// removed.
    ///
    /// - Returns: `nil` if this node does not lead the shard, holds too many snapshots, or is still erasing.
    func takeSnapshot(of shard: ShardID) async throws -> BackupSnapshot? {
        guard held.hasRoom, let applier = appliers[shard], await host.serves(shard) else { return nil }
        let path = "\(folder.transfers)/\(Self.prefix)\(Base64URL.encode([UInt8].secret(count: 16)))"
        guard try await applier.snapshot(into: path, afterErasing: true) != nil else { return nil }
        // Unlink the file once it is open, so that a failed backup leaves nothing on disk.
        defer { PrivateFile.remove(path) }
        let snapshot = try await BackupSnapshot(path)
        // From here on the SHA-256 protects the bytes. Verify the page checksums too, to be sure that it was computed
        // from intact bytes.
        try await NIOThreadPool.singleton.runIfActive { try SnapshotFile.verify(path) }
        return snapshot
    }

    func hold(_ snapshot: BackupSnapshot) -> String {
        let name: String = Base64URL.encode([UInt8].secret(count: 16))
        held.hold(snapshot, name, clock)
        return name
    }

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
    private static let timeout = Duration.seconds(60)

    private let held = Mutex<[String: Held]>([:])

    var hasRoom: Bool { held.withLock { $0.count < Self.limit } }

    func hold(_ snapshot: BackupSnapshot, _ name: String, _ clock: any NodeClock) {
        held.withLock { $0[name] = Held(snapshot: snapshot) }
        Task {
            // Only a cancelled sleep fails, and nothing cancels this task.
            while isRead(name) { try? await clock.sleep(until: clock.now().monotonic + Self.timeout) }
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
