import CheckClient
import Coding
import Datasets
import ShardMessages
import ShardStore
import Tables

import struct Values.AccountID
import struct Values.ScreenName

/// What a group's page says about one of its members.
struct Member: Sendable, PackedRecord {
    /// It has no verdict and no date if the page does not tell who may write.
    var answer: AccountAnswer
    /// The account as a cell, in its own spelling.
    var cell: String
    var profile: AccountProfile?
    /// Its ties with the senders; `nil` unless all are known.
    var ties: Ties?

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            answer: coder.next(\.answer), cell: coder.next(\.cell), profile: coder.next(\.profile),
            ties: coder.next(\.ties))
    }
}

extension Member {
    /// `nil` for an entry that has neither a valid name nor a valid id.
    init?(_ entry: GroupMember, readAt: Timestamp, withVerdict: Bool) {
        let id = AccountID(entry.id)
        let name: ScreenName? = entry.name.flatMap { ScreenName($0) }
        guard let key = name ?? id.map({ ScreenName(id: $0) }) else { return nil }
        self.init(
            answer: AccountAnswer(user: NamedAccount(screenName: key, accountID: id)),
            cell: entry.name.map { AccountCell.text(naming: $0) } ?? entry.id, profile: entry.profile)
        guard withVerdict, let result = entry.result else { return }
        answer.currentName = name
        answer.verdict = Values.Verdict(name: result.verdict.rawValue)
        answer.checkedAt = readAt
        answer.since = readAt
        answer.flags = Set(result.flags.compactMap(AnswerFlag.init(rawValue:)))
        if result.followsChecker == true { answer.flags.insert(.conditional) }
        if case .integer(let bits) = result.details["ties"] { ties = Ties(reported: Int(bits)) }
    }

    /// The member in a row of the pages that an interrupted run has saved.
    init?(saved row: TableRow) {
        guard let user = row.user, let cell = row.cells.first else { return nil }
        // Without details, the name and the bio are the row's own cells.
        let texts: [String] = row.cells.dropFirst().map(\.text)
        self.init(
            answer: row.earlierAnswer ?? AccountAnswer(user: user), cell: cell.text,
            profile: row.earlierProfile ?? AccountProfile(cells: texts))
        answer.since = answer.checkedAt
        ties = row.earlierReach.map {
            Ties(followsSenders: $0.followsYou == true ? 1 : 0, followedBySenders: $0.youFollow == true ? 1 : 0)
        }
    }

    /// The headings of a group's table before the answers. Without details, the name and the bio are among them.
    static func headings(withTexts: Bool) -> [String] {
        [SourceFile.accountHeading] + (withTexts ? [AnswerColumn.displayName, .bio].map(\.rawValue) : [])
    }

    /// Its cells under the headings of a table. A heading that a page cannot fill gets an empty cell.
    func cells(under headings: [String], accountColumn: Int) -> [Cell] {
        headings.enumerated().map { column, heading in
            if column == accountColumn { return Cell(cell) }
            if heading == AnswerColumn.displayName.rawValue { return Cell(profile?.displayName ?? "") }
            return Cell(heading == AnswerColumn.bio.rawValue ? profile?.bio ?? "" : "")
        }
    }
}

extension AccountProfile: PackedRecord {
    @usableFromInline
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var profile = AccountProfile()
        for text in [\Self.displayName, \.bio] { profile[keyPath: text] = try coder.next { $0[keyPath: text] } }
        for count in [\Self.followersCount, \.followingsCount, \.postsCount] {
            profile[keyPath: count] = try coder.next { $0[keyPath: count] }
        }
        profile.createdAt = try coder.next { $0.createdAt.map(Timestamp.init) }?.date
        return profile
    }
}

/// The members of a group in their order, in a temporary database, so that a large group takes little memory.
actor GroupRoster {
    private static let pageSize: Int = 500

    private let sql: StatementCache
    private var knownTies: KnownTies?
    /// The members for which no row was found so far.
    private(set) var withoutRow: Int = 0

    init(in folder: String) throws {
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE members(number INTEGER PRIMARY KEY, id TEXT UNIQUE, name TEXT, member BLOB);
                CREATE INDEX names ON members(name);
                CREATE TABLE found(number INTEGER PRIMARY KEY);
                """)
    }

    func add(_ members: [Member]) throws {
        for member in members {
            let name: ScreenName = member.answer.user.screenName
            withoutRow += try sql.run(
                "INSERT OR IGNORE INTO members(id, name, member) VALUES(?, ?, ?)",
                member.answer.user.accountID?.text ?? name.folded, name.isID ? "" : name.folded, member.encoded())
        }
    }

    /// Gives the members their ties on Bluesky.
    func take(_ ties: KnownTies) { knownTies = ties }

    /// Notes that the table has rows for these accounts. Returns those that are not members.
    func markRows(of accounts: [NamedAccount]) throws -> [NamedAccount] {
        try accounts.filter { account in
            guard let number = try find(account, read: { try $0[0] as Int }) else { return true }
            withoutRow -= try sql.run("INSERT OR IGNORE INTO found VALUES(?)", number)
            return false
        }
    }

    func members(of rows: [TableRow]) throws -> [Member?] {
        try rows.map { row in try row.user.flatMap { try find($0, read: member) } }
    }

    /// The next members without a row, in the group's order, and the place of the last one; `nil` at the end.
    func newcomers(after place: Int) throws -> (members: [Member], end: Int)? {
        let page: [(place: Int, member: Member)] = try sql.all(
            "SELECT number, member FROM members WHERE number > ? AND number NOT IN found ORDER BY number LIMIT ?",
            place, Self.pageSize
        ) { (try $0[0], try member(in: $0)) }
        return page.last.map { (page.map(\.member), $0.place) }
    }

    /// Finds a member by id. The name is used only if there is no id, because names can change owners.
    private func find<Value>(_ account: NamedAccount, read: (StoredRow) throws -> Value) throws -> Value? {
        guard let id = account.accountID else {
            let name: String = account.screenName.withoutVariant.folded
            return try sql.first("SELECT number, member FROM members WHERE name = ?", name, read: read)
        }
        return try sql.first("SELECT number, member FROM members WHERE id = ?", id.text, read: read)
    }

    private func member(in row: StoredRow) throws -> Member {
        var member = try Member(encoded: row[1] as [UInt8])
        if let knownTies, let id = member.answer.user.accountID { member.ties = knownTies.complete(for: id.text) }
        return member
    }
}
