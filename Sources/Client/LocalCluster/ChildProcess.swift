import Foundation
import Synchronization

/// A program started by this one. It inherits no input, no open files and no blocked signals.
///
/// Foundation's `Process` passes on the calling thread's signal mask, so its child may never receive SIGTERM.
package final class ChildProcess: Sendable {
    /// Where a program writes: to the end of a file, or to a descriptor of this process.
    package enum Stream {
        case file(String)
        case descriptor(Int32)

        static let nowhere = file("/dev/null")
        static let standardOutput = descriptor(STDOUT_FILENO)
        static let standardError = descriptor(STDERR_FILENO)
    }

    /// `POSIX_SPAWN_SETSID`, which Swift does not import.
    private static let newSession: Int32 = 0x80

    package let identifier: Int32
    private let exitStatus = Mutex<Int32?>(nil)

    /// Starts the program. Errors go to `output` by default.
    ///
    /// A detached program has no terminal, and ignores the signals that this process ignores, as under `setsid`.
    package init(_ arguments: [String], output: Stream = .nowhere, errors: Stream? = nil, detached: Bool = false) throws
    {
        var actions = posix_spawn_file_actions_t()
        posix_spawn_file_actions_init(&actions)
        defer { posix_spawn_file_actions_destroy(&actions) }
        for (target, stream) in [(STDOUT_FILENO, output), (STDERR_FILENO, errors ?? output)] {
            switch stream {
            case .file(let path):
                posix_spawn_file_actions_addopen(&actions, target, path, O_WRONLY | O_CREAT | O_APPEND, 0o600)
            case .descriptor(let source): posix_spawn_file_actions_adddup2(&actions, source, target)
            }
        }
        posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0)
        for descriptor in Files.names(in: "/proc/self/fd").compactMap({ Int32($0) }) where descriptor > STDERR_FILENO {
            posix_spawn_file_actions_addclose(&actions, descriptor)
        }

        var attributes = posix_spawnattr_t()
        posix_spawnattr_init(&attributes)
        defer { posix_spawnattr_destroy(&attributes) }
        var signals = sigset_t()
        posix_spawnattr_setsigmask(&attributes, &signals)
        sigfillset(&signals)
        posix_spawnattr_setsigdefault(&attributes, &signals)
        let flags = POSIX_SPAWN_SETSIGMASK | (detached ? Self.newSession : POSIX_SPAWN_SETSIGDEF)
        posix_spawnattr_setflags(&attributes, Int16(flags))

        let strings = arguments.map { strdup($0) }
        defer { strings.forEach { free($0) } }
        var started: pid_t = 0
        let code = posix_spawnp(&started, arguments[0], &actions, &attributes, strings + [nil], environ)
        guard code == 0 else { throw LocalFailure("cannot start \(arguments[0]): \(String(cString: strerror(code)))") }
        identifier = started
    }

    /// The exit status, or 128 plus the signal that ended it, as in a shell; `nil` while it runs.
    private var status: Int32? {
        exitStatus.withLock { status in
            var raw: Int32 = 0
            if status == nil, waitpid(identifier, &raw, WNOHANG) != 0 {
                status = raw & 0x7F == 0 ? (raw >> 8) & 0xFF : 128 + raw & 0x7F
            }
            return status
        }
    }

    package var isRunning: Bool { status == nil }

    /// Does nothing once the program has ended, because another process may have its number.
    package func signal(_ number: Int32) {
        exitStatus.withLock { if $0 == nil { Foundation.kill(identifier, number) } }
    }

    /// `kill -9`. Returns when its ports and locks are free.
    package func kill() {
        signal(SIGKILL)
        wait()
    }

    /// Sends SIGTERM to all, and kills those that still run after 30 seconds.
    package static func stop(_ children: [ChildProcess]) {
        for child in children { child.signal(SIGTERM) }
        let deadline = ContinuousClock.now + .seconds(30)
        while children.contains(where: \.isRunning), .now < deadline { usleep(5000) }
        for child in children { child.kill() }
    }

    /// Blocks until the program has ended, and returns its exit status.
    @discardableResult
    package func wait() -> Int32 {
        while true {
            if let status { return status }
            var details = siginfo_t()
            waitid(P_PID, id_t(identifier), &details, WEXITED | WNOWAIT)
        }
    }

    /// Waits without blocking a thread. Returns the exit status, or `nil` if the program still runs.
    package func ended(within seconds: Double) async -> Int32? {
        _ = await poll(within: .seconds(seconds)) { !isRunning }
        return status
    }

    /// Runs a short command, and throws unless it succeeds.
    package static func run(_ arguments: [String], output: Stream = .nowhere) async throws {
        let (child, command) = (try ChildProcess(arguments, output: output), arguments.joined(separator: " "))
        defer { child.kill() }
        guard let status = await child.ended(within: 30) else { throw LocalFailure("'\(command)' did not end") }
        guard status == 0 else { throw LocalFailure("'\(command)' ended with \(status)") }
    }

    /// Runs a command that reports its own errors. Returns its output, unless that goes to `output`.
    @discardableResult
    static func call(_ arguments: [String], output: Stream? = nil, errors: Stream = .standardError) throws -> String {
        let pipe = Pipe()
        let output = output ?? .descriptor(pipe.fileHandleForWriting.fileDescriptor)
        let child = try ChildProcess(arguments, output: output, errors: errors)
        try pipe.fileHandleForWriting.close()
        let text = Files.text(from: pipe.fileHandleForReading)
        guard child.wait() == 0 else { throw LocalFailure("", status: child.wait()) }
        return text
    }
}
