import Foundation
import LocalCluster
import NIOCore

/// One whole measurement: a node on an empty folder, a million users, volunteers, a crash, a restart and an idle phase.
struct Run {
    let program: String
    let folder: String
    let port: Int
    let users: Int
    let group: any EventLoopGroup
    let note: @Sendable (String) -> Void
    var figures: [Figure] = []
    /// Whether its nodes ask for invites and make spot checks. Otherwise they are playgrounds.
    var hasDefaults: Bool = false

    mutating func measure(redis: String?, quick: Bool) async throws {
        let sqliteRate = quick ? nil : try baseline()
        let redisRate = try await redis.map { RedisBaseline(run: self, program: $0) }?.measure()
        let node = node(1)
        defer { node.kill() }
        try await start(node)
        var connection = try await connect(node, asOperator: true)
        try await importAndMark(node, connection)

        // Keep the compaction after the import out of the measurement.
        try await settle(node, connection)
        let volunteers = try await enrol(node, connection)
        try await load(node, connection, volunteers, sqlite: sqliteRate, redis: redisRate)
        if quick { return }
        try await checkTheRest(node, connection, volunteers)
        await connection.close()

        figures.append(
            Figure(
                "startAfterKill", try await restart(node, kill: true), "s", goal: .atMost(2),
                "start after kill -9, \(users) users stored, to ready"))
        connection = try await connect(node, asOperator: true)
        let bytes = try await settle(node, connection)
        figures.append(
            Figure(
                "diskBytesPerUser", Double(bytes) / Double(users), "bytes", goal: .atMost(120),
                "on disk for each user, all checked, log compacted"))
        try await idle(node, connection)
        await connection.close()

        figures.append(
            Figure(
                "start", try await restart(node, kill: false), "s", goal: .atMost(2),
                "start, \(users) users stored, to ready"))
        figures.append(
            Figure(
                "residentMemoryAfterStart", Double(node.figures().residentBytes) / 1e6, "MB", goal: .atMost(200),
                "memory of the node just started"))
    }

    func baseline() throws -> Double {
        note("raw SQLite, a row for each result")
        let tasks = Limits.baselineTasks
        return try RowPerResult(path: "\(folder)/baseline.db", tasks: tasks).storeAll(tasks: tasks)
    }

    /// Restarts the node. Returns the seconds until it was ready.
    private func restart(_ node: NodeProcess, kill: Bool) async throws -> Double {
        note(kill ? "kill -9 and start again" : "stop and start again")
        if kill {
            node.kill()
        } else {
            if !node.stop() { note("the node did not end within \(Limits.stopSeconds) s and was killed") }
            let (shards, rest) = node.diskBytes()
            note("on disk: \(shards / 1000) kB of shards, \(rest / 1000) kB of log and the rest")
        }
        let clock = ContinuousClock()
        let began = clock.now
        try await start(node)
        return (clock.now - began).seconds
    }

    /// A measurement of its own, in a folder below this one.
    func part(_ name: String, users: Int) -> Run {
        Run(program: program, folder: "\(folder)/\(name)", port: port, users: users, group: group, note: note)
    }

    func node(_ number: Int) -> NodeProcess { NodeProcess(number, in: folder, basePort: port - 10) }

    /// Starts a node and waits until it is ready.
    func start(_ node: NodeProcess, _ options: [String] = [], command: [String]? = nil) async throws {
        let usual: [String] = hasDefaults ? ["env", "-u", "DMCHECK_PLAYGROUND", program] : [program]
        try node.launch(options, command: command ?? usual)
        try await node.wait(until: "ready", within: .seconds(Limits.readySeconds), every: .milliseconds(5)) {
            guard FileManager.default.fileExists(atPath: node.authority), let connection = try? await connect(node)
            else { return false }
            defer { connection.abandon() }
            return (try? await connection.call("GET", "/readyz", patience: .seconds(2))) != nil
        }
    }

    /// Sleeps in real time.
    func pause(_ time: TimeAmount) async throws {
        try await group.next().scheduleTask(in: time) {}.futureResult.get()
    }

    func connect(_ node: NodeProcess, asOperator: Bool = false) async throws -> OperatorConnection {
        try await OperatorConnection(try endpoint(of: node), token: asOperator ? try node.token() : nil)
    }

    func endpoint(of node: NodeProcess) throws -> Endpoint {
        try Endpoint(host: "127.0.0.1", port: node.port, authority: node.authority, group: group)
    }

    private struct Imported: Decodable {
        let added: Int
    }

    /// The part of `GET /v1/counts` that a measurement waits for.
    struct Counts: Decodable {
        struct Discovery: Decodable { let underWay, discovered: Int }

        let discovery: Discovery?
        let unmarked: Int
        let pending: Int
        let bucketed: Int
        let leased: Int
        let done: Int
        let failed: Int
    }

    /// Imports every user in one stream, then marks them all, and waits until that has been carried out.
    mutating func importAndMark(_ node: NodeProcess, _ connection: OperatorConnection) async throws {
        note("importing \(users) users")
        let list = Names(count: users).csv()
        let clock = ContinuousClock()
        var began = clock.now
        let answer = try await connection.call("POST", "/v1/users", type: "text/csv", body: list)
        let importSeconds = (clock.now - began).seconds
        let imported = try decode(Imported.self, answer)
        guard imported.added == users else {
            throw LocalFailure("\(imported.added) of \(users) users were added")
        }
        figures.append(
            Figure(
                "import", Double(users) / importSeconds, "users/s", goal: .atLeast(100_000),
                "import of \(users) users, CSV"))

        note("marking them")
        began = clock.now
        try await connection.call("POST", "/v1/marks", body: Array(#"{"users":"unmarked"}"#.utf8))
        try await wait(seconds: Limits.settleSeconds, for: "all users to be marked") {
            let counts = try await self.counts(connection)
            return counts.unmarked == 0 && counts.pending + counts.bucketed == self.users
        }
        figures.append(
            Figure("mark", Double(users) / (clock.now - began).seconds, "users/s", "marking all of them"))
        figures.append(
            Figure(
                "residentMemoryAfterImport", Double(node.figures().residentBytes) / 1e6, "MB", goal: .atMost(200),
                "memory of the node after import and marking"))
    }

    func counts(_ connection: OperatorConnection, service: String = "dmcheck") async throws -> Counts {
        try decode(Counts.self, try await connection.call("GET", "/v1/counts?service=\(service)"))
    }

    func decode<Value: Decodable>(_ type: Value.Type, _ response: HTTPResponse) throws -> Value {
        try JSONDecoder().decode(type, from: Data(response.body.readableBytesView))
    }

    /// Polls until a condition holds. Throws after the timeout.
    func wait(seconds: Int, for what: String, until holds: () async throws -> Bool) async throws {
        guard try await poll(within: .seconds(seconds), every: .milliseconds(50), until: holds) else {
            throw LocalFailure("waited \(seconds) s for \(what)")
        }
    }

    /// Waits until background work has ended and the folder's size is stable. Returns that size in bytes.
    @discardableResult
    func settle(_ node: NodeProcess, _ connection: OperatorConnection) async throws -> Int {
        note("waiting until the node is at rest")
        var size = -1
        var quiet = 0
        for _ in 0..<Limits.settleSeconds where quiet < Limits.quietSeconds {
            let (shards, rest) = node.diskBytes()
            quiet = shards + rest == size ? quiet + 1 : 0
            size = shards + rest
            // The node would close an idle connection.
            try await connection.call("GET", "/healthz")
            try await pause(.seconds(1))
        }
        return size
    }

    /// Measures the cost of an idle node.
    mutating func idle(_ node: NodeProcess, _ connection: OperatorConnection) async throws {
        note("idle for \(Limits.idleSeconds) s")
        let syncsBefore = try await syncs(connection)
        // The work for this request must not count as idle cost.
        try await pause(.seconds(1))
        let before = node.figures()
        try await pause(.seconds(Int64(Limits.idleSeconds)))
        let after = node.figures()
        let syncsAfter = try await syncs(connection)
        figures.append(
            Figure(
                "idleProcessor", 100 * (after.processorSeconds - before.processorSeconds) / Double(Limits.idleSeconds),
                "% of a core", goal: .atMost(1), "processor time of the idle node"))
        if let counted = try tracedSyncs(of: node) {
            figures.append(
                Figure(
                    "idleFsyncs", Double(counted), "", goal: .atMost(0),
                    "fsyncs of the idle node in \(Limits.idleSeconds) s, traced"))
        } else if let syncsBefore, let syncsAfter {
            figures.append(
                Figure(
                    "idleFsyncs", syncsAfter - syncsBefore, "", goal: .atMost(0),
                    "fsyncs of the idle node in \(Limits.idleSeconds) s"))
        }
    }

    /// The sync calls as counted by strace; `nil` if strace is missing or not permitted.
    private func tracedSyncs(of node: NodeProcess) throws -> Int? {
        let strace = "/usr/bin/strace"
        guard FileManager.default.isExecutableFile(atPath: strace) else { return nil }
        let output = "\(folder)/strace"
        let trace = try ChildProcess(
            [
                "timeout", "--kill-after=2", "\(Limits.idleSeconds)", strace, "-f", "-qq",
                "-e", "trace=fsync,fdatasync,sync_file_range,msync", "-o", output, "-p", "\(node.identifier)",
            ])
        // `timeout` exits with 124 when the time is up. Any other status means that tracing failed.
        guard trace.wait() == 124 else { return nil }
        let lines = (try? String(contentsOfFile: output, encoding: .utf8))?.split(separator: "\n") ?? []
        return lines.count { $0.contains("sync(") || $0.contains("sync_file_range(") }
    }
}
