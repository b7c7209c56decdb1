import Coordinator
import Foundation
import HashRing
import ShardStore

/// The layout of a data folder. Everything in it is private to the node.
struct DataFolder: Sendable {
    let path: String

    var identity: String { path + "/node.json" }
    var log: String { path + "/node.db" }
    /// The other members' addresses and keys, for the time when `node.db` is damaged.
    var peers: String { path + "/node.peers" }
    /// The last known addresses of the other members' names.
    var addresses: String { path + "/node.addresses" }
    /// A marker file that says what is wrong with `node.db`. While it exists, the node does not start from that log,
    /// even if the log looks intact.
    var damageMarker: String { path + "/node.damaged" }
    var certificates: String { path + "/certs" }
    var operatorToken: String { path + "/operator.token" }
    var processNumber: String { path + "/dmcheck.pid" }
    /// The folder's owner manages operators through this socket. While the node is stopped, changes are queued in
    /// `operatorChanges`.
    var socket: String { path + "/" + Self.socketName }
    var operatorChanges: String { path + "/operator.changes" }
    static let socketName = "dmcheck.sock"
    var shards: String { path + "/shards" }

    /// What an operator gives as `--data` from any other folder; `nil` if this one has no operator's token.
    var pathForOperators: String? {
        FileManager.default.fileExists(atPath: operatorToken) ? URL(filePath: path).standardizedFileURL.path : nil
    }

    /// The file of a shard's replica: `shards/NNNN-GENERATION.db`.
    func shard(_ shard: ShardID, generation: UInt64) -> String {
        "\(shards)/\(ShardFolder.name(shard: shard.rawValue, generation: generation))"
    }

    /// The folder for incoming and outgoing snapshots.
    var transfers: String { path + "/transfers" }

    /// Makes the folder for the temporary files of calls, deletes what a killed process left in it, and returns it.
    func emptyScratch() throws(StartError) -> String {
        let scratch = transfers + "/scratch"
        try PrivateFile.makeFolder(scratch)
        for name in PrivateFile.names(in: scratch) { PrivateFile.remove("\(scratch)/\(name)") }
        return scratch
    }

    /// The path of an outgoing snapshot.
    func outgoing(_ transfer: TransferID) -> String { "\(transfers)/out-\(transfer.rawValue).db" }

    /// Creates the folder and its subfolders if they are missing.
    ///
    /// - Throws: if the path holds something other than a data folder. It is left unchanged.
    func make() throws(StartError) {
        try refuseForeign()
        try PrivateFile.makeFolder(path)
        try PrivateFile.makeFolder(shards)
        try PrivateFile.makeFolder(certificates)
        try PrivateFile.makeFolder(transfers)
        for folder in folders { Self.makeFilesPrivate(in: folder) }
    }

    private var folders: [String] { [path, shards, certificates, transfers] }

    /// If the process is root, switches to the node's user, so that the node can use all files written later. That user
    /// is the owner of `node.db`, because a mounted volume may have another owner. Without `node.db`, it is the
    /// folder's owner.
    func becomeUser() throws(StartError) {
        guard let folder = FileOwner(of: path) else { return }
        guard (FileOwner(of: log) ?? folder).become(in: folder) else { throw .othersFolder(path) }
    }

    /// Gives the group of a mounted volume access to the files that root wrote.
    ///
    /// - Parameter volume: the folder's original ownership.
    func share(as volume: FileOwner) {
        let files = folders.flatMap { folder in PrivateFile.names(in: folder).map { "\(folder)/\($0)" } }
        volume.share(files: files.filter { !folders.contains($0) }, folders: folders.reversed())
    }

    /// Removes the access of other users. A container orchestrator may have given the volume's group access when it
    /// mounted the volume.
    private static func makeFilesPrivate(in folder: String) {
        for name in PrivateFile.names(in: folder) {
            let file = "\(folder)/\(name)"
            if let (type, mode) = kind(of: file), type == .typeRegular, mode & 0o077 != 0 { chmod(file, 0o600) }
        }
    }

    /// A warning if other users can access the folder, otherwise `nil`.
    var exposure: String? {
        guard let (_, mode) = Self.kind(of: path), mode & 0o077 != 0 else { return nil }
        let others = mode & 0o007 == 0 ? "its group" : "everybody on this machine"
        return
            "the data folder is open to \(others): they can replace the node's files; "
            + "if possible, make the user that runs dmcheck its owner, with mode 0700"
    }

    private static func kind(of path: String) -> (type: FileAttributeType, mode: Int)? {
        guard let attributes = try? FileManager.default.attributesOfItem(atPath: path),
            let type = attributes[.type] as? FileAttributeType, let mode = attributes[.posixPermissions] as? NSNumber
        else { return nil }
        return (type, mode.intValue)
    }

    /// Names that may appear at the top of a data folder, including a file system's `lost+found`.
    private static let names: Set = [
        "certs", "dmcheck.pid", "dmcheck.sock", "lost+found", "operator.token", "operator.token.new", "shards",
        "transfers",
    ]

    /// Refuses a folder with unrelated files, so that a mistyped `--data` does not found a cluster there.
    private func refuseForeign() throws(StartError) {
        guard let isFolder = try PrivateFile.isFolder(path) else { return }
        guard isFolder else {
            throw StartError("\(path) is not a folder", remedy: "give --data the node's folder, or one that is empty")
        }
        let found = PrivateFile.names(in: path)
        if found.contains("node.json") || found.contains("node.db") { return }
        guard let foreign = found.first(where: { !Self.names.contains($0) && !$0.hasPrefix("node.") }) else { return }
        throw StartError(
            "\(path) is not a node's folder and not empty: it contains \(foreign)",
            remedy: "give --data the node's folder, or one that is empty")
    }

    /// Removes trailing slashes from `path`.
    init(path: String) {
        var path = path
        while path.count > 1 && path.hasSuffix("/") { path.removeLast() }
        self.path = path
    }
}

extension StartError {
    /// The remedy for a member that can no longer prove who it is.
    static func replaceNode(_ name: String) -> String {
        "its data is on the other nodes, so move its folder away and start it with an empty folder; without a cluster "
            + "secret, also give it a join token and a new --name, and then run dmcheck node remove \(name) --wait"
    }

    /// The caller is neither the node's user nor root.
    static func othersFolder(_ path: String) -> StartError {
        StartError("\(path) belongs to another user", remedy: "run this as the user that runs the node")
    }
}

/// An advisory lock on `dmcheck.pid` that allows one process per data folder. The kernel releases it when the process
/// ends.
final class FolderLock: Sendable {
    private let descriptor: Int32

    /// Takes the lock and writes the process id to the file. Throws if another process holds the lock.
    init(path: String) throws(StartError) {
        let descriptor = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0o600)
        guard descriptor >= 0 else { throw StartError.writing(path, errno) }
        guard flock(descriptor, LOCK_EX | LOCK_NB) == 0 else {
            var bytes = [UInt8](repeating: 0, count: 32)
            let count = bytes.withUnsafeMutableBytes { read(descriptor, $0.baseAddress, $0.count) }
            let holder = String(
                decoding: bytes.prefix(max(0, count)).prefix { $0 >= 0x30 && $0 <= 0x39 }, as: UTF8.self)
            close(descriptor)
            throw StartError(
                "the data folder is in use by another dmcheck\(holder.isEmpty ? "" : " (process \(holder))")",
                remedy: "stop that one first, or start with another --data"
            )
        }
        let text = Array("\(getpid())\n".utf8)
        let written = text.withUnsafeBytes { write(descriptor, $0.baseAddress, $0.count) }
        guard written == text.count, ftruncate(descriptor, off_t(text.count)) == 0 else {
            let code = errno
            close(descriptor)
            throw StartError.writing(path, code)
        }
        self.descriptor = descriptor
    }

    deinit { close(descriptor) }

    /// Whether a process has the lock now.
    static func isHeld(_ path: String) throws(StartError) -> Bool {
        let descriptor = open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else {
            if errno == ENOENT { return false }
            throw StartError.reading(path, errno)
        }
        defer { close(descriptor) }
        return flock(descriptor, LOCK_SH | LOCK_NB) != 0
    }
}

/// Why a node does not start: what is wrong, and what to do about it, in one line.
package struct StartError: Error, CustomStringConvertible, Sendable {
    /// What is wrong.
    package let problem: String
    /// What to do about it.
    package let remedy: String

    /// Creates an error from a problem and its remedy.
    package init(_ problem: String, remedy: String) {
        self.problem = problem
        self.remedy = remedy
    }

    /// The message to print.
    package var description: String { "\(problem): \(remedy)" }
}
