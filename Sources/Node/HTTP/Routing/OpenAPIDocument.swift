import API
import Coordinator
import HTTPTypes

/// The interface as OpenAPI 3.1, made from the same table as the router.
enum OpenAPIDocument {
    private static let problem = API.Problem.shape

    /// `GET /openapi.json`, which describes these calls.
    static func route(describing calls: [Route]) -> Route {
        let bytes = document(of: calls)
        return Route(custom: ShowOpenAPI.self) { _, _ in .text(200, "application/json", bytes) }
    }

    private static func document(of routes: [Route]) -> [UInt8] {
        var json = JSONWriter(capacity: 64 * 1024)
        json.object {
            $0.field("openapi", "3.1.0")
            $0.object("info") {
                $0.field("title", "dmcheck")
                $0.field("version", "1")
                $0.field("description", "Leases lists of users to volunteers and collects their results.")
            }
            $0.object("paths") { json in
                for path in orderedPaths(routes) {
                    json.key(named: path)
                    json.object { json in
                        for route in routes where route.path.text == path {
                            json.key(named: route.method.rawValue.lowercased())
                            write(route, to: &json)
                        }
                    }
                }
            }
            $0.object("components") { components(of: routes, &$0) }
        }
        return json.bytes
    }

    private static func orderedPaths(_ routes: [Route]) -> [String] {
        var seen: Set<String> = []
        return routes.map(\.path.text).filter { seen.insert($0).inserted }
    }

    private static func write(_ route: Route, to json: inout JSONWriter) {
        json.object {
            $0.field("summary", route.summary)
            $0.field("operationId", operationID(route))
            $0.array("security") { json in
                guard case .token = route.access else { return }
                json.object { $0.array("bearer") { _ in } }
            }
            $0.array("parameters") { parameters(route, &$0) }
            requestBody(route.body, &$0)
            $0.object("responses") { responses(route, &$0) }
        }
    }

    private static func operationID(_ route: Route) -> String {
        let words = route.path.text.split(whereSeparator: { "/{}.".contains($0) }).filter { $0 != "v1" }
        return words.reduce(route.method.rawValue.lowercased()) { $0 + $1.prefix(1).uppercased() + $1.dropFirst() }
    }

    private static func parameters(_ route: Route, _ json: inout JSONWriter) {
        for name in route.path.parameters {
            json.object {
                $0.field("name", name)
                $0.field("in", "path")
                $0.field("required", true)
                $0.object("schema") { $0.field("type", "string") }
            }
        }
        for parameter in route.query {
            json.object {
                $0.field("name", parameter.name)
                $0.field("in", "query")
                if !parameter.note.isEmpty { $0.field("description", parameter.note) }
                $0.key("schema")
                parameter.write(schemaTo: &$0)
            }
        }
        for name in route.headers {
            json.object {
                $0.field("name", name)
                $0.field("in", "header")
                $0.object("schema") { $0.field("type", "string") }
            }
        }
    }

    private static func requestBody(_ body: Route.Body, _ json: inout JSONWriter) {
        let schema: JSONSchema
        switch body {
        case .none: return
        case .json(let expected, _, _), .jsonOrRows(let expected, _): schema = expected
        }
        json.object("requestBody") { json in
            json.field("required", true)
            json.object("content") { json in
                for type in body.mediaTypes {
                    json.key(named: type)
                    json.object { json in
                        json.key("schema")
                        if type == "application/json" {
                            schema.write(to: &json)
                        } else {
                            json.object { $0.field("type", "string") }
                        }
                    }
                }
            }
        }
    }

    private static func responses(_ route: Route, _ json: inout JSONWriter) {
        for status in Set(route.replies.map(\.status)).sorted() {
            let replies = route.replies.filter { $0.status == status }
            json.key(named: String(status))
            json.object {
                $0.field("description", replies.map(\.meaning).joined(separator: "; "))
                if route.mayReadStale { $0.object("headers") { staleness(&$0) } }
                $0.object("content") { json in
                    for reply in replies {
                        guard let type = reply.contentType else { continue }
                        json.key(named: type)
                        json.object { json in
                            json.key("schema")
                            schema(of: reply, &json)
                        }
                    }
                }
            }
        }
        problems(of: route, &json)
    }

    private static func staleness(_ json: inout JSONWriter) {
        json.object("X-Dmcheck-Staleness-Seconds") {
            $0.field(
                "description",
                "With consistency=stale: the answer includes all writes that are older than this many seconds"
            )
            $0.object("schema") {
                $0.field("type", "integer")
                $0.field("minimum", 0)
            }
        }
    }

    private static func schema(of reply: Success, _ json: inout JSONWriter) {
        if let shape = reply.shape { return json.object { $0.describe(shape) } }
        json.object { $0.field("type", reply.contentType == "application/json" ? "object" : "string") }
    }

    private static func problems(of route: Route, _ json: inout JSONWriter) {
        let slugs = Set(route.problems + route.commonProblems)
        for status in Set(slugs.map(\.status)).sorted() {
            let named = slugs.filter { $0.status == status }.map(\.rawValue).sorted()
            json.key(named: String(status))
            json.object {
                $0.field("description", named.joined(separator: ", "))
                $0.object("content") {
                    $0.key(named: Problem.contentType)
                    $0.object { $0.object("schema") { $0.describe(problem) } }
                }
            }
        }
    }

    private static func components(of routes: [Route], _ json: inout JSONWriter) {
        json.object("securitySchemes") {
            $0.object("bearer") {
                $0.field("type", "http")
                $0.field("scheme", "bearer")
                $0.field("description", "ID.SECRET of a client, or op-NAME.SECRET of an operator")
            }
        }
        var shapes: [String: (note: String, fields: [FieldDescription])] = [:]
        problem.collect(into: &shapes)
        for shape in routes.flatMap(\.replies).compactMap(\.shape) { shape.collect(into: &shapes) }
        json.object("schemas") { json in
            for (name, shape) in shapes.sorted(by: { $0.key < $1.key }) {
                json.key(named: name)
                json.writeSchema(of: shape.fields, note: shape.note)
            }
        }
    }
}

extension Route {
    /// The problems common to all routes with this access rule and method.
    fileprivate var commonProblems: [ProblemKind] {
        var slugs: [ProblemKind] = [.invalidRequest, .headersTooLarge, .requestTimeout, .internalError]
        if case .token = access { slugs += [.unauthenticated, .rateLimited, .unavailable, .timeout] }
        if case .token(.operator) = access { slugs.append(.forbidden) }
        if method != .get { slugs += [.tooLarge, .unsupportedMediaType, .invalidFields] }
        return slugs
    }
}

// MARK: Answers

extension Shape {
    /// Adds this object and all that it refers to, by name.
    fileprivate func collect(into objects: inout [String: (note: String, fields: [FieldDescription])]) {
        switch self {
        case .optional(let inner), .list(let inner): inner.collect(into: &objects)
        case .either(let forms): for form in forms { form.shape.collect(into: &objects) }
        case .object(let name, let note, let fields):
            objects[name] = (note, fields.expanded)
            for field in fields { field.shape.collect(into: &objects) }
        case .text, .integer, .number, .flag, .time, .any, .dictionary: break
        }
    }
}

extension JSONWriter {
    /// The schema of a model. It allows further fields, because newer nodes may add some.
    fileprivate mutating func writeSchema(of fields: [FieldDescription], note: String) {
        object {
            $0.field("type", "object")
            $0.field("description", ifPresent: note.isEmpty ? nil : note)
            $0.object("properties") { for field in fields { $0.writeSchema(of: field) } }
            $0.strings("required", fields.filter { !$0.shape.isOptional || $0.role != Roles.Field.self }.map(\.name))
        }
    }

    private mutating func writeSchema(of field: FieldDescription) {
        key(named: field.name)
        guard field.role == Roles.Nullable.self else { return object { $0.describe(field.shape, field.rule) } }
        object {
            $0.array("anyOf") {
                $0.object { $0.describe(field.shape, field.rule) }
                $0.object { $0.field("type", "null") }
            }
        }
    }

    /// The members of a value's schema. For a model, that is a reference to the document's components.
    fileprivate mutating func describe(_ shape: Shape, _ rule: Rule? = nil) {
        let words = rule?.text?.choices ?? []
        switch (shape, rule) {
        case (.optional(let inner), _): describe(inner, rule)
        case (.object(let name, _, _), _): field("$ref", "#/components/schemas/\(name)")
        case (.time, _), (.text, .valid(.time)):
            field("type", "string")
            field("format", "date-time")
        case (.text, _):
            field("type", "string")
            if !words.isEmpty { strings("enum", words) }
        case (.integer, _), (.number, .whole):
            field("type", "integer")
            field("minimum", 0)
        case (.number, _): field("type", "number")
        case (.flag, _): field("type", "boolean")
        case (.list(let element), _):
            field("type", "array")
            object("items") { $0.describe(element) }
        case (.dictionary, _):
            field("type", "object")
            object("properties") { for word in words { $0.writeSchema(of: FieldDescription(word, .integer)) } }
        case (.either(let forms), _):
            array("anyOf") { for form in forms { $0.object { $0.describe(form.shape, form.rule) } } }
        case (.any, _): break
        }
    }
}

// MARK: Requests

extension JSONSchema {
    /// The schema as JSON Schema 2020-12, which OpenAPI 3.1 uses.
    fileprivate func write(to json: inout JSONWriter) {
        switch self {
        case .unchecked(let schema): schema.write(to: &json)
        case .boolean: json.object { $0.field("type", "boolean") }
        case .integer(let range):
            json.object {
                $0.field("type", "integer")
                $0.field("minimum", range.lowerBound)
                $0.field("maximum", range.upperBound)
            }
        case .number(let range):
            json.object {
                $0.field("type", "number")
                $0.field("minimum", range.lowerBound)
                $0.field("maximum", range.upperBound)
            }
        case .string(let rule): json.object { rule.write(to: &$0) }
        case .array(let element, let count):
            json.object {
                $0.field("type", "array")
                $0.key("items")
                element.write(to: &$0)
                if count.lowerBound > 0 { $0.field("minItems", count.lowerBound) }
                if count.upperBound < Int.max { $0.field("maxItems", count.upperBound) }
            }
        case .object(let properties): json.object { Self.write(properties, to: &$0) }
        case .oneOf(let alternatives):
            json.object {
                $0.array("oneOf") { for alternative in alternatives { alternative.write(to: &$0) } }
            }
        }
    }

    private static func write(_ properties: [JSONProperty], to json: inout JSONWriter) {
        json.field("type", "object")
        json.object("properties") {
            for property in properties {
                $0.key(named: property.name)
                property.schema.write(to: &$0)
            }
        }
        json.strings("required", properties.lazy.filter(\.isRequired).map(\.name))
        json.field("additionalProperties", false)
        let notes = properties.filter { !$0.note.isEmpty }.map { "\($0.name): \($0.note)" }
        if !notes.isEmpty { json.field("description", notes.joined(separator: "; ")) }
    }
}

extension JSONStringRule {
    /// The members of its schema.
    fileprivate func write(to json: inout JSONWriter) {
        json.field("type", "string")
        json.field("description", meaning)
        json.field("pattern", ifPresent: pattern)
        if !choices.isEmpty { json.strings("enum", choices) }
    }
}

extension QueryParameter {
    fileprivate func write(schemaTo json: inout JSONWriter) {
        switch form {
        case .text(let rule): json.object { rule.write(to: &$0) }
        case .integer(let range): JSONSchema.integer(range).write(to: &json)
        case .flag: JSONSchema.boolean.write(to: &json)
        case .time:
            json.object {
                $0.field("type", "string")
                $0.field("format", "date-time")
            }
        }
    }
}
