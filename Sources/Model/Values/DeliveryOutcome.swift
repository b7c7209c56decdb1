import Coding

/// Whether a failed mutation may have been applied.
package enum DeliveryOutcome: String, Hashable, Sendable, CodedByProxy { case notApplied, unknown }
