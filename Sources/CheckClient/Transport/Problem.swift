/// An error response of a node (RFC 9457).
public struct Problem: Codable, Hashable, Sendable {
    /// `urn:dmcheck:problem:SLUG`.
    public let type: String
    /// The kind of problem in words.
    public let title: String?
    /// The HTTP status.
    public let status: Int
    /// An explanation of this occurrence.
    public let detail: String?
    /// The field that is at fault, as a path.
    public let field: String?
    /// How long to wait before retrying.
    public let retryAfterSeconds: Double?
    /// `notApplied` or `unknown`, on 500, 503 and 504.
    public let outcome: String?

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
}
