import Synchronization
import Values

/// The origin of a call.
package struct HTTPPeer: Sendable {
    package enum Way: Sendable {
        case direct
        /// Through a trusted proxy, which has given the client's address.
        case proxyNamingClient
        /// From a trusted proxy's address, without that of a client.
        case proxyWithoutClient
    }

    /// The IP address. Behind a trusted proxy, the client address that the proxy reports.
    package let address: String
    /// The key for per-source limits.
    package let source: Source
    /// Whether the connection is local. A direct request on it needs no token for the dashboard and the metrics.
    package var isLoopback: Bool
    /// Whether a call with a wrong token came over the same connection before.
    package var hasSentWrongToken = false
    package var way: Way = .direct

    package init(address: String) {
        let parsed = InternetAddress(address)
        self.address = address
        source = parsed.map { Source($0) } ?? .local
        isLoopback = parsed?.isLoopback ?? false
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
