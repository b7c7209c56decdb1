import CheckClient
import Files
import Foundation

/// Where a command writes a table or a graph: a file that appears whole or not at all, or a stream.
package struct OutputFile: Sendable {
    /// As it was given; `nil`: standard output.
    package let path: String?
    /// The file that is guarded and written. A link stays a link: the file that it leads to is replaced.
    package let target: String?
    /// Whether the file gets mode `0600`, whatever the umask or an earlier file say.
    private let isPrivate: Bool
    /// The file as the command has found it, and whether a spreadsheet had it open then.
    private let found: FileState?
    private var wasOpen: Bool = false

    /// - Throws: if the file could not be written. So a command can fail before it does any work.
    package init(_ given: String?, isPrivate: Bool = false) throws(CommandFailure) {
        self.isPrivate = isPrivate
        path = given == "-" ? nil : given
        target = path.map(Paths.resolved)
        found = target.flatMap(FileState.init)
        wasOpen = spreadsheetLock != nil
        guard let path, let target else { return }
        var isFolder: ObjCBool = false
        let exists: Bool = FileManager.default.fileExists(atPath: target, isDirectory: &isFolder)
        guard !isFolder.boolValue, !path.hasSuffix("/") else {
            throw CommandFailure("\(path) is a folder; give the name of a file")
        }
        guard Self.isStream(target) || access(Self.folder(of: target), W_OK | X_OK) == 0,
            !exists || access(target, W_OK) == 0
        else { throw .writing(path, errno) }
        if found != nil, let obstacle = Self.obstacle(toReplacing: target) {
            throw CommandFailure("\(path) cannot be replaced, because \(obstacle); give another name")
        }
    }

    /// Why no other file can take the place of one that may be written.
    private static func obstacle(toReplacing target: String) -> String? {
        var (file, parent) = (stat(), stat())
        guard stat(target, &file) == 0, stat(folder(of: target), &parent) == 0 else { return nil }
        if parent.st_mode & S_ISVTX != 0, ![0, file.st_uid, parent.st_uid].contains(geteuid()) {
            return "only its owner may do so in that folder"
        }
        let trial: String = draft(beside: target)
        defer { unlink(trial) }
        return link(target, trial) != 0 && errno == EXDEV ? "it is mounted on its own, and not with its folder" : nil
    }

    private static func folder(of path: String) -> String { OpenFile<CommandFailure>.folder(of: path) }
    private static func draft(beside path: String) -> String {
        "\(folder(of: path))/.dmcheck-\(UUID().uuidString).part"
    }

    /// Whether writing replaces anything.
    package var hasContents: Bool { found?.size ?? 0 > 0 }

    /// Whether the path names a pipe or a device, such as `/dev/null`. It is written into, and never replaced.
    package static func isStream(_ path: String) -> Bool {
        var status = stat()
        return stat(path, &status) == 0 && ![S_IFREG, S_IFDIR].contains(status.st_mode & S_IFMT)
    }

    /// Whether both paths name one file, also through links.
    package static func isSameFile(_ first: String, _ second: String) -> Bool {
        let (first, second): (String, String) = (Paths.resolved(first), Paths.resolved(second))
        var (one, other) = (stat(), stat())
        guard stat(first, &one) == 0, stat(second, &other) == 0 else { return first == second }
        return (one.st_dev, one.st_ino) == (other.st_dev, other.st_ino)
    }

    /// The file by which Excel or LibreOffice shows that it has this one open.
    package var spreadsheetLock: String? {
        guard let target, let name = target.split(separator: "/").last else { return nil }
        return ["~$\(name)", ".~lock.\(name)#"].first {
            FileManager.default.fileExists(atPath: Self.folder(of: target) + "/" + $0)
        }
    }

    /// Writes what `produce` passes to its argument. If that throws, an existing file stays as it was.
    ///
    /// - Throws: also if somebody has edited or opened the file since the command began. The output is then beside it.
    package func write<Result>(_ produce: (_ write: ([UInt8]) async throws -> Void) async throws -> Result) async throws
        -> Result
    {
        guard let path, let target else { return try await produce { Terminal.export($0) } }
        if Self.isStream(target) {
            let descriptor: Int32 = open(target, O_WRONLY | O_CLOEXEC)
            guard descriptor >= 0 else { throw CommandFailure.writing(path, errno) }
            defer { close(descriptor) }
            return try await produce { bytes in
                if let fault = Terminal.writeAll(bytes, to: descriptor) { throw CommandFailure.writing(path, fault) }
            }
        }
        let part: String = Self.draft(beside: target)
        var old = stat()
        let exists: Bool = stat(target, &old) == 0
        let keptMode: mode_t? = exists && !isPrivate ? old.st_mode & 0o777 : nil
        let file: OpenFile<CommandFailure> = try .creating(
            part, mode: UInt16(keptMode ?? (isPrivate ? 0o600 : 0o666)), shownAs: path)
        defer { unlink(part) }
        let result: Result = try await produce { bytes in
            try Task.checkCancellation()
            try file.write(bytes)
        }
        // Only root may give a file away. Others can keep its group, if they belong to it.
        if exists, fchown(file.number, old.st_uid, old.st_gid) != 0 { fchown(file.number, geteuid(), old.st_gid) }
        // This only adds what the umask took away. Some shares, and some drives in WSL, refuse it.
        if let keptMode { fchmod(file.number, keptMode) }
        try file.sync()
        let isEdited: Bool = FileState(at: target).map { $0 != found || !wasOpen && spreadsheetLock != nil } ?? false
        let beside: String? = isEdited ? Self.freePath(beside: target) : nil
        try OpenFile<CommandFailure>.move(part, to: beside ?? target, shownAs: beside ?? path)
        guard let beside else { return result }
        throw CommandFailure(
            "\(path) was edited or opened while the command ran, so it stays as it is, and the output is in \(beside); "
                + "save and close it, and run the command again")
    }

    /// A path that no file has: `people-new.csv` beside `people.csv`, or else `people-new-2.csv` and so on.
    private static func freePath(beside path: String) -> String {
        let type: String = URL(filePath: path).pathExtension
        let ending: String = type.isEmpty ? "" : "." + type
        let stem: String = "\(path.dropLast(ending.count))-new"
        var free: String = stem + ending
        var number: Int = 1
        var status = stat()
        while lstat(free, &status) == 0 {
            number += 1
            free = "\(stem)-\(number)\(ending)"
        }
        return free
    }
}

/// What changes whenever a regular file is saved.
package struct FileState: Hashable, Sendable {
    package let size: Int
    private let seconds: Int
    private let nanoseconds: Int

    /// `nil` if there is no regular file.
    package init?(at path: String) {
        var status = stat()
        guard stat(path, &status) == 0, status.st_mode & S_IFMT == S_IFREG else { return nil }
        (size, seconds, nanoseconds) = (Int(status.st_size), status.st_mtim.tv_sec, status.st_mtim.tv_nsec)
    }
}

/// A file that holds a secret.
package enum SecretFile {
    /// Makes the user's own token for a platform private, if the whole machine can read it. A cluster's secrets are only
    /// warned of, because a container or a service may read the same file as another user.
    package static func protect(_ path: String) {
        var status = stat()
        if stat(path, &status) == 0, isExposed(status), status.st_uid == geteuid(), status.st_mode & 0o004 != 0,
            chmod(path, status.st_mode & 0o700) == 0
        {
            Terminal.printError("dmcheck: others could read the token in \(path); now only you can")
        }
        warnIfExposed(path)
    }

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
