import Checks
import Coordinator
import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore

/// Answers a request in three steps: admit it from its head, read its body, and run its route.
///
/// So no body is read for an unknown caller or beyond the memory budget. Errors have a fixed order: invalid target,
/// missing or wrong token, rate limit, unknown path or method, malformed input, and the coordinator's refusals.
struct NodeResponder: Sendable {
    let table: RouteTable
    let environment: HTTPEnvironment
    let limits: RateLimits
    let bodies: BodyBudget
    let metrics: HTTPMetrics
    let connections: OpenConnections
    /// Whether this responder serves forwarded calls. The forwarding node has already applied the rate limits.
    var isForwarded = false
    private let confirmed = ConfirmedCallers()

    init(
        table: RouteTable, environment: HTTPEnvironment, limits: RateLimits, bodies: BodyBudget, metrics: HTTPMetrics,
        connections: OpenConnections, isForwarded: Bool = false
    ) {
        self.table = table
        self.environment = environment
        self.limits = limits
        self.bodies = bodies
        self.metrics = metrics
        self.connections = connections
        self.isForwarded = isForwarded
    }

    /// The state of one request.
    private struct Exchange {
        let request: IncomingRequest
        let peer: HTTPPeer
        let caller: Caller
        let trace: TraceContext
        let logger: Logger
        let readAt: ContinuousClock.Instant
        /// The route's index in the table, once it is matched.
        var position: Int?
        var policy: RatePolicy?
        /// Bytes reserved in ``NodeResponder/bodies``.
        var heldBytes = 0
        /// Whether an authenticated operator is sending the body.
        var isOperatorsUpload = false

        init(_ request: IncomingRequest, from peer: HTTPPeer, _ environment: HTTPEnvironment) {
            self.request = request
            self.peer = peer
            caller = request.headers[.authorization].map { Caller(authorization: $0) } ?? environment.anonymous
            trace = request.headers[.traceparent].flatMap { TraceContext(traceparent: $0) } ?? .new()
            var logger = environment.logger
            logger[metadataKey: "trace"] = "\(trace.traceID)"
            self.logger = logger
            readAt = environment.pauseDetector.now
        }
    }

    /// A call that passed the checks of its head. Its body is not read yet.
    private struct AdmittedCall {
        let route: Route
        var call: Call
    }

    @Sendable
    func respond(_ request: IncomingRequest, _ writer: consuming ResponseWriter, _ channel: any Channel) async throws {
        let begun = ContinuousClock.now
        var exchange = Exchange(request, from: connections.peer(of: request.head, on: channel), environment)
        defer { bodies.giveBack(exchange.heldBytes, of: exchange.peer.source) }
        var answer: Answer
        do {
            let admitted = try await admit(&exchange)
            if exchange.isOperatorsUpload { connections.set(ObjectIdentifier(channel), isIdle: false) }
            if request.waitsForContinue, admitted.route.body.isRead(of: request) {
                try await writer.writeInformationalHead(HTTPResponse(status: .continue))
            }
            let body = try await read(admitted, &exchange)
            answer = try await perform(admitted, exchange, body)
        } catch {
            answer = try self.answer(to: error, exchange)
        }
        remember(exchange, answer, on: channel)
        note(answer, exchange, after: ContinuousClock.now - begun)
        try await write(answer.with("traceparent", exchange.trace.traceparent), policy: exchange.policy, to: writer)
    }

    /// Answers a forwarded call; `nil` if this node is not the responsible leader.
    func answered(_ request: IncomingRequest, body: [UInt8], from peer: String) async -> Answer? {
        var exchange = Exchange(request, from: HTTPPeer(address: peer), environment)
        do {
            let admitted = try await admit(&exchange)
            let type = MediaType(request.headers[.contentType])
            return try await perform(admitted, exchange, admitted.route.body.parse(body, type))
        } catch Refusal.elsewhere {
            return nil
        } catch is Redirected {
            return nil
        } catch {
            return try? answer(to: error, exchange)
        }
    }

    // MARK: The head

    /// Matches the route, applies rate limits, checks the query, and authenticates a caller that sends a body.
    private func admit(_ exchange: inout Exchange) async throws -> AdmittedCall {
        let request = exchange.request
        let target = try RequestTarget(request.head.path ?? "/")
        let match = table.match(request.method, target.segments)
        guard case .route(let position, let parameters) = match else {
            if target.segments.first == "v1" {
                try await countRequest(&exchange)
                try await authenticate(exchange.caller, as: .either)
            }
            if case .wrongMethod(let allow) = match { throw Problem.methodNotAllowed(allow: allow) }
            throw Problem.notFound()
        }
        exchange.position = position
        let route = table.routes[position]
        switch route.access {
        case .anyone: break
        case .operatorUnlessLoopback:
            if !exchange.peer.isLoopback {
                try await countRequest(&exchange)
                try await authenticate(exchange.caller, as: .operator)
            }
        case .token: try await countRequest(&exchange)
        case .registration: try countRegistration(&exchange)
        }
        var call = Call(
            caller: exchange.caller, parameters: parameters, query: try QueryValues([], for: []),
            headers: request.headers, peer: exchange.peer, trace: exchange.trace, logger: exchange.logger)
        do throws(Problem) {
            call.query = try QueryValues(target.query, for: route.query)
            if let objection = route.body.objection(to: request) { throw objection }
        } catch {
            try await authenticateMalformed(exchange.caller, route)
            throw error
        }
        if route.body.isRead(of: request), case .token(let role) = route.access {
            try await confirm(exchange.caller, as: role)
            // Anyone can register as a client, so only an operator may reserve the announced size in advance. Other
            // bodies are charged as they arrive, and their connections can be evicted until they are complete.
            if case .operator = exchange.caller {
                exchange.isOperatorsUpload = true
                try hold(route.body.announcedBytes(of: request), &exchange)
            }
        }
        return AdmittedCall(route: route, call: call)
    }

    /// Applies the caller's rate limit and records the policy for the response headers.
    private func countRequest(_ exchange: inout Exchange) async throws(Problem) {
        guard exchange.caller != .nobody else { throw .unauthenticated }
        // The forwarding node has already counted the request.
        guard !isForwarded else { return }
        try await limitUnverifiedToken(&exchange)
        // Operators' imports and scripts are not rate limited.
        guard case .client = exchange.caller else { return }
        let perSecond = environment.settings().requestsPerSecondPerClient
        let verdict = limits.request(
            of: exchange.caller, perSecond: perSecond, at: environment.monotonicMilliseconds())
        let policy = RatePolicy(name: "client", quota: perSecond, windowSeconds: 1, verdict: verdict)
        exchange.policy = policy
        guard verdict.isAllowed else {
            throw .rateLimited(
                "A client may send \(perSecond) requests a second.", retryAfterSeconds: policy.waitSeconds)
        }
    }

    /// Limits unverified tokens per source, but only on connections that already sent a wrong token. So a client is not
    /// refused because of others at its address. An attacker can avoid the limit only with one handshake per guess,
    /// which costs more than the query to a home shard.
    private func limitUnverifiedToken(_ exchange: inout Exchange) async throws(Problem) {
        let now = environment.monotonicMilliseconds()
        guard exchange.peer.hasSentWrongToken, !confirmed.contains(exchange.caller, at: now) else { return }
        let verdict = limits.stranger(from: exchange.peer.source, at: now)
        guard !verdict.isAllowed else { return }
        // Many callers share a proxy's connection. Operators can be verified locally, so let them through.
        if case .operator = exchange.caller, (try? await authenticate(exchange.caller, as: .either)) != nil { return }
        let policy = RatePolicy(
            name: "source", quota: RateLimits.unverifiedTokensPerSecond, windowSeconds: 1, verdict: verdict)
        exchange.policy = policy
        throw .rateLimited(
            "Too many requests with unknown credentials came from this address.", retryAfterSeconds: policy.waitSeconds)
    }

    private func countRegistration(_ exchange: inout Exchange) throws(Problem) {
        guard !isForwarded else { return }
        let perMinute = environment.settings().registrationsPerMinutePerSource
        let verdict = limits.registration(
            from: exchange.peer.source, perMinute: perMinute, at: environment.monotonicMilliseconds())
        let policy = RatePolicy(name: "source", quota: perMinute, windowSeconds: 60, verdict: verdict)
        exchange.policy = policy
        guard verdict.isAllowed else {
            throw Problem.rateLimited(
                "One source may send \(perMinute) registrations a minute.", retryAfterSeconds: policy.waitSeconds
            ).closing()
        }
    }

    private func authenticate(_ caller: Caller, as role: Role) async throws {
        guard caller != .nobody else { throw Problem.unauthenticated }
        _ = try await environment.performer.perform(.authenticate(caller, as: role)).get()
    }

    /// Authenticates a caller before its body is read. Skips the query for a recently authenticated client.
    private func confirm(_ caller: Caller, as role: Role) async throws {
        let now = environment.monotonicMilliseconds()
        if case .client = caller, role != .operator, confirmed.contains(caller, at: now) { return }
        try await authenticate(caller, as: role)
        confirmed.insert(caller, at: now)
    }

    /// Authenticates the caller before a malformed call is rejected. Also records the fault if the route asks for that.
    private func authenticateMalformed(_ caller: Caller, _ route: Route) async throws {
        if let request = route.whenMalformed?(caller) {
            _ = try await environment.performer.perform(request).get()
        } else if case .token(let role) = route.access {
            try await authenticate(caller, as: role)
        }
    }

    // MARK: The body

    /// Raises the request's reservation in the body budget to cover `bytes` in total.
    private func hold(_ bytes: Int, _ exchange: inout Exchange) throws(Problem) {
        let missing = bytes - HTTPLimits.uncountedBody - exchange.heldBytes
        guard missing > 0 else { return }
        guard bodies.take(missing, for: exchange.peer.source) else {
            throw .unavailable(
                "The node's memory for request bodies is full.", retryAfterSeconds: 1, outcome: .notApplied)
        }
        exchange.heldBytes += missing
    }

    private func read(_ admitted: AdmittedCall, _ exchange: inout Exchange) async throws -> ReadBody {
        try await admitted.route.body.read(exchange.request) { bytes throws(Problem) in try hold(bytes, &exchange) }
    }

    // MARK: The call

    private func perform(_ admitted: AdmittedCall, _ exchange: Exchange, _ body: ReadBody) async throws -> Answer {
        let (route, caller) = (admitted.route, exchange.caller)
        var call = admitted.call
        var bytes: [UInt8] = []
        switch body {
        case .none: break
        case .json(let value, let read): (call.json, bytes) = (value, read)
        case .rows(let rows): call.rows = rows
        case .refused(let problem):
            try await authenticateMalformed(caller, route)
            throw problem
        }
        if exchange.request.method == .head, let contentType = route.streams {
            // Do not produce the stream for a HEAD request.
            try await authenticateMalformed(caller, route)
            return .stream(contentType) { _ in }
        }
        let checked = call
        let original = ForwardedCall(
            exchange.request, peer: exchange.peer.address, trace: exchange.trace, body: bytes)
        let stale = checked.query["consistency"] == "stale" ? StaleRead() : nil
        return try await answerOrForward(original) {
            do {
                if !original.isRead { try refuseIfDelayed(exchange) }
                let answer = try await StaleRead.$current.withValue(stale) { try await route.perform(checked) }
                return stale?.marked(answer) ?? answer
            } catch let malformed as MalformedCall {
                try await authenticateMalformed(caller, route)
                throw malformed.problem
            }
        }
    }

    /// Refuses a write that may have waited through a process pause. Its client may have timed out and sent the
    /// opposite call to another node since.
    private func refuseIfDelayed(_ exchange: Exchange) throws {
        guard environment.pauseDetector.mayHaveDelayed(callReadAt: exchange.readAt) else { return }
        // The forwarding node retries if its client is still waiting.
        if isForwarded { throw Refusal.elsewhere }
        throw Problem.unavailable(
            "The node was paused, so this request may be out of date.", retryAfterSeconds: 1, outcome: .notApplied)
    }

    // MARK: The answer

    /// Updates the authentication cache and the connection's state from the response status.
    private func remember(_ exchange: Exchange, _ answer: Answer, on channel: any Channel) {
        if answer.status == 401 {
            confirmed.remove(exchange.caller)
            return connections.set(ObjectIdentifier(channel), hasSentWrongToken: true)
        }
        if case .client = exchange.caller { connections.serve(exchange.caller, on: channel) }
        guard let position = exchange.position, answer.status < 300 else { return }
        switch table.routes[position].access {
        case .token: confirmed.insert(exchange.caller, at: environment.monotonicMilliseconds())
        // After a registration the client's token is valid.
        case .registration: connections.set(ObjectIdentifier(channel), hasSentWrongToken: false)
        case .anyone, .operatorUnlessLoopback: break
        }
    }

    /// Converts an error into a response.
    ///
    /// - Throws: errors that close the connection without a response.
    private func answer(to error: any Error, _ exchange: Exchange) throws -> Answer {
        switch error {
        case let problem as Problem: return Answer(problem)
        case let refusal as Refusal: return Answer(Problem(refusal, trace: exchange.trace.traceID))
        case let error as JSONFieldError: return Answer(Problem(error))
        case is RequestCutShort:
            // RequestGuard has already answered.
            throw RequestCutShort()
        case let error as CancellationError: throw error
        case let error as ChannelError:
            // The client has disconnected.
            throw error
        default:
            exchange.logger.error(
                "a request failed", metadata: ["error": "\(error)", "path": "\(exchange.request.uri.path)"])
            return Answer(.internalError(trace: exchange.trace.traceID))
        }
    }

    private func note(_ answer: Answer, _ exchange: Exchange, after time: Duration) {
        metrics.answered(position: exchange.position, status: answer.status, after: time)
        exchange.logger.log(
            level: answer.status >= 500 ? .warning : .debug, "answered \(answer.status)",
            metadata: [
                "method": "\(exchange.request.method)", "path": "\(exchange.request.uri.path)",
                "peer": "\(exchange.peer.address)",
            ])
    }

    private func write(_ answer: Answer, policy: RatePolicy?, to writer: consuming ResponseWriter) async throws {
        var fields = HTTPFields()
        for header in answer.headers {
            if let name = HTTPField.Name(header.name) { fields[name] = header.value }
        }
        if let policy {
            fields[.rateLimitPolicy] = policy.policyField
            fields[.rateLimit] = policy.limitField
        }
        fields[.cacheControl] = "no-store"
        let body: ResponseBody
        switch answer.body {
        case .none:
            body = ResponseBody()
        case .bytes(let contentType, let bytes):
            fields[.contentType] = contentType
            fields[.contentLength] = String(bytes.count)
            body = ResponseBody(byteBuffer: ByteBuffer(bytes: bytes))
        case .stream(let contentType, let write):
            fields[.contentType] = contentType
            body = ResponseBody { writer in
                try await write(&writer)
                try await writer.finish(nil)
            }
        }
        let status = HTTPResponse.Status(integerLiteral: answer.status)
        try await writer.write(response: HTTPResponse(status: status, headerFields: fields), body: body)
    }
}

extension HTTPField.Name {
    static let traceparent = HTTPField.Name(token: "traceparent")
    static let idempotencyKey = HTTPField.Name(token: "Idempotency-Key")
    static let rateLimitPolicy = HTTPField.Name(token: "RateLimit-Policy")
    static let rateLimit = HTTPField.Name(token: "RateLimit")

    init(token name: StaticString) {
        guard let parsed = HTTPField.Name("\(name)") else { preconditionFailure("a field's name is a token") }
        self = parsed
    }
}
