import Files

/// Converts the bytes of a text to UTF-8.
///
/// A byte-order mark decides the encoding. Without one, the user's choice does, and without that the text is UTF-8.
/// Invalid bytes refuse a dataset. A list of users keeps only names and ids, so there they become U+FFFD, which no
/// name or id contains.
struct TextEncoding {
    static let saving: String = "save it as \"CSV UTF-8\" or .xlsx"
    private static let western: String = "Windows-1252"
    /// The mark of UTF-32LE begins with that of UTF-16LE, so it comes first.
    private static let marks: [(bytes: [UInt8], name: String, unitBytes: Int)] = [
        ([0xEF, 0xBB, 0xBF], Converter.utf8, 1), ([0xFF, 0xFE, 0, 0], "UTF-32LE", 4),
        ([0, 0, 0xFE, 0xFF], "UTF-32BE", 4), ([0xFF, 0xFE], "UTF-16LE", 2), ([0xFE, 0xFF], "UTF-16BE", 2),
    ]

    private let options: ReadingOptions
    /// The bytes so far, while they are too few to tell a text from other formats.
    private var beginning: [UInt8] = []
    private var converter: Converter?
    /// The line that the text has reached, and its last byte.
    private var line: Int = 1, last: UInt8 = 0
    private(set) var name: String = Converter.utf8
    /// The byte-order mark that the file begins with.
    private(set) var mark: [UInt8] = []

    init(_ options: ReadingOptions) { self.options = options }

    /// Whether decoding gives the file's own bytes.
    var isUnchanged: Bool { name == Converter.utf8 }

    /// Zero bytes are valid UTF-8, but come from UTF-16.
    static func isUTF8(_ file: ScratchFile) throws -> Bool {
        let converter = try Converter(from: Converter.utf8, replacingUnitsOf: nil)
        var pieces = Pieces(file: file)
        while let piece = try pieces.next() {
            guard !piece.contains(0), converter.convertWhileValid(piece[...]).isValid else { return false }
        }
        return (try? converter.finish()) != nil
    }

    /// Converts the next chunk. A character split between chunks is completed by the next call.
    mutating func decode(_ bytes: ArraySlice<UInt8>) throws(TableError) -> ArraySlice<UInt8> {
        guard let converter else {
            beginning += bytes
            return beginning.count < TableLimits.beginningBytes ? [] : try begin()
        }
        let (text, isValid): ([UInt8], Bool) = converter.convertWhileValid(bytes)
        guard countLines(in: text), isValid else {
            var error: TableError = invalidLine
            error.isAboutInvalidBytes = true
            throw error
        }
        return text[...]
    }

    /// Returns the buffered text at the end of the input.
    mutating func finish() throws(TableError) -> ArraySlice<UInt8> {
        guard let converter else { return try begin() + finish() }
        guard let text = try? converter.finish() else { throw invalidLine }
        return text[...]
    }

    private mutating func begin() throws(TableError) -> ArraySlice<UInt8> {
        try OtherFormats.refuse(bytes: beginning[...])
        var unitBytes: Int = 1
        if let found = Self.marks.first(where: { beginning.starts(with: $0.bytes) }) {
            (mark, name, unitBytes) = found
        } else if let chosen = options.choices.encoding {
            name = chosen
        } else {
            try requireText(beginning.prefix(TableLimits.beginningBytes))
        }
        converter = try Converter(from: name, replacingUnitsOf: options.purpose == .users ? unitBytes : nil)
        defer { beginning = [] }
        return try decode(beginning.dropFirst(mark.count))
    }

    /// Control characters are valid UTF-8, but no table consists of them. A few zero bytes are padding from a
    /// fixed-width export.
    private func requireText(_ probe: ArraySlice<UInt8>) throws(TableError) {
        let zeros: Int = probe.count { $0 == 0 }
        let controls: Int = probe.count { $0 < .tab || (0x0E..<0x1A).contains($0) }
        guard zeros * 16 > probe.count || controls > 4 && controls * 32 > probe.count else { return }
        let remedy = Remedy(if: "it is UTF-16 without a byte-order mark", use: "--encoding UTF-16LE")
        throw TableError(
            "it is not text in UTF-8; \(Self.saving)", field: "encoding",
            remedy: options.purpose == .dataset ? remedy : nil)
    }

    /// Returns `false` at a character beyond U+10FFFF in a dataset. Such bytes are invalid, but iconv lets them pass.
    private mutating func countLines(in text: [UInt8]) -> Bool {
        for byte in text {
            if byte == .carriageReturn || byte == .lineFeed && last != .carriageReturn { line += 1 }
            if byte > 0xF4 || last == 0xF4 && byte > 0x8F, options.purpose == .dataset { return false }
            last = byte
        }
        return true
    }

    private var invalidLine: TableError {
        let cause: String = "line \(line) is not valid \(name)"
        // No option overrules a mark.
        guard mark.isEmpty else {
            return TableError("\(cause), which its byte-order mark declares; correct that line, or \(Self.saving)")
        }
        let remedy: Remedy =
            name.lowercased() == Self.western.lowercased()
            ? Remedy("Or give another --encoding")
            : Remedy(if: "it is Excel's plain CSV in a Western European language", use: "--encoding \(Self.western)")
        return TableError("\(cause); \(Self.saving)", field: "encoding", remedy: remedy)
    }
}
