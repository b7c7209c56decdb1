/// The tables of `node.db`.
enum NodeLogSchema {
    /// The application id is `dmcL` in ASCII.
    static let migrations = Migrations(applicationID: 0x646D_634C, steps: [v1, v2])

    private static let v1 = """
        CREATE TABLE node(key TEXT PRIMARY KEY, value TEXT NOT NULL) STRICT, WITHOUT ROWID;
        CREATE TABLE groups(
            id INTEGER PRIMARY KEY, replica INTEGER NOT NULL, term INTEGER NOT NULL, vote INTEGER NOT NULL,
            committed INTEGER NOT NULL, base_index INTEGER NOT NULL, base_term INTEGER NOT NULL,
            configuration BLOB NOT NULL
        ) STRICT;
        CREATE TABLE records(
            key INTEGER PRIMARY KEY, term INTEGER NOT NULL, kind INTEGER NOT NULL, payload BLOB NOT NULL
        ) STRICT;
        CREATE TABLE registry(
            id INTEGER PRIMARY KEY CHECK (id = 0), applied INTEGER NOT NULL, state BLOB NOT NULL
        ) STRICT;
        """

    /// Adds each group's file generation and log number. A new replica or an installed snapshot starts a new log, so
    /// leftover records cannot be mistaken for its own.
    private static let v2 = """
        ALTER TABLE groups ADD COLUMN generation INTEGER NOT NULL DEFAULT 1;
        ALTER TABLE groups ADD COLUMN log INTEGER NOT NULL DEFAULT 0;
        UPDATE groups SET log = id;
        CREATE UNIQUE INDEX groups_log ON groups(log);
        """

    /// Packs log and index into one key, so that the records of a log are adjacent and in order.
    static func key(_ log: LogNumber, _ index: UInt64) -> Int64 {
        precondition(index <= Limits.logIndex, "a log's index fits 47 bits")
        return Int64(log.rawValue) << 47 | Int64(index)
    }

    /// The index in a key.
    static func index(of key: Int64) -> UInt64 { UInt64(bitPattern: key) & Limits.logIndex }

    /// The log in a key.
    static func log(of key: Int64) -> LogNumber { LogNumber(rawValue: UInt16(truncatingIfNeeded: key >> 47)) }
}

/// Identifies one log in the `records` table, as the upper bits of its keys.
///
/// It usually equals the group's number. A log that replaces another gets a different number, because the old records
/// are deleted later.
struct LogNumber: RawRepresentable, Hashable, Comparable, ColumnProxy {
    let rawValue: UInt16

    static func < (lhs: LogNumber, rhs: LogNumber) -> Bool { lhs.rawValue < rhs.rawValue }
}

/// The assignment of log numbers to groups.
struct LogNumbers {
    private(set) var ofGroup: [GroupID: LogNumber] = [:]
    /// Logs that belong to no group but still have records. ``NodeLog/runMaintenance()`` deletes them in steps.
    private(set) var abandoned: Set<LogNumber> = []

    /// Loads the assignment with one seek per log. A log that no group refers to was abandoned before the restart.
    init(_ sql: StatementCache) throws(StoreError) {
        let logs: [(GroupID, LogNumber)] = try sql.all("SELECT id, log FROM groups") { try ($0[0], $0[1]) }
        for (group, log) in logs { ofGroup[group] = log }
        let used = Set(ofGroup.values)
        var last: Int64 = -1
        while let key: Int64 = try sql.value("SELECT key FROM records WHERE key > ? ORDER BY key LIMIT 1", last) {
            guard key > last else { throw sql.damage("its records are out of order") }
            let log = NodeLogSchema.log(of: key)
            if !used.contains(log) { abandoned.insert(log) }
            last = NodeLogSchema.key(log, Limits.logIndex)
        }
    }

    /// Assigns the group's own number if it is free, otherwise the lowest free one. Returns `nil` if none is free.
    mutating func assign(to group: GroupID) -> LogNumber? {
        let taken = abandoned.union(ofGroup.values)
        let own = LogNumber(rawValue: group.rawValue)
        let free =
            taken.contains(own) ? (0...UInt16.max).lazy.map(LogNumber.init).first { !taken.contains($0) } : own
        ofGroup[group] = free
        return free
    }

    /// Detaches the group's log and marks it for deletion.
    mutating func abandon(logOf group: GroupID) {
        if let log = ofGroup.removeValue(forKey: group) { abandoned.insert(log) }
    }

    /// Frees the number of a log whose records are all deleted.
    mutating func forget(_ log: LogNumber) { abandoned.remove(log) }
}
