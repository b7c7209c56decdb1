/// Recognises unsupported file formats, so that the error message can name the format and say how to convert it.
enum OtherFormats {
    /// - Parameter start: the first bytes of the file.
    static func refuse(bytes start: ArraySlice<UInt8>) throws(TableError) {
        if let kind = signatures.first(where: { start.starts(with: $0.signature) }) { throw TableError(kind.advice) }
        // A CAR file begins with a length, and a CBOR map with the keys `roots` and `version`.
        guard start.dropFirst().first == 0xA2, start.prefix(20).contains("eroots".utf8) else { return }
        throw TableError(
            "it is a Bluesky repository (.car), which is not read. For the accounts that you follow, run: "
                + "dmcheck check https://bsky.app/profile/YOUR-HANDLE/follows")
    }

    /// - Parameter start: the beginning of the decoded text, without blanks before it.
    static func refuse(text start: ArraySlice<UInt8>) throws(TableError) {
        let opening: String = String(decoding: start.prefix(16), as: UTF8.self).lowercased()
        if ["<?xml", "<!", "<html", "<table", "<head", "<body", "<meta", "<div"].contains(where: opening.hasPrefix)
            || opening.hasPrefix("<") && !opening.hasPrefix("<http")
                && (start.contains("</".utf8) || start.contains("/>".utf8))
        {
            throw TableError("it is HTML or XML; import it into a spreadsheet, and save the table as CSV or .xlsx")
        }
        let lines: [ArraySlice<UInt8>] = start.split { $0 == .lineFeed || $0 == .carriageReturn }
        if ["```", "//", "#"].contains(where: opening.hasPrefix),
            lines.dropFirst().joined().first(where: { $0 > .space && $0 != .openBracket }) == .openBrace
        {
            throw TableError("it is JSON below a comment or a Markdown fence; delete the lines that are not JSON")
        }
        // The last line may be cut off.
        guard lines.count(where: isYAML) > 1,
            lines.dropLast(lines.count > 3 ? 1 : 0).allSatisfy({
                isYAML($0) || $0.first == .space || $0.first == UInt8(ascii: "#")
            })
        else { return }
        throw TableError(
            "it is YAML; write one account on each line, or convert it to JSON, as with: yq -o=json FILE > list.json")
    }

    /// Whether a line is `---`, `- item` or `key: value`. An item that is a Markdown link does not count as YAML,
    /// because it can be read as a cell.
    private static func isYAML(_ line: ArraySlice<UInt8>) -> Bool {
        let text: ArraySlice<UInt8> = line.drop { $0 == .space }
        let afterKey: ArraySlice<UInt8> = text.drop { !":,;\t|#".utf8.contains($0) }
        return text.elementsEqual("---".utf8) || text.starts(with: "- ".utf8) && !text.contains("](".utf8)
            || afterKey.elementsEqual(":".utf8) || afterKey.starts(with: ": ".utf8)
    }

    /// Signatures of unsupported file types that users often try to import.
    private static let signatures: [(signature: [UInt8], advice: String)] = [
        ([0x50, 0x4B, 0x05, 0x06], "it is an empty ZIP archive; save the table as CSV or .xlsx"),
        (
            [0xD0, 0xCF, 0x11, 0xE0],
            "it is an old Excel workbook (.xls), or one with a password; save it as .xlsx without a password, or as CSV"
        ),
        ([0x37, 0x7A, 0xBC, 0xAF], "it is a 7-Zip archive; unpack it first"),
        (Array("Rar!\u{1A}".utf8), "it is a RAR archive; unpack it first"),
        (Array("PAR1\u{15}".utf8), "it is a Parquet file; save it as CSV"),
        (Array("SQLite format 3".utf8), "it is a database; export the table as CSV"),
        (Array("{\\rtf".utf8), "it is rich text (RTF); save it as plain text"),
        ([0x89, 0x50, 0x4E, 0x47], "it is a picture; save the table as CSV"),
        ([0xFF, 0xD8, 0xFF], "it is a picture; save the table as CSV"),
        ([0x42, 0x5A, 0x68, 0x39, 0x31, 0x41, 0x59, 0x26], "it is compressed with bzip2; unpack it first"),
        ([0xFD, 0x37, 0x7A, 0x58, 0x5A], "it is compressed with xz; unpack it first"),
        ([0x28, 0xB5, 0x2F, 0xFD], "it is compressed with zstd; unpack it first"),
        ([0x25, 0x50, 0x44, 0x46], "it is a PDF; save the list as CSV"),
    ]
}
