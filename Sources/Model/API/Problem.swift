/// An error response of a node (RFC 9457).
public struct Problem: Model {
    /// `urn:dmcheck:problem:SLUG`.
    @Field(.oneOf(ProblemKind.allCases.map { Problem.prefix + $0.rawValue })) public var type = ""
    /// The kind of problem in words.
    @Always public var title: String? = nil
    /// The HTTP status.
    public var status = 0
    /// An explanation of this occurrence.
    @Always public var detail: String? = nil
    /// The field that is at fault, as a path.
    public var field: String?
    /// How long to wait before retrying.
    @Field(.whole) public var retryAfterSeconds: Double? = nil
    /// `notApplied` or `unknown`, on 500, 503 and 504.
    @Field(.oneOf(["notApplied", "unknown"])) public var outcome: String? = nil
    /// Why the node is not ready, or why a dataset is not deleted, one sentence each.
    public var reasons: [String]?
    /// `true` on a 429 for a throttled client. Without it, a 429 is a limit on requests.
    public var throttled: Bool?
    /// On the refusal of a file: the command's options that would read it, or an empty text if none are known.
    public var readingOptions: String?
    /// On the refusal of a file: the values of `refused` for the places that seem to say who has refused.
    public var possibleRefusals: [String]?
    /// The same for `contactedColumn`.
    public var possibleContacts: [String]?

    package static let schemaNote =
        "RFC 9457; field: the offending field as a path; outcome: on 500, 503 and 504; throttled: on a 429 for a throttled client; "
        + "readingOptions: on the refusal of a file; possibleRefusals, possibleContacts: the values of refused and "
        + "contactedColumn that it asks about"
    package init() {}

    /// Creates a problem.
    public init(
        slug: String, status: Int, title: String? = nil, detail: String? = nil, field: String? = nil,
        retryAfterSeconds: Double? = nil, outcome: String? = nil
    ) {
        type = Self.prefix + slug
        self.title = title
        self.status = status
        self.detail = detail
        self.field = field
        self.retryAfterSeconds = retryAfterSeconds
        self.outcome = outcome
    }

    private static let prefix = "urn:dmcheck:problem:"

    /// The last part of `type`, such as `lease-gone`; empty if the type is not one of dmcheck's.
    public var slug: String {
        type.hasPrefix(Self.prefix) ? String(type.dropFirst(Self.prefix.count)) : ""
    }

    /// `nil` for a problem that this version does not know.
    package var kind: ProblemKind? { ProblemKind(rawValue: slug) }
}

/// The last part of a problem's `type`; there is exactly one status for each.
package enum ProblemKind: String, CaseIterable, Sendable {
    case invalidRequest = "invalid-request"
    case unauthenticated
    case forbidden
    case identityTaken = "identity-taken"
    case inviteRequired = "invite-required"
    case quarantined
    case leaseNotYours = "lease-not-yours"
    case notFound = "not-found"
    case methodNotAllowed = "method-not-allowed"
    case requestTimeout = "request-timeout"
    case conflict
    case leaseGone = "lease-gone"
    case tooLarge = "too-large"
    case unsupportedMediaType = "unsupported-media-type"
    case invalidFields = "invalid-fields"
    case idempotencyMismatch = "idempotency-mismatch"
    case rateLimited = "rate-limited"
    case headersTooLarge = "headers-too-large"
    case internalError = "internal"
    case unavailable
    case timeout

    package var status: Int {
        switch self {
        case .invalidRequest: 400
        case .unauthenticated: 401
        case .forbidden, .identityTaken, .inviteRequired, .quarantined, .leaseNotYours: 403
        case .notFound: 404
        case .methodNotAllowed: 405
        case .requestTimeout: 408
        case .conflict: 409
        case .leaseGone: 410
        case .tooLarge: 413
        case .unsupportedMediaType: 415
        case .invalidFields, .idempotencyMismatch: 422
        case .rateLimited: 429
        case .headersTooLarge: 431
        case .internalError: 500
        case .unavailable: 503
        case .timeout: 504
        }
    }

    package var title: String {
        switch self {
        case .invalidRequest: "The request cannot be understood"
        case .unauthenticated: "Not authenticated"
        case .forbidden: "Not allowed"
        case .identityTaken: "This identity belongs to someone else"
        case .inviteRequired: "An invite is required"
        case .quarantined: "This client is quarantined"
        case .leaseNotYours: "The lease belongs to another client"
        case .notFound: "Not found"
        case .methodNotAllowed: "Method not allowed"
        case .requestTimeout: "The request took too long to arrive"
        case .conflict: "The operation does not fit the state"
        case .leaseGone: "The lease has ended"
        case .tooLarge: "Too large"
        case .unsupportedMediaType: "Unsupported media type"
        case .invalidFields: "A field is missing, unknown or out of range"
        case .idempotencyMismatch: "The idempotency key was used with another body"
        case .rateLimited: "Too many requests"
        case .headersTooLarge: "The head of the request is too large"
        case .internalError: "Internal error"
        case .unavailable: "Unavailable"
        case .timeout: "Not answered in time"
        }
    }
}
