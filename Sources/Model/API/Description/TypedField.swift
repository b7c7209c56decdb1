import Coding
import HashRing
import Values

/// A field of an operation that is one text in HTTP and a value of its own type in the program. The type gives the
/// field's rule, so a handler gets a value that is valid.
@propertyWrapper
package struct TypedField<Role, Value: FieldText>: Codable, Hashable, Sendable {
    package var wrappedValue: Value
    private var text: String?
    var rule: Rule?
    var note: String = ""

    /// The text to send. The client library passes its caller's text on as it is, so that the node decides what is valid.
    package var projectedValue: String? {
        get { text ?? wrappedValue.fieldText }
        set { text = newValue }
    }

    package init(wrappedValue: Value, _ rule: Rule? = nil, note: String = "") {
        self.wrappedValue = wrappedValue
        self.rule = rule ?? Value.fieldRule
        self.note = note
    }

    package init(from decoder: any Decoder) throws {
        guard let value = Value(fieldText: try decoder.singleValueContainer().decode(String.self)) else {
            throw InvalidFieldText(for: Value.self)
        }
        wrappedValue = value
    }

    package func encode(to encoder: any Encoder) throws {
        var container: any SingleValueEncodingContainer = encoder.singleValueContainer()
        try container.encode(projectedValue)
    }

    package static func == (left: Self, right: Self) -> Bool { left.projectedValue == right.projectedValue }
    package func hash(into hasher: inout Hasher) { hasher.combine(projectedValue) }
}

/// The parameter of this name in the operation's path.
package typealias Path<Value: FieldText> = TypedField<Roles.Path, Value>
/// A query parameter. It is left out if it is `nil` or `false`.
package typealias QueryItem<Value: FieldText> = TypedField<Roles.Query, Value>
/// A member of the operation's body that is one text.
package typealias BodyText<Value: FieldText> = TypedField<Roles.Field, Value>

// The synthesized `Codable` code prefers these overloads, so a typed field may be absent.

extension KeyedDecodingContainer {
    func decode<Role, Value>(_ type: TypedField<Role, Value>.Type, forKey key: Key) throws -> TypedField<Role, Value> {
        try decodeIfPresent(type, forKey: key) ?? TypedField(wrappedValue: .blank)
    }
}

extension KeyedEncodingContainer {
    mutating func encode<Role, Value>(_ field: TypedField<Role, Value>, forKey key: Key) throws {
        try encodeIfPresent(field.projectedValue, forKey: key)
    }
}

/// The text of a field is no value of its type. Only a path can cause this: the node checks other fields by their rules.
package struct InvalidFieldText: Error {
    package let format: String

    package init<Value: FieldText>(for _: Value.Type) { format = Value.fieldFormat }
}

/// A type that a ``TypedField`` may have.
package protocol FieldText: Hashable, Sendable {
    init?(fieldText: String)
    /// `nil` if the field is left out.
    var fieldText: String? { get }
    /// The value of an absent field, and of an operation that only describes its fields.
    static var blank: Self { get }
    static var fieldShape: Shape { get }
    static var fieldRule: Rule? { get }
    /// What a valid text is, for the error about a path.
    static var fieldFormat: String { get }
}

extension FieldText {
    package static var fieldShape: Shape { .text }
    package static var fieldRule: Rule? { nil }
    package static var fieldFormat: String { "it is no \(Self.self)" }
}

extension FieldText where Self: CustomStringConvertible {
    package var fieldText: String? { description }
}

/// An enum whose raw values are its words.
package protocol FieldWord: FieldText, CaseIterable, RawRepresentable<String> {}

extension FieldWord {
    package init?(fieldText: String) { self.init(rawValue: fieldText) }
    package var fieldText: String? { rawValue }
    package static var blank: Self { allCases[allCases.startIndex] }
    package static var fieldRule: Rule? { .oneOf(allCases.map(\.rawValue)) }
}

extension Optional: FieldText where Wrapped: FieldText {
    package init?(fieldText: String) {
        guard let value = Wrapped(fieldText: fieldText) else { return nil }
        self = .some(value)
    }
    package var fieldText: String? { self?.fieldText }
    package static var blank: Self { nil }
    package static var fieldShape: Shape { .optional(Wrapped.fieldShape) }
    package static var fieldRule: Rule? { Wrapped.fieldRule }
    package static var fieldFormat: String { Wrapped.fieldFormat }
}

extension String: FieldText {
    package init?(fieldText: String) { self = fieldText }
    package static var blank: String { "" }
}

extension Int: FieldText {
    package init?(fieldText: String) { self.init(fieldText) }
    package static var blank: Int { 0 }
    package static var fieldShape: Shape { .integer }
}

extension Bool: FieldText {
    package init?(fieldText: String) { self.init(fieldText) }
    package var fieldText: String? { self ? "true" : nil }
    package static var blank: Bool { false }
    package static var fieldShape: Shape { .flag }
}

// MARK: The values

extension ScreenName: FieldText {
    /// Takes every form that an import takes.
    package init?(fieldText: String) { self.init(typed: fieldText) }
    package static var blank: ScreenName { ScreenName(stored: ShortText("a")) }
    package static var fieldFormat: String { "a screen name is \(writtenFormat)" }
}

extension ClientID: FieldText, Shaped {
    package init?(fieldText: String) { self.init(fieldText) }
    package static var blank: ClientID { ClientID(rawValue: 0) }
    package static var fieldFormat: String { "a client's id is 1 to 19 digits without a leading zero" }
    package static var shape: Shape { .text }
}

extension ServiceName: FieldText, Shaped {
    package init?(fieldText: String) { self.init(fieldText) }
    package static var blank: ServiceName { .dmcheck }
    package static var fieldRule: Rule? { .valid(.serviceName) }
    package static var fieldFormat: String { "a service's name is 1 to 32 of a-z 0-9 -, a letter first" }
    package static var shape: Shape { .text }
}

extension DatasetName: FieldText {
    package init?(fieldText: String) { self.init(fieldText) }
    package static var blank: DatasetName { DatasetName(ServiceName.blank) }
    package static var fieldFormat: String { "a dataset's name is 1 to 32 of a-z 0-9 -, a letter first" }
}

extension ShardID: FieldText {
    package init?(fieldText: String) { self.init(fieldText) }
    package static var blank: ShardID { ShardID(index: 0) }
    package static var fieldFormat: String { "a shard's id is a number" }
}

extension RevertID: FieldText {
    package init?(fieldText: String) { self.init(fieldText) }
    package static var blank: RevertID { RevertID(home: .blank, random: 0) }
    package static var fieldFormat: String { "a revert's id is 16 hexadecimal digits" }
}

extension JobID: FieldText {
    package init?(fieldText: String) { self.init(fieldText) }
    package static var blank: JobID { JobID(proxy: 0) }
    package static var fieldFormat: String { "no such job" }
}

extension LeaseID: FieldText {
    package init?(fieldText: String) { self.init(fieldText) }
    package static var blank: LeaseID { LeaseID(shard: .blank, secret: 0) }
    package static var fieldRule: Rule? { .valid(.leaseID) }
}

extension Timestamp: FieldText {
    package init?(fieldText: String) { self.init(fieldText) }
    package var fieldText: String? { text }
    package static var blank: Timestamp { Timestamp(milliseconds: 0) }
    package static var fieldRule: Rule? { .valid(.time) }
}

extension Lane: FieldText {
    package init?(fieldText: String) { self.init(name: fieldText) }
    package var fieldText: String? { name }
    package static var blank: Lane { .normal }
    package static var fieldRule: Rule? { .valid(.priority) }
}

extension TaskState: FieldWord {}
extension RelationDirection: FieldWord {}
extension TableFormat: FieldWord {}
extension GraphFormat: FieldWord {}
extension ExportFormat: FieldWord {}
extension ExportContent: FieldWord {}
