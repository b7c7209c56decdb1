import Coordinator
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore

extension NodeResponder: ForwardedCallResponding {
    /// Answers a call locally or forwards it to the leader. Retries for a limited time while leadership changes.
    func answerOrForward(
        _ original: ForwardedCall, here: () async throws -> Answer
    ) async throws -> Answer {
        var deadline: ContinuousClock.Instant?
        var pause = Self.shortestPause
        // Becomes `.unknown` once an attempt may have been executed, that is, when its link broke.
        var outcome = DeliveryOutcome.notApplied
        while true {
            do {
                return try await here()
            } catch let redirect as Redirected {
                let (forward, node) = (environment.forward, redirect.node)
                // If the client of a long poll disconnects, cancel the poll on the other node too.
                let answer =
                    original.isLeaseRequest
                    ? await whilePeerIsConnected { await forward(original, node) } : await forward(original, node)
                switch answer {
                // The error describes only this attempt. An earlier one may have succeeded and even caused it: a
                // repeated deletion gives 404.
                case .answered(status: 400..., _, _, _) where outcome == .unknown:
                    throw Refusal.unavailable(.unknown, retryAfterSeconds: 1)
                case .answered(let status, let headers, let contentType, let body):
                    return Answer(forwarded: status, headers, contentType, body)
                case .lost where !original.mayRepeat || original.isLeaseRequest && PeerPresence.current?.isGone == true:
                    // The call is unsafe to repeat or its client is gone. It may already have been executed.
                    throw Refusal.unavailable(.unknown, retryAfterSeconds: 1)
                case .silent:
                    throw Refusal.unavailable(original.isRead ? outcome : .unknown, retryAfterSeconds: 1)
                case .lost: if !original.isRead { outcome = .unknown }
                case .elsewhere: break
                }
                let now = ContinuousClock.now
                let end = deadline ?? now + environment.forwardingRetryTime
                deadline = end
                guard now < end else {
                    throw Refusal.unavailable(outcome, retryAfterSeconds: 1)
                }
                // Back off. The new leader is known after an election, or a few round trips after a transfer.
                try await Task.sleep(for: pause)
                pause = min(pause * 2, Self.longestPause)
            } catch let refusal where outcome == .unknown && (refusal is Refusal || refusal is Problem) {
                throw Refusal.unavailable(.unknown, retryAfterSeconds: 1)
            }
        }
    }

    private static let shortestPause = Duration.milliseconds(5)
    private static let longestPause = Duration.milliseconds(50)

    /// Answers a call forwarded by another node.
    func answer(_ call: ForwardedCall) async -> ForwardedAnswer {
        guard let head = call.head else { return .elsewhere }
        let request = IncomingRequest(head: head, body: RequestBody(buffer: ByteBuffer()))
        guard let answer = await answered(request, body: call.body, from: call.peer) else { return .elsewhere }
        switch answer.body {
        case .none: return .answered(status: answer.status, headers: answer.headers, contentType: nil, body: [])
        case .bytes(let contentType, let bytes):
            return .answered(status: answer.status, headers: answer.headers, contentType: contentType, body: bytes)
        case .stream: return .elsewhere
        }
    }
}

extension ForwardedCall {
    /// Copies the parts of a request that routes use. `body` has already been read.
    init(_ request: IncomingRequest, peer: String, trace: TraceContext, body: [UInt8]) {
        var headers: [(name: String, value: String)] = []
        for name in [HTTPField.Name.authorization, .contentType, .idempotencyKey] {
            if let value = request.headers[name] { headers.append((name.rawName, value)) }
        }
        headers.append((HTTPField.Name.traceparent.rawName, trace.traceparent))
        self.init(
            method: request.method.rawValue, path: request.head.path ?? "/", headers: headers, peer: peer, body: body)
    }

    /// The call as an HTTP request head; `nil` if the method is invalid. Headers with invalid names are dropped.
    package var head: HTTPRequest? {
        guard let method = HTTPRequest.Method(method) else { return nil }
        var fields = HTTPFields()
        for header in headers {
            if let name = HTTPField.Name(header.name) { fields.append(HTTPField(name: name, value: header.value)) }
        }
        return HTTPRequest(method: method, scheme: "https", authority: nil, path: path, headerFields: fields)
    }

    var isRead: Bool { method == "GET" || method == "HEAD" }

    /// Whether the call takes a shard snapshot, which can be slow.
    private var isSnapshot: Bool { method == "POST" && path.hasPrefix("/v1/backup/") }

    var isLeaseRequest: Bool { method == "POST" && (path == "/v1/leases" || path.hasPrefix("/v1/leases?")) }

    /// The timeout for the answer: the request timeout, half of it again for transit, and extra time for a long poll or
    /// a snapshot.
    var patience: Duration {
        let extra = isLeaseRequest ? Limits.longestWaitSeconds : isSnapshot ? BackupProvider.longestCopySeconds : 0
        return Limits.requestTimeout + Limits.requestTimeout / 2 + .seconds(extra)
    }

    /// Whether the call is safe to repeat. Only a lease request without an idempotency key is not.
    var mayRepeat: Bool {
        !isLeaseRequest || headers.contains { $0.name.lowercased() == "idempotency-key" }
    }
}

extension Answer {
    init(
        forwarded status: Int, _ headers: [(name: String, value: String)], _ contentType: String?, _ body: [UInt8]
    ) {
        self.init(status: status, body: contentType.map { .bytes(contentType: $0, body) } ?? .none)
        self.headers = headers
    }
}
