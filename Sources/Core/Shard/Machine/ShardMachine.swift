import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// One shard's state machine. It applies committed entries in order, changes the tables and returns their outcomes.
///
/// Deterministic: two machines that applied the same log have the same tables, regardless of restarts. Not
/// `Sendable`: only the shard's applier uses it, on one thread at a time.
package final class ShardMachine {
    package let shard: ShardID
    /// The last entry applied, committed to the file or not.
    package private(set) var appliedIndex: UInt64

    /// The entry that is being applied.
    private(set) var applying: UInt64 = 0
    /// A digest that an entry has asked for. The applier takes it from here and computes it on another thread.
    package var dueDigest: DueDigest?

    package let file: ShardFile
    let context: ShardContext
    package let channels: Channels
    let parts: ShardParts
    let home: ClientStore
    /// Set after a failed apply or commit. The open transaction is then in an unknown state, so no more entries are
    /// accepted.
    private var failure: (any Error)?

    /// Opens or creates the shard's file. With a `nil` path the shard is in memory. O(open buckets + live leases).
    ///
    /// - Parameters:
    ///   - cluster: the cluster's id. A file of another cluster is refused. A file without a cluster is adopted.
    ///   - creating: `false` if the file must already exist with contents, as a received snapshot does.
    /// - Throws: ``StoreError``, also for a row that cannot be decoded.
    package convenience init(
        path: String?, shard: ShardID, keys: ShardKeys, cluster: String? = nil, creating: Bool = true
    ) throws {
        let file = try ShardFile(
            path: path, shard: shard.rawValue, cluster: cluster, creating: creating, migrations: ShardSchema.migrations)
        try self.init(file, shard: shard, keys: keys)
    }

    init(_ file: ShardFile, shard: ShardID, keys: ShardKeys) throws {
        self.shard = shard
        self.file = file
        appliedIndex = file.committedIndex
        context = try ShardContext(shard: shard, file: file, keys: keys)
        channels = try Channels(file.sql)
        parts = try ShardParts(context, channels: channels)
        home = try ClientStore(
            context, channels: channels, trust: parts.trust.statuses, isMeasuring: parts.trust.measuresClients)
        try file.releaseMemory()
    }

    /// Whether a durable job waits.
    var hasJobs: Bool { parts.hasJobs }

    /// Replaces the standard rules.
    package func follow(_ rules: any ShardRules) { context.rules = rules }

    /// For the test that compares ``NewUserAdoption`` with the general rules.
    package func adoptByGeneralRulesOnly() { parts.datasets.adoptsNewUsersDirectly = false }

    /// Statements run on the shard's file since it was opened.
    package var statements: UInt64 { file.connection.statements }

    /// Rows of the shard's file written, changed and deleted since it was opened.
    package var rows: UInt64 { file.connection.rows }

    /// Applies entries in order and skips those up to ``appliedIndex``. `command` is `nil` for Raft's empty and
    /// configuration entries, which only advance ``appliedIndex``. Nothing is durable before ``checkpoint()``.
    ///
    /// - Throws: ``StoreError`` or ``UnreadableEntry``. The machine then accepts no more entries. A new machine on
    ///   the same file starts from the last ``commit()``.
    package func apply(_ entries: [(index: UInt64, term: UInt64, command: [UInt8]?)]) throws -> AppliedBatch {
        if let failure { throw failure }
        do {
            try file.openTransaction()
            var outcomes: [AppliedBatch.AppliedOutcome] = []
            var leases: [AppliedBatch.LeaseChange] = []
            for entry in entries where entry.index > appliedIndex {
                if let bytes = entry.command {
                    applying = entry.index
                    let outcome = try context.rules.apply(CommandEnvelope(encoded: bytes), to: self)
                    try parts.finishEntry()
                    parts.forgetRecent()
                    outcomes.append(AppliedBatch.AppliedOutcome(index: entry.index, outcome: outcome))
                    leases += parts.leaseReader.takeLeaseChanges()
                }
                appliedIndex = entry.index
            }
            return AppliedBatch(
                outcomes: outcomes, emitted: channels.takeEmitted(), credentials: context.takeCredentialChanges(),
                leases: leases, summary: try summary())
        } catch {
            let error: any Error = (error as? CodingError).map(UnreadableEntry.init) ?? error
            failure = error
            throw error
        }
    }

    /// Commits the open transaction. The file then holds everything applied, but is not yet safe from a power loss.
    ///
    /// - Throws: ``StoreError``. The machine then accepts no more entries.
    package func commit() throws {
        if let failure { throw failure }
        do {
            try flush()
            try file.commit(applied: appliedIndex)
        } catch {
            failure = error
            throw error
        }
    }

    /// Commits and makes everything applied durable in the file.
    ///
    /// - Returns: the index up to which the log is no longer needed for this shard.
    package func checkpoint() throws -> UInt64 {
        try commit()
        return try file.checkpoint()
    }

    /// Writes pending in-memory changes to the tables.
    package func flush() throws {
        try context.flush()
        try channels.flush()
        try parts.flush()
        try home.flush()
    }

    /// The shard's summary. Called after each batch and after opening.
    package func summary() throws -> ShardSummary {
        ShardSummary(
            applied: appliedIndex, time: context.now, ready: parts.buckets.readiness, jobs: hasJobs,
            nextPurge: [try parts.nextPurge(), try home.nextPurge(), parts.datasets.catalog.nextExpiry]
                .compactMap { $0 }.min(), discoveryDue: parts.batches.due,
            spotCheckShares: parts.spotCheckPolicy.loweredShares)
    }

    /// Answers from the applied state, including changes not yet committed to the file. The state stays the same.
    ///
    /// `moment` is the caller's wall time. The shard's own time is that of its last entry, so without `moment` a
    /// client's waiting period would never end on an idle shard.
    package func query(_ query: Query, at moment: Timestamp? = nil) throws -> QueryResult {
        context.asked = moment
        defer {
            context.asked = nil
            parts.forgetRecent()
        }
        return try context.rules.answer(query, from: self)
    }
}

/// A cache of the earliest timestamp in a table. It may be too early but never too late. If it is too early, a purge
/// finds nothing and invalidates it.
struct Earliest {
    private var moment: Timestamp?
    private var isKnown = false

    /// Records the timestamp of an added row.
    mutating func note(_ added: Timestamp) {
        if isKnown { moment = moment.map { min($0, added) } ?? added }
    }

    /// Invalidates the cache after rows were deleted or changed.
    mutating func forget() { isKnown = false }

    /// The earliest timestamp. Calls `read` if it is not cached.
    mutating func value(_ read: () throws -> Timestamp?) rethrows -> Timestamp? {
        if !isKnown {
            moment = try read()
            isKnown = true
        }
        return moment
    }
}

/// A log entry that cannot be decoded. The replica halts, because skipping the entry would make replicas diverge.
package struct UnreadableEntry: Error, CustomStringConvertible {
    /// A flipped bit can look like a command of a later version.
    private static let ifDamaged: String =
        "; if there was no downgrade, node.db is damaged: let this node join again under a new name"

    package let cause: CodingError

    /// What is wrong, and what to do.
    package var description: String {
        switch cause {
        case .unknownVersion(let version):
            "the log holds a command of version \(version): start the version of the program that wrote it, or a later one"
                + Self.ifDamaged
        case .unknownCase:
            "the log holds a command that this program does not know: start the version that wrote it, or a later one"
                + Self.ifDamaged
        case .malformed, .cutShort, .leftOver:
            "the log holds an entry that cannot be read (\(cause)): let this node join again under a new name"
        }
    }
}
