import Checks

/// The failure of a command or query: it was not executed, or its outcome is unknown.
package struct Loss: Error, Hashable, Sendable {
    package enum Reason: String, Hashable, Sendable { case noLeader, overloaded, tooLarge, fault }
    package let reason: Reason
    /// Whether it may have been executed anyway.
    package let outcome: DeliveryOutcome

    package init(reason: Reason, outcome: DeliveryOutcome) {
        self.reason = reason
        self.outcome = outcome
    }

    static let noLeader = Loss(reason: .noLeader, outcome: .notApplied)
    static let overloaded = Loss(reason: .overloaded, outcome: .notApplied)
    static let deposed = Loss(reason: .noLeader, outcome: .unknown)
    static let tooLarge = Loss(reason: .tooLarge, outcome: .notApplied)
    static let fault = Loss(reason: .fault, outcome: .unknown)

    /// The refusal returned to the caller.
    var refusal: Refusal {
        switch reason {
        case .noLeader, .overloaded: .unavailable(outcome, retryAfterSeconds: Limits.busyRetrySeconds)
        case .tooLarge: .invalidFields(field: "body", detail: "too much for one command")
        case .fault: .internalError("the shard's store failed")
        }
    }
}
