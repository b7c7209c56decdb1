import Coordinator
import Datasets
import HTTPServer
import Logging
import NIOCore
import ShardMessages
import Synchronization
import Values

/// A validated request, as passed to its route.
package struct Call: Sendable {
    package var caller: Caller
    /// The values of the path's parameters, in order.
    package var parameters: [String]
    package var query: QueryValues
    package var idempotencyKey: String?
    /// The body, which fits the route's schema.
    package var json: ParsedJSON?
    /// The rows of a stream, still to be read.
    package var rows: RowStream?
    package var peer: HTTPPeer
    package var trace: TraceContext
    /// The token as it came, for sealing it into a ``Ticket``.
    var authorization: String?
    var session: Ticket?
    var isHead: Bool = false
    /// See ``HTTPEnvironment/timeOfDate``.
    var timeOfDate: @Sendable (Timestamp) -> Timestamp = { $0 }
    /// Set if the call accepts stale data.
    var stale: StaleRead?
    /// Set if the call is one of the ``NodeJobs``.
    var meter: WorkMeter?
    private let performer: any CallPerforming
    private let nodeLogger: Logger

    /// Adds the trace id to each line.
    package var logger: Logger { trace.tagging(nodeLogger) }
    var allowsStale: Bool { query["consistency"] == "stale" }

    package init(
        caller: Caller, parameters: [String], query: QueryValues, idempotencyKey: String? = nil,
        json: ParsedJSON? = nil,
        rows: RowStream? = nil, peer: HTTPPeer, trace: TraceContext, performer: any CallPerforming, logger: Logger
    ) {
        self.caller = caller
        self.parameters = parameters
        self.query = query
        self.idempotencyKey = idempotencyKey
        self.json = json
        self.rows = rows
        self.peer = peer
        self.trace = trace
        self.performer = performer
        nodeLogger = logger
    }

    /// Has the coordinator execute a call for this caller.
    package func run<Answer>(_ call: some CoordinatorCall<Answer>) async throws -> Answer {
        try await performer.run(call, for: caller, stale: stale)
    }

    /// Runs the calls at the same time, so that their waits do not add up. The answers are in their order.
    package func run<Request: CoordinatorCall>(all calls: [Request]) async throws -> [Request.Answer] {
        if calls.count == 1 { return [try await run(calls[0])] }
        return try await withThrowingTaskGroup(of: (Int, Request.Answer).self) { group in
            for (index, call) in calls.enumerated() { group.addTask { (index, try await run(call)) } }
            var answers: [(index: Int, answer: Request.Answer)] = []
            for try await answer in group { answers.append(answer) }
            return answers.sorted { $0.index < $1.index }.map(\.answer)
        }
    }

    /// The requested page of a listing.
    func list<Item>(_ query: PagedQuery<Item>) async throws -> Listing<Item> {
        try await run(ListingCall(query, page))
    }

    /// The same call with another's rights.
    func made(by caller: Caller) -> Call {
        var call: Call = self
        call.caller = caller
        return call
    }
}

/// A validation error found by a route. It is reported only after authentication, so that `401` takes precedence under
/// `/v1`.
package struct MalformedCall: Error {
    package var problem: HTTPProblem

    package init(_ problem: HTTPProblem) {
        self.problem = problem
    }
}

/// A request body that is read row by row as it arrives.
package struct RowStream: Sendable {
    /// Whether the sender named that format. Any other is detected from the bytes.
    package var isNDJSON: Bool
    package var chunks: RequestBody
    /// In bytes, if the sender has stated it.
    var length: Int?

    /// The body in pieces. It can be read once.
    package var bytes: AsyncMapSequence<RequestBody, [UInt8]> { chunks.map { Array(buffer: $0) } }
}

extension StaleRead {
    /// Adds the staleness header to a response.
    func marked(_ answer: Answer) -> Answer { answer.with("X-Dmcheck-Staleness-Seconds", String(bound)) }
}
