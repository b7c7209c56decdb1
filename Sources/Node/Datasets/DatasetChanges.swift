import Checks
import Coding
import ShardStore
import Tables

/// Writes what the checks since a time have found changed about a dataset's accounts, in the order of time.
///
/// For `follow` and `unfollow`, `account` is the one whose list has shown it, `from` is the follower and `to` the followed. An
/// account that is gone or has opted out leaves all lists, which is no unfollow.
struct DatasetChanges: Sendable {
    static let headings: [String] = ["at", "account", "change", "from", "to"]

    private let record: DatasetRecord
    private let since: Timestamp
    private let finder: AccountFinder

    init(of record: DatasetRecord, since: Timestamp, with access: DatasetAccess) {
        self.record = record
        self.since = since
        finder = AccountFinder(access: access)
    }

    func write(_ format: TableFormat, to write: ([UInt8]) async throws -> Void) async throws {
        let scratch: String = finder.access.environment.scratchFolder
        let changes = try SortedChanges(in: scratch)
        try await finder.catchUp()
        var rows = DatasetRows(of: record, with: finder.access)
        while let page = try await rows.next() {
            let accounts: [(mention: Mention, users: [UserAddress])] = try page.compactMap { _, row in
                guard let mention = row.answer?.mention, !row.users.isEmpty, try changes.isNew(mention.key) else {
                    return nil
                }
                for change in row.privateChanges where change.at >= since {
                    try changes.add([mention.label, change.change, change.from, change.to], at: change.at)
                }
                return (mention, row.users)
            }
            for (account, history) in try await zip(accounts, finder.histories(of: accounts.map(\.users), since: since))
            {
                let verdicts: [AccountHistory.Change] =
                    record.questions.contains(.dm) ? history.verdictChanges(since: since) : []
                for (kind, found) in [("verdict", verdicts), ("name", history.nameChanges(since: since))] {
                    for change in found {
                        try changes.add([account.mention.label, kind, change.from, change.to], at: change.at)
                    }
                }
                for question in record.questions where question != .dm {
                    try await addFollows(of: account.mention, account.users, history, question, to: changes)
                }
            }
        }
        let writer = try TableWriter(format, headings: Self.headings, scratchFolder: scratch)
        while let rows = try changes.next() { try await write(writer.add(rows.map { $0.map { Cell($0) } })) }
        try await writer.finish(write)
    }

    private func addFollows(
        of owner: Mention, _ users: [UserAddress], _ history: AccountHistory, _ question: Question,
        to changes: SortedChanges
    ) async throws {
        let lists: [(user: Int, check: PastCheck)] = history.lists(for: question, since: since)
        guard let first = lists.first else { return }
        let readers: [Int] = Set(lists.map(\.user)).sorted()
        var listed: [String: [(user: Int, periods: ListedPeriods)]] = [:]
        for user in readers {
            var next: Int? = 0
            while let chunk = next {
                let query: PastQuery = .periods(
                    uid: users[user].uid, question, after: first.check.at, onlyChanged: readers.count == 1,
                    fromChunk: chunk)
                let page: PastResult = try await finder.past(query, of: users[user].shard)
                for entry in page.periods { listed[entry.other.key, default: []].append((user, entry)) }
                next = page.next
            }
        }
        let found: [(other: Mention, period: ClosedRange<Timestamp>, isListed: Bool)] = listed.sorted {
            $0.key < $1.key
        }.flatMap {
            _, periods in
            let newest: Mention? = (periods.last { $0.user == lists.last?.user } ?? periods.last)?.periods.other
            return AccountHistory.changes(of: periods, in: lists).filter { $0.period.upperBound >= since }.compactMap {
                change in
                newest.map { ($0, change.period, change.isListed) }
            }
        }
        let leavers: [AccountID] = Array(Set(found.filter { !$0.isListed }.compactMap(\.other.account)))
        let pasts: [AccountID: AccountHistory] = try await Dictionary(
            uniqueKeysWithValues: zip(leavers, finder.histories(ofAccounts: leavers, since: first.check.at)))
        for (other, period, isListed) in found {
            guard isListed || other.account.flatMap({ pasts[$0] })?.wasAbsent(atEndOf: period) != true else { continue }
            let (from, to) = question == .followings ? (owner, other) : (other, owner)
            try changes.add(
                [owner.label, isListed ? "follow" : "unfollow", from.label, to.label], at: period.upperBound,
                pair: "\(from.key) \(to.key)")
        }
    }
}

extension Mention {
    fileprivate var label: String { name?.folded ?? key }
    /// The same for all mentions of an account.
    fileprivate var key: String { account.map { ScreenName(id: $0).folded } ?? name?.folded ?? "" }
}

/// A temporary database that puts changes into the order of time. A follow that both its accounts' lists show comes once.
private final class SortedChanges {
    private static let rowsAtOnce: Int = 2000

    private let sql: StatementCache
    private var count: Int = 0
    private var last: (at: Int64, number: Int) = (.min, 0)

    init(in folder: String) throws {
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE accounts(key TEXT PRIMARY KEY) WITHOUT ROWID;
                CREATE TABLE changes(at INTEGER, number INTEGER, pair TEXT, kind TEXT, cells BLOB, PRIMARY KEY(at, number))
                    WITHOUT ROWID;
                CREATE INDEX changes_pair ON changes(pair, at, number) WHERE pair NOT NULL;
                """)
    }

    /// Whether this is the account's first row.
    func isNew(_ account: String) throws -> Bool {
        try sql.run("INSERT OR IGNORE INTO accounts VALUES(?)", account) == 1
    }

    /// - Parameter cells: all but the time.
    func add(_ cells: [String], at: Timestamp, pair: String? = nil) throws {
        count += 1
        try sql.run(
            "INSERT INTO changes VALUES(?, ?, ?, ?, ?)", at.milliseconds, count, pair, cells[1], cells.encoded())
    }

    func next() throws -> [[String]]? {
        let rows: [(at: Int64, number: Int, cells: [UInt8])] = try sql.all(
            """
            SELECT at, number, cells FROM changes this WHERE (at, number) > (?, ?) AND kind IS NOT (
                SELECT kind FROM changes WHERE pair = this.pair AND (at, number) < (this.at, this.number)
                ORDER BY at DESC, number DESC)
            ORDER BY at, number LIMIT ?
            """, last.at, last.number, Self.rowsAtOnce
        ) { try ($0[0], $0[1], $0[2]) }
        guard let end = rows.last else { return nil }
        last = (end.at, end.number)
        return try rows.map { try [Timestamp(milliseconds: $0.at).text] + [String](encoded: $0.cells) }
    }
}
