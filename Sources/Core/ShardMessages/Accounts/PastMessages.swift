import Coding
import Values

/// A query about the history of one shard's users. The node merges the answers by account. It needs state version 8.
package enum PastQuery: Hashable, Sendable, Coded {
    /// Asks the shard of these names and ids for the users that may have each. The user stored under the name itself is
    /// included only if there are others, or if the dataset `keptIn` has a row for it.
    case users([ScreenName], keptIn: DatasetID?)
    case states(uids: [Int64], asOf: Timestamp?)
    /// The users' checks since a time, and enough earlier ones to show a change. The answer may end after some of the users.
    case checks(uids: [Int64], since: Timestamp, asOf: Timestamp?)
    /// The entries of a user's lists that were there after a time, or only those that came or left since.
    case periods(uid: Int64, Question, after: Timestamp, onlyChanged: Bool, fromChunk: Int)
    /// The rows of a dataset whose users have another key than the name in the file.
    case movedRows(DatasetID, from: Int)

    private enum Tag: UInt8, CaseTag { case users = 1, states = 2, checks = 3, periods = 4, movedRows = 5 }

    /// Pointers are delivered lazily, so a query for users first waits for those in flight.
    var needs: Needs {
        switch self {
        case .users: Needs(pendingEvents: true)
        case .states, .checks, .periods, .movedRows: Needs()
        }
    }

    package func write(to writer: inout ByteWriter) {
        switch self {
        case .users(let names, let dataset): writer.put(Tag.users, names, dataset)
        case .states(let uids, let asOf): writer.put(Tag.states, uids, asOf)
        case .checks(let uids, let since, let asOf): writer.put(Tag.checks, uids, since, asOf)
        case .periods(let uid, let question, let after, let onlyChanged, let chunk):
            writer.put(Tag.periods, uid, question, after, onlyChanged, chunk)
        case .movedRows(let id, let row): writer.put(Tag.movedRows, id, row)
        }
    }

    package init(from reader: inout ByteReader) throws(CodingError) {
        switch try reader.take(Tag.self) {
        case .users: self = try .users(reader.take(), keptIn: reader.take())
        case .states: self = try .states(uids: reader.take(), asOf: reader.take())
        case .checks: self = try .checks(uids: reader.take(), since: reader.take(), asOf: reader.take())
        case .periods:
            self = try .periods(
                uid: reader.take(), reader.take(), after: reader.take(), onlyChanged: reader.take(),
                fromChunk: reader.take())
        case .movedRows: self = try .movedRows(reader.take(), from: reader.take())
        }
    }
}

/// The answer to a ``PastQuery``, in the order of its names or uids. Only what applies is set.
package struct PastResult: Hashable, Sendable, PackedRecord {
    package var users: [NamedUsers] = []
    /// `nil` for a deleted user.
    package var states: [UserState?] = []
    package var checks: [[PastCheck]] = []
    package var periods: [ListedPeriods] = []
    package var movedRows: [MovedRow] = []
    /// The chunk or the row at which to go on.
    package var next: Int?

    package init() {}

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        var result = Self()
        result.users = try coder.next(\.users)
        result.states = try coder.next(\.states)
        result.checks = try coder.next(\.checks)
        result.periods = try coder.next(\.periods)
        result.movedRows = try coder.next(\.movedRows)
        result.next = try coder.next(\.next)
        return result
    }
}

package struct NamedUsers: Hashable, Sendable, PackedRecord {
    package var candidates: [UserAddress] = []
    /// The user that a row with this name has in the dataset.
    package var kept: UserAddress?

    package init(candidates: [UserAddress] = [], kept: UserAddress? = nil) {
        self.candidates = candidates
        self.kept = kept
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(candidates: coder.next(\.candidates), kept: coder.next(\.kept))
    }
}

/// What a user's own checks have last found.
package struct UserState: Hashable, Sendable, PackedRecord {
    package var key: ScreenName
    /// Its id, and the last name that was found.
    package var mention: Mention
    package var checkedAt: Timestamp?
    /// Whether that check found the account gone or opted out.
    package var isAbsent: Bool
    /// Whether the account still had that name at the last check of the user or of an alias.
    package var hasName: Bool

    package init(key: ScreenName, mention: Mention, checkedAt: Timestamp? = nil, isAbsent: Bool, hasName: Bool) {
        self.key = key
        self.mention = mention
        self.checkedAt = checkedAt
        self.isAbsent = isAbsent
        self.hasName = hasName
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            key: coder.next(\.key), mention: coder.next(\.mention), checkedAt: coder.next(\.checkedAt),
            isAbsent: coder.next(\.isAbsent), hasName: coder.next(\.hasName))
    }
}

package struct MovedRow: Hashable, Sendable, PackedRecord {
    package var writtenName: ScreenName
    package var uid: Int64

    package init(writtenName: ScreenName, uid: Int64) {
        self.writtenName = writtenName
        self.uid = uid
    }

    package static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(writtenName: coder.next(\.writtenName), uid: coder.next(\.uid))
    }
}
