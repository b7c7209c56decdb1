import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOHTTP1
import TestSupport
import Testing

/// A folder, and the stand-in `world.py` with its random world of follows, blocks and lists.
struct RandomWorld {
    static let columns = ["canWrite", "why", "via", "followsYou", "youFollow"]

    let folder = FileManager.default.temporaryDirectory.path + "/dmcheck-\(UUID().uuidString)"
    let port: Int
    /// What names a cluster to the commands.
    var cluster: [String: String] = [:]

    /// - Parameter onX: takes `world_x.py`, and puts a token into the file `token`.
    static func with(seed: Int, accounts: Int, onX: Bool = false, _ body: (RandomWorld) async throws -> Void)
        async throws
    {
        let world = RandomWorld(port: try Ports.freeBase(for: 1) + 10)
        try FileManager.default.createDirectory(atPath: world.folder, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(atPath: world.folder) }
        let script = URL(filePath: #filePath).appending(
            path: "../../../../../Tools/StandIns/world\(onX ? "_x" : "").py"
        ).standardized
            .path
        _ = FileManager.default.createFile(
            atPath: world.path("token"), contents: Data("secret".utf8), attributes: [.posixPermissions: 0o600])
        let standIn = try ChildProcess(
            ["python3", script, "\(world.port)", "\(seed)", "\(accounts)"], output: .file(world.path("stand-in")))
        defer { standIn.kill() }
        try await eventually("the stand-in listens") { Ports.inUse.contains(world.port) }
        try await body(world)
    }

    func path(_ name: String) -> String { "\(folder)/\(name)" }

    /// Makes one of the calls that `world.py` lists.
    @discardableResult
    func steer(_ path: String) async throws -> [JSON] {
        try await API(http: .shared, base: "http://127.0.0.1:\(port)", operatorToken: "").call(.POST, path).json.array
    }

    func requests() async throws -> [String] { try await steer("/log").compactMap(\.string) }

    /// Each account with its right cells, by its id.
    func truth(from senders: String) async throws -> [JSON: JSON] {
        Dictionary(uniqueKeysWithValues: try await steer("/truth?from=\(senders)").map { ($0["accountID"], $0) })
    }

    /// The ids on a whole list of the owner's followers, in its order. Without an owner, those on the list "members".
    func members(of owner: String?) async throws -> [JSON] {
        try await steer(owner.map { "/members?of=\($0)" } ?? "/members")
    }

    /// The rows of a file of JSON lines in the folder.
    func rows(of name: String) -> [JSON] { Files.lines(path(name)).compactMap { try? JSON(text: $0) } }

    /// Writes a file with every account, in the forms that people use. One account is there by its name and by its id.
    func writePeople() async throws {
        let cells = try await steer("/truth?from=did:plc:me").enumerated().map { place, account in
            let handle = account["handle"].string ?? ""
            let id = account["accountID"].string ?? ""
            // The name of an account that is gone leads to no id, by which its row could be compared.
            return account["isShown"] == false
                ? id : ["@\(handle)", "https://bsky.app/profile/\(handle)", id][place % 3]
        }
        let lines = ["Bluesky"] + cells + ["did:plc:friend"]
        try (lines.joined(separator: "\n") + "\n").write(toFile: path("people.csv"), atomically: true, encoding: .utf8)
    }

    /// What makes a command ask the stand-in.
    var environment: [String: String] {
        let base = "http://127.0.0.1:\(port)"
        return [
            "DMCHECK_BLUESKY_URL": base, "DMCHECK_X_URL": base, "DMCHECK_BLUESKY_LINK_URL": base,
            "DMCHECK_BLUESKY_RATE": "1000", "XDG_STATE_HOME": path("state"),
        ]
    }

    /// `~/` is the folder.
    func words(of line: String) -> [String] {
        line.split(separator: " ").map { String($0).replacing("~/", with: folder + "/") }
    }

    func start(_ line: String) throws -> CommandRun.Started {
        try CommandRun.Started(words(of: line), scratch: folder, environment: environment.merging(cluster) { $1 })
    }

    /// The JSON lines on standard output, and what else the command has said.
    @discardableResult
    func run(_ line: String, status: Int32 = 0) async throws -> (rows: [JSON], said: String) {
        let run = try await start(line).ended()
        #expect(run.status == status, "\(line): \(run.errorOutput)")
        return (run.output.split(separator: "\n").compactMap { try? JSON(text: String($0)) }, run.errorOutput)
    }

    /// The rows whose five cells about the senders are wrong.
    func wrongRows(_ rows: [JSON], from senders: String) async throws -> [String] {
        let truth = try await truth(from: senders)
        return rows.compactMap { row in
            let right = Self.columns.map { truth[row["accountID"]]?[$0].string }
            return Self.columns.map { row[$0].string ?? "" } == right ? nil : "\(row) should have \(right)"
        }
    }
}

extension JSON {
    var flags: [String] { (self["flags"].string ?? "").split(separator: " ").map(String.init) }
}
