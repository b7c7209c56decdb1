import Synchronization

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
    package func whenGone(_ body: (@Sendable () -> Void)?) {
        waits(body != nil)
        let isGone = state.withLock { state in
            state.whenGone = state.isGone ? nil : body
            return state.isGone
        }
        if isGone { body?() }
    }

    package var isGone: Bool { state.withLock { $0.isGone } }

    func end() {
        let body = state.withLock { state in
            state.isGone = true
            defer { state.whenGone = nil }
            return state.whenGone
        }
        body?()
    }
}
