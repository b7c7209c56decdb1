import ShardStore
import Values

/// Where a user's results for a service last changed. It lets a reader skip the rechecks that found the same, so that
/// finding the last change does not take longer with each of them.
///
/// A streak begins at a task. All results of later tasks, up to the next streak's task, are of its kind. That is a fact
/// about what was reported, so no revert changes it. Conditional results are left out, because they decide nothing.
/// First checks begin no streak, and neither did checks before state version 6. Those are read one by one.
struct Streaks {
    struct Streak {
        /// Counts the streaks of the user and service from 1.
        let number: Int
        let first: TaskKey
        fileprivate let kind: Int

        func matches(_ row: ObservationRow) -> Bool { kind == row.kind }
    }

    static let table: String = """
        CREATE TABLE streaks(
            uid INTEGER NOT NULL, service INTEGER NOT NULL, number INTEGER NOT NULL, first INTEGER NOT NULL,
            kind INTEGER NOT NULL, PRIMARY KEY(uid, service, number)
        ) STRICT, WITHOUT ROWID;
        """

    let sql: StatementCache
    let queues: TaskQueues

    /// The last streak whose number is below `number`.
    func streak(of uid: Int64, in service: ServiceName, before number: Int = .max) throws -> Streak? {
        try sql.first(
            "SELECT number, first, kind FROM streaks WHERE uid = ? AND service = ? AND number < ? ORDER BY number DESC",
            uid, queues.number(of: service), number
        ) { try Streak(number: $0.count(0), first: queues.key(in: $0, at: 1), kind: $0.count(2)) }
    }

    /// Takes the result of a recheck, and begins a streak if it is the first or differs from the last.
    func note(_ row: ObservationRow, on task: TaskKey, of uid: Int64, in service: ServiceName) throws {
        guard !row.isConditional else { return }
        let last: Streak? = try streak(of: uid, in: service)
        guard last?.matches(row) != true else { return }
        try sql.run(
            "INSERT INTO streaks VALUES(?, ?, ?, ?, ?)", uid, queues.number(of: service), (last?.number ?? 0) + 1,
            task, row.kind)
    }

    func erase(_ uid: Int64) throws { try sql.run("DELETE FROM streaks WHERE uid = ?", uid) }
}

extension ObservationRow {
    /// What readers search the past for: the verdict, and whether there is an account id. The number is stored.
    fileprivate var kind: Int { Int(verdict.rawValue) << 1 | (account == nil ? 0 : 1) }
}
