import ClusterSimulation
import Foundation

/// The trace of a failed run, written to the folder `DMCHECK_TRACES`.
enum TraceFile {
    /// The minimum number of lines to keep, of about 150 bytes each. A run stops at its first finding, so the cause is
    /// near the end.
    private static let lines = 200_000

    /// Runs the seed again and writes its trace.
    ///
    /// - Parameter name: the part of the file name before the seed.
    /// - Returns: its path; `nil` when no folder is named.
    static func write(_ scenario: Scenario, name: String, seed: UInt64) throws -> String? {
        guard let folder = ProcessInfo.processInfo.environment["DMCHECK_TRACES"], !folder.isEmpty else { return nil }
        let end = End()
        var traced = scenario
        traced.trace = Trace { end.add($0) }
        do {
            for violation in try traced.run(seed: seed).violations { end.add("violated: \(violation)") }
        } catch {
            end.add("the run cannot go on: \(error)")
        }
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        let path = "\(folder)/\(name)-\(seed).txt"
        try Data(end.lines.joined(separator: "\n").utf8).write(to: URL(fileURLWithPath: path))
        return path
    }

    /// The last lines of the trace.
    private final class End {
        private(set) var lines: [String] = []

        func add(_ line: String) {
            if lines.count == 2 * TraceFile.lines { lines.removeFirst(TraceFile.lines) }
            lines.append(line)
        }
    }
}
