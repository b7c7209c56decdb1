import Files

/// SQLite's `-wal` file, which holds the commits that have not been checkpointed.
package enum WriteAheadFile {
    /// The transactions that SQLite will recover from the file.
    struct Contents {
        var lastCommit: CommitMark?
        /// The pages that these transactions have changed, each with its last frame. Both count from 0.
        var pages: [Int: Int] = [:]
        /// The size of the database after these transactions, in pages.
        var pageCount: Int?
    }

    /// Where the page begins in a frame.
    static let pageStart: Int = 24

    /// Returns the size of the database's write-ahead file, or 0 if that file does not exist.
    package static func bytes(of database: String) -> Int { Disk.size(of: database + "-wal") }

    /// The frame that contains a byte of the file, and the byte's position in it; `nil` for the file's header.
    static func frame(at offset: Int) -> (frame: Int, start: Int)? {
        let position: Int = offset - FrameReader.headerBytes
        return position < 0 ? nil : (position / (pageStart + pageBytes), position % (pageStart + pageBytes))
    }

    /// Reads the file as SQLite's recovery does, stopping at the first frame with a bad checksum. O(size of the file).
    ///
    /// Stopping there is correct after a torn write. But if an earlier frame is damaged, it drops acknowledged
    /// transactions. The stored ``CommitMark`` detects this loss, unless a power loss has left the mark outdated.
    ///
    /// - Parameter isSyncedAtEachCommit: Whether every commit was synced. If so, a bad frame that is followed by a
    ///   commit and one more frame cannot be a torn write, and is reported as damage.
    static func read(of database: String, isSyncedAtEachCommit: Bool) throws(StoreError) -> Contents {
        try read(fileAt: database + "-wal", isSyncedAtEachCommit: isSyncedAtEachCommit)
    }

    private static func read(fileAt path: String, isSyncedAtEachCommit: Bool) throws(StoreError) -> Contents {
        var contents = Contents()
        guard Disk.exists(path), let file = FrameReader(try StoreFile.reading(path)) else { return contents }
        var checksum: FrameReader.Checksum = file.checksum
        var position: Int = 0
        var uncommitted: [Int: Int] = [:]
        while let frame = file.frame(position), file.isCurrent(frame) {
            checksum = file.checksum(of: frame, after: checksum)
            guard checksum == FrameReader.Checksum(frame, at: 16) else { break }
            uncommitted[Int(FrameReader.number(frame, 0)) - 1] = position
            if file.isCommit(frame) {
                contents.lastCommit = frame.withUnsafeBytes { CommitMark(frameHeader: $0, frame: position) }
                contents.pages.merge(exchange(&uncommitted, with: [:])) { $1 }
                contents.pageCount = Int(FrameReader.number(frame, 4))
            }
            position += 1
        }
        let firstBad: Int = position
        var sawCommit: Bool = false
        while isSyncedAtEachCommit, let frame = file.frame(position) {
            if file.isCurrent(frame) {
                if sawCommit {
                    throw .corrupt(file: path, detail: "frame \(firstBad + 1) is corrupt, but later frames are valid")
                }
                sawCommit = file.isCommit(frame)
            }
            position += 1
        }
        return contents
    }

    /// Throws if a checkpoint that met the damage may have copied pages of transactions that `contents` lacks. The
    /// database would then be a mix of two moments, although each page matches its checksum.
    ///
    /// A frame can equal its page in the database without any checkpoint. But a checkpoint copies pages in ascending
    /// order, so it has not passed a page that equals none of its frames.
    static func refuseIfLostPagesAreCopied(after contents: Contents, of database: String) throws(StoreError) {
        guard Disk.exists(database + "-wal"), let file = FrameReader(try StoreFile.reading(database + "-wal")) else {
            return
        }
        let target: StoreFile = try .reading(database)
        var isInDatabase: [Int: Bool] = [:]
        var position: Int = 0
        while let frame = file.frame(position) {
            position += 1
            let page: Int = Int(FrameReader.number(frame, 0)) - 1
            guard file.isCurrent(frame), page >= 0, isInDatabase[page] != true else { continue }
            isInDatabase[page] = target.bytes(at: page * pageBytes, count: pageBytes) == Array(frame[pageStart...])
        }
        let copied: [Int] = isInDatabase.keys.sorted().prefix { isInDatabase[$0] == true }
        guard copied.contains(where: { contents.pages[$0] == nil }) else { return }
        throw .corrupt(file: database, detail: "it may hold only a part of its last transactions")
    }
}

/// `NAME-spare`: a second name (a hard link) of the write-ahead file.
///
/// After a crash, any program that reads the database copies the write-ahead file into it and deletes that file. It
/// updates no checksums, so the result would look like damage. The spare name keeps the file, and with it the proof of
/// what was written.
extension WriteAheadFile {
    static let spareSuffix: String = "-spare"

    /// Gives the write-ahead file its spare name. A file system without hard links has no spare.
    static func linkSpare(of database: String) {
        _ = try? Disk.delete(database + spareSuffix)
        Disk.link(database + "-wal", as: database + spareSuffix)
    }

    /// Whether another program has deleted the write-ahead file. A node deletes the spare too.
    package static func isOnlySpareLeft(of database: String) -> Bool {
        bytes(of: database) == 0 && Disk.size(of: database + spareSuffix) > 0
    }

    /// Puts a deleted write-ahead file back, unless it is outdated or another program has added to it.
    static func restoreSpare(of database: String) throws(StoreError) {
        guard isOnlySpareLeft(of: database), Disk.size(of: database) > 0, Disk.exists(database + PageChecksums.suffix)
        else { return }
        let spare: String = database + spareSuffix
        guard let commit = try read(fileAt: spare, isSyncedAtEachCommit: false).lastCommit,
            try PageChecksums(of: database).awaitsCheckpoint(of: commit)
        else { return }
        try Disk.move(spare, to: database + "-wal")
    }
}

/// The position where a transaction ends in a write-ahead file. It is stored outside that file, to detect whether the
/// file has lost its last transactions.
struct CommitMark {
    /// The salt of the write-ahead file. SQLite changes it whenever it restarts the file.
    let salt: UInt64
    /// The number of frames up to the end of the transaction.
    let frames: UInt64

    /// `nil` unless the frame is the last of its transaction.
    init?(frameHeader header: UnsafeRawBufferPointer, frame: Int) {
        guard header.count >= WriteAheadFile.pageStart, header.loadUnaligned(fromByteOffset: 4, as: UInt32.self) != 0
        else { return nil }
        salt = header.loadUnaligned(fromByteOffset: 8, as: UInt64.self)
        frames = UInt64(frame + 1)
        // If a transaction writes a page twice, SQLite first leaves the headers incomplete and then writes them again.
        if salt == 0 { return nil }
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

    static let headerBytes = 32
    private static let frameHeaderBytes = WriteAheadFile.pageStart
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

    static func number(_ bytes: [UInt8], _ offset: Int) -> UInt32 {
        bytes[offset..<offset + 4].reduce(0) { $0 << 8 | UInt32($1) }
    }
}
