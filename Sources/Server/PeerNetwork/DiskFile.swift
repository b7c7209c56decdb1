import Cryptography
import Files
import Foundation
import NIOCore
import NIOPosix

/// An open file whose blocking calls run on NIO's thread pool, not on an event loop.
package struct DiskFile: Sendable {
    private let file: OpenFile<DiskError>
    private static var pool: NIOThreadPool { .singleton }

    var path: String { file.path }

    package static func reading(_ path: String) async throws -> DiskFile {
        try await pool.runIfActive { DiskFile(file: try .reading(path)) }
    }

    /// Creates a new file with mode `0600`.
    static func creating(_ path: String) async throws -> DiskFile {
        try await pool.runIfActive { DiskFile(file: try .creating(path)) }
    }

    /// Reads up to `count` bytes; none at the end of the file.
    package func read(_ count: Int, at offset: Int? = nil) async throws -> ByteBuffer {
        try await Self.pool.runIfActive { ByteBuffer(bytes: try file.read(count, at: offset)) }
    }

    func write(_ bytes: ByteBuffer) async throws {
        try await Self.pool.runIfActive { try file.write(Array(buffer: bytes)) }
    }

    /// Makes the file durable under its final name.
    func keep(as target: String) async throws {
        try await Self.pool.runIfActive {
            try file.sync()
            try OpenFile<DiskError>.move(path, to: target)
        }
    }
}

/// The folder for files received from peers. A file gets a unique random name, with `.part` until it is complete.
struct Inbox: Sendable {
    let folder: String

    private static let head = "received-"
    private static let unfinished = ".part"

    /// Deletes what an earlier run left unfinished.
    func removeUnfinished() {
        let names: [String] = (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []
        for name in names where name.hasPrefix(Self.head) && name.hasSuffix(Self.unfinished) {
            unlink(folder + "/" + name)
        }
    }

    /// Begins a file.
    func begin() async throws -> Incoming {
        let name = Self.head + Base64URL.encode([UInt8].secret(count: 16))
        let path = folder + "/" + name
        return Incoming(path: path, file: try await .creating(path + Self.unfinished))
    }

    /// A file being received. Finish with a successful ``keep(digest:)`` or with ``discard()``.
    struct Incoming {
        private let path: String
        private let file: DiskFile
        private var hash = SHA256()
        private var bytes: Int64 = 0

        fileprivate init(path: String, file: DiskFile) {
            self.path = path
            self.file = file
        }

        mutating func append(_ chunk: ByteBuffer) async throws {
            bytes += Int64(chunk.readableBytes)
            guard bytes <= PeerLimits.fileBytes else { throw FileTransferError.tooLarge }
            chunk.withUnsafeReadableBytes { hash.update($0) }
            try await file.write(chunk)
        }

        /// Verifies the digest, then syncs and renames the file.
        ///
        /// - Returns: the final path.
        func keep(digest: ByteBuffer) async throws -> String {
            guard digest.readableBytesView.elementsEqual(hash.finalize()) else { throw FileTransferError.refused }
            try await file.keep(as: path)
            return path
        }

        func discard() {
            unlink(file.path)
            // The file has its final name if only the folder sync failed.
            unlink(path)
        }
    }
}
