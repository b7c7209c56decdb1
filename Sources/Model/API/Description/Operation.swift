/// One HTTP operation: its route, who may call it, its fields and its answer. The node's router, its validation, the
/// OpenAPI document and the client library all work from this description.
///
/// The stored properties are the fields. Those without `@Path`, `@Query` or `@Body` are members of the JSON body. A
/// member is required unless it is optional or a `Bool`, which is `false` if it is left out.
package protocol APIOperation: Decodable, Sendable {
    /// A ``Model``, a ``Page`` of them, or ``Done`` if the answer is not JSON.
    associatedtype Answer: Shaped
    static var endpoint: Endpoint<Answer> { get }
}

/// An operation's route, its allowed callers and its possible answers.
package struct Endpoint<Answer: Shaped>: Sendable {
    package let method: Verb
    package let path: String
    package let summary: String
    package let access: Audience
    package let fields: [FieldDescription]
    package let body: BodyKind
    /// Whether a repeat is safe only with the same `Idempotency-Key`.
    package let takesIdempotencyKey: Bool
    /// The first one is the usual answer.
    package let answers: [Success]
    /// Possible problems, besides those that follow from the method and the access rule.
    package let problems: [ProblemKind]

    /// - Parameter blank: a value of the operation, from which its fields are read.
    init(
        _ blank: Any, _ method: Verb, _ path: String, _ summary: String, access: Audience, body: BodyKind = .small,
        takesIdempotencyKey: Bool = false, answers: Success..., problems: [ProblemKind] = []
    ) {
        (self.method, self.path, self.summary, self.access) = (method, path, summary, access)
        (self.body, self.takesIdempotencyKey, self.problems) = (body, takesIdempotencyKey, problems)
        fields = FieldDescription.all(of: blank)
        self.answers = answers.map { answer in
            var answer = answer
            if answer.contentType == "application/json" { answer.shape = answer.shape ?? Answer.shape }
            return answer
        }
    }
}

/// An HTTP method.
package enum Verb: String, Hashable, Sendable {
    case GET, PUT, POST, PATCH, DELETE
}

/// Who may call an operation.
package enum Audience: Sendable {
    case anyone
    /// Anyone, at a limited rate for each source.
    case registration
    case client
    case `operator`
    case clientOrOperator
    /// An operator, or anyone on the loopback interface.
    case operatorUnlessLoopback
}

/// What a body carries. This decides its size limit.
package enum BodyKind: Sendable {
    /// A few fields.
    case small
    /// A report. A field of the wrong type gives `422` here, not `400`.
    case results
    case users
    /// Users as JSON, or as a file of any length.
    case usersOrStream
    /// A file of any type and length, which the route reads as it arrives.
    case file
}

/// A successful answer, for the OpenAPI document.
package struct Success: Sendable {
    package var status: Int
    package var meaning: String
    package var contentType: String?
    /// The shape of the body, or of each line of a stream.
    package var shape: Shape?

    /// - Parameter shape: by default that of the operation's answer.
    package static func json(_ status: Int, _ meaning: String, _ shape: Shape? = nil) -> Success {
        Success(status: status, meaning: meaning, contentType: "application/json", shape: shape)
    }

    static func empty(_ meaning: String) -> Success { Success(status: 204, meaning: meaning) }

    package static func text(_ contentType: String, _ meaning: String, status: Int = 200, lines shape: Shape? = nil)
        -> Success
    {
        Success(status: status, meaning: meaning, contentType: contentType, shape: shape)
    }
}

/// An answer that comes in pages. Its operation also takes the query parameters `limit` and `cursor`.
package protocol Paged {}

/// One page of a listing.
public struct Page<Item: Decodable & Sendable>: Decodable, Sendable, Paged {
    /// The items, in the listing's order.
    public var items: [Item]
    /// Where the next page begins; `nil` on the last.
    @Nullable public var nextCursor: String? = nil

    package init(items: [Item], nextCursor: String? = nil) {
        self.items = items
        self.nextCursor = nextCursor
    }
}

extension Page: Encodable where Item: Encodable {}

extension Page: Shaped where Item: Model {
    package static var shape: Shape {
        .object(
            name: Item.schemaName + "Page", note: "nextCursor: to be sent as cursor, null on the last page",
            FieldDescription.all(of: Page(items: [])))
    }
}

/// The answer to a call that returns no data, such as a `204`.
public struct Done: Model {
    package init() {}
}
