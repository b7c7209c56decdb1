/// The machine of a simulated member: its drifting clock and its failures.
struct SimulatedMachine {
    enum Condition: Equatable {
        case running
        case paused
        case crashed
    }

    var condition = Condition.running
    /// Counts restarts, so that events for an earlier process are not delivered.
    var life = 0
    /// The time of its next timer, or the maximum value if there is none.
    var wakeAt = Int64.max
    /// Added to everything that it sends and receives, in nanoseconds.
    var slowness: Int64 = 0
    /// The initial reading of its clock, in nanoseconds.
    let origin: Int64
    /// The drift of its clock in parts per million. Positive means fast.
    let drift: Int64

    init(origin: Int64, drift: Int64) {
        self.origin = origin
        self.drift = drift
    }

    func local(_ time: Int64) -> Duration {
        .nanoseconds(origin + time + time / 1_000_000 * drift)
    }

    /// The earliest global time at which its clock has reached `local`.
    func global(_ local: Duration) -> Int64 {
        let (seconds, attoseconds) = local.components
        let elapsed = seconds * 1_000_000_000 + attoseconds / 1_000_000_000 - origin
        return elapsed / (1_000_000 + drift) * 1_000_000 + elapsed % (1_000_000 + drift) + 1
    }
}
