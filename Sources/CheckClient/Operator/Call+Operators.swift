import Foundation

/// An administrator of the cluster.
public struct Operator: Decodable, Hashable, Sendable {
    /// `[a-z0-9][a-z0-9-]{0,31}`.
    public let name: String
    /// When it was made.
    public let createdAt: Date
    /// The time of the last use, up to an hour out of date; `nil` if never used.
    public let lastUsedAt: Date?
    /// For the founding operator, the node whose removal revokes it.
    public let node: String?
}

/// An operator's token; it is not shown again.
public struct OperatorToken: Decodable, Hashable, Sendable {
    /// The operator's name.
    public let name: String
    /// `op-NAME.SECRET`, as ``Credential/init(token:)`` reads it.
    public let token: String
}

/// The body of a request for an operator.
struct OperatorRequest: Codable, Hashable, Sendable {
    var name: String
}

extension Call where Answer == Page<Operator> {
    /// All operators.
    public static var operators: Call { Call(.GET, "v1", "operators") }
}

extension Call where Answer == OperatorToken {
    /// Creates an operator. Repeating the call within ten minutes, before the token is used, returns a new token.
    public static func createOperator(_ name: String) -> Call {
        Call(.POST, "v1", "operators", body: OperatorRequest(name: name))
    }
}

extension Call where Answer == Done {
    /// Revokes an operator and invalidates its token.
    public static func revokeOperator(_ name: String) -> Call { Call(.DELETE, "v1", "operators", name) }
}
