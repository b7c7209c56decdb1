/// The schema of a request body. It is used both for validation and in `/openapi.json`.
package indirect enum JSONSchema: Sendable {
    /// Any value; the route validates it row by row.
    case any(described: JSONShape)
    case boolean
    case integer(ClosedRange<Int>)
    case number(ClosedRange<Double>)
    case string(JSONStringRule)
    case array(of: JSONSchema, count: ClosedRange<Int>)
    case object([JSONProperty])
    /// The value is validated against the first alternative of its JSON type.
    case oneOf([JSONSchema])
}

package struct JSONProperty: Sendable {
    package var name: StaticString
    package var schema: JSONSchema
    package var isRequired: Bool
    /// For the reader of the OpenAPI document.
    package var note: String

    package static func required(_ name: StaticString, _ schema: JSONSchema, _ note: String = "") -> JSONProperty {
        JSONProperty(name: name, schema: schema, isRequired: true, note: note)
    }

    package static func optional(_ name: StaticString, _ schema: JSONSchema, _ note: String = "") -> JSONProperty {
        JSONProperty(name: name, schema: schema, isRequired: false, note: note)
    }
}

/// A constraint on a string value.
package struct JSONStringRule: Sendable {
    /// The constraint in words, for error messages: "1 to 15 of A-Z a-z 0-9 _".
    package var meaning: String
    /// For the OpenAPI document.
    package var pattern: String?
    package var choices: [String] = []
    package var accepts: @Sendable (String) -> Bool

    package init(_ meaning: String, pattern: String? = nil, accepts: @escaping @Sendable (String) -> Bool) {
        self.meaning = meaning
        self.pattern = pattern
        self.accepts = accepts
    }

    package static func oneOf(_ choices: [String]) -> JSONStringRule {
        let meaning = choices.count == 1 ? "\"\(choices[0])\"" : "one of " + choices.joined(separator: ", ")
        var rule = JSONStringRule(meaning) { text in choices.contains { text.isExactly($0) } }
        rule.choices = choices
        return rule
    }

    package static func length(_ range: ClosedRange<Int>) -> JSONStringRule {
        JSONStringRule("\(range.lowerBound) to \(range.upperBound) characters") {
            range.contains($0.unicodeScalars.count)
        }
    }
}

/// The shape of a value that its route validates, for the OpenAPI document only.
package struct JSONShape: Sendable {
    package var schema: JSONSchema?

    package static let anything = JSONShape(schema: nil)
    package static func described(as schema: JSONSchema) -> JSONShape { JSONShape(schema: schema) }
}

/// Valid JSON that does not match the schema.
package struct JSONFieldError: Error, Equatable, Sendable {
    package enum Kind: Sendable {
        /// The wrong JSON type; `400`.
        case wrongType
        /// Missing, unknown or out of range; `422`.
        case invalid
    }

    package var kind: Kind
    package var path = JSONPath()
    package var reason: String

    package init(_ kind: Kind, _ reason: String, at path: JSONPath = JSONPath()) {
        self.kind = kind
        self.path = path
        self.reason = reason
    }

    func within(_ component: JSONPath.Component) -> JSONFieldError {
        var error = self
        error.path.prepend(component)
        return error
    }
}
