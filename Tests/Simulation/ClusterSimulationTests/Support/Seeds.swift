import Foundation

/// Which seeds a scenario is run with.
enum Seeds {
    /// The time for each scenario in a long run (`Scripts/test --long`).
    static let budget = number("DMCHECK_SCENARIO_SECONDS").map { Duration.seconds($0) }

    /// Runs `count` seeds starting at `first`. `DMCHECK_SEEDS` and `DMCHECK_FIRST_SEED` override them. With a budget, it
    /// runs seeds until that is used up, and at least one.
    static func each(
        _ count: Int, from first: UInt64, scenario: String = #function, run: (UInt64) throws -> Void
    ) rethrows {
        let first = number("DMCHECK_FIRST_SEED") ?? first
        let count = number("DMCHECK_SEEDS") ?? (budget == nil ? UInt64(count) : .max)
        let began = ContinuousClock.now
        var seed = first
        repeat {
            try run(seed)
            seed += 1
        } while seed - first < count && budget.map { began.duration(to: .now) < $0 } ?? true
        if budget != nil { print("\(scenario): \(seed - first) seeds from \(first)") }
    }

    private static func number(_ variable: String) -> UInt64? {
        // Use half of the range, so that additions cannot overflow.
        ProcessInfo.processInfo.environment[variable].flatMap { UInt64($0) }.map { min($0, UInt64.max / 4) }
    }
}
