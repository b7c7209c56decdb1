import Coordinator
import Synchronization

/// Executes the coordinator's calls. The node's runtime and test doubles implement it.
package protocol CallPerforming: Sendable {
    /// Answers once the call's outcome is known; a mutation's answer means that it is durable and applied.
    ///
    /// When the calling task is cancelled (its connection closed), a long poll ends at once and a mutation continues.
    func perform(_ submission: Submission) async -> Result<AnyServed, Refusal>
    /// The error that the caller gets for a refusal.
    func error(for refusal: Refusal) -> any Error
}

extension CallPerforming {
    package func error(for refusal: Refusal) -> any Error { refusal }

    package func result<Answer>(of call: some CoordinatorCall<Answer>, for caller: Caller, stale: StaleRead? = nil)
        async
        -> Result<Answer, Refusal>
    {
        await perform(Submission(call, by: caller, isStale: stale != nil)).map { served in
            stale?.note(served.staleSeconds)
            return served.typed().answer
        }
    }

    /// - Parameter stale: collects the staleness of a call that accepts stale data.
    package func run<Answer>(_ call: some CoordinatorCall<Answer>, for caller: Caller, stale: StaleRead? = nil)
        async throws -> Answer
    {
        try await result(of: call, for: caller, stale: stale).mapError(error(for:)).get()
    }
}

/// The state of a call with `consistency=stale`. All its calls of the coordinator become stale reads, and their
/// staleness bounds are collected here.
package final class StaleRead: Sendable {
    private let seconds = Mutex(0)

    package init() {}

    /// Records the staleness bound of one part of the response. The maximum is kept.
    package func note(_ seconds: Int) { self.seconds.withLock { $0 = max($0, seconds) } }

    package var bound: Int { seconds.withLock { $0 } }
}
