import Coordinator
import FoundationEssentials
import NIOCore
import ShardMessages
import Values

/// The runtime's source of time. Tests replace it.
package protocol NodeClock: Sendable {
    /// Whether time passes while the process is paused. If not, the node detects no pauses.
    var runsByItself: Bool { get }
    /// The current monotonic and wall-clock time.
    func now() -> Moment
    /// Returns when the monotonic clock has reached `deadline`; throws when the task is cancelled.
    func sleep(until deadline: Duration) async throws
    /// Runs `action` on `loop` at `deadline`, unless the returned function is called first.
    func schedule(
        at deadline: Duration, on loop: any EventLoop, _ action: @escaping @Sendable () -> Void
    ) -> @Sendable () -> Void
}

/// The machine's clocks.
package struct SystemClock: NodeClock {
    private let origin = ContinuousClock.now

    package init() {}

    package var runsByItself: Bool { true }

    package func now() -> Moment {
        Moment(
            monotonic: ContinuousClock.now - origin,
            wall: Timestamp(milliseconds: Int64((Date().timeIntervalSince1970 * 1000).rounded(.down)))
        )
    }

    package func sleep(until deadline: Duration) async throws {
        try await ContinuousClock().sleep(until: origin + deadline)
    }

    package func schedule(
        at deadline: Duration, on loop: any EventLoop, _ action: @escaping @Sendable () -> Void
    ) -> @Sendable () -> Void {
        let timer = loop.scheduleTask(in: TimeAmount(origin + deadline - .now), action)
        return { timer.cancel() }
    }
}
