import Foundation
import Values

/// JSON encoding and decoding. Times are RFC 3339 in UTC with milliseconds.
package enum JSONCoding {
    /// Formats a time, rounded to the nearest millisecond.
    package static func text(_ moment: Date) -> String { Timestamp(moment).text }

    /// Parses an RFC 3339 time, as strictly as a node does.
    package static func moment(_ text: String) -> Date? { Timestamp(text)?.date }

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

extension Timestamp {
    /// The time for a model, limited to the years that RFC 3339 can write.
    package var date: Date { Date(timeIntervalSince1970: Double(clamped.milliseconds) / 1000) }

    /// The nearest millisecond. A time that is not a number becomes the epoch.
    package init(_ date: Date) {
        let milliseconds: Double = (date.timeIntervalSince1970 * 1000).rounded()
        // Beyond the years that can be written, but not so far that it would count as a later era.
        let limit: Double = 3e14
        self.init(milliseconds: Int64(exactly: min(max(milliseconds, -limit), limit)) ?? 0)
    }
}
