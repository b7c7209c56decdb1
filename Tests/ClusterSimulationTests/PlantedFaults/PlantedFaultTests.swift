import ClusterSimulation
import Foundation
import PlantedFaults
import Synchronization
import Testing

@Suite("Planted faults")
struct PlantedFaultTests {
    /// The search for a fault tries the seeds from 1 to this one.
    private static let lastSeed: UInt64 = 40

    /// Faults that no known seed shows. They are searched only when `DMCHECK_PLANTED_FAULT` names them.
    ///
    /// - `forgetCancel` needs a cancellation to overtake its grant. `OvertakingTests` arranges that.
    /// - `endLaterRegistrations` needs one of two calls to unregister to lose a step and go on later.
    /// - `readWithoutAsking` needs a leader that still answers after another one was elected. The simulation of
    ///   consensus finds the same fault (`readWithoutRound`).
    private static let elusive: Set<PlantedFault> = [.forgetCancel, .endLaterRegistrations, .readWithoutAsking]

    /// The seed to try first, for faults that few seeds show. An outdated entry only makes the search slower.
    private static let hints: [PlantedFault: UInt64] = [.forgetTombstone: 5, .ignoreUndo: 3, .revertTooLittle: 3]

    /// The scenarios and seeds whose control has begun. Many faults share one.
    private static let controls = Mutex<Set<String>>([])

    static let wanted = PlantedFault.allCases.filter { fault in
        ProcessInfo.processInfo.environment["DMCHECK_PLANTED_FAULT"].map { $0 == "\(fault)" }
            ?? !elusive.contains(fault)
    }

    @Test("each violates an invariant, and the same seed without the fault violates none", arguments: wanted)
    func found(fault: PlantedFault) {
        let (name, control) = fault.scenario
        var faulty = control
        faulty.fault = fault
        let first = Self.hints[fault] ?? 1
        for seed in [first] + (1...Self.lastSeed).filter({ $0 != first }) {
            let violations = Self.violations(faulty, seed: seed)
            guard let violation = violations.first(where: { $0.hasPrefix(fault.rule ?? "") }) else { continue }
            print("| \(fault) | \(name) | seed \(seed) | \(violation.prefix { $0 != "\n" }.prefix(150)) |")
            guard Self.controls.withLock({ $0.insert("\(name) \(seed)").inserted }) else { return }
            #expect(Self.violations(control, seed: seed) == [], "\(name) without a fault, seed \(seed)")
            return
        }
        Issue.record("no seed up to \(Self.lastSeed) shows \(fault)")
    }

    /// An error that ends the run counts as a violation.
    private static func violations(_ scenario: Scenario, seed: UInt64) -> [String] {
        do {
            return try scenario.run(seed: seed).violations
        } catch {
            return ["the run cannot go on: \(error)"]
        }
    }
}
