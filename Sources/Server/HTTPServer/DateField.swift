import Values

extension Timestamp {
    private static let weekdays: [String] = ["Thu", "Fri", "Sat", "Sun", "Mon", "Tue", "Wed"]
    private static let months: [String] = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    /// The value of the field `Date` (RFC 9110, section 5.6.7): `Sun, 06 Nov 1994 08:49:37 GMT`.
    package var httpDate: String {
        // A time before 1970 cannot come from a clock, and 1 January 1970 was a Thursday.
        let date = Timestamp(milliseconds: max(0, clamped.milliseconds))
        let weekday: String = Self.weekdays[Int(date.milliseconds / 86_400_000 % 7)]
        let text: [UInt8] = Array(date.text.utf8)
        func part(_ range: Range<Int>) -> String { String(decoding: text[range], as: UTF8.self) }
        let month: String = Self.months[(Int(part(5..<7)) ?? 1) - 1]
        return "\(weekday), \(part(8..<10)) \(month) \(part(0..<4)) \(part(11..<19)) GMT"
    }
}
