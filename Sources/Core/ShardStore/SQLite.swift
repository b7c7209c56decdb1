import CSQLite

/// A connection to one SQLite database: a thin wrapper around the C interface (see the Decisions page).
///
/// Use it from one thread at a time. Its methods that take SQL text are for schema changes and pragmas. Queries on
/// tables go through ``StatementCache``.
package final class Connection {
    /// The file's path, for messages.
    package let file: String
    private let handle: OpaquePointer
    /// Statements run since the file was opened.
    package internal(set) var statements: UInt64 = 0

    /// Opens the file, or a database in memory if `path` is `nil`. A missing file is created if `creating` is set.
    /// `batchingWrites` needs `synchronous=FULL`; see ``BatchedWrites``.
    /// If the file has ``PageChecksums``, they are verified and updated.
    package convenience init(path: String?, creating: Bool = true, batchingWrites: Bool = false) throws(StoreError) {
        Self.configureLibrary
        let hasChecksums: Bool = path.map { Disk.exists($0 + PageChecksums.suffix) } ?? false
        let layers: String = batchingWrites ? FileLayer.checksummedAndBatched : FileLayer.checksummed
        try self.init(
            path ?? ":memory:", file: path ?? "a database in memory",
            flags: SQLITE_OPEN_READWRITE | (creating || path == nil ? SQLITE_OPEN_CREATE : 0),
            fileSystem: hasChecksums ? layers : nil)
    }

    /// Opens a file read-only, without locking it and ignoring its write-ahead file. Nothing may change the file while
    /// it is open.
    convenience init(unchanging path: String, fileSystem: String? = nil) throws(StoreError) {
        let escaped: String = path.replacing("%", with: "%25").replacing("?", with: "%3F").replacing("#", with: "%23")
        try self.init(
            "file:\(path.hasPrefix("/") ? "//" : "")\(escaped)?immutable=1", file: path,
            flags: SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, fileSystem: fileSystem)
    }

    /// Opens a file read-only. No other process may have it open. The connection sees the commits in the write-ahead
    /// file, changes no file, and verifies no checksums.
    convenience init(inspecting path: String) throws(StoreError) {
        if Disk.exists(path + "-wal") {
            // Without locks, SQLite keeps the index of the write-ahead file in memory and creates no file for it.
            try self.init(path, file: path, flags: SQLITE_OPEN_READONLY, fileSystem: "unix-none")
            try execute("PRAGMA locking_mode = EXCLUSIVE")
            // Otherwise closing deletes an empty write-ahead file.
            var persists: Int32 = 1
            let code: Int32 = sqlite3_file_control(handle, "main", SQLITE_FCNTL_PERSIST_WAL, &persists)
            guard code == SQLITE_OK else { throw failure(code) }
        } else {
            try self.init(unchanging: path)
        }
    }

    private init(_ name: String, file: String, flags: Int32, fileSystem: String?) throws(StoreError) {
        Self.configureLibrary
        self.file = file
        var opened: OpaquePointer?
        let code = sqlite3_open_v2(name, &opened, flags | SQLITE_OPEN_NOMUTEX | SQLITE_OPEN_EXRESCODE, fileSystem)
        guard code == SQLITE_OK, let opened else {
            let message = opened.map { String(cString: sqlite3_errmsg($0)) } ?? "no memory"
            sqlite3_close_v2(opened)
            throw StoreError(code: code, message: message, file: file)
        }
        handle = opened
    }

    /// Runs once per process.
    private static let configureLibrary: Void = dmcheck_sqlite_configure()

    /// Statements retain their connection, so all of them are finalized by now.
    deinit { sqlite3_close_v2(handle) }

    /// Runs statements that return nothing.
    package func execute(_ sql: String) throws(StoreError) {
        let code = sqlite3_exec(handle, sql, nil, nil, nil)
        if code != SQLITE_OK { throw failure(code) }
    }

    /// Compiles one statement for many uses.
    func prepare(_ sql: String) throws(StoreError) -> Statement {
        var pointer: OpaquePointer?
        let code = sqlite3_prepare_v3(handle, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &pointer, nil)
        guard code == SQLITE_OK, let pointer else { throw failure(code) }
        return Statement(pointer, of: self)
    }

    /// The first column of the first row, as a number; 0 when there is none.
    package func number(_ sql: String) throws(StoreError) -> Int64 { try prepare(sql).value() ?? 0 }

    /// The first column of the first row, as text; empty when there is none.
    package func text(_ sql: String) throws(StoreError) -> String { try prepare(sql).value() ?? "" }

    /// Rows that the last statement changed.
    var changes: Int { Int(sqlite3_changes(handle)) }

    /// Rows written, changed and deleted since the file was opened.
    package var rows: UInt64 { UInt64(clamping: sqlite3_total_changes64(handle)) }

    /// Returns the number of pages written since the last call.
    func takePagesWritten() -> Int {
        var pages: Int32 = 0
        var unused: Int32 = 0
        sqlite3_db_status(handle, SQLITE_DBSTATUS_CACHE_WRITE, &pages, &unused, 1)
        return Int(pages)
    }

    /// Empties the page cache. Changed pages go to the write-ahead file first, without a commit.
    func releasePages() throws(StoreError) {
        let code = sqlite3_db_cacheflush(handle)
        guard code == SQLITE_OK else {
            throw StoreError(code: code, message: String(cString: sqlite3_errstr(code)), file: file)
        }
        sqlite3_db_release_memory(handle)
    }

    /// The bytes that the connection holds for its pages, its schema and its statements.
    package var memoryBytes: Int {
        [SQLITE_DBSTATUS_CACHE_USED, SQLITE_DBSTATUS_SCHEMA_USED, SQLITE_DBSTATUS_STMT_USED].reduce(0) { sum, part in
            var bytes: Int32 = 0
            var unused: Int32 = 0
            sqlite3_db_status(handle, part, &bytes, &unused, 0)
            return sum + Int(bytes)
        }
    }

    /// Whether a transaction is open.
    var inTransaction: Bool { sqlite3_get_autocommit(handle) == 0 }

    /// The typed error for the code that the last call returned.
    func failure(_ code: Int32) -> StoreError {
        StoreError(code: code, message: String(cString: sqlite3_errmsg(handle)), file: file)
    }

    /// Copies the write-ahead file into the database, as far as active readers allow.
    ///
    /// - Parameter truncating: Whether to wait for a complete copy and empty the write-ahead file.
    /// - Returns: Whether everything was copied and synced.
    @discardableResult
    package func checkpoint(truncating: Bool) throws(StoreError) -> Bool {
        var pages: Int32 = 0
        var copied: Int32 = 0
        let mode = truncating ? SQLITE_CHECKPOINT_TRUNCATE : SQLITE_CHECKPOINT_PASSIVE
        let code = sqlite3_wal_checkpoint_v2(handle, "main", mode, &pages, &copied)
        if code == SQLITE_BUSY { return false }
        if code != SQLITE_OK { throw failure(code) }
        return pages == copied
    }

    // MARK: Serializing

    /// Opens an in-memory copy of a database that ``image()`` has serialized.
    ///
    /// - Throws: ``StoreError/corrupt(file:detail:)`` if the image is shorter than a header. Other damage shows at the
    ///   first query.
    package convenience init(image: [UInt8]) throws(StoreError) {
        try self.init(path: nil)
        guard image.count >= Self.headerBytes else { throw .corrupt(file: file, detail: "it is too short") }
        guard let buffer = sqlite3_malloc64(sqlite3_uint64(image.count)) else { throw failure(SQLITE_NOMEM) }
        image.withUnsafeBytes { bytes in
            if let start = bytes.baseAddress { buffer.copyMemory(from: start, byteCount: bytes.count) }
        }
        // SQLite owns the buffer from here on, even if the call fails.
        let code = sqlite3_deserialize(
            handle, "main", buffer.assumingMemoryBound(to: UInt8.self), Int64(image.count), Int64(image.count),
            UInt32(SQLITE_DESERIALIZE_FREEONCLOSE | SQLITE_DESERIALIZE_RESIZEABLE))
        if code != SQLITE_OK { throw failure(code) }
    }

    /// Serializes the database as of its last commit. No transaction may be open.
    package func image() throws(StoreError) -> [UInt8] {
        precondition(!inTransaction, "an image is taken between transactions")
        var size: Int64 = 0
        guard let bytes = sqlite3_serialize(handle, "main", &size, 0) else { throw failure(sqlite3_errcode(handle)) }
        defer { sqlite3_free(bytes) }
        var image = [UInt8](UnsafeBufferPointer(start: bytes, count: Int(size)))
        // An in-memory database rejects an image in WAL mode, so clear that mode (file format, section 1.3.3).
        for position in Self.formatVersions where image.count >= Self.headerBytes { image[position] = 1 }
        return image
    }

    /// The length of the database header (file format, section 1.3).
    private static let headerBytes = 100
    /// The offsets of the header bytes that are 2 in WAL mode and 1 otherwise.
    private static let formatVersions = [18, 19]
}
