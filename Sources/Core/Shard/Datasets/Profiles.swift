import AnswerRules
import ShardMessages
import ShardStore
import Values

/// Stores display names, bios and counts for the datasets that ask for details. A profile is opaque text here.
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
        guard context.version.includes(.profiles) else { return false }
        hasRows = try hasRows ?? (context.sql.value("SELECT uid FROM profiles LIMIT 1") as Int64? != nil)
        return hasRows == true
    }

    /// The user's profile. It is empty if the volunteer was asked for one and sent none.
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

    /// The time since which every lease has requested the user's profile; `nil` if no dataset wants it.
    func detailsSince(of uid: Int64) throws -> Timestamp? {
        try tables.accounts(of: uid).compactMap { unlessDropped($0.dataset)?.detailsSince }.min()
    }
}

/// Stores or erases a user's profile when a result arrives.
struct ProfileKeeping: UsesUsers, UsesObservations, UsesDatasets, UsesIdentities {
    /// A result without a profile does not overwrite a profile younger than this. It probably only confirms the same
    /// check.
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
            // The lease was granted before the dataset asked for details, so the account must be checked again.
            datasets.noteDoubt(about: uid)
        } else if try datasets.profiles.savedAt(uid).map({ $0.adding(seconds: Self.sameCheckSeconds) < context.now })
            != false
        {
            try datasets.profiles.save("", of: uid, from: lease)
        }
    }

    /// Whether a check since that time has found the account gone or opted out. For aliases, only an opt-out counts.
    func hasLeft(_ user: UserRow, since time: Timestamp) throws -> Bool {
        let others = try AnswerReader(stores: stores).checksOfOtherServices(of: user)
        if others.contains(where: { $0.at >= time && !$0.row.showsProfile }) { return true }
        return try Question.allCases.contains { question in
            let own: Observation? = try observations.findings(of: user, on: question).decision
            return try own.map { $0.at >= time && !$0.row.showsProfile } == true
                || identities.aliasAnswer(about: user, to: question, after: time)?.flags.contains(.optedOut) == true
        }
    }
}

extension ObservationRow {
    /// Whether this result found an account that exists and has not opted out, so that its profile may be shown.
    var showsProfile: Bool { AccountAbsence(verdict: verdict, isOptedOut: details.isOptedOut) == nil }
}
