import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

/// An organiser's computer, with its own home folder. It runs `dmcheck start --open`, and names no data folder.
final class OwnComputer {
    private let world: RandomWorld
    private let home: String
    /// The folder in which her terminal is.
    private var folder: String
    private var node: (process: ChildProcess, api: API)?

    init(_ name: String, in world: RandomWorld) throws {
        self.world = world
        home = world.path(name)
        folder = home
        try FileManager.default.createDirectory(atPath: home, withIntermediateDirectories: true)
    }

    /// The arguments of `env` that run this line. `~/` is the world's folder.
    private func arguments(for line: String) -> [String] { settings + [NodeProcess.program] + world.words(of: line) }

    private var settings: [String] {
        let variables: [String: String] = ["HOME": home, "XDG_DATA_HOME": home + "/share", "BROWSER": "true"]
        return ["-C", folder, "-u", "DMCHECK_DATA", "-u", "DMCHECK_PLAYGROUND"]
            + world.environment.merging(variables) { $1 }.map { "\($0)=\($1)" }
    }

    func run(_ line: String) async throws -> CommandRun {
        await (try CommandRun.Started(arguments(for: line), of: "env", scratch: home)).ended()
    }

    /// Pastes a command that dmcheck has printed into a shell.
    func paste(_ command: String) async throws -> CommandRun {
        let shell: [String] = ["sh", "-c", #"dmcheck() { "$0" "$@"; }; "# + command, NodeProcess.program]
        return await (try CommandRun.Started(settings + shell, of: "env", scratch: home)).ended()
    }

    /// Starts the node in a folder in which it has not run before.
    func startNode() async throws {
        switchOff()
        folder += "/next"
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let port: Int = try Ports.freeBase(for: 1) + 10
        let line: String = "start --open --shards 1 --http 127.0.0.1:\(port) --peer 127.0.0.1:\(port + 1)"
        let log: String = folder + "/log"
        let process = try ChildProcess(["env"] + arguments(for: line), output: .file(log))
        node = (process, API(http: .shared, base: "http://127.0.0.1:\(port)", operatorToken: ""))
        try await eventually(within: .seconds(60), "the node shows its link") {
            !process.isRunning || Files.lines(log).contains { $0.contains("/signin") }
        }
        try #require(process.isRunning, "\(Files.lines(log))")
        let files: [String] = try FileManager.default.subpathsOfDirectory(atPath: home)
        let path: String = try #require(files.filter { $0.hasSuffix("/operator.token") }.max())
        let token: String = Files.lines("\(home)/\(path)").joined()
        node = (process, API(http: .shared, base: "http://127.0.0.1:\(port)", operatorToken: token))
    }

    /// Reads what the console reads.
    func get(_ path: String) async throws -> Answer {
        let api: API = try #require(node?.api)
        return try await api.operate(.GET, "/v1/" + path)
    }

    func switchOff() {
        if let process = node?.process { ChildProcess.stop([process]) }
        node = nil
    }
}
