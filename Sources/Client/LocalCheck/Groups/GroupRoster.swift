import AnswerRules
import CheckClient
import Coding
import Datasets
import ShardMessages
import ShardStore
import Tables
import Values

import struct Values.AccountID
import enum Values.Platform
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
    /// One bit for each group that lists it. The roster sets it.
    var groups: Int = 0

    func isListed(in group: Int) -> Bool { groups >> group & 1 == 1 }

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

    /// A made-up member, with an id as long as those of today.
    static func example(on platform: Platform) -> Member? {
        let id: String = platform.definition.idsAreNumbers ? "1900000000000000001" : "did:plc:example"
        let name: String = platform.definition.madeUpName(1)
        return ScreenName(name).map {
            Member(answer: AccountAnswer(user: NamedAccount(screenName: $0, accountID: AccountID(id))), cell: name)
        }
    }

    /// Its cells under the owner's headings. A heading that a page cannot fill gets an empty cell.
    func cells(in layout: TableLayout) -> [Cell] {
        layout.headings.indices.map { column in
            if let before = layout.idNotations[column], let id = answer.user.accountID { return Cell(before + id.text) }
            guard column != layout.accountColumn else { return Cell(cell) }
            let heading: String = layout.headings[column].foldedHeading
            let texts: [(AnswerColumn, String?)] = [(.displayName, profile?.displayName), (.bio, profile?.bio)]
            return Cell(texts.first { $0.0.rawValue.lowercased() == heading }?.1 ?? "")
        }
    }
}

extension AccountProfile: PackedRecord {
    @usableFromInline
    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var profile = AccountProfile()
        for field in ProfileField.allCases {
            switch property(of: field) {
            case .text(let path): profile[keyPath: path] = try coder.next { $0[keyPath: path] }
            case .count(let path): profile[keyPath: path] = try coder.next { $0[keyPath: path] }
            case .time(let path):
                profile[keyPath: path] = try coder.next { $0[keyPath: path].map(Timestamp.init) }?.date
            }
        }
        return profile
    }
}

/// The members of all groups, in a temporary database, so that a large group takes little memory.
///
/// Pages of several groups arrive in any order. So a member's number is its first group, followed by its place there.
actor GroupRoster {
    private static let pageSize: Int = 500

    private static let placeBits: Int = 40

    private let sql: StatementCache
    /// For each group, the place of its last member.
    private var places: [Int: Int] = [:]
    private var exclusions = Exclusions()
    /// The hashes of the members that `--except` has left out.
    private(set) var excepted: Set<UInt64> = []
    private(set) var exceptedAccounts: AccountSet = AccountSet()
    private var knownTies: KnownTies?
    /// The rows whose rounded id is nearly exact, and whose name is no fitting member's.
    private var unmatched: [(line: Int, name: ScreenName, id: RoundedID)] = []
    /// The members that such rows belong to, by line.
    private var renamed: [Int: AccountID] = [:]
    /// The members for which no row was found so far.
    private(set) var withoutRow: Int = 0

    init(in folder: String) throws {
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE members(number INTEGER PRIMARY KEY, id TEXT UNIQUE, name TEXT, member BLOB, groups INTEGER);
                CREATE INDEX names ON members(name);
                CREATE TABLE found(number INTEGER PRIMARY KEY);
                """)
    }

    /// Call it before members are added.
    func leaveOut(_ exclusions: Exclusions) { self.exclusions = exclusions }

    /// Adds the next members of the group at this position. Returns those that no group had listed yet.
    @discardableResult
    func add(_ members: [Member], of group: Int) throws -> [Member] {
        try members.filter { member in
            let name: ScreenName = member.answer.user.screenName
            let key: String = member.answer.user.accountID?.text ?? name.folded
            guard !exclusions.cover(member.answer) else {
                exceptedAccounts.insert(KnownAccount(member.answer))
                excepted.insert(GroupReading.hash(ofID: key))
                return false
            }
            places[group, default: 0] += 1
            let number: Int = group << Self.placeBits + places[group, default: 0]
            let added: Int = try sql.run(
                "INSERT OR IGNORE INTO members VALUES(?, ?, ?, ?, ?)", number, key, name.isID ? "" : name.folded,
                member.encoded(), 1 << group)
            withoutRow += added
            guard added == 0 else { return true }
            _ = try sql.run(
                "UPDATE members SET number = min(number, ?), groups = groups | ? WHERE id = ?", number, 1 << group, key)
            return false
        }
    }

    /// Gives the members their ties on Bluesky.
    func take(_ ties: KnownTies) { knownTies = ties }

    /// Notes that the table has these rows. Returns for each row the bits of the groups that list its account.
    func markRows(_ rows: [TableRow]) throws -> [Int] {
        try rows.map { row in
            guard let user = row.user else { return 0 }
            if let (number, groups) = try find(row, read: { (try $0[0] as Int, try $0[2] as Int) }) {
                withoutRow -= try sql.run("INSERT OR IGNORE INTO found VALUES(?)", number)
                return groups
            }
            if user.accountID == nil, let id = row.earlier?.roundedID, id.isNearlyExact {
                unmatched.append((row.line, user.screenName, id))
            }
            return 0
        }
    }

    /// Gives each row with a nearly exact id the one member without a row that fits it. Call it after all rows are marked.
    ///
    /// - Returns: the number of rows that have found their member.
    func findRenamedMembers() throws -> Int {
        guard !unmatched.isEmpty else { return 0 }
        _ = try sql.run("CREATE INDEX numbers ON members(CAST(id AS INTEGER))")
        var claims: [String: [(line: Int, name: ScreenName)]] = [:]
        for (line, name, id) in exchange(&unmatched, with: []) {
            let fitting: [String] = try sql.all(
                "SELECT id FROM members WHERE CAST(id AS INTEGER) BETWEEN ? AND ? AND number NOT IN found LIMIT 2",
                Int(clamping: id.range.lowerBound), Int(clamping: id.range.upperBound)
            ) { try $0[0] }
            if fitting.count == 1 { claims[fitting[0], default: []].append((line, name)) }
        }
        // Rows with different names are different accounts, and it is not known which of them is the member.
        for (id, rows) in claims where Set(rows.map(\.name)).count == 1 {
            withoutRow -= try sql.run("INSERT OR IGNORE INTO found SELECT number FROM members WHERE id = ?", id)
            for row in rows { renamed[row.line] = AccountID(id) }
        }
        return renamed.count
    }

    func members(of rows: [TableRow]) throws -> [Member?] { try rows.map { try find($0, read: member) } }

    /// The next members without a row, in the groups' order, and the place of the last one; `nil` at the end.
    func newcomers(after place: Int) throws -> (members: [Member], end: Int)? {
        let page: [(place: Int, member: Member)] = try sql.all(
            "SELECT number, member, groups FROM members WHERE number > ? AND number NOT IN found ORDER BY number LIMIT ?",
            place, Self.pageSize
        ) { (try $0[0], try member(in: $0)) }
        return page.last.map { (page.map(\.member), $0.place) }
    }

    /// Finds a row's member by id. The name is used only if there is no exact id, because names can change owners.
    private func find<Value>(_ row: TableRow, read: (StoredRow) throws -> Value) throws -> Value? {
        guard let account = row.user else { return nil }
        if let id = account.accountID ?? renamed[row.line] {
            return try sql.first("SELECT number, member, groups FROM members WHERE id = ?", id.text, read: read)
        }
        let name: String = account.screenName.withoutVariant.folded
        guard let ids = row.earlier?.roundedID?.range else {
            return try sql.first("SELECT number, member, groups FROM members WHERE name = ?", name, read: read)
        }
        return try sql.first(
            "SELECT number, member, groups FROM members INDEXED BY names WHERE name = ? AND CAST(id AS INTEGER) BETWEEN ? AND ?",
            name,
            Int(clamping: ids.lowerBound), Int(clamping: ids.upperBound), read: read)
    }

    private func member(in row: StoredRow) throws -> Member {
        var member = try Member(encoded: row[1] as [UInt8])
        member.groups = try row[2]
        if let knownTies { member.ties = knownTies.complete(for: member) }
        return member
    }
}
