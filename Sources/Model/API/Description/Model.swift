import Foundation

/// A JSON object of the interface. Its stored properties are its fields: they give its encoding, its decoding and its
/// schema. Decoding ignores unknown fields, and words are strings, so a client can read the answers of newer nodes.
package protocol Model: Shaped, Hashable {
    /// A blank value.
    init()
    /// Its name in the OpenAPI document; by default the type's name.
    static var schemaName: String { get }
    /// For the reader of the OpenAPI document.
    static var schemaNote: String { get }
    /// By default its stored properties.
    static var schemaFields: [FieldDescription] { get }
}

extension Model {
    package static var schemaName: String { "\(self)" }
    package static var schemaNote: String { "" }
    package static var schemaFields: [FieldDescription] { FieldDescription.all(of: Self()) }
    package static var shape: Shape { .object(name: schemaName, note: schemaNote, schemaFields) }

    /// Makes a value by filling a blank one.
    package static func with(_ fill: (inout Self) -> Void) -> Self {
        var model = Self()
        fill(&model)
        return model
    }
}

/// What a type looks like in JSON.
package indirect enum Shape: Sendable {
    case text, integer, number, flag, time, any
    case optional(Shape)
    case list(Shape)
    /// An object whose keys are data.
    case dictionary
    case object(name: String = "", note: String = "", [FieldDescription])
    /// One of several forms.
    case either([(shape: Shape, rule: Rule?)])

    package var isOptional: Bool { if case .optional = self { true } else { false } }
    /// The fields of an object; none for any other shape.
    package var fields: [FieldDescription] { if case .object(_, _, let fields) = self { fields } else { [] } }
}

/// A type that a field may have.
package protocol Shaped: Codable, Sendable {
    static var shape: Shape { get }
}

extension String: Shaped { package static var shape: Shape { .text } }
extension Int: Shaped { package static var shape: Shape { .integer } }
extension UInt32: Shaped { package static var shape: Shape { .integer } }
extension Double: Shaped { package static var shape: Shape { .number } }
extension Bool: Shaped { package static var shape: Shape { .flag } }
extension Date: Shaped { package static var shape: Shape { .time } }
extension JSONValue: Shaped { package static var shape: Shape { .any } }
extension Optional: Shaped where Wrapped: Shaped { package static var shape: Shape { .optional(Wrapped.shape) } }
extension Array: Shaped where Element: Shaped { package static var shape: Shape { .list(Element.shape) } }
extension Dictionary: Shaped where Key == String, Value: Shaped {
    package static var shape: Shape { .dictionary }
}

/// The description of one field.
package struct FieldDescription: Sendable {
    package var name: String
    package var shape: Shape
    package var rule: Rule?
    package var note = ""
    /// One of ``Roles``.
    package var role: Any.Type = Roles.Field.self

    package init(_ name: String, _ shape: Shape, _ rule: Rule? = nil, note: String = "") {
        (self.name, self.shape, self.rule, self.note) = (name, shape, rule, note)
    }

    /// Describes the stored properties of a blank value.
    static func all(of blank: Any, except omitted: String...) -> [FieldDescription] {
        StoredProperty.all(of: blank).filter { !omitted.contains($0.name) }.map { property in
            guard let shape = property.shape ?? (type(of: property.value) as? any Shaped.Type)?.shape else {
                preconditionFailure("\(Swift.type(of: blank)).\(property.name) needs a type that is a Model or Shaped")
            }
            var field = FieldDescription(property.name, shape, property.rule, note: property.note)
            field.role = property.role
            return field
        }
    }
}

/// A stored property, found by reflection and taken out of its wrapper.
struct StoredProperty {
    var name: String
    var value: Any
    var role: Any.Type = Roles.Field.self
    var rule: Rule?
    var note = ""
    /// Set if it is not that of the value's type.
    var shape: Shape?

    /// The value to send; `nil` for a value that is left out of a request.
    var givenValue: (any Shaped)? {
        let mirror = Mirror(reflecting: value)
        guard mirror.displayStyle == .optional else { return value as? Bool == false ? nil : value as? any Shaped }
        return mirror.children.first.flatMap { $0.value as? any Shaped }
    }

    static func all(of subject: Any) -> [StoredProperty] {
        Mirror(reflecting: subject).children.map { label, value in
            // The storage of a wrapped property has an underscore before its name.
            let name = String((label ?? "").drop { $0 == "_" })
            return (value as? any Wrapper)?.property(named: name) ?? StoredProperty(name: name, value: value)
        }
    }
}

private protocol Wrapper {
    func property(named name: String) -> StoredProperty
}

extension Annotated: Wrapper {
    fileprivate func property(named name: String) -> StoredProperty {
        StoredProperty(name: name, value: wrappedValue, role: Role.self, rule: rule, note: note)
    }
}

extension TypedField: Wrapper {
    fileprivate func property(named name: String) -> StoredProperty {
        StoredProperty(
            name: name, value: projectedValue as Any, role: Role.self, rule: rule, note: note, shape: Value.fieldShape)
    }
}
