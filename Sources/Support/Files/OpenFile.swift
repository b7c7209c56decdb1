import Glibc
import SystemPackage

/// An error for a failed system call. Each module that opens files has its own type, with messages for its users.
/// `code` is the value of `errno`.
package protocol FileFailure: Error {
    static func reading(_ path: String, _ code: Int32) -> Self
    static func writing(_ path: String, _ code: Int32) -> Self
}

/// A failed file operation, for callers that word their own message.
package struct DiskError: FileFailure, CustomStringConvertible {
    private let path: String
    package let code: Int32

    package static func reading(_ path: String, _ code: Int32) -> Self { Self(path: path, code: code) }
    package static func writing(_ path: String, _ code: Int32) -> Self { Self(path: path, code: code) }

    package var description: String { "\(path): \(String(cString: strerror(code)))" }
}

/// An open file with blocking calls, which any thread may make. It is closed with its last reference.
///
/// The calls are those of swift-system, which repeats one that a signal interrupts. This adds the name of the file to
/// their errors.
package final class OpenFile<Failure: FileFailure>: Sendable {
    /// The path that errors name.
    package let path: String
    private let descriptor: FileDescriptor

    private init(_ descriptor: FileDescriptor, shownAs path: String) {
        self.descriptor = descriptor
        self.path = path
    }

    /// Takes a copy of a descriptor that is open already, such as standard output.
    package convenience init(sharing other: Int32, shownAs name: String) throws(Failure) {
        let copy: Int32 = fcntl(other, F_DUPFD_CLOEXEC, 0)
        guard copy >= 0 else { throw .reading(name, errno) }
        self.init(FileDescriptor(rawValue: copy), shownAs: name)
    }

    deinit { try? descriptor.close() }

    /// Opens a file or a folder.
    package static func reading(_ path: String) throws(Failure) -> OpenFile {
        let descriptor: FileDescriptor = try attempt(Failure.reading, path) {
            try FileDescriptor.open(FilePath(path), .readOnly, options: .closeOnExec)
        }
        return OpenFile(descriptor, shownAs: path)
    }

    /// Opens an existing file to read and write.
    package static func updating(_ path: String) throws(Failure) -> OpenFile {
        let descriptor: FileDescriptor = try attempt(Failure.writing, path) {
            try FileDescriptor.open(FilePath(path), .readWrite, options: .closeOnExec)
        }
        return OpenFile(descriptor, shownAs: path)
    }

    /// Creates a file to read and write. One that an earlier attempt left is replaced: others may be able to read it, or
    /// it may be a link.
    ///
    /// - Parameter mode: by default only the owner has access.
    package static func creating(_ path: String, mode: UInt16 = 0o600, shownAs name: String? = nil) throws(Failure)
        -> OpenFile
    {
        unlink(path)
        let descriptor: FileDescriptor = try attempt(Failure.writing, name ?? path) {
            try FileDescriptor.open(
                FilePath(path), .readWrite, options: [.create, .exclusiveCreate, .closeOnExec],
                permissions: FilePermissions(rawValue: CModeT(mode)))
        }
        return OpenFile(descriptor, shownAs: name ?? path)
    }

    /// A temporary file without a name, so that nothing is left behind when the process ends. Errors name the folder.
    package static func nameless(in folder: String) throws(Failure) -> OpenFile {
        let (file, path) = try temporary(in: folder)
        unlink(path)
        return file
    }

    /// A new file with a name of its own, which the caller removes. Errors name the folder.
    package static func temporary(in folder: String) throws(Failure) -> (file: OpenFile, path: String) {
        let path: String = "\(folder)/temporary-\(String(UInt128.random(in: .min ... .max), radix: 36))"
        return (try creating(path, shownAs: folder), path)
    }

    /// The descriptor, for calls that only C has.
    package var number: Int32 { descriptor.rawValue }

    /// In bytes; 0 if it cannot be told.
    package var size: Int {
        var status: stat = stat()
        return fstat(number, &status) == 0 ? Int(status.st_size) : 0
    }

    /// Reads `count` bytes; fewer only at the end of the file.
    ///
    /// - Parameters:
    ///   - offset: where to read without moving the file position; by default at that position.
    ///   - isPartEnough: whether to return what a pipe holds, without waiting for the rest.
    package func read(_ count: Int, at offset: Int? = nil, isPartEnough: Bool = false) throws(Failure) -> [UInt8] {
        try Self.attempt(Failure.reading, path) {
            try [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
                while filled < count {
                    let free = UnsafeMutableRawBufferPointer(
                        UnsafeMutableBufferPointer(rebasing: buffer[filled..<count]))
                    let got: Int =
                        try offset.map { try descriptor.read(fromAbsoluteOffset: Int64($0 + filled), into: free) }
                        ?? descriptor.read(into: free)
                    filled += got
                    if got == 0 || isPartEnough { break }
                }
            }
        }
    }

    /// Writes all bytes at the file position.
    package func write(_ bytes: [UInt8]) throws(Failure) {
        _ = try Self.attempt(Failure.writing, path) { try descriptor.writeAll(bytes) }
    }

    /// Truncates the file and moves the position to its new end.
    package func truncate(to count: Int) throws(Failure) {
        try Self.attempt(Failure.writing, path) {
            try descriptor.resize(to: Int64(count))
            try descriptor.seek(offset: Int64(count), from: .start)
        }
    }

    /// Makes a file's contents, or a folder's entries, durable.
    package func sync() throws(Failure) {
        guard fsync(number) == 0 else { throw .writing(path, errno) }
    }

    /// Renames a file, and syncs its folder to make the new name durable.
    package static func move(_ path: String, to target: String, shownAs name: String? = nil, isDurable: Bool = true)
        throws(Failure)
    {
        guard rename(path, target) == 0 else { throw .writing(name ?? target, errno) }
        // Users also write into folders that they may not read, and to shares that cannot sync a folder.
        guard isDurable, access(folder(of: target), R_OK) == 0 else { return }
        let parent: OpenFile = try reading(folder(of: target))
        defer { withExtendedLifetime(parent) {} }
        guard fsync(parent.number) == 0 || errno == EINVAL else { throw .writing(parent.path, errno) }
    }

    /// Replaces a file, or a link in its place. Readers find the old contents or the new ones, also after a power cut.
    ///
    /// - Parameters:
    ///   - draft: where the bytes are written first. The default lets several processes replace one file.
    ///   - isDurable: `false` saves the syncs, for a file whose reader detects what a power cut has damaged.
    package static func replace(
        _ path: String, with bytes: [UInt8], mode: UInt16 = 0o600, draft: String? = nil, isDurable: Bool = true
    )
        throws(Failure)
    {
        let draft: String = draft ?? "\(path).\(String(UInt64.random(in: .min ... .max), radix: 36)).new"
        let file: OpenFile = try creating(draft, mode: mode, shownAs: path)
        defer { unlink(draft) }
        try file.write(bytes)
        if isDurable { try file.sync() }
        try move(draft, to: path, isDurable: isDurable)
    }

    package static func folder(of path: String) -> String {
        let folder: FilePath = FilePath(path).removingLastComponent()
        return folder.isEmpty ? "." : folder.string
    }

    private static func attempt<Value>(
        _ failure: (String, Int32) -> Failure, _ path: String, _ call: () throws -> Value
    ) throws(Failure) -> Value {
        do { return try call() } catch { throw failure(path, (error as? Errno ?? .ioError).rawValue) }
    }
}
