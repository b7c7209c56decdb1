import Foundation
import Synchronization

/// A real `dmcheck start`, with ports and a folder (`pid`, `log`, `data/`) that outlive the process.
package final class NodeProcess: Sendable {
    package let name: String
    package let folder: String
    package let data: String
    /// The HTTP port.
    package let port: Int
    /// The address at which it listens for peers. By default, the next port.
    package let peer: String
    private let host: String
    private let started = Mutex<ChildProcess?>(nil)

    package init(
        name: String, folder: String, data: String? = nil, host: String = "127.0.0.1", port: Int, peer: String? = nil
    ) {
        (self.name, self.folder, self.host, self.port) = (name, folder, host, port)
        self.data = data ?? "\(folder)/data"
        self.peer = peer ?? "\(host):\(port + 1)"
    }

    /// The node with this number in a cluster's folder.
    package convenience init(_ number: Int, in cluster: String, basePort: Int) {
        self.init(name: "n\(number)", folder: "\(cluster)/n\(number)", port: basePort + 10 * number)
    }

    /// `DMCHECK_BIN`, or the `dmcheck` next to the running program.
    package static let program =
        ProcessInfo.processInfo.environment["DMCHECK_BIN"]
        ?? URL(fileURLWithPath: "/proc/self/exe").resolvingSymlinksInPath().deletingLastPathComponent().path
        + "/dmcheck"

    package var base: String { "https://\(host):\(port)" }
    package var log: String { "\(folder)/log" }
    package var authority: String { "\(data)/certs/ca.pem" }
    /// The end of the log, for a failure's message.
    package var logTail: String { Files.lines(log).suffix(5).joined(separator: "\n") }

    /// The operator token of a founding node.
    package func token() throws -> String {
        try String(contentsOfFile: "\(data)/operator.token", encoding: .utf8).filter { !$0.isWhitespace }
    }

    /// Starts the node with this process's environment, and does not wait for it. A member needs no options.
    ///
    /// `command` is the program, possibly behind wrappers such as `env` or `nsenter`.
    package func launch(_ options: [String] = [], command: [String] = [program], detached: Bool = false) throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        if !Files.exists(log) { try Files.write([], to: log) }
        let start = ["start", "--name", name, "--data", data, "--http", "\(host):\(port)", "--peer", peer]
        let child = try ChildProcess(command + start + options, output: .file(log), detached: detached)
        started.withLock { $0 = child }
        try Files.write(["\(child.identifier)"], to: "\(folder)/pid")
    }

    /// Saves a join token in `file`, and returns the options with which new nodes join through `peers`.
    package static func joinOptions(peers: [String], token: String, file: String) throws -> [String] {
        try Files.write([token], to: file, isSecret: true)
        return peers.flatMap { ["--join", $0] } + ["--join-token-file", file]
    }

    /// Waits until `condition` holds. Throws, with the end of the log, if the node ends first or the time is up.
    package func wait(
        until state: String, within limit: Duration, every pause: Duration = .milliseconds(20),
        isolation: isolated (any Actor)? = #isolation, _ condition: () async throws -> Bool
    ) async throws {
        let isReached = try await poll(within: limit, every: pause) {
            try Task.checkCancellation()
            guard isRunning else { throw LocalFailure("\(name) ended before it was \(state): \(logTail)") }
            return try await condition()
        }
        guard isReached else { throw LocalFailure("\(name) is not \(state) after \(limit): \(logTail)") }
    }

    /// Waits until a founding node has written its authority and its operator token.
    package func waitUntilFounded(within limit: Duration) async throws {
        try await wait(until: "founded", within: limit) { (try? token()) != nil && Files.exists(authority) }
    }

    /// The process that this object launched last.
    package var child: ChildProcess? { started.withLock { $0 } }

    /// The node's running process. The file alone is not trusted, because process numbers are reused.
    package var pid: Int32? {
        if let child { return child.isRunning ? child.identifier : nil }
        guard let pid = Files.lines("\(folder)/pid").first.flatMap({ Int32($0) }) else { return nil }
        return Files.lines("/proc/\(pid)/cmdline").joined().contains("\0\(data)\0") ? pid : nil
    }

    package var isRunning: Bool { pid != nil }
    var isPaused: Bool { pid.map { Self.status(of: $0).contains("State:\tT (stopped)") } ?? false }

    /// Returns whether the signal was delivered.
    @discardableResult
    package func signal(_ number: Int32) -> Bool { pid.map { Foundation.kill($0, number) == 0 } ?? false }
    /// Suspends the process. Its connections stay open.
    package func pause() { signal(SIGSTOP) }
    package func resume() { signal(SIGCONT) }
    /// Deletes everything that it has stored, like a lost disk.
    package func wipe() throws { try Files.remove(data) }
    /// `kill -9`. Returns when its ports and its lock are free.
    package func kill() { Self.stop([self], with: SIGKILL) }

    /// Ends nodes and waits for them. Returns the processes that took too long and were killed.
    @discardableResult
    package static func stop(_ nodes: [NodeProcess], with signal: Int32 = SIGTERM, seconds: Int = 30) -> [Int32] {
        var pids = nodes.compactMap(\.pid)
        // All get the signal at once. Otherwise the last ones would look for a majority that has gone.
        for pid in pids { for number in [signal, SIGCONT] { Foundation.kill(pid, number) } }
        let deadline = ContinuousClock.now + .seconds(seconds)
        while !pids.isEmpty, .now < deadline {
            usleep(5000)
            // A zombie holds its files until its last thread has ended.
            pids.removeAll {
                status(of: $0).isEmpty || status(of: $0).isSuperset(of: ["State:\tZ (zombie)", "Threads:\t1"])
            }
        }
        for pid in pids { Foundation.kill(pid, SIGKILL) }
        for node in nodes {
            node.child?.wait()
            unlink("\(node.folder)/pid")
        }
        return pids
    }

    private static func status(of pid: Int32) -> Set<String> { Set(Files.lines("/proc/\(pid)/status")) }
}
