import API
import Coding
import Coordinator
import Cryptography
import Files
import Foundation
import ShardMessages

/// Writes a backup to `NAME.part`, and renames it to `NAME` once it is complete, synced and verified. The file has mode
/// `0600` because it contains all users and verdicts, the placement key and the tombstone key.
///
/// The name `-` means standard output. That cannot be read back, so each part is verified as it passes.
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
    /// For standard output: the current part's shard, its announced digest, and the digest of what was appended.
    private var part: (shard: Int, sha256: String, hash: SHA256)?

    private var temporary: String { path + ".part" }
    private var isPipe: Bool { path == "-" }

    /// Begins a backup.
    ///
    /// - Throws: ``BackupError/exists(file:)`` if the file exists, or an I/O error.
    package init(path: String, manifest: Backup) throws(BackupError) {
        guard path == "-" || access(path, F_OK) != 0 else { throw .exists(file: path) }
        self.path = path
        stream =
            path == "-"
            ? try BackupStream(sharing: STDOUT_FILENO, shownAs: "standard output") : try .creating(path + ".part")
        try put(Self.magic)
        guard let bytes = (try? JSONEncoder().encode(manifest)).map({ Array($0) }) else { throw .foreign(file: path) }
        try put(BackupPart(name: BackupPart.manifest, bytes: bytes.count, sha256: SHA256.hash(bytes).hex))
        try put(bytes)
    }

    /// Removes an unfinished backup.
    deinit { if !isKept, !isPipe { PrivateFile.remove(temporary) } }

    /// Begins a shard's part with the size and digest that its node reported. Add the data with ``append(_:)``.
    package func begin(shard: Int, bytes: Int, sha256: String) throws(BackupError) {
        try verifyPart()
        if isPipe { part = (shard, sha256, SHA256()) }
        mark = (hash, self.bytes)
        try put(BackupPart(name: BackupPart.shard(shard), bytes: bytes, sha256: sha256))
    }

    /// Appends data to the current part.
    package func append(_ bytes: [UInt8]) throws(BackupError) {
        part?.hash.update(bytes)
        try put(bytes)
    }

    private func verifyPart() throws(BackupError) {
        guard let last = part.take(), last.hash.finalize().hex != last.sha256 else { return }
        throw .interrupted(shard: last.shard)
    }

    /// Discards the current part, after a failed download. Standard output cannot take anything back.
    package func rewind() throws(BackupError) {
        if let part { throw .interrupted(shard: part.shard) }
        try stream.truncate(to: mark.bytes)
        (hash, bytes) = mark
    }

    /// Ends the backup, makes it durable, and reads all of it back.
    ///
    /// - Returns: its size in bytes.
    /// - Throws: ``BackupError``; then there is no file.
    package func finish() throws(BackupError) -> Int {
        let end = BackupPart(name: BackupPart.end, bytes: 0, sha256: hash.finalize().hex)
        try verifyPart()
        try put(end)
        if isPipe { return bytes }
        try stream.sync()
        let size = try BackupReader.check(temporary).bytes
        try BackupStream.move(temporary, to: path)
        isKept = true
        return size
    }

    private func put(_ part: BackupPart) throws(BackupError) {
        guard let header = try? JSONEncoder().encode(part) else { throw .foreign(file: path) }
        try put(Array(header).encoded(.fixedWidth))
    }

    private func put(_ bytes: [UInt8]) throws(BackupError) {
        hash.update(bytes)
        self.bytes += bytes.count
        try stream.write(bytes)
    }
}

/// An open file of a backup.
typealias BackupStream = OpenFile<BackupError>

/// The header of a part of a backup.
struct BackupPart: Codable, Hashable {
    /// `manifest`, `shard-N` or `end`.
    var name: String
    /// Bytes that follow.
    var bytes: Int
    /// SHA-256 of the part, in hex. For `end`, SHA-256 of everything before this header.
    var sha256: String

    static let manifest = "manifest"
    static let end = "end"

    static func shard(_ number: Int) -> String { "shard-\(number)" }
}

/// Why a backup cannot be written, read or restored. The description says what to do about it.
package enum BackupError: Error, Hashable, Sendable {
    /// A file with that name already exists.
    case exists(file: String)
    /// A system call failed.
    case system(file: String, detail: String)
    /// The file is not a dmcheck backup.
    case foreign(file: String)
    /// It was written by a later version.
    case tooNew(file: String, format: Int)
    /// The file is truncated or corrupt.
    case damaged(file: String, detail: String)
    /// The folder to restore into is not empty.
    case occupied(folder: String)
    /// A node sent an incomplete snapshot.
    case cutShort(shard: String)
    /// A shard arrived incomplete or damaged, and was already passed on to standard output.
    case interrupted(shard: Int)
}

extension BackupError: CustomStringConvertible {
    /// What is wrong, and what to do.
    package var description: String {
        switch self {
        case .exists(let file): "\(file) exists: choose another name, or move it away"
        case .system(let file, let detail): "\(file): \(detail): check the disk, the path and its permissions"
        case .foreign(let file):
            "\(file) is not a dmcheck backup: name a file that dmcheck backup has written, unpacked"
        case .tooNew(let file, let format):
            "\(file) has format \(format), which this program does not know: use the version that wrote it, or a later one"
        case .damaged(let file, let detail): "\(file) is damaged (\(detail)): nothing was changed; use another backup"
        case .occupied(let folder): "\(folder) is not empty: restore into an empty folder, or one that does not exist"
        case .cutShort(let shard): "shard \(shard) arrived incomplete: try again"
        case .interrupted(let shard):
            "shard \(shard) arrived incomplete, so the output is not a usable backup: discard it, and try again"
        }
    }
}

extension BackupError: FileFailure {
    package static func reading(_ path: String, _ code: Int32) -> Self {
        .system(file: path, detail: String(cString: strerror(code)))
    }
    package static func writing(_ path: String, _ code: Int32) -> Self { reading(path, code) }
}
