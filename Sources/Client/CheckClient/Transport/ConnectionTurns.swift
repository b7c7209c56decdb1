import Synchronization

/// Lets the long polls of an idle volunteer and its occasional other calls follow each other, so that they need only one
/// connection.
///
/// Nobody waits without a limit. So a call that hangs costs a second connection, and holds up no work.
package final class ConnectionTurns: Sendable {
    /// The next call goes ahead when this one has called `finish()`.
    package typealias Turn = AsyncStream<Void>.Continuation

    /// It finishes with the turn of the last caller.
    private let last: Mutex<AsyncStream<Void>?> = Mutex(nil)

    package init() {}

    /// Waits for the end of the poll that is under way, if there is one.
    package func betweenPolls() async -> Turn {
        await next(waitingAtMost: Double(Limits.idlePollSeconds.longest) + 2 * Limits.connectionTurnSeconds)
    }

    /// Waits for the calls that have queued during the last poll.
    package func forPoll() async -> Turn { await next(waitingAtMost: Limits.connectionTurnSeconds) }

    private func next(waitingAtMost seconds: Double) async -> Turn {
        let (end, turn) = AsyncStream.makeStream(of: Void.self)
        if let previous = last.withLock({ exchange(&$0, with: end) }) {
            // After the deadline, the caller goes ahead.
            try? await withDeadline(seconds: seconds) { for await _ in previous {} }
        }
        return turn
    }
}

extension ClusterClient {
    /// Makes a call that can wait some seconds for the connection of a long poll.
    package func sendBetweenPolls<Answer>(_ call: Call<Answer>) async throws(ClientError) -> Answer {
        let turn = await turns.betweenPolls()
        defer { turn.finish() }
        return try await send(call)
    }
}
