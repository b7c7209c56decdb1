import Foundation
import NIOCore
import NIOHTTP1
import Values

/// One HTTP/1.1 connection, behind NIO's decoder. It delivers one request at a time and writes the answers.
///
/// It rejects ambiguous heads, applies the timeouts of the Reference page, answers parser errors and decides when
/// to close. Use it only on its event loop.
final class HTTPConnection: ChannelDuplexHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum Phase: Equatable {
        /// Between two requests.
        case idle
        /// Reading a head, or waiting for the connection's first request.
        case head
        case body(isStream: Bool)
        /// The request is complete, the answer is not.
        case answering
        /// The answer is complete, but the socket has not taken all of it.
        case flushing
        /// The last answer has been written.
        case ended
    }

    private enum Input {
        case part(HTTPServerRequestPart)
        case failure(HTTPParserError)
        /// The peer will send no more.
        case end
    }

    /// The request that is being read or answered.
    private struct Current {
        let head: RequestHead
        /// The bytes of the body that the responder has not taken yet.
        var unread: ByteBuffer?
        /// The responder's wait for more of them.
        var waiting: EventLoopPromise<ByteBuffer?>?
        var isComplete = false
        var isDelivered = false
        var hasSentContinue = false
        var hasBegunAnswer = false
        var isAnswerChunked: Bool = false
        /// Whether bytes of the next request have arrived.
        var hasSuccessor = false
    }

    private let settings: ConnectionSettings
    private let gate: ConnectionGate
    private let presence: PeerPresence
    private let requests: AsyncStream<IncomingRequest>.Continuation
    private let reportIdle: (Bool) -> Void
    private var context: ChannelHandlerContext?
    private var phase = Phase.head
    private var reportedPhase = Phase.head
    private var current: Current?
    /// What has arrived behind the current request. Nothing more is read until it is handled.
    private var backlog = CircularBuffer<Input>()
    private var isReadHeld = false
    /// Whether a read is pending. Only then is a pause caused by the peer and not by back pressure.
    private var awaitsBytes = false
    private var isLastRequest = false
    private var pendingWrites = 0
    private var timer: ConnectionTimer?
    private var unreadTimer: ConnectionTimer?

    /// - Parameter reportIdle: told whether the connection may be evicted for a new one.
    init(
        _ settings: ConnectionSettings, gate: ConnectionGate, presence: PeerPresence,
        requests: AsyncStream<IncomingRequest>.Continuation, reportIdle: @escaping (Bool) -> Void
    ) {
        self.settings = settings
        self.gate = gate
        self.presence = presence
        self.requests = requests
        self.reportIdle = reportIdle
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
        gate.bytesArrive = { [weak self] in self?.bytesArrive() }
        timer = ConnectionTimer(on: context.eventLoop) { [weak self] in self?.deadlinePassed() }
        unreadTimer = ConnectionTimer(on: context.eventLoop) { [weak self] in self?.closeUnlessPeerReads() }
        timer?.set(in: settings.limits.head)
    }

    func channelInactive(context: ChannelHandlerContext) {
        end()
        presence.end()
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        channelInactive(context: context)
        timer?.cancel()
        unreadTimer?.cancel()
        (timer, unreadTimer, self.context) = (nil, nil, nil)
        requests.finish()
    }

    // MARK: Reading

    func channelRead(context: ChannelHandlerContext, data: NIOAny) { receive(.part(unwrapInboundIn(data))) }

    func channelReadComplete(context: ChannelHandlerContext) { deliverRequest() }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if error is ByteToMessageDecoderError.PayloadTooLargeError { return receive(.failure(.headerOverflow)) }
        receive((error as? HTTPParserError).map(Input.failure) ?? .end)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if event as? ChannelEvent == .inputClosed { receive(.end) }
        guard event is ChannelShouldQuiesceEvent else { return }
        isLastRequest = true
        presence.end()
        if phase == .idle || phase == .head { close() }
    }

    func read(context: ChannelHandlerContext) {
        isReadHeld = !backlog.isEmpty || (current?.unread?.readableBytes ?? 0) >= HTTPLimits.unreadBody
        guard !isReadHeld else { return }
        awaitsBytes = true
        context.read()
    }

    private func receive(_ input: Input) {
        guard phase != .ended else { return }
        if backlog.isEmpty, mayHandle(input) { handle(input) } else { backlog.append(input) }
    }

    /// The next request waits until the socket has taken the answer, so that answers do not pile up in memory.
    private func mayHandle(_ input: Input) -> Bool {
        if case .end = input { return true }
        return phase != .answering && phase != .flushing
    }

    private func handle(_ input: Input) {
        switch input {
        case .part(.head(let head)):
            do throws(HTTPProblem) {
                let head = try RequestHead(head)
                current = Current(head: head)
                if head.isLast { isLastRequest = true }
                phase = .body(isStream: settings.responder.isStream(head))
                timer?.set(in: settings.limits.body)
            } catch {
                refuse(error)
            }
        case .part(.body(let bytes)): current?.unread.setOrWriteImmutableBuffer(bytes)
        case .part(.end):
            current?.isComplete = true
            phase = .answering
            timer?.clear()
            deliverRequest()
        case .failure(.headerOverflow): refuse(.headersTooLarge)
        case .failure(let error): refuse(.invalidRequest("The request is not HTTP/1.1: \(error)."))
        case .end:
            // A peer that half-closes after a complete request still gets the answer.
            isLastRequest = true
            presence.end()
            if phase != .answering, current?.hasBegunAnswer != true { close() }
        }
    }

    /// Gives the responder what has arrived. A small request is complete by now, so its body needs no further step.
    private func deliverRequest() {
        notePhase()
        guard let context, phase != .ended, phase != .flushing, let head = current?.head else { return }
        if current?.isDelivered == false {
            current?.isDelivered = true
            let handle = ConnectionHandle(self, on: context.channel)
            let needsConnection = phase != .answering || head.waitsForContinue
            let body = RequestBody(first: current?.unread.take(), rest: needsConnection ? handle : nil)
            requests.yield(IncomingRequest(head: head, body: body, connection: handle))
        } else if current?.unread != nil || phase == .answering, let waiting = current?.waiting.take() {
            waiting.succeed(current?.unread.take())
        }
    }

    /// Handles the backlog as far as possible, and reads on.
    private func resume() {
        while let input = backlog.first, mayHandle(input) { handle(backlog.removeFirst()) }
        deliverRequest()
        if isReadHeld, let context { read(context: context) }
    }

    /// The next bytes of the body; `nil` at its end. The first call sends `100 Continue` if the client expects it.
    func nextChunk(_ promise: EventLoopPromise<ByteBuffer?>) {
        if phase != .ended, current?.head.waitsForContinue == true, current?.hasSentContinue == false {
            current?.hasSentContinue = true
            let fields: String = "X-Dmcheck-Node: \(settings.node)\r\nDate: \(settings.responder.now.httpDate)"
            send(ByteBuffer(string: "HTTP/1.1 100 Continue\r\n\(fields)\r\n\r\n"))
        }
        if current?.isComplete == true {
            promise.succeed(current?.unread.take())
        } else if phase == .ended {
            promise.fail(RequestAborted())
        } else {
            current?.waiting = promise
        }
        resume()
    }

    // MARK: Writing

    /// Writes an answer. Of a stream it writes only the head.
    func write(_ answer: Answer) {
        guard phase != .ended, let head = current?.head else { return }
        let isStream = if case .stream = answer.body { true } else { false }
        // After an early answer, the rest of the body would have to be read to find the next request.
        if phase != .answering || answer.closesConnection || isStream && head.method == .HEAD { isLastRequest = true }
        current?.hasBegunAnswer = true
        current?.isAnswerChunked = isStream && !head.isVersion10 && !answer.hasLength
        let bytes = answer.wireBytes(to: head, node: settings.node, date: settings.responder.now, isLast: isLastRequest)
        send(bytes, endsAnswer: !isStream || head.method == .HEAD)
    }

    /// Writes a piece of a streamed answer. An empty piece ends the answer.
    func write(chunk: [UInt8], _ promise: EventLoopPromise<Void>) {
        guard phase != .ended, let isChunked = current?.isAnswerChunked else {
            return promise.fail(ChannelError.ioOnClosedChannel)
        }
        var bytes = ByteBuffer(string: isChunked ? String(chunk.count, radix: 16) + "\r\n" : "")
        bytes.writeBytes(chunk)
        if isChunked { bytes.writeStaticString("\r\n") }
        send(bytes, endsAnswer: chunk.isEmpty, promise)
    }

    /// Writes to the socket. The connection is closed if that fails or the peer does not read.
    private func send(_ bytes: ByteBuffer, endsAnswer: Bool = false, _ promise: EventLoopPromise<Void>? = nil) {
        guard let context else {
            promise?.fail(ChannelError.ioOnClosedChannel)
            return
        }
        if endsAnswer {
            phase = .flushing
            timer?.clear()
        }
        pendingWrites += 1
        unreadTimer?.set(in: settings.limits.unread)
        context.writeAndFlush(wrapOutboundOut(bytes)).assumeIsolated().whenComplete { result in
            self.pendingWrites -= 1
            if self.pendingWrites == 0 { self.unreadTimer?.clear() }
            promise?.completeWith(result)
            if case .failure = result { self.close() } else if endsAnswer { self.finishAnswer() }
        }
        notePhase()
    }

    private func finishAnswer() {
        guard phase == .flushing else { return }
        guard !isLastRequest else {
            end()
            return gate.finish()
        }
        phase = .idle
        timer?.set(in: settings.limits.keepAlive)
        if current.take()?.hasSuccessor == true { bytesArrive() }
        resume()
    }

    /// Answers with a problem and closes the connection.
    private func refuse(_ problem: HTTPProblem) {
        guard current?.hasBegunAnswer != true else { return close() }
        let trace = current?.head.traceparent.flatMap { TraceContext(traceparent: $0) } ?? .new()
        end()
        send(problem.wireBytes(node: settings.node, date: settings.responder.now, trace: trace))
        gate.finish()
    }

    private func close() {
        end()
        context?.close(promise: nil)
    }

    private func end() {
        phase = .ended
        timer?.clear()
        backlog.removeAll()
        current?.waiting.take()?.fail(RequestAborted())
        notePhase()
    }

    // MARK: Time

    /// Each new phase restarts the idle time, which decides the order of eviction. An incomplete request and an
    /// unread answer count as idle; otherwise a slow peer could hold a slot. ``NodeResponder`` makes an exception for
    /// operators.
    private func notePhase() {
        if phase != reportedPhase { reportIdle(phase != .answering) }
        reportedPhase = phase
    }

    private func bytesArrive() {
        awaitsBytes = false
        switch phase {
        case .idle:
            phase = .head
            timer?.set(in: settings.limits.head)
        case .body(isStream: true): timer?.set(in: settings.limits.body)
        case .answering, .flushing: current?.hasSuccessor = true
        case .head, .body, .ended: break
        }
    }

    /// Linux lets a write complete only when a third of the socket's buffer is free, which may be megabytes. So a slow
    /// peer is told from one that has stopped by the time at which the socket last sent data.
    private func closeUnlessPeerReads() {
        if let socket = context?.channel as? any SocketOptionProvider {
            return socket.getTCPInfo().assumeIsolated().whenComplete { [self] result in
                guard case .success(let state) = result else { return close() }
                let left: TimeAmount = settings.limits.unread - .milliseconds(Int64(state.tcpi_last_data_sent))
                if left > .zero { unreadTimer?.set(in: left) } else { close() }
            }
        }
        close()
    }

    private func deadlinePassed() {
        switch phase {
        case .idle:
            end()
            gate.finish()
        case .head: refuse(.requestTimeout("The head of the request was not complete in time."))
        case .body(isStream: false): refuse(.requestTimeout("The body of the request was not complete in time."))
        case .body(isStream: true) where awaitsBytes: refuse(.requestTimeout("The stream paused for too long."))
        case .body(isStream: true): timer?.set(in: settings.limits.body)
        case .answering, .flushing, .ended: break
        }
    }
}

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
