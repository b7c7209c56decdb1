import Foundation
import LocalCluster
import NIOCore

/// Measures a cluster with the default settings: throughput compared with one node, a playground and PostgreSQL, idle
/// cost, growth, and the outage after a fault.
struct ClusterRun {
    var run: Run
    /// The nodes that run, by name.
    var nodes: [String: NodeProcess] = [:]
    var figures: [Figure] = []

    init(run: Run) { self.run = run }

    var names: [String] { nodes.keys.sorted() }

    /// - Parameter postgres: the folder of PostgreSQL's programs, if it is installed.
    mutating func measure(postgres: String?, quick: Bool) async throws {
        defer { for node in nodes.values { node.kill() } }
        run.hasDefaults = true
        let one = try await throughputOfOne()
        let database = try await postgres.map { PostgresBaseline(run: run, programs: $0) }?.measure(users: compared)
        try await found()
        try await throughput(against: one, and: database)
        if quick { return }
        try await rest()
        try await grow()
        try await shrink()
        try await kills()
        try await pauses()
        try await rollingRestart()
    }

    private func node(_ name: String) -> NodeProcess { nodes[name] ?? run.node(Int(name.dropFirst()) ?? 1) }

    /// Starts a new node that joins through n1.
    mutating func join(_ name: String) async throws {
        let operating = try await connection()
        let made = try await operating.call(
            "POST", "/v1/join-tokens", body: Array(#"{"uses":1,"expiresInSeconds":600}"#.utf8), expecting: [200, 201])
        await operating.close()
        struct JoinToken: Decodable { let token: String }
        let options = try NodeProcess.joinOptions(
            peers: [node("n1").peer], token: run.decode(JoinToken.self, made).token, file: "\(run.folder)/join.token")
        nodes[name] = node(name)
        try await run.start(node(name), options)
    }

    mutating func found() async throws {
        try await start(nodes: Limits.nodes)
        try await settled()
    }

    /// - Parameter options: for the founder.
    mutating func start(nodes count: Int, options: [String] = []) async throws {
        run.note("founding a cluster of \(count) nodes")
        nodes["n1"] = node("n1")
        try await run.start(node("n1"), options)
        for number in 2...count { try await join("n\(number)") }
    }

    func endpoint(_ name: String) throws -> Endpoint { try run.endpoint(of: node(name)) }
    func token() throws -> String { try node("n1").token() }

    func connection(_ name: String = "n1") async throws -> OperatorConnection {
        try await OperatorConnection(try endpoint(name), token: try token())
    }

    /// A node's view of the cluster; `nil` if it does not answer.
    func view(_ name: String = "n1") async throws -> ClusterView? {
        guard let connection = try? await connection(name) else { return nil }
        let answer = try? await connection.call("GET", "/v1/cluster", patience: .seconds(2))
        await connection.close()
        return try answer.map { try run.decode(ClusterView.self, $0) }
    }

    /// Waits until every node reports a settled cluster.
    func settled() async throws {
        for name in names {
            try await run.wait(seconds: Limits.balanceSeconds, for: "the cluster to be balanced, asked of \(name)") {
                try await view(name).map { $0.isSettled(with: names) && $0.isComplete } ?? false
            }
        }
    }

    /// The users per second that a single node checks under the same load as the cluster.
    mutating func throughputOfOne() async throws -> Double {
        run.note("one node alone")
        let node = NodeProcess(name: "n1", folder: "\(run.folder)/alone", port: run.port)
        defer { node.kill() }
        try await run.start(node)
        let small = Run(
            program: run.program, folder: run.folder, port: run.port,
            users: min(run.users, (Limits.turns + 2) * Limits.usersPerTurn), group: run.group, note: { _ in },
            hasDefaults: true)
        let load: VerdictLoad = try await VerdictLoad(at: [node], of: small)
        let rate: Double = try await VerdictLoad.measure([load])[0].rate
        figures.append(Figure("oneNode", rate, "users/s", "lease and submit with spot checks, one node alone"))
        return rate
    }

    /// Users that PostgreSQL checks.
    private var compared: Int { min(Limits.comparedUsers, run.users / 2) }

    private func verdictLoad() async throws -> VerdictLoad { try await VerdictLoad(at: names.map(node), of: run) }

    /// PostgreSQL makes no spot checks, so it is compared with a playground. That has the ports after this cluster's.
    private mutating func throughput(against one: Double, and postgres: Throughput?) async throws {
        let checked: VerdictLoad = try await verdictLoad()
        var playground = ClusterRun(
            run: Run(
                program: run.program, folder: "\(run.folder)/playground", port: run.port + 10 * Limits.nodes,
                users: run.users, group: run.group, note: run.note))
        defer { for node in playground.nodes.values { node.kill() } }
        run.note("the same as a playground")
        try await playground.found()
        let unchecked: VerdictLoad = try await playground.verdictLoad()
        run.note("volunteers at both clusters, in turns")
        let results: [Throughput] = try await VerdictLoad.measure([checked, unchecked])
        let (cluster, plain): (Throughput, Throughput) = (results[0], results[1])

        // The goals for the import apply only to a single node.
        if let rate = checked.importRate {
            figures.append(Figure("clusterImport", rate, "users/s", "import, \(Limits.nodes) nodes"))
        }
        figures += [
            Figure("cluster", cluster.rate, "users/s", "lease and submit with spot checks, \(Limits.nodes) nodes"),
            Figure(
                "clusterShare", 100 * cluster.rate / one, "%", goal: .atLeast(30), "the same, as a share of one node's"),
            Figure(
                "clusterProcessor", cluster.secondsPerMillion, "s", "processor time of all nodes for a million users"),
            Figure("playground", plain.rate, "users/s", "the same job in a playground, without spot checks"),
            Figure(
                "playgroundProcessor", plain.secondsPerMillion, "s", "its nodes' processor time for a million users"),
            Figure(
                "defaultsCost", cluster.secondsPerMillion / plain.secondsPerMillion, "times", goal: .atMost(1.3),
                "processor time with the defaults, against the playground's"),
        ]
        guard let postgres else { return }
        figures += [
            Figure("postgres", postgres.rate, "users/s", "the same job in PostgreSQL with two standbys, no TLS"),
            Figure(
                "postgresProcessor", postgres.secondsPerMillion, "s", "its servers' processor time for a million users"),
            Figure(
                "postgresShare", 100 * plain.rate / postgres.rate, "%",
                "the playground's rate, as a share of PostgreSQL's"),
        ]
    }

    /// Measures the cost of idle nodes.
    mutating func rest() async throws {
        run.note("letting the logs be compacted")
        var size = -1
        var quiet = 0
        for _ in 0..<Limits.settleSeconds where quiet < Limits.quietSeconds {
            let now = nodes.values.reduce(0) { $0 + $1.diskBytes().shards + $1.diskBytes().rest }
            quiet = now == size ? quiet + 1 : 0
            size = now
            try await run.pause(.seconds(1))
        }
        run.note("idle for \(Limits.idleSeconds) s")
        let syncs = try await fsyncs()
        let receivedBefore = try await receivedByAll()
        let began = ContinuousClock.now
        let before = nodes.mapValues { $0.figures().processorSeconds }
        try await run.pause(.seconds(Int64(Limits.idleSeconds)))
        let used = nodes.map { $1.figures().processorSeconds - (before[$0] ?? 0) }
        let bytesPerSecond = try await (receivedByAll() - receivedBefore) / (ContinuousClock.now - began).seconds
        let syncsAfter = try await fsyncs()
        figures += [
            Figure(
                "idleProcessorOfNode", 100 * (used.max() ?? 0) / Double(Limits.idleSeconds), "% of a core",
                goal: .atMost(2), "processor time of an idle node, the most of \(nodes.count)"),
            Figure(
                "idleFsyncsOfCluster", syncsAfter - syncs, "", goal: .atMost(0),
                "fsyncs of all nodes in \(Limits.idleSeconds) s of rest"),
            Figure(
                "idleTrafficOfNode", bytesPerSecond * 86_400 / 1e6 / Double(nodes.count), "MB a day",
                "frames that an idle node receives, without the headers of TLS and TCP"),
        ]
    }

    /// The number of fsyncs so far, according to the nodes' metrics.
    private func fsyncs() async throws -> Double {
        var sum = 0.0
        for name in names { sum += try await metric("dmcheck_store_fsyncs_total", of: name) }
        return sum
    }

    /// The value of a node's metric. `series` includes the labels.
    func metric(_ series: String, of name: String) async throws -> Double {
        let connection = try await connection(name)
        let text = try await connection.call("GET", "/metrics").text
        await connection.close()
        let line = text.split(separator: "\n").first { $0.hasPrefix(series + " ") }
        guard let value = line?.split(separator: " ").last.flatMap({ Double($0) }) else {
            throw LocalFailure("\(name) has no series \(series)")
        }
        return value
    }

    private static let newcomer = "n\(Limits.nodes + 1)"

    /// Adds a node, and measures the time and the bytes moved.
    mutating func grow() async throws {
        let name = Self.newcomer
        run.note("adding \(name)")
        let before = try await receivedByAll()
        let began = ContinuousClock.now
        try await join(name)
        try await settled()
        let seconds = (ContinuousClock.now - began).seconds
        let moved = try await receivedByAll() - before
        let share = Double(nodes[name]?.diskBytes().shards ?? 0)
        guard share > 0 else { throw LocalFailure("\(name) has no shards") }
        figures += [
            Figure("addNode", seconds, "s", "from adding a node to balanced, \(run.users) users"),
            Figure("addNodeBytes", moved / 1e6, "MB", "bytes between the nodes for that"),
            Figure("addNodeBytesShare", moved / share, "", "the same, against the files that the new node has"),
        ]
    }

    func receivedByAll() async throws -> Double {
        var sum = 0.0
        for name in names { sum += try await received(name) }
        return sum
    }

    func received(_ name: String) async throws -> Double {
        try await metric("dmcheck_peer_bytes_total{direction=\"in\"}", of: name)
    }

    /// Drains and removes the added node during writes.
    mutating func shrink() async throws {
        let name = Self.newcomer
        run.note("draining \(name), then removing it")
        let run = run
        let gap = try await whileWriting { cluster, _ in
            let operating = try await cluster.connection()
            try await operating.call("POST", "/v1/nodes/\(name)/drain", expecting: [202])
            try await run.wait(seconds: Limits.balanceSeconds, for: "\(name) to be drained") {
                guard let view = try await cluster.view() else { return false }
                return view.member(name)?.shards == 0 && view.isSettled
            }
            run.note("\(name) is drained")
            try await operating.call("DELETE", "/v1/nodes/\(name)", expecting: [202])
            try await run.wait(seconds: Limits.balanceSeconds, for: "\(name) to leave") {
                try await cluster.view()?.members.contains { $0.name == name } == false
            }
            await operating.close()
        }
        nodes.removeValue(forKey: name)?.kill()
        try await settled()
        figures.append(
            Figure(
                "drainGap", gap, "s", goal: .atMost(0.1), "a writer's longest gap while a node is drained and removed"))
    }

    /// Runs `body` while a writer writes at the first nodes. Returns the writer's longest gap in that time, in seconds.
    func whileWriting(every pause: Duration = .zero, _ body: (ClusterRun, Writer) async throws -> Void) async throws
        -> Double
    {
        let members = names.filter { $0 != Self.newcomer }
        let writer = Writer(try members.map { try endpoint($0) }, token: try token(), interval: pause)
        let writing = Task { try await writer.run() }
        defer { writing.cancel() }
        try await run.wait(seconds: Limits.readySeconds, for: "the writer to begin") { writer.tally.acknowledged > 5 }
        let began = ContinuousClock.now
        do {
            try await body(self, writer)
        } catch {
            writer.stop()
            throw error
        }
        let gap = writer.longestGap(from: began, to: .now)
        writer.stop()
        try await writing.value
        run.note(
            "\(writer.tally.acknowledged) calls acknowledged in \(writer.tally.attempts) attempts; "
                + "the longest gap \(plain(gap.seconds)) s, after \(plain(gap.at)) s")
        return gap.seconds
    }

    /// Repeatedly kills the node that leads the most shards.
    mutating func kills() async throws {
        var gaps: [Double] = []
        for round in 1...Limits.kills {
            let victim = try await leader()
            run.note("killing \(victim), \(round) of \(Limits.kills)")
            gaps.append(
                try await whileWriting { cluster, _ in
                    cluster.nodes[victim]?.kill()
                    try await cluster.run.pause(.seconds(Int64(Limits.watchSeconds)))
                })
            try await run.start(node(victim))
            try await settled()
        }
        gaps.sort()
        figures += [
            Figure(
                "killGapMedian", gaps[(gaps.count - 1) / 2], "s", goal: .atMost(0.5),
                "a writer's longest gap when the leader is killed, median of \(gaps.count)"),
            Figure(
                "killGapWorst", gaps.last ?? 0, "s", goal: .atMost(1.5), "the same, worst of \(gaps.count)"),
        ]
    }

    /// Pauses the node that leads the most shards, and resumes it later.
    mutating func pauses() async throws {
        var worst = 0.0
        for round in 1...Limits.pauses {
            let victim = try await leader()
            run.note("stopping \(victim) for a while, \(round) of \(Limits.pauses)")
            worst = max(
                worst,
                try await whileWriting { cluster, _ in
                    cluster.nodes[victim]?.signal(SIGSTOP)
                    try await cluster.run.pause(.seconds(Int64(2 * Limits.watchSeconds)))
                    cluster.nodes[victim]?.signal(SIGCONT)
                    try await cluster.run.pause(.seconds(1))
                })
            try await settled()
        }
        figures.append(
            Figure(
                "pauseGapWorst", worst, "s", goal: .atMost(3),
                "a writer's longest gap when the leader is stopped, worst of \(Limits.pauses)"))
    }

    /// Restarts all nodes, one at a time.
    mutating func rollingRestart() async throws {
        var worst = 0.0
        for name in names {
            run.note("restarting \(name)")
            worst = max(
                worst,
                try await whileWriting { cluster, _ in
                    guard let node = cluster.nodes[name] else { return }
                    node.signal(SIGTERM)
                    try await cluster.run.wait(seconds: Limits.stopSeconds, for: "\(name) to end") { !node.isRunning }
                    node.kill()
                    try await cluster.run.start(node)
                    try await cluster.settled()
                })
        }
        figures.append(
            Figure(
                "restartGapWorst", worst, "s", goal: .atMost(0.1), "a writer's longest gap in a rolling restart"))
    }

    private func leader() async throws -> String {
        guard let view = try await view(), !view.busiest.isEmpty else {
            throw LocalFailure("n1 cannot say who leads")
        }
        return view.busiest
    }
}
