import Foundation
import Values

extension Timestamp {
    /// The value of the field `Date` (RFC 9110, section 5.6.7): `Sun, 06 Nov 1994 08:49:37 GMT`.
    package var httpDate: String {
        // A time before 1970 cannot come from a clock. The names are English, because the program sets no locale.
        var seconds: time_t = time_t(max(0, clamped.milliseconds) / 1000)
        var parts: tm = tm()
        gmtime_r(&seconds, &parts)
        var text: [UInt8] = Array(repeating: 0, count: 30)
        let count: Int = strftime(&text, text.count, "%a, %d %b %Y %H:%M:%S GMT", &parts)
        return String(decoding: text[..<count], as: UTF8.self)
    }
}
