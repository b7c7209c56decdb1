import Cryptography

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

/// Writes a backup to `NAME.part`, and renames it to `NAME` once it is complete, synced and verified. The file has mode
/// `0600` because it contains all users and verdicts, the placement key and the tombstone key.
///
/// The format is a magic line followed by parts. A part is a four-byte header length, a JSON header and the data.
package final class BackupWriter {
    /// The first bytes of every backup.
    static let magic = Array("dmcheck-backup\n".utf8)

    private let path: String
    private let stream: BackupStream
    private var hash = SHA256()
    private var bytes = 0
    private var isKept = false
    /// The state at the start of the current part, for ``rewind()``.
    private var mark = (hash: SHA256(), bytes: 0)

    private var temporary: String { path + ".part" }

    /// Begins a backup.
    ///
    /// - Throws: ``BackupError/exists(file:)`` if the file exists, or an I/O error.
    package init(path: String, manifest: BackupManifest) throws(BackupError) {
        guard !BackupStream.exists(path) else { throw .exists(file: path) }
        self.path = path
        stream = try BackupStream.creating(path + ".part")
        try put(Self.magic)
        guard let bytes = (try? JSONEncoder().encode(manifest)).map({ Array($0) }) else { throw .foreign(file: path) }
        try put(BackupPart(name: BackupPart.manifest, bytes: bytes.count, sha256: SHA256.hash(bytes).hex))
        try put(bytes)
    }

    /// Removes an unfinished backup.
    deinit { if !isKept { PrivateFile.remove(temporary) } }

    /// Begins a shard's part with the size and digest that its node reported. Add the data with ``append(_:)``.
    package func begin(shard: Int, bytes: Int, sha256: String) throws(BackupError) {
        mark = (hash, self.bytes)
        try put(BackupPart(name: BackupPart.shard(shard), bytes: bytes, sha256: sha256))
    }

    /// Appends data to the current part.
    package func append(_ bytes: [UInt8]) throws(BackupError) { try put(bytes) }

    /// Discards the current part, after a failed download.
    package func rewind() throws(BackupError) {
        try stream.truncate(to: mark.bytes)
        (hash, bytes) = mark
    }

    /// Ends the backup, makes it durable, and reads all of it back.
    ///
    /// - Returns: its size in bytes.
    /// - Throws: ``BackupError``; then there is no file.
    package func finish() throws(BackupError) -> Int {
        let end = BackupPart(name: BackupPart.end, bytes: 0, sha256: hash.finalize().hex)
        try put(end)
        try stream.sync()
        let size = try BackupReader.check(temporary).bytes
        try BackupStream.move(temporary, to: path)
        isKept = true
        return size
    }

    private func put(_ part: BackupPart) throws(BackupError) {
        guard let header = try? JSONEncoder().encode(part) else { throw .foreign(file: path) }
        try put(withUnsafeBytes(of: UInt32(header.count).bigEndian) { Array($0) } + header)
    }

    private func put(_ bytes: [UInt8]) throws(BackupError) {
        hash.update(bytes)
        self.bytes += bytes.count
        try stream.write(bytes)
    }
}
