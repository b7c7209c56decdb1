import API
import Coding
import Coordinator
import Cryptography
import Foundation
import HTTPServer
import Routes
import ShardMessages
import ShardStore

/// A member on this machine, as accessed by the user that runs it. That user manages operators without a token, because
/// they can read the node's keys anyway.
package enum OwnedNode {
    /// The node is running and serves the operator endpoints on this socket.
    case running(OwnerSocket)
    case stopped(StoppedNode)

    /// Finds the node of a data folder. When run as root, switches to the owner of the data folder.
    ///
    /// - Throws: an error whose `description` is the one line to print.
    package static func find(_ path: String) throws -> OwnedNode {
        let folder = DataFolder(path: path)
        try folder.becomeUser()
        guard access(folder.log, R_OK) == 0 else {
            guard errno == ENOENT || errno == ENOTDIR else { throw StartError.othersFolder(folder.path) }
            throw StartError(
                FileOwner(of: folder.path) == nil
                    ? "there is no data folder \(folder.path)" : "\(folder.path) is not a node's data folder",
                remedy: "give --data the folder of a member on this machine, or --url and --token-file")
        }
        PrivateFile.makePrivateByDefault()
        if try FolderLock.isHeld(folder.processNumber) { return .running(try OwnerSocket(folder)) }
        return .stopped(try StoppedNode(folder))
    }
}

/// A usable path to the Unix socket in a data folder. Socket addresses are limited to about 100 bytes, so a longer path
/// goes through `/proc/self/fd`.
package final class OwnerSocket: Sendable {
    /// The longest socket path that NIO accepts on every platform.
    private static let longestPath = 103

    /// The socket's path, valid for the lifetime of this object.
    package let path: String
    private let descriptor: Int32?

    init(_ folder: DataFolder) throws(StartError) {
        guard folder.socket.utf8.count > Self.longestPath else {
            path = folder.socket
            descriptor = nil
            return
        }
        let opened = open(folder.path, O_RDONLY | O_DIRECTORY | O_CLOEXEC)
        guard opened >= 0 else { throw StartError.reading(folder.path, errno) }
        descriptor = opened
        path = "/proc/self/fd/\(opened)/\(DataFolder.socketName)"
    }

    deinit { if let descriptor { close(descriptor) } }
}

/// The folder of a stopped node. Operator changes are validated against its copy of the registry and queued. They are
/// committed after the node's next start.
package final class StoppedNode {
    /// Prevents the node from starting meanwhile.
    private let lock: FolderLock
    private let kept: QueuedOperatorChanges
    /// The stored registry with the queued changes applied.
    private var registry: Registry

    init(_ folder: DataFolder) throws {
        try FirstReleaseFolder.refuse(folder)
        lock = try FolderLock(path: folder.processNumber)
        kept = QueuedOperatorChanges(path: folder.operatorChanges)
        guard let image = try NodeLog(path: folder.log).registryState() else {
            throw StartError("the node of \(folder.path) has never served", remedy: "start it first")
        }
        registry = try Registry(image, in: folder)
        for change in try kept.read() { _ = registry.preview(change, at: SystemClock().now().wall) }
    }

    /// The operators in this node's registry, as the body of `GET /v1/operators`.
    package func operators() throws -> [UInt8] {
        Page(items: registry.operatorRecords.map(Operator.init)).jsonBytes
    }

    /// Queues the creation of an operator.
    ///
    /// - Returns: the response body of `POST /v1/operators`. The token works once the change is committed.
    package func create(_ name: String) throws -> [UInt8] {
        guard Registry.Operator.isName(name) else {
            throw Refusal.conflict("an operator's name is \(JSONStringRule.operatorName.meaning)")
        }
        let token = OperatorToken(for: name)
        try keep(.create(name: name, token.hash))
        return API.OperatorToken(token, for: name).jsonBytes
    }

    /// Queues the revocation of an operator. A later operator with the same name is not affected.
    package func revoke(_ name: String) throws {
        try keep(.revoke(name: name, registry.operators.first { $0.name == name }?.secret))
    }

    private func keep(_ change: OperatorChange) throws {
        if let refusal = registry.preview(change, at: SystemClock().now().wall) { throw refusal }
        try kept.write(try kept.read() + [change])
    }
}

/// The queue of operator changes in a stopped node's folder. It stores only hashes of secrets.
struct QueuedOperatorChanges: Sendable {
    private struct Entry: Codable {
        var create: String?
        var revoke: String?
        /// SHA-256 of the operator's secret, base64url.
        var secret: String?
    }

    let path: String

    func read() throws(StartError) -> [OperatorChange] {
        guard let bytes = try PrivateFile.read(path) else { return [] }
        let changes = (try? JSONDecoder().decode([Entry].self, from: Data(bytes)))?.map(Self.change)
        guard let changes, !changes.contains(nil) else {
            throw StartError("\(path) is damaged", remedy: "delete it, and repeat the operator commands")
        }
        return changes.compactMap(\.self)
    }

    func write(_ changes: [OperatorChange]) throws {
        if changes.isEmpty { return PrivateFile.remove(path) }
        try PrivateFile.write(try JSONEncoder().encode(changes.map(Self.entry)), to: path)
    }

    private static func change(_ entry: Entry) -> OperatorChange? {
        let secret = entry.secret.flatMap { Base64URL.decode($0) }.flatMap(SecretHash.init)
        return switch (entry.create, entry.revoke, secret) {
        case (let name?, nil, let secret?): .create(name: name, secret)
        case (nil, let name?, let secret): .revoke(name: name, secret)
        default: nil
        }
    }

    private static func entry(_ change: OperatorChange) -> Entry {
        switch change {
        case .create(let name, let secret): Entry(create: name, secret: Base64URL.encode(secret.bytes))
        case .revoke(let name, let secret): Entry(revoke: name, secret: secret.map { Base64URL.encode($0.bytes) })
        }
    }
}
