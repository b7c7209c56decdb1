import Synchronization

/// Detects a pause of the whole process, such as SIGSTOP or a suspended machine.
///
/// Calls that arrive during a pause wait in socket buffers. Their clients may have timed out and sent the opposite call
/// to another node since. So a call that may have waited must not change anything.
package final class PauseDetector: Sendable {
    private struct State {
        /// When the process was last known to run.
        var lastBeat: ContinuousClock.Instant?
        /// When the last pause ended.
        var end: ContinuousClock.Instant?
    }

    /// The shortest gap that counts as a pause: longer than scheduling delays, shorter than client timeouts.
    private static let shortest = Duration.seconds(2)
    /// Time allowed after a pause for reading the calls buffered during it.
    private static let reading = Duration.seconds(1)

    private let clock: @Sendable () -> ContinuousClock.Instant
    private let state = Mutex(State())

    /// - Parameter clock: a clock that keeps running while the process is paused.
    package init(clock: @escaping @Sendable () -> ContinuousClock.Instant = { .now }) { self.clock = clock }

    package var now: ContinuousClock.Instant { clock() }

    /// Records a heartbeat. Call it several times per ``shortest``, from a thread that never blocks.
    func beat() { state.withLock { beat(&$0) } }

    /// Whether a call read at `instant` may have been delayed by a pause, before or after it was read.
    func mayHaveDelayed(callReadAt instant: ContinuousClock.Instant) -> Bool {
        state.withLock { state in
            beat(&state)
            return state.end.map { instant < $0 + Self.reading } ?? false
        }
    }

    private func beat(_ state: inout State) {
        let now = clock()
        if let last = state.lastBeat, now - last > Self.shortest { state.end = now }
        state.lastBeat = now
    }
}
