import Foundation

package struct ReportResults: APIOperation {
    package static let endpoint = Endpoint<Receipt>(
        Self(), .POST, "/v1/leases/{lease}/results", "Report results; rows are judged one by one", access: .client,
        body: .results, answers: .json(200, "The outcome of each row"), problems: [.leaseNotYours, .leaseGone])
    @Path package var lease = ""
    @Body package var report = Report()
}

extension Call {
    /// Reports on users of a lease.
    public static func report(_ lease: String, _ report: Report) -> Self where Answer == Receipt {
        Self(ReportResults(lease: lease, report: report))
    }
}

/// The body of a report.
public struct Report: Model {
    /// The rows.
    @Field(.rows) public var results: [CheckResult] = []
    /// Whether to give back the users that are not reported.
    @Field(note: "give back what is not reported; false if not given") public var release = false

    package init() {}

    /// Creates a report.
    public init(results: [CheckResult], release: Bool = false) {
        self.results = results
        self.release = release
    }
}

/// One row of a report.
public struct CheckResult: Hashable, Sendable {
    /// The user that was checked.
    @Field(.valid(.screenName)) public var screenName = ""
    /// The account that was found under the name.
    @Field(.valid(.accountID), note: "must be of the same platform as screenName")
    public var accountID: String? = nil
    /// The name that the account has now.
    @Field(note: "a text that is no valid name is ignored")
    public var currentName: String? = nil
    /// What was found: the row's `verdict`, or its `outcome` for the schema `users`.
    @Field(.valid(.verdictOf(schema: "verdict"))) public var verdict = Verdict.unknown
    /// Whether the user follows the checking account. If so, a `dm` verdict may not hold for other senders.
    public var followsChecker: Bool?
    /// When it was looked up.
    @Field(note: "when the account was looked up") public var checkedAt: Date? = nil
    /// A remark.
    @Field(.length(0...CheckResult.noteBytes), note: "at most \(CheckResult.noteBytes) bytes in UTF-8")
    public var note: String? = nil
    /// What else the checker found: `followingOnly`, `demo`, `conditional`, `optedOut` or `listShort`. A node ignores other
    /// words.
    public var flags: [String] = []
    /// What the account says about itself. Send it only for a user with ``Lease/User/wantsProfile``.
    @Field(note: "only for a user with wantsProfile; in a list on the row that completes it")
    public var profile: AccountProfile? = nil
    /// Set for the schema `users`. It has users only if the outcome is ``Verdict/listed``.
    public var list: ListPart?
    /// Further optional fields by name. In JSON they are members of the row itself.
    public var details: [String: JSONValue] = [:]

    /// The fields that ``details`` may have. To add a field to results, add an entry here:
    ///
    /// ```swift
    /// FieldDescription("language", .optional(.text), .length(2...8), note: "the language of the profile")
    /// ```
    ///
    /// The shape is a text, an integer, a number, a flag or a time, and the rule a range, a length or a choice of words.
    /// The node then validates, stores and shows the field.
    package static let detailFields: [FieldDescription] = [
        FieldDescription(
            "listSize", .optional(.integer), .range(0...Int(Int32.max)),
            note:
                "the length of a list, by the account's profile; for a skipped list, or on the row that completes one"),
        FieldDescription(
            "hidden", .optional(.integer), .range(0...Int(Int32.max)),
            note: "the accounts that a list leaves out because they have opted out; on the row that completes it"),
        FieldDescription(
            "ties", .optional(.integer), .range(0...3),
            note:
                "only within dmcheck check, on X: 1 if the account follows the token's owner, plus 2 if the owner follows it"
        ),
    ]

    /// The maximum size of a note.
    package static let noteBytes = 200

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

    /// The same row with these flags.
    package func flagged(_ flags: [String]) -> CheckResult {
        var row = self
        row.flags = flags
        return row
    }

    /// The same row with this ``currentName``.
    package func named(_ name: String?) -> CheckResult {
        var row: CheckResult = self
        row.currentName = name
        return row
    }

    /// The same row with this ``profile``.
    package func described(by profile: AccountProfile?) -> CheckResult {
        var row: CheckResult = self
        row.profile = profile
        return row
    }

    /// Whether no further row follows for this user.
    package var isFinal: Bool { list?.isLast ?? true }

    /// The row's size, counted in users.
    package var size: Int { max(1, list?.related.count ?? 0) }
}

extension CheckResult: Codable {
    private enum CodingKeys: String, CodingKey {
        case screenName, accountID, verdict, followsChecker, checkedAt, note, outcome, related, part, complete, flags
        case currentName, profile
    }

    /// Reads a row of either schema. A bare name is an error, because an empty list would close all its relations.
    public init(from decoder: any Decoder) throws {
        let row = try decoder.container(keyedBy: CodingKeys.self)
        let name = try row.decode(String.self, forKey: .screenName)
        let id = try row.decodeIfPresent(String.self, forKey: .accountID)
        if !row.contains(.verdict), [CodingKeys.outcome, .related, .complete, .part].contains(where: row.contains) {
            let list = try ListPart(
                row.contains(.related) ? row.decode([RelatedUser].self, forKey: .related).map(\.reference) : [],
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
        if let text = try? row.decode(String.self, forKey: .flags) {
            flags = text.split(separator: " ").map(String.init)
        } else {
            flags = try row.decodeIfPresent([String].self, forKey: .flags) ?? []
        }
        currentName = try row.decodeIfPresent(String.self, forKey: .currentName)
        profile = try row.decodeIfPresent(AccountProfile.self, forKey: .profile)
        details = try [String: JSONValue](Self.detailFields, from: decoder)
    }

    /// Writes the fields of the row's schema.
    public func encode(to encoder: any Encoder) throws {
        var row = encoder.container(keyedBy: CodingKeys.self)
        try row.encode(screenName, forKey: .screenName)
        try row.encodeIfPresent(accountID, forKey: .accountID)
        try row.encodeIfPresent(currentName, forKey: .currentName)
        try row.encodeIfPresent(profile, forKey: .profile)
        if !flags.isEmpty { try row.encode(flags, forKey: .flags) }
        try details.encodeSorted(to: encoder)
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

extension CheckResult: Shaped {
    /// The OpenAPI shape, with one alternative for each schema. Properties that are not named here are in both.
    package static var shape: Shape {
        let flags = FieldDescription(
            "flags", .optional(.list(.text)),
            note: "followingOnly, demo, conditional, optedOut or listShort; other words are ignored")
        let fields =
            FieldDescription.all(of: CheckResult(screenName: "", verdict: .unknown), except: "list", "details", "flags")
            + [flags] + detailFields
        let shared = fields.filter { $0.name != "verdict" && $0.name != "followsChecker" }
        return .either([(.object(fields), nil), (.object(shared + ListPart.fields), nil)])
    }
}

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

extension Verdict: Shaped { package static var shape: Shape { .text } }

/// A list of users, or a part of one.
public struct ListPart: Hashable, Sendable {
    /// The users in this part. One without a name has the name `id:ID`.
    public var related: [UserReference]
    /// The part's number, from 0. A list in one piece needs none.
    public var number: Int?
    /// Whether this is the last part.
    public var isLast: Bool

    /// Users in one part of a list, and in one report of lists. With the longest names and ids that is 200 KiB.
    package static let maximumUsers = 500
    package static let numbers = 0...Int(Int32.max)

    /// The JSON fields of a part.
    fileprivate static let fields = [
        FieldDescription("outcome", .optional(.text), .valid(.verdictOf(schema: "users")), note: "listed if not given"),
        FieldDescription("related", .optional(.list(RelatedUser.shape))),
        FieldDescription("part", .optional(.integer), .range(numbers), note: "0 if not given; parts come in order"),
        FieldDescription("complete", .flag, note: "true if not given; false in every part but the last"),
    ]

    /// Creates a part; by default a whole list.
    public init(_ related: [UserReference] = [], number: Int? = nil, isLast: Bool = true) {
        self.related = related
        self.number = number
        self.isLast = isLast
    }

    /// Splits the users into parts that each fit into a report, numbered from `first`. Send them in order.
    public func split(from first: Int = 0) -> [ListPart] {
        guard !related.isEmpty else { return isLast ? [ListPart(number: first)] : [] }
        return stride(from: 0, to: related.count, by: Self.maximumUsers).enumerated().map { index, start in
            let end = min(start + Self.maximumUsers, related.count)
            return ListPart(Array(related[start..<end]), number: first + index, isLast: isLast && end == related.count)
        }
    }
}

/// An entry of a list as it is sent.
struct RelatedUser: Model {
    var screenName: String?
    @Field(.valid(.accountID)) var accountID: String? = nil

    static let schemaNote: String = "an entry has a name, an id or both; a name that is not valid is ignored"

    var reference: UserReference {
        UserReference(screenName: screenName ?? accountID.map { "id:" + $0 } ?? "", accountID: accountID)
    }
}

/// The answer to a report; the four counts add up to the rows sent.
public struct Receipt: Model {
    /// A row that was refused.
    public struct Rejected: Model {
        /// The row's index in the report, from 0.
        public var index = 0
        /// The row's screen name, if it could be read.
        @Always public var screenName: String? = nil
        /// Why: `notInBucket`, `accountMismatch`, `conflictsWithEarlier`, ...
        @Field(
            .oneOf([
                "notInBucket", "invalidVerdict", "invalidScreenName", "accountMismatch", "malformedRow",
                "conflictsWithEarlier",
            ]))
        public var reason = ""
        /// The malformed field, if any.
        public var field: String?

        package static let schemaName = "RejectedRow"
        package init() {}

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
    public var accepted = 0
    /// Rows that were known already.
    public var replayed = 0
    /// Rows about users that were deleted meanwhile.
    public var discarded = 0
    /// Rows refused.
    public var rejected: [Rejected] = []
    /// Users still to be reported.
    public var remaining = 0
    /// `open`, `done` or `released`.
    @Field(.oneOf(["open", "done", "released"])) public var state = ""

    package static let schemaNote =
        "accepted, replayed, discarded and rejected are disjoint and add up to the rows sent"
    package init() {}
}

/// A verdict with its period of validity and its sources.
public struct VerdictPeriod: Model {
    /// The service.
    public var service = ""
    /// The verdict.
    @Field(.valid(.verdict)) public var verdict = ""
    /// Whether the user follows the checking account, so that the verdict may not hold for other senders.
    public var conditional = false
    /// The start of the period.
    public var validFrom = Date.distantPast
    /// The end of the period; `nil` if the verdict is still valid.
    @Nullable public var validTo: Date? = nil
    /// The clients that reported the verdict.
    public var clients: [String] = []
    /// The leases under which it was reported.
    public var leases: [String] = []
    /// The flags of the result that made it valid; `nil` if it has none.
    public var flags: [String]?

    package static let schemaName = "Verdict"
    package static let schemaNote =
        "the verdict from validFrom until validTo, which is null while it is current; "
        + "clients and leases: its sources"
    package init() {}
}

/// What one client said about one user.
public struct ClientObservation: Model {
    /// The client's id.
    public var client = ""
    /// The lease's id.
    public var lease = ""
    /// When it was reported.
    public var at = Date.distantPast
    /// The user.
    public var screenName = ""
    /// The service.
    public var service = ""
    /// The verdict or outcome.
    @Field(.valid(.verdict)) public var verdict = ""
    /// Whether the user follows the checking account.
    public var followsChecker = false
    /// The client's remark.
    public var note: String?
    /// The result's flags; `nil` if it has none.
    public var flags: [String]?
    /// `current` if the current verdict rests on it; else `unused` or `reverted`.
    @Field(.valid(.observationStatus)) public var status = ""

    package static let schemaName = "Observation"
    package static let schemaNote = "status: current if the user's verdict rests on it"
    package init() {}
}

/// A model that shows a result, with that result's ``CheckResult/details``. In JSON both are one flat object.
@dynamicMemberLookup
public struct Detailed<Base: Codable & Hashable & Sendable>: Codable, Hashable, Sendable {
    /// The fields that every result has.
    public var base: Base
    /// The further fields that the checker reported.
    public var details: [String: JSONValue]

    package init(_ base: Base, details: [String: JSONValue]) {
        self.base = base
        self.details = details
    }

    /// A field of ``base``.
    public subscript<Value>(dynamicMember field: KeyPath<Base, Value>) -> Value { base[keyPath: field] }

    /// Reads one flat object.
    public init(from decoder: any Decoder) throws {
        try self.init(Base(from: decoder), details: .init(CheckResult.detailFields, from: decoder))
    }

    /// Writes one flat object.
    public func encode(to encoder: any Encoder) throws {
        try base.encode(to: encoder)
        try details.encodeSorted(to: encoder)
    }
}

extension Detailed: Shaped, Model where Base: Model {
    package static var schemaName: String { Base.schemaName }
    package static var schemaNote: String { Base.schemaNote }
    package static var schemaFields: [FieldDescription] { Base.schemaFields + CheckResult.detailFields }
    package init() { self.init(Base(), details: [:]) }
}
