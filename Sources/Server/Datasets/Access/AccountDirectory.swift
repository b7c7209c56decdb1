import Foundation
import ShardMessages
import ShardStore
import Values

/// A temporary database that resolves mentions (names and ids) to accounts, and chooses the name under which the graph
/// and the changes show each account.
///
/// An account is its id. Its *label* is the last name that was seen for it, or `id:ID` if that name was seen
/// with another id since. A name without an id means the account that last had it, unless it is seen after a rename.
///
/// Lists name the same accounts again and again. So the latest ones are kept in memory, and written together.
package final class AccountDirectory {
    /// An account, and the last name that was seen for it.
    private struct Entry {
        let id: Int
        let key: ScreenName?
        let account: AccountID?
        var name: ScreenName?
        var at: Int64
        /// The number of the mention that has shown `name` with an id, until that is written to `holders`.
        var claim: Int?
        var isStored: Bool = false
        var isChanged: Bool = false
    }

    /// The batch size for updates, so that no statement runs for long.
    static let rowsAtOnce: Int = 2000
    /// They take up to 16 MB.
    package static let accountsInMemory: Int = 1 << 16

    package let sql: StatementCache
    /// The number of the last account.
    private(set) var count: Int = 0
    private var mentions: Int = 0
    private var entries: [Entry] = []
    private var places: [ScreenName?: Int] = [:]
    private var changed: [Int] = []
    private let capacity: Int

    /// - Parameter tables: SQL for additional tables, which may refer to `mentions`.
    package init(in folder: String, tables: String, capacity: Int = accountsInMemory) throws {
        self.capacity = capacity
        // The `key` of a mention is `id:ID`, or a name without an id. Of two claims at one time, the first holds the name.
        sql = try .scratch(
            in: folder,
            tables: """
                CREATE TABLE mentions(id INTEGER PRIMARY KEY, key TEXT UNIQUE, account TEXT, name TEXT, at INTEGER, label TEXT);
                CREATE TABLE holders(name TEXT PRIMARY KEY, mention INTEGER, at INTEGER, claim INTEGER) WITHOUT ROWID;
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
            try noteHolder(id, of: name, at: mention.at.milliseconds, claim: mentions)
        }
        return id
    }

    /// Adds a mention and returns its account's number. Accounts are matched by id, or by name if there is no id.
    @discardableResult
    package func add(_ mention: Mention) throws -> Int {
        mentions += 1
        // A mention without a name counts as older than any with one.
        let at: Int64 = mention.name == nil ? -1 : mention.at.milliseconds
        let key: ScreenName? = mention.directoryKey
        let place: Int = try find(key) ?? keep(Entry(id: count + 1, key: key, account: mention.account, at: .min))
        count = max(count, entries[place].id)
        let isSameName: Bool = entries[place].name == mention.name
        if entries[place].at < at {
            if !isSameName || mention.account == nil { try storeClaim(at: place) }
            if !isSameName { entries[place].name = mention.name }
            entries[place].at = at
            entries[place].claim = mention.account == nil ? nil : mentions
            if !exchange(&entries[place].isChanged, with: true) { changed.append(place) }
        } else if !isSameName, mention.account != nil, let name = mention.name {
            try noteHolder(entries[place].id, of: name, at: at, claim: mentions)
        }
        return entries[place].id
    }

    /// The number of the mention's account, if that was added.
    func number(of mention: Mention) throws -> Int? { try find(mention.directoryKey).map { entries[$0].id } }

    /// The number of the account that was last seen under the mention's key.
    func holder(of mention: Mention) throws -> Int? {
        try flush()
        return try sql.value("SELECT mention FROM holders WHERE name = ?", mention.key)
    }

    /// Brings the tables up to date.
    func flush() throws {
        for place in exchange(&changed, with: []) {
            try storeClaim(at: place)
            let entry: Entry = entries[place]
            if entry.isStored {
                try sql.run("UPDATE mentions SET name = ?, at = ? WHERE id = ?", entry.name?.folded, entry.at, entry.id)
            } else {
                try sql.run(
                    "INSERT INTO mentions VALUES(?, ?, ?, ?, ?, NULL)", entry.id, entry.key?.folded ?? "",
                    entry.account?.text, entry.name?.folded, entry.at)
            }
            (entries[place].isStored, entries[place].isChanged) = (true, false)
        }
    }

    private func find(_ key: ScreenName?) throws -> Int? {
        if let place = places[key] { return place }
        guard entries.count < count else { return nil }
        let stored: Entry? = try sql.first("SELECT id, name, at FROM mentions WHERE key = ?", key?.folded ?? "") {
            try Entry(
                id: $0[0], key: key, account: nil, name: ($0[1] as String?).flatMap { ScreenName($0) }, at: $0[2],
                isStored: true)
        }
        return try stored.map(keep)
    }

    private func keep(_ entry: Entry) throws -> Int {
        if entries.count == capacity { try forget() }
        places[entry.key] = entries.count
        entries.append(entry)
        return entries.count - 1
    }

    private func forget() throws {
        try flush()
        (entries, places) = ([], [:])
    }

    private func storeClaim(at place: Int) throws {
        guard let claim = entries[place].claim.take(), let name = entries[place].name else { return }
        try noteHolder(entries[place].id, of: name, at: entries[place].at, claim: claim)
    }

    private func noteHolder(_ mention: Int, of name: ScreenName, at: Int64, claim: Int) throws {
        try sql.run(
            """
            INSERT INTO holders VALUES(?1, ?2, ?3, ?4) ON CONFLICT DO UPDATE SET mention = ?2, at = ?3, claim = ?4
            WHERE at < ?3 OR at = ?3 AND claim > ?4
            """, name.folded, mention, at, claim)
    }

    /// Gives every mention its label, after all were added.
    package func assignLabels() async throws {
        try forget()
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
            try Task.checkCancellation()
            await Task.yield()
        }
    }
}

extension Mention {
    /// Identifies the account: `id:ID`, or its name if the id is unknown.
    package var key: String { directoryKey?.folded ?? "" }

    fileprivate var directoryKey: ScreenName? { account.map { ScreenName(id: $0) } ?? name }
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
