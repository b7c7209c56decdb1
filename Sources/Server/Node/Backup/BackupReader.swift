import API
import Coding
import Cryptography
import Files
import Foundation
import Values

/// Reads a backup sequentially. Verifies each part's digest, the order of the parts and the end marker.
package final class BackupReader {
    /// Maximum size of a part's header, which has three short fields.
    private static let headerBytes = 1024
    /// Maximum size of a manifest. A registry image has at most a few hundred kilobytes; base64 adds a third.
    private static let manifestBytes = 8 << 20
    /// Bytes that are read at once.
    private static let chunkBytes = 1 << 20

    let manifest: Backup
    private let stream: BackupStream
    private var hash = SHA256()
    private var bytes = 0

    /// Opens a backup and reads its manifest. The name `-` means standard input.
    init(path given: String) throws(BackupError) {
        stream = given == "-" ? try BackupStream(sharing: STDIN_FILENO, shownAs: "standard input") : try .reading(given)
        let path: String = stream.path
        let magic = try stream.read(BackupWriter.magic.count)
        guard magic == BackupWriter.magic else { throw .foreign(file: path) }
        hash.update(magic)
        bytes = magic.count
        let part = try Self.header(of: stream, &hash, &bytes)
        guard part.name == BackupPart.manifest, part.bytes <= Self.manifestBytes else {
            throw .damaged(file: path, detail: "it does not begin with its manifest")
        }
        let text = try stream.read(part.bytes)
        hash.update(text)
        bytes += text.count
        guard SHA256.hash(text).hex == part.sha256 else {
            throw .damaged(file: path, detail: "its manifest differs")
        }
        struct Version: Decodable { var format: Int }
        guard let version = try? JSONDecoder().decode(Version.self, from: Data(text)) else {
            throw .foreign(file: path)
        }
        guard version.format == Backup.currentFormat else { throw .tooNew(file: path, format: version.format) }
        guard let manifest = try? JSONDecoder().decode(Backup.self, from: Data(text)),
            CommonLimits.shardCounts.contains(manifest.shards)
        else { throw .damaged(file: path, detail: "its manifest is incomplete") }
        self.manifest = manifest
    }

    /// Reads all shards in order, passing their chunks to `take`, then checks the end marker.
    ///
    /// - Returns: the file's size.
    /// - Throws: ``BackupError`` or the error of `take`. The caller must then discard all chunks.
    func shards(_ take: (_ shard: Int, _ chunk: [UInt8]) throws(BackupError) -> Void) throws(BackupError) -> Int {
        for shard in 1...manifest.shards {
            let part = try Self.header(of: stream, &hash, &bytes)
            guard part.name == BackupPart.shard(shard) else {
                throw damaged("shard \(shard) is missing or out of order")
            }
            var left = part.bytes
            var own = SHA256()
            while left > 0 {
                let chunk = try stream.read(min(left, Self.chunkBytes))
                guard !chunk.isEmpty else { throw damaged("it ends within shard \(shard)") }
                left -= chunk.count
                bytes += chunk.count
                own.update(chunk)
                hash.update(chunk)
                try take(shard, chunk)
            }
            guard own.finalize().hex == part.sha256 else { throw damaged("shard \(shard) differs") }
        }
        let total = hash.finalize().hex
        let end = try Self.header(of: stream, &hash, &bytes)
        guard end.name == BackupPart.end, end.bytes == 0, end.sha256 == total else { throw damaged("its end differs") }
        guard try stream.read(1).isEmpty else { throw damaged("it has extra data after its end") }
        return bytes
    }

    /// Reads and verifies a whole backup.
    ///
    /// - Returns: its manifest and size.
    package static func check(_ path: String) throws(BackupError) -> (manifest: Backup, bytes: Int) {
        let reader = try BackupReader(path: path)
        return (reader.manifest, try reader.shards { _, _ in })
    }

    private func damaged(_ detail: String) -> BackupError { .damaged(file: stream.path, detail: detail) }

    private static func header(
        of stream: BackupStream, _ hash: inout SHA256, _ bytes: inout Int
    ) throws(BackupError) -> BackupPart {
        let cut = BackupError.damaged(file: stream.path, detail: "it is cut short")
        let head = try stream.read(4)
        guard let count = try? Int(encoded: head, .fixedWidth) else { throw cut }
        guard count <= headerBytes else { throw .damaged(file: stream.path, detail: "a part has an invalid header") }
        let text = try stream.read(count)
        guard text.count == count else { throw cut }
        guard let part = try? JSONDecoder().decode(BackupPart.self, from: Data(text)), part.bytes >= 0 else {
            throw .damaged(file: stream.path, detail: "a part has an invalid header")
        }
        hash.update(head + text)
        bytes += 4 + count
        return part
    }
}
