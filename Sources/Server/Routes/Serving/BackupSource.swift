import Cryptography
import HashRing
import NIOCore
import PeerNetwork

/// Gives the routes the parts of a backup: the node's registry, and snapshots of the shards that it leads.
package protocol BackupSource: Sendable {
    /// `nil` if the node has no registry yet.
    func registry() throws -> (cluster: String, shards: Int, image: [UInt8])?
    /// `nil` if this node cannot take one now.
    func takeSnapshot(of shard: ShardID) async throws -> BackupSnapshot?
    /// Keeps a snapshot open for reading in pieces, and returns its name.
    func hold(_ snapshot: BackupSnapshot) -> String
    /// `nil` for an unknown name. Reading the last byte releases the snapshot.
    func piece(of name: String, at offset: Int) async throws -> ByteBuffer?
}

/// An open, unlinked copy of a shard's file. Its disk space is freed with the last reference.
package final class BackupSnapshot: Sendable {
    /// Size of a piece. It is well below the frame limit of a peer link.
    static let pieceBytes = 1 << 20
    /// Timeout for copying a shard; enough for ten gigabytes on a slow disk.
    static let longestCopySeconds: Int = 600

    package let bytes: Int
    /// SHA-256 of its contents, hex.
    package let sha256: String
    private let file: DiskFile

    package init(_ path: String) async throws {
        let file = try await DiskFile.reading(path)
        var hash = SHA256()
        var count = 0
        while case let piece = try await file.read(Self.pieceBytes), piece.readableBytes > 0 {
            count += piece.readableBytes
            piece.withUnsafeReadableBytes { hash.update($0) }
        }
        self.file = file
        bytes = count
        sha256 = hash.finalize().hex
    }

    package func read(at offset: Int) async throws -> ByteBuffer {
        try await file.read(Self.pieceBytes, at: min(offset, bytes))
    }
}
