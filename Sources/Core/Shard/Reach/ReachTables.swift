import AnswerRules
import Coding
import ShardMessages
import ShardStore
import Values

/// What a dataset keeps about each of its accounts for itself: ties, membership of its group, and their changes.
///
/// Every row belongs to one user and one dataset, and lives in the user's shard. So it follows a renamed account, and is
/// erased with the user or the dataset.
struct ReachTables {
    /// A row of `tie_tasks` may be leased from the time `due` on. While it is leased, `due` is the lease's deadline. If
    /// it has failed, `due` is NULL.
    static let tables: String = """
        CREATE TABLE ties(
            uid INTEGER NOT NULL, dataset INTEGER NOT NULL, account ANY NOT NULL, senders INTEGER NOT NULL,
            client INTEGER NOT NULL, at INTEGER NOT NULL, leased INTEGER NOT NULL, ties BLOB NOT NULL,
            PRIMARY KEY(uid, dataset)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX ties_client ON ties(client, at);
        CREATE TABLE tie_tasks(
            uid INTEGER NOT NULL, dataset INTEGER NOT NULL, due INTEGER, attempts INTEGER NOT NULL, lease INTEGER,
            client INTEGER, senders INTEGER, PRIMARY KEY(uid, dataset)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX tie_tasks_due ON tie_tasks(dataset, due);
        CREATE INDEX tie_tasks_lease ON tie_tasks(client, lease) WHERE client NOT NULL;
        CREATE TABLE group_members(
            uid INTEGER NOT NULL, dataset INTEGER NOT NULL, seen INTEGER NOT NULL, joined INTEGER,
            has_left INTEGER NOT NULL, is_added INTEGER NOT NULL, PRIMARY KEY(uid, dataset)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE row_events(
            uid INTEGER NOT NULL, dataset INTEGER NOT NULL, number INTEGER NOT NULL, at INTEGER NOT NULL,
            kind INTEGER NOT NULL, senders INTEGER, client INTEGER, reported INTEGER, PRIMARY KEY(uid, dataset, number)
        ) STRICT, WITHOUT ROWID;
        CREATE INDEX row_events_client ON row_events(client, reported) WHERE client NOT NULL;
        """

    /// From state version 10 on.
    static let movesIndex: String = """
        CREATE INDEX group_members_moves ON group_members(dataset) WHERE joined NOT NULL OR has_left = 1;
        """

    struct StoredTies {
        let account: AccountID
        let fingerprint: Int64
        let source: WorkSource
        /// When their lease was granted. The ties were read after this time.
        let leasedAt: Timestamp
        var ties: Ties
    }

    struct LeasedTask {
        let uid: Int64
        let deadline: Timestamp
        let attempts: Int
        let fingerprint: Int64
    }

    /// An account's membership in the dataset's group. Accounts that no reading has handled yet have none stored.
    struct Membership {
        /// The last reading that has shown the account, or has found out why it is missing.
        var seen = Timestamp(milliseconds: 0)
        /// The reading that added the account to the dataset.
        var joined: Timestamp?
        var hasLeft: Bool = false
        /// Whether the organiser added the row: it had no id, and was not in the first reading. It is never flagged
        /// `left`.
        var isAdded: Bool = false
    }

    let sql: StatementCache
    let listings: GroupListings

    func erase(_ uid: Int64, in id: DatasetID) throws {
        try eraseTies(of: uid, in: id)
        try removeTask(of: uid, in: id)
        try eraseMembership(of: uid, in: id)
        try sql.run("DELETE FROM row_events WHERE uid = ? AND dataset = ?", uid, id)
    }

    /// Gives the next version of a dataset the ties of the version that it replaces, with their changes.
    func copyTies(of uid: Int64, from old: DatasetID, to new: DatasetID) throws {
        try sql.run(
            """
            INSERT OR IGNORE INTO ties SELECT uid, ?3, account, senders, client, at, leased, ties FROM ties
            WHERE uid = ?1 AND dataset = ?2
            """, uid, old, new)
        try sql.run(
            """
            INSERT OR IGNORE INTO row_events SELECT uid, ?3, number, at, kind, senders, client, reported FROM row_events
            WHERE uid = ?1 AND dataset = ?2 AND senders NOT NULL
            """, uid, old, new)
    }

    /// Gives the next version of a dataset the membership of the version that it replaces, with its changes.
    func copyMembership(of uid: Int64, from old: DatasetID, to new: DatasetID) throws {
        try listings.copy(of: uid, from: old, to: new)
        try sql.run(
            """
            INSERT OR IGNORE INTO group_members SELECT uid, ?3, seen, joined, has_left, is_added FROM group_members
            WHERE uid = ?1 AND dataset = ?2
            """, uid, old, new)
        try sql.run(
            """
            INSERT OR IGNORE INTO row_events SELECT uid, ?3, number, at, kind, senders, client, reported FROM row_events
            WHERE uid = ?1 AND dataset = ?2 AND senders IS NULL
            """, uid, old, new)
    }

    /// Erases some of the ties that a client has read, and the changes that rest on them or on its readings of a group.
    /// Returns their users and datasets.
    func eraseSome(of work: ClientWork) throws -> [(uid: Int64, dataset: DatasetID)] {
        let from: Int64 = work.from?.milliseconds ?? .min
        let to: Int64 = work.to?.milliseconds ?? .max
        let rows: [(uid: Int64, dataset: DatasetID)] = try sql.all(
            """
            SELECT * FROM (SELECT uid, dataset FROM ties WHERE client = ?1 AND at >= ?2 AND at < ?3
                ORDER BY at, uid, dataset LIMIT ?4)
            UNION SELECT * FROM (SELECT uid, dataset FROM row_events WHERE client = ?1 AND reported >= ?2 AND reported < ?3
                ORDER BY reported, uid, dataset LIMIT ?4)
            ORDER BY 1, 2
            """, work.client, from, to, Limits.rowsPerEntry / 2
        ) { try ($0[0], $0[1]) }
        for (uid, id) in rows {
            try sql.run(
                "DELETE FROM ties WHERE uid = ? AND dataset = ? AND client = ? AND at >= ? AND at < ?", uid, id,
                work.client, from, to)
            try sql.run(
                "DELETE FROM row_events WHERE uid = ? AND dataset = ? AND client = ? AND reported >= ? AND reported < ?",
                uid, id, work.client, from, to)
            guard var membership = try membership(of: uid, in: id) else { continue }
            membership.hasLeft = try events(of: uid, in: id, fingerprint: nil).last?.kind == .left
            try save(membership, of: uid, in: id)
        }
        return rows
    }

    // MARK: Ties

    func ties(of uid: Int64, in id: DatasetID) throws -> StoredTies? {
        try sql.first(
            "SELECT account, senders, client, at, leased, ties FROM ties WHERE uid = ? AND dataset = ?", uid, id
        ) {
            try StoredTies(
                account: $0[0], fingerprint: $0[1], source: WorkSource(client: $0[2], at: $0[3]), leasedAt: $0[4],
                ties: $0.record(5))
        }
    }

    func save(_ stored: StoredTies, of uid: Int64, in id: DatasetID) throws {
        try sql.run(
            "REPLACE INTO ties VALUES(?, ?, ?, ?, ?, ?, ?, ?)", uid, id, stored.account, stored.fingerprint,
            stored.source.client, stored.source.at, stored.leasedAt, stored.ties.encoded())
    }

    func eraseTies(of uid: Int64, in id: DatasetID) throws {
        try sql.run("DELETE FROM ties WHERE uid = ? AND dataset = ?", uid, id)
    }

    // MARK: Tasks

    func addTask(for uid: Int64, in id: DatasetID, at now: Timestamp) throws {
        try sql.run("INSERT OR IGNORE INTO tie_tasks VALUES(?, ?, ?, 0, NULL, NULL, NULL)", uid, id, now)
    }

    func removeTask(of uid: Int64, in id: DatasetID) throws {
        try sql.run("DELETE FROM tie_tasks WHERE uid = ? AND dataset = ?", uid, id)
    }

    func hasFailed(_ uid: Int64, in id: DatasetID) throws -> Bool {
        try sql.exists("SELECT 1 FROM tie_tasks WHERE uid = ? AND dataset = ? AND due IS NULL", uid, id)
    }

    /// The tasks that may be leased, oldest first.
    func dueTasks(in id: DatasetID, at now: Timestamp, limit: Int) throws -> [(uid: Int64, due: Timestamp)] {
        try sql.all(
            "SELECT uid, due FROM tie_tasks WHERE dataset = ? AND due <= ? ORDER BY due, uid LIMIT ?", id, now, limit
        ) { try ($0[0], $0[1]) }
    }

    func lease(_ uid: Int64, under lease: PrivateLeaseRecord, to client: ClientID, fingerprint: Int64) throws {
        try sql.run(
            "UPDATE tie_tasks SET due = ?, lease = ?, client = ?, senders = ? WHERE uid = ? AND dataset = ?",
            lease.deadline, lease.id.number, client, fingerprint, uid, lease.id.dataset)
    }

    func tasks(under lease: PrivateLeaseID, of client: ClientID) throws -> [LeasedTask] {
        try sql.all(
            """
            SELECT uid, due, attempts, senders FROM tie_tasks INDEXED BY tie_tasks_lease
            WHERE client = ? AND lease = ? AND dataset = ? ORDER BY uid
            """, client, lease.number, lease.dataset
        ) { try LeasedTask(uid: $0[0], deadline: $0[1], attempts: $0[2], fingerprint: $0[3]) }
    }

    /// Returns a task for ties to the queue.
    ///
    /// - Parameter due: when it may be leased again; `nil` if the task has failed.
    func putBack(_ uid: Int64, in id: DatasetID, due: Timestamp?, attempts: Int) throws {
        try sql.run(
            """
            UPDATE tie_tasks SET due = ?, attempts = ?, lease = NULL, client = NULL, senders = NULL
            WHERE uid = ? AND dataset = ?
            """, due, attempts, uid, id)
    }

    func endLeases(of client: ClientID, at now: Timestamp) throws {
        try sql.run(
            "UPDATE tie_tasks SET due = min(due, ?), lease = NULL, client = NULL, senders = NULL WHERE client = ?", now,
            client)
    }

    // MARK: Members

    func membership(of uid: Int64, in id: DatasetID) throws -> Membership? {
        try sql.first(
            "SELECT seen, joined, has_left, is_added FROM group_members WHERE uid = ? AND dataset = ?", uid, id
        ) {
            try Membership(seen: $0[0], joined: $0[1], hasLeft: $0[2], isAdded: $0[3])
        }
    }

    func save(_ membership: Membership, of uid: Int64, in id: DatasetID) throws {
        try sql.run(
            "REPLACE INTO group_members VALUES(?, ?, ?, ?, ?, ?)", uid, id, membership.seen, membership.joined,
            membership.hasLeft, membership.isAdded)
    }

    func eraseMembership(of uid: Int64, in id: DatasetID) throws {
        try sql.run("DELETE FROM group_members WHERE uid = ? AND dataset = ?", uid, id)
        try listings.erase(uid, in: id)
    }

    /// Counts the accounts that a later reading has added or has found to have left.
    func moves(in id: DatasetID, after reading: Timestamp) throws -> [(
        hasLeft: Bool, standing: Standing, accounts: Int
    )] {
        try sql.all(
            """
            SELECT has_left, standing, count(*) FROM group_members CROSS JOIN dataset_accounts USING(uid, dataset)
            WHERE dataset = ? AND (joined NOT NULL OR has_left = 1) AND NOT is_added AND iif(has_left, seen, joined) > ?
            GROUP BY 1, 2 ORDER BY 1, 2
            """, id, reading
        ) { try ($0[0], $0[1], $0[2]) }
    }

    /// Keeps the account's events `joined` from being reverted, if another client than this one has reported them.
    func confirmJoining(of uid: Int64, in id: DatasetID, by client: ClientID) throws {
        try sql.run(
            """
            UPDATE row_events SET client = NULL, reported = NULL
            WHERE uid = ? AND dataset = ? AND kind = ? AND client != ?
            """, uid, id, RowEvent.Kind.joined, client)
    }

    /// Whether a reading has added the account, and that reading was reverted.
    func isJoiningReverted(of uid: Int64, in id: DatasetID) throws -> Bool {
        try membership(of: uid, in: id)?.joined != nil
            && events(of: uid, in: id, fingerprint: nil).first?.kind != .joined
    }

    // MARK: Events

    /// The changes of membership, and the answers `canWrite` for the senders with this fingerprint.
    func events(of uid: Int64, in id: DatasetID, fingerprint: Int64?) throws -> [RowEvent] {
        try sql.all(
            """
            SELECT at, kind FROM row_events WHERE uid = ? AND dataset = ? AND (senders IS NULL OR senders = ?)
            ORDER BY number
            """, uid, id, fingerprint
        ) { try RowEvent(at: $0[0], kind: $0[1]) }
    }

    /// The times of the answers `canWrite` that were recorded together with the ties on which they rest.
    func eventsOfTies(of uid: Int64, in id: DatasetID) throws -> [Timestamp] {
        try sql.all(
            "SELECT at FROM row_events WHERE uid = ? AND dataset = ? AND senders NOT NULL AND at = reported ORDER BY number",
            uid, id
        ) { try $0[0] }
    }

    /// - Parameter source: the report that the event is based on. Reverting that report erases the event.
    func add(_ event: RowEvent, of uid: Int64, in id: DatasetID, fingerprint: Int64? = nil, source: WorkSource? = nil)
        throws
    {
        try sql.run(
            """
            INSERT INTO row_events SELECT ?1, ?2, ifnull(max(number), 0) + 1, ?3, ?4, ?5, ?6, ?7 FROM row_events
            WHERE uid = ?1 AND dataset = ?2
            """, uid, id, event.at, event.kind, fingerprint, source?.client, source?.at)
    }

    /// Erases the answers `canWrite`, except those for the senders with this fingerprint.
    func eraseAnswers(of uid: Int64, in id: DatasetID, keeping fingerprint: Int64?) throws {
        try sql.run(
            "DELETE FROM row_events WHERE uid = ? AND dataset = ? AND senders NOT NULL AND senders IS NOT ?", uid, id,
            fingerprint)
    }

    /// Erases the answers `canWrite` that may rest on a verdict which was reverted.
    func eraseAnswers(of uid: Int64, since time: Timestamp) throws {
        try sql.run("DELETE FROM row_events WHERE uid = ? AND senders NOT NULL AND at >= ?", uid, time)
    }
}

extension RowEvent.Kind: ColumnProxy {}
