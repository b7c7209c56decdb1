import HashRing
import ShardStore

/// Snapshots: a whole shard at one index, for a replica that needs entries which were compacted. A snapshot is a file
/// or an in-memory image. Both open as a machine with the same digest.
extension ShardMachine {
    /// Commits and keeps the file unchanged until ``thaw()``, so that it can be copied while the machine continues.
    /// O(changes since the last checkpoint).
    ///
    /// - Throws: ``StoreError``, for example if the file is already frozen. The machine stays usable unless the commit
    ///   failed.
    package func freeze() throws -> FrozenFile {
        try commit()
        return try file.freeze()
    }

    /// Ends a freeze after the snapshot was copied or abandoned.
    package func thaw() { file.thaw() }

    /// Whether the file is frozen. Checkpoints have no effect while it is.
    package var isFrozen: Bool { file.isFrozen }

    /// Commits and returns the database image, for nodes without files.
    ///
    /// - Throws: ``StoreError``. If the commit failed, the machine accepts no more entries.
    package func snapshot() throws -> [UInt8] {
        try commit()
        return try file.connection.image()
    }

    /// Opens a snapshot that was taken as bytes, in memory.
    ///
    /// - Throws: ``StoreError`` when the bytes are damaged or of another shard or cluster.
    package convenience init(
        snapshot: [UInt8], shard: ShardID, keys: ShardKeys, cluster: String? = nil
    ) throws {
        try self.init(snapshot: snapshot, shard: shard, keys: keys, cluster: cluster, faults: [])
    }

    /// The same with deliberate faults.
    package convenience init(
        snapshot: [UInt8], shard: ShardID, keys: ShardKeys, cluster: String? = nil, faults: PlantedFaults
    ) throws {
        let file = try ShardFile(
            image: snapshot, shard: shard.rawValue, cluster: cluster, migrations: ShardSchema.migrations)
        try self.init(file, shard: shard, keys: keys, faults: faults)
    }
}
