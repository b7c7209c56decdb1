/// Checkpoints `node.db` on a separate connection, so that writes do not wait for checkpoints.
///
/// It belongs to one background thread, which must not be the log writer's. A checkpoint copies the earlier commits
/// into the database. The write-ahead file restarts when nothing is left to copy.
public final class LogCheckpointer {
    private let connection: Connection
    private let version: Statement
    private var lastVersion: Int64 = 0

    /// Opens the file of an existing ``NodeLog``.
    public init(path: String) throws(StoreError) {
        connection = try Connection(path: path)
        try connection.execute("PRAGMA wal_autocheckpoint = 0")
        try connection.execute("PRAGMA synchronous = FULL")
        version = try connection.prepare("PRAGMA data_version")
    }

    /// Copies committed pages into the database and syncs it. Returns whether all were copied.
    public func run() throws(StoreError) -> Bool { try connection.checkpoint(truncating: false) }

    /// Returns whether the log was written since the last call. Does not access the disk.
    public func sawWrites() throws(StoreError) -> Bool {
        guard try version.next() else { return false }
        let found = version.int(0)
        version.reset()
        defer { lastVersion = found }
        return found != lastVersion
    }

    /// Copies everything and empties the write-ahead file. Meant for an idle log. A concurrent write waits only for the
    /// pages committed after the first copy, usually none.
    ///
    /// - Returns: `false` if a concurrent write prevented the truncation.
    public func truncate() throws(StoreError) -> Bool {
        guard try run() else { return false }
        return try connection.checkpoint(truncating: true)
    }
}
