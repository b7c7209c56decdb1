import Foundation
import Synchronization
import Testing

/// Runs a simulation with several seeds, and says how to repeat one that fails.
///
/// - `DMCHECK_FIRST_SEED` replaces a test's fixed seeds by new ones. `Scripts/test --all` derives it from the code.
/// - `DMCHECK_SEEDS` replaces their number, and leaves out the seeds that once failed.
/// - `DMCHECK_SCENARIO_SECONDS` runs seeds until that time is over. `Scripts/test --long` sets it.
package enum Seeds {
    /// The time for each simulation in a long run.
    private static let budget: Duration? = number("DMCHECK_SCENARIO_SECONDS").map { .seconds($0) }

    /// Whether measurements should have their full size.
    package static var isLongRun: Bool { budget != nil }

    /// Runs the seeds that once failed, and then `count` seeds from `first` on.
    package static func each(
        _ count: Int, from first: UInt64, failedOnce: [UInt64] = [], run: (UInt64) throws -> Void
    ) throws {
        var series = series(count, from: first, failedOnce: failedOnce)
        while let seed = series.next(at: .now) {
            let attempt = SeededRun(seed: seed)
            defer { attempt.end() }
            try withKnownIssue(isIntermittent: true) {
                do { try run(seed) } catch let shortfall as TooLittleActivity { try series.discount(for: shortfall) }
            } matching: {
                attempt.observe($0)
            }
        }
    }

    /// The same for a simulation that awaits.
    package static func each(
        _ count: Int, from first: UInt64, failedOnce: [UInt64] = [], run: (UInt64) async throws -> Void
    ) async throws {
        var series = series(count, from: first, failedOnce: failedOnce)
        while let seed = series.next(at: .now) {
            let attempt = SeededRun(seed: seed)
            defer { attempt.end() }
            try await withKnownIssue(isIntermittent: true) {
                do { try await run(seed) } catch let shortfall as TooLittleActivity {
                    try series.discount(for: shortfall)
                }
            } matching: {
                attempt.observe($0)
            }
        }
    }

    /// For very short simulations: the many seeds that one seed stands for. The blocks of successive seeds do not overlap.
    package static func block(_ seed: UInt64, of size: UInt64) -> Range<UInt64> {
        let first = ((seed &- 1) &* size &+ 1) % (UInt64.max / 4)
        return first..<first + size
    }

    /// For a test that multiplies its cases: those to keep, such as the ones that once failed, and `count` others that the
    /// seed draws. Without `DMCHECK_FIRST_SEED`, and in a long run, it returns all of them.
    package static func sample<Case: Equatable>(_ cases: [Case], drawing count: Int, keeping kept: [Case] = [])
        -> [Case]
    {
        guard let seed = number("DMCHECK_FIRST_SEED"), !isLongRun else { return cases }
        return SeedSeries.sample(cases, drawing: count, keeping: kept, seed: seed)
    }

    /// A floor on what a run has exercised, below which it proves too little. Check it after the run's guarantees.
    ///
    /// A fixed seed fails below the floor. A new seed may miss it by chance, so one more seed runs in its place.
    package static func requireActivity(_ isEnough: Bool, _ counted: @autoclosure () -> String) throws {
        guard !isEnough else { return }
        let shortfall = TooLittleActivity(counted: counted())
        print("\(Test.current?.name ?? ""): \(shortfall)")
        throw shortfall
    }

    /// The number in an environment variable. It is small enough that additions cannot overflow.
    package static func number(_ variable: String) -> UInt64? {
        ProcessInfo.processInfo.environment[variable].flatMap { UInt64($0) }.map { min($0, UInt64.max / 4) }
    }

    private static func series(_ count: Int, from first: UInt64, failedOnce: [UInt64]) -> SeedSeries {
        let chosenFirst = number("DMCHECK_FIRST_SEED")
        let chosenCount = number("DMCHECK_SEEDS").map(Int.init)
        return SeedSeries(
            failedOnce: chosenCount == nil ? failedOnce : [], first: chosenFirst ?? first,
            count: chosenCount ?? (budget == nil ? count : .max), deadline: budget.map { .now + $0 },
            areFixed: chosenFirst == nil && chosenCount == nil && budget == nil)
    }
}

/// The run of one seed. It prints its beginning and its end, from which `Scripts/test` finds the seed of a crash.
private final class SeededRun: Sendable {
    private let command: String
    private let hasFailed: Atomic<Bool> = Atomic(false)

    init(seed: UInt64) {
        let test = (Test.current?.id.nameComponents ?? []).joined(separator: "/").prefix { $0 != "(" }
        command = "DMCHECK_FIRST_SEED=\(seed) DMCHECK_SEEDS=1 Scripts/test --filter '\(test)\\b'"
        print("seed begins: \(command)")
    }

    /// Notes an issue of the run. Returns that it is not a known one, so that it still fails the test.
    func observe(_: Issue) -> Bool {
        hasFailed.store(true, ordering: .relaxed)
        return false
    }

    func end() {
        if hasFailed.load(ordering: .relaxed) { Issue.record("to repeat: \(command)") }
        print("seed ends: \(command)")
    }
}
