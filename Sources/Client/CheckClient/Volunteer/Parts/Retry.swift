/// The retry state of one kind of call.
struct Retry: Sendable {
    private(set) var inFlight = false
    /// The earliest time for the next attempt.
    private var notBefore = -Double.infinity
    private var failures = 0
    /// When the call has had no result for too long, counted from its first attempt; `nil` once it has one.
    private(set) var overdueAt: Double?

    var hasFailed: Bool { failures > 0 }

    /// When the call may be made; `nil` while it is under way.
    var readyAt: Double? { inFlight ? nil : notBefore }

    mutating func send(_ call: VolunteerCall, in agenda: inout Agenda) {
        inFlight = true
        overdueAt = overdueAt ?? agenda.now + Limits.overdueSeconds
        agenda.call(call)
    }

    mutating func sendIfDue(_ call: VolunteerCall, in agenda: inout Agenda) {
        if agenda.isDue(readyAt) { send(call, in: &agenda) }
    }

    mutating func succeeded() {
        inFlight = false
        failures = 0
        overdueAt = nil
    }

    /// Delays the next attempt by `seconds`.
    mutating func pause(_ seconds: Double, now: Double) {
        inFlight = false
        notBefore = now + max(0, seconds)
    }

    /// Schedules a retry after `Retry-After`, or else with exponential back-off. Up to 25 % jitter is added, so that
    /// volunteers do not retry at the same moment.
    mutating func retry(after error: ClientError, in agenda: inout Agenda) {
        // The volunteer registers again first, which is delay enough.
        guard error.kind != .unauthenticated else { return pause(0, now: agenda.now) }

        let doubled = min(Limits.longestPauseSeconds, Limits.firstPauseSeconds * Double(1 << min(failures, 10)))
        failures += 1
        pause((error.retryAfter ?? doubled) * agenda.random(in: 1...1.25), now: agenda.now)
    }
}
