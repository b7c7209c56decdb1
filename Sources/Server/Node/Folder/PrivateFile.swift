import Files
import Foundation

/// File operations for the data folder. Files are private (`0600` in a `0700` folder) and writes are durable.
enum PrivateFile {
    /// Maximum size of a file to read. A node writes nothing larger this way.
    static let maximumSize = 1 << 20

    /// Sets the umask so that all new files, including SQLite's, are accessible only to their owner.
    static func makePrivateByDefault() { umask(0o077) }

    /// Replaces `path`. The draft has a fixed name, so that crashes do not leave more and more of them.
    static func write(_ bytes: some Sequence<UInt8>, to path: String) throws(StartError) {
        try OpenFile<StartError>.replace(path, with: Array(bytes), draft: path + ".new")
        makePrivate(path)
    }

    /// The file's bytes; `nil` when there is no such file.
    static func read(_ path: String) throws(StartError) -> [UInt8]? {
        if access(path, F_OK) != 0, errno == ENOENT { return nil }
        let bytes = try OpenFile<StartError>.reading(path).read(maximumSize + 1)
        guard bytes.count <= maximumSize else {
            throw StartError("\(path) is larger than expected", remedy: "move it out of the folder, then start again")
        }
        return bytes
    }

    /// Creates a private folder and its parents. An existing folder is made private if permitted. Otherwise write
    /// access is enough: a mounted volume may have another owner and be writable by its group.
    static func makeFolder(_ path: String) throws(StartError) {
        // `FileManager` sets the mode only afterwards, which some file systems refuse.
        var partial = path.hasPrefix("/") ? "/" : ""
        for part in path.split(separator: "/") {
            partial += (partial.isEmpty || partial.hasSuffix("/") ? "" : "/") + part
            if mkdir(partial, 0o700) != 0, errno != EEXIST, errno != EISDIR {
                throw StartError.writing(partial, errno)
            }
        }
        if chmod(path, 0o700) != 0 {
            let code = errno
            guard access(path, R_OK | W_OK | X_OK) == 0 else { throw StartError.writing(path, code) }
        }
    }

    /// Whether `path` is a folder; `nil` if it does not exist.
    static func isFolder(_ path: String) throws(StartError) -> Bool? {
        guard let stream = opendir(path) else {
            switch errno {
            case ENOENT: return nil
            case ENOTDIR: return false
            case let error: throw StartError.reading(path, error)
            }
        }
        closedir(stream)
        return true
    }

    /// Sets mode `0600`. Ignores a missing file, and a file system that has no modes.
    static func makePrivate(_ path: String) { chmod(path, 0o600) }

    /// Removes a file if it exists.
    static func remove(_ path: String) { unlink(path) }

    /// The names in a folder, sorted.
    static func names(in folder: String) -> [String] {
        ((try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? []).sorted()
    }

}

extension StartError: FileFailure {
    /// The error for a failed write with `errno` value `code`.
    package static func writing(_ path: String, _ code: Int32) -> StartError {
        switch code {
        case ENOSPC, EDQUOT:
            StartError("no space left to write \(path)", remedy: "free space on its disk, then start again")
        case EROFS: StartError("\(path) is on a read-only file system", remedy: "mount it writable, then start again")
        case EACCES, EPERM:
            StartError(
                "no permission to write \(path)",
                remedy: "give the user that runs dmcheck access to the folder (chown, chmod u+rwx)")
        default:
            StartError(
                "cannot write \(path) (\(String(cString: strerror(code))))",
                remedy: "repair the disk or choose another --data")
        }
    }

    /// The error for a failed read with `errno` value `code`.
    package static func reading(_ path: String, _ code: Int32) -> StartError {
        switch code {
        case EACCES, EPERM:
            StartError(
                "no permission to read \(path)",
                remedy: "give the user that runs dmcheck access to the folder (chown, chmod u+rwx)")
        default:
            StartError(
                "cannot read \(path) (\(String(cString: strerror(code))))",
                remedy: "repair the disk, or move that file out of the folder and start again")
        }
    }
}
