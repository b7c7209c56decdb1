import Foundation
import Testing

// A plain `swift test` runs all tests at once and without optimisation. Tests that cannot run that way carry one of
// these traits, and the variable below enables them. `Scripts/test` sets it to `real`, and with options to `yes`.

private let slowTests: String? = ProcessInfo.processInfo.environment["DMCHECK_SLOW_TESTS"]

extension Trait where Self == ConditionTrait {
    /// For tests that start nodes or depend on real time. They must run one at a time, or time-outs fire.
    package static var needsRealNodes: Self {
        .enabled(
            if: slowTests == "real" || slowTests == "yes", "needs real nodes or real time; Scripts/test --all runs it")
    }

    /// For simulations and measurements that take over about twenty seconds without optimisation.
    package static var longComputation: Self {
        .enabled(if: slowTests == "yes", "is a long computation; Scripts/test --all runs it")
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
