import Foundation
import ShardMessages
import ShardStore
import Values

/// A temporary database that resolves mentions (names and ids) to accounts, and chooses the name under which the graph
/// and the changes show each account.
///
/// An account is its id. Its *label* is the last name that was seen for it, or `id:ID` if that name was seen
/// with another id since. A name without an id means the account that last had it, unless it is seen after a rename.
final class AccountDirectory {
    /// An account's number, and the last name that was seen for it.
    struct Entry {
        let id: Int
        fileprivate var at: Int64
        fileprivate var name: String?

        /// The row begins with the columns `id`, `at` and `name` of `mentions`.
        init(_ row: StoredRow) throws { (id, at, name) = try (row[0], row[1], row[2]) }
    }

    /// The batch size for updates, so that no statement runs for long.
    static let rowsAtOnce: Int = 2000

    let sql: StatementCache
    /// The number of the last mention.
    private(set) var count: Int = 0

    /// - Parameter tables: SQL for additional tables, which may refer to `mentions`.
    init(in folder: String, tables: String) throws {
        // The `key` of a mention is `id:ID`, or a name without an id.
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE mentions(id INTEGER PRIMARY KEY, key TEXT UNIQUE, account TEXT, name TEXT, at INTEGER, label TEXT);
                CREATE TABLE holders(name TEXT PRIMARY KEY, mention INTEGER, at INTEGER) WITHOUT ROWID;
                \(tables)
                """)
    }

    /// Notes the account of a row, and returns its number.
    func add(_ answer: AccountAnswer) throws -> Int {
        var mention: Mention = answer.mention
        if mention.account == nil { mention.at = answer.checkedAt ?? mention.at }
        let id: Int = try add(mention)
        // The name is unused now, so it must not resolve to an account that older lists showed under it.
        if mention.account == nil, answer.verdict == .nonexistent, let name = mention.name {
            try noteHolder(id, of: name.folded, at: mention.at.milliseconds)
        }
        return id
    }

    /// Adds a mention and returns its account's number. Accounts are matched by id, or by name if there is no id.
    @discardableResult
    func add(_ mention: Mention) throws -> Int {
        let key: String = mention.key
        if var entry = try sql.first("SELECT id, at, name FROM mentions WHERE key = ?", key, read: Entry.init) {
            try add(mention, to: &entry)
            return entry.id
        }

        let (name, at) = mention.nameAndTime
        count += 1
        try sql.run("INSERT INTO mentions VALUES(?, ?, ?, ?, ?, NULL)", count, key, mention.account?.text, name, at)
        if mention.account != nil, let name { try noteHolder(count, of: name, at: at) }
        return count
    }

    /// Adds a mention of an account whose entry the caller has read.
    func add(_ mention: Mention, to entry: inout Entry) throws {
        let (name, at) = mention.nameAndTime
        guard entry.at < at || entry.name != name else { return }
        if entry.at < at {
            try sql.run("UPDATE mentions SET name = ?, at = ? WHERE id = ?", name, at, entry.id)
            entry.name = name
            entry.at = at
        }
        if mention.account != nil, let name { try noteHolder(entry.id, of: name, at: at) }
    }

    private func noteHolder(_ mention: Int, of name: String, at: Int64) throws {
        try sql.run(
            "INSERT INTO holders VALUES(?1, ?2, ?3) ON CONFLICT DO UPDATE SET mention = ?2, at = ?3 WHERE at < ?3",
            name, mention, at)
    }

    /// Gives every mention its label, after all were added.
    func assignLabels() async throws {
        try await run(
            """
            UPDATE mentions SET label = iif((SELECT mention FROM holders WHERE name = mentions.name) = id, name, key)
            WHERE id BETWEEN ? AND ? AND account NOT NULL
            """, upTo: count)
        try await run(
            """
            UPDATE mentions SET label = ifnull(
                (SELECT holder.label FROM holders CROSS JOIN mentions holder ON holder.id = holders.mention
                WHERE holders.name = mentions.key AND (holder.name = mentions.key OR holder.at > mentions.at)), key)
            WHERE id BETWEEN ? AND ? AND account IS NULL
            """, upTo: count)
    }

    /// Runs a statement for the numbers up to `last`. Its two parameters are the ends of a range.
    func run(_ statement: StaticString, upTo last: Int) async throws {
        for first in stride(from: 0, through: last, by: Self.rowsAtOnce) {
            try sql.run(statement, first, first + Self.rowsAtOnce - 1)
            await Task.yield()
        }
    }
}

extension Mention {
    /// Identifies the account: `id:ID`, or its name if the id is unknown.
    package var key: String { account.map { ScreenName(id: $0).folded } ?? name?.folded ?? "" }

    /// A mention without a name counts as older than any with one.
    fileprivate var nameAndTime: (name: String?, at: Int64) { (name?.folded, name == nil ? -1 : at.milliseconds) }
}

extension StatementCache {
    /// A temporary database. Its file is unlinked once it is open, so nothing is left after a crash.
    package static func scratch(in folder: String, tables: String) throws -> StatementCache {
        let path: String = "\(folder)/export-\(UUID().uuidString).db"
        defer { unlink(path) }
        let connection = try Connection(path: path)
        try connection.execute(
            """
            PRAGMA journal_mode = OFF; PRAGMA synchronous = OFF; PRAGMA locking_mode = EXCLUSIVE;
            PRAGMA cache_size = -8192;
            \(tables)
            BEGIN;
            """)
        return StatementCache(connection)
    }
}
