import Values

/// The schema of a request body. It is used both for validation and in `/openapi.json`.
package indirect enum JSONSchema: Sendable {
    /// Any value. The handler validates it, and the schema is for the OpenAPI document only.
    case unchecked(JSONSchema)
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
    package var name: String
    package var schema: JSONSchema
    package var isRequired: Bool
    /// For the reader of the OpenAPI document.
    package var note: String

    package init(_ name: String, _ schema: JSONSchema, isRequired: Bool = false, note: String = "") {
        (self.name, self.schema, self.isRequired, self.note) = (name, schema, isRequired, note)
    }
}

/// A constraint on a string value.
package struct JSONStringRule: Sendable {
    /// The constraint in words, for error messages: "1 to 15 of A-Z a-z 0-9 _".
    package var meaning: String
    /// For the OpenAPI document.
    package var pattern: String?
    package var lengths: ClosedRange<Int>?
    package var choices: [String] = []
    package var accepts: @Sendable (String) -> Bool

    package init(
        _ meaning: String, pattern: String? = nil, lengths: ClosedRange<Int>? = nil,
        accepts: @escaping @Sendable (String) -> Bool
    ) {
        self.meaning = meaning
        self.pattern = pattern
        self.lengths = lengths
        self.accepts = accepts
    }

    package static func oneOf(_ choices: [String]) -> JSONStringRule {
        let meaning = choices.count == 1 ? "\"\(choices[0])\"" : "one of " + choices.joined(separator: ", ")
        var rule = JSONStringRule(meaning) { text in choices.contains { text.isExactly($0) } }
        rule.choices = choices
        return rule
    }

    package static func length(_ range: ClosedRange<Int>) -> JSONStringRule {
        JSONStringRule("\(range.lowerBound) to \(range.upperBound) characters", lengths: range) {
            range.contains($0.unicodeScalars.count)
        }
    }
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

extension JSONSchema {
    /// Validates a value. All types are checked first, so a wrong type takes precedence over other errors.
    package func check(_ value: ParsedJSON) throws(JSONFieldError) {
        try checkTypes(value)
        try checkValues(value)
    }

    private func checkTypes(_ value: ParsedJSON) throws(JSONFieldError) {
        guard admits(value.kind) else {
            throw JSONFieldError(.wrongType, "must be \(expectation), not \(value.kind.name)")
        }
        switch self {
        case .array(of: .unchecked, _): break
        case .array(let element, _):
            for (index, item) in value.elements.enumerated() {
                do throws(JSONFieldError) {
                    try element.checkTypes(item)
                } catch {
                    throw error.within(.index(index))
                }
            }
        case .object(let properties):
            for member in value.members {
                guard let property = properties.first(where: { member.key.equals($0.name) }) else { continue }
                do throws(JSONFieldError) {
                    try property.schema.checkTypes(member.value)
                } catch {
                    throw error.within(.key(property.name))
                }
            }
        case .oneOf(let alternatives):
            try alternatives.first { $0.admits(value.kind) }?.checkTypes(value)
        case .unchecked, .boolean, .integer, .number, .string: break
        }
    }

    private func checkValues(_ value: ParsedJSON) throws(JSONFieldError) {
        switch self {
        case .unchecked, .boolean: break
        case .integer(let range):
            guard let integer = value.number?.integer, range.contains(integer) else {
                throw JSONFieldError(.invalid, "must be an integer from \(range.lowerBound) to \(range.upperBound)")
            }
        case .number(let range):
            guard let number = value.number?.double, range.contains(number) else {
                throw JSONFieldError(.invalid, "must be a number from \(range.lowerBound) to \(range.upperBound)")
            }
        case .string(let rule):
            guard let text = value.string, rule.accepts(text) else {
                throw JSONFieldError(.invalid, "must be \(rule.meaning)")
            }
        case .array(let element, let count): try checkElements(value, element, count)
        case .object(let properties): try checkMembers(value, properties)
        case .oneOf(let alternatives):
            let judge = alternatives.first { $0.admits(value.kind) }
            if case .string(let rule)? = judge, !(value.string.map(rule.accepts) ?? false) {
                throw JSONFieldError(.invalid, "must be " + alternatives.map(\.allowance).joined(separator: " or "))
            }
            try judge?.checkValues(value)
        }
    }

    /// Describes the accepted values, for the error message of a `oneOf` schema.
    private var allowance: String {
        if case .string(let rule) = self { rule.meaning } else { expectation }
    }

    private func checkElements(
        _ value: ParsedJSON, _ element: JSONSchema, _ count: ClosedRange<Int>
    ) throws(JSONFieldError) {
        guard count.contains(value.count) else {
            throw JSONFieldError(.invalid, "must have \(count.lowerBound) to \(count.upperBound) elements")
        }
        if case .unchecked = element { return }
        for (index, item) in value.elements.enumerated() {
            do throws(JSONFieldError) {
                try element.checkValues(item)
            } catch {
                throw error.within(.index(index))
            }
        }
    }

    private func checkMembers(_ value: ParsedJSON, _ properties: [JSONProperty]) throws(JSONFieldError) {
        for member in value.members {
            guard let property = properties.first(where: { member.key.equals($0.name) }) else {
                throw JSONFieldError(.invalid, "is not a field of this body").within(.key(member.key.text))
            }
            do throws(JSONFieldError) {
                try property.schema.checkValues(member.value)
            } catch {
                throw error.within(.key(property.name))
            }
        }
        for property in properties where property.isRequired && value.member(property.name) == nil {
            throw JSONFieldError(.invalid, "is missing").within(.key(property.name))
        }
    }

    private func admits(_ kind: JSONKind) -> Bool {
        switch self {
        case .unchecked: true
        case .boolean: kind == .true || kind == .false
        case .integer, .number: kind == .number
        case .string: kind == .string
        case .array: kind == .array
        case .object: kind == .object
        case .oneOf(let alternatives): alternatives.contains { $0.admits(kind) }
        }
    }

    private var expectation: String {
        switch self {
        case .unchecked: "any value"
        case .boolean: "a boolean"
        case .integer, .number: "a number"
        case .string: "a string"
        case .array: "an array"
        case .object: "an object"
        case .oneOf(let alternatives): alternatives.map(\.expectation).joined(separator: " or ")
        }
    }
}
