import Foundation
import LocalCluster
import TestSupport
import Testing

/// `dmcheck` run once with these arguments: how it ended, and what it said where.
struct CommandRun: Sendable {
    let status: Int32
    let output: String
    let complaint: String

    /// Runs the program to its end, on a thread of its own, without anything of this process's environment that could name a
    /// cluster.
    ///
    /// - Parameter scratch: a folder for what it says.
    static func of(_ arguments: [String], scratch: String, environment: [String: String] = [:]) async throws
        -> CommandRun
    {
        let started = try Started(arguments, scratch: scratch, environment: environment)
        return await started.ended()
    }

    /// A command that runs.
    struct Started: Sendable {
        private let process: ChildProcess
        private let said: String

        init(_ arguments: [String], scratch: String, environment: [String: String] = [:]) throws {
            said = "\(scratch)/\(UUID().uuidString)"
            let inherited = ProcessInfo.processInfo.environment.keys.filter { $0.hasPrefix("DMCHECK_") }
            let wrapper = ["env"] + inherited.flatMap { ["-u", $0] } + environment.map { "\($0)=\($1)" }
            process = try ChildProcess(
                wrapper + [NodeProcess.program] + arguments, output: .file(said + ".out"), errors: .file(said + ".err"))
        }

        func signal(_ number: Int32) { process.signal(number) }

        func ended() async -> CommandRun {
            let status = await onThread { process.wait() }
            func text(_ end: String) -> String {
                String(decoding: FileManager.default.contents(atPath: said + end) ?? Data(), as: UTF8.self)
            }
            return CommandRun(status: status, output: text(".out"), complaint: text(".err"))
        }
    }
}
