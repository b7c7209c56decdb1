import CSQLite

/// Stores the checksum of each page that SQLite writes to a database file, and verifies each page that it reads.
final class DatabaseLayer: FileLayer {
    private let checksums: PageChecksums

    init(_ file: File, checksums: PageChecksums) {
        self.checksums = checksums
        super.init(file)
    }

    override func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) -> Int32 {
        // SQLite reads the file header before crash recovery, when page 1 may be torn, so this read is not verified.
        // SQLite reads the whole page, which is verified, before it uses the file.
        if offset + bytes.count <= PageLayout.headerBytes { return super.read(bytes, at: offset) }
        let (page, start) = offset.quotientAndRemainder(dividingBy: pageBytes)
        guard start + bytes.count <= pageBytes else { return StoreError.wrongChecksum }
        guard bytes.count == pageBytes else { return readPart(bytes, from: start, ofPageAt: offset - start) }
        let code: Int32 = super.read(bytes, at: offset)
        guard code == SQLITE_OK || code == StoreError.shortRead else { return code }
        return resultCode { () throws(StoreError) in try checksums.verify(UnsafeRawBufferPointer(bytes), page: page) }
    }

    override func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> Int32 {
        guard bytes.count == pageBytes, offset.isMultiple(of: pageBytes) else { return SQLITE_IOERR }
        return resultCode(after: super.write(bytes, at: offset)) { () throws(StoreError) in
            try checksums.record(bytes, page: offset / pageBytes)
        }
    }

    override func truncate(to size: Int) -> Int32 {
        resultCode(after: super.truncate(to: size)) { () throws(StoreError) in
            try checksums.truncate(toPages: size / pageBytes)
        }
    }

    /// SQLite syncs the database at the end of a complete checkpoint, and keeps the write-ahead file until then.
    override func sync(_ flags: Int32) -> Int32 {
        resultCode(after: super.sync(flags)) { () throws(StoreError) in try checksums.finishCheckpoint() }
    }
}

/// Verifies the pages that SQLite reads back from a write-ahead file, and records the last commit that was synced.
///
/// SQLite verifies its own checksums of this file only when it opens the file. Without this layer, a page that is
/// damaged later would be returned to queries, and a checkpoint would copy it into the database.
final class WriteAheadLayer: FileLayer {
    private let lower: FileLayer
    private let checksums: PageChecksums
    /// The checksum of each frame's page; `nil` if this connection has not written or read the frame yet.
    private var frames: [UInt64?] = []
    private var unsyncedCommit: CommitMark?

    init(_ file: File, over lower: FileLayer, checksums: PageChecksums) {
        self.lower = lower
        self.checksums = checksums
        super.init(file)
    }

    override func read(_ bytes: UnsafeMutableRawBufferPointer, at offset: Int) -> Int32 {
        guard let (frame, start) = WriteAheadFile.frame(at: offset), start + bytes.count > WriteAheadFile.pageStart
        else { return lower.read(bytes, at: offset) }
        let code: Int32 = lower.read(bytes, at: offset)
        guard code == SQLITE_OK else { return code == StoreError.shortRead ? StoreError.wrongChecksum : code }
        guard bytes.count >= pageBytes else { return code }
        let found: UInt64 = checksum(ofPage: UnsafeRawBufferPointer(rebasing: bytes.suffix(pageBytes)))
        if frame < frames.count, let expected = frames[frame] {
            return found == expected ? code : StoreError.wrongChecksum
        }
        remember(found, of: frame)
        return code
    }

    override func write(_ bytes: UnsafeRawBufferPointer, at offset: Int) -> Int32 {
        if let (frame, start) = WriteAheadFile.frame(at: offset) {
            if start >= WriteAheadFile.pageStart {
                remember(bytes.count == pageBytes ? checksum(ofPage: bytes) : nil, of: frame)
            } else if let commit = CommitMark(frameHeader: bytes, frame: frame) {
                let code: Int32 = resultCode { () throws(StoreError) in try checksums.announce(commit) }
                guard code == SQLITE_OK else { return code }
                unsyncedCommit = commit
            }
        } else {
            // SQLite writes a new header when it restarts the write-ahead file, so the old frames are obsolete.
            frames.removeAll()
            unsyncedCommit = nil
        }
        let code: Int32 = lower.write(bytes, at: offset)
        if code != SQLITE_OK { unsyncedCommit = nil }
        return code
    }

    override func sync(_ flags: Int32) -> Int32 {
        guard let commit = unsyncedCommit.take() else { return lower.sync(flags) }
        return resultCode(after: lower.sync(flags)) { () throws(StoreError) in try checksums.record(commit) }
    }

    override func truncate(to size: Int) -> Int32 { lower.truncate(to: size) }
    override func size(_ size: UnsafeMutablePointer<sqlite3_int64>?) -> Int32 { lower.size(size) }

    private func remember(_ checksum: UInt64?, of frame: Int) {
        while frames.count <= frame { frames.append(nil) }
        frames[frame] = checksum
    }
}

extension DatabaseLayer {
    /// Some builds of SQLite read parts of overflow pages. Only a whole page can be verified.
    private func readPart(_ part: UnsafeMutableRawBufferPointer, from start: Int, ofPageAt offset: Int) -> Int32 {
        var page = [UInt8](repeating: 0, count: pageBytes)
        let code: Int32 = page.withUnsafeMutableBytes { read($0, at: offset) }
        part.copyBytes(from: page[start..<start + part.count])
        return code
    }
}

/// Runs `work` unless the previous step has failed, and converts its error for SQLite.
private func resultCode(after previous: Int32 = SQLITE_OK, _ work: () throws(StoreError) -> Void) -> Int32 {
    guard previous == SQLITE_OK else { return previous }
    do {
        try work()
        return SQLITE_OK
    } catch {
        if case .corrupt(let file, _) = error {
            return file.hasSuffix(PageChecksums.suffix) ? StoreError.damagedChecksum : StoreError.wrongChecksum
        }
        if case .diskFull = error { return SQLITE_FULL }
        return SQLITE_IOERR
    }
}
