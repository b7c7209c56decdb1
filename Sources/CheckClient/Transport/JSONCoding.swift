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

/// The HTTP date format (RFC 9110, section 5.6.7): `Sun, 06 Nov 1994 08:49:37 GMT`.
package enum HTTPDate {
    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    /// Parses a date; `nil` for any other format.
    package static func moment(_ text: String) -> Date? {
        let parts = text.split(separator: " ")
        guard parts.count == 6, parts[5] == "GMT", let day = Int(parts[1]), (1...31).contains(day),
            let month = months.firstIndex(of: String(parts[2])), let year = Int(parts[3])
        else { return nil }
        let clock = parts[4].split(separator: ":").compactMap { Int($0) }
        guard clock.count == 3 else { return nil }
        return JSONCoding.moment(
            "\(padded(year, 4))-\(padded(month + 1, 2))-\(padded(day, 2))T"
                + "\(padded(clock[0], 2)):\(padded(clock[1], 2)):\(padded(clock[2], 2))Z")
    }

    private static func padded(_ number: Int, _ width: Int) -> String {
        let digits = String(number)
        return String(repeating: "0", count: max(0, width - digits.utf8.count)) + digits
    }
}
