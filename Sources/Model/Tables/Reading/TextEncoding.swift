/// Converts the bytes of a text to UTF-8.
///
/// A byte-order mark determines the encoding. Without one, UTF-16 is detected by the zero byte in every Latin letter. A
/// ``CodePage`` is detected from a sample that starts at the first non-ASCII byte. UTF-8 and Windows-1252 pass through
/// unchanged, and each cell is decoded separately later, because concatenated files can mix these two encodings.
struct TextEncoding {
    private enum Encoding {
        /// Too few bytes have arrived to detect the encoding.
        case unknown(beginning: [UInt8])
        /// All bytes so far were ASCII. The last ones are kept, because they may begin a word that has non-ASCII
        /// letters.
        case ascii(last: [UInt8])
        case undecided(last: [UInt8], waiting: [UInt8])
        case unchanged
        case utf16(UTF16Pieces)
        case converted(Converter)
    }

    private static let wordBytes: Int = 32

    private var encoding: Encoding = .unknown(beginning: [])
    private let options: ReadingOptions
    private(set) var name: String = CodePage.utf8
    /// What to tell the user if the text may be in another code page.
    private(set) var hint: String?
    /// The byte-order mark that the file begins with.
    private(set) var mark: [UInt8] = []

    init(_ options: ReadingOptions) { self.options = options }

    /// Whether decoding passes the file's bytes through unchanged.
    var isUnchanged: Bool {
        switch encoding {
        case .unknown, .ascii, .undecided, .unchanged: true
        case .utf16, .converted: false
        }
    }

    /// Converts the next chunk. A character split between chunks is completed by the next call.
    mutating func decode(_ bytes: ArraySlice<UInt8>) throws(TableError) -> ArraySlice<UInt8> {
        switch encoding {
        case .unchanged: return bytes
        case .converted(let converter): return try converter.convert(bytes)[...]
        case .utf16(var pieces):
            defer { encoding = .utf16(pieces) }
            return pieces.decode(bytes)
        case .ascii(let last):
            let plain: ArraySlice<UInt8> = bytes.prefix { $0 < 0x80 }
            let end: [UInt8] = Array((last + plain.suffix(Self.wordBytes)).suffix(Self.wordBytes))
            guard plain.count < bytes.count else {
                encoding = .ascii(last: end)
                return bytes
            }
            encoding = .undecided(last: end, waiting: [])
            return try plain + decode(bytes[plain.endIndex...])
        case .undecided(let last, var waiting):
            // Drop the enum's reference to the array, so that appending does not copy it (copy-on-write).
            encoding = .unchanged
            waiting += bytes
            guard waiting.count < TableLimits.codePageBytes else { return try decide(waiting, after: last) }
            encoding = .undecided(last: last, waiting: waiting)
            return []
        case .unknown(var beginning):
            beginning += bytes
            guard beginning.count >= TableLimits.beginningBytes else {
                encoding = .unknown(beginning: beginning)
                return []
            }
            return try begin(with: beginning[...])
        }
    }

    /// Returns the buffered text at the end of the input.
    mutating func finish() throws(TableError) -> ArraySlice<UInt8> {
        switch encoding {
        case .ascii, .unchanged: return []
        case .unknown(let beginning): return try begin(with: beginning[...]) + finish()
        case .undecided(let last, let waiting): return try decide(waiting, after: last) + finish()
        case .converted(let converter): return try converter.finish()[...]
        case .utf16(var pieces):
            defer { encoding = .utf16(pieces) }
            return pieces.finish()
        }
    }

    private mutating func decide(_ waiting: [UInt8], after last: [UInt8]) throws(TableError) -> ArraySlice<UInt8> {
        encoding = .unchanged
        // A list of users keeps only names and ids, which are ASCII in every code page.
        guard options.purpose == .dataset else { return waiting[...] }
        let sample: [UInt8] = last + waiting.prefix(TableLimits.codePageBytes)
        let found: CodePage.Finding = try CodePage.detect(in: sample, isCut: waiting.count >= TableLimits.codePageBytes)
        name = found.name
        hint = found.hint
        if name != CodePage.utf8, name != CodePage.western { encoding = .converted(try Converter(from: name)) }
        return try decode(waiting[...])
    }

    private mutating func begin(with start: ArraySlice<UInt8>) throws(TableError) -> ArraySlice<UInt8> {
        try OtherFormats.refuse(bytes: start)
        let chosen: Converter? = try options.choices.encoding.map { name throws(TableError) in
            try Converter(from: name)
        }
        if start.starts(with: [0xEF, 0xBB, 0xBF]) {
            encoding = .unchanged
            mark = Array(start.prefix(3))
        } else if start.starts(with: [0xFF, 0xFE]) || start.starts(with: [0xFE, 0xFF]) {
            mark = Array(start.prefix(2))
            useUTF16(isBigEndian: start.first == 0xFE)
        } else if let chosen, let given = options.choices.encoding {
            encoding = .converted(chosen)
            name = given
        } else {
            try detectWidth(start.prefix(TableLimits.beginningBytes))
        }
        return try decode(start.dropFirst(mark.count))
    }

    private mutating func detectWidth(_ probe: ArraySlice<UInt8>) throws(TableError) {
        let zeros: [Int] = probe.indices.filter { probe[$0] == 0 }
        // A few zero bytes are padding from a fixed-width export, not UTF-16.
        guard zeros.count * 16 > probe.count else {
            let controls: Int = probe.count { $0 < .tab || (0x0E..<0x1A).contains($0) }
            guard controls <= 4 || controls * 32 <= probe.count else { throw Self.notText }
            encoding = .ascii(last: [])
            return
        }
        let first: Int = zeros.count { ($0 - probe.startIndex).isMultiple(of: 2) }
        let second: Int = zeros.count - first
        // In UTF-16, nearly all zero bytes are in the same half of a code unit. Only some non-Latin characters have a
        // zero byte in the other half.
        guard max(first, second) > 4 * min(first, second) else { throw Self.notText }
        useUTF16(isBigEndian: first > second)
    }

    private mutating func useUTF16(isBigEndian: Bool) {
        encoding = .utf16(UTF16Pieces(isBigEndian: isBigEndian))
        name = isBigEndian ? "UTF-16BE" : "UTF-16LE"
    }

    private static let notText: TableError = TableError("it is not text; save it as CSV or .xlsx")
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
