import Coding
import ShardMessages
import ShardStore
import Values

/// The activity log of clients, for operators. Actions that a client can repeat freely are counted in one entry per
/// hour. Only a client's newest ``Limits/activityPerClient`` entries are kept.
final class ActivityTable {
    private let context: ShardContext
    private let sql: StatementCache
    private var nextNumber: Int64

    static let tables = """
        CREATE TABLE activity(
            client INTEGER NOT NULL, number INTEGER NOT NULL, at INTEGER NOT NULL, kind TEXT NOT NULL, service TEXT,
            lease BLOB, details BLOB, PRIMARY KEY(client, number)
        ) STRICT, WITHOUT ROWID;
        """

    init(_ context: ShardContext) {
        self.context = context
        sql = context.sql
        nextNumber = 1
    }

    /// Continues numbering after `last`, which comes from the shard's stored state.
    func start(after last: Int64) { nextNumber = last + 1 }

    var lastNumber: Int64 { nextNumber - 1 }

    func add(
        _ kind: String, of client: ClientID, at moment: Timestamp, service: ServiceName? = nil, lease: LeaseID? = nil,
        details: [EventRecord.Detail] = []
    ) throws {
        try sql.run(
            "INSERT INTO activity VALUES(?, ?, ?, ?, ?, ?, ?)", client, nextNumber, moment, kind, service, lease,
            details.isEmpty ? nil : details.encodedRows())
        nextNumber += 1
        guard context.happens(oneIn: Self.entriesBetweenCuts) else { return }
        try sql.run(
            """
            DELETE FROM activity WHERE client = ?1 AND number <=
                (SELECT number FROM activity WHERE client = ?1 ORDER BY number DESC LIMIT 1 OFFSET ?2)
            """, client, Limits.activityPerClient)
    }

    /// The average number of a client's entries between two trims. A trim reads all entries of the client.
    private static let entriesBetweenCuts: UInt64 = 64
    /// The number of recent entries searched for an earlier occurrence of an action.
    private static let entriesLookedAt = 32

    /// Records a repeatable action. Within an hour of the first occurrence, only that entry's count is increased.
    func count(
        _ kind: String, _ what: EventRecord.Detail, times: Int, of client: ClientID, at moment: Timestamp,
        lease: LeaseID? = nil
    ) throws {
        let earlier: (number: Int64, count: Int)? = try sql.scan(
            """
            SELECT number, details FROM
                (SELECT number, at, kind, details FROM activity WHERE client = ? ORDER BY number DESC LIMIT ?)
            WHERE kind = ? AND at > ? AND details IS NOT NULL ORDER BY number DESC
            """, client, Self.entriesLookedAt, kind, moment.adding(seconds: -3600)
        ) { row in
            let details = try [EventRecord.Detail](encodedRows: row[1])
            guard details.count == 2, details[0] == what, case .number(let before) = details[1].value else {
                return nil
            }
            return (try row[0], before)
        }
        let details: [EventRecord.Detail] = [what, .init(name: "count", value: .number((earlier?.count ?? 0) + times))]
        guard let earlier else { return try add(kind, of: client, at: moment, lease: lease, details: details) }
        try sql.run(
            "UPDATE activity SET details = ? WHERE client = ? AND number = ?", details.encodedRows(), client,
            earlier.number)
    }

    func list(
        _ client: ClientID, from: Timestamp?, to: Timestamp?, page: Page
    ) throws -> Listing<EventRecord> {
        let after: UInt64 = page.cursor(UInt64.self) ?? 0
        var last: UInt64 = after
        let items: [EventRecord] = try sql.all(
            """
            SELECT number, at, kind, service, lease, details FROM activity
            WHERE client = ? AND number > ? AND at >= ? AND at < ? ORDER BY number LIMIT ?
            """, client, after, from?.milliseconds ?? Int64.min, to?.milliseconds ?? Int64.max, page.limit
        ) { row in
            last = try row[0]
            return try EventRecord(
                at: row[1], kind: row[2], service: row[3], client: client, lease: row[4],
                details: [EventRecord.Detail](encodedRows: row[5]))
        }
        return Listing(items: items, next: items.count == page.limit ? last.encoded() : nil)
    }
}
