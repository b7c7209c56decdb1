import CSQLite

/// A connection to one SQLite database: a thin wrapper around the C interface (see the Decisions page).
///
/// Use it from one thread at a time.
package final class Connection {
    /// The file's path, for messages.
    package let file: String
    private let handle: OpaquePointer
    /// Statements run since the file was opened (N7).
    package fileprivate(set) var statements: UInt64 = 0

    /// Opens the file, or a database in memory if `path` is `nil`. A missing file is created if `creating` is set.
    /// `batchingWrites` needs `synchronous=FULL`; see ``BatchedWrites``.
    package convenience init(path: String?, creating: Bool = true, batchingWrites: Bool = false) throws(StoreError) {
        Self.configureLibrary
        try self.init(
            path ?? ":memory:", file: path ?? "a database in memory",
            flags: SQLITE_OPEN_READWRITE | (creating || path == nil ? SQLITE_OPEN_CREATE : 0),
            fileSystem: batchingWrites ? BatchedWrites.fileSystem : nil)
    }

    /// Opens a file that nobody changes meanwhile, for reading. It takes no lock and ignores the write-ahead file.
    convenience init(unchanging path: String) throws(StoreError) {
        let escaped: String = path.replacing("%", with: "%25").replacing("?", with: "%3F").replacing("#", with: "%23")
        try self.init(
            "file:\(path.hasPrefix("/") ? "//" : "")\(escaped)?immutable=1", file: path,
            flags: SQLITE_OPEN_READONLY | SQLITE_OPEN_URI, fileSystem: nil)
    }

    /// Opens a file that no process has open, for reading. It sees the write-ahead file, and leaves all files as they are.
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

    /// Runs once. SQLite's memory statistics would take a lock that all threads share, for every allocation.
    private static let configureLibrary: Void = dmcheck_sqlite_disable_memory_statistics()

    /// Statements retain their connection, so all of them are finalized by now.
    deinit { sqlite3_close_v2(handle) }

    /// Runs statements that return nothing.
    package func execute(_ sql: String) throws(StoreError) {
        let code = sqlite3_exec(handle, sql, nil, nil, nil)
        if code != SQLITE_OK { throw failure(code) }
    }

    /// Compiles one statement for many uses.
    package func prepare(_ sql: String) throws(StoreError) -> Statement {
        var pointer: OpaquePointer?
        let code = sqlite3_prepare_v3(handle, sql, -1, UInt32(SQLITE_PREPARE_PERSISTENT), &pointer, nil)
        guard code == SQLITE_OK, let pointer else { throw failure(code) }
        return Statement(pointer, of: self)
    }

    /// The first column of the first row, as a number; 0 when there is none.
    package func number(_ sql: String) throws(StoreError) -> Int64 {
        let statement = try prepare(sql)
        guard try statement.next() else { return 0 }
        let value = statement.int(0)
        statement.reset()
        return value
    }

    /// The first column of the first row, as text; empty when there is none.
    package func text(_ sql: String) throws(StoreError) -> String {
        let statement = try prepare(sql)
        guard try statement.next() else { return "" }
        let value = statement.text(0)
        statement.reset()
        return value
    }

    /// Rows that the last statement changed.
    package var changes: Int { Int(sqlite3_changes(handle)) }

    /// Rows written, changed and deleted since the file was opened (N7).
    package var rows: UInt64 { UInt64(clamping: sqlite3_total_changes64(handle)) }

    /// Returns the number of pages written since the last call.
    func takePagesWritten() -> Int {
        var (pages, unused): (Int32, Int32) = (0, 0)
        sqlite3_db_status(handle, SQLITE_DBSTATUS_CACHE_WRITE, &pages, &unused, 1)
        return Int(pages)
    }

    /// Whether a transaction is open.
    var inTransaction: Bool { sqlite3_get_autocommit(handle) == 0 }

    /// The typed error for the code that the last call returned.
    fileprivate func failure(_ code: Int32) -> StoreError {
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

/// A reusable prepared statement. Parameters count from 1 and columns from 0.
@usableFromInline
package final class Statement {
    private let pointer: OpaquePointer
    /// Keeps the connection open while the statement exists.
    private let connection: Connection
    private var bindFailure = SQLITE_OK
    /// True from the first row until the end or a reset.
    private var isReading = false

    fileprivate init(_ pointer: OpaquePointer, of connection: Connection) {
        self.pointer = pointer
        self.connection = connection
    }

    deinit { sqlite3_finalize(pointer) }

    /// Runs a statement that returns no rows. It can be reused afterwards, even after a failure.
    package func run() throws(StoreError) {
        connection.statements &+= 1
        let code = bindFailure == SQLITE_OK ? sqlite3_step(pointer) : bindFailure
        if code != SQLITE_DONE && code != SQLITE_ROW {
            let failure = connection.failure(code)
            reset()
            throw failure
        }
        sqlite3_reset(pointer)
    }

    /// Moves to the next row. At the end it resets the statement and returns `false`.
    package func next() throws(StoreError) -> Bool {
        if !isReading {
            isReading = true
            connection.statements &+= 1
        }
        let code = bindFailure == SQLITE_OK ? sqlite3_step(pointer) : bindFailure
        switch code {
        case SQLITE_ROW: return true
        case SQLITE_DONE:
            isReading = false
            sqlite3_reset(pointer)
            return false
        default:
            let failure = connection.failure(code)
            reset()
            throw failure
        }
    }

    /// Ends a query before its last row.
    package func reset() {
        isReading = false
        sqlite3_reset(pointer)
        bindFailure = SQLITE_OK
    }

    // MARK: Binding parameters

    private func noteBind(_ code: Int32) {
        if code != SQLITE_OK { bindFailure = code }
    }

    package func bind(_ position: Int32, _ value: Int64) { noteBind(sqlite3_bind_int64(pointer, position, value)) }
    package func bind(_ position: Int32, _ value: Int) { noteBind(sqlite3_bind_int64(pointer, position, Int64(value))) }
    package func bindNull(_ position: Int32) { noteBind(sqlite3_bind_null(pointer, position)) }

    package func bind(_ position: Int32, _ value: Int64?) {
        if let value { bind(position, value) } else { bindNull(position) }
    }

    package func bind(_ position: Int32, _ value: String) {
        var value = value
        let code = value.withUTF8 { bytes in
            bytes.withMemoryRebound(to: CChar.self) {
                sqlite3_bind_text(pointer, position, $0.baseAddress, Int32($0.count), Self.transient)
            }
        }
        noteBind(code)
    }

    package func bind(_ position: Int32, _ value: [UInt8]) {
        let code = value.withUnsafeBytes {
            $0.isEmpty
                ? sqlite3_bind_zeroblob(pointer, position, 0)
                : sqlite3_bind_blob(pointer, position, $0.baseAddress, Int32($0.count), Self.transient)
        }
        noteBind(code)
    }

    package func bind(_ position: Int32, _ value: [UInt8]?) {
        if let value { bind(position, value) } else { bindNull(position) }
    }

    /// `SQLITE_TRANSIENT`, which Swift does not import. It makes SQLite copy the value before the call returns.
    private static let transient = unsafeBitCast(-1, to: sqlite3_destructor_type.self)

    // MARK: Reading columns

    package func int(_ column: Int32) -> Int64 { sqlite3_column_int64(pointer, column) }
    package func isNull(_ column: Int32) -> Bool { sqlite3_column_type(pointer, column) == SQLITE_NULL }
    package func optionalInt(_ column: Int32) -> Int64? { isNull(column) ? nil : int(column) }

    package func text(_ column: Int32) -> String { withBytes(column) { String(decoding: $0, as: UTF8.self) } }
    package func blob(_ column: Int32) -> [UInt8] { withBytes(column) { Array($0) } }

    /// Passes a text or a blob without copying it. `NULL` has no bytes.
    @inlinable
    package func withBytes<Result>(_ column: Int32, _ body: (UnsafeRawBufferPointer) -> Result) -> Result {
        body(bytes(column))
    }

    @usableFromInline
    func bytes(_ column: Int32) -> UnsafeRawBufferPointer {
        let value = sqlite3_column_value(pointer, column)
        return UnsafeRawBufferPointer(start: sqlite3_value_blob(value), count: Int(sqlite3_value_bytes(value)))
    }

    /// The number of columns in a row.
    package var columns: Int32 { sqlite3_column_count(pointer) }

    /// The type of a value. The raw values are SQLite's.
    package enum StorageClass: Int32 { case integer = 1, real, text, blob, null }

    package func storageClass(_ column: Int32) -> StorageClass {
        StorageClass(rawValue: sqlite3_column_type(pointer, column)) ?? .null
    }
}
