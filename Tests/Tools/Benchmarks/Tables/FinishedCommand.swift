import Foundation
import LocalCluster

/// What one successful command of the program has cost and printed.
struct FinishedCommand {
    let seconds: Double
    let processorSeconds: Double
    let peakMegabytes: Double
    let output: Data

    /// Runs the command to its end. Throws unless it succeeds.
    ///
    /// - Parameter environment: entries of the form `NAME=VALUE`.
    init(_ arguments: [String], environment: [String] = [], in run: Run) async throws {
        let files = "\(run.folder)/\(UUID().uuidString)"
        let began = ContinuousClock.now
        let child = try ChildProcess(
            ["env"] + environment + [run.program] + arguments, output: .file(files + ".out"),
            errors: .file(files + ".err"))
        defer { child.kill() }
        // The peak that `wait4` reports includes this program's memory from before the `exec`. So it is read from
        // `/proc`, where an ended process has no memory, but keeps its processor time until it is waited for.
        var (peak, ending) = (0, siginfo_t())
        while ending.si_signo == 0 {
            try await run.pause(Limits.memoryPoll)
            peak = max(peak, ProcessFigures(of: child.identifier).peakResidentBytes)
            waitid(P_PID, id_t(child.identifier), &ending, WEXITED | WNOHANG | WNOWAIT)
        }
        processorSeconds = ProcessFigures(of: child.identifier).processorSeconds
        let status = child.wait()
        seconds = (ContinuousClock.now - began).seconds
        guard status == 0 else {
            let errors = Files.lines(files + ".err").suffix(5).joined(separator: "\n")
            throw LocalFailure("'dmcheck \(arguments.joined(separator: " "))' ended with \(status): \(errors)")
        }
        peakMegabytes = Double(peak) / 1e6
        output = try Data(contentsOf: URL(filePath: files + ".out"))
    }
}
