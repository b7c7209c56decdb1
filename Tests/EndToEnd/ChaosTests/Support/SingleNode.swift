import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOCore
import NIOSSL
import TestSupport
import Testing

/// A node without peers, on a data folder that a test may have prepared or damaged.
final class SingleNode: Sendable {
    private let process: NodeProcess
    private let arguments: [String]
    private let wrapper: [String]

    /// Every start gets `arguments`, and may open at most `openFiles` files.
    init(folder: String, port: Int, shards: Int = 4, arguments: [String] = [], openFiles: Int? = nil) {
        // The log is kept elsewhere, because the data folder may be full or read-only.
        let logs = FileManager.default.temporaryDirectory.appendingPathComponent("dmcheck-\(UUID().uuidString)").path
        process = NodeProcess(name: "n1", folder: logs, data: folder, port: port, peer: "127.0.0.1:0")
        self.arguments = ["--shards", String(shards)] + arguments
        wrapper = openFiles.map { ["sh", "-c", "ulimit -n \($0) && exec \"$0\" \"$@\""] } ?? []
    }

    deinit { try? FileManager.default.removeItem(atPath: process.folder) }

    var folder: String { process.data }
    var port: Int { process.port }
    /// The output of the last process.
    var complaint: String { Files.lines(process.log).joined(separator: "\n") }

    static func freePort() throws -> Int { try Ports.freeBase(for: 1) + 10 }

    /// Starts the program, with the crash point `crashAt` armed, and returns when it serves or has ended.
    /// `variables` are added to its environment, each as `NAME=VALUE`.
    @discardableResult
    func start(crashAt: String? = nil, arguments further: [String] = [], variables: [String] = []) async throws
        -> (served: Bool, took: Duration)
    {
        unlink(process.log)
        let began = ContinuousClock.now
        let arming = crashAt.map { ["DMCHECK_CRASH_AT=\($0)"] } ?? []
        try process.launch(arguments + further, command: wrapper + ["env"] + arming + variables + [NodeProcess.program])
        try await eventually(within: .seconds(120), "it serves") { !process.isRunning || complaint.contains("serving") }
        return (complaint.contains("serving"), .now - began)
    }

    func kill() { process.kill() }
    func askToStop() { process.signal(SIGTERM) }
    func waitUntilExit() -> Int32 { process.child?.wait() ?? -1 }

    /// Sends SIGTERM, and returns the exit status.
    func terminate() -> Int32 {
        askToStop()
        return waitUntilExit()
    }

    /// The process's resource limits, from `/proc`.
    var limits: String { Files.lines("/proc/\(process.pid ?? 0)/limits").joined(separator: "\n") }

    /// The process's resident memory in bytes; 0 if it is not running.
    var residentBytes: Int {
        let line = Files.lines("/proc/\(process.pid ?? 0)/status").first { $0.hasPrefix("VmRSS:") }
        return (line.flatMap { Int($0.filter(\.isNumber)) } ?? 0) * 1024
    }

    /// A client for the node. The cluster must have been founded.
    func api() throws -> API {
        let isPlain = arguments.contains("--insecure-http")
        var tls = TLSConfiguration.makeClientConfiguration()
        if !isPlain { tls.trustRoots = .certificates(try NIOSSLCertificate.fromPEMFile(process.authority)) }
        var settings = HTTPClient.Configuration(tlsConfiguration: tls)
        settings.httpVersion = .http1Only
        settings.connectionPool.retryConnectionEstablishment = false
        let http = HTTPClient(eventLoopGroupProvider: .singleton, configuration: settings)
        return API(
            http: http, base: "\(isPlain ? "http" : "https")://127.0.0.1:\(port)", operatorToken: try process.token())
    }

    /// Runs `body` with a founded node that serves, and then cleans up.
    static func run(
        shards: Int = 4, arguments: [String] = [], openFiles: Int? = nil,
        _ body: (SingleNode, API) async throws -> Void
    ) async throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("dmcheck-\(UUID().uuidString)").path
        let node = SingleNode(
            folder: folder, port: try freePort(), shards: shards, arguments: arguments, openFiles: openFiles)
        defer {
            node.kill()
            try? FileManager.default.removeItem(atPath: folder)
        }
        try #require(try await node.start().served)
        let api = try node.api()
        let outcome: Result<Void, any Error>
        do {
            try await body(node, api)
            outcome = .success(())
        } catch {
            outcome = .failure(error)
        }
        try await api.http.shutdown()
        try outcome.get()
    }
}
