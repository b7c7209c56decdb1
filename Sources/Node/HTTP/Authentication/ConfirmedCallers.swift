import Coordinator
import Synchronization

/// A cache of recently authenticated callers. Their bodies are read without first querying their home shard, and the
/// rate limit for unknown tokens does not apply to them.
///
/// The cache grants nothing else. Every call is still authenticated when it is executed, so a client that was reset is
/// refused after its body is read. Only hashes of secrets are stored.
final class ConfirmedCallers: Sendable {
    private struct State {
        var recent: Set<Caller> = []
        var earlier: Set<Caller> = []
        var since: Int64 = 0
    }

    /// Maximum number of callers in each of the two generations. An entry takes about 100 bytes.
    private static let limit = 32_768
    /// How long a generation lasts. A volunteer works on a list for up to 20 minutes before it sends the next body.
    private static let milliseconds: Int64 = 30 * 60_000
    private let state = Mutex(State())

    func contains(_ caller: Caller, at now: Int64) -> Bool {
        state.withLock { state in
            Self.age(&state, at: now)
            return state.recent.contains(caller) || state.earlier.contains(caller)
        }
    }

    func insert(_ caller: Caller, at now: Int64) {
        state.withLock { state in
            Self.age(&state, at: now)
            state.recent.insert(caller)
        }
    }

    func remove(_ caller: Caller) {
        state.withLock { state in
            state.recent.remove(caller)
            state.earlier.remove(caller)
        }
    }

    private static func age(_ state: inout State, at now: Int64) {
        let generations = (now - state.since) / milliseconds
        guard generations > 0 || state.recent.count >= limit else { return }
        state.earlier = generations > 1 ? [] : state.recent
        state.recent = []
        state.since = now
    }
}
