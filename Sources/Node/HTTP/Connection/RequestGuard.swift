import NIOCore
import NIOHTTP1

/// Enforces the rules of an HTTP connection. It rejects ambiguous heads, applies the timeouts of the Interface article,
/// answers parser errors and decides when to close. Hummingbird's middleware runs too late for this.
///
/// It follows NIO's pipelining handler, so it sees one request at a time.
final class RequestGuard: ChannelDuplexHandler, RemovableChannelHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias InboundOut = HTTPServerRequestPart
    typealias OutboundIn = HTTPServerResponsePart
    typealias OutboundOut = HTTPServerResponsePart

    private enum Phase: Equatable {
        /// Between two requests.
        case idle
        /// Reading a head, or waiting for the connection's first request.
        case head(isFirst: Bool)
        case body(isStream: Bool)
        /// The request is complete, the answer is not.
        case answering
        /// The last answer has been written.
        case ended

        /// Whether the connection may be evicted for a new one. An incomplete request counts as idle; otherwise a slow
        /// sender could hold a slot. ``NodeResponder`` makes an exception for operators.
        var isIdle: Bool {
            switch self {
            case .idle, .head, .body, .ended: true
            case .answering: false
            }
        }
    }

    private let limits: HTTPLimits
    private let node: String
    private let gate: ConnectionGate
    private let isStream: @Sendable (HTTPRequestHead) -> Bool
    private let presence: PeerPresence
    private let idles: (Bool) -> Void
    private var phase = Phase.head(isFirst: true) {
        // Each phase change restarts the idle time, which decides the eviction order.
        didSet { if phase != oldValue { idles(phase.isIdle) } }
    }
    private var timer: ConnectionTimer?
    private var unreadTimer: ConnectionTimer?
    /// Whether a read is pending. Only then is a pause caused by the peer and not by back pressure.
    private var awaitsBytes = false
    private var head: HTTPRequestHead?
    private var isLastRequest = false
    private var answerBegun = false

    init(
        limits: HTTPLimits, node: String, gate: ConnectionGate, presence: PeerPresence,
        isStream: @escaping @Sendable (HTTPRequestHead) -> Bool, idles: @escaping (Bool) -> Void
    ) {
        self.limits = limits
        self.node = node
        self.gate = gate
        self.presence = presence
        self.isStream = isStream
        self.idles = idles
    }

    func handlerAdded(context: ChannelHandlerContext) {
        gate.bytesArrive = { [weak self] in self?.bytesArrive() }
        gate.quiesces = { [presence] in presence.end() }
        timer = ConnectionTimer(on: context.eventLoop) { [weak self] in self?.deadlinePassed(context: context) }
        unreadTimer = ConnectionTimer(on: context.eventLoop) { context.close(promise: nil) }
        timer?.set(in: limits.head)
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        stopWatching()
    }

    func channelInactive(context: ChannelHandlerContext) {
        stopWatching()
        context.fireChannelInactive()
    }

    private func stopWatching() {
        presence.end()
        phase = .ended
        timer?.cancel()
        unreadTimer?.cancel()
        timer = nil
        unreadTimer = nil
        gate.bytesArrive = nil
        gate.quiesces = nil
    }

    private func bytesArrive() {
        awaitsBytes = false
        switch phase {
        case .idle:
            phase = .head(isFirst: false)
            timer?.set(in: limits.head)
        case .body(isStream: true): timer?.set(in: limits.body)
        case .head, .body, .answering, .ended: break
        }
    }

    private func deadlinePassed(context: ChannelHandlerContext) {
        switch phase {
        case .idle:
            phase = .ended
            gate.finish()
        case .head:
            refuse(.requestTimeout("The head of the request was not complete in time."), context: context)
        case .body(isStream: false):
            refuse(.requestTimeout("The body of the request was not complete in time."), context: context)
        case .body(isStream: true):
            guard awaitsBytes else {
                timer?.set(in: limits.body)
                return
            }
            refuse(.requestTimeout("The stream paused for too long."), context: context)
        case .answering, .ended: break
        }
    }

    func read(context: ChannelHandlerContext) {
        awaitsBytes = true
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard phase != .ended else { return }
        switch unwrapInboundIn(data) {
        case .head(let head):
            if let objection = RequestFraming.objection(to: head) {
                return refuse(.invalidRequest(objection), context: context)
            }
            self.head = head
            isLastRequest = RequestFraming.isLast(head)
            phase = .body(isStream: isStream(head))
            timer?.set(in: limits.body)
        case .body: break
        case .end:
            phase = .answering
            timer?.clear()
        }
        context.fireChannelRead(data)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        guard let error = error as? HTTPParserError else { return context.fireErrorCaught(error) }
        guard phase != .ended else { return }
        refuse(
            error == .headerOverflow ? .headersTooLarge : .invalidRequest("The request is not HTTP/1.1: \(error)."),
            context: context)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if let event = event as? ChannelEvent, event == .inputClosed {
            // A peer that half-closes after a complete request still gets the response.
            isLastRequest = true
            presence.end()
            if phase != .answering, !answerBegun {
                phase = .ended
                context.close(promise: nil)
            }
        }
        context.fireUserInboundEventTriggered(event)
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        if context.channel.isWritable {
            unreadTimer?.clear()
        } else {
            unreadTimer?.set(in: limits.unread)
        }
        context.fireChannelWritabilityChanged()
    }

    func write(context: ChannelHandlerContext, data: NIOAny, promise: EventLoopPromise<Void>?) {
        guard phase != .ended else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        switch unwrapOutboundIn(data) {
        case .head(let response):
            context.write(wrapOutboundOut(.head(prepared(response))), promise: promise)
        case .body:
            if head?.method == .HEAD {
                promise?.succeed()
            } else {
                context.write(data, promise: promise)
            }
        case .end:
            answerBegun = false
            head = nil
            if isLastRequest {
                phase = .ended
                timer?.clear()
                context.write(data, promise: promise)
                gate.finish()
            } else {
                // Set before the write, which may deliver the next pipelined request.
                phase = .idle
                timer?.set(in: limits.keepAlive)
                context.write(data, promise: promise)
            }
        }
    }

    private func prepared(_ response: HTTPResponseHead) -> HTTPResponseHead {
        var response = response
        response.headers.replaceOrAdd(name: "X-Dmcheck-Node", value: node)
        guard response.status.code >= 200 else { return response }
        answerBegun = true
        // A request that was rejected before its trace was read gets a new trace.
        if !response.headers.contains(name: "traceparent") {
            response.headers.add(name: "traceparent", value: TraceContext.new().traceparent)
        }
        // Close after an early response. Otherwise the rest of the body must be read to find the next request.
        if case .body = phase { isLastRequest = true }
        if response.headers[canonicalForm: "Connection"].contains("close") { isLastRequest = true }
        if head?.method == .HEAD, !response.headers.contains(name: "Content-Length") {
            // Prevent chunked encoding: a HEAD response has no body.
            response.version = .http1_0
            isLastRequest = true
        }
        if head?.version == .http1_0 { response.version = .http1_0 }
        if isLastRequest { response.headers.replaceOrAdd(name: "Connection", value: "close") }
        return response
    }

    /// Writes an error response, bypassing the encoder, and closes the connection. Notifies a running request handler.
    private func refuse(_ problem: Problem, context: ChannelHandlerContext) {
        let wasAtWork = head != nil
        let trace = head?.headers.first(name: "traceparent").flatMap(TraceContext.init(traceparent:)) ?? .new()
        phase = .ended
        timer?.clear()
        if answerBegun {
            context.close(promise: nil)
        } else {
            gate.finish(answering: problem.wireBytes(node: node, trace: trace))
        }
        if wasAtWork { context.fireErrorCaught(RequestCutShort()) }
    }
}

/// The request was aborted, and the connection has already been answered or closed.
struct RequestCutShort: Error {}

/// A deadline that is moved often and rarely expires. Moving it later schedules nothing: the event loop timer is set
/// again only when it fires too early. Use it only on its event loop.
private final class ConnectionTimer {
    private let eventLoop: any EventLoop
    private let passed: () -> Void
    private var deadline: NIODeadline?
    private var scheduled: (task: Scheduled<Void>, at: NIODeadline)?

    /// - Parameter passed: called on the event loop once for each deadline that passes.
    init(on eventLoop: any EventLoop, passed: @escaping () -> Void) {
        self.eventLoop = eventLoop
        self.passed = passed
    }

    /// Replaces the deadline.
    func set(in time: TimeAmount) {
        let deadline = NIODeadline.now() + time
        self.deadline = deadline
        if let scheduled, scheduled.at <= deadline { return }
        schedule(at: deadline)
    }

    func clear() {
        deadline = nil
    }

    /// Clears the deadline and cancels the scheduled task.
    func cancel() {
        deadline = nil
        scheduled?.task.cancel()
        scheduled = nil
    }

    private func schedule(at deadline: NIODeadline) {
        scheduled?.task.cancel()
        scheduled = (eventLoop.assumeIsolated().scheduleTask(deadline: deadline) { self.fire() }, deadline)
    }

    private func fire() {
        scheduled = nil
        guard let deadline else { return }
        guard deadline <= .now() else { return schedule(at: deadline) }
        self.deadline = nil
        passed()
    }
}
