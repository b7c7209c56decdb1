import Foundation

/// A relation of a user, for the time in which it was valid.
public struct Relation: Decodable, Hashable, Sendable {
    /// The service whose list has it.
    public let service: String
    /// The user at the other end.
    public let screenName: String
    /// `out` if the other user is in this user's list; `in` if this user is in the other's.
    public let direction: String
    /// When a list first had it.
    public let validFrom: Date
    /// When it was closed; `nil` if it is still valid.
    public let validTo: Date?
    /// The client that reported it.
    public let client: String
    /// The lease under which it was reported.
    public let lease: String
}

/// What became of the names in a service's lists.
public struct DiscoveryCounts: Decodable, Hashable, Sendable {
    /// Names that are not processed yet.
    public let underWay: Int
    /// Users that discovery has added or marked.
    public let discovered: Int
    /// Names that were not marked, by reason.
    public let leftOut: [String: Int]
}

extension Call where Answer == Page<Relation> {
    /// A user's relations: those that were valid at `asOf` (RFC 3339), or else all, closed ones too.
    public static func relations(
        of screenName: String, service: String? = nil, direction: String? = nil, asOf: String? = nil
    ) -> Call {
        Call(.GET, "v1", "users", screenName, "relations").asking("service", service).asking("direction", direction)
            .asking("asOf", asOf)
    }
}
