import Foundation
import LocalCluster
import TestSupport
import Testing

/// One run of `dmcheck`: its arguments, exit status and output.
struct CommandRun: Sendable {
    let status: Int32
    let output: String
    let errorOutput: String

    /// Runs the program to its end on a separate thread.
    ///
    /// - Parameter scratch: a folder for its output.
    static func of(_ arguments: [String], scratch: String, environment: [String: String] = [:]) async throws
        -> CommandRun
    {
        let started = try Started(arguments, scratch: scratch, environment: environment)
        return await started.ended()
    }

    /// Runs shell commands, in which `dmcheck` is the program.
    static func script(_ text: String, scratch: String) async throws -> CommandRun {
        let script = "dmcheck() { '\(NodeProcess.program)' \"$@\"; }\n" + text
        return await (try Started(["-c", script], of: "bash", scratch: scratch)).ended()
    }

    /// A running command.
    struct Started: Sendable {
        private let process: ChildProcess
        private let said: String

        init(
            _ arguments: [String], of program: String = NodeProcess.program, scratch: String,
            environment: [String: String] = [:]
        ) throws {
            said = "\(scratch)/\(UUID().uuidString)"
            let wrapper = ["env"] + environment.map { "\($0)=\($1)" }
            process = try ChildProcess(
                wrapper + [program] + arguments, output: .file(said + ".out"), errors: .file(said + ".err"))
        }

        func signal(_ number: Int32) { process.signal(number) }

        func ended() async -> CommandRun {
            let status = await onThread { process.wait() }
            func text(_ end: String) -> String {
                String(decoding: FileManager.default.contents(atPath: said + end) ?? Data(), as: UTF8.self)
            }
            return CommandRun(status: status, output: text(".out"), errorOutput: text(".err"))
        }
    }
}
