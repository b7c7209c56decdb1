import Foundation
import Testing

// A plain `swift test` runs all tests at once and without optimisation. Tests that cannot run that way carry one of
// these traits, and are skipped unless the variable below is set. `Scripts/test` sets it.

private let runsSlowTests: Bool = ProcessInfo.processInfo.environment["DMCHECK_SLOW_TESTS"] == "yes"

extension Trait where Self == ConditionTrait {
    /// For tests that start nodes or depend on real time. They must run one at a time, or time-outs fire.
    package static var needsRealNodes: Self {
        .enabled(if: runsSlowTests, "needs real nodes or real time; Scripts/test runs it")
    }

    /// For simulations and measurements that take minutes without optimisation.
    package static var longComputation: Self {
        .enabled(if: runsSlowTests, "is a long computation; Scripts/test runs it")
    }
}

/// Whether the simulated modules were compiled with optimisation, so that simulations can run at full size.
package var isOptimised: Bool {
    #if DEBUG
        false
    #else
        true
    #endif
}
