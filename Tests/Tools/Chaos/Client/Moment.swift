import Foundation

/// A time in the API's format, RFC 3339 UTC with milliseconds. Other formats fail to decode.
struct Moment: Decodable {
    /// Since 1970.
    let seconds: Double

    var milliseconds: Int64 { Int64((seconds * 1000).rounded()) }

    init(from decoder: any Decoder) throws {
        let container = try decoder.singleValueContainer()
        let text = try container.decode(String.self)
        let style = Date.ISO8601FormatStyle(includingFractionalSeconds: true)
        guard let time = try? style.parse(text) else {
            throw DecodingError.dataCorruptedError(in: container, debugDescription: "\(text) is not a valid time")
        }
        seconds = time.timeIntervalSince1970
    }
}
