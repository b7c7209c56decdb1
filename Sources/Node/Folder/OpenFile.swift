import Foundation

/// An error for a failed system call. `code` is the value of `errno`.
protocol FileFailure: Error {
    static func reading(_ path: String, _ code: Int32) -> Self
    static func writing(_ path: String, _ code: Int32) -> Self
}

/// An open file with blocking calls. It is closed with its last reference.
final class OpenFile<Failure: FileFailure>: Sendable {
    /// The path that errors name.
    let path: String
    private let descriptor: Int32

    /// A new file gets mode `0600`.
    init(_ path: String, _ flags: Int32, shownAs name: String? = nil) throws(Failure) {
        let descriptor = open(path, flags | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw flags == O_RDONLY ? .reading(path, errno) : .writing(name ?? path, errno) }
        (self.path, self.descriptor) = (name ?? path, descriptor)
    }

    /// Takes a copy of a descriptor that is open already, such as standard output.
    init(sharing other: Int32, shownAs name: String) throws(Failure) {
        let descriptor: Int32 = fcntl(other, F_DUPFD_CLOEXEC, 0)
        guard descriptor >= 0 else { throw .reading(name, errno) }
        (self.path, self.descriptor) = (name, descriptor)
    }

    deinit { close(descriptor) }

    static func reading(_ path: String) throws(Failure) -> OpenFile { try OpenFile(path, O_RDONLY) }

    /// Creates a file. One that an earlier attempt left is replaced: others may be able to read it, or it may be a link.
    static func creating(_ path: String, shownAs name: String? = nil) throws(Failure) -> OpenFile {
        unlink(path)
        return try OpenFile(path, O_WRONLY | O_CREAT | O_EXCL, shownAs: name)
    }

    /// Reads `count` bytes; fewer only at the end of the file.
    ///
    /// - Parameter offset: where to read without moving the file position; by default at that position.
    func read(_ count: Int, at offset: Int? = nil) throws(Failure) -> [UInt8] {
        var bytes = [UInt8](repeating: 0, count: count)
        var filled = 0
        while filled < count {
            let got = bytes.withUnsafeMutableBytes { space in
                let free = space.baseAddress?.advanced(by: filled)
                guard let offset else { return Foundation.read(descriptor, free, count - filled) }
                return pread(descriptor, free, count - filled, off_t(offset + filled))
            }
            guard got >= 0 else { throw .reading(path, errno) }
            if got == 0 { return Array(bytes[..<filled]) }
            filled += got
        }
        return bytes
    }

    func write(_ bytes: [UInt8]) throws(Failure) {
        var rest = bytes[...]
        while !rest.isEmpty {
            let written = rest.withUnsafeBytes { Foundation.write(descriptor, $0.baseAddress, $0.count) }
            guard written > 0 else { throw .writing(path, errno) }
            rest = rest.dropFirst(written)
        }
    }

    /// Truncates the file and moves the position to its new end.
    func truncate(to count: Int) throws(Failure) {
        guard ftruncate(descriptor, off_t(count)) == 0, lseek(descriptor, off_t(count), SEEK_SET) >= 0 else {
            throw .writing(path, errno)
        }
    }

    func sync() throws(Failure) {
        guard fsync(descriptor) == 0 else { throw .writing(path, errno) }
    }

    /// Renames a file, and syncs its folder to make the new name durable.
    static func move(_ path: String, to target: String) throws(Failure) {
        guard rename(path, target) == 0 else { throw .writing(target, errno) }
        let folder = target.lastIndex(of: "/").map { $0 == target.startIndex ? "/" : String(target[..<$0]) } ?? "."
        try OpenFile(folder, O_RDONLY | O_DIRECTORY).sync()
    }
}
