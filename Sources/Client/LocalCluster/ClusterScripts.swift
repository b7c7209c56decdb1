import Foundation

/// What the scripts for a local cluster do, one method each. A script's `--help` describes its behaviour.
package struct ClusterScripts {
    /// Both normally take seconds. The limits allow for much data and a busy machine.
    private let readySeconds = 60, settleSeconds = 600
    /// By then, the nodes that run have connected and elected their leaders.
    private let electionTime = Duration.seconds(6)

    private let cluster: ClusterFolder
    private let progress: ((String) -> Void)?
    private var path: String { cluster.path }
    private var joinToken: String { "\(path)/join.token" }
    private var wipeHint: String { "Scripts/cluster-down --wipe --dir \(path) removes it" }
    /// Cleans up after a step that has failed halfway.
    private var undo: (() throws -> Void)?

    /// Runs a script and returns its exit status. `progress` replaces the last line of the terminal, if there is one.
    package static func run(
        _ name: String, on cluster: ClusterFolder, progress: ((String) -> Void)?, _ script: (inout Self) throws -> Void
    ) -> Int32 {
        var scripts = Self(cluster: cluster, progress: progress)
        do {
            try script(&scripts)
            return 0
        } catch {
            if !"\(error)".isEmpty { note("\(name): \(error)") }
            do { try scripts.undo?() } catch { note("\(name): \(error)") }
            return StopRequest.signal != nil ? 130 : (error as? LocalFailure)?.status ?? 1
        }
    }

    /// Makes a cluster. Returns the line that tells how to reach it.
    package mutating func up(count: Int, isPlayground: Bool = true) throws -> String {
        let nodes = (1...count).map(cluster.node)
        let (founder, others) = (nodes[0], Array(nodes.dropFirst()))
        guard cluster.nodes.isEmpty else { throw LocalFailure("\(path) holds a cluster; \(wipeHint)") }
        if let port = usedPort(of: nodes) {
            throw LocalFailure("port \(port) is in use; choose another with --base-port")
        }
        try FileManager.default.createDirectory(atPath: path, withIntermediateDirectories: true)
        try Files.write(["\(cluster.basePort)"], to: "\(path)/base-port")
        // Later scripts find this program here if nothing is built and DMCHECK_BIN is not set.
        try Files.write(
            [FileManager.default.destinationOfSymbolicLink(atPath: "/proc/self/exe")], to: "\(path)/.program")
        onFailure { [self] in
            Self.stop(nodes)
            note("the folder \(path) is kept for inspection; \(wipeHint)")
        }
        // A variable, because `DMCHECK_BIN` may name a release that lacks the option.
        try launch(founder, through: ["env", "DMCHECK_PLAYGROUND=\(isPlayground)"])
        try waitUntilReady(founder)
        try cluster.copyAuthority(of: founder)
        // The scripts need their own operator, because the founder's is revoked when that node is removed.
        let token = try ChildProcess.call([
            NodeProcess.program, "operator", "create", "scripts", "--data", founder.data,
        ])
        try Files.write([token], to: cluster.tokenFile, isSecret: true)
        try cluster.set(founder, isMember: true)
        note("n1 has founded a cluster: \(founder.base)")
        if count > 1 {
            try launch(newcomers: others)
            for node in others {
                try waitUntilReady(node)
                try cluster.set(node, isMember: true)
                note("\(node.name) has joined: \(node.base)")
            }
            try Files.remove(joinToken)
            try waitUntilSettled(nodes)
            note("\(count) nodes, healthy and balanced")
        }
        let options = (["--url", founder.base] + cluster.credentials).joined(separator: " ")
        return "\(count == 1 ? "1 node serves" : "\(count) nodes serve"); operator: \(options)"
    }

    package mutating func add(_ node: NodeProcess) throws {
        let (name, removal) = (node.name, "Scripts/remove-node \(node.name) --dir \(path)")
        if cluster.isMember(node) {
            throw LocalFailure("\(name) is a member; choose another name, or \(removal) first")
        } else if Files.exists(node.data) {
            throw LocalFailure("\(node.folder) has a data folder already; remove it, or choose another name")
        } else if let port = usedPort(of: [node]) {
            throw LocalFailure(
                "port \(port) of \(name) is in use; stop what uses it, or make a cluster with another --base-port")
        }
        defer { unlink(joinToken) }
        onFailure { [self] in
            guard Files.exists(node.data) else { return }
            guard let view = try? cluster.view() else {
                return note("the cluster cannot be asked whether \(name) is a member; it is left as it is")
            }
            guard view.member(node.name) != nil else { return try discard(node) }
            try cluster.set(node, isMember: true)
            note(
                "\(name) is a member; Scripts/cluster-status --dir \(path) shows its state, and \(removal) removes it"
            )
        }
        try launch(newcomers: [node])
        try waitUntilReady(node, orBlocked: true)
        try cluster.set(node, isMember: true)
        note("\(name) has joined; its share moves to it")
        try cluster.operate("node wait \(name) --timeout \(settleSeconds)s", output: .standardError)
        let isWaiting: Bool = (try? cluster.view())?.hasWaitingMoves == true
        let outcome: String = isWaiting ? ", but some shards must wait" : " and has its share"
        say("\(name) is a member\(outcome): \(node.base)")
    }

    package mutating func remove(_ node: NodeProcess) throws {
        if !cluster.isMember(node) {
            throw LocalFailure(
                "\(node.name) is not a member of the cluster in \(path); Scripts/cluster-status --dir \(path) lists them"
            )
        } else if cluster.members.count == 1 {
            throw LocalFailure(
                "\(node.name) is the last node; Scripts/cluster-down --wipe --dir \(path) ends the cluster")
        }
        // Only the other members are asked from here on.
        onFailure { [cluster] in try cluster.set(node, isMember: true) }
        try cluster.set(node, isMember: false)
        // An interrupted run may have removed it already.
        if try cluster.view(quietly: false).member(node.name) != nil {
            try cluster.operate("node remove \(node.name) --wait --timeout \(settleSeconds)s", output: .standardOutput)
        }
        undo = nil
        try discard(node)
        // Leaders move and voters catch up within seconds. Anything slower waits for another node; this does not.
        for _ in 0..<50 {
            if let view = try? cluster.view(), view.isSettled, view.isComplete { break }
            try sleep(milliseconds: 100)
        }
        try cluster.members.first { try cluster.probe($0, "/healthz").isOK }.map(cluster.copyAuthority)
        say("\(node.name) is out of the cluster, and the others have its share")
    }

    package func start(_ nodes: [NodeProcess]) throws {
        for node in nodes {
            guard Files.exists(node.folder) else { throw LocalFailure("no node \(node.name) in \(path)") }
            if let loss = lostDisk(of: node) { throw LocalFailure(loss) }
        }
        let running: [String] = nodes.filter(\.isRunning).map(\.name)
        let stopped: [NodeProcess] = nodes.filter { !running.contains($0.name) }
        let skipped: [String] = running.map { "node \($0) runs already" }
        guard !stopped.isEmpty else { throw LocalFailure(skipped.joined(separator: "; ")) }
        for line in skipped { say(line) }
        for node in stopped { try launch(node) }
        for node in stopped {
            let obstacle = try waitUntilReady(node, orBlocked: true)
            say(obstacle.map { "\(node.name) runs, and waits: \($0)" } ?? "\(node.name) is ready at \(node.base)")
        }
    }

    package func kill(_ node: NodeProcess, with signal: Int32) throws {
        guard Files.exists(node.folder) else {
            throw LocalFailure(
                "no node \(node.name) in \(path); there are: \(cluster.nodes.map { $0.name + " " }.joined())")
        }
        guard node.isRunning else { throw LocalFailure("node \(node.name) does not run") }
        guard node.signal(signal == SIGKILL ? 0 : signal) else { throw LocalFailure("\(node.name) is another user's") }
        if signal == SIGKILL { node.kill() }
        say("\(node.name) \([SIGSTOP: "is paused", SIGCONT: "goes on"][signal] ?? "is killed")")
    }

    package func status() throws {
        if cluster.members.isEmpty { throw LocalFailure("the cluster in \(path) never served; \(wipeHint)") }
        var successes: [Bool] = []
        for node in cluster.members {
            let isReady = try node.isRunning && !node.isPaused && cluster.probe(node).isOK
            let state = isReady ? "ready" : node.isPaused ? "paused" : node.isRunning ? "not ready" : "down"
            let cells = [(node.name, 6), (state, 11), ("pid \(node.pid?.description ?? "-")", 13)]
            say(cells.map { $0.padding(toLength: $1, withPad: " ", startingAt: 0) }.joined() + node.base)
            successes.append(isReady)
        }
        for remedy in cluster.members.compactMap(remedy(for:)) { say(remedy) }
        for command in ["node list", "counts"] where successes.contains(true) {
            say("")
            successes.append((try? cluster.operate(command, output: .standardOutput)) != nil)
        }
        if successes.contains(false) { throw LocalFailure("") }
    }

    /// Stops these nodes, or all if none is named.
    package func down(_ nodes: [NodeProcess], wipe: Bool) throws {
        guard Files.exists("\(path)/base-port") else { throw LocalFailure("no cluster in \(path)") }
        let restart: String = startCommand(for: cluster.members)
        Self.stop(nodes.isEmpty || wipe ? cluster.nodes : nodes)
        if wipe { try Files.remove(path) }
        say(wipe ? "stopped, and removed \(path)" : "stopped; \(path) is kept (\(restart) starts it again)")
    }

    /// What brings a node back, if it is down or paused.
    private func remedy(for node: NodeProcess) -> String? {
        if node.isPaused { return "Scripts/kill-node \(node.name) --resume --dir \(path) lets \(node.name) go on" }
        if node.isRunning { return nil }
        return lostDisk(of: node) ?? "\(startCommand(for: [node])) starts \(node.name) again"
    }

    private func startCommand(for nodes: [NodeProcess]) -> String {
        "Scripts/start-node \(nodes.map(\.name).joined(separator: " ")) --dir \(path)"
    }

    /// What to do, if the node has lost its data.
    private func lostDisk(of node: NodeProcess) -> String? {
        guard Files.lines("\(node.data)/node.json").isEmpty else { return nil }
        let remedy = "Add a node under a new name and remove \(node.name)"
        return "the data folder of \(node.name) is empty: its disk is lost. \(remedy)"
    }

    private func usedPort(of nodes: [NodeProcess]) -> Int? {
        nodes.flatMap { [$0.port, $0.port + 1] }.first(where: Ports.inUse.contains)
    }

    private func launch(_ node: NodeProcess, _ options: [String] = [], through wrapper: [String] = []) throws {
        // The folder belongs to a node from now on, whatever happens to the process.
        for folder in [node.folder, node.data] { mkdir(folder, 0o700) }
        try node.launch(options, command: wrapper + [NodeProcess.program], detached: true)
    }

    private func launch(newcomers: [NodeProcess]) throws {
        let token = try cluster.operate("join-token create --uses \(newcomers.count) --expires 1h")
        let options = try NodeProcess.joinOptions(peers: cluster.members.map(\.peer), token: token, file: joinToken)
        for node in newcomers { try launch(node, options) }
    }

    package static func stop(_ nodes: [NodeProcess]) {
        for pid in NodeProcess.stop(nodes) { note("process \(pid) does not end: killing it") }
    }

    private func discard(_ node: NodeProcess) throws {
        Self.stop([node])
        try node.wipe()
    }

    /// Gives up early if the node waits for members that are down. With `orBlocked`, returns what it waits for.
    @discardableResult
    private func waitUntilReady(_ node: NodeProcess, orBlocked: Bool = false) throws -> String? {
        let deadline = ContinuousClock.now + .seconds(readySeconds)
        var blockedSince = ContinuousClock.now
        while true {
            try sleep(milliseconds: 100)
            let (isReady, obstacle) = try cluster.probe(node)
            if isReady { return nil }
            guard node.isRunning else {
                note(node.logTail)
                throw LocalFailure("node \(node.name) ended; its log is \(node.log)")
            }
            let allRun = cluster.members.allSatisfy { $0.isRunning && !$0.isPaused }
            if allRun || obstacle?.contains("do not answer") != true { blockedSince = .now }
            if .now < min(deadline, blockedSince + electionTime) { continue }
            if orBlocked, let obstacle { return obstacle }
            let state = orBlocked ? "runs and does not answer" : "is not ready"
            let reason = orBlocked ? "" : ": \(obstacle ?? "it does not answer")"
            throw LocalFailure("node \(node.name) \(state) after \(readySeconds) s\(reason); its log is \(node.log)")
        }
    }

    private func waitUntilSettled(_ nodes: [NodeProcess]) throws {
        let deadline = ContinuousClock.now + .seconds(settleSeconds)
        defer { progress?("") }
        while .now < deadline {
            if let view = try? cluster.view(), view.isSettled(with: nodes.map(\.name)), view.isComplete {
                return
            }
            if let progress, let list = try? cluster.operate("node list", quietly: true) {
                progress(list.components(separatedBy: "\n").suffix(3).joined(separator: " "))
            }
            try sleep(milliseconds: 500)
        }
        _ = try? cluster.operate("node list", output: .standardError)
        throw LocalFailure("the cluster is not settled after \(settleSeconds) s; the logs are \(path)/n*/log")
    }

    /// From now on, Ctrl-C and SIGTERM make the next sleep fail, so that the script cleans up.
    private mutating func onFailure(_ undo: @escaping () throws -> Void) {
        self.undo = undo
        StopRequest.listen()
    }

    private func sleep(milliseconds: UInt32) throws {
        usleep(1000 * milliseconds)
        if StopRequest.signal != nil { throw LocalFailure("") }
    }
}

// Unbuffered, because child processes write to the same streams.
private func say(_ line: String) { try? FileHandle.standardOutput.write(contentsOf: Data("\(line)\n".utf8)) }
private func note(_ line: String) { try? FileHandle.standardError.write(contentsOf: Data("\(line)\n".utf8)) }
