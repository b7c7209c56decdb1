import Files
import Foundation

/// File operations that do not go through SQLite.
enum Disk {
    static func exists(_ path: String) -> Bool {
        var status = stat()
        return lstat(path, &status) == 0
    }

    /// In bytes; 0 if the file does not exist.
    static func size(of path: String) -> Int {
        var status = stat()
        return stat(path, &status) == 0 ? Int(status.st_size) : 0
    }

    /// Whether the folder of `path` has that many free bytes. Returns `true` if the free space is unknown.
    static func hasRoom(for bytes: Int, beside path: String) -> Bool {
        var found = statvfs()
        let folder: String = path.lastIndex(of: "/").map { String(path[...$0]) } ?? "."
        return statvfs(folder, &found) != 0 || Double(found.f_bavail) * Double(found.f_frsize) >= Double(bytes)
    }

    /// Makes a file's contents or a folder's entries durable.
    static func sync(_ path: String) throws(StoreError) {
        try StoreFile.reading(path).sync()
    }

    /// Syncs the folder that contains `path`.
    static func syncFolder(of path: String) throws(StoreError) { try sync(StoreFile.folder(of: path)) }

    /// Deletes a file. Returns whether it existed.
    @discardableResult
    static func delete(_ path: String) throws(StoreError) -> Bool {
        if unlink(path) == 0 { return true }
        if errno == ENOENT { return false }
        throw failure(path)
    }

    /// Gives a file a second name, if the file system can.
    static func link(_ path: String, as name: String) { _ = linkat(AT_FDCWD, path, AT_FDCWD, name, 0) }

    /// Renames a file durably.
    static func move(_ path: String, to target: String) throws(StoreError) {
        try StoreFile.move(path, to: target)
        if StoreFile.folder(of: path) != StoreFile.folder(of: target) { try syncFolder(of: path) }
    }

    /// Returns the sorted names in a folder, or none if it does not exist.
    static func names(in folder: String) throws(StoreError) -> [String] {
        do {
            return try FileManager.default.contentsOfDirectory(atPath: folder).sorted()
        } catch {
            let code: Int32 = ((error as? CocoaError)?.underlying as? POSIXError)?.code.rawValue ?? EIO
            guard code == ENOENT else { throw .writing(folder, code) }
            return []
        }
    }

    /// Converts the current `errno` to an error about `path`.
    static func failure(_ path: String) -> StoreError { .writing(path, errno) }
}

extension StoreError: FileFailure {
    package static func reading(_ path: String, _ code: Int32) -> StoreError {
        code == EIO ? .corrupt(file: path, detail: "the disk cannot read a part of it") : writing(path, code)
    }

    package static func writing(_ path: String, _ code: Int32) -> StoreError {
        switch code {
        case ENOSPC, EDQUOT: .diskFull(file: path)
        case EROFS, EACCES, EPERM: .readOnly(file: path)
        case ENOENT, ENOTDIR: .cannotOpen(file: path, detail: String(cString: strerror(code)))
        default: .failedIO(file: path, detail: String(cString: strerror(code)))
        }
    }
}

/// An open file of the store. A shard file keeps its `StoreFile` open for as long as its SQLite connection is open,
/// because closing any descriptor of a file releases all of the process's locks on that file, including SQLite's
/// (fcntl(2), "Advisory record locking").
typealias StoreFile = OpenFile<StoreError>

extension StoreFile {
    /// Returns exactly `count` bytes, or `nil` if the file is too short or cannot be read.
    func bytes(at offset: Int, count: Int) -> [UInt8]? {
        (try? read(count, at: offset)).flatMap { $0.count == count ? $0 : nil }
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
    /// - Parameter folder: The owner of the working folder. The process also joins the folder's group, because the new
    ///   user may have access only through that group.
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
