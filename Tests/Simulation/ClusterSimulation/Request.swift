import Coordinator

/// A call with its caller, and the type of its answer.
package struct Request<Answer: Sendable>: Sendable {
    package let submission: Submission
    let read: @Sendable (AnyServed) -> Answer

    /// The same request, accepting stale data.
    package var stale: Request<Served<Answer>> {
        Request<Served<Answer>>(submission: Submission(submission.call, by: submission.caller, isStale: true)) {
            Served(read($0), staleSeconds: $0.staleSeconds)
        }
    }

    package var untyped: AnyRequest { AnyRequest(submission: submission) { read($0) } }
}

/// For a list of different calls.
package typealias AnyRequest = Request<any Sendable>
/// What an actor gets. It remembers what it has asked.
package typealias AnyAnswer = Result<any Sendable, Refusal>

/// A request that is under way.
package struct Pending<Answer: Sendable> {
    package let id: RequestID
    let read: @Sendable (AnyServed) -> Answer
}

extension CoordinatorCall {
    package func by(_ caller: Caller) -> Request<Answer> {
        Request(submission: Submission(self, by: caller)) { $0.typed().answer }
    }

    @_disfavoredOverload
    package func by(_ caller: Caller) -> AnyRequest {
        AnyRequest(submission: Submission(self, by: caller)) { $0.answer }
    }
}
