import AsyncHTTPClient
import ChaosChecker
import Foundation
import LocalCluster
import NIOHTTP1

/// A real cluster on this machine: processes, folders and the network between them.
actor ChaosCluster {
    let program: String
    let folder: String
    let network: Network
    private let clocks: FakeClocks?
    let shards: Int
    /// Empty if the nodes have none.
    let zones: [String]
    let directory = Directory()
    let runLog: RunLog
    var nodes: [String: Node] = [:]
    private var lastNumber = 0
    private(set) var operate: Operator?
    private var removed = RemovedData()
    /// Whether starting nodes is forbidden, because the run is ending.
    private var isClosed = false

    init(
        program: String, folder: String, network: Network, clocks: FakeClocks?, shards: Int, zones: [String],
        runLog: RunLog
    ) {
        self.program = program
        self.folder = folder
        self.network = network
        self.clocks = clocks
        self.runLog = runLog
        self.shards = shards
        self.zones = zones
    }

    private var tokenFile: String { "\(folder)/operator.token" }
    var names: Set<String> { Set(nodes.keys) }
    /// The nodes in order of creation.
    var ordered: [Node] { nodes.values.sorted { $0.number < $1.number } }
    var running: [Node] { ordered.filter { $0.state == .running } }

    func incident(_ text: String) { runLog.incident(text) }

    private func checkOpen() throws(ChaosError) { if isClosed { throw .stopped } }

    private func place() async throws -> Node {
        lastNumber += 1
        try await network.prepare(lastNumber)
        var node = try Node(lastNumber, in: folder, network: network, clocks: clocks)
        node.zone = nextZone
        return node
    }

    /// The first zone that lacks a node. If all are full, they take turns.
    private var nextZone: String? {
        guard !zones.isEmpty else { return nil }
        let lacking = zones.first { zone in running.count { $0.zone == zone } < Limits.nodesInZones / zones.count }
        return lacking ?? zones[lastNumber % zones.count]
    }

    /// Starts the first node, which founds the cluster, and waits until it serves.
    func found() async throws -> Operator {
        try await ChildProcess.run([program, "cluster-secret", "create", "--out", Node.secretFile(in: folder)])
        let node: Node = try await place()
        try launch(node, ["--shards", String(shards), "--expect", "1", "--join", node.peer])
        let process = node.process
        try await process.waitUntilFounded(within: .seconds(Limits.readySeconds))
        // The run needs its own operator, because the founding one is revoked when the first node is removed.
        try await process.wait(until: "able to create an operator", within: .seconds(Limits.readySeconds)) {
            unlink(tokenFile)
            let command = [program, "operator", "create", "chaos", "--data", process.data]
            return (try? await ChildProcess.run(command, output: .file(tokenFile))) != nil
        }
        return try await connect(to: node)
    }

    /// Replaces all nodes by one that is restored from a backup. It is a new cluster, with a new operator.
    func restore(_ backup: String) async throws -> Operator {
        for name in names { forget(name) }
        try await operate.take()?.caller.http.shutdown()
        for file in [tokenFile, "\(folder)/ca.pem"] { try FileManager.default.removeItem(atPath: file) }
        let node: Node = try await place()
        try await succeed(["restore", backup, "--data", node.data])
        try FileManager.default.copyItem(atPath: "\(node.data)/operator.token", toPath: tokenFile)
        try launch(node, [])
        return try await connect(to: node)
    }

    /// Starts a node for the first time.
    private func launch(_ new: Node, _ options: [String]) throws {
        var node: Node = new
        try checkOpen()
        try node.start(program, options)
        nodes[node.name] = node
    }

    /// Becomes the operator of a cluster's first node, and waits until it serves.
    private func connect(to node: Node) async throws -> Operator {
        directory.add(node.endpoint)
        try FileManager.default.copyItem(atPath: node.process.authority, toPath: "\(folder)/ca.pem")
        let token = Files.lines(tokenFile).joined()
        let made = Operator(caller: try Caller(authority: "\(folder)/ca.pem"), directory: directory, token: token)
        operate = made
        guard await isReady(node.endpoint, within: Limits.readySeconds) else {
            throw ChaosError.notSettled("the first node was not ready")
        }
        await made.renewInvite()
        return made
    }

    /// Gives the clients the new `ca.pem` once every node has it, as an operator must. An old one outlasts only 16
    /// removals.
    func followAuthority() throws {
        let found = Set(nodes.values.map { FileManager.default.contents(atPath: $0.process.authority) })
        guard found.count == 1, case let authority?? = found.first else { return }
        try authority.write(to: URL(filePath: "\(folder)/ca.pem"), options: .atomic)
        try operate?.caller.trust("\(folder)/ca.pem")
    }

    /// The options with which a command reaches the cluster as its operator.
    var access: [String] {
        ["--ca", "\(folder)/ca.pem", "--token-file", tokenFile]
            + directory.all.flatMap { ["--url", $0.url] }
    }

    /// Runs a command of the program. Its status is `nil` if it did not end in time.
    func command(_ words: [String]) async throws -> (status: Int32?, output: String) {
        let output: String = "\(folder)/command.output"
        defer { unlink(output) }
        let child = try ChildProcess([program] + words, output: .file(output))
        defer { child.kill() }
        let status: Int32? = await child.ended(within: Limits.settleSeconds)
        return (status, Files.lines(output).joined(separator: "\n"))
    }

    /// Runs a command of the program, and throws its output if it fails.
    func succeed(_ words: [String]) async throws {
        let (status, output) = try await command(words)
        guard status == 0 else { throw ChaosError.failed("dmcheck \(words.joined(separator: " "))", output) }
    }

    /// Starts new nodes, and waits until they have joined and are ready.
    @discardableResult
    func join(_ count: Int) async throws -> [String] {
        let token = "\(folder)/join.token"
        try? FileManager.default.removeItem(atPath: token)
        try await ChildProcess.run(
            [program, "join-token", "create", "--uses", String(count), "--expires", "1h"] + access, output: .file(token)
        )
        let options = try NodeProcess.joinOptions(
            peers: ordered.map(\.peer), token: Files.lines(token).joined(), file: token)
        var made: [Node] = []
        for _ in 0..<count {
            let node: Node = try await place()
            try launch(node, options)
            made.append(node)
        }
        for node in made {
            if await !isReady(node.endpoint, within: Limits.readySeconds) {
                incident("\(node.name), which joined, was not ready in \(Int(Limits.readySeconds)) s")
            }
            directory.add(node.endpoint)
        }
        return made.map(\.name)
    }

    /// Starts a node with an empty folder. It finds its cluster by the secret.
    func wipeAndStart(_ name: String) throws {
        try checkOpen()
        guard let data = nodes[name]?.data else { return }
        nodes[name]?.kill()
        // The folder itself may be a mounted disk.
        for file in try FileManager.default.contentsOfDirectory(atPath: data) {
            try FileManager.default.removeItem(atPath: "\(data)/\(file)")
        }
        let others: [String] = ordered.filter { $0.name != name }.map(\.peer)
        try nodes[name]?.start(program, ["--join", others.joined(separator: ",")])
    }

    func kill(_ name: String) { nodes[name]?.kill() }
    func pause(_ name: String) { nodes[name]?.pause() }
    func resume(_ name: String) { nodes[name]?.resume() }

    func start(_ name: String, through: [String] = []) throws {
        guard nodes[name]?.state == .down else { return }
        try checkOpen()
        try nodes[name]?.start(program, through: through)
    }

    /// Sends SIGTERM. Returns whether the node exited without being killed, and how long it took.
    func stop(_ name: String) async -> Double? {
        guard let child = nodes[name]?.askToStop() else { return nil }
        let began = ContinuousClock.now
        guard let status = await child.ended(within: Limits.stopSeconds) else {
            incident("\(name) had not exited \(Int(Limits.stopSeconds)) s after SIGTERM")
            child.kill()
            return nil
        }
        if status != 0 { incident("\(name) exited with status \(status) after SIGTERM") }
        return (ContinuousClock.now - began) / .seconds(1)
    }

    /// Kills a removed node and moves its data aside.
    func forget(_ name: String) {
        directory.remove(name)
        checkFindings(of: name)
        guard let node = nodes.removeValue(forKey: name) else { return }
        node.child?.kill()
        for folder in removed.keep(node) { runLog.say("  the data of \(folder) is deleted to free space") }
    }

    /// Clients stop asking a node that is about to leave.
    func withdraw(_ name: String) { directory.remove(name) }

    /// Returns whether the node became ready in time.
    func isReady(_ endpoint: Endpoint, within seconds: Double) async -> Bool {
        guard let operate else { return false }
        return await poll(within: .seconds(seconds), every: .milliseconds(50)) {
            await operate.send(.GET, "/readyz", to: endpoint, patience: 2).status == 200
        }
    }

    /// Waits until all expected nodes are members, and each shard has a leader and is placed correctly. Returns the
    /// time taken.
    func settled(within seconds: Double = Limits.settleSeconds) async -> Double? {
        guard let operate else { return nil }
        let began = ContinuousClock.now
        let isSettled = await poll(within: .seconds(seconds), every: .milliseconds(200)) {
            await operate.view()?.isSettled(with: names) == true
        }
        return isSettled ? (ContinuousClock.now - began) / .seconds(1) : nil
    }

    /// Supervises the processes until cancelled. After an unexpected exit, records an incident and restarts the node.
    func watch() async {
        while !Task.isCancelled {
            for name in nodes.keys.sorted() {
                guard let status = nodes[name]?.unexpectedEnd() else { continue }
                guard let node = nodes[name] else { continue }
                let words = node.logTail
                let signal = status > 128 ? " (signal \(status - 128))" : ""
                incident("\(name) exited unexpectedly with status \(status)\(signal): \(words)")
                do {
                    try start(name)
                } catch {
                    incident("\(name) could not be started again: \(error)")
                }
            }
            try? await Task.sleep(for: .milliseconds(100))
        }
    }

    /// Stops all nodes for good. Kills those that take too long.
    func stopAll(within seconds: Double = Limits.stopSeconds) async {
        isClosed = true
        let deadline = ContinuousClock.now + .seconds(seconds)
        for name in nodes.keys where nodes[name]?.state == .paused { nodes[name]?.resume() }
        let ending = nodes.keys.compactMap { nodes[$0]?.askToStop() }
        for child in ending {
            let left = (deadline - ContinuousClock.now) / .seconds(1)
            if await child.ended(within: left) != nil { continue }
            child.kill()
        }
    }

    /// From now on, an exit of the node is not an incident.
    func expectExit(_ name: String) { nodes[name]?.expectExit() }

    /// An exit of the node is an incident again.
    func forbidExit(_ name: String) { nodes[name]?.forbidExit() }

    func noteDamage(of name: String) { nodes[name]?.wasDamaged = true }

    /// A repair could hide a bug. So a node may report damage only after a fault has damaged it, and only a checksum may
    /// have found it: a different digest means that wrong data was applied.
    func checkFindings(of name: String) {
        guard let node = nodes[name] else { return }
        for line in node.findings {
            if !node.wasDamaged || line.contains("digest") { incident("\(name) has an unexpected finding: \(line)") }
        }
    }

    /// The node's exit status and last log line; `nil` if it still runs after `seconds`.
    func end(of name: String, within seconds: Double) async -> (status: Int32, words: String)? {
        guard let node = nodes[name], let child = node.child else { return nil }
        guard let status = await child.ended(within: seconds) else { return nil }
        nodes[name]?.hasEnded()
        return (status, node.logTail)
    }

    /// Recovers every node that is not running normally.
    func recover() async {
        for node in ordered {
            switch node.state {
            case .running: continue
            case .paused: resume(node.name)
            case .exitExpected: if await end(of: node.name, within: 0) == nil { forbidExit(node.name) }
            case .down: break
            }
            do {
                try start(node.name)
            } catch {
                incident("\(node.name) could not be started: \(error)")
            }
        }
    }
}
