import Foundation

/// Converts a text that arrives in pieces to or from UTF-8, with the system's iconv.
final class Converter {
    static let utf8: String = "UTF-8"
    private static let replacement: [UInt8] = Array("\u{FFFD}".utf8)

    private let state: iconv_t
    private let name: String
    /// If set, this many bytes are replaced by U+FFFD wherever the input is invalid.
    private let replacedBytes: Int?
    /// The first bytes of a multi-byte character whose remaining bytes have not arrived yet.
    private var rest: [UInt8] = []

    /// - Parameter unit: the bytes of one code unit, if invalid ones are to be replaced and not refused.
    convenience init(from name: String, replacingUnitsOf unit: Int? = nil) throws(TableError) {
        try self.init(name, from: name, to: Self.utf8, replacedBytes: unit)
    }

    convenience init(to name: String) throws(TableError) {
        try self.init(name, from: Self.utf8, to: name, replacedBytes: nil)
    }

    private init(_ name: String, from source: String, to target: String, replacedBytes: Int?) throws(TableError) {
        // Reject the names that are special to iconv: an empty name means the locale's encoding, and a slash starts
        // options.
        guard name.utf8.contains(where: \.isLetter), !name.contains("/"),
            let state = iconv_open(Self.systemName(target), Self.systemName(source)), Int(bitPattern: state) != -1
        else { throw Self.unknown(name) }
        self.state = state
        self.name = name
        self.replacedBytes = replacedBytes
    }

    /// Some systems have most encodings in a package of their own.
    private static func unknown(_ name: String) -> TableError {
        let examples: [String] = ["Windows-1250", "Windows-1251", "Windows-1252", "Shift_JIS"].filter {
            guard let state = iconv_open(utf8, systemName($0)), Int(bitPattern: state) != -1 else { return false }
            return iconv_close(state) == 0
        }
        let advice: String =
            examples.isEmpty
            ? "this system lacks the modules of iconv, so install those, or \(TextEncoding.saving)"
            : "give --encoding (over HTTP: encoding=) a name such as \(examples.joined(separator: ", "))"
        return TableError("there is no encoding \(TableError.quoted(name)); \(advice)", field: "encoding")
    }

    deinit { iconv_close(state) }

    /// Maps common names to iconv's names. By `Shift-JIS`, people mean the Windows variant CP932. Standard Shift-JIS
    /// has `¥` in place of the backslash, and fewer characters.
    private static func systemName(_ name: String) -> String {
        ["shiftjis": "CP932", "sjis": "CP932", "macroman": "MACINTOSH"][name.lowercased().filter(\.isLetter)] ?? name
    }

    func convert(_ bytes: ArraySlice<UInt8>) throws(TableError) -> [UInt8] {
        let (output, isValid): ([UInt8], Bool) = convertWhileValid(bytes)
        guard isValid else { throw misfit }
        return output
    }

    /// Converts up to the first invalid byte, and tells whether there was none.
    func convertWhileValid(_ bytes: ArraySlice<UInt8>) -> (output: [UInt8], isValid: Bool) {
        var input: [UInt8] = rest + bytes
        var (left, isValid): (Int, Bool) = (input.count, true)
        // In the worst case, the Tamil encoding TSCII, one input byte becomes twelve bytes of UTF-8.
        let output = [UInt8](unsafeUninitializedCapacity: 12 * input.count + 16) { output, count in
            input.withUnsafeMutableBytes { input in
                while left > 0 {
                    var from: UnsafeMutablePointer<CChar>? = Self.pointer(input.baseAddress, plus: input.count - left)
                    var to: UnsafeMutablePointer<CChar>? = Self.pointer(output.baseAddress, plus: count)
                    var room: Int = output.count - count
                    isValid = iconv(state, &from, &left, &to, &room) != -1 || errno == EINVAL
                    count = output.count - room
                    guard !isValid, let replacedBytes else { return }
                    count = output[count...].initialize(fromContentsOf: Self.replacement)
                    (left, isValid) = (max(0, left - replacedBytes), true)
                }
            }
        }
        rest = input.suffix(left)
        return (output, isValid)
    }

    /// Returns the last character if iconv has buffered it. iconv does so for code pages with combining accents.
    ///
    /// - Throws: if the input has ended within a character.
    func finish() throws(TableError) -> [UInt8] {
        guard rest.isEmpty else {
            guard replacedBytes != nil else { throw misfit }
            return Self.replacement
        }
        return [UInt8](unsafeUninitializedCapacity: 32) { output, count in
            var room: Int = output.count
            var to: UnsafeMutablePointer<CChar>? = Self.pointer(output.baseAddress, plus: 0)
            _ = iconv(state, nil, nil, &to, &room)
            count = output.count - room
        }
    }

    private static func pointer(_ start: UnsafeMutableRawPointer?, plus offset: Int) -> UnsafeMutablePointer<CChar>? {
        start?.advanced(by: offset).assumingMemoryBound(to: CChar.self)
    }

    private var misfit: TableError {
        TableError("its text does not fit the encoding \(TableError.quoted(name)); \(TextEncoding.saving)")
    }
}
