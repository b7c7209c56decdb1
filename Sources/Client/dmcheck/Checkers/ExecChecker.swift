import CheckClient
import CommandIO
import Foundation
import Subprocess

/// A checker that runs a shell command. Each run gets users of one lease as NDJSON on standard input, which is then
/// closed. It writes results as NDJSON to standard output, at any time. Standard error is inherited.
///
/// This is the only code that starts a process with swift-subprocess and not with `ChildProcess`. A checker needs
/// asynchronous pipes, its own environment, and the termination of its process group when the run is cancelled.
/// `ChildProcess` has none of these, and swift-subprocess cannot replace it: a node or a browser must outlive the call
/// that starts it.
package struct ExecChecker: Checker {
    private let command: String

    /// Also makes the whole process ignore `SIGPIPE`, so that writing to a broken pipe returns an error.
    package init(command: String) {
        // If the command exits before reading all input, its exit status reports the outcome.
        signal(SIGPIPE, SIG_IGN)
        self.command = command
    }

    /// The command gets its own process group. So a signal to that group also terminates the command's children, and
    /// Ctrl-C reaches only dmcheck, which then terminates the command.
    private static var platformOptions: PlatformOptions {
        var options = PlatformOptions()
        options.processGroupID = 0
        options.teardownSequence = [
            .send(signal: .terminate, toProcessGroup: true, allowedDurationToNextStep: .seconds(1))
        ]
        return options
    }

    private static func environment(for service: ListService?) -> Environment {
        // Disables Python's output buffering. Otherwise a cancelled run would lose its buffered results.
        .inherit.updating([
            "PYTHONUNBUFFERED": ProcessInfo.processInfo.environment["PYTHONUNBUFFERED"] ?? "1",
            "DMCHECK_SERVICE": service?.name, "DMCHECK_MAX_CONNECTIONS": service.map { String($0.maxConnections) },
            "DMCHECK_DIRECTION": service?.knownDirection?.rawValue,
        ])
    }

    package func check(
        _ users: [UserReference], say: @escaping @Sendable (CheckerLine) -> Void
    ) async throws {
        try await execute(on: users, for: nil, say: say)
    }

    package func list(_ job: ListJob, say: @escaping @Sendable (CheckerLine) async -> Void) async throws {
        try await execute(on: job.users, for: job.service, say: say)
    }

    private func execute(
        on users: [UserReference], for service: ListService?, say: @Sendable (CheckerLine) async -> Void
    ) async throws {
        let input = try users.flatMap { try JSONCoding.encode($0) + [UInt8(ascii: "\n")] }
        var leader: pid_t = 0
        let status: TerminationStatus
        do {
            status = try await run(
                .name("sh"), arguments: ["-c", command], environment: Self.environment(for: service),
                platformOptions: Self.platformOptions, input: .inputWriter, output: .sequence,
                error: .currentStandardError
            ) { execution in
                leader = execution.processIdentifier.value
                let writer = execution.standardInputWriter
                try await withThrowingTaskGroup(of: Void.self) { group in
                    group.addTask {
                        // Ignore write errors: the exit status decides whether the command failed.
                        _ = try? await writer.write(input)
                        try? await writer.finish()
                    }
                    let started: pid_t = execution.processIdentifier.value
                    group.addTask { try await refuseTerminal(to: started) }
                    var output = CheckerOutput(of: command, users: users.count, isForLists: service != nil)
                    for try await piece in execution.standardOutput {
                        piece.withUnsafeBytes { output.add($0) }
                        while let line = try output.next() { await say(line) }
                    }
                    output.end()
                    if let line = try output.next() { await say(line) }
                    // The command closed its output, so stop writing its input.
                    group.cancelAll()
                    try await group.waitForAll()
                }
            }.terminationStatus
        } catch {
            await Self.end(leader)
            if error is CancellationError || error is CheckerFailure { throw error }
            throw CheckerFailure("'\(command)' failed: \(error.inWords)")
        }
        await Self.end(leader)
        guard status.isSuccess else { throw CheckerFailure("'\(command)' ended with \(status.words)") }
    }

    /// Kills the command if it waits for the terminal. Returns when the task is cancelled.
    ///
    /// Its process group is in the background, so the system stops the whole group when one process reads from the
    /// terminal or turns its echo off.
    private func refuseTerminal(to leader: pid_t) async throws(CheckerFailure) {
        while (try? await Task.sleep(for: .milliseconds(100))) != nil {
            var info: siginfo_t = siginfo_t()
            guard waitid(P_PID, id_t(leader), &info, WSTOPPED | WNOHANG | WNOWAIT) == 0 else { continue }
            let cause: Int32 = info._sifields._sigchld.si_status
            guard cause == SIGTTIN || cause == SIGTTOU else { continue }
            kill(-leader, SIGKILL)
            throw CheckerFailure(
                "'\(command)' asks at the terminal, which a checker cannot use; give it its password or other input "
                    + "in a file or a variable")
        }
    }

    /// Terminates processes left in the command's process group: SIGTERM first, then SIGKILL.
    private static func end(_ group: pid_t) async {
        guard group > 1, kill(-group, 0) == 0 else { return }
        // Use a new task, because the current one may be cancelled and could not sleep.
        await Task {
            for signal in [SIGTERM, SIGKILL] {
                guard kill(-group, signal) == 0 else { return }
                for _ in 0..<50 where kill(-group, 0) == 0 { try? await Task.sleep(for: .milliseconds(20)) }
            }
        }.value
    }
}

extension TerminationStatus {
    /// The status as text for messages.
    fileprivate var words: String {
        switch self {
        case .exited(let code): "exit status \(code)"
        case .signaled(let signal): "signal \(signal)"
        }
    }
}
