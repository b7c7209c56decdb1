import Cryptography
import NIOCore

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

/// The folder for files received from peers. A file gets a unique random name, with `.part` until it is complete.
struct Inbox: Sendable {
    let folder: String

    private static let head = "received-"
    private static let unfinished = ".part"

    /// Makes the folder and deletes what an earlier run left unfinished.
    func prepare() throws(StartError) {
        try PrivateFile.makeFolder(folder)
        for name in PrivateFile.names(in: folder) where name.hasPrefix(Self.head) && name.hasSuffix(Self.unfinished) {
            unlink(folder + "/" + name)
        }
    }

    /// Begins a file.
    func begin() async throws -> Incoming {
        var random = SystemRandomNumberGenerator()
        let name = Self.head + Base64URL.encode((0..<16).map { _ in UInt8.random(in: .min ... .max, using: &random) })
        let path = folder + "/" + name
        return Incoming(folder: folder, path: path, file: try await .creating(path + Self.unfinished))
    }

    /// A file being received. Finish with a successful ``keep(digest:)`` or with ``discard()``.
    struct Incoming {
        private let folder: String
        private let path: String
        private let file: DiskFile
        private var hash = SHA256()
        private var bytes: Int64 = 0

        fileprivate init(folder: String, path: String, file: DiskFile) {
            self.folder = folder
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
            try await file.sync()
            guard rename(file.path, path) == 0 else { throw DiskError(path: path, code: errno) }
            try await DiskFile.syncFolder(folder)
            file.close()
            return path
        }

        func discard() {
            file.close()
            unlink(file.path)
            // The file has its final name if only the folder sync failed.
            unlink(path)
        }
    }
}
