import API
import Coordinator
import HTTPServer
import NIOHTTP1
import ShardMessages

/// An operation or a page, with its handler. The router and the OpenAPI document are both built from
/// routes, so they always agree.
package struct Route: Sendable {

    package enum Body: Sendable {
        /// No body. An empty JSON object is accepted too.
        case none
        /// - Parameter wrongType: the problem to answer for a field of the wrong type.
        case json(JSONSchema, limit: Int, wrongType: ProblemKind = .invalidRequest)
        /// JSON, or a stream of rows that the route reads itself.
        case jsonOrRows(JSONSchema, limit: Int)
        /// A file of any type and length that the route reads itself.
        case file
    }

    package var method: HTTPMethod
    package var path: RoutePath
    package var summary: String
    package var access: Audience
    package var query: [QueryParameter] = []
    package var body: Body = .none
    /// Explains the body in the OpenAPI document.
    var bodyNote: String = ""
    /// Whether a call may leave its JSON body out.
    var isBodyOptional: Bool = false
    /// Whether a repeat is safe only with the same `Idempotency-Key`.
    var takesIdempotencyKey = false
    package var replies: [Success]
    /// Possible problems, besides those common to all routes of this kind.
    package var problems: [ProblemKind] = []
    /// What is counted against a client whose call is malformed.
    var faultIfMalformed: ClientFault?
    /// Whether a shard with too much work refuses the call.
    var isReport: Bool = false
    /// Whether it takes less time than a change of threads.
    var isBrief: Bool = false
    package var owner = RouteOwner.anyNode
    package var timeout = RouteTimeout.usual
    package var perform: @Sendable (Call) async throws -> Answer

    /// Whether the route accepts `consistency=stale`.
    var mayReadStale: Bool { method == .GET && path.text.hasPrefix("/v1/") }

    var isPage: Bool { replies.first?.contentType == "text/html" }

    /// The media type of an answer that is streamed.
    var streams: String? {
        replies.compactMap(\.contentType).first { $0 == "application/x-ndjson" }
    }

}

extension Route {
    /// Serves an operation. The handler's answer is sent with the operation's usual status.
    init<Operation: APIOperation>(
        _: Operation.Type, at owner: RouteOwner = .anyNode, timeout: RouteTimeout = .usual,
        faultIfMalformed: ClientFault? = nil,
        handler: @escaping @Sendable (Operation, Call) async throws -> Operation.Answer
    ) {
        let usual = Operation.endpoint.answers[0]
        self.init(custom: Operation.self, at: owner, timeout: timeout, faultIfMalformed: faultIfMalformed) {
            operation, call in
            let answer = try await handler(operation, call)
            return usual.contentType == nil ? .noContent : Answer(usual.status, answer)
        }
    }

    /// Serves an operation whose handler chooses the status or the headers, or writes the body itself.
    init<Operation: APIOperation>(
        custom _: Operation.Type, at owner: RouteOwner = .anyNode, timeout: RouteTimeout = .usual,
        faultIfMalformed: ClientFault? = nil,
        handler: @escaping @Sendable (Operation, Call) async throws -> Answer
    ) {
        let endpoint = Operation.endpoint
        let path = RoutePath(stringLiteral: endpoint.path)
        let pathNames = endpoint.fields.filter { $0.role == Roles.Path.self }.map(\.name)
        let method = HTTPMethod(rawValue: endpoint.method.rawValue)
        guard pathNames == path.parameters else {
            preconditionFailure("\(Operation.self) needs a @Path property for each parameter of its path, in order")
        }
        let query = endpoint.fields.filter { $0.role == Roles.Query.self }.map(QueryParameter.init)
        self.init(
            method: method, path: path, summary: endpoint.summary, access: endpoint.access, query: query,
            body: Body(endpoint.body, endpoint.fields), takesIdempotencyKey: endpoint.takesIdempotencyKey,
            replies: endpoint.answers, problems: endpoint.problems, faultIfMalformed: faultIfMalformed, owner: owner,
            timeout: timeout
        ) { call in
            try await handler(OperationDecoder.decode(call, pathNames: pathNames), call)
        }
        bodyNote = endpoint.fields.first { $0.role == Roles.Body.self }?.shape.modelNote ?? ""
        if Operation.Answer.self is any Paged.Type { self.query += [.limit, .cursor] }
        if mayReadStale { self.query.append(.consistency) }
    }
}

extension Route {
    /// The same route for an operation whose fields are all optional.
    var withOptionalBody: Route {
        var route: Route = self
        route.isBodyOptional = true
        return route
    }

    /// The same route for a handler that answers from memory.
    var onEventLoop: Route {
        var route: Route = self
        route.isBrief = true
        return route
    }
}

extension Audience {
    /// The role that the caller's token must have; `nil` if a call can do without a token.
    package var role: Role? {
        switch self {
        case .anyone, .registration, .operatorUnlessLoopback: nil
        case .client: .client
        case .operator: .operator
        case .clientOrOperator: .either
        }
    }
}

extension Route.Body {
    fileprivate init(_ kind: BodyKind, _ fields: [FieldDescription]) {
        let members =
            fields.first { $0.role == Roles.Body.self }?.shape.fields ?? fields.filter { $0.role == Roles.Field.self }
        let schema = JSONSchema(.object(members))
        switch kind {
        case .small: self = members.isEmpty ? .none : .json(schema, limit: HTTPLimits.smallBody)
        case .results: self = .json(schema, limit: HTTPLimits.resultsBody, wrongType: .invalidFields)
        case .users: self = .json(schema, limit: HTTPLimits.usersBody)
        case .usersOrStream: self = .jsonOrRows(schema, limit: HTTPLimits.usersBody)
        case .file: self = .file
        }
    }
}
