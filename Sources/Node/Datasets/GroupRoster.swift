import Coding
import ShardStore
import Tables
import Values

/// The members of a group that was just read, in a temporary database, so that a large group takes little memory.
package final class GroupRoster {
    private static let pageSize: Int = 1000

    private let sql: StatementCache
    /// The members for which no row was found so far.
    package private(set) var withoutRow: Int = 0

    package init(in folder: String) throws {
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE members(number INTEGER PRIMARY KEY, id TEXT UNIQUE, name TEXT, fields BLOB);
                CREATE INDEX names ON members(name);
                CREATE TABLE found(number INTEGER PRIMARY KEY);
                """)
    }

    /// - Parameter row: a member, as a row of the answer table that was made from the group's pages.
    package func add(_ row: TableRow) throws {
        guard let user = row.user, let id = user.accountID, let answer = row.earlier else { return }
        let fields: [[String]] = [
            row.cells.map(\.text), [answer.verdict, answer.checkedAt, answer.currentName, answer.flags],
            answer.details ?? [], answer.reach ?? [],
        ]
        withoutRow += try sql.run(
            "INSERT OR IGNORE INTO members(id, name, fields) VALUES(?, ?, ?)", id.text,
            user.screenName.isID ? "" : user.screenName.folded, fields.encoded())
    }

    /// Notes that the table has a row for this account. Returns whether it is a member.
    package func markRow(of account: NamedAccount) throws -> Bool {
        guard let number = try number(of: account) else { return false }
        withoutRow -= try sql.run("INSERT OR IGNORE INTO found VALUES(?)", number)
        return true
    }

    package func member(_ account: NamedAccount) throws -> TableRow? {
        guard let number = try number(of: account) else { return nil }
        return try sql.first("SELECT number, id, name, fields FROM members WHERE number = ?", number, read: Self.row)
    }

    /// The next members without a row, in the group's order. The `line` of each is its place in that order.
    package func newcomers(after line: Int) throws -> [TableRow] {
        try sql.all(
            "SELECT number, id, name, fields FROM members WHERE number > ? AND number NOT IN found ORDER BY number LIMIT ?",
            line, Self.pageSize, read: Self.row)
    }

    /// Finds a member by id. The name is used only if there is no id, because names can change owners.
    private func number(of account: NamedAccount) throws -> Int? {
        guard let id = account.accountID else {
            return try sql.value("SELECT number FROM members WHERE name = ?", account.screenName.withoutVariant.folded)
        }
        return try sql.value("SELECT number FROM members WHERE id = ?", id.text)
    }

    private static func row(_ stored: StoredRow) throws -> TableRow {
        let id: AccountID = try AccountID(stored[1] as String).orMalformed()
        let name: ScreenName = try ScreenName(stored[2] as String) ?? ScreenName(id: id)
        let fields: [[String]] = try [[String]](encoded: stored[3] as [UInt8])
        var answer = EarlierAnswer(verdict: fields[1][0], checkedAt: fields[1][1], changedAt: "", previousVerdict: "")
        answer.currentName = fields[1][2]
        answer.flags = fields[1][3]
        answer.details = fields[2].isEmpty ? nil : fields[2]
        answer.reach = fields[3].isEmpty ? nil : fields[3]
        return TableRow(
            line: try stored[0], cells: fields[0].map { Cell($0) }, user: NamedAccount(screenName: name, accountID: id),
            earlier: answer)
    }
}
