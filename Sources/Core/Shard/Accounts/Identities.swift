import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// Stores a shard's pointers and aliases, and collects the changes of names and ids during a log entry.
///
/// ``AccountWork`` processes those changes at the end of the entry.
final class Identities {
    /// The changes that the current log entry has made.
    struct Notes {
        var nameObservations: [(uid: Int64, observed: NameObservation)] = []
        /// Users whose observations were reverted or restored, so that their id and name must be derived again.
        var redecided: Set<Int64> = []
        /// Users whose id has to be announced.
        var identified: Set<Int64> = []
        /// Users that may have a new state for their aliases.
        var changed: Set<Int64> = []

        var isEmpty: Bool { nameObservations.isEmpty && redecided.isEmpty && identified.isEmpty && changed.isEmpty }
    }

    /// What waits to be sent to one shard.
    private struct Outgoing {
        var pointers: [AccountEvent.Pointer] = []
        var aliasLinks: [AccountEvent.AliasLink] = []
        var messages: [AccountEvent.AliasMessage] = []
        var deletions: [AccountEvent] = []

        var events: [AccountEvent] {
            deletions + pointers.pieces(of: Limits.rowsPerEntry).map { .pointers($0) }
                + aliasLinks.pieces(of: Limits.rowsPerEntry).map { .aliasLinks($0) }
                + messages.pieces(of: Limits.aliasStatesPerEvent).map { .aliasStates($0) }
        }
    }

    /// `account_pointers` leads from the key of a name or an id of this shard to users that were stored under another
    /// name. A pointer is only a hint: the user's own shard says whether it is right.
    static let tables: String = """
        CREATE TABLE account_pointers(
            key INTEGER NOT NULL, shard INTEGER NOT NULL, uid INTEGER NOT NULL, PRIMARY KEY(key, shard, uid)
        ) STRICT, WITHOUT ROWID;
        CREATE TABLE user_twins(
            uid INTEGER NOT NULL, shard INTEGER NOT NULL, twin INTEGER NOT NULL, news BLOB NOT NULL,
            PRIMARY KEY(uid, shard, twin)
        ) STRICT, WITHOUT ROWID;
        """

    /// Whether any user was ever renamed, had aliases or lost its id. Until then, ordinary results skip this
    /// bookkeeping.
    private(set) var isInUse: Bool
    private var notes: Notes = Notes()
    private var outgoing: [ShardID: Outgoing] = [:]
    private let context: ShardContext
    private let channels: Channels
    private let users: UsersTable
    private let sql: StatementCache

    init(_ context: ShardContext, channels: Channels, users: UsersTable) throws {
        self.context = context
        self.channels = channels
        self.users = users
        sql = context.sql
        isInUse = try context.load("identities") ?? false
    }

    func beginUse() throws {
        guard !isInUse else { return }
        isInUse = true
        try context.store("identities", true)
    }

    // MARK: Notes

    func note(_ nameObservations: [(uid: Int64, observed: NameObservation)]) {
        if context.version.includes(.accounts) { notes.nameObservations += nameObservations }
    }
    func noteRedecision(of uid: Int64) { if context.version.includes(.accounts) { notes.redecided.insert(uid) } }
    func noteChange(of uid: Int64) { if isInUse { notes.changed.insert(uid) } }
    func noteForReview(_ uid: Int64) { notes.identified.insert(uid) }

    /// Withdraws the user's old id, and has the new one announced.
    func noteNewID(of user: UserRow, before: AccountID?) throws {
        guard context.version.includes(.accounts), before != user.account else { return }
        if let before {
            point(.withdrawnID, from: ScreenName(id: before), to: user.uid)
            try forgetAliases(of: user)
        }
        notes.identified.insert(user.uid)
    }

    /// Returns what was noted since the last call.
    func takeNotes() -> Notes { exchange(&notes, with: Notes()) }
    var hasWork: Bool { !notes.isEmpty || !outgoing.isEmpty }

    // MARK: Names

    /// Records a new verdict, which the user's aliases must learn. `name` is `nil` if the check found no name.
    func recordCheck(of user: UserRow, foundAs name: ScreenName?) throws {
        if let name { try setName(name, of: user) } else { noteChange(of: user.uid) }
    }

    /// Stores whether the user is renamed, and makes it findable under its current name.
    func setName(_ name: ScreenName?, of user: UserRow) throws {
        let isRenamed: Bool = name != nil && name != user.ownName
        if isRenamed != user.marks.contains(.renamed) { try users.mark(user.uid, .renamed, isRenamed) }
        if let name, name != user.name {
            try beginUse()
            point(.name, from: name, to: user.uid)
        }
        noteChange(of: user.uid)
    }

    // MARK: Sending

    func point(_ kind: AccountEvent.Pointer.Kind, from label: ScreenName, to uid: Int64) {
        let pointer = AccountEvent.Pointer(kind: kind, key: users.tombstones.key(label), uid: uid)
        outgoing[context.shard(of: label), default: Outgoing()].pointers.append(pointer)
    }

    func link(_ user: UserAddress, to alias: UserAddress) {
        outgoing[user.shard, default: Outgoing()].aliasLinks.append(AccountEvent.AliasLink(uid: user.uid, alias: alias))
    }

    func send(_ state: AliasState?, from uid: Int64, to alias: UserAddress) {
        outgoing[alias.shard, default: Outgoing()].messages.append(
            AccountEvent.AliasMessage(from: uid, to: alias.uid, state: state))
    }

    func announce(_ deletion: AccountDeletion) {
        for shard in context.shards {
            outgoing[shard, default: Outgoing()].deletions.append(.deleted(deletion, users: []))
        }
    }

    func send(_ deletion: AccountDeletion, concerning user: UserAddress) {
        outgoing[user.shard, default: Outgoing()].deletions.append(.deleted(deletion, users: [user.uid]))
    }

    /// Emits the events for other shards, and returns those for this one.
    func sendOutgoing() -> [AccountEvent] {
        let all: [ShardID: Outgoing] = exchange(&outgoing, with: [:])
        for (shard, waiting) in all.sorted(by: { $0.key < $1.key }) where shard != context.shard {
            for event in waiting.events { channels.emit(.account(event), to: shard) }
        }
        return all[context.shard]?.events ?? []
    }

    // MARK: Pointers

    func pointers(from key: NameKey, limit: Int = Limits.aliasesPerUser) throws -> [UserAddress] {
        try sql.all("SELECT shard, uid FROM account_pointers WHERE key = ? ORDER BY 1, 2 LIMIT ?", key, limit) {
            try UserAddress(shard: $0[0], uid: $0[1])
        }
    }

    func pointers(from name: ScreenName) throws -> [UserAddress] { try pointers(from: users.tombstones.key(name)) }

    func addPointer(from key: NameKey, to user: UserAddress) throws {
        try sql.run("INSERT OR IGNORE INTO account_pointers VALUES(?, ?, ?)", key, user.shard, user.uid)
    }

    func removePointer(from key: NameKey, to user: UserAddress) throws {
        try sql.run("DELETE FROM account_pointers WHERE key = ? AND shard = ? AND uid = ?", key, user.shard, user.uid)
    }

    // MARK: Aliases

    func aliases(of user: UserRow) throws -> [(address: UserAddress, state: AliasState)] {
        guard user.marks.contains(.aliases) else { return [] }
        return try sql.all("SELECT shard, twin, news FROM user_twins WHERE uid = ? ORDER BY 1, 2", user.uid) {
            try (UserAddress(shard: $0[0], uid: $0[1]), $0.record(2))
        }
    }

    func aliases(in shard: ShardID) throws -> [(uid: Int64, alias: Int64)] {
        try sql.all("SELECT uid, twin FROM user_twins WHERE shard = ? ORDER BY 1, 2", shard) { try ($0[0], $0[1]) }
    }

    /// Stores the state of an alias; `nil` forgets it.
    func keep(_ state: AliasState?, of alias: UserAddress, for uid: Int64) throws {
        try sql.run("DELETE FROM user_twins WHERE uid = ? AND shard = ? AND twin = ?", uid, alias.shard, alias.uid)
        if let state {
            try sql.run("INSERT INTO user_twins VALUES(?, ?, ?, ?)", uid, alias.shard, alias.uid, state.encoded())
            try beginUse()
        }
        try users.mark(uid, .aliases, sql.exists("SELECT 1 FROM user_twins WHERE uid = ?", uid))
    }

    func forgetAliases(of user: UserRow) throws {
        for (alias, _) in try aliases(of: user) {
            try keep(nil, of: alias, for: user.uid)
            send(nil, from: user.uid, to: alias)
        }
    }

    /// The aliases' answer to a question, if it is newer than `time`.
    func aliasAnswer(about user: UserRow, to question: Question, after time: Timestamp?) throws -> QuestionAnswer? {
        try aliases(of: user).compactMap { $0.state.answers.dropFirst(question.number).first }.newest(after: time)
    }

    /// Whether the dataset counts this account under one of the user's aliases. That is so if an alias that sorts
    /// before the user is in the dataset too.
    func isCountedElsewhere(_ user: UserRow, in dataset: DatasetID) throws -> Bool {
        let own: UserAddress = UserAddress(shard: context.shard, uid: user.uid)
        return try aliases(of: user).contains { $0.address < own && $0.state.datasets.contains(dataset) }
    }
}

extension Array {
    func pieces(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
    }
}
