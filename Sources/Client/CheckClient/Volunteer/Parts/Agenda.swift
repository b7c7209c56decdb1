@_exported import SeededRandom

/// The time, and what a volunteer does next. Its parts add their effects here, so they need not know each other.
///
/// A step asks ``isDue(_:)`` before it acts. That also sets the wake-up, so no condition stands a second time for waking.
struct Agenda: Sendable {
    private(set) var now: Double = 0
    /// When the process last continued after a sleep.
    private(set) var wokeAt: Double = -.infinity
    private var jitter: SplitMix64
    /// The calls without an answer. Their numbers are below `nextCall`.
    private var calls: [CallID: VolunteerCall] = [:]
    private var nextCall: Int = 0
    /// Empty between two inputs.
    private var effects: [VolunteerEffect] = []
    /// The time of the runner's timer, if one is set.
    private var timer: Double?
    /// The earliest time for which a step of this round waits. It is after `now`.
    private var nextDue: Double = .infinity

    init(seed: UInt64) { jitter = SplitMix64(seed: seed) }

    // MARK: Time

    /// Returns whether the process has slept, which a late timer shows.
    mutating func advance(to time: Double) -> Bool {
        now = time
        guard let timer, now > max(timer, wokeAt) + Limits.sleepSeconds else { return false }
        wokeAt = now
        return true
    }

    /// Whether failures are expected: requests have timed out during a sleep, and the network needs a moment to return.
    var hasJustWoken: Bool { now < wokeAt + Limits.shownWaitSeconds }

    mutating func noteEndOfTimer() { timer = nil }

    /// Whether a step's time has come. If it has not, the volunteer wakes then. `nil` stands for never.
    mutating func isDue(_ time: Double?) -> Bool {
        wake(at: time)
        return time ?? .infinity <= now
    }

    mutating func wake(at time: Double?) {
        if let time, time > now { nextDue = min(nextDue, time) }
    }

    /// Forgets the waits of the last round of steps.
    mutating func beginRound() { nextDue = .infinity }

    /// Asks for a wake-up at the end of the shortest wait.
    mutating func setTimer() {
        guard nextDue.isFinite, nextDue != timer else { return }
        timer = nextDue
        emit(.wake(at: nextDue))
    }

    mutating func random(in range: ClosedRange<Double>) -> Double { .random(in: range, using: &jitter) }

    // MARK: Effects

    var effectCount: Int { effects.count }

    mutating func emit(_ effect: VolunteerEffect) { effects.append(effect) }

    mutating func say(_ notice: VolunteerNotice) { emit(.say(notice)) }

    mutating func call(_ call: VolunteerCall) {
        let id = CallID(rawValue: nextCall)
        nextCall += 1
        calls[id] = call
        emit(.call(id, call))
    }

    mutating func takeCall(_ id: CallID) -> VolunteerCall? { calls.removeValue(forKey: id) }

    mutating func takeEffects() -> [VolunteerEffect] { exchange(&effects, with: []) }
}
