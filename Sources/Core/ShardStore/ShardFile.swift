import Files

/// `shards/NNNN-GENERATION.db`: the applied state of one shard. Only the shard's applier uses it, through one
/// connection with an exclusive lock.
///
/// The log holds every entry, so commits need not be durable. The file uses WAL with `synchronous=NORMAL`, and one
/// transaction can span many entries. After a crash, the entries after ``committedIndex`` are applied again.
package final class ShardFile {
    /// The table that the first migration of a shard file must create.
    package static let positionTable = """
        CREATE TABLE position(
            id INTEGER PRIMARY KEY CHECK (id = 0), shard INTEGER NOT NULL, applied INTEGER NOT NULL
        ) STRICT;
        """

    /// The migration that adds the cluster id. An older file is assigned to the first cluster that opens it.
    package static let clusterColumn = "ALTER TABLE position ADD COLUMN cluster TEXT;"

    package let connection: Connection
    /// Runs the statements of all tables in the file.
    package let sql: StatementCache
    /// `nil` for a database in memory.
    private let path: String?
    /// The last entry included in the latest commit.
    package private(set) var committedIndex: UInt64

    /// The last entry included in a checkpoint by this process. It survives a power loss.
    private var durableIndex: UInt64 = 0
    /// Whether the file is being copied. See ``freeze()``.
    package private(set) var isFrozen = false
    /// `nil` for a database in memory. Snapshots are also copied through the scrubber's file descriptor.
    private var scrubber: Scrubber?

    // MARK: Opening

    /// Opens or creates the file of `shard` and migrates it. Reads all of it only if it has no checksums yet.
    ///
    /// - Parameters:
    ///   - path: `nil` opens a database in memory.
    ///   - cluster: The expected cluster id, which is stored if the file has none. `nil` skips the check.
    ///   - creating: `false` if the file must exist and have contents, as a received snapshot must.
    /// - Throws: ``StoreError/foreign(file:detail:)`` for a file of another shard, cluster or program, or another
    ///   ``StoreError``. The contents are unchanged then.
    package convenience init(
        path: String?, shard: UInt16, cluster: String? = nil, creating: Bool = true, migrations: Migrations
    ) throws(StoreError) {
        var recovered = WriteAheadFile.Contents()
        if let path, creating || Disk.exists(path) {
            try WriteAheadFile.restoreSpare(of: path)
            recovered = try WriteAheadFile.read(of: path, isSyncedAtEachCommit: false)
            try PageChecksums.prepare(path, writeAhead: recovered)
        }
        let connection = try Connection(path: path, creating: creating)
        if path != nil {
            try connection.execute("PRAGMA locking_mode = EXCLUSIVE")
            if !creating, try connection.number("PRAGMA page_count") == 0 {
                throw .corrupt(file: connection.file, detail: "it is empty")
            }
            guard try connection.text("PRAGMA journal_mode = WAL") == "wal" else {
                throw .cannotOpen(file: connection.file, detail: "its file system has no write-ahead logging")
            }
            try connection.execute("PRAGMA wal_autocheckpoint = 0")
            try connection.execute("PRAGMA synchronous = NORMAL")
        }
        try self.init(connection, path: path, shard: shard, cluster: cluster, migrations: migrations)
        if let path { scrubber = try Scrubber(path, recovered: recovered) }
    }

    /// Opens a serialized snapshot in memory.
    package convenience init(
        image: [UInt8], shard: UInt16, cluster: String? = nil, migrations: Migrations
    ) throws(StoreError) {
        try self.init(try Connection(image: image), path: nil, shard: shard, cluster: cluster, migrations: migrations)
    }

    private init(
        _ connection: Connection, path: String?, shard: UInt16, cluster: String?, migrations: Migrations
    ) throws(StoreError) {
        self.connection = connection
        self.path = path
        let sql: StatementCache = StatementCache(connection)
        self.sql = sql
        try connection.execute("PRAGMA cache_size = -\(Limits.shardCacheKiB)")
        try connection.execute("PRAGMA temp_store = MEMORY")
        // Each empty table of a deferred step takes a page there, which is kept for as long as the file is open.
        try connection.execute("PRAGMA temp.page_size = 512")
        // Overwrite deleted rows, so that a deleted user's name does not stay in free pages.
        try connection.execute("PRAGMA secure_delete = ON")
        try migrations.run(on: connection) { connection throws(StoreError) in
            try Self.claim(connection, sql, shard: shard, cluster: cluster)
        }
        committedIndex = UInt64(bitPattern: try connection.number("SELECT applied FROM position"))
    }

    /// Stores the shard and cluster in a new file, or verifies them in an existing one.
    private static func claim(
        _ connection: Connection, _ sql: StatementCache, shard: UInt16, cluster: String?
    ) throws(StoreError) {
        try sql.run("INSERT INTO position(id, shard, applied) VALUES(0, ?, 0) ON CONFLICT DO NOTHING", shard)
        let found = try connection.number("SELECT shard FROM position")
        guard found == shard else {
            throw .foreign(file: connection.file, detail: "it holds shard \(found), not shard \(shard)")
        }
        guard let cluster else { return }
        let owner = try connection.text("SELECT ifnull(cluster, '') FROM position")
        if owner.isEmpty {
            try sql.run("UPDATE position SET cluster = ?", cluster)
        } else if owner != cluster {
            throw .foreign(file: connection.file, detail: "it is of cluster \(owner), not of cluster \(cluster)")
        }
    }

    /// Sets the size of the page cache. A transaction that changes more pages than fit writes some of them twice.
    package func limitCache(toKiB size: Int) throws(StoreError) {
        try connection.execute("PRAGMA cache_size = -\(size)")
    }

    /// Frees the cached pages and statements, after work that touches every table once.
    package func releaseMemory() throws(StoreError) {
        guard path != nil else { return }
        sql.removeAll()
        try connection.releasePages()
    }

    /// Assigns the file to another cluster when a backup is restored. Durable with the next checkpoint.
    package func adopt(by cluster: String) throws(StoreError) {
        try sql.run("UPDATE position SET cluster = ?", cluster)
    }

    /// Checks every page by its checksum and with `PRAGMA quick_check`. O(size of the file).
    ///
    /// - Throws: ``StoreError/corrupt(file:detail:)`` with the first problem found.
    package func check() throws(StoreError) {
        try scrub(pages: .max)
        let found = try connection.text("PRAGMA quick_check(1)")
        guard found == "ok" else { throw .corrupt(file: connection.file, detail: found) }
    }

    /// Verifies the checksums of at least `pages` pages, continuing where the last call ended.
    package func scrub(pages: Int) throws(StoreError) { try scrubber?.step(minimum: pages) }

    /// The size of the database; 0 if it is in memory.
    package var bytesOnDisk: Int {
        get throws(StoreError) {
            guard path != nil else { return 0 }
            return Int(try connection.number("PRAGMA page_count") * connection.number("PRAGMA page_size"))
        }
    }

    /// Returns the index of the last applied entry in a shard file of a stopped node. Changes nothing on disk.
    package static func appliedIndex(ofFileAt path: String) throws(StoreError) -> UInt64 {
        UInt64(bitPattern: try Connection(inspecting: path).number("SELECT applied FROM position"))
    }

    // MARK: Transactions

    /// Begins a transaction unless one is open.
    package func openTransaction() throws(StoreError) {
        if !connection.inTransaction { try sql.run("BEGIN IMMEDIATE") }
    }

    /// Stores the applied index and commits, if a transaction is open.
    package func commit(applied: UInt64) throws(StoreError) {
        guard connection.inTransaction else { return }
        try sql.run("UPDATE position SET applied = ?", applied)
        try sql.run("COMMIT")
        committedIndex = applied
    }

    /// Makes the last commit durable. Does nothing while the file is frozen.
    ///
    /// - Returns: The last entry that survives a power loss.
    package func checkpoint() throws(StoreError) -> UInt64 {
        if isFrozen { return durableIndex }
        let durable = committedIndex
        guard try connection.checkpoint(truncating: true) else { throw .locked(file: connection.file) }
        durableIndex = durable
        scrubber?.noteCheckpoint()
        return durable
    }

    // MARK: Snapshots

    /// Checkpoints the file and then keeps it unchanged until ``thaw()``. Commits continue in the write-ahead file.
    ///
    /// - Complexity: O(data committed since the last checkpoint).
    /// - Throws: ``StoreError``, also if a transaction is open or the file is already frozen.
    package func freeze() throws(StoreError) -> FrozenFile {
        guard let path, let file = scrubber?.file else {
            throw .refused(file: connection.file, detail: "a database in memory cannot be frozen")
        }
        guard !isFrozen, !connection.inTransaction else {
            throw .refused(file: path, detail: "another snapshot or a transaction is in progress")
        }
        let index = try checkpoint()
        isFrozen = true
        return FrozenFile(index: index, file: file)
    }

    /// Allows checkpoints again after ``freeze()``.
    package func thaw() { isFrozen = false }
}

/// A shard file between ``ShardFile/freeze()`` and ``ShardFile/thaw()``. New commits stay in the write-ahead file, so
/// the main file does not change and can be copied.
package struct FrozenFile: Sendable {
    /// The last entry applied to the file.
    package let index: UInt64
    fileprivate let file: StoreFile

    /// Opens the file for reading, on any thread.
    package func open() throws(StoreError) -> Connection {
        try Connection(unchanging: file.path, fileSystem: FileLayer.checksummed)
    }

    /// Makes a verified, durable ``SnapshotFile``. Call it from any thread that may block.
    ///
    /// - Complexity: O(size of the file).
    /// - Throws: ``StoreError``. A partial copy is deleted.
    package func copy(into path: String) throws(StoreError) {
        guard !Disk.exists(path) else { throw .refused(file: path, detail: "the snapshot's file already exists") }
        // A copy that fills the disk would also fail the node's next write, which ends the process.
        guard Disk.hasRoom(for: file.size + file.size / 16, beside: path) else { throw .diskFull(file: path) }
        do {
            try SnapshotFile.write(file, to: path)
            try Disk.syncFolder(of: path)
        } catch {
            _ = try? Disk.delete(path)
            throw error
        }
    }
}
