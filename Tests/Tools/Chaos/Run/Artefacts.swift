import ChaosChecker
import Foundation

/// The files that a run writes for later analysis.
struct Artefacts {
    let folder: String

    static let history = "history.jsonl"
    static let runSummary = "run.json"
    static let faults = "faults.json"
    static let final = "final.json"

    /// The history and the nodes' logs are on disk already.
    func write(_ checked: CheckedHistory, log: [String]) throws {
        let history = checked.history
        let encoder = JSONEncoder()
        encoder.outputFormatting = [.prettyPrinted, .sortedKeys]
        try encoder.encode(checked.violations).write(to: file("violations.json"))
        let runSummary = RunSummary(
            seed: history.seed, settings: history.settings, incidents: history.incidents)
        try encoder.encode(runSummary).write(to: file(Self.runSummary))
        try encoder.encode(history.faults).write(to: file(Self.faults))
        if checked.isComplete { try encoder.encode(history.final).write(to: file(Self.final)) }
        let lines = log + [""] + checked.lines
        try (lines.joined(separator: "\n") + "\n").write(to: file("timeline.txt"), atomically: true, encoding: .utf8)
        try TimelinePage(history, checked.violations, log: log).html.write(
            to: file("timeline.html"), atomically: true, encoding: .utf8)
    }

    /// Deletes the nodes' data, which is large and of no use after a successful run.
    func removeData() {
        for name in (try? FileManager.default.contentsOfDirectory(atPath: folder)) ?? [] {
            for data in ["data", RemovedData.name] {
                try? FileManager.default.removeItem(atPath: "\(folder)/\(name)/\(data)")
            }
        }
    }

    private func file(_ name: String) -> URL { URL(fileURLWithPath: "\(folder)/\(name)") }
}
