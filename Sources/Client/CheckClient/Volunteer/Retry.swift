@_exported import SeededRandom

/// The retry state of one kind of call.
struct Retry: Sendable {
    private(set) var inFlight = false
    /// The earliest time for the next attempt.
    private(set) var notBefore = -Double.infinity
    private var failures = 0

    /// When the call may be made; `nil` while it is under way.
    var readyAt: Double? { inFlight ? nil : notBefore }

    mutating func begin() { inFlight = true }

    mutating func succeeded() {
        inFlight = false
        failures = 0
    }

    /// Delays the next attempt by `seconds`.
    mutating func pause(_ seconds: Double, now: Double) {
        inFlight = false
        notBefore = now + max(0, seconds)
    }

    /// Schedules a retry after `Retry-After`, or else with exponential back-off. Up to 25 % jitter is added, so that
    /// volunteers do not retry at the same moment.
    mutating func failed(retryAfter: Double?, now: Double, jitter: inout SplitMix64) {
        let doubled = min(Limits.longestPauseSeconds, Limits.firstPauseSeconds * Double(1 << min(failures, 10)))
        failures += 1
        pause((retryAfter ?? doubled) * Double.random(in: 1...1.25, using: &jitter), now: now)
    }
}
