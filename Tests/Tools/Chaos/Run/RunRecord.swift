import ChaosChecker
import Foundation
import Synchronization

/// The record of a run so far. It is always consistent, so an interrupted run can still be checked.
final class RunRecord: Sendable {
    let recorder: Recorder
    let faults = FaultJournal()
    private let runLog: RunLog
    private let end = Mutex<FinalState?>(nil)

    init(folder: String, runLog: RunLog) throws {
        recorder = try Recorder(file: "\(folder)/\(Artefacts.history)")
        self.runLog = runLog
    }

    func setFinalState(_ final: FinalState) { end.withLock { $0 = final } }

    func check(seed: UInt64, shards: Int) -> CheckedHistory {
        var settings = RunSummary.settings
        settings.shards = shards
        let final = end.withLock { $0 }
        let history = History(
            seed: seed, settings: settings, calls: recorder.all, faults: faults.all,
            final: final ?? FinalState(), incidents: runLog.incidents)
        return CheckedHistory(history, isComplete: final != nil)
    }
}

/// The settings and incidents of a run, which the checker needs besides calls, faults and final state.
struct RunSummary: Codable {
    var seed: UInt64
    var settings: Settings
    var incidents: [String]

    init(seed: UInt64, settings: Settings = Self.settings, incidents: [String] = []) {
        self.seed = seed
        self.settings = settings
        self.incidents = incidents
    }

    /// The settings from ``Limits``, which all runs share.
    static let settings = Settings(graceSeconds: Double(Limits.graceSeconds))
}

/// Prints and stores the events of a run.
final class RunLog: Sendable {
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
func printError(_ text: String) {
    try? FileHandle.standardError.write(contentsOf: Data("dmcheck-chaos: \(text)\n".utf8))
}

/// A history and its violations.
struct CheckedHistory: Sendable {
    let history: History
    /// Whether the final state was read.
    let isComplete: Bool
    let violations: [Violation]

    /// An interrupted run has no final state, so the checks that need one are skipped.
    init(_ history: History, isComplete: Bool) {
        self.history = history
        self.isComplete = isComplete
        violations = Checker.violations(of: history).filter { isComplete || !$0.invariant.needsFinalState }
    }

    /// The figures and the verdict.
    var lines: [String] {
        let figures = Figures(history, violations).lines
        guard !isComplete else { return figures }
        let unchecked = Violation.Invariant.allCases.filter(\.needsFinalState).map(\.title)
        return figures.filter { line in !unchecked.contains { line.hasPrefix("\($0): ") } }
            + ["not checked, as no final state was read: \(unchecked.joined(separator: "; "))"]
    }
}

extension Violation.Invariant {
    fileprivate var needsFinalState: Bool {
        switch self {
        case .i2, .i4, .i5, .i6, .i7, .i8, .i10, .relations, .revert, .datasets, .outreach: true
        case .i1, .i3, .i17, .i18, .i19, .elections, .times, .lone, .run: false
        }
    }
}
