import ShardMessages
import ShardStore
import Tables
import Values

/// Writes the changes to a dataset's accounts that the checks of a period have found, oldest first. Accounts have the
/// names that they have in the present graph.
///
/// For `follow` and `unfollow`, `account` is the one whose list has shown it, `from` is the follower and `to` the
/// followed. An account that is gone or has opted out leaves all lists, which does not count as an unfollow, and its
/// return does not count as a follow. What differs between two readings of its own list does count.
package struct DatasetChanges: Sendable {
    package static let headings: [String] = ["at", "account", "change", "from", "to", "accountID"]

    /// An account of the dataset, with its number in the ``AccountDirectory``.
    private struct Member {
        let number: Int
        let platform: Platform
        let row: AnswerRow
    }

    private typealias ListChange = (other: Mention, change: AccountHistory.ListChange)

    private let record: DatasetRecord
    private let period: ChangePeriod
    private let clocks: ClockHistory
    private let finder: AccountFinder

    /// - Parameter since: `nil` for the changes between the dataset's last two checks, or since the start of its only
    ///   check.
    package init(of record: DatasetRecord, since: Timestamp?, with access: DatasetAccess) async throws {
        self.record = record
        clocks = access.environment.clocks
        finder = AccountFinder(access: access)
        let lastRecheck: Timestamp? = record.lastRecheck(try await access.figures(of: record))
        let checks: [DatasetCheck] = record.terms?.timeline?.checks ?? []
        period =
            since == nil && checks.count == 2
            ? .between(checks[0], checks[1])
            : .since(since ?? checks.last?.startedAt ?? lastRecheck ?? record.createdAt)
    }

    package func write(_ format: TableFormat, to write: ([UInt8]) async throws -> Void) async throws {
        let scratch: String = finder.access.environment.scratchFolder
        let changes = try SortedChanges(in: scratch)
        try await finder.catchUp()
        try await finder.access.beginStage(upTo: record.questions == [.dm] ? 1 : 0.8, over: record)
        var rows = DatasetRows(of: record, contacts: .omitted, with: finder.access)
        while let page = try await rows.next() {
            try Task.checkCancellation()
            var members: [Member] = []
            for (_, row) in page {
                guard let answer = row.answer else { continue }
                let number: Int = try changes.directory.add(answer)
                guard !row.users.isEmpty, try changes.isFirstRow(of: number) else { continue }
                members.append(Member(number: number, platform: answer.user.screenName.platform, row: row))
            }
            try await addNamesOfAliases(of: members, to: changes.directory)
            let histories: [AccountHistory] = try await finder.histories(
                of: members.map(\.row.users), since: period.start)
            for (member, history) in zip(members, histories) { try await addChanges(of: member, history, to: changes) }
        }
        if !changes.isEmpty { try await addListedNames(to: changes.directory) }
        try await changes.resolve()
        let writer = try TableWriter(format, headings: Self.headings, scratchFolder: scratch)
        while let rows = try changes.next() { try await write(writer.add(rows.map { $0.map { Cell($0) } })) }
        try await writer.finish(write)
    }

    private func addChanges(of member: Member, _ history: AccountHistory, to changes: SortedChanges) async throws {
        func times(for questions: [Question]) -> Range<Timestamp> {
            history.times(
                in: period, for: questions, usualMaxAge: record.terms?.usualMaxAgeSeconds(on: member.platform),
                by: clocks)
        }
        func add(_ kind: String, _ found: [AccountHistory.Change], within times: Range<Timestamp>) throws {
            for change in found where times.contains(change.at) {
                try changes.add(kind, of: member.number, from: change.from, to: change.to, at: change.at)
            }
        }
        if record.questions.contains(.dm) {
            try add("verdict", history.verdictChanges, within: times(for: [.dm]))
        } else {
            // An absent account takes its follows out of the graph, and no other row would say why.
            try add("verdict", history.absenceChanges(for: record.questions), within: times(for: record.questions))
        }
        try add("name", history.nameChanges, within: times(for: record.questions))
        let start: Timestamp = startOfPrivateChanges(of: member.row, history, within: times(for: record.questions))
        for change in member.row.privateChanges where change.at >= start {
            // Only the dataset's own reading finds who has joined or left, whichever dataset has looked the account up.
            guard
                change.change == AnswerColumn.canWrite.rawValue
                    ? isInPeriod(canWriteAt: change.at, of: member.row, history, within: times(for: [.dm]))
                    : change.at >= period.lastStart
            else { continue }
            try changes.add(change.change, of: member.number, from: change.from, to: change.to, at: change.at)
        }
        for question in record.questions where question != .dm {
            let found: [ListChange] = try await listChanges(of: member, history, question, times(for: [question]))
            try await addFollows(found, of: member, question, to: changes)
        }
    }

    /// The time from which the changes of `canWrite` count for the period. They come from the
    /// dataset's last check, or from an earlier check that another dataset started.
    private func startOfPrivateChanges(of row: AnswerRow, _ history: AccountHistory, within times: Range<Timestamp>)
        -> Timestamp
    {
        // The previous check may have looked a leaving member up twice. The second look-up must not count for this
        // period.
        let left: Timestamp? = row.privateChanges.last { $0.change == "left" && $0.at < period.lastStart }?.at
        let first: Timestamp = max(times.lowerBound, Timestamp(milliseconds: (left?.milliseconds ?? 0) + 1))
        let firstCheck: Timestamp? = first < times.upperBound ? history.firstCheck(in: first..<times.upperBound) : nil
        return min(firstCheck ?? period.lastStart, period.lastStart)
    }

    /// Whether a change of `canWrite` belongs to this period and not to a neighbouring one, although another dataset has
    /// had the account looked up in between.
    private func isInPeriod(
        canWriteAt time: Timestamp, of row: AnswerRow, _ history: AccountHistory, within times: Range<Timestamp>
    ) -> Bool {
        if !row.eventsOfTies.contains(time) {
            // What a look-up after the dataset's last one has found counts for the next period, as its verdict does.
            if history.firstCheck(in: time..<time.next) != nil { return time < times.upperBound }
            // The look-up of an alias reaches the row only later, so its own time decides, unless its period is over.
            if row.users.count > 1, let found = history.decidingCheck(at: time), found >= times.lowerBound {
                return found < times.upperBound
            }
        }
        // Ties and senders are read for the dataset's own check, however late, or because the account has returned.
        return time >= period.lastStart || history.hasReturned(in: times.clamped(to: .never..<time.next))
    }

    /// Who has entered or left the member's list.
    private func listChanges(
        of member: Member, _ history: AccountHistory, _ question: Question, _ times: Range<Timestamp>
    ) async throws -> [ListChange] {
        let lists: [(user: Int, check: PastCheck)] = history.lists(for: question, since: times.lowerBound)
        guard let first = lists.first else { return [] }
        let readers: [Int] = Set(lists.map(\.user)).sorted()
        var listed: [String: [(user: Int, periods: ListedPeriods)]] = [:]
        for user in readers {
            var next: Int? = 0
            while let chunk = next {
                let query: PastQuery = .periods(
                    uid: member.row.users[user].uid, question, after: first.check.at, onlyChanged: readers.count == 1,
                    fromChunk: chunk)
                let page: PastResult = try await finder.past(query, of: member.row.users[user].shard)
                for entry in page.periods { listed[entry.other.key, default: []].append((user, entry)) }
                next = page.next
            }
        }
        return listed.sorted { $0.key < $1.key }.flatMap { _, periods -> [ListChange] in
            // Use the last name that a list gave the account. Later lists may have had it with a broken handle.
            let mentions: [Mention] = periods.map { user, entry in
                guard entry.other.name != nil, entry.other.at == .never else { return entry.other }
                // The entry does not say when that was.
                let seen: Timestamp? = lists.last { $0.user == user && entry.contains($0.check.at) }?.check.at
                return Mention(name: entry.other.name, account: entry.other.account, at: seen ?? .never)
            }
            guard let other = mentions.max(by: { $0.at < $1.at }) else { return [] }
            return AccountHistory.changes(of: periods, in: lists).filter { times.contains($0.period.upperBound) }
                .map { (other, $0) }
        }
    }

    /// Adds a list's changes as follows and unfollows. A change is left out if the other account has only disappeared
    /// or come back.
    private func addFollows(_ found: [ListChange], of member: Member, _ question: Question, to changes: SortedChanges)
        async throws
    {
        guard let start = found.map(\.change.period.lowerBound).min() else { return }
        let others: [(key: AccountID, value: AccountFinder.Account)] = try await Array(
            finder.accounts(Array(Set(found.compactMap(\.other.account)))))
        let histories: [AccountID: AccountHistory] = try await Dictionary(
            uniqueKeysWithValues: zip(others.map(\.key), finder.histories(of: others.map(\.value.users), since: start)))
        for mention in others.flatMap(\.value.mentions) { try changes.directory.add(mention) }
        for (other, change) in found where other.account.flatMap({ histories[$0] })?.explains(change) != true {
            let number: Int = try changes.directory.add(other)
            try changes.add(
                change.isListed ? "follow" : "unfollow", of: member.number,
                between: question == .followings ? (member.number, number) : (number, member.number),
                at: change.period.upperBound)
        }
    }

    private func addNamesOfAliases(of members: [Member], to directory: AccountDirectory) async throws {
        let ids: [AccountID] = members.filter { $0.row.users.count > 1 }.compactMap(\.row.answer?.user.accountID)
        for mention in try await finder.accounts(ids).values.flatMap(\.mentions) { try directory.add(mention) }
    }

    /// Any of the dataset's lists may show an account's new name, or a name's new owner.
    private func addListedNames(to directory: AccountDirectory) async throws {
        guard record.questions != [.dm] else { return }
        try await finder.access.readFollows(FollowFilter(dataset: record.id), upTo: 1) {
            for entry in $0.flatMap({ $0.entries + $0.carried }) { try directory.add(entry) }
        }
    }
}

/// A temporary database that sorts changes by time. A follow that appears in both accounts' lists is returned once.
private final class SortedChanges {
    let directory: AccountDirectory
    private var count: Int = 0
    private var last: (at: Int64, number: Int) = (.min, 0)

    private var sql: StatementCache { directory.sql }
    var isEmpty: Bool { count == 0 }

    init(in folder: String) throws {
        // A follow gets the labels of `follower` and `followed` as its `old` and `new`.
        directory = try AccountDirectory(
            in: folder,
            tables: """
                CREATE TABLE members(mention INTEGER PRIMARY KEY);
                CREATE TABLE changes(number INTEGER PRIMARY KEY, at INTEGER, member INTEGER, kind TEXT, old TEXT, new TEXT,
                    follower INTEGER, followed INTEGER);
                CREATE INDEX changes_time ON changes(at, number);
                CREATE INDEX changes_pair ON changes(old, new, at, number) WHERE follower NOT NULL;
                """)
    }

    func isFirstRow(of member: Int) throws -> Bool {
        try sql.run("INSERT OR IGNORE INTO members VALUES(?)", member) == 1
    }

    func add(_ kind: String, of member: Int, from old: String, to new: String, at: Timestamp) throws {
        count += 1
        try sql.run(
            "INSERT INTO changes VALUES(?, ?, ?, ?, ?, ?, NULL, NULL)", count, at.milliseconds, member, kind, old, new)
    }

    func add(_ kind: String, of member: Int, between pair: (follower: Int, followed: Int), at: Timestamp) throws {
        count += 1
        try sql.run(
            "INSERT INTO changes VALUES(?, ?, ?, ?, NULL, NULL, ?, ?)", count, at.milliseconds, member, kind,
            pair.follower, pair.followed)
    }

    /// Names the accounts, after all changes were added.
    func resolve() async throws {
        try await directory.assignLabels()
        try await directory.run(
            """
            UPDATE changes SET old = (SELECT label FROM mentions WHERE id = follower),
                new = (SELECT label FROM mentions WHERE id = followed)
            WHERE number BETWEEN ? AND ? AND follower NOT NULL
            """, upTo: count)
    }

    func next() throws -> [[String]]? {
        let rows: [(at: Int64, number: Int, cells: [String])] = try sql.all(
            """
            SELECT this.at, number, label, kind, old, new, ifnull(account, '')
            FROM changes this CROSS JOIN mentions ON id = member
            WHERE (this.at, number) > (?, ?) AND (follower IS NULL OR old != new AND kind IS NOT (
                SELECT kind FROM changes WHERE follower NOT NULL AND old = this.old AND new = this.new
                    AND (at, number) < (this.at, this.number)
                ORDER BY at DESC, number DESC))
            ORDER BY this.at, number LIMIT ?
            """, last.at, last.number, AccountDirectory.rowsAtOnce
        ) { try ($0[0], $0[1], [$0[2], $0[3], $0[4], $0[5], $0[6]]) }
        guard let end = rows.last else { return nil }
        last = (end.at, end.number)
        return rows.map { [Timestamp(milliseconds: $0.at).text] + $0.cells }
    }
}
