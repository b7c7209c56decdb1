import Foundation

package struct ListOperators: APIOperation {
    package static let endpoint = Endpoint<Page<Operator>>(
        Self(), .GET, "/v1/operators", "All operators", access: .operator, answers: .json(200, "A page of operators"))
}

package struct CreateOperator: APIOperation {
    package static let endpoint = Endpoint<OperatorToken>(
        Self(), .POST, "/v1/operators",
        "Create an operator; a repeat within ten minutes replaces a token that is still unused", access: .operator,
        answers: .json(201, "The token, which is not shown again"), problems: [.conflict])
    @Field(.valid(.operatorName)) package var name = ""
}

package struct RevokeOperator: APIOperation {
    package static let endpoint = Endpoint<Done>(
        Self(), .DELETE, "/v1/operators/{name}", "Revoke any operator except the last one", access: .operator,
        answers: .empty("Revoked; the token is no longer valid"), problems: [.notFound, .conflict])
    @Path package var name = ""
}

extension Call {
    /// All operators.
    public static var operators: Call<Page<Operator>> { .init(ListOperators()) }

    /// Creates an operator. Repeating the call within ten minutes, before the token is used, returns a new token.
    public static func createOperator(_ name: String) -> Self where Answer == OperatorToken {
        Self(CreateOperator(name: name))
    }

    /// Revokes an operator and invalidates its token.
    public static func revokeOperator(_ name: String) -> Self where Answer == Done { Self(RevokeOperator(name: name)) }
}

/// An administrator of the cluster.
public struct Operator: Model {
    /// `[a-z0-9][a-z0-9-]{0,31}`.
    public var name = ""
    /// When it was made.
    public var createdAt = Date.distantPast
    /// The time of the last use, up to an hour out of date; `nil` if never used.
    @Nullable public var lastUsedAt: Date? = nil
    /// For the founding operator, the node whose removal revokes it.
    public var node: String?

    package static let schemaNote =
        "lastUsedAt: up to an hour too early, null: never; node: the founding node, with which it is revoked"
    package init() {}
}

/// An operator's token; it is not shown again.
public struct OperatorToken: Model {
    /// The operator's name.
    public var name = ""
    /// `op-NAME.SECRET`, as `Credential(token:)` reads it.
    public var token = ""

    package init() {}
}
