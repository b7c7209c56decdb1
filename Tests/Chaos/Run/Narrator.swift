import ChaosChecker
import Foundation
import Synchronization

/// Prints and stores the events of a run.
final class Narrator: Sendable {
    private struct Kept {
        var lines: [String] = []
        var incidents: [String] = []
    }

    private let kept = Mutex(Kept())
    private let began = ContinuousClock.now

    var all: [String] { kept.withLock { $0.lines } }
    /// Problems that the run noticed without the checker.
    var incidents: [String] { kept.withLock { $0.incidents } }

    func say(_ text: String) {
        let elapsed = tenths((ContinuousClock.now - began) / .seconds(1))
        let line =
            "[\(String(repeating: " ", count: max(0, 6 - elapsed.count)))\(elapsed) s \(stamp(Date().timeIntervalSince1970))] \(text)"
        kept.withLock { $0.lines.append(line) }
        // A closed output is harmless, because the line is also stored.
        try? FileHandle.standardOutput.write(contentsOf: Data("\(line)\n".utf8))
    }

    func incident(_ text: String) {
        kept.withLock { $0.incidents.append("\(stamp(Date().timeIntervalSince1970)) \(text)") }
        say("INCIDENT: \(text)")
    }
}

/// Prints an error message.
func complain(_ text: String) {
    try? FileHandle.standardError.write(contentsOf: Data("dmcheck-chaos: \(text)\n".utf8))
}
