import CheckClient
import Files
import Foundation

/// Where a command writes a table or a graph: a file that appears whole or not at all, or standard output.
package struct OutputFile: Sendable {
    /// `nil`: standard output.
    package let path: String?
    /// Whether the file gets mode `0600`, whatever the umask or an earlier file say.
    private let isPrivate: Bool

    /// - Throws: if the file could not be written. So a command can fail before it does any work.
    package init(_ given: String?, isPrivate: Bool = false) throws(CommandFailure) {
        self.isPrivate = isPrivate
        path = given == "-" ? nil : given
        guard let path else { return }
        var isFolder: ObjCBool = false
        let exists: Bool = FileManager.default.fileExists(atPath: path, isDirectory: &isFolder)
        guard !isFolder.boolValue else { throw CommandFailure("\(path) is a folder; give the name of a file") }
        guard access(Self.target(of: path).deletingLastPathComponent().path, W_OK | X_OK) == 0,
            !exists || access(path, W_OK) == 0
        else { throw .writing(path, errno) }
    }

    /// A link stays a link: the file that it leads to is replaced.
    private static func target(of path: String) -> URL { URL(filePath: path).absoluteURL.resolvingSymlinksInPath() }

    /// Whether both paths name one file, also through links.
    package static func isSameFile(_ first: String, _ second: String) -> Bool {
        var (one, other) = (stat(), stat())
        guard stat(first, &one) == 0, stat(second, &other) == 0 else { return target(of: first) == target(of: second) }
        return (one.st_dev, one.st_ino) == (other.st_dev, other.st_ino)
    }

    /// The file by which Excel or LibreOffice shows that it has this one open.
    package var spreadsheetLock: String? {
        guard let target = path.map(Self.target) else { return nil }
        return ["~$\(target.lastPathComponent)", ".~lock.\(target.lastPathComponent)#"].first {
            FileManager.default.fileExists(atPath: target.deletingLastPathComponent().path + "/" + $0)
        }
    }

    /// Writes what `produce` passes to its argument. If that throws, an existing file stays as it was.
    package func write<Result>(_ produce: (_ write: ([UInt8]) async throws -> Void) async throws -> Result) async throws
        -> Result
    {
        guard let path else { return try await produce { Terminal.export($0) } }
        let target: URL = Self.target(of: path)
        let part: String = target.deletingLastPathComponent().appending(path: ".dmcheck-\(UUID().uuidString).part").path
        var old = stat()
        let keptMode: mode_t? = stat(target.path, &old) == 0 && !isPrivate ? old.st_mode & 0o777 : nil
        let file: OpenFile<CommandFailure> = try .creating(
            part, mode: UInt16(keptMode ?? (isPrivate ? 0o600 : 0o666)), shownAs: path)
        defer { unlink(part) }
        let result: Result = try await produce { bytes in
            try Task.checkCancellation()
            try file.write(bytes)
        }
        // This only adds what the umask took away. Some shares, and some drives in WSL, refuse it.
        if let keptMode { fchmod(file.number, keptMode) }
        try file.sync()
        guard rename(part, target.path) == 0 else { throw CommandFailure.writing(path, errno) }
        return result
    }
}

/// A file that holds a secret.
package enum SecretFile {
    /// Warns about a token's file that others can read.
    package static func warnIfExposed(_ path: String) {
        var status = stat()
        guard stat(path, &status) == 0, isExposed(status) else { return }
        Terminal.printError("dmcheck: warning: others can read the token in \(path); run chmod 600 \(path.shellWord)")
    }

    /// A file that root shares with a group, as for a service, is meant for that group.
    package static func isExposed(_ status: stat) -> Bool {
        let isShared: Bool = status.st_uid == 0 && status.st_gid != 0
        return status.st_mode & S_IFMT == S_IFREG && status.st_mode & (isShared ? 0o004 : 0o044) != 0
    }
}
