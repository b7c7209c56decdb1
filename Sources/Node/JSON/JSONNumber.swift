/// A number as it was written. An integer is read from its digits, so that 64 bits survive.
package struct JSONNumber: Equatable, Sendable {
    package let text: String

    /// The value as an integer: `nil` when it has a fraction or does not fit. `3.0` and `3e0` are 3.
    package var integer: Int? {
        if let plain = Int(text) { return plain }
        let normal = normalized
        guard normal.exponent >= 0, normal.exponent < 20 else { return nil }
        return Int(normal.sign + normal.digits + String(repeating: "0", count: normal.exponent))
    }

    package var double: Double? { Double(text).flatMap { $0.isFinite ? $0 : nil } }

    /// One spelling for each value: `1`, `1.0`, `10e-1` are the same number in a parsed body.
    package var canonicalText: String {
        let normal = normalized
        return normal.digits == "0" ? "0" : normal.sign + normal.digits + "e" + String(normal.exponent)
    }

    /// The exact value as a sign, digits without leading or trailing zeros, and a power of ten. It must take linear
    /// time, because the input is untrusted.
    private var normalized: (sign: String, digits: String, exponent: Int) {
        let bytes = Array(text.utf8)
        let mantissa = bytes.prefix { $0 | 0x20 != UInt8(ascii: "e") }
        let fraction = mantissa.firstIndex(of: UInt8(ascii: ".")).map { mantissa.endIndex - $0 - 1 } ?? 0
        let digits = mantissa.filter { $0 &- UInt8(ascii: "0") < 10 }
        let isZero = { (digit: UInt8) in digit == UInt8(ascii: "0") }
        let significant = digits.drop(while: isZero)
        guard !significant.isEmpty else { return ("", "0", 0) }
        let zeros = significant.reversed().prefix(while: isZero).count
        return (
            bytes.first == UInt8(ascii: "-") ? "-" : "",
            String(decoding: significant.dropLast(zeros), as: UTF8.self),
            Self.exponent(bytes[mantissa.endIndex...].dropFirst()) - fraction + zeros
        )
    }

    /// Parses an exponent and clamps it to avoid overflow.
    private static func exponent(_ written: ArraySlice<UInt8>) -> Int {
        let limit = 1 << 40
        guard !written.isEmpty else { return 0 }
        let value = Int(String(decoding: written, as: UTF8.self))
        return min(max(value ?? (written.first == UInt8(ascii: "-") ? -limit : limit), -limit), limit)
    }
}
