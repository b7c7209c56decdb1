import ShardStore

/// What accounts say about themselves, for the datasets that ask for details. A shard does not look into a profile.
///
/// A user has at most one, from its last result. Nothing else refers to it, so erasing it leaves no copy.
final class Profiles {
    static let table: String = """
        CREATE TABLE profiles(
            uid INTEGER PRIMARY KEY, lease INTEGER NOT NULL, at INTEGER NOT NULL, profile TEXT NOT NULL
        ) STRICT;
        """

    private let context: ShardContext
    /// Whether the table has had a row; `nil` until it was read. A shard without profiles spends no time on them.
    private var hasRows: Bool?

    init(_ context: ShardContext) { self.context = context }

    func isInUse() throws -> Bool {
        guard context.hasJobs else { return false }
        hasRows = try hasRows ?? (context.sql.value("SELECT uid FROM profiles LIMIT 1") as Int64? != nil)
        return hasRows == true
    }

    /// Empty if the volunteer has sent none, although it was asked to.
    func profile(of uid: Int64) throws -> String? {
        try isInUse() ? context.sql.value("SELECT profile FROM profiles WHERE uid = ?", uid) : nil
    }

    func savedAt(_ uid: Int64) throws -> Timestamp? {
        try context.sql.value("SELECT at FROM profiles WHERE uid = ?", uid)
    }

    func save(_ profile: String, of uid: Int64, from lease: Lease) throws {
        hasRows = true
        try context.sql.run("REPLACE INTO profiles VALUES(?, ?, ?, ?)", uid, lease.number, context.now, profile)
    }

    func erase(_ uid: Int64) throws {
        if try isInUse() { try context.sql.run("DELETE FROM profiles WHERE uid = ?", uid) }
    }

    func erase(_ uid: Int64, from lease: Lease) throws {
        if try isInUse() { try context.sql.run("DELETE FROM profiles WHERE uid = ? AND lease = ?", uid, lease.number) }
    }
}

extension Datasets {
    /// Whether any dataset asks for details.
    var asksForDetails: Bool { isInUse && liveParts.contains { $0.detailsSince != nil } }

    /// From when on every lease has asked for the user's profile; `nil` if no dataset wants it.
    func detailsSince(of uid: Int64) throws -> Timestamp? {
        try tables.accounts(of: uid).compactMap { unlessDropped($0.dataset)?.detailsSince }.min()
    }
}

/// Decides what becomes of the profile that a result brings, or lacks.
struct ProfileKeeping: ShardPart {
    /// A result without a profile leaves one of this age alone: it is probably a second vote of the same check.
    private static let sameCheckSeconds: Int = 86_400

    let stores: Stores

    func take(_ profile: String?, with row: ObservationRow, of uid: Int64, from lease: Lease) throws {
        guard let since = try datasets.detailsSince(of: uid), let user = try users.find(uid: uid) else { return }
        guard row.showsProfile, try !hasLeft(user, since: lease.granted) else {
            return try datasets.profiles.erase(uid)
        }
        if let profile {
            try datasets.profiles.save(profile, of: uid, from: lease)
        } else if lease.granted <= since {
            // The lease is older than the wish, so the account is asked again.
            datasets.noteDoubt(about: uid)
        } else if try datasets.profiles.savedAt(uid).map({ $0.adding(seconds: Self.sameCheckSeconds) < context.now })
            != false
        {
            try datasets.profiles.save("", of: uid, from: lease)
        }
    }

    /// Whether any question has found since then that the account is gone, or an alias that it has opted out.
    func hasLeft(_ user: UserRow, since time: Timestamp) throws -> Bool {
        try Question.allCases.contains { question in
            let own: Observation? = try observations.findings(of: user, on: question).decision
            return try own.map { $0.at >= time && !$0.row.showsProfile } == true
                || identities.aliasAnswer(about: user, to: question, after: time)?.flags.contains(.optedOut) == true
        }
    }
}

extension ObservationRow {
    /// Whether it has found an account that may be shown.
    var showsProfile: Bool { verdict != .nonexistent && verdict != .suspended && !details.isOptedOut }
}

extension AccountAnswer {
    /// Whether the last check has found an account that may be shown.
    package var showsProfile: Bool {
        checkedAt != nil && verdict != .nonexistent && verdict != .suspended
            && flags.isDisjoint(with: [.optedOut, .nonexistent, .suspended])
    }
}
