import AsyncHTTPClient
import Foundation
import LocalCluster
import NIOCore
import NIOHTTP1
import TestSupport
import Testing

/// A local cluster with nodes of two versions. It is managed like that of the scripts, with each version's own commands.
final class MixedCluster {
    enum Version { case old, new }

    private let folder: ClusterFolder
    private let oldProgram: String
    /// Where the nodes look accounts up.
    private let bluesky: String
    private let http: HTTPClient
    private var versions: [Int: Version] = [1: .old, 2: .old, 3: .old]
    private(set) var volunteers: [ChildProcess] = []
    /// The number of users that the volunteers were given.
    private(set) var imported = 0

    private init(_ folder: ClusterFolder, oldProgram: String, bluesky: String) throws {
        self.bluesky = bluesky
        var settings = try HTTPClient.Configuration(authority: folder.authority)
        settings.redirectConfiguration = .disallow
        settings.timeout.connect = .seconds(70)
        (self.folder, self.oldProgram, http) = (folder, oldProgram, HTTPClient(configuration: settings))
    }

    /// Runs `body` with three old nodes, and stops all processes afterwards. The folder stays.
    static func run(
        in path: String, oldProgram: String, bluesky: String = "http://127.0.0.1:9", isPlayground: Bool = true,
        _ body: (MixedCluster) async throws -> Void
    ) async throws {
        let base = try Ports.freeBase(for: 5)
        let folder = ClusterFolder(path: path, basePort: base)
        defer { ClusterScripts.stop(folder.nodes) }
        let founder = isPlayground ? oldProgram : try withoutPlayground(oldProgram, in: path)
        try await manage("cluster-up --count 3 --base-port \(base)", in: folder, with: founder, bluesky: bluesky)
        let cluster = try MixedCluster(folder, oldProgram: oldProgram, bluesky: bluesky)
        try await body(cluster)
    }

    /// Writes a script that runs `program` without the variable by which `cluster-up` founds a playground.
    private static func withoutPlayground(_ program: String, in path: String) throws -> String {
        let script = "\(path)/without-playground"
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        try Files.write(["#!/bin/sh", "unset DMCHECK_PLAYGROUND", "exec '\(program)' \"$@\""], to: script)
        try FileManager.default.setAttributes([.posixPermissions: 0o700], ofItemAtPath: script)
        return script
    }

    deinit {
        for volunteer in volunteers { volunteer.kill() }
        http.shutdown { _ in }
    }

    private static func manage(_ action: String, in folder: ClusterFolder, with program: String, bluesky: String)
        async throws
    {
        let command = [
            "env", "DMCHECK_BIN=\(program)", "DMCHECK_BLUESKY_URL=\(bluesky)", NodeProcess.program, "local", "--dir",
            folder.path,
        ]
        let child = try ChildProcess(command + action.components(separatedBy: " "), errors: .descriptor(STDERR_FILENO))
        try #require(await onThread { child.wait() } == 0, "\(action) with \(program)")
    }

    private func program(_ version: Version) -> String { version == .old ? oldProgram : NodeProcess.program }

    func node(_ number: Int) -> Member {
        let (process, token) = (folder.node(number), Files.lines(folder.tokenFile).joined())
        let api = API(http: http, base: process.base, operatorToken: token, patience: .seconds(70))
        return Member(name: process.name, version: versions[number] ?? .old, api: api.withoutRetries)
    }

    var nodes: [Member] { versions.keys.sorted().map(node) }

    /// Starts a volunteer that has no operator's token, and so is not vouched for.
    func startVolunteer(_ version: Version, checker: [String] = ["builtin:demo", "--speed", "500"]) throws {
        let options = [
            "--url", folder.node(1).base, "--url", folder.node(2).base, "--ca", folder.authority,
            "--profile", "\(folder.path)/volunteer\(volunteers.count).json", "--checker",
        ]
        let log = ChildProcess.Stream.file("\(folder.path)/volunteers.log")
        let command = ["env", "DMCHECK_BLUESKY_URL=\(bluesky)", "DMCHECK_BLUESKY_RATE=1000", program(version), "work"]
        volunteers.append(try ChildProcess(command + options + checker, output: log))
    }

    /// Starts a command with an operator's access to one node.
    func start(_ line: String, _ version: Version, at node: Int, bluesky: String) throws -> ChildProcess {
        let environment = [
            "DMCHECK_URL=\(folder.node(node).base)", "DMCHECK_CA=\(folder.authority)",
            "DMCHECK_TOKEN_FILE=\(folder.tokenFile)", "DMCHECK_BLUESKY_URL=\(bluesky)", "DMCHECK_X_URL=\(bluesky)",
            "DMCHECK_BLUESKY_RATE=1000", "XDG_STATE_HOME=\(folder.path)/state", "XDG_CONFIG_HOME=\(folder.path)/config",
        ]
        let command = ["env"] + environment + [program(version)] + line.components(separatedBy: " ")
        return try ChildProcess(command, output: .file("\(folder.path)/commands.log"))
    }

    /// Gives the volunteers work for the next step.
    func importUsers() async throws {
        let users: [JSON] = (imported..<imported + 1000).map { ["screenName": .string("user\($0)")] }
        try await node(1).call(.POST, "/v1/users", ["users": .array(users), "mark": ["service": "dmcheck"]])
        imported += users.count
    }

    func replace(_ number: Int, with version: Version) async throws {
        tell("restarting n\(number) with the \(version) program")
        try await importUsers()
        for action in ["cluster-down", "start-node"] {
            try await Self.manage("\(action) \(number)", in: folder, with: program(version), bluesky: bluesky)
        }
        versions[number] = version
        try await node(1).eventually("/v1/cluster") {
            $0["healthy"] == true && $0["balanced"] == true && $0["underReplicated"] == 0
        }
    }

    /// Adds a node, which must get snapshots from nodes of the other version.
    func join(_ number: Int, with version: Version) async throws {
        let other: Version = version == .old ? .new : .old
        tell("adding n\(number) with the \(version) program")
        try await importUsers()
        let before = try await snapshotsSent(by: other)
        try await Self.manage("add-node \(number)", in: folder, with: program(version), bluesky: bluesky)
        versions[number] = version
        let received = try await snapshotsSent(by: other) - before
        try #require(received > 0, "n\(number) got no snapshot from a node with the \(other) program")
        tell("n\(number) got \(received) snapshots from nodes with the \(other) program")
    }

    private func snapshotsSent(by version: Version) async throws -> Int {
        var sum = 0.0
        for node in nodes where node.version == version {
            for line in try await node.call(.GET, "/metrics").text.split(separator: "\n")
            where line.hasPrefix("dmcheck_peer_files_total") && line.contains(#""out""#) {
                sum += try #require(line.split(separator: " ").last.flatMap { Double($0) })
            }
        }
        return Int(sum)
    }

    /// Unbuffered, so that the line appears before the output of the step's commands.
    private func tell(_ line: String) { try? FileHandle.standardError.write(contentsOf: Data("\(line)\n".utf8)) }
}

extension MixedCluster {
    /// The calls to one node. Each throws if the answer is not the expected one.
    struct Member {
        /// The secret of all clients.
        static let secret = "upgrade-test-upgrade-test-upgrade-test-upgrade-test"

        let name: String
        let version: Version
        fileprivate let api: API

        /// Calls as the operator, or as `client`. Like any client, it repeats a call while a shard has no leader.
        @discardableResult
        func call(
            _ method: HTTPMethod, _ path: String, _ body: JSON? = nil, csv: String? = nil, as client: Int? = nil,
            status: Set<Int> = [200],
            sourceLocation: SourceLocation = #_sourceLocation, expecting isRight: (JSON) -> Bool = { _ in true }
        ) async throws -> Answer {
            let token = client.map { "\($0).\(Self.secret)" } ?? api.operatorToken
            // No connection is kept, so a restart cannot break one, and every failed connection is a fault.
            let headers = [("idempotency-key", UUID().uuidString), ("connection", "close")]
            let caller = PersistentCaller([api])
            let answer = try await caller.answered(sourceLocation: sourceLocation) {
                guard let csv else {
                    return try await $0.call(method, path, token: token, body: body, headers: headers)
                }
                return try await $0.raw(
                    method, path, token: token, body: ByteBuffer(string: csv),
                    headers: headers + [("content-type", "text/csv")])
            }
            let isExpected = caller.silences == 0 && status.contains(answer.status) && isRight(answer.json)
            let got = "\(answer.status) after \(caller.silences) failed connections: \(answer.text.prefix(2000))"
            try #require(
                isExpected, "\(method.rawValue) \(path) at \(name) (\(version)): \(got)", sourceLocation: sourceLocation
            )
            return answer
        }

        /// Reads `path` until the answer is right. Background work may take two minutes on a busy machine.
        @discardableResult
        func eventually(
            _ path: String, sourceLocation: SourceLocation = #_sourceLocation, _ isRight: (JSON) -> Bool
        ) async throws -> JSON {
            let deadline = ContinuousClock.now + .seconds(120)
            while true {
                let answer = try await call(.GET, path, sourceLocation: sourceLocation) {
                    isRight($0) || .now < deadline
                }
                if isRight(answer.json) { return answer.json }
                try await Task.sleep(for: .milliseconds(300))
            }
        }

        func register(_ client: Int, name: String = "tester", invite: JSON? = nil, capability: JSON? = nil)
            async throws
        {
            var body: [String: JSON] = ["screenName": .string(name), "secret": .string(Self.secret)]
            body["invite"] = invite
            body["capability"] = capability
            try await call(.PUT, "/v1/clients/\(client)", .object(body), status: [200, 201])
        }

        /// Adds a user and leases it. Returns the lease's path.
        func lease(_ user: String, of service: JSON, as client: Int) async throws -> String {
            try await call(
                .POST, "/v1/users", ["users": [["screenName": .string(user)]], "mark": ["service": service]])
            let answer = try await call(.POST, "/v1/leases", ["service": service, "waitSeconds": 20], as: client) {
                $0["leases"].array.flatMap(\.names) == [user]
            }
            return "/v1/leases/\(answer.json["leases"][0].id)"
        }

        /// Reports the one result of a lease.
        func report(_ result: JSON, under lease: String, as client: Int) async throws {
            try await call(.POST, "\(lease)/results", ["results": [result]], as: client) {
                ($0["accepted"].int ?? 0) + ($0["replayed"].int ?? 0) == 1 && $0["state"] == "done"
            }
        }
    }
}
