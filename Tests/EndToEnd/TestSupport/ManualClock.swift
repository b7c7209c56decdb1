import Coordinator
import NIOCore
import Routes
import ShardMessages
import Synchronization
import Values

/// A manually advanced clock, for testing a whole node in virtual time.
package final class ManualClock: NodeClock {
    private struct Sleeper {
        let id: UInt64
        let deadline: Duration
        /// Its argument says whether the time has come.
        let wake: @Sendable (Bool) -> Void
    }

    private struct State {
        var moment: Moment
        var nextID: UInt64 = 0
        var sleepers: [Sleeper] = []
        /// Sleeps that were cancelled before they were registered.
        var cancelled: Set<UInt64> = []
    }

    private let state: Mutex<State>

    /// Starts at `wall`, by default 2026-01-01 00:00 UTC.
    package init(wall: Timestamp = Timestamp(milliseconds: 1_767_225_600_000)) {
        state = Mutex(State(moment: Moment(monotonic: .zero, wall: wall)))
    }

    package var runsByItself: Bool { false }

    package func now() -> Moment { state.withLock { $0.moment } }

    /// Sets only the wall clock back.
    package func setBack(seconds: Int) { state.withLock { $0.moment.wall = $0.moment.wall.adding(seconds: -seconds) } }

    /// Advances both clocks and wakes the sleepers that are due.
    package func advance(by duration: Duration) {
        let woken = state.withLock { state in
            let milliseconds =
                duration.components.seconds * 1000 + duration.components.attoseconds / 1_000_000_000_000_000
            state.moment.monotonic += duration
            state.moment.wall = Timestamp(milliseconds: state.moment.wall.milliseconds + milliseconds)
            let now = state.moment.monotonic
            let woken = state.sleepers.filter { $0.deadline <= now }
            state.sleepers.removeAll { $0.deadline <= now }
            return woken
        }
        for sleeper in woken { sleeper.wake(true) }
    }

    package func sleep(until deadline: Duration) async throws {
        let id = state.withLock { state in
            state.nextID += 1
            return state.nextID
        }
        let reached = await withTaskCancellationHandler {
            await withCheckedContinuation { continuation in
                let answer: Bool? = state.withLock { state in
                    if state.cancelled.remove(id) != nil { return false }
                    if deadline <= state.moment.monotonic { return true }
                    state.sleepers.append(Sleeper(id: id, deadline: deadline) { continuation.resume(returning: $0) })
                    return nil
                }
                if let answer { continuation.resume(returning: answer) }
            }
        } onCancel: {
            let sleeper: Sleeper? = state.withLock { state in
                guard let position = state.sleepers.firstIndex(where: { $0.id == id }) else {
                    state.cancelled.insert(id)
                    return nil
                }
                return state.sleepers.remove(at: position)
            }
            sleeper?.wake(false)
        }
        state.withLock { _ = $0.cancelled.remove(id) }
        if !reached { throw CancellationError() }
    }

    package func schedule(
        at deadline: Duration, on loop: any EventLoop, _ action: @escaping @Sendable () -> Void
    ) -> @Sendable () -> Void {
        // Without a task in between, the loop has the action before anything that follows the advance.
        let id: UInt64? = state.withLock { state in
            guard deadline > state.moment.monotonic else { return nil }
            state.nextID += 1
            state.sleepers.append(Sleeper(id: state.nextID, deadline: deadline) { _ in loop.execute(action) })
            return state.nextID
        }
        if id == nil { loop.execute(action) }
        return { self.state.withLock { $0.sleepers.removeAll { $0.id == id } } }
    }
}
