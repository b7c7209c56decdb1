import Coordinator
import HTTPServer
import NIOCore
import Synchronization

/// Serves the clients that only wait for work in batches, so that they cost less (I24).
///
/// Most of such a call's cost is its messages to other nodes: the forwarded call, and the heartbeats that confirm a read.
/// Calls that start together share those messages' writes and wake-ups. So the next calls of a client that was sent away for
/// long start at a common tick. Reports and renewals never wait.
package final class WaitingCrowd: Sendable {
    private static let tick: TimeAmount = .milliseconds(100)
    /// The shortest retry delay with which a client counts as waiting.
    private static let shortestRetrySeconds: Int = 10
    /// Beyond so many, all are forgotten. Those that still wait come back with their next empty answer.
    package static let limit: Int = 32_768

    /// A caller includes the hash of its secret, so nobody can delay another client.
    private let waiting: Mutex<Set<Caller>> = Mutex([])

    package init() {}

    /// Takes note of the answer to a lease request. A lease or a short delay ends the client's wait.
    package func note(_ answer: Answer, to caller: Caller) {
        guard answer.status == 200 else { return }
        let seconds: Int = answer.headers.first { $0.name == "Retry-After" }.flatMap { Int($0.value) } ?? 0
        waiting.withLock { waiting in
            if seconds < Self.shortestRetrySeconds {
                waiting.remove(caller)
            } else {
                if waiting.count >= Self.limit { waiting.removeAll() }
                waiting.insert(caller)
            }
        }
    }

    /// When a call that arrives `now` should start; `nil` if at once.
    package func start(ofCallBy caller: Caller, to owner: RouteOwner, at now: NIODeadline) -> NIODeadline? {
        guard owner == .callersHome, waiting.withLock({ $0.contains(caller) }) else { return nil }
        let tick = UInt64(Self.tick.nanoseconds)
        return .uptimeNanoseconds((now.uptimeNanoseconds / tick + 1) * tick)
    }
}
