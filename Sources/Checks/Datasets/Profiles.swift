import ShardStore

/// What accounts say about themselves, for the datasets that ask for details. A shard does not look into a profile.
///
/// A user has at most one, from its last result. Nothing else refers to it, so erasing it leaves no copy.
final class Profiles {
    static let table: String = """
        CREATE TABLE profiles(uid INTEGER PRIMARY KEY, lease INTEGER NOT NULL, profile TEXT NOT NULL) STRICT;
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

    func save(_ profile: String, of uid: Int64, from lease: Lease) throws {
        hasRows = true
        try context.sql.run("REPLACE INTO profiles VALUES(?, ?, ?)", uid, lease.number, profile)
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

    /// Takes the profile that came with a result, if a dataset wants it. It replaces the last one, also if it is missing.
    func take(_ profile: String?, with row: ObservationRow, of uid: Int64, from lease: Lease) throws {
        guard let since = try detailsSince(of: uid) else { return }
        guard row.showsProfile else { return try profiles.erase(uid) }
        if profile != nil || lease.granted > since {
            try profiles.save(profile ?? "", of: uid, from: lease)
        } else {
            // The lease is older than the wish, so the account is asked again.
            noteDoubt(about: uid)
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
