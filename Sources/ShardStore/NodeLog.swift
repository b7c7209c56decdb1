/// `node.db`: the logs of all groups on one node, the node's identity and the registry's state.
///
/// ``write(_:)`` stores the pending changes of all groups with one transaction and one fsync. They are durable when it
/// returns, because the connection uses `synchronous=FULL`. After a failed write the contents of the disk are unknown,
/// so the process must exit and not retry.
///
/// It belongs to the log writer's thread.
package final class NodeLog {
    private let connection: Connection
    /// The work done since the log was opened.
    package private(set) var figures = LogFigures()
    private var numbers: LogNumbers
    /// Whether records were deleted since the free pages were last counted.
    private var mayShrink = true
    /// Whether shrinking has begun. It continues down to the lower mark of ``Limits/freePages``.
    private var isShrinking = false
    private var pagesSinceCheckpoint = 0
    /// The number of transactions at the last call of ``checkpointIfIdle()``.
    private var transactionsSeen: UInt64 = 0

    private let path: String?
    private let begin: Statement
    private let end: Statement
    private let setHardState: Statement
    private let setConfiguration: Statement
    private let setRegistry: Statement
    private let truncate: Statement
    private let append: Statement

    // MARK: Opening

    /// Opens or creates the file, or a log in memory if `path` is `nil`.
    ///
    /// - Complexity: O(number of groups), plus one pass over the write-ahead file. A small file from an older version
    ///   is rewritten once.
    /// - Throws: ``StoreError`` if the file cannot be used. Its contents are unchanged then.
    package init(path: String?) throws(StoreError) {
        self.path = path
        if let path { try WriteAheadFile.checkForDamage(of: path) }
        connection = try Connection(path: path, batchingWrites: true)
        if path != nil {
            try Self.makeShrinkable(connection)
            guard try connection.text("PRAGMA journal_mode = WAL") == "wal" else {
                throw .cannotOpen(file: connection.file, detail: "its file system has no write-ahead logging")
            }
            try connection.execute("PRAGMA wal_autocheckpoint = 0")
            try connection.execute("PRAGMA journal_size_limit = \(Limits.keptWriteAheadBytes)")
            try connection.execute("PRAGMA synchronous = FULL")
            guard try connection.number("PRAGMA synchronous") == 2 else {
                throw .refused(file: connection.file, detail: "synchronous=FULL was not taken")
            }
        }
        try connection.execute("PRAGMA cache_size = -\(Limits.logCacheKiB)")
        // The log holds keys, token digests and the names of deleted users. Overwrite deleted data, whatever default
        // SQLite was built with.
        try connection.execute("PRAGMA secure_delete = ON")
        try NodeLogSchema.migrations.run(on: connection)
        if path != nil { try Self.convertToShrinkable(connection) }
        // Set late, so that opening a file that another process uses fails immediately.
        try connection.execute("PRAGMA busy_timeout = \(Limits.busyMilliseconds)")
        numbers = try LogNumbers(connection)
        begin = try connection.prepare("BEGIN IMMEDIATE")
        end = try connection.prepare("COMMIT")
        setHardState = try connection.prepare("UPDATE groups SET term = ?2, vote = ?3, committed = ?4 WHERE id = ?1")
        setConfiguration = try connection.prepare("UPDATE groups SET configuration = ?2 WHERE id = ?1")
        setRegistry = try connection.prepare(
            "INSERT INTO registry VALUES(0, ?1, ?2) ON CONFLICT(id) DO UPDATE SET applied = ?1, state = ?2")
        truncate = try connection.prepare("DELETE FROM records WHERE key BETWEEN ?1 AND ?2")
        append = try connection.prepare("INSERT INTO records VALUES(?1, ?2, ?3, ?4)")
    }

    /// Enables incremental vacuum in a new file. SQLite allows this only before the first table exists.
    private static func makeShrinkable(_ connection: Connection) throws(StoreError) {
        if try connection.number("PRAGMA page_count") == 0 {
            try connection.execute("PRAGMA auto_vacuum = INCREMENTAL")
        }
    }

    /// Rewrites a small file from an older version to enable incremental vacuum. A large file is left unchanged.
    private static func convertToShrinkable(_ connection: Connection) throws(StoreError) {
        guard try connection.number("PRAGMA auto_vacuum") != incremental,
            try connection.number("PRAGMA page_count") <= Limits.convertiblePages
        else { return }
        try connection.execute("PRAGMA auto_vacuum = INCREMENTAL")
        try connection.execute("VACUUM")
        try connection.checkpoint(truncating: true)
    }

    /// SQLite's value for `auto_vacuum = INCREMENTAL`.
    private static let incremental = 2

    // MARK: Identity

    /// Writes the node's identity and initial groups in one transaction.
    ///
    /// - Throws: ``StoreError/foreign(file:detail:)`` if the file already has an identity.
    package func found(values: [(key: String, value: String)], groups: [StoredGroup]) throws(StoreError) {
        guard try connection.number("SELECT count(*) FROM node") == 0 else {
            throw .foreign(file: connection.file, detail: "it already has an identity")
        }
        try connection.execute("BEGIN IMMEDIATE")
        let insert = try connection.prepare("INSERT INTO node VALUES(?1, ?2)")
        for (key, value) in values {
            insert.bind(1, key)
            insert.bind(2, value)
            try run(insert)
        }
        for group in groups { try create(group) }
        try connection.execute("COMMIT")
        figures.transactions += 1
    }

    /// Returns a value of the node's identity, as written by ``found(values:groups:)`` or ``set(_:for:)``.
    package func value(for key: String) throws(StoreError) -> String? {
        let select = try connection.prepare("SELECT value FROM node WHERE key = ?1")
        select.bind(1, key)
        figures.statements += 1
        return try select.next() ? select.text(0) : nil
    }

    /// Replaces a value of the node's identity. Durable on return.
    package func set(_ value: String, for key: String) throws(StoreError) {
        let upsert = try connection.prepare(
            "INSERT INTO node VALUES(?1, ?2) ON CONFLICT(key) DO UPDATE SET value = ?2")
        upsert.bind(1, key)
        upsert.bind(2, value)
        try run(upsert)
        figures.transactions += 1
    }

    // MARK: Reading

    /// Returns all groups, ordered by number.
    package func groups() throws(StoreError) -> [StoredGroup] { try connection.storedGroups() }

    /// Returns the group's records from `index` on, up to `limit` bytes of payload. The first record may exceed the
    /// limit.
    ///
    /// - Throws: ``StoreError/corrupt(file:detail:)`` if there is a gap.
    package func records(
        of group: GroupID, from index: UInt64, limit: Int = 4 << 20
    ) throws(StoreError) -> [LogRecord] {
        guard let log = numbers.ofGroup[group] else { return [] }
        let select = try connection.prepare(
            "SELECT key, term, kind, payload FROM records WHERE key BETWEEN ?1 AND ?2 ORDER BY key")
        select.bind(1, NodeLogSchema.key(log, index))
        select.bind(2, NodeLogSchema.key(log, Limits.logIndex))
        figures.statements += 1
        var records: [LogRecord] = []
        var bytes = 0
        while try select.next() {
            let record = LogRecord(
                index: NodeLogSchema.index(of: select.int(0)), term: UInt64(bitPattern: select.int(1)),
                kind: UInt8(truncatingIfNeeded: select.int(2)), payload: select.blob(3))
            guard record.index == (records.last?.index).map({ $0 + 1 }) ?? record.index else {
                select.reset()
                throw .corrupt(
                    file: connection.file, detail: "group \(group.rawValue) lacks record \(record.index - 1)")
            }
            bytes += record.payload.count
            if bytes > limit && !records.isEmpty {
                select.reset()
                break
            }
            records.append(record)
        }
        return records
    }

    /// The registry's state last written.
    package func registryState() throws(StoreError) -> LogWrite.RegistryState? { try connection.registryState() }

    // MARK: Writing

    /// Writes everything in one transaction with one fsync. Durable on return.
    ///
    /// - Throws: ``StoreError``. The contents of the disk are then unknown, and the process must exit.
    package func write(_ writes: [LogWrite]) throws(StoreError) {
        guard !writes.isEmpty else { return }
        try run(begin)
        for write in writes { try store(write) }
        try run(end)
        try noteCommit()
        figures.rows = connection.rows
    }

    private func store(_ write: LogWrite) throws(StoreError) {
        if write.remove { try remove(write.group) }
        if let group = write.create { try create(group) }
        if let installation = write.install { try install(installation, for: write.group) }
        let group = Int(write.group.rawValue)
        if let state = write.hardState {
            setHardState.bind(1, group)
            setHardState.bind(2, Int64(bitPattern: state.term))
            setHardState.bind(3, Int64(bitPattern: state.vote))
            setHardState.bind(4, Int64(bitPattern: state.commit))
            try run(setHardState)
            try requireUpdated(write.group)
        }
        if let configuration = write.configuration {
            setConfiguration.bind(1, group)
            setConfiguration.bind(2, configuration)
            try run(setConfiguration)
            try requireUpdated(write.group)
        }
        if let from = write.truncateFrom {
            let log = try number(of: write.group)
            truncate.bind(1, NodeLogSchema.key(log, from))
            truncate.bind(2, NodeLogSchema.key(log, Limits.logIndex))
            try run(truncate)
        }
        for record in write.records {
            append.bind(1, NodeLogSchema.key(try number(of: write.group), record.index))
            append.bind(2, Int64(bitPattern: record.term))
            append.bind(3, Int(record.kind))
            append.bind(4, record.payload)
            try run(append)
            figures.records += 1
            figures.payloadBytes += UInt64(record.payload.count)
        }
        if let state = write.registryState {
            setRegistry.bind(1, Int64(bitPattern: state.applied))
            setRegistry.bind(2, state.bytes)
            try run(setRegistry)
        }
    }

    /// Creates a replica with an empty log.
    private func create(_ group: StoredGroup) throws(StoreError) {
        try remove(group.group)
        let insert = try connection.prepare(
            """
            INSERT INTO groups(id, replica, term, vote, committed, base_index, base_term, configuration, generation, log)
            VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10)
            """)
        insert.bind(1, Int(group.group.rawValue))
        insert.bind(2, Int64(bitPattern: group.replica))
        insert.bind(3, Int64(bitPattern: group.hardState.term))
        insert.bind(4, Int64(bitPattern: group.hardState.vote))
        insert.bind(5, Int64(bitPattern: group.hardState.commit))
        insert.bind(6, Int64(bitPattern: group.baseIndex))
        insert.bind(7, Int64(bitPattern: group.baseTerm))
        insert.bind(8, group.configuration)
        insert.bind(9, Int64(bitPattern: group.generation))
        insert.bind(10, Int(try newLog(for: group.group).rawValue))
        try run(insert)
    }

    /// Removes a replica, if there is one. For group 0 it also removes the registry's state.
    ///
    /// This writes one row, however long the log is. ``runMaintenance()`` deletes the records later.
    private func remove(_ group: GroupID) throws(StoreError) {
        numbers.abandon(logOf: group)
        mayShrink = true
        let delete = try connection.prepare("DELETE FROM groups WHERE id = ?1")
        delete.bind(1, Int(group.rawValue))
        try run(delete)
        if group.rawValue == 0 { try run(try connection.prepare("DELETE FROM registry")) }
    }

    /// Replaces the group's log with a snapshot.
    private func install(_ installation: LogWrite.Installation, for group: GroupID) throws(StoreError) {
        numbers.abandon(logOf: group)
        mayShrink = true
        let update = try connection.prepare(
            """
            UPDATE groups SET base_index = ?2, base_term = ?3, configuration = ?4, generation = ?5, log = ?6 WHERE id = ?1
            """)
        update.bind(1, Int(group.rawValue))
        update.bind(2, Int64(bitPattern: installation.baseIndex))
        update.bind(3, Int64(bitPattern: installation.baseTerm))
        update.bind(4, installation.configuration)
        update.bind(5, Int64(bitPattern: installation.generation))
        update.bind(6, Int(try newLog(for: group).rawValue))
        try run(update)
        try requireUpdated(group)
    }

    private func newLog(for group: GroupID) throws(StoreError) -> LogNumber {
        guard let log = numbers.assign(to: group) else {
            throw .refused(file: connection.file, detail: "every log number is in use")
        }
        return log
    }

    // MARK: Compacting and shrinking

    /// Deletes the group's oldest records up to and including `index`, at most ``Limits/compactionRows`` per call. The
    /// last deleted record becomes the group's base.
    ///
    /// - Parameter configuration: The configuration at `index`, or a later applied one. It is stored with the first
    ///   step, because its entry may be among those deleted. `nil` keeps the stored configuration.
    /// - Returns: Whether more records remain to be deleted. If so, call again after any pending writes.
    package func compact(
        _ group: GroupID, through index: UInt64, configuration: [UInt8]? = nil
    ) throws(StoreError) -> Bool {
        guard let log = numbers.ofGroup[group] else { return false }
        let first = try connection.prepare("SELECT min(key) FROM records WHERE key BETWEEN ?1 AND ?2")
        first.bind(1, NodeLogSchema.key(log, 0))
        first.bind(2, NodeLogSchema.key(log, index))
        figures.statements += 1
        guard try first.next(), let oldest = first.optionalInt(0) else {
            first.reset()
            return false
        }
        first.reset()
        let last = min(NodeLogSchema.key(log, index), oldest + Int64(Limits.compactionRows) - 1)
        let mark = try connection.prepare("SELECT key, term FROM records WHERE key <= ?1 ORDER BY key DESC LIMIT 1")
        mark.bind(1, last)
        figures.statements += 1
        guard try mark.next() else { return false }
        let base = (key: mark.int(0), term: mark.int(1))
        mark.reset()
        try connection.execute("BEGIN IMMEDIATE")
        let move = try connection.prepare(
            "UPDATE groups SET base_index = ?2, base_term = ?3, configuration = ifnull(?4, configuration) WHERE id = ?1"
        )
        move.bind(1, Int(group.rawValue))
        move.bind(2, Int64(bitPattern: NodeLogSchema.index(of: base.key)))
        move.bind(3, base.term)
        move.bind(4, configuration)
        try run(move)
        let delete = try connection.prepare("DELETE FROM records WHERE key BETWEEN ?1 AND ?2")
        delete.bind(1, NodeLogSchema.key(log, 0))
        delete.bind(2, base.key)
        try run(delete)
        try connection.execute("COMMIT")
        try noteCommit()
        mayShrink = true
        return base.key < NodeLogSchema.key(log, index)
    }

    /// Does one step of cleanup, small enough that no write waits long.
    ///
    /// A step is at most one transaction. It deletes up to ``Limits/compactionRows`` records of abandoned logs or, if
    /// there are none, releases up to ``Limits/pagesPerStep`` free pages. The file shrinks at the next complete
    /// checkpoint.
    ///
    /// - Returns: Whether there is more to do. If so, call again after any pending writes.
    package func runMaintenance() throws(StoreError) -> Bool {
        if let log = numbers.abandoned.min() {
            try deleteBatch(of: log)
            return true
        }
        return try shrink()
    }

    private func deleteBatch(of log: LogNumber) throws(StoreError) {
        let delete = try connection.prepare(
            "DELETE FROM records WHERE key IN (SELECT key FROM records WHERE key BETWEEN ?1 AND ?2 ORDER BY key LIMIT ?3)"
        )
        delete.bind(1, NodeLogSchema.key(log, 0))
        delete.bind(2, NodeLogSchema.key(log, Limits.logIndex))
        delete.bind(3, Limits.compactionRows)
        try run(delete)
        if connection.changes > 0 { try noteCommit() }
        if connection.changes < Limits.compactionRows { numbers.forget(log) }
        mayShrink = true
    }

    private func shrink() throws(StoreError) -> Bool {
        guard mayShrink else { return false }
        let free = Int(try connection.number("PRAGMA freelist_count"))
        figures.statements += 1
        guard free > (isShrinking ? Limits.freePages.keep : Limits.freePages.shrinkFrom),
            try connection.number("PRAGMA auto_vacuum") == Self.incremental
        else {
            mayShrink = false
            isShrinking = false
            return false
        }
        isShrinking = true
        try connection.execute("PRAGMA incremental_vacuum(\(min(Limits.pagesPerStep, free - Limits.freePages.keep)))")
        figures.statements += 1
        try noteCommit()
        return true
    }

    // MARK: Checkpoints

    /// Empties the write-ahead file into the database and syncs it. Call it between writes or at shutdown.
    package func checkpoint() throws(StoreError) { try checkpoint(truncating: true) }

    /// Empties the write-ahead file if nothing was written since the last call.
    package func checkpointIfIdle() throws(StoreError) {
        defer { transactionsSeen = figures.transactions }
        if transactionsSeen == figures.transactions, let path, WriteAheadFile.bytes(of: path) > 0 { try checkpoint() }
    }

    /// Checkpoints early and keeps the write-ahead file. Overwriting it is much cheaper than letting it grow, because
    /// an fsync then writes no metadata.
    private func noteCommit() throws(StoreError) {
        figures.transactions += 1
        pagesSinceCheckpoint += connection.takePagesWritten()
        if pagesSinceCheckpoint >= Limits.pagesPerCheckpoint { try checkpoint(truncating: false) }
    }

    private func checkpoint(truncating: Bool) throws(StoreError) {
        try connection.checkpoint(truncating: truncating)
        pagesSinceCheckpoint = 0
        figures.checkpoints += 1
    }

    // MARK: Helpers

    /// Counts and runs one statement.
    private func run(_ statement: Statement) throws(StoreError) {
        figures.statements += 1
        try statement.run()
    }

    /// Throws if the last update found no row, so that a write for an unknown group is not silently lost.
    private func requireUpdated(_ group: GroupID) throws(StoreError) {
        guard connection.changes == 1 else { throw unknownGroupError(group) }
    }

    private func number(of group: GroupID) throws(StoreError) -> LogNumber {
        guard let number = numbers.ofGroup[group] else { throw unknownGroupError(group) }
        return number
    }

    private func unknownGroupError(_ group: GroupID) -> StoreError {
        .refused(file: connection.file, detail: "this node has no replica of group \(group.rawValue)")
    }
}

/// Counters of the work done by a log since it was opened (N7).
package struct LogFigures: Hashable, Sendable {
    /// Statements run.
    package var statements: UInt64 = 0
    /// Rows written, changed and deleted.
    package var rows: UInt64 = 0
    /// Transactions committed; each is one fsync of the write-ahead file.
    package var transactions: UInt64 = 0
    /// Records appended.
    package var records: UInt64 = 0
    /// Bytes of payload appended.
    package var payloadBytes: UInt64 = 0
    /// Checkpoints run. Each costs two more fsyncs.
    package var checkpoints: UInt64 = 0

    /// Creates counters that are all zero.
    package init() {}
}
