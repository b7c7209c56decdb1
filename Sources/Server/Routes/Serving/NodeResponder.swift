import API
import Coordinator
import Datasets
import HTTPServer
import Logging
import NIOCore
import NIOHTTP1
import Pages
import ShardMessages
import ShardStore
import Tables
import Values

/// Answers a request: admits it from its head, finds the shard that it concerns, and then forwards its bytes or decodes
/// them here.
///
/// Errors have a fixed order: invalid target, missing or wrong token, rate limit, unknown path or method, malformed
/// input, and the coordinator's refusals.
final class NodeResponder: RequestResponding, ForwardedCallResponding {
    private let table: RouteTable
    private let environment: HTTPEnvironment
    private let gatekeeper: Gatekeeper
    private let metrics: HTTPMetrics
    private let connections: OpenConnections
    private let crowd: WaitingCrowd = WaitingCrowd()

    init(table: RouteTable, environment: HTTPEnvironment, bodies: BodyBudget, connections: OpenConnections) {
        self.table = table
        self.environment = environment
        self.connections = connections
        gatekeeper = Gatekeeper(table: table, environment: environment, bodies: bodies, connections: connections)
        metrics = HTTPMetrics(routes: table.routes, registry: environment.metrics)
    }

    var now: Timestamp { environment.now() }

    func isStream(_ head: RequestHead) -> Bool { table.isStream(head) }
    func beat() { environment.pauseDetector.beat() }

    /// Answers a client.
    func respond(to request: IncomingRequest) async throws {
        let origin: String? = environment.allowedOrigin(of: request.head)
        if let origin, request.head.method == .OPTIONS, !request.head.hasBody {
            return try await request.connection.write(.preflight(for: origin), to: request.head.method)
        }
        let begun: ContinuousClock.Instant = .now
        let channel: any Channel = request.connection.channel
        let peer = connections.peer(of: request.head, on: channel)
        var exchange = Exchange(request.head, from: peer, isForwarded: false, environment)
        var answer: Answer
        do {
            // Release the body's memory before the answer is written, so that the caller's next request can use it.
            defer { gatekeeper.releaseBody(of: exchange) }
            let (route, call) = try await gatekeeper.admit(&exchange)
            let owner = route.owner.resolve(call)
            if exchange.isOperatorsUpload { connections.set(ObjectIdentifier(channel), isIdle: false) }
            let body = try await route.body.read(request) { bytes throws(HTTPProblem) in
                try gatekeeper.hold(bytes, &exchange)
            }
            if let start = crowd.start(ofCallBy: call.caller, to: route.owner, at: .now()) {
                try await channel.eventLoop.scheduleTask(deadline: start) {}.futureResult.get()
            }
            answer = try await withTaskExecutorPreference(executor(for: body, of: route)) { [exchange] in
                try await deliver(call, body, of: route, to: owner, exchange)
            }
            if route.timeout == .longPoll { crowd.note(answer, to: call.caller) }
            if case .stream = answer.body {
                answer = try await answer.provablyWhole(for: request.head, scratchFolder: environment.scratchFolder)
            }
        } catch {
            answer = try self.answer(to: error, exchange)
            if request.head.wantsPage, !request.head.target.hasPrefix("/v1/") {
                answer = Dashboard.page(for: answer, to: request.head.target)
            }
        }
        gatekeeper.remember(exchange, answer, on: channel)
        note(answer, exchange, after: ContinuousClock.now - begun)
        addCommonFields(to: &answer, exchange)
        if let origin { answer = answer.allowing(origin) }
        try await request.connection.write(answer, to: request.head.method)
    }

    /// Answers a call that another node forwarded. After `.notExecuted` that node retries, if its client still waits.
    func answer(_ forwarded: ForwardedCall) async -> ForwardedAnswer {
        guard let head = forwarded.head else { return .notExecuted }
        var exchange = Exchange(head, from: HTTPPeer(address: forwarded.peer), isForwarded: true, environment)
        do {
            let (route, call) = try await gatekeeper.admit(&exchange)
            let decision = try? await decide(route.owner.resolve(call), exchange)
            guard decision == .serve, !isDelayedWrite(exchange, of: route) else { return .notExecuted }
            let body = ReadBody.bytes(forwarded.body)
            return try await withTaskExecutorPreference(executor(for: body, of: route)) { [exchange] in
                ForwardedAnswer(try await serve(call, body, of: route, exchange))
            }
        } catch {
            return (try? ForwardedAnswer(answer(to: error, exchange))) ?? .notExecuted
        }
    }

    /// `nil` keeps a volunteer's small calls on their event loop. Other calls may take long or touch files, and the
    /// loop may carry the node's heartbeats.
    private func executor(for body: ReadBody, of route: Route) -> (any TaskExecutor)? {
        guard case .bytes(let bytes) = body, bytes.count <= HTTPLimits.eventLoopBody else {
            return globalConcurrentExecutor
        }
        switch route.owner {
        case .callersHome, .lease: return nil
        case .anyNode, .clientsHome, .shard: return route.isBrief ? nil : globalConcurrentExecutor
        }
    }

    // MARK: The owner

    /// Serves a call here, or forwards it to the leader of the shard that it concerns.
    private func deliver(_ call: Call, _ body: ReadBody, of route: Route, to owner: Owner?, _ exchange: Exchange)
        async throws -> Answer
    {
        // Only a complete body can be forwarded.
        let (owner, bytes): (Owner?, [UInt8]) = if case .bytes(let bytes) = body { (owner, bytes) } else { (nil, []) }
        var attempts = ForwardingAttempts()
        var isServedHere = false
        do {
            while true {
                let decision = try await decide(owner, exchange)
                if isDelayedWrite(exchange, of: route) {
                    throw HTTPProblem.unavailable("The node was paused, so this request may be out of date.")
                }
                switch decision {
                case .serve:
                    isServedHere = true
                    return try await serve(call, body, of: route, exchange)
                case .forward(let shard, let node):
                    attempts.cause = .noLeader(.shard(shard))
                    let forwarded = ForwardedCall(exchange, body: bytes)
                    let reply = await environment.forward(forwarded, shard, node, route.timeout)
                    if let answer = try attempts.take(reply, to: call, of: route) { return answer }
                    // A leader also turns calls away when it has too many.
                    if case .notExecuted = reply, environment.leaders().isAtCapacity { attempts.cause = .capacity }
                case .refuse:
                    attempts.cause = environment.leaders().causeOfRefusal(for: owner)
                    throw attempts.refusal
                // The leader that was waited for is already gone.
                case .wait(let shard): attempts.cause = .noLeader(.shard(shard))
                }
                try await attempts.backOff(within: environment.forwardingRetryTime)
            }
        } catch let error where attempts.outcome == .unknown && (error is Refusal || error is HTTPProblem) {
            throw attempts.refusal
        } catch let refusal as Refusal where !isServedHere {
            // The owner is unavailable. A malformed body gets its own answer, because a retry cannot help.
            do throws(MalformedCall) {
                _ = try route.body.parse(bytes, MediaType(exchange.request.contentType))
            } catch {
                try await gatekeeper.authenticateMalformed(call.caller, route)
                throw error.problem
            }
            throw refusal
        }
    }

    /// Looks up the leader of the shard that a call concerns. Waits for one election if there is no leader.
    private func decide(_ owner: Owner?, _ exchange: Exchange) async throws -> LeaderTable.Decision {
        let decision = environment.leaders().decide(owner, isForwarded: exchange.isForwarded)
        guard case .wait(let shard) = decision else { return decision }
        try await environment.performer.run(LeaderWait(shard: shard), for: .nobody)
        return environment.leaders().decide(owner, isForwarded: exchange.isForwarded)
    }

    /// Whether a write may have waited through a process pause. Its client may have timed out and sent the opposite
    /// call to another node since.
    private func isDelayedWrite(_ exchange: Exchange, of route: Route) -> Bool {
        route.method != .GET && environment.pauseDetector.mayHaveDelayed(callReadAt: exchange.readAt)
    }

    // MARK: The call

    /// Decodes the body and runs the route's handler.
    private func serve(_ admitted: Call, _ body: ReadBody, of route: Route, _ exchange: Exchange) async throws -> Answer
    {
        if route.isReport, case let leaders = environment.leaders(), leaders.isAtCapacity,
            let refusal = leaders.refusalOfReport(to: route.owner.resolve(admitted))
        {
            throw refusal
        }

        var call = admitted
        do {
            switch body {
            case .bytes([]) where route.isBodyOptional: break
            case .bytes(let bytes): call.json = try route.body.parse(bytes, MediaType(exchange.request.contentType))
            case .rows(let rows): call.rows = rows
            case .refused(let problem): throw MalformedCall(problem)
            }
            if exchange.request.method == .HEAD, let contentType = route.streams {
                // Do not produce the stream for a HEAD request.
                try await gatekeeper.authenticateMalformed(call.caller, route)
                return .stream(contentType) { _ in }
            }
            if call.allowsStale { call.stale = StaleRead() }
            let answer: Answer = try await route.perform(call)
            return call.stale?.marked(answer) ?? answer
        } catch let malformed as MalformedCall {
            try await gatekeeper.authenticateMalformed(call.caller, route)
            throw malformed.problem
        }
    }

    // MARK: The answer

    /// Converts an error into a response.
    ///
    /// - Throws: errors that close the connection without a response.
    private func answer(to error: any Error, _ exchange: Exchange) throws -> Answer {
        switch error {
        case let problem as HTTPProblem: return Answer(problem)
        case Refusal.internalError(let cause):
            note(failure: cause, exchange)
            return Answer(.internalError(trace: exchange.trace.traceID))
        case let refusal as Refusal: return Answer(HTTPProblem(refusal, trace: exchange.trace.traceID))
        case StoreError.diskFull:
            note(failure: "\(error)", exchange)
            return Answer(.unavailable("The node's disk has no room for the temporary files of this call."))
        case let error as TableError:
            if error.isLocal { note(failure: "\(error)", exchange) }
            let detail: String = "The file cannot be written: \(error)."
            return Answer(error.isLocal ? .unavailable(detail) : HTTPProblem(slug: .conflict, detail: detail))
        case let error as JSONFieldError: return Answer(HTTPProblem(error))
        case is RequestAborted:
            // The connection has already answered.
            throw RequestAborted()
        case let error as CancellationError: throw error
        case let error as ChannelError:
            // The client has disconnected.
            throw error
        default:
            note(failure: "\(error)", exchange)
            return Answer(.internalError(trace: exchange.trace.traceID))
        }
    }

    private func note(failure cause: String, _ exchange: Exchange) {
        exchange.trace.tagging(environment.logger).error(
            "a request failed", metadata: ["error": "\(cause)", "path": "\(exchange.request.path)"])
    }

    private func note(_ answer: Answer, _ exchange: Exchange, after time: Duration) {
        metrics.answered(position: exchange.position, status: answer.status, after: time)
        // A node at its capacity has said so once, and may refuse hundreds of calls a second.
        let isExpected = answer.status == 503 && environment.leaders().isAtCapacity
        environment.logger.log(
            level: answer.status >= 500 && !isExpected ? .warning : .debug, "answered \(answer.status)",
            metadata: [
                "method": "\(exchange.request.method)", "path": "\(exchange.request.path)",
                "peer": "\(exchange.peer.address)", "trace": "\(exchange.trace.traceID)",
            ])
    }

    private func addCommonFields(to answer: inout Answer, _ exchange: Exchange) {
        answer.headers.reserveCapacity(4)
        answer.headers.append(("traceparent", exchange.trace.traceparent))
        answer.headers.append(("Cache-Control", "no-store"))
        guard let policy = exchange.policy else { return }
        answer.headers.append(("RateLimit-Policy", policy.policyField))
        answer.headers.append(("RateLimit", policy.limitField))
    }
}

extension HTTPServer {
    /// A server for a node's routes. It also answers the calls that other nodes forward.
    ///
    /// - Parameter running: called with the port once it listens.
    package init(
        configuration: HTTPServerConfiguration, environment: HTTPEnvironment, routes: RouteTable,
        eventLoopGroup: any EventLoopGroup, running: @escaping @Sendable (Int) async -> Void
    ) {
        self.init(
            configuration: configuration, logger: environment.logger, eventLoopGroup: eventLoopGroup, running: running
        ) { connections in
            let limits: HTTPLimits = configuration.limits
            let bodies: BodyBudget = BodyBudget(total: limits.bodyMemory, share: limits.bodyMemoryPerSource)
            let responder = NodeResponder(
                table: routes, environment: environment, bodies: bodies, connections: connections)
            environment.forwardedCalls?.connect(responder)
            return responder
        }
    }
}
