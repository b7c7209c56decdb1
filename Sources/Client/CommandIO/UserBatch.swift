import Tables
import Values

/// Users as the CSV of an import, with the line of the file that each came from.
package struct UserBatch: Sendable {
    package private(set) var body: [UInt8] = Array("screenName,accountID\n".utf8)
    package private(set) var lines: [Int] = []
    package private(set) var usersWithoutName: Int = 0

    package init() {}

    package mutating func append(_ user: NamedAccount, line: Int) {
        // With `@`, a name such as `total` or `null` is never taken for anything else.
        body += "@\(user.screenName.folded),\(user.accountID?.text ?? "")\n".utf8
        lines.append(line)
        if user.screenName.isID { usersWithoutName += 1 }
    }

    /// Appends the users of these rows. Returns the rows that have none.
    package mutating func append(_ rows: [TableRow]) -> [InvalidRow] {
        for row in rows { if let user = row.user { append(user, line: row.line) } }
        return rows.compactMap(\.invalid)
    }
}
