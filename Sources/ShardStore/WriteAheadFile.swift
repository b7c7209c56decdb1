import Files

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

/// SQLite's `-wal` file, which holds the commits that have not been checkpointed.
package enum WriteAheadFile {
    /// Returns its size, or 0 if it does not exist.
    package static func bytes(of database: String) -> Int {
        var status = stat()
        return stat(database + "-wal", &status) == 0 ? Int(status.st_size) : 0
    }

    /// Detects damage in the middle of the write-ahead file.
    ///
    /// SQLite treats the first frame with a bad checksum as the end of the file. That is right after a torn write. But
    /// if an earlier frame is damaged, it silently drops transactions that were acknowledged long ago.
    ///
    /// The database must sync each commit before the next begins (`synchronous=FULL`). Then a bad frame, followed by a
    /// commit and another frame, proves that the bad frame had been synced. Damage to the last transaction or to the
    /// header, and a truncated file, look like a torn write and are not detected.
    ///
    /// - Complexity: O(size of the file), as for SQLite's own recovery.
    /// - Throws: ``StoreError/corrupt(file:detail:)``. The file is not changed.
    static func checkForDamage(of database: String) throws(StoreError) {
        let path = database + "-wal"
        guard Disk.exists(path) else { return }
        guard let file = FrameReader(try StoreFile.reading(path)) else { return }
        var checksum = file.checksum
        var position = 0
        while let frame = file.frame(position), file.isCurrent(frame) {
            let next = file.checksum(of: frame, after: checksum)
            guard next == FrameReader.Checksum(frame, at: 16) else { break }
            checksum = next
            position += 1
        }
        let first = position
        var sawCommit = false
        while let frame = file.frame(position) {
            if file.isCurrent(frame) {
                if sawCommit {
                    throw .corrupt(
                        file: path, detail: "frame \(first + 1) is corrupt, but later frames are valid")
                }
                sawCommit = file.isCommit(frame)
            }
            position += 1
        }
    }
}

/// The frames of a write-ahead file (SQLite, "The Database File Format", section 4).
private struct FrameReader {
    struct Checksum: Equatable {
        var first: UInt32
        var second: UInt32

        init(first: UInt32, second: UInt32) {
            self.first = first
            self.second = second
        }

        /// Reads a stored checksum.
        init(_ bytes: [UInt8], at offset: Int) {
            first = FrameReader.number(bytes, offset)
            second = FrameReader.number(bytes, offset + 4)
        }
    }

    private static let headerBytes = 32
    private static let frameHeaderBytes = 24
    private static let magic: UInt32 = 0x377F_0682

    private let file: StoreFile
    private let pageBytes: Int
    private let isBigEndian: Bool
    private let salts: Checksum
    /// The header's checksum, from which the first frame's checksum continues.
    let checksum: Checksum

    /// Returns `nil` if the header is missing or invalid. SQLite ignores such a file.
    init?(_ file: StoreFile) {
        guard let header = file.bytes(at: 0, count: Self.headerBytes) else { return nil }
        self.file = file
        let magic = Self.number(header, 0)
        pageBytes = Int(Self.number(header, 8))
        guard magic & ~1 == Self.magic, pageBytes >= 512, pageBytes <= 65_536 else { return nil }
        isBigEndian = magic & 1 == 1
        salts = Checksum(header, at: 16)
        checksum = Self.sum(header[..<24], after: Checksum(first: 0, second: 0), isBigEndian)
        guard checksum == Checksum(header, at: 24) else { return nil }
    }

    /// Returns the frame at a zero-based position, or `nil` after the last complete frame.
    func frame(_ position: Int) -> [UInt8]? {
        let bytes = Self.frameHeaderBytes + pageBytes
        return file.bytes(at: Self.headerBytes + position * bytes, count: bytes)
    }

    /// Whether the frame was written since the file last restarted. Older frames have different salts.
    func isCurrent(_ frame: [UInt8]) -> Bool { Checksum(frame, at: 8) == salts }

    func isCommit(_ frame: [UInt8]) -> Bool { Self.number(frame, 4) != 0 }

    func checksum(of frame: [UInt8], after previous: Checksum) -> Checksum {
        let head = Self.sum(frame[..<8], after: previous, isBigEndian)
        return Self.sum(frame[Self.frameHeaderBytes...], after: head, isBigEndian)
    }

    private static func sum(_ bytes: ArraySlice<UInt8>, after previous: Checksum, _ isBigEndian: Bool) -> Checksum {
        var sum = previous
        bytes.withUnsafeBytes { raw in
            for offset in stride(from: 0, to: raw.count - 7, by: 8) {
                let first = raw.loadUnaligned(fromByteOffset: offset, as: UInt32.self)
                let second = raw.loadUnaligned(fromByteOffset: offset + 4, as: UInt32.self)
                sum.first &+= (isBigEndian ? UInt32(bigEndian: first) : UInt32(littleEndian: first)) &+ sum.second
                sum.second &+= (isBigEndian ? UInt32(bigEndian: second) : UInt32(littleEndian: second)) &+ sum.first
            }
        }
        return sum
    }

    private static func number(_ bytes: [UInt8], _ offset: Int) -> UInt32 {
        bytes[offset..<offset + 4].reduce(0) { $0 << 8 | UInt32($1) }
    }
}
