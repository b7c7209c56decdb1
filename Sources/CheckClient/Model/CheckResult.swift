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
}

/// One row of a report.
public struct CheckResult: Codable, Hashable, Sendable {
    /// The user that was checked.
    public var screenName: String
    /// The account that was found under the name.
    public var accountID: String?
    /// What was found.
    public var verdict: Verdict
    /// Whether the user follows the checking account. If so, a `dm` verdict may not hold for other senders.
    public var followsChecker: Bool?
    /// When it was looked up.
    public var checkedAt: Date?
    /// A remark.
    public var note: String?

    /// Creates a result.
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
