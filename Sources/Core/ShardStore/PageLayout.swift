/// The pages of a database file, as far as needed to find their unused bytes (SQLite's file format, section 1.6).
///
/// `secure_delete` overwrites a deleted row. But when SQLite rebuilds a page, an old copy of a row can stay in the gap
/// before the page's cells. About one deleted name in 5,000 would be in a backup that way.
struct PageLayout {
    static let headerBytes: Int = 100

    private let pageBytes: Int

    /// `nil` if the first byte of a page would not tell its kind.
    ///
    /// Overflow and free-list pages begin with a page number, whose first byte is 0 or 1 below 2^25 pages. Pointer maps,
    /// which only files with auto-vacuum have, can begin with anything.
    init?(_ header: [UInt8], fileBytes: Int) {
        pageBytes = Int(header[16]) << 8 | Int(header[17])
        guard pageBytes >= 512, fileBytes / pageBytes < 1 << 25, header[52..<56].allSatisfy({ $0 == 0 }) else {
            return nil
        }
    }

    /// - Parameter offset: where `bytes` are in the file.
    func clearUnusedBytes(in bytes: UnsafeMutableRawBufferPointer, at offset: Int) {
        guard offset.isMultiple(of: pageBytes) else { return }
        // The first page begins with the file's header, and holds only the schema.
        for start in stride(from: offset == 0 ? pageBytes : 0, through: bytes.count - pageBytes, by: pageBytes) {
            func number(at place: Int) -> Int { Int(bytes[start + place]) << 8 | Int(bytes[start + place + 1]) }
            let pointers: Int
            switch bytes[start] {
            case 2, 5: pointers = 12
            case 10, 13: pointers = 8
            default: continue
            }
            let (gapStart, gapEnd) = (pointers + 2 * number(at: 3), number(at: 5))
            guard gapStart < gapEnd, gapEnd <= pageBytes else { continue }
            UnsafeMutableRawBufferPointer(rebasing: bytes[start + gapStart..<start + gapEnd])
                .initializeMemory(as: UInt8.self, repeating: 0)
        }
    }
}
