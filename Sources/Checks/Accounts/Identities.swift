import Coding
import HashRing
import ShardStore

/// The pointers and twins that a shard stores, and what the current log entry has changed about who its users are.
///
/// The other parts only take notes here. ``AccountWork`` acts on them at the end of the entry.
final class Identities {
    /// What an entry has noted.
    struct Notes {
        var sightings: [(uid: Int64, sighting: Sighting)] = []
        /// Users whose observations were reverted or restored.
        var redecided: Set<Int64> = []
        /// Users whose id has to be announced.
        var identified: Set<Int64> = []
        /// Users that may have news for their twins.
        var changed: Set<Int64> = []

        var isEmpty: Bool { sightings.isEmpty && redecided.isEmpty && identified.isEmpty && changed.isEmpty }
    }

    /// What waits to be sent to one shard.
    private struct Mail {
        var pointers: [AccountEvent.Pointer] = []
        var meetings: [AccountEvent.Meeting] = []
        var letters: [AccountEvent.Letter] = []
        var deletions: [AccountEvent] = []

        var events: [AccountEvent] {
            deletions + pointers.pieces(of: Limits.rowsPerEntry).map { .pointers($0) }
                + meetings.pieces(of: Limits.rowsPerEntry).map { .meetings($0) }
                + letters.pieces(of: Limits.newsPerEvent).map { .news($0) }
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

    /// Whether any user was ever renamed, had twins or lost its id. Until then, a usual result needs no note.
    private(set) var isInUse: Bool
    private var notes: Notes = Notes()
    private var mail: [ShardID: Mail] = [:]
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

    func note(_ sightings: [(uid: Int64, sighting: Sighting)]) {
        if context.hasAccounts { notes.sightings += sightings }
    }
    func noteRedecision(of uid: Int64) { if context.hasAccounts { notes.redecided.insert(uid) } }
    func noteChange(of uid: Int64) { if isInUse { notes.changed.insert(uid) } }
    func noteForReview(_ uid: Int64) { notes.identified.insert(uid) }

    /// Withdraws the user's old id, and has the new one announced.
    func noteNewID(of user: UserRow, before: AccountID?) throws {
        guard context.hasAccounts, before != user.account else { return }
        if let before {
            point(.withdrawnID, from: ScreenName(id: before), to: user.uid)
            try forgetTwins(of: user)
        }
        notes.identified.insert(user.uid)
    }

    /// Returns what was noted since the last call.
    func takeNotes() -> Notes { exchange(&notes, with: Notes()) }
    var hasWork: Bool { !notes.isEmpty || !mail.isEmpty }

    // MARK: Sending

    func point(_ kind: AccountEvent.Pointer.Kind, from label: ScreenName, to uid: Int64) {
        let pointer = AccountEvent.Pointer(kind: kind, key: users.tombstones.key(label), uid: uid)
        mail[context.shard(of: label), default: Mail()].pointers.append(pointer)
    }

    func introduce(_ user: UserAddress, to twin: UserAddress) {
        mail[user.shard, default: Mail()].meetings.append(AccountEvent.Meeting(uid: user.uid, twin: twin))
    }

    func send(_ news: TwinNews?, from uid: Int64, to twin: UserAddress) {
        mail[twin.shard, default: Mail()].letters.append(AccountEvent.Letter(from: uid, to: twin.uid, news: news))
    }

    func announce(_ deletion: AccountDeletion) {
        for shard in context.shards { mail[shard, default: Mail()].deletions.append(.deleted(deletion, users: [])) }
    }

    func send(_ deletion: AccountDeletion, concerning user: UserAddress) {
        mail[user.shard, default: Mail()].deletions.append(.deleted(deletion, users: [user.uid]))
    }

    /// Emits the events for other shards, and returns those for this one.
    func sendMail() -> [AccountEvent] {
        let all: [ShardID: Mail] = exchange(&mail, with: [:])
        for (shard, waiting) in all.sorted(by: { $0.key < $1.key }) where shard != context.shard {
            for event in waiting.events { channels.emit(.account(event), to: shard) }
        }
        return all[context.shard]?.events ?? []
    }

    // MARK: Pointers

    func pointers(from key: NameKey, limit: Int = Limits.twinsPerUser) throws -> [UserAddress] {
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

    // MARK: Twins

    func twins(of user: UserRow) throws -> [(address: UserAddress, news: TwinNews)] {
        guard user.marks.contains(.twins) else { return [] }
        return try sql.all("SELECT shard, twin, news FROM user_twins WHERE uid = ? ORDER BY 1, 2", user.uid) {
            try (UserAddress(shard: $0[0], uid: $0[1]), $0.record(2))
        }
    }

    /// Stores the news of a twin; `nil` forgets it.
    func keep(_ news: TwinNews?, of twin: UserAddress, for uid: Int64) throws {
        try sql.run("DELETE FROM user_twins WHERE uid = ? AND shard = ? AND twin = ?", uid, twin.shard, twin.uid)
        if let news {
            try sql.run("INSERT INTO user_twins VALUES(?, ?, ?, ?)", uid, twin.shard, twin.uid, news.encoded())
            try beginUse()
        }
        try users.mark(uid, .twins, sql.exists("SELECT 1 FROM user_twins WHERE uid = ?", uid))
    }

    func forgetTwins(of user: UserRow) throws {
        for (twin, _) in try twins(of: user) {
            try keep(nil, of: twin, for: user.uid)
            send(nil, from: user.uid, to: twin)
        }
    }

    /// The twins' answer to a question, if it is newer than `time`.
    func twinsAnswer(about user: UserRow, to question: Question, after time: Timestamp?) throws -> QuestionAnswer? {
        try twins(of: user).compactMap { $0.news.answers.dropFirst(question.number).first }.newest(after: time)
    }

    /// Whether a twin that comes before the user is in the dataset too, so that the account is counted there.
    func isCountedElsewhere(_ user: UserRow, in dataset: DatasetID) throws -> Bool {
        let own: UserAddress = UserAddress(shard: context.shard, uid: user.uid)
        return try twins(of: user).contains { $0.address < own && $0.news.datasets.contains(dataset) }
    }
}

extension Array {
    fileprivate func pieces(of size: Int) -> [[Element]] {
        stride(from: 0, to: count, by: size).map { Array(self[$0...].prefix(size)) }
    }
}
