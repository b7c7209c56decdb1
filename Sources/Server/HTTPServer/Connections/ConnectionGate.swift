import NIOCore

/// The handler between TLS and the HTTP decoder. It reports incoming bytes and performs a lingering close: after the
/// last response it closes the output, discards input for a short time, and then closes the connection.
///
/// Closing at once could lose the response. A socket closed with unread input sends a reset, and the reset discards
/// data that the peer has not read yet.
final class ConnectionGate: ChannelDuplexHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private enum State {
        case open
        case lingering(closing: EventLoopPromise<Void>)
        case closed
    }

    private let linger: TimeAmount
    private var state = State.open
    private var context: ChannelHandlerContext?
    /// Called before each batch of bytes is handed to the decoder.
    var bytesArrive: (() -> Void)?

    init(linger: TimeAmount) {
        self.linger = linger
    }

    func handlerAdded(context: ChannelHandlerContext) {
        self.context = context
    }

    func handlerRemoved(context: ChannelHandlerContext) {
        bytesArrive = nil
        self.context = nil
        if case .lingering(let closing) = state { closing.succeed() }
        state = .closed
    }

    /// Whether the connection is closing or closed.
    var isFinished: Bool {
        if case .open = state { false } else { true }
    }

    /// Flushes pending writes and starts the lingering close.
    func finish() {
        guard let context, case .open = state else { return }
        state = .lingering(closing: context.eventLoop.makePromise())
        context.flush()
        context.close(mode: .output, promise: nil)
        context.eventLoop.assumeIsolated().scheduleTask(in: linger) { self.closeNow() }
        context.read()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .open = state else { return }
        bytesArrive?()
        context.fireChannelRead(data)
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        guard case .open = state else { return context.read() }
        context.fireChannelReadComplete()
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        if isFinished, let event = event as? ChannelEvent, event == .inputClosed { return closeNow() }
        context.fireUserInboundEventTriggered(event)
    }

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        switch (state, mode) {
        case (.open, .output):
            finish()
            promise?.succeed()
        case (.lingering(let closing), .all):
            if let promise { closing.futureResult.cascade(to: promise) }
        case (.lingering, .output): promise?.succeed()
        case (.open, _), (.lingering, .input), (.closed, _): context.close(mode: mode, promise: promise)
        }
    }

    private func closeNow() {
        guard let context, case .lingering(let closing) = state else { return }
        state = .closed
        context.close(mode: .all, promise: nil)
        closing.succeed()
    }
}
