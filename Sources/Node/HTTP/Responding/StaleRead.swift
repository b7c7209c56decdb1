import Synchronization

/// The task-local state of a call with `consistency=stale`. All its coordinator requests become stale reads, and their
/// staleness bounds are collected here.
final class StaleRead: Sendable {
    /// The state of the current call; `nil` for linearizable reads.
    @TaskLocal static var current: StaleRead?

    private let seconds = Mutex(0)

    /// Records the staleness bound of one part of the response. The maximum is kept.
    func note(_ seconds: Int) { self.seconds.withLock { $0 = max($0, seconds) } }

    /// Adds the staleness header to a response.
    func marked(_ answer: Answer) -> Answer {
        answer.with("X-Dmcheck-Staleness-Seconds", String(seconds.withLock { $0 }))
    }
}
