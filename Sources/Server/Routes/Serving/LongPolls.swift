import Coordinator
import HTTPServer
import Networking
import ShardMessages
import Synchronization
import Values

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
