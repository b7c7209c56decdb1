import Foundation

/// How to mark users while adding them.
public struct Mark: Codable, Hashable, Sendable {
    /// The service to check them for.
    public var service: String
    /// `normal` (when left out) or `urgent`.
    public var priority: String?

    /// Creates a mark.
    public init(service: String, priority: String? = nil) {
        self.service = service
        self.priority = priority
    }
}

/// The body of a request to add users.
public struct Addition: Codable, Hashable, Sendable {
    /// The users.
    public var users: [UserReference]
    /// How to mark the users; `nil` leaves them unmarked.
    public var mark: Mark?

    /// Creates a request body.
    public init(users: [UserReference], mark: Mark? = nil) {
        self.users = users
        self.mark = mark
    }
}

/// The result of adding users.
public struct ImportOutcome: Decodable, Hashable, Sendable {
    /// A rejected row.
    public struct InvalidRow: Decodable, Hashable, Sendable {
        /// The row's line, from 1; a CSV's header is line 1.
        public let line: Int
        /// The rejected value, possibly shortened.
        public let value: String?
        /// Why the row was rejected.
        public let reason: String
    }

    /// New users.
    public let added: Int
    /// Users that already existed.
    public let existing: Int
    /// New tasks.
    public let marked: Int
    /// Users of another platform than the service's: stored, but not marked. `nil` from a node that knows only X.
    public let unsuitableCount: Int?
    /// Rows that were not taken.
    public let invalidCount: Int
    /// The first 100 rejected rows.
    public let invalid: [InvalidRow]
}

/// A user in a listing.
public struct UserRow: Decodable, Hashable, Sendable {
    /// The screen name.
    public let screenName: String
    /// The account id, if known.
    public let accountID: String?
    /// `unmarked`, `pending`, `bucketed`, `leased`, `done` or `failed`.
    public let state: String
    /// `normal` or `urgent`; `nil` for a user that is not marked.
    public let priority: String?
    /// Attempts so far.
    public let attempt: Int?
    /// Why it failed, if it did.
    public let reason: String?
}

/// A user with its tasks and verdict history.
public struct UserRecord: Decodable, Hashable, Sendable {
    /// A task of the user.
    public struct Task: Decodable, Hashable, Sendable {
        /// The service.
        public let service: String
        /// `unmarked`, `pending`, `bucketed`, `leased`, `done` or `failed`.
        public let state: String
        /// `normal` or `urgent`; `nil` for a user that is not marked.
        public let priority: String?
        /// Attempts so far.
        public let attempt: Int?
        /// Why it failed, if it did.
        public let reason: String?
    }

    /// A client's report of an account id that differs from the stored one.
    public struct AccountMismatch: Decodable, Hashable, Sendable {
        /// The reported account id.
        public let accountID: String
        /// The id of the reporting client.
        public let client: String
        /// The time of the report.
        public let at: Date
    }

    /// A verdict with its period of validity and its sources.
    public struct VerdictPeriod: Decodable, Hashable, Sendable {
        /// The service.
        public let service: String
        /// The verdict.
        public let verdict: String
        /// Whether the user follows the checking account, so that the verdict may not hold for other senders.
        public let conditional: Bool
        /// The start of the period.
        public let validFrom: Date
        /// The end of the period; `nil` if the verdict is still valid.
        public let validTo: Date?
        /// The clients that reported the verdict.
        public let clients: [String]
        /// The leases under which it was reported.
        public let leases: [String]
    }

    /// The screen name.
    public let screenName: String
    /// The account id, if known.
    public let accountID: String?
    /// When it was added.
    public let addedAt: Date
    /// Other accounts that clients found under the name; `nil` from older nodes.
    public let accountMismatches: [AccountMismatch]?
    /// The user's tasks.
    public let tasks: [Task]
    /// Current and past verdicts, oldest first.
    public let verdicts: [VerdictPeriod]
    /// The newest 100 relations.
    public let relations: [Relation]?
    /// The distance from an imported user, which has depth 0.
    public let depth: Int?
}

/// A log entry: a time, a kind, and fields that depend on the kind.
public struct Event: Decodable, Hashable, Sendable {
    /// When it happened.
    public let at: Date
    /// What happened.
    public let kind: String
    /// The remaining fields.
    public let fields: [String: JSONValue]

    private enum CodingKeys: String, CodingKey { case at, kind }

    /// Reads the two known fields and keeps the others.
    public init(from decoder: any Decoder) throws {
        let container = try decoder.container(keyedBy: CodingKeys.self)
        at = try container.decode(Date.self, forKey: .at)
        kind = try container.decode(String.self, forKey: .kind)
        fields = try [String: JSONValue](from: decoder).filter { $0.key != "at" && $0.key != "kind" }
    }
}
