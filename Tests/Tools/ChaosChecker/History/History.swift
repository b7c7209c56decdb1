import Foundation

/// The complete record of a run.
package struct History: Codable, Sendable {
    package var seed: UInt64
    package var settings: Settings
    package var calls: [Call]
    package var faults: [FaultRecord]
    package var final: FinalState
    /// Problems that the run noticed itself, such as an unexpected exit or a failed restart.
    package var incidents: [String]

    package init(
        seed: UInt64 = 0, settings: Settings, calls: [Call] = [], faults: [FaultRecord] = [],
        final: FinalState = FinalState(), incidents: [String] = []
    ) {
        self.seed = seed
        self.settings = settings
        self.calls = calls
        self.faults = faults
        self.final = final
        self.incidents = incidents
    }
}
