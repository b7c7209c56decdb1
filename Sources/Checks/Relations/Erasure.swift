import ShardStore

/// The names that were ever deleted, in any shard, by their keyed hashes.
final class DeletedNames {
    struct Entry {
        var state: NameState
        /// Whether imports refuse the name. Set only in the name's shard.
        var isBlocked = false
        /// Whether lists still contain the name. It stays hidden meanwhile, even if it was added again.
        var isBeingErased = false
    }

    static let table = """
        CREATE TABLE deleted_names(
            name INTEGER PRIMARY KEY, version INTEGER NOT NULL, deleted INTEGER NOT NULL, blocked INTEGER NOT NULL,
            erasing INTEGER NOT NULL
        ) STRICT;
        """

    private let sql: StatementCache
    private(set) var isEmpty: Bool

    init(_ sql: StatementCache) throws {
        self.sql = sql
        isEmpty = try !sql.exists("SELECT 1 FROM deleted_names")
    }

    /// A name without a row has version 0.
    func entry(_ key: NameKey) throws -> Entry {
        let stored = isEmpty ? nil : try sql.first("SELECT * FROM deleted_names WHERE name = ?", key, read: Self.entry)
        return stored ?? Entry(state: NameState(key: key, version: 0, isDeleted: false))
    }

    /// Whether the name must be neither stored nor shown.
    func hides(_ key: @autoclosure () -> NameKey) throws -> Bool {
        guard !isEmpty else { return false }
        let entry = try entry(key())
        return entry.state.isDeleted || entry.isBeingErased
    }

    func save(_ entry: Entry) throws {
        try sql.run(
            "REPLACE INTO deleted_names VALUES(?, ?, ?, ?, ?)", entry.state.key, entry.state.version,
            entry.state.isDeleted, entry.isBlocked, entry.isBeingErased)
        isEmpty = false
    }

    func all() throws -> [NameState] { try sql.all("SELECT * FROM deleted_names") { try Self.entry($0).state } }

    private static func entry(_ row: StoredRow) throws -> Entry {
        try Entry(
            state: NameState(key: row[0], version: row.count(1), isDeleted: row[2]), isBlocked: row[3],
            isBeingErased: row[4])
    }
}

/// Takes deleted users and dropped lists out of the relations (F9, I5).
///
/// A deleted name is hidden as soon as a shard learns of it. Jobs then erase its rows.
final class Erasure {
    private let users: UsersTable
    private let graph: Graph

    init(users: UsersTable, graph: Graph) {
        self.users = users
        self.graph = graph
    }

    // MARK: In the name's shard

    func setBlocked(_ isBlocked: Bool, for name: ScreenName) throws {
        var entry = try graph.deleted.entry(graph.key(name))
        guard entry.isBlocked != isBlocked else { return }
        entry.isBlocked = isBlocked
        try graph.deleted.save(entry)
    }

    /// Deletes the lists of a deleted user, and its name from all other lists.
    func userDeleted(_ name: ScreenName, uid: Int64) throws -> Outcome {
        for owner in try graph.lists.owners(of: uid) {
            try graph.lists.delete(owner.id)
            try graph.ledger.deleteStops(of: owner.id)
            if owner.chunks > 0 { try graph.jobs.save(GraphJob(kind: .eraseOwner, subject: owner.id.rawValue)) }
        }
        return try nameDeleted(name)
    }

    func nameDeleted(_ name: ScreenName) throws -> Outcome {
        let isAnnounced = try graph.deleted.entry(graph.key(name)).state.version > 0
        return graph.isInUse || isAnnounced ? try remove(name) : .done
    }

    func remove(_ name: ScreenName) throws -> Outcome {
        try graph.ledger.eraseCandidates(named: name)
        let state = try nextState(of: graph.key(name), isDeleted: true)
        try announce([state])
        return .nameDeleted(state)
    }

    /// Whether an operator may add the name. If so, lists may contain it again, and the change is added to `returned`.
    func allowsAdding(_ name: ScreenName, hasTombstone: Bool, returned: inout [NameState]) throws -> Bool {
        let mayBeUnannounced = hasTombstone && graph.isInUse
        guard !graph.deleted.isEmpty || mayBeUnannounced else { return true }
        let entry = try graph.deleted.entry(graph.key(name))
        guard !entry.isBlocked else { return false }
        if entry.state.isDeleted || (mayBeUnannounced && entry.state.version == 0) {
            returned.append(try nextState(of: entry.state.key, isDeleted: false))
        }
        return true
    }

    private func nextState(of key: NameKey, isDeleted: Bool) throws -> NameState {
        NameState(key: key, version: try graph.deleted.entry(key).state.version + 1, isDeleted: isDeleted)
    }

    func announce(_ states: [NameState]) throws {
        guard !states.isEmpty else { return }
        try adopt(states)
        try graph.sendToOthers(.names(states))
    }

    // MARK: Deletions from before lists came into use

    /// Gives a state to the users that have a tombstone but exist again, so that the next job skips them.
    func findReturnedUsers(after uid: Int64, _ rows: inout Int) throws -> Int64? {
        let users = try self.users.users(uid + 1...Int64.max, limit: Limits.rowsPerEntry)
        rows += users.count
        let returned = users.filter { $0.generation > 1 }.compactMap(\.name)
        try adopt(returned.map { NameState(key: graph.key($0), version: 1, isDeleted: false) })
        if users.isEmpty { try graph.jobs.save(GraphJob(kind: .announceDeletions)) }
        return users.last?.uid
    }

    func announceDeletions(after key: NameKey, _ rows: inout Int) throws -> NameKey? {
        let keys = try users.tombstones.shortHashes(after: key, limit: Limits.rowsPerEntry)
        rows += keys.count
        try announce(keys.map { try nextState(of: $0, isDeleted: true) }.filter { $0.version == 1 })
        return keys.last
    }

    // MARK: In every shard

    func adopt(_ states: [NameState]) throws {
        for state in states {
            var entry = try graph.deleted.entry(state.key)
            guard state.version > entry.state.version else { continue }
            entry.state = state
            if state.isDeleted, try graph.relations.row(state.key) != nil {
                entry.isBeingErased = true
                try graph.jobs.save(GraphJob(kind: .eraseName, subject: state.key))
            }
            try graph.deleted.save(entry)
        }
    }

    /// Erases a name from the lists of some owners. Returns whether none is left.
    func erase(name key: NameKey, _ rows: inout Int) throws -> Bool {
        while let row = try graph.relations.row(key) {
            guard rows < Limits.rowsPerEntry else { return false }
            if var chunk = try graph.relations.chunk(of: row.owner, from: row.chunk),
                let index = chunk.names.firstIndex(where: { $0.map(graph.key) == key })
            {
                chunk.names[index] = nil
                try graph.relations.save(chunk)
            }
            try graph.relations.delete(key, of: row.owner)
            try graph.lists.shorten(row.lists, of: row.owner)
            rows += 3
        }
        var entry = try graph.deleted.entry(key)
        entry.isBeingErased = false
        try graph.deleted.save(entry)
        return true
    }

    /// Erases a chunk of a deleted owner.
    func erase(_ chunk: NameChunk) throws {
        for case let name? in chunk.names { try graph.relations.delete(graph.key(name), of: chunk.owner) }
        var chunk = chunk
        chunk.names = []
        try graph.relations.save(chunk)
    }

    /// Takes a dropped list out of the rows of a chunk, and erases the names that no other list contains.
    func drop(_ list: Int, from chunk: NameChunk) throws {
        var rest = chunk
        for case (let index, let name?) in chunk.names.enumerated() {
            guard var row = try graph.relations.row(graph.key(name), of: chunk.owner), row.lists.contains(list) else {
                continue
            }
            row.lists.remove(list)
            if row.lists.runs.isEmpty {
                try graph.relations.delete(row.name, of: row.owner)
                rest.names[index] = nil
            } else {
                try graph.relations.update(row)
                try graph.relations.deleteAccounts(row.name, of: row.owner, lists: list...list)
            }
        }
        if rest.names != chunk.names { try graph.relations.save(rest) }
    }
}
