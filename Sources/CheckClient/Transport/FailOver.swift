/// The retry policy of one call: which node to try next, and when. It does no I/O.
///
/// Each round tries every node once, and rounds repeat until the deadline. The pause between rounds follows
/// `Retry-After`, or else doubles.
package struct FailOver: Sendable {
    /// How an attempt failed.
    package enum Failure: Hashable, Sendable {
        /// No connection, or no answer in time.
        case unreachable
        /// The TLS handshake failed. Retrying this node cannot help.
        case untrusted
        /// This node cannot serve it now (503, 504); another may.
        case unavailable(retryAfter: Double?)
        /// The caller is rate limited (429), so it waits instead of trying another node.
        case limited(retryAfter: Double?)
    }

    /// What to do after a failure.
    package enum Step: Hashable, Sendable {
        /// Try this node at once.
        case send(node: Int)
        /// Wait, then try this node.
        case wait(seconds: Double, node: Int)
        /// Fail the call.
        case giveUp
    }

    /// The node that is tried now.
    package private(set) var node: Int
    private let nodes: Int
    private let deadline: Double
    private var triedInRound = 1
    private var untrustedInRound = 0
    private var round = 0
    private var asked: Double?

    /// Starts with node `first`. Times are seconds of a monotonic clock.
    package init(nodes: Int, first: Int, now: Double, patience: Double) {
        precondition(nodes > 0, "a client has a node to talk to")
        self.nodes = nodes
        node = first % nodes
        deadline = now + patience
    }

    /// Returns the next step after a failure.
    package mutating func after(_ failure: Failure, now: Double) -> Step {
        switch failure {
        case .limited(let retryAfter):
            return pause(retryAfter ?? backoff, now: now)
        case .unavailable(let retryAfter):
            if let retryAfter { asked = max(asked ?? 0, retryAfter) }
        case .untrusted: untrustedInRound += 1
        case .unreachable: break
        }
        node = (node + 1) % nodes
        if triedInRound < nodes {
            triedInRound += 1
            return .send(node: node)
        }
        guard untrustedInRound < nodes else { return .giveUp }
        return pause(asked ?? backoff, now: now)
    }

    private var backoff: Double {
        min(Limits.longestPauseSeconds, Limits.firstPauseSeconds * Double(1 << min(round, 10)))
    }

    private mutating func pause(_ seconds: Double, now: Double) -> Step {
        let seconds = max(0, seconds)
        guard now + seconds <= deadline else { return .giveUp }
        round += 1
        triedInRound = 1
        untrustedInRound = 0
        asked = nil
        return .wait(seconds: seconds, node: node)
    }
}
