import Files

/// A copy of a shard's file for another replica or a backup.
///
/// Eight bytes follow its last page: a checksum of all pages. This trailer protects the copy on every disk until a node
/// opens it. SQLite ignores the trailer, so earlier releases accept such a file. Their own copies have none.
package enum SnapshotFile {
    private static let trailerBytes: Int = 8
    /// The bytes that are read at once: few system calls for little memory.
    private static let chunkBytes: Int = 256 << 10
    /// The bytes after which a copy is synced. The log's next fsync may have to wait for all unsynced bytes.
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

    /// Passes the checksums of all pages of a database to `take`. Returns whether it has a trailer, which then matches.
    static func readChecksums(of path: String, _ take: ([UInt64]) throws(StoreError) -> Void) throws(StoreError) -> Bool
    {
        let file: StoreFile = try .reading(path)
        let end: Int = file.size / pageBytes * pageBytes
        var total: UInt64 = 0
        for offset in stride(from: 0, to: end, by: chunkBytes) {
            try take(checksums(of: read(min(chunkBytes, end - offset), at: offset, of: file), addingTo: &total))
        }
        // An earlier release keeps the trailer until its first checkpoint ends, and may have crashed in that checkpoint.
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
        // Multiplying by an odd number loses no information, and makes the order of the pages count.
        total = found.reduce(total) { ($0 &+ $1) &* 0x9E37_79B1_85EB_CA87 }
        return found
    }

    private static func trailer(_ total: UInt64) -> [UInt8] { withUnsafeBytes(of: total.littleEndian) { Array($0) } }
}
