import CXXHash
import Files
import Glibc

/// SQLite's default page size, which all releases have used.
let pageBytes: Int = 4096

/// Returns the checksum of a page, which is 0 for a page of zeros. Unwritten parts of a file read as zeros, so a page
/// that SQLite never wrote matches its checksum, which was never written either.
func checksum(ofPage page: UnsafeRawBufferPointer) -> UInt64 {
    let hashOfZeros: UInt64 = 0xAC86_9B6F_32D8_BBDB
    precondition(page.count == pageBytes, "a checksum covers a whole page")
    return XXH64(page.baseAddress, pageBytes, 0) ^ hashOfZeros
}

/// The file `NAME-sums`: a ``CommitMark``, and then eight bytes for each page of the database `NAME`.
///
/// The checksums are in a separate file, because a checksum stored inside its page would not detect an outdated or
/// misplaced page. The database also keeps the format that earlier releases read. Pages and checksums change only
/// during a checkpoint. If a crash interrupts the checkpoint, SQLite reads the affected pages from the write-ahead file
/// until the next checkpoint writes them again.
package struct PageChecksums: Sendable {
    static let suffix: String = "-sums"
    /// The positions in the file of the commit mark's fields and of the first checksum, in 8-byte words.
    /// `progress` is 0 after a sync, all ones after a checkpoint, and else the end of the last commit, in frames.
    private static let words: (salt: Int, frames: Int, progress: Int, firstPage: Int) = (0, 1, 2, 3)

    /// Two checksums that differ in at most this many bits are of the same page, except once in 2^44 cases.
    private static let flippedBits: Int = 4

    private let database: String
    private let file: StoreFile

    init(of database: String) throws(StoreError) {
        self.database = database
        file = try .updating(database + Self.suffix)
    }

    var pageCount: Int { file.size / 8 - Self.words.firstPage }

    /// - Parameter page: counts from 0.
    func verify(_ bytes: UnsafeRawBufferPointer, page: Int) throws(StoreError) {
        guard bytes.count == pageBytes else { throw .corrupt(file: database, detail: "it is cut short") }
        let (found, stored): (UInt64, UInt64) = (checksum(ofPage: bytes), try word(at: Self.words.firstPage + page))
        if found == stored { return }
        // A change of the page flips about half the bits of its checksum. Where the file of checksums is zeroed or cut,
        // it reads as 0. Otherwise only unused pages have that checksum, and their contents do not matter.
        guard stored != 0, (found ^ stored).nonzeroBitCount > Self.flippedBits else {
            throw .corrupt(file: file.path, detail: "the checksum of page \(page + 1) is wrong")
        }
        throw .corrupt(file: database, detail: "page \(page + 1) does not match its checksum")
    }

    func record(_ bytes: UnsafeRawBufferPointer, page: Int) throws(StoreError) {
        try write(checksum(ofPage: bytes), at: Self.words.firstPage + page)
    }

    /// Stores the commit mark without syncing it. After a power loss the mark may refer to an earlier commit, but never
    /// to a commit that was not durable.
    func record(_ commit: CommitMark) throws(StoreError) {
        try write((commit.salt, commit.frames, UInt64(0)), at: Self.words.salt)
    }

    /// Notes a commit that is about to be written, to tell it from those of other programs. The note survives a kill.
    func announce(_ commit: CommitMark) throws(StoreError) {
        let synced: UInt64 = try word(at: Self.words.salt) == commit.salt ? word(at: Self.words.frames) : 0
        try write((commit.salt, synced, commit.frames), at: Self.words.salt)
    }

    func truncate(toPages count: Int) throws(StoreError) { try file.truncate(to: (Self.words.firstPage + count) * 8) }

    func finishCheckpoint() throws(StoreError) {
        try write(UInt64.max, at: Self.words.progress)
        try file.sync()
    }

    private var isCheckpointed: Bool {
        get throws(StoreError) { try word(at: Self.words.progress) > UInt32.max }
    }

    /// Whether this program has written the commit, and has not finished a checkpoint since.
    func awaitsCheckpoint(of commit: CommitMark) throws(StoreError) -> Bool {
        guard try word(at: Self.words.salt) == commit.salt, try !isCheckpointed else { return false }
        let (synced, written): (UInt64, UInt64) = try (word(at: Self.words.frames), word(at: Self.words.progress))
        return commit.frames <= synced || commit.frames == written
    }

    /// Words after the end of the file are 0.
    private func word(at position: Int) throws(StoreError) -> UInt64 {
        var word: UInt64 = 0
        guard pread(file.number, &word, 8, off_t(position * 8)) >= 0 else { throw .reading(file.path, errno) }
        return word
    }

    private func write(_ value: some BitwiseCopyable, at position: Int) throws(StoreError) {
        let isWritten: Bool = withUnsafeBytes(of: value) {
            pwrite(file.number, $0.baseAddress, $0.count, off_t(position * 8)) == $0.count
        }
        guard isWritten else { throw Disk.failure(file.path) }
    }

    // MARK: Before a database is opened

    /// Whether the database has no checksums, so that its pages cannot be verified when it is opened. This is `false`
    /// for a snapshot with a trailer, because the trailer is a checksum of all pages.
    package static func areMissing(for database: String) -> Bool {
        let size: Int = Disk.size(of: database)
        return size > 0 && size.isMultiple(of: pageBytes) && !Disk.exists(database + suffix)
    }

    /// Computes the checksums of a database that has none. If it has checksums, verifies that its write-ahead file
    /// still contains the last synced commit.
    ///
    /// - Parameter acceptingLoss: whether to go on without that commit. Later calls do not miss it either.
    static func prepare(_ database: String, writeAhead: WriteAheadFile.Contents, acceptingLoss: Bool = false)
        throws(StoreError)
    {
        guard Disk.exists(database + suffix), Disk.size(of: database) > 0 else { return try create(for: database) }
        guard Disk.size(of: database + suffix) > 0 else {
            throw .corrupt(file: database + suffix, detail: "the checksums are gone")
        }
        let stored = try PageChecksums(of: database)
        if try stored.missesForeignCheckpoint() {
            throw .corrupt(file: database + suffix, detail: "another program has checkpointed the database")
        }
        let isSameFile: Bool = try writeAhead.lastCommit?.salt == stored.word(at: words.salt)
        let frames: UInt64 = isSameFile ? writeAhead.lastCommit?.frames ?? 0 : 0
        guard try frames < stored.word(at: words.frames) else { return }
        guard try stored.isCheckpointed else {
            if acceptingLoss { return try stored.write(UInt64(0), at: words.frames) }
            throw .corrupt(file: database + "-wal", detail: "it has lost transactions that were on the disk")
        }
        // A checkpoint has already copied all frames into the database. Replaying only the remaining first frames would
        // overwrite newer pages with older ones.
        if isSameFile { try Disk.delete(database + "-wal") }
    }

    /// Whether another program has run `PRAGMA wal_checkpoint(TRUNCATE)` after a crash. That empties the spare too, and
    /// leaves a sound database with newer pages. If the write-ahead file was merely lost, all pages still match.
    private func missesForeignCheckpoint() throws(StoreError) -> Bool {
        let spare: String = database + WriteAheadFile.spareSuffix
        guard Disk.exists(spare), Disk.size(of: spare) == 0, WriteAheadFile.bytes(of: database) == 0,
            try word(at: Self.words.salt) != 0, try !isCheckpointed
        else { return false }
        var scrubber = try Scrubber(database, recovered: WriteAheadFile.Contents())
        let allPagesMatch: Bool = (try? scrubber.step(minimum: .max)) != nil
        return !allPagesMatch && (try? Connection(unchanging: database).text("PRAGMA integrity_check(1)")) == "ok"
    }

    /// Creates the checksum file from the database's current pages, and removes a snapshot's trailer. O(size of the
    /// database).
    private static func create(for database: String) throws(StoreError) {
        let output: StoreFile = try .creating(database + suffix + ".part", shownAs: database)
        try output.write([UInt8](repeating: 0, count: words.firstPage * 8))
        if Disk.exists(database) {
            let hasTrailer: Bool = try SnapshotFile.readChecksums(of: database) { checksums throws(StoreError) in
                try output.write(checksums.withUnsafeBytes { Array($0) })
            }
            if hasTrailer {
                let input: StoreFile = try .updating(database)
                try input.truncate(to: input.size / pageBytes * pageBytes)
                try input.sync()
            }
        }
        try output.sync()
        try Disk.move(database + suffix + ".part", to: database + suffix)
    }

    /// Deletes all checksum files in a folder. Each is computed again when its database is opened.
    static func discardAll(in folder: String) throws(StoreError) {
        let names: [String] = try Disk.names(in: folder).filter { $0.hasSuffix(suffix) }
        for name in names { try Disk.delete("\(folder)/\(name)") }
        if !names.isEmpty { try Disk.sync(folder) }
    }

    /// Durably renames a closed database and its checksums.
    package static func moveDatabase(_ path: String, to target: String) throws(StoreError) {
        try Disk.move(path + suffix, to: target + suffix)
        try Disk.move(path, to: target)
    }
}

/// Verifies the pages of a database a few at a time (scrubbing), to find damage in data that no query reads.
///
/// Use the scrubber on the thread that runs the checkpoints. Keep it alive while the database is open, because closing
/// its file descriptor would release SQLite's locks (see ``StoreFile``).
struct Scrubber {
    let file: StoreFile
    /// The contents of the write-ahead file when the database was opened. Its pages are skipped until the next
    /// checkpoint, because a crash may have left them half written in the database.
    private var recovered: WriteAheadFile.Contents
    private var nextPage: Int = 0

    init(_ database: String, recovered: WriteAheadFile.Contents) throws(StoreError) {
        file = try .reading(database)
        self.recovered = recovered
    }

    mutating func noteCheckpoint() { recovered = WriteAheadFile.Contents() }

    /// Verifies the next `minimum` pages, or more if that is needed to cover the file in ``Limits/scrubSteps`` calls.
    mutating func step(minimum: Int) throws(StoreError) {
        let checksums = try PageChecksums(of: file.path)
        let count: Int = recovered.pageCount ?? max(checksums.pageCount, file.size / pageBytes)
        for _ in 0..<min(count, max(minimum, count / Limits.scrubSteps + 1)) {
            let page: Int = nextPage % count
            nextPage = page + 1
            guard recovered.pages[page] == nil else { continue }
            var bytes: [UInt8] = try file.read(pageBytes, at: page * pageBytes)
            bytes += repeatElement(0, count: pageBytes - bytes.count)
            try bytes.forEachPage { bytes, _ throws(StoreError) in try checksums.verify(bytes, page: page) }
        }
    }
}

extension [UInt8] {
    /// Calls `body` with each page and its position in the array. The last page may be incomplete.
    func forEachPage(_ body: (UnsafeRawBufferPointer, Int) throws(StoreError) -> Void) throws(StoreError) {
        try withUnsafeBufferPointer { all throws(StoreError) in
            for start in stride(from: 0, to: count, by: pageBytes) {
                let page = UnsafeRawBufferPointer(rebasing: UnsafeRawBufferPointer(all)[start...].prefix(pageBytes))
                try body(page, start / pageBytes)
            }
        }
    }
}
