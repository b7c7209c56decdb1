import Foundation

/// What a look-up found.
public enum Verdict: String, Codable, Hashable, Sendable, CaseIterable {
    /// Anyone may send the account direct messages.
    case dm
    /// The account restricts who may send it direct messages.
    case nonDM = "non_dm"
    /// No conclusion; it ends the task like any other verdict.
    case unknown
    /// There is no such account.
    case nonexistent
    /// The account's posts are protected.
    case protected
    /// The account is suspended.
    case suspended
    /// Schema `users` only: the account's list was read.
    case listed
    /// Schema `users` only: the list is longer than the service's `maxConnections`.
    case skipped
}

/// A list of users, or a part of one.
public struct ListPart: Hashable, Sendable {
    /// The users in this part.
    public var related: [UserReference]
    /// The part's number, from 0. A list in one piece needs none.
    public var number: Int?
    /// Whether this is the last part.
    public var isLast: Bool

    /// Creates a part; by default a whole list.
    public init(_ related: [UserReference] = [], number: Int? = nil, isLast: Bool = true) {
        self.related = related
        self.number = number
        self.isLast = isLast
    }

    /// Splits the users into parts that each fit into a report, numbered from `first`. Send them in order.
    public func split(from first: Int = 0) -> [ListPart] {
        guard !related.isEmpty else { return isLast ? [ListPart(number: first)] : [] }
        return stride(from: 0, to: related.count, by: Limits.usersPerPart).enumerated().map { index, start in
            let end = min(start + Limits.usersPerPart, related.count)
            return ListPart(Array(related[start..<end]), number: first + index, isLast: isLast && end == related.count)
        }
    }
}

/// One row of a report.
public struct CheckResult: Hashable, Sendable {
    /// The user that was checked.
    public var screenName: String
    /// The account that was found under the name.
    public var accountID: String?
    /// What was found: the row's `verdict`, or its `outcome` for the schema `users`.
    public var verdict: Verdict
    /// Whether the user follows the checking account. If so, a `dm` verdict may not hold for other senders.
    public var followsChecker: Bool?
    /// When it was looked up.
    public var checkedAt: Date?
    /// A remark.
    public var note: String?
    /// Set for the schema `users`. It has users only if the outcome is ``Verdict/listed``.
    public var list: ListPart?

    /// Creates a row of the schema `users`.
    public init(screenName: String, accountID: String? = nil, outcome: Verdict, list: ListPart = ListPart()) {
        self.init(screenName: screenName, accountID: accountID, verdict: outcome)
        self.list = outcome == .listed ? list : ListPart()
    }

    /// Creates a row of the schema `verdict`.
    public init(
        screenName: String, accountID: String? = nil, verdict: Verdict, followsChecker: Bool? = nil,
        checkedAt: Date? = nil, note: String? = nil
    ) {
        self.screenName = screenName
        self.accountID = accountID
        self.verdict = verdict
        self.followsChecker = followsChecker
        self.checkedAt = checkedAt
        self.note = note
    }

    /// Whether no further row follows for this user.
    var isFinal: Bool { list?.isLast ?? true }

    /// The row's size, counted in users.
    var size: Int { max(1, list?.related.count ?? 0) }
}

extension CheckResult: Codable {
    private enum CodingKeys: String, CodingKey {
        case screenName, accountID, verdict, followsChecker, checkedAt, note, outcome, related, part, complete
    }

    /// Reads a row of either schema. A bare name is an error, because an empty list would close all its relations.
    public init(from decoder: any Decoder) throws {
        let row = try decoder.container(keyedBy: CodingKeys.self)
        let name = try row.decode(String.self, forKey: .screenName)
        let id = try row.decodeIfPresent(String.self, forKey: .accountID)
        if !row.contains(.verdict), [CodingKeys.outcome, .related, .complete, .part].contains(where: row.contains) {
            let list = try ListPart(
                row.contains(.related) ? row.decode([UserReference].self, forKey: .related) : [],
                number: row.decodeIfPresent(Int.self, forKey: .part),
                isLast: row.decodeIfPresent(Bool.self, forKey: .complete) ?? true)
            let outcome = try row.decodeIfPresent(Verdict.self, forKey: .outcome) ?? .listed
            self.init(screenName: name, accountID: id, outcome: outcome, list: list)
        } else {
            try self.init(
                screenName: name, accountID: id, verdict: row.decode(Verdict.self, forKey: .verdict),
                followsChecker: row.decodeIfPresent(Bool.self, forKey: .followsChecker),
                checkedAt: row.decodeIfPresent(Date.self, forKey: .checkedAt),
                note: row.decodeIfPresent(String.self, forKey: .note))
        }
    }

    /// Writes the fields of the row's schema.
    public func encode(to encoder: any Encoder) throws {
        var row = encoder.container(keyedBy: CodingKeys.self)
        try row.encode(screenName, forKey: .screenName)
        try row.encodeIfPresent(accountID, forKey: .accountID)
        if let list {
            try row.encode(verdict, forKey: .outcome)
            guard verdict == .listed else { return }
            try row.encode(list.related, forKey: .related)
            try row.encodeIfPresent(list.number, forKey: .part)
            try row.encode(list.isLast, forKey: .complete)
        } else {
            try row.encode(verdict, forKey: .verdict)
            try row.encodeIfPresent(followsChecker, forKey: .followsChecker)
            try row.encodeIfPresent(checkedAt, forKey: .checkedAt)
            try row.encodeIfPresent(note, forKey: .note)
        }
    }
}

/// The body of a report.
public struct Report: Codable, Hashable, Sendable {
    /// The rows.
    public var results: [CheckResult]
    /// Whether to give back the users that are not reported.
    public var release: Bool

    /// Creates a report.
    public init(results: [CheckResult], release: Bool = false) {
        self.results = results
        self.release = release
    }
}

/// The answer to a report; the four counts add up to the rows sent.
public struct Receipt: Decodable, Hashable, Sendable {
    /// A row that was refused.
    public struct Rejected: Decodable, Hashable, Sendable {
        /// The row's index in the report, from 0.
        public let index: Int
        /// The row's screen name, if it could be read.
        public let screenName: String?
        /// Why: `notInBucket`, `accountMismatch`, `conflictsWithEarlier`, ...
        public let reason: String
        /// The malformed field, if any.
        public let field: String?

        package init(index: Int, screenName: String?, reason: String, field: String? = nil) {
            self.index = index
            self.screenName = screenName
            self.reason = reason
            self.field = field
        }

        /// The reason with its field.
        package var explanation: String { field.map { "\(reason) (\($0))" } ?? reason }
    }

    /// Rows stored.
    public let accepted: Int
    /// Rows that were known already.
    public let replayed: Int
    /// Rows about users that were deleted meanwhile.
    public let discarded: Int
    /// Rows refused.
    public let rejected: [Rejected]
    /// Users still to be reported.
    public let remaining: Int
    /// `open`, `done` or `released`.
    public let state: String

    package init(accepted: Int, rejected: [Rejected] = [], remaining: Int, state: String) {
        self.accepted = accepted
        replayed = 0
        discarded = 0
        self.rejected = rejected
        self.remaining = remaining
        self.state = state
    }
}
