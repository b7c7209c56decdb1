import Files

/// `node.db`: the logs of all groups on one node, the node's identity and the registry's state.
///
/// ``write(_:)`` stores the pending changes of all groups with one transaction and one fsync. They are durable when it
/// returns, because the connection uses `synchronous=FULL`. After a failed write the contents of the disk are unknown,
/// so the process must exit and not retry.
///
/// Only the log writer's thread may use this object.
package final class NodeLog {
    private let connection: Connection
    /// The work done since the log was opened.
    package private(set) var figures = LogFigures()
    private var numbers: LogNumbers
    /// Whether records were deleted since the free pages were last counted.
    private var mayShrink = true
    /// Whether shrinking has begun. It continues until only the `keep` pages of ``Limits/freePages`` are free.
    private var isShrinking = false
    private var pagesSinceCheckpoint = 0
    /// The number of transactions at the last call of ``checkpointIfIdle()``.
    private var transactionsSeen: UInt64 = 0

    private let path: String?
    private let sql: StatementCache
    private var scrubber: Scrubber?

    // MARK: Opening

    /// Opens or creates the file, or a log in memory if `path` is `nil`.
    ///
    /// - Parameter acceptingLoss: whether to open a log whose write-ahead file has lost its last transactions. The
    ///   log then looks whole, so the caller must note the loss first.
    /// - Complexity: O(size of the files), because every page is verified. A small file from an older version
    ///   is rewritten once.
    /// - Throws: ``StoreError`` if the file cannot be used. Its contents are unchanged then.
    package init(path: String?, acceptingLoss: Bool = false) throws(StoreError) {
        self.path = path
        var recovered = WriteAheadFile.Contents()
        if let path {
            try Self.discardOutdatedChecksums(beside: path)
            try WriteAheadFile.restoreSpare(of: path)
            recovered = try WriteAheadFile.read(of: path, isSyncedAtEachCommit: !acceptingLoss)
            if acceptingLoss { try WriteAheadFile.refuseIfLostPagesAreCopied(after: recovered, of: path) }
            try PageChecksums.prepare(path, writeAhead: recovered, acceptingLoss: acceptingLoss)
        }
        connection = try Connection(path: path, batchingWrites: true)
        if let path {
            // A new file is first written with a rollback journal. After a crash, the first read undoes that write.
            if Disk.exists(path + "-journal") { _ = try connection.number("PRAGMA schema_version") }
            var scrubber = try Scrubber(path, recovered: recovered)
            try scrubber.step(minimum: .max)
            self.scrubber = scrubber
            if acceptingLoss, try connection.text("PRAGMA integrity_check(1)") != "ok" {
                throw .corrupt(file: path, detail: "it holds only a part of its last transactions")
            }
            try Self.makeShrinkable(connection)
            guard try connection.text("PRAGMA journal_mode = WAL") == "wal" else {
                throw .cannotOpen(file: connection.file, detail: "its file system has no write-ahead logging")
            }
            try connection.execute("PRAGMA wal_autocheckpoint = 0")
            try connection.execute("PRAGMA journal_size_limit = \(Limits.keptWriteAheadBytes)")
            try connection.execute("PRAGMA synchronous = FULL")
            guard try connection.number("PRAGMA synchronous") == 2 else {
                throw .refused(file: connection.file, detail: "SQLite did not enable synchronous=FULL")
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
        sql = StatementCache(connection)
        numbers = try LogNumbers(sql)
        if let starts = try value(for: "starts"), try starts != value(for: "checkedStarts") { try setStarts(starts) }
    }

    /// Deletes the checksums if an earlier release has run since they were written. Such a release changes the files
    /// without updating their checksums. The start counters reveal a downgrade: an earlier release increments only
    /// `starts` (the first release has no counter), while this release also sets `checkedStarts`.
    private static func discardOutdatedChecksums(beside path: String) throws(StoreError) {
        let query: String = """
            SELECT ifnull((SELECT CAST(value AS INTEGER) FROM node WHERE key = 'starts'), 1)
                > ifnull((SELECT CAST(value AS INTEGER) FROM node WHERE key = 'checkedStarts'), 0)
            FROM node WHERE key = 'node'
            """
        // If the file cannot be read, opening it reports the reason.
        guard let file = try? Connection(inspecting: path), (try? file.number(query)) == 1,
            (try? file.text("PRAGMA integrity_check(node)")) == "ok"
        else { return }
        try PageChecksums.discardAll(in: StoreFile.folder(of: path) + "/shards")
        try Disk.delete(path + PageChecksums.suffix)
    }

    /// Verifies the checksums of at least `pages` pages, continuing where the last call ended.
    package func scrub(pages: Int) throws(StoreError) { try scrubber?.step(minimum: pages) }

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
        for (key, value) in values { try run("INSERT INTO node VALUES(?, ?)", key, value) }
        for group in groups { try create(group) }
        try connection.execute("COMMIT")
        figures.transactions += 1
    }

    /// Returns a value of the node's identity, as written by ``found(values:groups:)`` or ``setStarts(_:)``.
    package func value(for key: String) throws(StoreError) -> String? {
        figures.statements += 1
        return try sql.value("SELECT value FROM node WHERE key = ?", key)
    }

    /// Stores how often the node has started. Durable on return.
    package func setStarts(_ count: String) throws(StoreError) {
        try run("REPLACE INTO node VALUES('starts', ?1), ('checkedStarts', ?1)", count)
        figures.transactions += 1
    }

    // MARK: Reading

    /// Returns all groups, ordered by number.
    package func groups() throws(StoreError) -> [StoredGroup] { try sql.storedGroups() }

    /// Returns the group's records from `index` on, up to `limit` bytes of payload. The first record may exceed the
    /// limit.
    ///
    /// - Throws: ``StoreError/corrupt(file:detail:)`` if there is a gap.
    package func records(
        of group: GroupID, from index: UInt64, limit: Int = 4 << 20
    ) throws(StoreError) -> [LogRecord] {
        guard let log = numbers.ofGroup[group] else { return [] }
        figures.statements += 1
        var records: [LogRecord] = []
        var bytes = 0
        _ = try sql.scan(
            "SELECT key, term, kind, payload FROM records WHERE key BETWEEN ? AND ? ORDER BY key",
            NodeLogSchema.key(log, index), NodeLogSchema.key(log, Limits.logIndex)
        ) { row -> LogRecord? in
            let record = try LogRecord(
                index: NodeLogSchema.index(of: row[0]), term: row[1], kind: row[2], payload: row[3])
            // A damaged page can yield any key, also one outside the range that was asked for.
            let expected: UInt64 = records.last.map { $0.index + 1 } ?? max(index, record.index)
            guard record.index == expected else { throw sql.damage("group \(group.rawValue) lacks record \(expected)") }
            bytes += record.payload.count
            if bytes > limit && !records.isEmpty { return record }
            records.append(record)
            return nil
        }
        return records
    }

    /// The registry's state last written.
    package func registryState() throws(StoreError) -> LogWrite.RegistryState? { try sql.registryState() }

    // MARK: Writing

    /// Writes everything in one transaction with one fsync. Durable on return.
    ///
    /// - Throws: ``StoreError``. The contents of the disk are then unknown, and the process must exit.
    package func write(_ writes: [LogWrite]) throws(StoreError) {
        guard !writes.isEmpty else { return }
        try run("BEGIN IMMEDIATE")
        for write in writes { try store(write) }
        try run("COMMIT")
        try noteCommit()
        figures.rows = connection.rows
    }

    private func store(_ write: LogWrite) throws(StoreError) {
        if write.remove { try remove(write.group) }
        if let group = write.create { try create(group) }
        if let installation = write.install { try install(installation, for: write.group) }
        if let state = write.hardState {
            try run(
                "UPDATE groups SET term = ?, vote = ?, committed = ? WHERE id = ?", state.term, state.vote,
                state.commit, write.group)
            try requireUpdated(write.group)
        }
        if let configuration = write.configuration {
            try run("UPDATE groups SET configuration = ? WHERE id = ?", configuration, write.group)
            try requireUpdated(write.group)
        }
        if let from = write.truncateFrom {
            let log = try number(of: write.group)
            try deleteRecords(NodeLogSchema.key(log, from), through: NodeLogSchema.key(log, Limits.logIndex))
        }
        for record in write.records {
            let key: Int64 = NodeLogSchema.key(try number(of: write.group), record.index)
            try run("INSERT INTO records VALUES(?, ?, ?, ?)", key, record.term, record.kind, record.payload)
            figures.records += 1
            figures.payloadBytes += UInt64(record.payload.count)
        }
        if let state = write.registryState {
            try run(
                "INSERT INTO registry VALUES(0, ?1, ?2) ON CONFLICT(id) DO UPDATE SET applied = ?1, state = ?2",
                state.applied, state.bytes)
        }
    }

    /// Creates a replica with an empty log.
    private func create(_ group: StoredGroup) throws(StoreError) {
        try remove(group.group)
        let log: LogNumber = try newLog(for: group.group)
        try run(
            """
            INSERT INTO groups(id, replica, term, vote, committed, base_index, base_term, configuration, generation, log)
            VALUES(?, ?, ?, ?, ?, ?, ?, ?, ?, ?)
            """, group.group, group.replica, group.hardState.term, group.hardState.vote, group.hardState.commit,
            group.baseIndex, group.baseTerm, group.configuration, group.generation, log)
    }

    /// Removes a replica, if there is one. For group 0 it also removes the registry's state.
    ///
    /// This writes one row, however long the log is. ``runMaintenance()`` deletes the records later.
    private func remove(_ group: GroupID) throws(StoreError) {
        numbers.abandon(logOf: group)
        mayShrink = true
        try run("DELETE FROM groups WHERE id = ?", group)
        if group.rawValue == 0 { try run("DELETE FROM registry") }
    }

    /// Replaces the group's log with a snapshot.
    private func install(_ installation: LogWrite.Installation, for group: GroupID) throws(StoreError) {
        numbers.abandon(logOf: group)
        mayShrink = true
        let log: LogNumber = try newLog(for: group)
        try run(
            "UPDATE groups SET base_index = ?, base_term = ?, configuration = ?, generation = ?, log = ? WHERE id = ?",
            installation.baseIndex, installation.baseTerm, installation.configuration, installation.generation, log,
            group)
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
        figures.statements += 1
        let oldest: Int64? = try sql.value(
            "SELECT min(key) FROM records WHERE key BETWEEN ? AND ?", NodeLogSchema.key(log, 0),
            NodeLogSchema.key(log, index))
        guard let oldest else { return false }
        let last = min(NodeLogSchema.key(log, index), oldest + Int64(Limits.compactionRows) - 1)
        figures.statements += 1
        let base: (key: Int64, term: UInt64)? = try sql.first(
            "SELECT key, term FROM records WHERE key <= ? ORDER BY key DESC LIMIT 1", last
        ) { try ($0[0], $0[1]) }
        guard let base else { return false }
        try connection.execute("BEGIN IMMEDIATE")
        try run(
            "UPDATE groups SET base_index = ?, base_term = ?, configuration = ifnull(?, configuration) WHERE id = ?",
            NodeLogSchema.index(of: base.key), base.term, configuration, group)
        try deleteRecords(NodeLogSchema.key(log, 0), through: base.key)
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
        try run(
            "DELETE FROM records WHERE key IN (SELECT key FROM records WHERE key BETWEEN ? AND ? ORDER BY key LIMIT ?)",
            NodeLogSchema.key(log, 0), NodeLogSchema.key(log, Limits.logIndex), Limits.compactionRows)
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

    /// Counts a commit, and runs a checkpoint once enough pages have been written. The checkpoint does not truncate the
    /// write-ahead file: overwriting a file is much cheaper than growing it, because the fsync writes no metadata.
    private func noteCommit() throws(StoreError) {
        figures.transactions += 1
        pagesSinceCheckpoint += connection.takePagesWritten()
        if pagesSinceCheckpoint >= Limits.pagesPerCheckpoint { try checkpoint(truncating: false) }
    }

    private func checkpoint(truncating: Bool) throws(StoreError) {
        if try connection.checkpoint(truncating: truncating) { scrubber?.noteCheckpoint() }
        pagesSinceCheckpoint = 0
        figures.checkpoints += 1
    }

    // MARK: Helpers

    /// Counts and runs one statement.
    private func run<each Value: ColumnValue>(_ text: StaticString, _ values: repeat each Value) throws(StoreError) {
        figures.statements += 1
        try sql.run(text, repeat each values)
    }

    private func deleteRecords(_ first: Int64, through last: Int64) throws(StoreError) {
        try run("DELETE FROM records WHERE key BETWEEN ? AND ?", first, last)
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

/// Counters of the work done by a log since it was opened.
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
    /// Checkpoints run. Each costs three more fsyncs.
    package var checkpoints: UInt64 = 0

    /// Creates counters that are all zero.
    package init() {}
}
