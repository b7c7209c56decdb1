#if canImport(Glibc)
    import Glibc
#elseif canImport(Musl)
    import Musl
#elseif canImport(Darwin)
    import Darwin
#endif

/// File operations that do not go through SQLite.
enum Disk {
    static func exists(_ path: String) -> Bool {
        var status = stat()
        return lstat(path, &status) == 0
    }

    /// Whether the folder of `path` has that many free bytes. If that cannot be told, the write will tell.
    static func hasRoom(for bytes: Int, beside path: String) -> Bool {
        var found = statvfs()
        let folder: String = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        return statvfs(folder, &found) != 0 || Double(found.f_bavail) * Double(found.f_frsize) >= Double(bytes)
    }

    /// Makes a file's contents or a folder's entries durable.
    static func sync(_ path: String) throws(StoreError) {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure(path) }
        defer { close(descriptor) }
        guard fsync(descriptor) == 0 else { throw failure(path) }
    }

    /// Syncs the folder that contains `path`.
    static func syncFolder(of path: String) throws(StoreError) { try sync(folder(of: path)) }

    /// Deletes a file. Returns whether it existed.
    @discardableResult
    static func delete(_ path: String) throws(StoreError) -> Bool {
        if unlink(path) == 0 { return true }
        if errno == ENOENT { return false }
        throw failure(path)
    }

    /// Renames a file durably.
    static func move(_ path: String, to target: String) throws(StoreError) {
        guard rename(path, target) == 0 else { throw failure(target) }
        try syncFolder(of: target)
        if folder(of: path) != folder(of: target) { try syncFolder(of: path) }
    }

    /// Returns the sorted names in a folder, or none if it does not exist.
    static func names(in folder: String) throws(StoreError) -> [String] {
        guard let stream = opendir(folder) else {
            if errno == ENOENT { return [] }
            throw failure(folder)
        }
        defer { closedir(stream) }
        var names: [String] = []
        while let entry = readdir(stream) {
            names.append(
                withUnsafeBytes(of: entry.pointee.d_name) { bytes in
                    String(decoding: bytes.prefix { $0 != 0 }, as: UTF8.self)
                })
        }
        return names.filter { $0 != "." && $0 != ".." }.sorted()
    }

    private static func folder(of path: String) -> String {
        guard let slash = path.lastIndex(of: "/") else { return "." }
        return slash == path.startIndex ? "/" : String(path[..<slash])
    }

    /// Converts the current `errno` to an error about `path`.
    static func failure(_ path: String) -> StoreError {
        let code = errno
        return switch code {
        case ENOSPC, EDQUOT: .diskFull(file: path)
        case EROFS, EACCES, EPERM: .readOnly(file: path)
        case ENOENT, ENOTDIR: .cannotOpen(file: path, detail: String(cString: strerror(code)))
        default: .failedIO(file: path, detail: String(cString: strerror(code)))
        }
    }
}

/// A read-only file descriptor that any thread can read at any offset.
///
/// A shard file keeps its descriptor for as long as its connection is open. Closing any descriptor of a file releases
/// all of the process's locks on it, including SQLite's (fcntl(2), "Advisory record locking").
final class ReadableFile: Sendable {
    /// The size of the copy buffer: few system calls for little memory.
    private static let chunkBytes = 256 << 10

    /// The bytes after which a copy is synced. The log's next fsync may have to wait for all that is not.
    private static let syncBytes: Int = 16 << 20

    let path: String
    private let descriptor: Int32

    init(_ path: String) throws(StoreError) {
        self.path = path
        descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw Disk.failure(path) }
    }

    deinit { close(descriptor) }

    var size: Int {
        var status = stat()
        return fstat(descriptor, &status) == 0 ? Int(status.st_size) : 0
    }

    /// Returns exactly `count` bytes, or `nil` if the file is too short or cannot be read.
    func bytes(at offset: Int, count: Int) -> [UInt8]? {
        var isComplete = false
        let bytes = [UInt8](unsafeUninitializedCapacity: count) { buffer, filled in
            filled = max(0, pread(descriptor, buffer.baseAddress, count, off_t(offset)))
            isComplete = filled == count
        }
        return isComplete ? bytes : nil
    }

    /// Copies a database to a new file that only this user can access, and syncs it. Unused bytes become zero.
    func copy(into target: String) throws(StoreError) {
        let output = open(target, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard output >= 0 else { throw Disk.failure(target) }
        defer { close(output) }
        let buffer = UnsafeMutableRawBufferPointer.allocate(byteCount: Self.chunkBytes, alignment: 4096)
        defer { buffer.deallocate() }
        let pages: PageLayout? = bytes(at: 0, count: PageLayout.headerBytes).flatMap { PageLayout($0, fileBytes: size) }
        var offset = 0
        while true {
            let count = pread(descriptor, buffer.baseAddress, buffer.count, off_t(offset))
            if count < 0, errno == EINTR { continue }
            guard count >= 0 else { throw Disk.failure(path) }
            if count == 0 { break }
            pages?.clearUnusedBytes(in: UnsafeMutableRawBufferPointer(rebasing: buffer[..<count]), at: offset)
            var written = 0
            while written < count {
                let done = write(output, buffer.baseAddress?.advanced(by: written), count - written)
                if done < 0, errno == EINTR { continue }
                guard done >= 0 else { throw Disk.failure(target) }
                written += done
            }
            offset += count
            guard !offset.isMultiple(of: Self.syncBytes) || fsync(output) == 0 else { throw Disk.failure(target) }
        }
        guard fsync(output) == 0 else { throw Disk.failure(target) }
    }
}

/// The owner and permissions of a file or folder. A command run by root uses it to leave files that the node's user can
/// access.
package struct FileOwner: Sendable {
    private let user: uid_t
    private let group: gid_t
    private let mode: mode_t

    /// Returns `nil` if the path does not exist or is not accessible.
    package init?(of path: String) {
        var status = stat()
        guard stat(path, &status) == 0 else { return nil }
        user = status.st_uid
        group = status.st_gid
        mode = status.st_mode & 0o7777
    }

    /// Permanently switches a root process to this owner. Does nothing in other processes.
    ///
    /// - Parameter folder: The working folder. The process also joins its group, which may be what gives it access.
    /// - Returns: `false` if the system refused the switch.
    package func become(in folder: FileOwner) -> Bool {
        guard geteuid() == 0, user != 0 else { return true }
        let groups = [group, folder.group]
        return setgroups(2, groups) == 0 && setgid(group) == 0 && setuid(user) == 0
    }

    /// Gives the group of a group-writable folder access to what root has written there. On a mounted volume, the
    /// node's user may have access only through that group.
    ///
    /// - Parameter folders: Must list the top folder last, so that no other user can enter it during the change.
    package func share(files: [String], folders: [String]) {
        guard geteuid() == 0, user == 0, group != 0, mode & 0o070 == 0o070 else { return }
        for (paths, mode) in [(files, 0o660), (folders, mode)] {
            for path in paths {
                chown(path, user, group)
                chmod(path, mode)
            }
        }
    }
}
