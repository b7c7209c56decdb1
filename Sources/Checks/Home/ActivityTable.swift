import Coding
import ShardStore

/// The activity log of clients, for operators. Actions that a client can repeat freely are counted in one entry per
/// hour. Only a client's newest ``Limits/activityPerClient`` entries are kept.
final class ActivityTable {
    private let context: ShardContext
    private let insert: Statement
    private let select: Statement
    private let recent: Statement
    private let recount: Statement
    private let shorten: Statement
    private var nextNumber: Int64

    static let tables = """
        CREATE TABLE activity(
            client INTEGER NOT NULL, number INTEGER NOT NULL, at INTEGER NOT NULL, kind TEXT NOT NULL, service TEXT,
            lease BLOB, details BLOB, PRIMARY KEY(client, number)
        ) STRICT, WITHOUT ROWID;
        """

    init(_ context: ShardContext) throws {
        self.context = context
        let connection = context.connection
        insert = try connection.prepare("INSERT INTO activity VALUES(?1, ?2, ?3, ?4, ?5, ?6, ?7)")
        select = try connection.prepare(
            """
            SELECT number, at, kind, service, lease, details FROM activity
            WHERE client = ?1 AND number > ?2 AND at >= ?3 AND at < ?4 ORDER BY number LIMIT ?5
            """)
        recent = try connection.prepare(
            """
            SELECT number, details FROM
                (SELECT number, at, kind, details FROM activity WHERE client = ?1 ORDER BY number DESC LIMIT ?2)
            WHERE kind = ?3 AND at > ?4 AND details IS NOT NULL ORDER BY number DESC
            """)
        recount = try connection.prepare("UPDATE activity SET details = ?3 WHERE client = ?1 AND number = ?2")
        shorten = try connection.prepare(
            """
            DELETE FROM activity WHERE client = ?1 AND number <=
                (SELECT number FROM activity WHERE client = ?1 ORDER BY number DESC LIMIT 1 OFFSET ?2)
            """)
        nextNumber = 1
    }

    /// Continues numbering after `last`, which comes from the shard's stored state.
    func start(after last: Int64) { nextNumber = last + 1 }

    var lastNumber: Int64 { nextNumber - 1 }

    func add(
        _ kind: String, of client: ClientID, at moment: Timestamp, service: ServiceName? = nil, lease: LeaseID? = nil,
        details: [EventRecord.Detail] = []
    ) throws {
        insert.bind(1, Int64(bitPattern: client.rawValue))
        insert.bind(2, nextNumber)
        insert.bind(3, moment.milliseconds)
        insert.bind(4, kind)
        if let service { insert.bind(5, service.text) } else { insert.bindNull(5) }
        insert.bind(6, lease?.bytes)
        insert.bind(7, details.isEmpty ? nil : details.encodedRows())
        try insert.run()
        nextNumber += 1
        guard context.happens(oneIn: Self.entriesBetweenCuts) else { return }
        shorten.bind(1, Int64(bitPattern: client.rawValue))
        shorten.bind(2, Limits.activityPerClient)
        try shorten.run()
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
        recent.bind(1, Int64(bitPattern: client.rawValue))
        recent.bind(2, Self.entriesLookedAt)
        recent.bind(3, kind)
        recent.bind(4, moment.adding(seconds: -3600).milliseconds)
        while try recent.next() {
            let details = try [EventRecord.Detail](encodedRows: recent.blob(1))
            guard details.count == 2, details[0] == what, case .number(let before) = details[1].value else { continue }
            let number = recent.int(0)
            recent.reset()
            recount.bind(1, Int64(bitPattern: client.rawValue))
            recount.bind(2, number)
            recount.bind(3, [what, .init(name: "count", value: .number(before + times))].encodedRows())
            return try recount.run()
        }
        try add(
            kind, of: client, at: moment, lease: lease,
            details: [what, .init(name: "count", value: .number(times))])
    }

    func list(
        _ client: ClientID, from: Timestamp?, to: Timestamp?, page: Page
    ) throws -> Listing<EventRecord> {
        var after = Int64(bitPattern: page.cursor(UInt64.self) ?? 0)
        select.bind(1, Int64(bitPattern: client.rawValue))
        select.bind(2, after)
        select.bind(3, from?.milliseconds ?? Int64.min)
        select.bind(4, to?.milliseconds ?? Int64.max)
        select.bind(5, page.limit)
        var items: [EventRecord] = []
        while try select.next() {
            after = select.int(0)
            items.append(
                EventRecord(
                    at: Timestamp(milliseconds: select.int(1)), kind: select.text(2),
                    service: select.isNull(3) ? nil : ServiceName(stored: select.text(3)), client: client,
                    lease: select.isNull(4) ? nil : LeaseID(bytes: select.blob(4)),
                    details: select.isNull(5) ? [] : try [EventRecord.Detail](encodedRows: select.blob(5))))
        }
        return Listing(items: items, next: items.count == page.limit ? UInt64(bitPattern: after).encoded() : nil)
    }
}
