import API
import HTTPServer
import NIOHTTP1

/// The interface as OpenAPI 3.1, made from the same table as the router.
enum OpenAPIDocument {
    /// `GET /openapi.json`, which describes these calls.
    static func route(describing calls: [Route]) -> Route {
        let bytes = document(of: calls).jsonBytes
        return Route(custom: ShowOpenAPI.self) { _, _ in .text(200, "application/json", bytes) }
    }

    private static func document(of routes: [Route]) -> Object {
        var seen: Set<RoutePath> = []
        let paths = Object(routes.map(\.path).filter { seen.insert($0).inserted }) { path in
            (path.text, Object(routes.filter { $0.path == path }) { ($0.method.rawValue.lowercased(), $0.operation) })
        }
        var models: [String: Object] = [:]
        for shape in [Shape.problem] + routes.flatMap(\.replies).compactMap(\.shape) { shape.collect(into: &models) }
        let info: Object = [
            "title": "dmcheck", "version": "1",
            "description": "Leases lists of users to volunteers and collects their results. "
                + "Any node takes any call. To write a client, begin with the calls under the tag Client.",
        ]
        let bearer: Object = [
            "type": "http", "scheme": "bearer",
            "description": "ID.SECRET of a client, or op-NAME.SECRET of an operator",
        ]
        let components: Object = [
            "securitySchemes": ["bearer": bearer], "schemas": Object(models.keys.sorted()) { ($0, models[$0]) },
        ]
        let tags: [Object] = OperationTag.all.map { ["name": $0.name, "description": $0.description] }
        return ["openapi": "3.1.0", "info": info, "tags": tags, "paths": paths, "components": components]
    }
}

/// A JSON object that keeps the order of its members and leaves out those that are `nil`.
private struct Object: Encodable, Sendable, ExpressibleByDictionaryLiteral {
    typealias Member = (String, (any Encodable & Sendable)?)

    static let string: Object = ["type": "string"]
    static let binary: Object = ["type": "string", "format": "binary"]
    static let time: Object = ["type": "string", "format": "date-time"]

    var members: [Member]

    init(dictionaryLiteral members: Member...) { self.members = members }
    init<Item>(_ items: [Item], member: (Item) -> Member) { members = items.map(member) }

    func encode(to encoder: any Encoder) throws {
        var container = encoder.container(keyedBy: AnyKey.self)
        for case (let name, let value?) in members { try container.encode(value, forKey: AnyKey(stringValue: name)) }
    }
}

/// Writes the members of objects in the order of their names, so that every node serves the same bytes.
private struct SortedJSON: Encodable, Sendable {
    let value: JSONValue

    func encode(to encoder: any Encoder) throws {
        switch value {
        case .object(let members): try members.mapValues(SortedJSON.init).encodeSorted(to: encoder)
        case .array(let elements): try elements.map(SortedJSON.init).encode(to: encoder)
        case .null, .bool, .integer, .number, .string: try value.encode(to: encoder)
        }
    }
}

extension Collection {
    fileprivate var unlessEmpty: Self? { isEmpty ? nil : self }
}

/// Joins the notes that are not empty.
private func joined(_ notes: String?...) -> String? {
    notes.compactMap { $0?.unlessEmpty }.joined(separator: "; ").unlessEmpty
}

extension Audience {
    fileprivate var sentence: String {
        switch self {
        case .anyone, .registration: "Needs no token."
        case .client: "Needs a client's token."
        case .operator: "Needs an operator's token."
        case .clientOrOperator: "Needs the token of a client or an operator."
        case .operatorUnlessLoopback:
            "Needs an operator's token. On loopback, the metrics, the Cluster page and a playground's pages need none."
        }
    }
}

extension Route {
    private var examples: [CallExample] { CallExample.byOperation["\(method.rawValue) \(path.text)"] ?? [] }

    /// The requests or the answers of the examples, by their names.
    private func describeExamples(_ part: (CallExample) -> JSONValue?) -> Object? {
        guard let present = examples.filter({ part($0) != nil }).unlessEmpty else { return nil }
        return Object(present) { ($0.name, ["value": part($0).map(SortedJSON.init)] as Object) }
    }

    fileprivate var operation: Object {
        let words = path.text.split(whereSeparator: { "/{}.".contains($0) }).filter { $0 != "v1" }
        let id = words.reduce(method.rawValue.lowercased()) { $0 + $1.prefix(1).uppercased() + $1.dropFirst() }
        let security: [Object] = access.role == nil ? [] : [["bearer": [String]()]]
        var responses = successes
        responses.members += failures.members
        return [
            "tags": [OperationTag.of(self).name], "summary": summary, "description": access.sentence,
            "operationId": id, "security": security, "parameters": parameters,
            "requestBody": requestBody, "responses": responses,
        ]
    }

    private var parameters: [Object] {
        var all: [Object] = path.parameters.map { name in
            let schema: Object =
                HandlerBounds.rule(for: name, in: path).map { JSONSchema.string($0).described } ?? .string
            let example: String? = examples.isEmpty ? nil : CallExample.pathValues[name]
            return ["name": name, "in": "path", "required": true, "schema": schema, "example": example]
        }
        for parameter in query {
            let schema =
                switch parameter.form {
                case .text(let rule): JSONSchema.string(HandlerBounds.queryRules[parameter.name] ?? rule).described
                case .integer(let range): JSONSchema.integer(range).described
                case .flag: JSONSchema.boolean.described
                case .time: Object.time
                }
            all.append([
                "name": parameter.name, "in": "query", "description": parameter.note.unlessEmpty, "schema": schema,
            ])
        }
        if takesIdempotencyKey {
            all.append([
                "name": "Idempotency-Key", "in": "header", "schema": JSONSchema.string(.idempotencyKey).described,
                "description": "a new random text for each request, and the same one when you repeat it",
            ])
        }
        return all
    }

    private var requestBody: Object? {
        switch body {
        case .none: return nil
        case .file:
            var content = Object(body.mediaTypes) { ($0, ["schema": Object.string]) }
            // Some generators leave out a call whose body has only a range of types.
            content.members.append(("application/octet-stream", ["schema": Object.binary] as Object))
            return ["required": true, "content": content]
        case .json(let schema, _, _), .jsonOrRows(let schema, _):
            let json: Object = ["schema": schema.described, "examples": describeExamples(\.request)]
            let file: Object = ["schema": Object.string]
            let content = Object(body.mediaTypes) { ($0, $0 == "application/json" ? json : file) }
            let description: String? = joined(bodyNote, "at most \(body.limit) bytes of JSON")
            return ["description": description, "required": !isBodyOptional, "content": content]
        }
    }

    private var successes: Object {
        let staleness: Object = [
            "description":
                "With consistency=stale: the answer includes all writes that are older than this many seconds",
            "schema": Shape.integer.described(),
        ]
        let headers: Object? = mayReadStale ? ["X-Dmcheck-Staleness-Seconds": staleness] : nil
        return Object(Set(replies.map(\.status)).sorted()) { status in
            let replies = replies.filter { $0.status == status }
            var content: Object = [:]
            for reply in replies {
                guard let type = reply.contentType else { continue }
                let schema: Object = reply.shape?.described() ?? .string
                content.members.append((type, ["schema": schema, "examples": describeExamples(\.answer)] as Object))
            }
            let meaning = replies.map(\.meaning).joined(separator: "; ")
            return (String(status), ["description": meaning, "headers": headers, "content": content] as Object)
        }
    }

    /// The route's own problems, and those of all routes with this access rule and method.
    private var failures: Object {
        var kinds = problems + [.invalidRequest, .headersTooLarge, .requestTimeout, .internalError]
        if access.role != nil { kinds += [.unauthenticated, .rateLimited, .unavailable, .timeout] }
        if access == .operator { kinds.append(.forbidden) }
        if method != .GET { kinds += [.tooLarge, .unsupportedMediaType, .invalidFields] }
        var content: Object = [HTTPProblem.contentType: ["schema": Shape.problem.described()]]
        // A browser gets a page's problem as a page.
        if isPage { content.members.append(("text/html", ["schema": Object.string] as Object)) }
        return Object(Set(kinds.map(\.status)).sorted()) { status in
            let names = Set(kinds).filter { $0.status == status }.map(\.rawValue).sorted()
            return (String(status), ["description": names.joined(separator: ", "), "content": content] as Object)
        }
    }
}

// MARK: Answers

extension Shape {
    fileprivate static let problem = API.Problem.shape

    /// Generators name a field's enum after its model and its title, or else its field. Without a title, the enum of
    /// `Service.trust` would be named like the schema `ServiceTrust`, which generated programs use.
    private static let titles: [String: String] = ["Service.trust": "TrustMode"]

    /// Adds the schemas of all models in this shape. They allow further fields, because newer nodes may add some.
    fileprivate func collect(into models: inout [String: Object]) {
        switch self {
        case .optional(let inner), .list(let inner): inner.collect(into: &models)
        case .either(let forms): for form in forms { form.shape.collect(into: &models) }
        case .object(let name, let note, let fields):
            let properties = Object(fields.expanded) { field in
                var schema = field.shape.described(field.rule)
                schema.members.append(("title", Self.titles["\(name).\(field.name)"]))
                if field.role == Roles.Nullable.self { schema = ["anyOf": [schema, ["type": "null"]] as [Object]] }
                return (field.name, schema)
            }
            let required = fields.expanded.filter { !$0.shape.isOptional || $0.role != Roles.Field.self }.map(\.name)
            models[name] = [
                "type": "object", "description": note.unlessEmpty, "properties": properties, "required": required,
            ]
            for field in fields { field.shape.collect(into: &models) }
        case .text, .integer, .number, .flag, .time, .any, .dictionary: break
        }
    }

    /// The schema of a value. For a model, that is a reference to the document's components.
    fileprivate func described(_ rule: Rule? = nil) -> Object {
        let words = rule?.text?.choices ?? []
        return switch (self, rule) {
        case (.optional(let inner), _): inner.described(rule)
        case (.object(let name, _, _), _): ["$ref": "#/components/schemas/\(name)"]
        case (.time, _), (.text, .valid(.time)): .time
        case (.text, _): ["type": "string", "enum": words.unlessEmpty]
        case (.integer, _), (.number, .whole): ["type": "integer", "minimum": 0]
        case (.number, _): ["type": "number"]
        case (.flag, _): ["type": "boolean"]
        case (.list(let element), _): ["type": "array", "items": element.described()]
        case (.dictionary, _): ["type": "object", "properties": Object(words) { ($0, Shape.integer.described()) }]
        case (.either(let forms), _): ["anyOf": forms.map { $0.shape.described($0.rule) }]
        case (.any, _): [:]
        }
    }
}

// MARK: Requests

extension JSONSchema {
    /// The schema as JSON Schema 2020-12, which OpenAPI 3.1 uses.
    fileprivate var described: Object { described(note: nil, mostItems: nil) }

    /// - Parameter mostItems: the limit of a list that has none in this schema.
    private func described(note: String?, mostItems: Int?) -> Object {
        let meaning: String? = if case .string(let rule) = self { rule.meaning } else { nil }
        var schema: Object = constraints(mostItems: mostItems)
        schema.members.append(("description", joined(meaning, note)))
        return schema
    }

    private func constraints(mostItems: Int?) -> Object {
        switch self {
        case .unchecked(let schema): return schema.described
        case .boolean: return ["type": "boolean"]
        case .integer(let range): return ["type": "integer", "minimum": range.lowerBound, "maximum": range.upperBound]
        case .number(let range): return ["type": "number", "minimum": range.lowerBound, "maximum": range.upperBound]
        case .string(let rule):
            return [
                "type": "string", "pattern": rule.pattern, "enum": rule.choices.unlessEmpty,
                "minLength": rule.lengths?.lowerBound, "maxLength": rule.lengths?.upperBound,
            ]
        case .array(let element, let count):
            let least = count.lowerBound > 0 ? count.lowerBound : nil
            let most = count.upperBound < .max ? count.upperBound : mostItems
            return ["type": "array", "items": element.described, "minItems": least, "maxItems": most]
        case .object(let properties):
            let members: Object = Object(properties) {
                ($0.name, $0.schema.described(note: $0.note, mostItems: HandlerBounds.mostItems[$0.name]))
            }
            return [
                "type": "object", "properties": members,
                "required": properties.filter(\.isRequired).map(\.name), "additionalProperties": false,
            ]
        case .oneOf(let alternatives):
            return ["oneOf": alternatives.map { $0.described(note: nil, mostItems: mostItems) }]
        }
    }
}
