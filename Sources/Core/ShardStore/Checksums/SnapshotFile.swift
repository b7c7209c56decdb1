import Files

/// A copy of a shard's file for another replica or a backup.
///
/// An 8-byte trailer follows the last page. It is a checksum of all pages, and detects damage to the copy wherever it
/// is stored, until a node opens it. SQLite ignores the trailer, so earlier releases accept such a file. Snapshots
/// written by those releases have no trailer.
package enum SnapshotFile {
    private static let trailerBytes: Int = 8
    /// The size of one read. It is large enough to need few system calls, and small enough to need little memory.
    private static let chunkBytes: Int = 256 << 10
    /// A copy is synced each time this many bytes have been written. Otherwise the log's next fsync might have to wait
    /// for a large amount of unsynced data.
    private static let syncBytes: Int = 16 << 20

    /// Verifies a database while copying it to a new private file, and syncs the copy. Unused bytes become zero.
    static func write(_ database: StoreFile, to target: String) throws(StoreError) {
        let stored = try PageChecksums(of: database.path)
        let size: Int = database.size
        guard size >= stored.pageCount * pageBytes else {
            throw .corrupt(file: database.path, detail: "it is cut short")
        }
        let output: StoreFile = try .creating(target)
        let layout: PageLayout? = database.bytes(at: 0, count: PageLayout.headerBytes)
            .flatMap { PageLayout($0, fileBytes: size) }
        var total: UInt64 = 0
        for offset in stride(from: 0, to: size, by: chunkBytes) {
            var chunk: [UInt8] = try read(min(chunkBytes, size - offset), at: offset, of: database)
            try chunk.forEachPage { bytes, position throws(StoreError) in
                try stored.verify(bytes, page: offset / pageBytes + position)
            }
            chunk.withUnsafeMutableBytes { layout?.clearUnusedBytes(in: $0, at: offset) }
            _ = try checksums(of: chunk, addingTo: &total)
            try output.write(chunk)
            if (offset + chunkBytes).isMultiple(of: syncBytes) { try output.sync() }
        }
        try output.write(trailer(total))
        try output.sync()
    }

    /// Reads the whole copy, and throws if it does not match its trailer.
    package static func verify(_ path: String) throws(StoreError) {
        guard try readChecksums(of: path, { _ in }) else { throw .corrupt(file: path, detail: "it is cut short") }
    }

    /// Computes the checksums of all pages of a database and passes them to `take`. Returns whether the file has a
    /// trailer, and throws if the trailer does not match the pages.
    static func readChecksums(of path: String, _ take: ([UInt64]) throws(StoreError) -> Void) throws(StoreError) -> Bool
    {
        let file: StoreFile = try .reading(path)
        let end: Int = file.size / pageBytes * pageBytes
        var total: UInt64 = 0
        for offset in stride(from: 0, to: end, by: chunkBytes) {
            try take(checksums(of: read(min(chunkBytes, end - offset), at: offset, of: file), addingTo: &total))
        }
        // If the write-ahead file is not empty, ignore the trailer. An earlier release keeps the trailer until its
        // first checkpoint ends, and may have crashed during that checkpoint after changing some pages.
        guard file.size > end, WriteAheadFile.bytes(of: path) == 0 else { return false }
        guard try file.read(trailerBytes + 1, at: end) == trailer(total) else {
            throw .corrupt(file: path, detail: "it is cut short, or does not match its checksum")
        }
        return true
    }

    private static func read(_ count: Int, at offset: Int, of file: StoreFile) throws(StoreError) -> [UInt8] {
        let bytes: [UInt8] = try file.read(count, at: offset)
        guard bytes.count == count else { throw .corrupt(file: file.path, detail: "it is cut short") }
        return bytes
    }

    private static func checksums(of chunk: [UInt8], addingTo total: inout UInt64) throws(StoreError) -> [UInt64] {
        var found: [UInt64] = []
        try chunk.forEachPage { bytes, _ in found.append(checksum(ofPage: bytes)) }
        // Multiplying by an odd number loses no information, and makes the total depend on the order of the pages.
        total = found.reduce(total) { ($0 &+ $1) &* 0x9E37_79B1_85EB_CA87 }
        return found
    }

    private static func trailer(_ total: UInt64) -> [UInt8] { withUnsafeBytes(of: total.littleEndian) { Array($0) } }
}
