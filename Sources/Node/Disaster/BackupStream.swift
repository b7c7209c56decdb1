import Checks
import Coordinator

#if canImport(FoundationEssentials)
    import FoundationEssentials
#else
    import Foundation
#endif

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

// Aliases for system calls that the methods below would shadow.
private let systemRead: @Sendable (Int32, UnsafeMutableRawPointer?, Int) -> Int = { read($0, $1, $2) }
private let systemWrite: @Sendable (Int32, UnsafeRawPointer?, Int) -> Int = { write($0, $1, $2) }

/// An open file of a backup, read or written from front to back. Closed with its last reference; not `Sendable`.
final class BackupStream {
    let path: String
    private let descriptor: Int32

    private init(_ path: String, _ flags: Int32) throws(BackupError) {
        self.path = path
        descriptor = open(path, flags | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw Self.failure(path) }
    }

    deinit { close(descriptor) }

    static func reading(_ path: String) throws(BackupError) -> BackupStream { try BackupStream(path, O_RDONLY) }

    /// Creates a file with mode `0600`. Truncates a file left by an earlier attempt.
    static func creating(_ path: String) throws(BackupError) -> BackupStream {
        try BackupStream(path, O_WRONLY | O_CREAT | O_TRUNC)
    }

    /// As many bytes as asked for, fewer only at the end.
    func read(_ count: Int) throws(BackupError) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var filled = 0
        while filled < count {
            let got = bytes.withUnsafeMutableBytes {
                systemRead(descriptor, $0.baseAddress?.advanced(by: filled), count - filled)
            }
            guard got >= 0 else { throw Self.failure(path) }
            if got == 0 { break }
            filled += got
        }
        bytes.removeLast(count - filled)
        return bytes
    }

    func write(_ bytes: [UInt8]) throws(BackupError) {
        var written = 0
        while written < bytes.count {
            let put = bytes.withUnsafeBytes {
                systemWrite(descriptor, $0.baseAddress?.advanced(by: written), bytes.count - written)
            }
            guard put > 0 else { throw Self.failure(path) }
            written += put
        }
    }

    /// Truncates the file and moves the write position to its new end.
    func truncate(to count: Int) throws(BackupError) {
        guard ftruncate(descriptor, off_t(count)) == 0, lseek(descriptor, off_t(count), SEEK_SET) >= 0 else {
            throw Self.failure(path)
        }
    }

    func sync() throws(BackupError) {
        guard fsync(descriptor) == 0 else { throw Self.failure(path) }
    }

    /// Renames a file and syncs its folder.
    static func move(_ path: String, to target: String) throws(BackupError) {
        guard rename(path, target) == 0 else { throw failure(target) }
        let folder = target.lastIndex(of: "/").map { $0 == target.startIndex ? "/" : String(target[..<$0]) } ?? "."
        try BackupStream(folder, O_RDONLY | O_DIRECTORY).sync()
    }

    static func exists(_ path: String) -> Bool { access(path, F_OK) == 0 }

    private static func failure(_ path: String) -> BackupError {
        .system(file: path, detail: String(cString: strerror(errno)))
    }
}

/// The first part of a backup, which describes the rest.
package struct BackupManifest: Codable, Hashable, Sendable {
    /// The format version that this program writes. Increase it when older programs cannot read the format.
    package static let currentFormat = 1

    /// The format version.
    package var format = BackupManifest.currentFormat
    /// The cluster that it was taken from.
    package var cluster: String
    /// The time of the backup, in RFC 3339 format.
    package var takenAt: String
    /// Shards of the cluster; each has a part.
    package var shards: Int
    /// The registry's image, base64url: services, settings, invitations, and the two keys that the shards' contents
    /// depend on. The authority's key and the gossip keys are not in it.
    package var registry: String

    /// Creates a manifest in the current format.
    package init(cluster: String, takenAt: String, shards: Int, registry: String) {
        self.cluster = cluster
        self.takenAt = takenAt
        self.shards = shards
        self.registry = registry
    }
}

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

extension Sequence<UInt8> {
    /// Lower-case hexadecimal text.
    var hex: String {
        map { ($0 < 16 ? "0" : "") + String($0, radix: 16) }.joined()
    }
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
}

extension BackupError: CustomStringConvertible {
    /// What is wrong, and what to do.
    package var description: String {
        switch self {
        case .exists(let file): "\(file) exists: choose another name, or move it away"
        case .system(let file, let detail): "\(file): \(detail): check the disk, the path and its permissions"
        case .foreign(let file): "\(file) is not a dmcheck backup: name a file that dmcheck backup has written"
        case .tooNew(let file, let format):
            "\(file) has format \(format), which this program does not know: use the version that wrote it, or a later one"
        case .damaged(let file, let detail): "\(file) is damaged (\(detail)): nothing was changed; use another backup"
        case .occupied(let folder): "\(folder) is not empty: restore into an empty folder, or one that does not exist"
        case .cutShort(let shard): "shard \(shard) arrived incomplete: try again"
        }
    }
}
