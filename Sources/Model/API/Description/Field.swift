/// A property of a model or of an operation, with its role, its validation rule and a note.
///
/// Use it by one of its short names, such as ``Field``. A property without a rule needs no wrapper.
@propertyWrapper
public struct Annotated<Role, Value: Codable & Hashable & Sendable>: Codable, Hashable, Sendable {
    /// The field's value.
    public var wrappedValue: Value
    var rule: Rule?
    var note = ""

    /// Declares a field. The OpenAPI document shows the note for requests.
    public init(wrappedValue: Value, _ rule: Rule? = nil, note: String = "") {
        self.wrappedValue = wrappedValue
        self.rule = rule
        self.note = note
    }

    /// Reads the value alone.
    public init(from decoder: any Decoder) throws {
        wrappedValue = try decoder.singleValueContainer().decode(Value.self)
    }

    /// Writes the value alone.
    public func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        try container.encode(wrappedValue)
    }

    /// Compares the values.
    public static func == (left: Self, right: Self) -> Bool { left.wrappedValue == right.wrappedValue }

    /// Hashes the value.
    public func hash(into hasher: inout Hasher) { hasher.combine(wrappedValue) }
}

/// The roles of a field. They are types, because a decoded field keeps nothing but its type and its value.
public enum Roles {
    /// See ``/API/Field``.
    public enum Field {}
    /// See ``/API/Nullable``.
    public enum Nullable {}
    /// See ``/API/Always``.
    public enum Always {}
    package enum Path {}
    package enum Query {}
    package enum Body {}
}

/// A member of a JSON object. It is left out if it is `nil`.
public typealias Field<Value: Codable & Hashable & Sendable> = Annotated<Roles.Field, Value>
/// A member of an answer that is `null` if it is `nil`.
public typealias Nullable<Value: Codable & Hashable & Sendable> = Annotated<Roles.Nullable, Value>
/// A member that every answer of this version has. It is optional because a request or a node of the previous release may leave it out.
public typealias Always<Value: Codable & Hashable & Sendable> = Annotated<Roles.Always, Value>
/// The operation's whole body, where that is a model of its own.
package typealias Body<Value: Codable & Hashable & Sendable> = Annotated<Roles.Body, Value>

/// The values that a field may have. The node checks requests against it, and the OpenAPI document shows it.
public indirect enum Rule: Sendable {
    /// A number in this range.
    case range(ClosedRange<Int>)
    /// A whole number, although its Swift type allows fractions.
    case whole
    /// A text whose length in characters is in this range.
    case length(ClosedRange<Int>)
    /// One of these words. For an object of counts, its keys.
    case oneOf([String])
    /// A text that the node defines. For an object of counts, its keys.
    case valid(Term)
    /// A list whose elements follow a rule.
    case each(Rule, atMost: Int = .max)
    /// A list whose rows the handler reads and validates one by one. On the node the property stays empty.
    case rows
    /// Stands for one field for each setting of a service.
    case serviceSettings

    /// Which of an account's two lists a service reads.
    package static let listDirection: Rule = .oneOf(["followings", "followers"])

    /// Names and words that the node's own types define, so that they are not repeated here.
    public enum Term: Sendable {
        case screenName, plainName, namePrefix, accountID, serviceName, operatorName, nodeName, leaseID, secret, time
        case priority, taskState, taskFailure, clientState, serviceState, schema, platform, direction
        case verdict, knownVerdict, observationStatus, discoveryStop, invalidRowReason
        /// One or more states of clients, separated by commas.
        case clientStates
        case clientID
        /// A verdict that a result of this schema may have.
        case verdictOf(schema: String)
    }
}

// The synthesized `Codable` code prefers these overloads, so a wrapped optional may be absent like a plain one.

extension KeyedDecodingContainer {
    func decode<Role, Value>(_: Annotated<Role, Value?>.Type, forKey key: Key) throws -> Annotated<Role, Value?> {
        Annotated(wrappedValue: try decodeIfPresent(Value.self, forKey: key))
    }
}

extension KeyedEncodingContainer {
    mutating func encode<Role, Value>(_ field: Annotated<Role, Value?>, forKey key: Key) throws {
        if let value = field.wrappedValue {
            try encode(value, forKey: key)
        } else if Role.self == Roles.Nullable.self {
            try encodeNil(forKey: key)
        }
    }
}
