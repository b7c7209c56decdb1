import Glibc
import SystemPackage

/// Paths as users type them.
package enum Paths {
    /// The absolute path, without links, of the file that a path names. The file need not exist. If its folder does not
    /// either, the path keeps its links.
    ///
    /// A leading `~/` is the home folder, because a shell leaves it as it is in `--output=~/notes.csv`.
    package static func resolved(_ typed: String) -> String {
        let home: String? = typed.hasPrefix("~/") ? getenv("HOME").map { String(cString: $0) } : nil
        let path: String = home.map { $0 + typed.dropFirst() } ?? typed
        if let existing = real(path) { return existing }
        guard !path.hasSuffix("/"), let name = FilePath(path).lastComponent,
            let folder = real(OpenFile<DiskError>.folder(of: path))
        else { return path }
        return FilePath(folder).appending(name).string
    }

    private static func real(_ path: String) -> String? {
        guard let found = realpath(path, nil) else { return nil }
        defer { free(found) }
        return String(cString: found)
    }
}
