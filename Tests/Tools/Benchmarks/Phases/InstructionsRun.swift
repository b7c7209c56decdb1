import Foundation
import LocalCluster

/// Counts the instructions that the node executes for each checked user, with callgrind.
///
/// The count must not depend on the machine's speed or load. So one volunteer checks a fixed number of buckets, one request at
/// a time: the requests of several would share commits by chance. And the node's clock almost stands still, so that
/// timers add no work.
///
/// Checkpoints and the kernel's instructions are not counted. The profile is written to `callgrind.out.1` in the run's folder.
struct InstructionsRun {
    private static let slowClock: String = URL(filePath: #filePath).deletingLastPathComponent()
        .appending(path: "../../ShiftedClock/slow-clock.c").standardized.path

    let run: Run

    private var pipes: String { "--vgdb-prefix=\(run.folder)/vgdb" }
    private var profile: String { "\(run.folder)/callgrind.out" }

    func measure() async throws -> [Figure] {
        try await withNode(service: "dmcheck", settings: "{}") { node in
            try await node.add(Names(count: run.users).all(), markedFor: "dmcheck")
            _ = try await check(buckets: Limits.warmingBuckets, at: node)
            let instructions = try await count(in: node) { try await check(buckets: Limits.countedBuckets, at: node) }
            return [
                Figure(
                    "instructionsPerUser", instructions, "", goal: .atMost(Limits.instructionsPerUser),
                    "instructions of the node for each checked user")
            ]
        }
    }

    /// Starts a node under callgrind.
    func withNode(
        _ options: [String] = [], service: String, settings: String, _ body: (NodeUnderLoad) async throws -> [Figure]
    ) async throws -> [Figure] {
        // Valgrind 3.19 cannot read the program's debug information.
        let program = "\(run.folder)/dmcheck"
        try await ChildProcess.run(["objcopy", "--strip-debug", run.program, program])
        let clock = "\(run.folder)/slow-clock.so"
        try await ChildProcess.run([
            "clang", "-shared", "-fPIC", "-O1", "-DSLOWNESS=\(Limits.clockSlowness)", "-o", clock, Self.slowClock,
        ])
        let callgrind = [
            "env", "LD_PRELOAD=\(clock)", "SWIFT_DETERMINISTIC_HASHING=1", "valgrind", "--tool=callgrind",
            "--instr-atstart=no", "--fair-sched=yes", "--callgrind-out-file=\(profile)", pipes, program,
        ]
        run.note("starting a node under callgrind")
        return try await NodeUnderLoad.with(
            run, command: callgrind, options: options, service: service, settings: settings, body)
    }

    /// The node's instructions for each of the items that `work` says it has done.
    ///
    /// - Parameter number: 1 for the first count on this node, and so on.
    func count(in node: NodeUnderLoad, number: Int = 1, _ work: () async throws -> Int) async throws -> Double {
        run.note("counting")
        let items = try await node.operating { connection in
            try await tellCallgrind(
                number == 1 ? ["instrumentation", "on"] : ["zero"], in: node, wakingWith: connection)
            let items = try await work()
            try await tellCallgrind(["dump"], in: node, wakingWith: connection)
            return items
        }
        let totals = Files.lines("\(profile).\(number)").last { $0.hasPrefix("totals:") }?.split(separator: " ").last
        guard let instructions = totals.flatMap({ Double($0) }), instructions > 0 else {
            throw LocalFailure("callgrind counted nothing: \(node.process.logTail)")
        }
        return instructions / Double(items)
    }

    /// Returns the number of checked users.
    private func check(buckets: Int, at node: NodeUnderLoad) async throws -> Int {
        let users = buckets * Limits.bucketSize
        let outcome = try await run.volunteer(
            [node.volunteers[0]], at: [run.endpoint(of: node.process)], users: users, usersPerSecond: nil,
            seconds: Limits.countingSeconds)
        guard outcome.users >= users, outcome.refused == 0 else {
            throw LocalFailure("\(outcome.users) of \(users) users were checked, and \(outcome.refused) leases refused")
        }
        return outcome.users
    }

    /// Callgrind looks for commands only while the node runs, so a small request wakes the node each second.
    private func tellCallgrind(_ command: [String], in node: NodeUnderLoad, wakingWith connection: OperatorConnection)
        async throws
    {
        let control = try ChildProcess(
            ["vgdb", pipes, "--pid=\(node.process.identifier)", "--max-invoke-ms=0"] + command)
        defer { control.kill() }
        for _ in 0..<Limits.countingSeconds {
            if let status = await control.ended(within: 1) {
                guard status == 0 else { throw LocalFailure("vgdb ended with \(status)") }
                return
            }
            try await connection.call("GET", "/healthz")
        }
        throw LocalFailure("callgrind does not answer")
    }
}
