import Foundation

/// JSON encoding and decoding. Times are RFC 3339 in UTC with milliseconds.
package enum JSONCoding {
    private static let precise = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
    private static let whole = Date.ISO8601FormatStyle()

    /// Formats a time, rounded to the nearest millisecond. The format style truncates, and a `Date` is often slightly
    /// below the intended millisecond.
    package static func text(_ moment: Date) -> String { moment.addingTimeInterval(0.0005).formatted(precise) }

    /// Parses an RFC 3339 time, with or without fractional seconds.
    package static func moment(_ text: String) -> Date? {
        (try? precise.parse(text)) ?? (try? whole.parse(text))
    }

    /// A value as compact JSON with sorted keys, so that equal values are equal bytes.
    package static func encode(_ value: some Encodable) throws -> [UInt8] {
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.sortedKeys, .withoutEscapingSlashes]
        encoder.dateEncodingStrategy = .custom { date, encoder in
            var container = encoder.singleValueContainer()
            try container.encode(text(date))
        }
        return [UInt8](try encoder.encode(value))
    }

    /// A value from JSON; fields that it does not know are ignored.
    package static func decode<Value: Decodable>(_ type: Value.Type, from bytes: some Sequence<UInt8>) throws -> Value {
        let decoder = JSONDecoder()
        decoder.dateDecodingStrategy = .custom { decoder in
            let container = try decoder.singleValueContainer()
            let text = try container.decode(String.self)
            guard let moment = moment(text) else {
                throw DecodingError.dataCorruptedError(
                    in: container,
                    debugDescription: "'\(text)' is not an RFC 3339 time with a time zone, such as 2026-11-24T02:08:11Z"
                )
            }
            return moment
        }
        return try decoder.decode(type, from: Data(bytes))
    }
}
