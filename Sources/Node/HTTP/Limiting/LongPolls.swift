import Checks
import Coordinator
import Synchronization

/// Limits the long polls on this node. Each source has a quota, and each client a smaller one. Beyond a quota, the
/// oldest poll is ended.
final class LongPolls: Sendable {
    private struct State {
        var number: UInt64 = 0
        var ends: [UInt64: @Sendable () -> Void] = [:]
        var sources = SlotPool<UInt64, Source>(limit: CommonLimits.longPolls, share: HTTPLimits.longPollsPerSource)
        var clients = SlotPool<UInt64, Caller>(limit: CommonLimits.longPolls, share: HTTPLimits.longPollsPerClient)

        /// Frees a poll's slot. Returns its cancel function, or `nil` if it was already removed.
        mutating func remove(_ number: UInt64) -> (@Sendable () -> Void)? {
            sources.leave(number)
            clients.leave(number)
            return ends.removeValue(forKey: number)
        }
    }

    private let state = Mutex(State())

    /// Runs `work`, and cancels it if a newer poll evicts it, the client disconnects or the node shuts down.
    ///
    /// - Returns: the result, and whether the poll was evicted.
    func wait<Value: Sendable>(
        for client: Caller, from source: Source, _ work: @escaping @Sendable () async -> Value
    ) async -> (value: Value, wasEvicted: Bool) {
        let task = Task { await work() }
        let (number, losers) = state.withLock { state in
            state.number += 1
            let number = state.number
            state.ends[number] = { task.cancel() }
            var losers: [@Sendable () -> Void] = []
            if case .instead(of: let other) = state.clients.enter(number, of: client), let end = state.remove(other) {
                losers.append(end)
            }
            if case .instead(of: let other) = state.sources.enter(number, of: source), let end = state.remove(other) {
                losers.append(end)
            }
            return (number, losers)
        }
        for end in losers { end() }
        let presence = PeerPresence.current
        presence?.whenGone { task.cancel() }
        defer { presence?.whenGone(nil) }
        let value = await withTaskCancellationHandler {
            await task.value
        } onCancel: {
            task.cancel()
        }
        return (value, state.withLock { $0.remove(number) } == nil)
    }
}

/// Signals that the peer has disconnected or the node is shutting down, so that a long poll can end early.
///
/// The lock is held only for an assignment.
package final class PeerPresence: Sendable {
    private struct State {
        var isGone = false
        var whenGone: (@Sendable () -> Void)?
    }

    private let state = Mutex(State())
    /// Called with `true` when a long poll begins and with `false` when it ends.
    private let waits: @Sendable (Bool) -> Void

    /// The presence of the peer whose request the current task answers.
    @TaskLocal package static var current: PeerPresence?

    package init(waits: @escaping @Sendable (Bool) -> Void = { _ in }) { self.waits = waits }

    /// Sets the callback to run once when the peer closes its side or the node shuts down. Runs it immediately if that
    /// has already happened. Replaces the previous callback.
    func whenGone(_ body: (@Sendable () -> Void)?) {
        waits(body != nil)
        let isGone = state.withLock { state in
            state.whenGone = state.isGone ? nil : body
            return state.isGone
        }
        if isGone { body?() }
    }

    var isGone: Bool { state.withLock { $0.isGone } }

    func end() {
        let body = state.withLock { state in
            state.isGone = true
            defer { state.whenGone = nil }
            return state.whenGone
        }
        body?()
    }
}
