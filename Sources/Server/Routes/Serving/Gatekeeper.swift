import API
import Coordinator
import Datasets
import HTTPServer
import NIOCore
import NIOHTTP1
import Networking
import ShardMessages
import Values

/// The state of one request.
struct Exchange {
    let request: RequestHead
    let peer: HTTPPeer
    /// Whether another node forwarded the request. That node has applied the limits and read the body.
    let isForwarded: Bool
    /// The request's own token, or that of its session.
    let authorization: String?
    let session: Ticket?
    let caller: Caller
    let trace: TraceContext
    let readAt: ContinuousClock.Instant
    /// The route's index in the table, once it is matched.
    fileprivate(set) var position: Int?
    fileprivate(set) var policy: RatePolicy?
    /// Bytes reserved in the ``BodyBudget``.
    fileprivate var heldBytes = 0
    /// Whether an authenticated operator is sending the body.
    fileprivate(set) var isOperatorsUpload = false

    init(_ request: RequestHead, from peer: HTTPPeer, isForwarded: Bool, _ environment: HTTPEnvironment) {
        self.request = request
        self.peer = peer
        self.isForwarded = isForwarded
        session = request.authorization == nil && request.hasCookies ? Sessions(environment)?.session(of: request) : nil
        authorization = request.authorization ?? session?.authorization
        caller = authorization.map { Caller(authorization: $0) } ?? environment.anonymous
        trace = request.traceparent.flatMap { TraceContext(traceparent: $0) } ?? .new()
        readAt = environment.pauseDetector.now
    }
}

/// Admits a request from its head, so that no body is read for an unknown caller or beyond the memory budget.
final class Gatekeeper: Sendable {
    private let table: RouteTable
    private let environment: HTTPEnvironment
    private let bodies: BodyBudget
    private let connections: OpenConnections
    private let limits = RateLimits()
    private let confirmed = ConfirmedCallers()

    init(table: RouteTable, environment: HTTPEnvironment, bodies: BodyBudget, connections: OpenConnections) {
        self.table = table
        self.environment = environment
        self.bodies = bodies
        self.connections = connections
    }

    /// Matches the route, applies rate limits, checks the query, and authenticates a caller that sends a body.
    func admit(_ exchange: inout Exchange) async throws -> (Route, Call) {
        let request = exchange.request
        if !exchange.isForwarded, request.isThroughProxy || exchange.peer.way != .direct, environment.isPlayground {
            throw Refusal.forbidden(
                "This cluster is a playground, which lacks the protections against strangers, so it answers no caller "
                    + "behind a proxy. Found a new cluster without --playground.")
        }
        let target = try RequestTarget(request.target)
        let match = table.match(request.method, target.segments)
        guard case .route(let position, let parameters) = match else {
            if target.segments.first == "v1" {
                try await countRequest(&exchange)
                try await authenticate(exchange.caller, as: .either)
            }
            if case .wrongMethod(let allow) = match { throw HTTPProblem.methodNotAllowed(allow: allow) }
            throw HTTPProblem.notFound()
        }
        exchange.position = position
        let route = table.routes[position]
        switch route.access {
        case .anyone: break
        case .operatorUnlessLoopback:
            if !exchange.peer.isLoopback || !request.isDirect {
                try await countRequest(&exchange)
                try await authenticate(exchange.caller, as: .operator)
            }
        case .client, .operator, .clientOrOperator: try await countRequest(&exchange)
        case .registration: try countRegistration(&exchange)
        }
        var call = Call(
            caller: exchange.caller, parameters: parameters, query: try QueryValues([], for: []),
            idempotencyKey: request.idempotencyKey, peer: exchange.peer, trace: exchange.trace,
            performer: environment.performer, logger: environment.logger)
        (call.authorization, call.session, call.isHead) = (
            exchange.authorization, exchange.session, request.method == .HEAD
        )
        call.timeOfDate = environment.timeOfDate
        do throws(HTTPProblem) {
            // Social networks and newsletters add parameters to the links that people share.
            let given = target.query.filter { item in !route.isPage || route.query.contains { $0.name == item.name } }
            call.query = try QueryValues(given, for: route.query)
            if let rejection = route.body.rejection(to: request) { throw rejection }
        } catch {
            try await authenticateMalformed(exchange.caller, route)
            throw error
        }
        if !exchange.isForwarded, route.body.isRead(of: request), let role = route.access.role {
            try await confirm(exchange.caller, as: role)
            // Anyone can register as a client, so only an operator may reserve the announced size in advance. Other
            // bodies are charged as they arrive, and their connections can be evicted until they are complete.
            if case .operator = exchange.caller {
                exchange.isOperatorsUpload = true
                try hold(route.body.announcedBytes(of: request), &exchange)
            }
        }
        return (route, call)
    }

    /// Applies the caller's rate limit and records the policy for the response headers.
    private func countRequest(_ exchange: inout Exchange) async throws(HTTPProblem) {
        guard exchange.caller != .nobody else { throw .unauthenticated }
        guard !exchange.isForwarded else { return }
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
                "A client may send at most \(perSecond) requests a second.", retryAfterSeconds: policy.waitSeconds)
        }
    }

    /// Limits unverified tokens per source, but only on connections that already sent a wrong token. So a client is not
    /// refused because of others at its address. An attacker can avoid the limit only with one handshake per guess,
    /// which costs more than the query to a home shard.
    private func limitUnverifiedToken(_ exchange: inout Exchange) async throws(HTTPProblem) {
        let now = environment.monotonicMilliseconds()
        guard exchange.peer.hasSentWrongToken, !confirmed.contains(exchange.caller, at: now) else { return }
        let verdict = limits.unverifiedToken(from: exchange.peer.source, at: now)
        guard !verdict.isAllowed else { return }
        // Many callers share a proxy's connection. Operators can be verified locally, so let them through.
        if case .operator = exchange.caller, (try? await authenticate(exchange.caller, as: .either)) != nil { return }
        let policy = RatePolicy(
            name: "source", quota: RateLimits.unverifiedTokensPerSecond, windowSeconds: 1, verdict: verdict)
        exchange.policy = policy
        throw .rateLimited(
            "Too many requests with unknown credentials came from this address.", retryAfterSeconds: policy.waitSeconds)
    }

    private func countRegistration(_ exchange: inout Exchange) throws(HTTPProblem) {
        guard !exchange.isForwarded else { return }
        let perMinute = environment.settings().registrationsPerMinutePerSource
        let verdict = limits.registration(
            from: exchange.peer.source, perMinute: perMinute, at: environment.monotonicMilliseconds())
        let policy = RatePolicy(name: "source", quota: perMinute, windowSeconds: 60, verdict: verdict)
        exchange.policy = policy
        guard verdict.isAllowed else {
            throw HTTPProblem.rateLimited(
                "One network address may send at most \(perMinute) registrations a minute.",
                retryAfterSeconds: policy.waitSeconds
            ).closing()
        }
    }

    private func authenticate(_ caller: Caller, as role: Role) async throws {
        guard caller != .nobody else { throw HTTPProblem.unauthenticated }
        try await environment.performer.run(AuthenticationCall(as: role), for: caller)
    }

    /// Authenticates a caller before its body is read. Skips the query for a recently authenticated client.
    private func confirm(_ caller: Caller, as role: Role) async throws {
        let now = environment.monotonicMilliseconds()
        if case .client = caller, role != .operator, confirmed.contains(caller, at: now) { return }
        try await authenticate(caller, as: role)
        confirmed.insert(caller, at: now)
    }

    /// Authenticates the caller before a malformed call is rejected. Also records the fault if the route asks for that.
    func authenticateMalformed(_ caller: Caller, _ route: Route) async throws {
        if let fault = route.faultIfMalformed {
            try await environment.performer.run(AuthenticationCall(counting: fault), for: caller)
        } else if let role = route.access.role {
            try await authenticate(caller, as: role)
        }
    }

    // MARK: The body

    /// Raises the request's reservation in the body budget to cover `bytes` in total.
    func hold(_ bytes: Int, _ exchange: inout Exchange) throws(HTTPProblem) {
        let missing = bytes - HTTPLimits.uncountedBody - exchange.heldBytes
        guard missing > 0 else { return }
        guard bodies.take(missing, for: exchange.peer.source) else {
            throw .unavailable("The node's memory for request bodies is full. Try again shortly.")
        }
        exchange.heldBytes += missing
    }

    func releaseBody(of exchange: Exchange) { bodies.giveBack(exchange.heldBytes, of: exchange.peer.source) }

    // MARK: The answer

    /// Updates the authentication cache and the connection's state from the response status.
    func remember(_ exchange: Exchange, _ answer: Answer, on channel: any Channel) {
        if exchange.peer.way != .direct {
            let isRegistration: Bool = exchange.position.map { table.routes[$0].access } == .registration
            environment.proxyWatch.note(
                answer, to: exchange.peer, isRegistration: isRegistration, at: environment.monotonicMilliseconds())
        }
        if answer.status == 401 {
            confirmed.remove(exchange.caller)
            return connections.set(ObjectIdentifier(channel), hasSentWrongToken: true)
        }
        if case .client(let id, let secret) = exchange.caller {
            connections.serve(.init(id: id, secret: secret.bytes), on: channel)
        }
        guard let position = exchange.position, answer.status < 300 else { return }
        switch table.routes[position].access {
        case .client, .operator, .clientOrOperator:
            confirmed.insert(exchange.caller, at: environment.monotonicMilliseconds())
        // After a registration the client's token is valid.
        case .registration: connections.set(ObjectIdentifier(channel), hasSentWrongToken: false)
        case .anyone, .operatorUnlessLoopback: break
        }
    }
}
