import API
import Foundation
import Values

extension Encodable {
    /// The value as JSON, with its fields in the order of their declaration.
    package var jsonBytes: [UInt8] {
        let encoder = ModelEncoder()
        encoder.encode(self)
        return encoder.json.bytes
    }
}

/// Writes the `Codable` form of a model straight into a ``JSONWriter``. Foundation's encoder builds a tree first, and
/// loses the order of the fields.
private final class ModelEncoder: Encoder, SingleValueEncodingContainer, UnkeyedEncodingContainer {
    var json = JSONWriter()
    /// The bracket that ends the current value, once it has turned out to be an object or an array.
    private var closingBracket: UInt8?

    func encode<Value: Encodable>(_ value: Value) {
        switch value {
        case let text as String: json.value(text)
        case let number as Int: json.value(number)
        case let flag as Bool: json.value(flag)
        case let number as Double: json.value(number)
        case let number as Int64: json.value(number)
        case let number as UInt32: json.value(number)
        case let date as Date: json.value(Timestamp(date).text)
        case let counts as [String: Int]: nest(counts.encodeSorted)
        default: nest(value.encode)
        }
    }

    private func nest(_ encode: (any Encoder) throws -> Void) {
        let outer = closingBracket.take()
        do { try encode(self) } catch { preconditionFailure("a model throws only what its encoder throws: \(error)") }
        if let closingBracket { json.close(closingBracket) }
        closingBracket = outer
    }

    func encodeNil() { json.null() }
    func singleValueContainer() -> any SingleValueEncodingContainer { self }

    func unkeyedContainer() -> any UnkeyedEncodingContainer {
        json.open(UInt8(ascii: "["))
        closingBracket = UInt8(ascii: "]")
        return self
    }

    /// A second container of the same value adds to the same object.
    func container<Key>(keyedBy _: Key.Type) -> KeyedEncodingContainer<Key> {
        if closingBracket == nil { json.open(UInt8(ascii: "{")) }
        closingBracket = UInt8(ascii: "}")
        return KeyedEncodingContainer(Members(encoder: self))
    }

    private struct Members<Key: CodingKey>: KeyedEncodingContainerProtocol {
        let encoder: ModelEncoder

        func encode<Value: Encodable>(_ value: Value, forKey key: Key) {
            encoder.json.key(named: key.stringValue)
            encoder.encode(value)
        }

        func encodeNil(forKey key: Key) { encode(Int?.none, forKey: key) }

        var codingPath: [any CodingKey] { [] }
        func nestedContainer<Inner>(keyedBy _: Inner.Type, forKey _: Key) -> KeyedEncodingContainer<Inner> { unused() }
        func nestedUnkeyedContainer(forKey _: Key) -> any UnkeyedEncodingContainer { unused() }
        func superEncoder() -> any Encoder { unused() }
        func superEncoder(forKey _: Key) -> any Encoder { unused() }
    }

    var codingPath: [any CodingKey] { [] }
    var userInfo: [CodingUserInfoKey: Any] { [:] }
    var count: Int { unused() }
    func nestedContainer<Key>(keyedBy _: Key.Type) -> KeyedEncodingContainer<Key> { unused() }
    func nestedUnkeyedContainer() -> any UnkeyedEncodingContainer { unused() }
    func superEncoder() -> any Encoder { unused() }
}

/// A requirement that the synthesized code of a struct never calls.
private func unused() -> Never { preconditionFailure("a nested object must be a model of its own") }
