import Coding
import ShardStore

/// A user whose verdict the operator knows.
package struct KnownAnswer: Hashable, Sendable, PackedRecord {
    package var user: UserReference
    package var verdict: Verdict

    package init(user: UserReference, verdict: Verdict) {
        self.user = user
        self.verdict = verdict
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(user: coder.next(\.user), verdict: coder.next(\.verdict))
    }
}

/// The known answers of a shard, and the clients that were shown each of them.
///
/// They are not in the table of users, so no listing, count or export can contain them. Their uids are negative.
final class KnownAnswers {
    struct Row {
        var uid: Int64
        var answer: KnownAnswer
        /// The task under which it was last shown.
        var last: TaskKey?
    }

    /// `rank` is random, so that the order of use says nothing. A deleted answer keeps its uid. A row with only a
    /// service says that the service has known answers, perhaps in other shards.
    static let tables = """
        CREATE TABLE known(
            uid INTEGER PRIMARY KEY, service TEXT, name TEXT, account TEXT, verdict INTEGER, rank INTEGER, last INTEGER
        ) STRICT;
        CREATE UNIQUE INDEX known_name ON known(name, service);
        CREATE INDEX known_rank ON known(service, rank);
        CREATE TABLE known_shown(
            uid INTEGER NOT NULL, client INTEGER NOT NULL, task INTEGER NOT NULL, PRIMARY KEY(uid, client)
        ) STRICT, WITHOUT ROWID;
        """

    private var counts: [ServiceName: Int] = [:]
    private var nextUID: Int64
    private let context: ShardContext
    private let upsert: Statement
    private let byName: Statement
    private let byUID: Statement
    private let byRank: Statement
    private let setLast: Statement
    private let empty: Statement
    private let insertShown: Statement
    private let selectShown: Statement
    private let deleteShown: Statement

    init(_ context: ShardContext) throws {
        self.context = context
        let connection = context.connection
        let select = "SELECT uid, name, account, verdict, last FROM known"
        upsert = try connection.prepare(
            """
            INSERT INTO known VALUES(?1, ?2, ?3, ?4, ?5, ?6, NULL)
            ON CONFLICT DO UPDATE SET account = coalesce(?4, account), verdict = ?5
            """)
        byName = try connection.prepare("\(select) WHERE name = ?1 AND service = ?2")
        byUID = try connection.prepare("\(select) WHERE uid = ?1")
        byRank = try connection.prepare(
            "\(select) WHERE service = ?1 AND rank BETWEEN ?2 AND ?3 ORDER BY rank, uid LIMIT ?4")
        setLast = try connection.prepare("UPDATE known SET last = ?2 WHERE uid = ?1")
        empty = try connection.prepare("INSERT OR REPLACE INTO known(uid, service) VALUES(?1, ?2)")
        insertShown = try connection.prepare("INSERT OR IGNORE INTO known_shown VALUES(?1, ?2, ?3)")
        selectShown = try connection.prepare("SELECT 1 FROM known_shown WHERE uid = ?1 AND client = ?2")
        deleteShown = try connection.prepare("DELETE FROM known_shown WHERE uid = ?1 RETURNING task")
        nextUID = try connection.number("SELECT coalesce(min(uid), 0) - 1 FROM known")
        let all = try connection.prepare(
            "SELECT service, count(name) FROM known WHERE service NOT NULL GROUP BY service")
        while try all.next() { counts[ServiceName(stored: all.text(0))] = Int(all.int(1)) }
    }

    func count(in service: ServiceName) -> Int { counts[service] ?? 0 }

    /// Whether any shard was ever given an answer for the service.
    func areUsed(in service: ServiceName) -> Bool { counts[service] != nil }

    func noteUse(in service: ServiceName) throws {
        guard !areUsed(in: service) else { return }
        empty.bind(1, nextUID)
        empty.bind(2, service.text)
        try empty.run()
        nextUID -= 1
        counts[service] = 0
    }

    /// Adds an answer or corrects it. Returns whether it is new.
    func put(_ answer: KnownAnswer, in service: ServiceName) throws -> Bool {
        let existing = try find(answer.user.screenName, in: service)
        upsert.bind(1, existing?.uid ?? nextUID)
        upsert.bind(2, service.text)
        upsert.bind(3, answer.user.screenName.folded)
        if let account = answer.user.accountID { upsert.bind(4, account.text) } else { upsert.bindNull(4) }
        upsert.bind(5, Int(answer.verdict.rawValue))
        upsert.bind(6, context.draw(Int(nextUID), below: .max))
        try upsert.run()
        guard existing == nil else { return false }
        nextUID -= 1
        counts[service, default: 0] += 1
        return true
    }

    func find(_ name: ScreenName, in service: ServiceName) throws -> Row? {
        guard count(in: service) > 0 else { return nil }
        byName.bind(1, name.folded)
        byName.bind(2, service.text)
        return try Self.rows(byName).first
    }

    func find(uid: Int64) throws -> Row? {
        byUID.bind(1, uid)
        return try Self.rows(byUID).first
    }

    /// Up to `limit` answers at random.
    func sample(in service: ServiceName, limit: Int) throws -> [Row] {
        let start = context.draw(0, below: .max)
        var rows: [Row] = []
        for (low, high) in [(start, Int.max), (0, start - 1)] where rows.count < limit {
            byRank.bind(1, service.text)
            byRank.bind(2, low)
            byRank.bind(3, high)
            byRank.bind(4, limit - rows.count)
            rows += try Self.rows(byRank)
        }
        return rows
    }

    func wasShown(_ uid: Int64, to client: ClientID) throws -> Bool {
        selectShown.bind(1, uid)
        selectShown.bind(2, Int64(bitPattern: client.rawValue))
        defer { selectShown.reset() }
        return try selectShown.next()
    }

    func show(_ uid: Int64, to client: ClientID, as task: TaskKey) throws {
        insertShown.bind(1, uid)
        insertShown.bind(2, Int64(bitPattern: client.rawValue))
        insertShown.bind(3, task.rawValue)
        try insertShown.run()
        setLast.bind(1, uid)
        setLast.bind(2, task.rawValue)
        try setLast.run()
    }

    /// Deletes an answer. Returns the tasks under which it was shown.
    func delete(_ uid: Int64, in service: ServiceName) throws -> [TaskKey] {
        empty.bind(1, uid)
        empty.bindNull(2)
        try empty.run()
        counts[service, default: 0] -= 1
        deleteShown.bind(1, uid)
        var tasks: [TaskKey] = []
        while try deleteShown.next() { tasks.append(TaskKey(rawValue: deleteShown.int(0))) }
        return tasks.sorted()
    }

    private static func rows(_ statement: Statement) throws -> [Row] {
        var rows: [Row] = []
        while try statement.next() {
            guard let verdict = Verdict(rawValue: UInt8(clamping: statement.int(3))) else { continue }
            let user = UserReference(
                screenName: ScreenName(stored: statement.withBytes(1, ShortText.init)),
                accountID: UsersTable.account(statement, 2))
            rows.append(
                Row(
                    uid: statement.int(0), answer: KnownAnswer(user: user, verdict: verdict),
                    last: statement.optionalInt(4).map(TaskKey.init(rawValue:))))
        }
        return rows
    }
}
