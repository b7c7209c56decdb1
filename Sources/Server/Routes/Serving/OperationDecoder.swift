import API
import Foundation
import HTTPServer
import ShardMessages
import Values

/// Fills an operation from the path, the query and the body of a call. They have passed validation already.
struct OperationDecoder: Decoder, SingleValueDecodingContainer {
    private enum Source {
        indirect case call(Call, pathNames: [String])
        case json(ParsedJSON)
        /// A parameter of the path or the query.
        case text(String)
        /// Reads as `nil`, `false` or an empty list.
        case absent
    }

    private let source: Source
    /// The declared fields, if the value is an object.
    private var fields: [FieldDescription] = []

    static func decode<Operation: APIOperation>(_ call: Call, pathNames: [String]) throws -> Operation {
        do {
            return try Operation(from: Self(.call(call, pathNames: pathNames), Operation.endpoint.fields))
        } catch let invalid as InvalidFieldText {
            throw MalformedCall.invalidPath(invalid.format)
        }
    }

    private init(_ source: Source?, _ fields: [FieldDescription] = []) {
        self.source = source ?? .absent
        self.fields = fields
    }

    private var json: ParsedJSON? {
        switch source {
        case .call(let call, _): call.json
        case .json(let value): value
        case .text, .absent: nil
        }
    }

    private func member(_ key: some CodingKey) -> Self {
        let name = key.stringValue
        let index = fields.indices.first { fields[$0].name == name }
        guard let index else { return Self(json?.member(name).map(Source.json)) }
        if case .rows = fields[index].rule { return Self(.absent) }
        if case .call(let call, let pathNames) = source {
            if let index = pathNames.firstIndex(of: name) { return Self(.text(call.parameters[index])) }
            if fields[index].role == Roles.Query.self { return Self(call.query[name].map(Source.text)) }
            if fields[index].role == Roles.Body.self { return Self(json.map(Source.json), fields[index].shape.fields) }
        }
        return Self(json?.member(name).map(Source.json), fields[index].shape.fields)
    }

    /// Callers give dates of the calendar. Handlers compare them with stored times, which also have an era.
    private func inClusterTime<Value>(_ value: Value) -> Value {
        guard Value.self == QueryItem<Timestamp?>.self || Value.self == BodyText<Timestamp?>.self,
            case .call(let call, _) = source, var field = value as? any DateField
        else { return value }
        field.wrappedValue = field.wrappedValue.map(call.timeOfDate)
        return field as? Value ?? value
    }

    func decodeNil() -> Bool { if case .absent = source { true } else { false } }

    func decode<Value: Decodable>(_: Value.Type) throws -> Value {
        let text: String? = if case .text(let text) = source { text } else { nil }
        var number: JSONNumber? { text.map(JSONNumber.init) ?? json?.number }
        let value: Any?
        switch ObjectIdentifier(Value.self) {
        case ObjectIdentifier(String.self): value = text ?? json?.string
        case ObjectIdentifier(Bool.self): value = json.map(\.boolean) ?? (text == "true")
        case ObjectIdentifier(Int.self): value = number?.integer
        case ObjectIdentifier(Int64.self): value = number?.integer.map { Int64($0) }
        case ObjectIdentifier(UInt32.self): value = number?.integer.flatMap { UInt32(exactly: $0) }
        case ObjectIdentifier(Double.self): value = number?.double
        case ObjectIdentifier(Date.self): value = (text ?? json?.string).flatMap { Timestamp($0) }?.date
        // A short cut: lists of names can be long.
        case ObjectIdentifier([String].self): value = json?.elements.compactMap { $0.string }
        default: return try Value(from: self)
        }
        guard let value = value as? Value else { throw JSONFieldError(.wrongType, "has a field of the wrong type") }
        return value
    }

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }
    func singleValueContainer() -> any SingleValueDecodingContainer { self }
    func container<Key>(keyedBy _: Key.Type) -> KeyedDecodingContainer<Key> { .init(Members(object: self)) }

    func unkeyedContainer() throws -> any UnkeyedDecodingContainer {
        guard (json?.kind ?? .array) == .array else {
            throw JSONFieldError(.wrongType, "has a field that is not an array")
        }
        return Elements(rest: json?.elements, count: json?.count ?? 0)
    }

    private struct Members<Key: CodingKey>: KeyedDecodingContainerProtocol {
        let object: OperationDecoder

        var codingPath: [any CodingKey] { [] }
        var allKeys: [Key] { object.json?.members.compactMap { Key(stringValue: $0.key.text) } ?? [] }
        func contains(_ key: Key) -> Bool { !decodeNil(forKey: key) }
        func decodeNil(forKey key: Key) -> Bool { object.member(key).decodeNil() }
        func superDecoder() -> any Decoder { object }
        func superDecoder(forKey key: Key) -> any Decoder { object.member(key) }
        func decode<Value: Decodable>(_ type: Value.Type, forKey key: Key) throws -> Value {
            try object.inClusterTime(object.member(key).decode(type))
        }
        func nestedContainer<Inner>(keyedBy type: Inner.Type, forKey key: Key) -> KeyedDecodingContainer<Inner> {
            object.member(key).container(keyedBy: type)
        }
        func nestedUnkeyedContainer(forKey key: Key) throws -> any UnkeyedDecodingContainer {
            try object.member(key).unkeyedContainer()
        }
    }

    private struct Elements: UnkeyedDecodingContainer {
        var rest: JSONElements?
        let count: Int?
        var currentIndex = 0

        private mutating func next() -> OperationDecoder {
            currentIndex += 1
            return OperationDecoder(rest?.next().map(Source.json))
        }

        var codingPath: [any CodingKey] { [] }
        var isAtEnd: Bool { currentIndex == count }
        /// Validation refuses `null`.
        func decodeNil() -> Bool { false }
        mutating func decode<Value: Decodable>(_ type: Value.Type) throws -> Value { try next().decode(type) }
        mutating func superDecoder() -> any Decoder { next() }
        mutating func nestedUnkeyedContainer() throws -> any UnkeyedDecodingContainer { try next().unkeyedContainer() }
        mutating func nestedContainer<Key>(keyedBy type: Key.Type) -> KeyedDecodingContainer<Key> {
            next().container(keyedBy: type)
        }
    }
}

private protocol DateField {
    var wrappedValue: Timestamp? { get set }
}

extension TypedField: DateField where Value == Timestamp? {}
