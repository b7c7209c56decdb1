import Coordinator
import HTTPServer
import HashRing
import NIOHTTP1
import ShardMessages
import Values

/// Which node serves a route's calls. The head of a request is enough to tell.
///
/// A route names an owner if its calls are frequent, take several steps at one shard, or need the leader's files. Other
/// calls stay on the node that received them.
package enum RouteOwner: Sendable {
    case anyNode
    /// The calling client's home shard. For an operator, that of the client in the path.
    case callersHome
    /// The home shard of the client in the path.
    case clientsHome
    /// The shard of the lease in the path.
    case lease
    /// The shard in the path, also for a stale read.
    case shard

    /// `nil` if any node can answer: also a stale read, or a call with a malformed id.
    func resolve(_ call: Call) -> Owner? {
        guard self == .shard || !call.allowsStale else { return nil }
        let id = call.parameters.first ?? ""
        switch (self, call.caller) {
        case (.anyNode, _): return nil
        case (.callersHome, .client(let client, _)): return .client(client)
        case (.callersHome, _), (.clientsHome, _): return ClientID(id).map { .client($0) }
        case (.lease, _): return LeaseID(id).map { .shard($0.shard) }
        case (.shard, _): return ShardID(id).map { .shard($0) }
        }
    }
}

/// How long the owner may take to answer a route's calls.
package enum RouteTimeout: Equatable, Sendable {
    case usual
    case longer(seconds: Int)
    /// The call may wait for work, but only while its client is connected.
    case longPoll

    /// The request timeout, half of it again for transit, and the route's extra time.
    package var duration: Duration {
        let extra =
            switch self {
            case .usual: 0
            case .longer(let seconds): seconds
            case .longPoll: CommonLimits.longestWaitSeconds
            }
        return Limits.requestTimeout + Limits.requestTimeout / 2 + .seconds(extra)
    }
}

/// The attempts to bring one call to its owner. They go on for a limited time while leadership changes.
struct ForwardingAttempts {
    private static let longestPause = Duration.milliseconds(50)

    private var deadline: ContinuousClock.Instant?
    private var pause = Duration.milliseconds(5)
    /// Becomes `.unknown` once a write may have been executed without an answer. A refusal then describes only the last
    /// attempt. An earlier one may have succeeded and even caused it: a repeated deletion gives 404.
    private(set) var outcome = DeliveryOutcome.notApplied
    /// Why the latest attempt fails, if it does.
    var cause: Unavailability = .change

    /// The answer if there is no further attempt.
    var refusal: Refusal { .because(of: cause, outcome) }

    /// Returns the answer for the client, or `nil` if the call should be tried again.
    mutating func take(_ answer: ForwardedAnswer, to call: Call, of route: Route) throws(Refusal) -> Answer? {
        switch answer {
        case .answered(status: 400..., _, _, _) where outcome == .unknown: throw .because(of: .change, outcome)
        case .answered(let status, let headers, let contentType, let body):
            var answer = Answer(status: status, body: contentType.map { .bytes(contentType: $0, body) } ?? .none)
            answer.headers = headers
            return answer
        case .notExecuted: return nil
        case .lost, .silent:
            if route.method != .GET { outcome = .unknown }
            let lacksKey = route.takesIdempotencyKey && call.idempotencyKey == nil
            let isGone = route.timeout == .longPoll && PeerPresence.current?.isGone == true
            guard case .lost = answer, !lacksKey, !isGone else { throw refusal }
            return nil
        }
    }

    /// Pauses before the next attempt. The new leader is known after an election, or a few round trips after a transfer.
    ///
    /// - Parameter limit: counted from the first pause.
    mutating func backOff(within limit: Duration) async throws {
        let end = deadline ?? .now + limit
        deadline = end
        guard .now < end else { throw refusal }
        try await Task.sleep(for: pause)
        pause = min(pause * 2, Self.longestPause)
    }
}

extension ForwardedCall {
    /// Copies the parts of a request that routes use.
    init(_ exchange: Exchange, body: [UInt8]) {
        let request = exchange.request
        let fields = [
            ("Authorization", exchange.authorization), ("Content-Type", request.contentType),
            ("Idempotency-Key", request.idempotencyKey), ("traceparent", exchange.trace.traceparent),
        ]
        self.init(
            method: request.method.rawValue, path: request.target,
            headers: fields.compactMap { name, value in value.map { (name, $0) } }, peer: exchange.peer.address,
            body: body)
    }

    /// The call as a request head; `nil` if no client could have sent it. Invalid fields are left out.
    package var head: RequestHead? {
        let valid = headers.filter {
            $0.name.utf8.allSatisfy { (0x21..<0x7F).contains($0) } && $0.value.isValidFieldText
        }
        let fields = HTTPHeaders(valid + [("Host", "peer")])
        let method = HTTPMethod(rawValue: method)
        if case .RAW = method { return nil }
        return try? RequestHead(HTTPRequestHead(version: .http1_1, method: method, uri: path, headers: fields))
    }
}

extension ForwardedAnswer {
    init(_ answer: Answer) {
        self =
            switch answer.body {
            case .none: .answered(status: answer.status, headers: answer.headers, contentType: nil, body: [])
            case .bytes(let type, let bytes):
                .answered(status: answer.status, headers: answer.headers, contentType: type, body: bytes)
            // No route with an owner streams its answer.
            case .stream: .notExecuted
            }
    }
}
