import Cryptography
import NIOCore
import NIOPosix

#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#else
    import Darwin
#endif

// Aliases for system calls that the methods below would shadow.
private let systemOpen: @Sendable (String, Int32, mode_t) -> Int32 = { open($0, $1, $2) }
private let systemClose: @Sendable (Int32) -> Int32 = { close($0) }
private let systemRead: @Sendable (Int32, UnsafeMutableRawPointer?, Int) -> Int = { read($0, $1, $2) }
private let systemReadAt: @Sendable (Int32, UnsafeMutableRawPointer?, Int, off_t) -> Int = { pread($0, $1, $2, $3) }
private let systemWrite: @Sendable (Int32, UnsafeRawPointer?, Int) -> Int = { write($0, $1, $2) }

/// A failed file operation.
struct DiskError: Error, CustomStringConvertible {
    let path: String
    let code: Int32

    var description: String { "\(path): \(String(cString: strerror(code)))" }
}

/// An open file whose blocking calls run on NIO's thread pool, not on an event loop.
struct DiskFile: Sendable {
    let path: String
    private let descriptor: Int32

    /// Opens a file to be read.
    static func reading(_ path: String) async throws -> DiskFile {
        try await open(path, O_RDONLY | O_CLOEXEC, 0)
    }

    /// Creates a new file with mode `0600`.
    static func creating(_ path: String) async throws -> DiskFile {
        try await open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
    }

    /// Syncs a folder, which makes renames and new files in it durable.
    static func syncFolder(_ path: String) async throws {
        let folder = try await open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC, 0)
        defer { folder.close() }
        try await folder.sync()
    }

    private static func open(_ path: String, _ flags: Int32, _ mode: mode_t) async throws -> DiskFile {
        try await onDiskThread {
            let descriptor = systemOpen(path, flags, mode)
            guard descriptor >= 0 else { throw DiskError(path: path, code: errno) }
            return DiskFile(path: path, descriptor: descriptor)
        }
    }

    /// Reads up to `count` bytes; empty at the end of the file.
    func read(_ count: Int) async throws -> ByteBuffer {
        try await Self.onDiskThread {
            var buffer = ByteBuffer()
            let read = buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { space in
                max(0, systemRead(descriptor, space.baseAddress, min(count, space.count)))
            }
            // Read again to distinguish an error, which repeats, from the end of the file.
            if read == 0 {
                var byte: UInt8 = 0
                if systemRead(descriptor, &byte, 1) < 0 { throw DiskError(path: path, code: errno) }
            }
            return buffer
        }
    }

    /// Reads up to `count` bytes at `offset`, without moving the file position; empty at the end of the file.
    func read(_ count: Int, at offset: Int) async throws -> ByteBuffer {
        try await Self.onDiskThread {
            var buffer = ByteBuffer()
            var code: Int32 = 0
            buffer.writeWithUnsafeMutableBytes(minimumWritableBytes: count) { space in
                let read = systemReadAt(descriptor, space.baseAddress, min(count, space.count), off_t(offset))
                if read < 0 { code = errno }
                return max(0, read)
            }
            guard code == 0 else { throw DiskError(path: path, code: code) }
            return buffer
        }
    }

    func write(_ bytes: ByteBuffer) async throws {
        try await Self.onDiskThread {
            try bytes.withUnsafeReadableBytes { all in
                var rest = all[...]
                while !rest.isEmpty {
                    let written = systemWrite(
                        descriptor, UnsafeRawBufferPointer(rebasing: rest).baseAddress, rest.count)
                    guard written > 0 else { throw DiskError(path: path, code: errno) }
                    rest = rest.dropFirst(written)
                }
            }
        }
    }

    func sync() async throws {
        try await Self.onDiskThread {
            guard fsync(descriptor) == 0 else { throw DiskError(path: path, code: errno) }
        }
    }

    /// Closes the file. Call it exactly once.
    func close() { _ = systemClose(descriptor) }

    private static func onDiskThread<Result: Sendable>(_ body: @escaping @Sendable () throws -> Result) async throws
        -> Result
    {
        try await NIOThreadPool.singleton.runIfActive(body)
    }
}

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
