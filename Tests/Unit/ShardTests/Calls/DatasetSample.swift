import AnswerRules
import ShardMessages
import Values

/// Values of every kind that datasets send between nodes.
enum DatasetSample {
    static let id = DatasetID(rawValue: 77)

    private static var records: [DatasetRecord] {
        ["a", "members-2026"].compactMap { DatasetName($0) }.map { name in
            var record = DatasetRecord(id: id, name: name)
            (record.title, record.about, record.questions) = ("Tïtle", "", Question.allCases)
            (record.headings, record.accountColumn, record.createdAt) = (["", "handle", ""], 1, Sample.moment)
            return record
        }
    }

    /// Zero differs from a setting that is not given.
    private static var change: DatasetChange {
        var change = DatasetChange(questions: [.dm, .followers])
        (change.maxConnections, change.maxAgeSeconds, change.everySeconds) = (70_000, 0, 86_400)
        change.recheckUpTo = Timestamp(milliseconds: .max)
        return change
    }

    static var terms: DatasetTerms { DatasetTerms(change, at: Sample.moment) }

    private static var paidRecord: DatasetRecord {
        var record = records[0]
        record.terms = terms
        record.terms?.paidMaxAgeSeconds = 30 * 86_400
        record.rowsWithUnknownFlags = [0, 300]
        return record
    }

    static var pastQueries: [PastQuery] {
        [
            .users([name("a")], keptIn: id), .states(uids: [1, 900], asOf: nil), .movedRows(id, from: 3),
            .checks(uids: [2], since: Sample.moment, asOf: Sample.moment),
            .periods(uid: 4, .followers, after: Sample.moment, onlyChanged: true, fromChunk: 2),
        ]
    }

    static var past: PastResult {
        var result = PastResult()
        let address = UserAddress(shard: Sample.shard, uid: 5)
        (result.users, result.states, result.next) = ([NamedUsers(candidates: [address], kept: address)], [nil], 0)
        return result
    }

    static var commands: [DatasetCommand] {
        let rows = [
            DatasetRow(number: 0, user: nil, cells: []), DatasetRow(number: 9, user: Sample.users[0], cells: [1, 2]),
        ]
        return records.flatMap { [.begin($0.name, replacing: true), .publish($0, replacing: false), .remove($0.name)] }
            + [.keep(id), .abandon(id), .store(id, rows), .adopt(id, [.dm, .followers], .urgent), .erase(id)]
            + [.recheck(id, olderThan: Timestamp(milliseconds: .max), from: 5)]
            + records.map { .change($0.name, change) }
            + [.storeKnown(id, rows, uids: [3, 4]), .adoptUnder(terms, id, .normal), .pass(id, terms)]
            + [.storeAliases(id, rows, writtenNames: rows.compactMap { $0.user?.screenName })]
            + reachCommands(with: rows) + ContactSample.commands + groupCommands(with: rows)
    }

    private static func groupCommands(with rows: [DatasetRow]) -> [DatasetCommand] {
        guard let lease = PrivateLeaseID("77-1-ff") else { return [] }
        let kinds: [AccountGroup.Kind] = [.likes(owner: "did:plc:a", key: "k"), .reposts(owner: "did:plc:a", key: "k")]
        let client = ClientID(rawValue: 7)
        var change = DatasetChange()
        change.group = DatasetGroup(kinds: kinds, titles: ["Zürich"])
        var report = PrivateReport()
        report.groups = [.init(kind: kinds[0], title: "Bern", ending: .whole), .init(ending: .refused, fault: "gone")]
        var terms = DatasetTerms(change, at: Sample.moment)
        terms.group?.filedTitles = ["", "Zürich"]
        terms.group?.take(
            report, isReading: true, begunAt: Sample.moment, from: .init(client: client, at: Sample.moment))
        let commands: [ReachCommand] = [
            .lease(client, allGroups: true), .report(lease, client, report),
            .seeMembers(id, client, reading: Sample.moment, uids: [1], group: 0),
            .addMembers(id, client, reading: Sample.moment, rows, uids: [0, 4], group: 21),
        ]
        return commands.map { .reach($0) } + [.change(records[0].name, change), .pass(id, terms)]
    }

    private static func reachCommands(with rows: [DatasetRow]) -> [DatasetCommand] {
        guard let lease = PrivateLeaseID("77-1-ff"), let account = AccountID("did:plc:a") else { return [] }
        var change = DatasetChange(senders: Senders([Sender(name("me.example"))], checkedAt: Sample.moment))
        change.group = DatasetGroup(.pack(owner: "did:plc:a", key: "key"))
        var report = PrivateReport()
        report.senders = [
            FoundSender(state: .active, id: account, name: name("me.example")), FoundSender(state: .missing),
        ]
        report.ties = [nil, Ties(followsSenders: 5, followedBySenders: 0, blocks: 512, acceptsFollowed: false)].map {
            PrivateReport.AccountTies(account: account, ties: $0)
        }
        report.group = .list(owner: "did:plc:a", key: "key")
        report.ending = .cutShort
        let client = ClientID(rawValue: 7)
        let commands: [ReachCommand] = [
            .lease(client), .report(lease, client, report), .seeMembers(id, client, reading: Sample.moment, uids: [1]),
            .addMembers(id, client, reading: Sample.moment, rows, uids: [0, 4]),
            .continueReading(lease, client, newRows: 3),
            .note(records[0].name, account, contacted: false, text: nil),
        ]
        return commands.map { .reach($0) } + [
            .change(records[0].name, change), .pass(id, DatasetTerms(change, at: Sample.moment)),
        ]
    }

    static var queries: [DatasetQuery] {
        ContactSample.queries + records.map { .named($0.name) } + [
            .all(after: "", limit: 3), .progress([id, id]), .rows(id, from: 4, count: 100, asOf: Sample.moment),
            .follows(FollowFilter(dataset: id, service: .followers), Sample.pages[1]),
            .asked(nil, asOf: Sample.moment, Sample.pages[0]), .figures([id]), .reach(.activity([id])),
            .reach(.offer(ClientID(rawValue: 7))), .reach(.members(id, uids: [3])), .reach(.notes(records[0].name, [])),
            .reach(.offer(ClientID(rawValue: 7), allGroups: true)),
            .askedLists(.followers, asOf: Sample.moment, Sample.pages[1]),
        ]
    }

    static var results: [DatasetResult] {
        // A recorded sample must not gain the flags that are added later.
        let oldFlags = Set(AnswerFlag.allCases.prefix { $0 != .new }).subtracting([.doubtful])
        var answer = AccountAnswer(user: Sample.users[0], flags: oldFlags)
        let member = AccountAnswer(user: Sample.users[0], flags: [.doubtful, .new, .left, .added])
        (answer.verdict, answer.since, answer.previousVerdict) = (.dm, Sample.moment, .nonDM)
        (answer.followings, answer.checkedAt) = (0, Sample.moment)
        var progress = DatasetProgress()
        (progress.rows, progress.invalid, progress.blocked) = (3, 2, 1)
        var piece = FollowPiece(owner: AccountSample.mention, direction: .followers, at: Sample.moment, isByID: true)
        (piece.entries, piece.carried) = ([Mention(name: name("a"), account: nil)], [AccountSample.mention])
        answer.currentName = name("a")
        let list = AskedList(owner: AccountSample.mention, direction: .followers, state: .short, origin: .discovery)
        var entrance = list
        entrance.entranceDepth = 2
        return ContactSample.results + [
            .records(records, hasMore: true), .progress([nil, progress]),
            .figures([DatasetFigures(scheduledAt: Sample.moment)]),
            .rows(AnsweredPage(rows: [AnsweredRow(number: 1, cells: [1], answer: answer)], next: 7)),
            .follows(Listing(items: [piece], next: [1])), .asked(Listing(items: [answer], next: nil)),
            .asked(Listing(items: [member], next: nil)), .askedLists(Listing(items: [list], next: [1])),
            .askedLists(Listing(items: [entrance], next: nil)), .records([paidRecord], hasMore: false),
        ]
    }
}
