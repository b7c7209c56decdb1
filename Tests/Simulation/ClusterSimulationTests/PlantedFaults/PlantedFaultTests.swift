import Foundation
import PlantedFaults
import Synchronization
import TestConditions
import Testing

@Suite("Planted faults", .longComputation)
struct PlantedFaultTests {
    /// The seed to try first, for faults that few seeds show. An outdated entry only makes the search slower.
    private static let hints: [PlantedFault: UInt64] = [.ignoreUndo: 6, .revertTooLittle: 3, .trustOlderLists: 2]

    /// The detectors and seeds whose control has begun. Many faults share one.
    private static let controls = Mutex<Set<String>>([])

    /// Those with a hint are kept, because they have been hard to find.
    static let wanted =
        ProcessInfo.processInfo.environment["DMCHECK_PLANTED_FAULT"].map { name in
            PlantedFault.allCases.filter { "\($0)" == name }
        }
        ?? Seeds.sample(PlantedFault.allCases, drawing: 10, keeping: Array(hints.keys))

    @Test("each violates an invariant, and the same seed without the fault violates none", arguments: wanted)
    func found(fault: PlantedFault) throws {
        let detector = fault.detector
        let first = Self.hints[fault] ?? 1
        for seed in [first] + (1...detector.lastSeed).filter({ $0 != first }) {
            let violations = try detector.run(seed, fault)
            guard let violation = violations.first(where: { $0.hasPrefix(fault.rule ?? "") }) else { continue }
            print("| \(fault) | \(detector.name) | seed \(seed) | \(violation.prefix { $0 != "\n" }.prefix(150)) |")
            guard Self.controls.withLock({ $0.insert("\(detector.name) \(seed)").inserted }) else { return }
            let violationsWithoutFault = try detector.run(seed, nil)
            #expect(violationsWithoutFault == [], "\(detector.name) without a fault, seed \(seed)")
            return
        }
        Issue.record("\(detector.name) does not find \(fault) with any seed up to \(detector.lastSeed)")
    }

    @Test("the table in the documentation lists each with the run that finds it")
    func documented() throws {
        let page = URL(filePath: #filePath).deletingLastPathComponent()
            .appending(path: "../../PlantedFaults.md").standardized
        let rows = try String(contentsOf: page, encoding: .utf8).split(separator: "\n")
        for fault in PlantedFault.allCases {
            let row = rows.first { $0.hasPrefix("| `\(fault)` |") }
            #expect(row?.contains("| `\(fault.detector.name)` |") == true, "the row of \(fault) in PlantedFaults.md")
        }
    }
}
