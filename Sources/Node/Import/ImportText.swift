/// Converts the bytes of an import to UTF-8.
///
/// A byte-order mark determines the encoding. Without one, UTF-16 is detected by the zero byte in every Latin letter.
/// Other encodings pass unchanged, because they match UTF-8 for the characters of names and ids.
struct ImportText: Sendable {
    private enum Encoding {
        /// Too few bytes have arrived to detect the encoding.
        case unknown(beginning: [UInt8])
        case utf8
        case utf16(UTF16Pieces)
    }

    private var encoding = Encoding.unknown(beginning: [])

    /// Converts the next chunk. A character split between chunks is completed by the next call.
    mutating func decode(_ bytes: ArraySlice<UInt8>) throws(ImportError) -> ArraySlice<UInt8> {
        switch encoding {
        case .utf8: return bytes
        case .utf16(var pieces):
            defer { encoding = .utf16(pieces) }
            return pieces.decode(bytes)
        case .unknown(var beginning):
            beginning += bytes
            guard beginning.count >= ImportLimits.beginningBytes else {
                encoding = .unknown(beginning: beginning)
                return []
            }
            return try begin(with: beginning[...])
        }
    }

    /// Returns the buffered text at the end of the input.
    mutating func finish() throws(ImportError) -> ArraySlice<UInt8> {
        if case .unknown(let beginning) = encoding {
            let text = try begin(with: beginning[...])
            return try text + finish()
        }
        guard case .utf16(var pieces) = encoding else { return [] }
        defer { encoding = .utf16(pieces) }
        return pieces.finish()
    }

    private mutating func begin(with start: ArraySlice<UInt8>) throws(ImportError) -> ArraySlice<UInt8> {
        if let kind = Self.foreignKinds.first(where: { start.starts(with: $0.signature) }) {
            throw .notText(kind.advice)
        }
        if start.starts(with: [0xEF, 0xBB, 0xBF]) {
            encoding = .utf8
            return start.dropFirst(3)
        }
        if start.starts(with: [0xFF, 0xFE]) || start.starts(with: [0xFE, 0xFF]) {
            encoding = .utf16(UTF16Pieces(isBigEndian: start.first == 0xFE))
            return try decode(start.dropFirst(2))
        }
        let zeros = start.indices.filter { start[$0] == 0 }
        // A few zero bytes are padding from a fixed-width export, not UTF-16.
        guard zeros.count * 16 > start.count else {
            encoding = .utf8
            return start
        }
        let first = zeros.count { ($0 - start.startIndex).isMultiple(of: 2) }
        let second = zeros.count - first
        // In UTF-16 nearly all zero bytes are in the same half of a code unit. Some non-Latin characters differ.
        guard max(first, second) > 4 * min(first, second) else { throw .notText("it is not text; save it as CSV") }
        encoding = .utf16(UTF16Pieces(isBigEndian: first > second))
        return try decode(start)
    }

    /// Signatures of unsupported file types that users often try to import.
    private static let foreignKinds: [(signature: [UInt8], advice: String)] = [
        ([0x50, 0x4B, 0x03, 0x04], "it is a spreadsheet or another ZIP archive; save it as CSV"),
        ([0xD0, 0xCF, 0x11, 0xE0], "it is an Excel workbook; save it as CSV"),
        ([0x1F, 0x8B], "it is compressed with gzip; unpack it first"),
        ([0x42, 0x5A, 0x68, 0x39, 0x31, 0x41, 0x59, 0x26], "it is compressed with bzip2; unpack it first"),
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A], "it is compressed with xz; unpack it first"),
        ([0x28, 0xB5, 0x2F, 0xFD], "it is compressed with zstd; unpack it first"),
        ([0x25, 0x50, 0x44, 0x46], "it is a PDF; save the list as CSV"),
        ([0xFF, 0xFE, 0x00, 0x00], "its encoding is UTF-32; save it as UTF-8"),
        ([0x00, 0x00, 0xFE, 0xFF], "its encoding is UTF-32; save it as UTF-8"),
    ]
}

/// UTF-16 that arrives in pieces which may end within a character.
private struct UTF16Pieces: Sendable {
    let isBigEndian: Bool
    private var half: UInt8?
    /// The first half of a surrogate pair.
    private var lead: UInt16?

    init(isBigEndian: Bool) { self.isBigEndian = isBigEndian }

    mutating func decode(_ bytes: ArraySlice<UInt8>) -> ArraySlice<UInt8> {
        var text: [UInt8] = []
        text.reserveCapacity(bytes.count)
        for byte in bytes {
            guard let first = half else {
                half = byte
                continue
            }
            half = nil
            let (high, low) = isBigEndian ? (first, byte) : (byte, first)
            add(UInt16(high) << 8 | UInt16(low), to: &text)
        }
        return text[...]
    }

    /// An incomplete final character becomes a replacement character.
    mutating func finish() -> ArraySlice<UInt8> {
        defer { (half, lead) = (nil, nil) }
        return half == nil && lead == nil ? [] : Self.replacement[...]
    }

    private mutating func add(_ unit: UInt16, to text: inout [UInt8]) {
        if let first = lead {
            lead = nil
            if (0xDC00...0xDFFF).contains(unit) {
                let value = 0x10000 + (UInt32(first) - 0xD800) << 10 + (UInt32(unit) - 0xDC00)
                return add(Unicode.Scalar(value), to: &text)
            }
            text += Self.replacement
        }
        if unit < 0x80 {
            text.append(UInt8(unit))
        } else if (0xD800...0xDBFF).contains(unit) {
            lead = unit
        } else {
            add(Unicode.Scalar(unit), to: &text)
        }
    }

    private func add(_ scalar: Unicode.Scalar?, to text: inout [UInt8]) {
        guard let scalar, let encoded = UTF8.encode(scalar) else {
            text += Self.replacement
            return
        }
        text.append(contentsOf: encoded)
    }

    private static let replacement: [UInt8] = [0xEF, 0xBF, 0xBD]
}
