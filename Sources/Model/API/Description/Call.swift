import Foundation

/// An API call as a value: method, path, body and answer type.
///
/// Create calls with the static members of this type, and execute them with `ClusterClient.send(_:)`.
public struct Call<Answer: Decodable & Sendable>: Sendable {
    package var method: Verb
    private var path: String
    private var query: [(name: String, value: String)] = []
    package var body: (any Encodable & Sendable)?
    package var takesIdempotencyKey = false
    /// Lets the node recognize a retry.
    package var idempotencyKey: String?
    /// Extra time for the answer, added to the normal timeout.
    package var waitSeconds = 0

    private init(_ method: Verb, _ path: String) { (self.method, self.path) = (method, path) }

    /// Puts each field of an operation into the path, the query or the body.
    ///
    /// - Parameter fill: sets the text of typed fields.
    init<Operation: APIOperation>(
        _ operation: Operation, idempotencyKey: String? = nil, waitSeconds: Int = 0,
        fill: (inout Operation) -> Void = { _ in }
    ) where Operation.Answer == Answer {
        var operation: Operation = operation
        fill(&operation)
        self.init(Operation.endpoint.method, Operation.endpoint.path)
        takesIdempotencyKey = Operation.endpoint.takesIdempotencyKey
        self.idempotencyKey = idempotencyKey
        self.waitSeconds = waitSeconds
        var members: [String: Member] = [:]
        for property in StoredProperty.all(of: operation) {
            let value = property.givenValue
            if property.role == Roles.Path.self {
                path.replace("{\(property.name)}", with: "\(value ?? "")".percentEncoded)
            } else if property.role == Roles.Query.self {
                self = asking(property.name, value.map { "\($0)" })
            } else if property.role == Roles.Body.self {
                body = value
            } else {
                members[property.name] = value.map(Member.init)
                body = members
            }
        }
    }

    /// A member of a body, of any type.
    private struct Member: Encodable, Sendable {
        let value: any Encodable & Sendable

        func encode(to encoder: any Encoder) throws {
            var container = encoder.singleValueContainer()
            try container.encode(value)
        }
    }

    /// The same call with one more parameter, unless its value is `nil`.
    package func asking(_ name: String, _ value: (some CustomStringConvertible)?) -> Self {
        guard let value else { return self }
        var call = self
        call.query.append((name, value.description))
        return call
    }

    /// Whether it names a job, whose progress can be asked for.
    package var isJob: Bool { query.contains { $0.name == "job" } }

    /// The same call, with the original JSON kept in its answer.
    public var verbatim: Call<Verbatim<Answer>> { answering(Verbatim<Answer>.self) }

    /// The same listing, with the original JSON kept in each item.
    public func verbatimItems<Item>() -> Call<Page<Verbatim<Item>>> where Answer == Page<Item> {
        answering(Page<Verbatim<Item>>.self)
    }

    /// The same call, read as another type.
    package func answering<Other: Decodable & Sendable>(_: Other.Type) -> Call<Other> {
        var call = Call<Other>(method, path)
        call.body = body
        call.takesIdempotencyKey = takesIdempotencyKey
        call.query = query
        call.idempotencyKey = idempotencyKey
        call.waitSeconds = waitSeconds
        return call
    }

    /// Path and query.
    package var target: String {
        guard !query.isEmpty else { return path }
        return path + "?" + query.map { "\($0.name)=\($0.value.percentEncoded)" }.joined(separator: "&")
    }
}

/// A decoded value with its original JSON, so that a program can also print fields that it does not know.
public struct Verbatim<Value: Decodable & Sendable>: Decodable, Sendable {
    /// The decoded value.
    public let value: Value
    /// The complete JSON.
    public let json: JSONValue

    /// Decodes both forms.
    public init(from decoder: any Decoder) throws {
        value = try Value(from: decoder)
        json = try JSONValue(from: decoder)
    }
}

extension String {
    private static let unreserved: CharacterSet = CharacterSet(
        charactersIn: "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789-._~")

    /// With everything but RFC 3986's unreserved characters as `%XX`.
    package var percentEncoded: String {
        guard let text = addingPercentEncoding(withAllowedCharacters: Self.unreserved) else {
            preconditionFailure("every string has a form in UTF-8")
        }
        return text
    }
}
