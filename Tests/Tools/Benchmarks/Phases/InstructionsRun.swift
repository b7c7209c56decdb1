import LocalCluster

/// Counts the instructions that the node executes for each checked user, with callgrind.
///
/// The kernel's instructions are not counted. The profile is written to `callgrind.out.1` in the run's folder.
struct InstructionsRun {
    let run: Run

    func measure() async throws -> [Figure] {
        // Valgrind 3.19 cannot read the program's debug information.
        let program = "\(run.folder)/dmcheck"
        try await ChildProcess.run(["objcopy", "--strip-debug", run.program, program])
        // It also crashes when Dispatch passes a read-only mask to `sigsuspend`. This node needs no signals.
        let shim = "\(run.folder)/sigsuspend"
        try Files.write(["int pause(void); int sigsuspend(const void *mask) { return pause(); }"], to: "\(shim).c")
        try await ChildProcess.run(["clang", "-shared", "-fPIC", "-o", "\(shim).so", "\(shim).c"])
        let profile = "\(run.folder)/callgrind.out"
        let pipes = "--vgdb-prefix=\(run.folder)/vgdb"
        let callgrind = [
            "env", "LD_PRELOAD=\(shim).so", "valgrind", "--tool=callgrind", "--instr-atstart=no", "--fair-sched=yes",
            "--callgrind-out-file=\(profile)",
            pipes, program,
        ]
        run.note("starting a node under callgrind")
        return try await NodeUnderLoad.with(run, command: callgrind, service: "dmcheck", settings: "{}") { node in
            let control = ["vgdb", pipes, "--pid=\(node.process.identifier)", "--max-invoke-ms=0"]
            try await node.add(Names(count: run.users).all(), markedFor: "dmcheck")
            // The first cycles prepare statements and fill caches.
            _ = try await node.work(.verdicts, users: Limits.volunteers * Limits.bucketSize)
            try await node.settle()
            run.note("counting")
            try await ChildProcess.run(control + ["instrumentation", "on"])
            let outcome = try await node.work(.verdicts, users: Int(Double(run.users) * Limits.loadShare))
            try await ChildProcess.run(control + ["dump"])
            let totals = Files.lines("\(profile).1").last { $0.hasPrefix("totals:") }?.split(separator: " ").last
            guard let instructions = totals.flatMap({ Double($0) }), outcome.users > 0 else {
                throw LocalFailure("callgrind counted nothing: \(node.process.logTail)")
            }
            return [
                Figure(
                    "instructionsPerUser", instructions / Double(outcome.users), "",
                    goal: .atMost(Limits.instructionsPerUser),
                    "instructions of the node for each of \(outcome.users) checked users")
            ]
        }
    }
}
