import Foundation

/// Any JSON, for reading answers as another program would see them.
package enum JSON: Encodable, Hashable, Sendable, CustomStringConvertible, ExpressibleByStringLiteral,
    ExpressibleByIntegerLiteral,
    ExpressibleByBooleanLiteral, ExpressibleByArrayLiteral, ExpressibleByDictionaryLiteral
{
    case null
    case bool(Bool)
    case number(Double)
    case string(String)
    case array([JSON])
    case object([String: JSON])

    package func encode(to encoder: any Encoder) throws {
        var container = encoder.singleValueContainer()
        switch self {
        case .null: try container.encodeNil()
        case .bool(let value): try container.encode(value)
        case .number(let value):
            if let whole = Int(exactly: value) { try container.encode(whole) } else { try container.encode(value) }
        case .string(let value): try container.encode(value)
        case .array(let value): try container.encode(value)
        case .object(let value): try container.encode(value)
        }
    }

    package init(stringLiteral value: String) { self = .string(value) }
    package init(integerLiteral value: Int) { self = .number(Double(value)) }
    package init(booleanLiteral value: Bool) { self = .bool(value) }
    package init(arrayLiteral elements: JSON...) { self = .array(elements) }
    package init(dictionaryLiteral elements: (String, JSON)...) {
        self = .object(Dictionary(elements, uniquingKeysWith: { _, last in last }))
    }

    package subscript(_ name: String) -> JSON {
        if case .object(let fields) = self { fields[name] ?? .null } else { .null }
    }

    package subscript(_ position: Int) -> JSON {
        if case .array(let items) = self, items.indices.contains(position) { items[position] } else { .null }
    }

    package var string: String? { if case .string(let value) = self { value } else { nil } }
    package var int: Int? { if case .number(let value) = self { Int(exactly: value) } else { nil } }
    package var number: Double? { if case .number(let value) = self { value } else { nil } }
    package var bool: Bool? { if case .bool(let value) = self { value } else { nil } }
    package var array: [JSON] { if case .array(let items) = self { items } else { [] } }
    /// The same object without some of its fields. Other values are returned unchanged.
    package func without(_ names: String...) -> JSON {
        if case .object(let fields) = self { .object(fields.filter { !names.contains($0.key) }) } else { self }
    }
    package var isNull: Bool { self == .null }

    package var description: String {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        return (try? encoder.encode(self)).map { String(decoding: $0, as: UTF8.self) } ?? "?"
    }
}

extension JSON {
    /// Reads JSON. A `Decodable` would have to try each type in turn, and an error for each costs most of a test's time.
    package init(data: Data) throws {
        try self.init(parsed: JSONSerialization.jsonObject(with: data, options: .fragmentsAllowed))
    }

    package init(text: String) throws { try self.init(data: Data(text.utf8)) }

    private init(parsed value: Any) {
        switch value {
        case let text as String: self = .string(text)
        // A Boolean is a number of the type `char`.
        case let number as NSNumber where number.objCType.pointee == UInt8(ascii: "c"): self = .bool(number.boolValue)
        case let number as NSNumber: self = .number(number.doubleValue)
        case let items as [Any]: self = .array(items.map(JSON.init(parsed:)))
        case let fields as [String: Any]: self = .object(fields.mapValues(JSON.init(parsed:)))
        default: self = .null
        }
    }
}
