import FoundationEssentials

extension [UInt8] {
    /// Bytes from the system's source of randomness, suitable for keys and secrets.
    package static func secret(count: Int) -> [UInt8] { (0..<count).map { _ in UInt8.random(in: .min ... .max) } }
}

extension Sequence<UInt8> {
    /// Lower-case hexadecimal text.
    package var hex: String { map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined() }
}

/// Base64 with the URL-safe alphabet and without padding (RFC 4648, section 5).
package enum Base64URL {
    package static func encode(_ bytes: some Sequence<UInt8>) -> String {
        Data(bytes).base64EncodedString(options: [.base64URLAlphabet, .omitPaddingCharacter])
    }

    /// Reads only the spelling that ``encode(_:)`` writes, and no empty text.
    package static func decode(_ text: String) -> [UInt8]? {
        let padding = repeatElement(UInt8(ascii: "="), count: (4 - text.utf8.count % 4) % 4)
        guard !text.isEmpty, !text.utf8.contains(UInt8(ascii: "=")),
            let bytes = Data(base64Encoded: Data(text.utf8.map(inUsualAlphabet) + padding)),
            encode(bytes).utf8.elementsEqual(text.utf8)
        else { return nil }
        return Array(bytes)
    }

    private static func inUsualAlphabet(_ byte: UInt8) -> UInt8 {
        byte == UInt8(ascii: "-") ? UInt8(ascii: "+") : byte == UInt8(ascii: "_") ? UInt8(ascii: "/") : byte
    }
}
