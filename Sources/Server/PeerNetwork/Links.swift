import HashRing
import Metrics
import NIOCore
import NIOSSL
import NIOTLS
import Networking

/// The dialling side of a peer link. It waits for the welcome frame, and afterwards receives only keep-alives.
///
/// The server finishes its handshake after the client. So the link is up only with the first empty frame (the welcome),
/// which shows that the peer has verified and admitted this node.
final class OutgoingLink: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let node: NodeID
    private let dial: UInt64
    private let peerConnections: PeerConnections
    private let metrics: PeerMetrics
    private var isWelcome = false

    init(to node: NodeID, dial: UInt64, peerConnections: PeerConnections, metrics: PeerMetrics) {
        self.node = node
        self.dial = dial
        self.peerConnections = peerConnections
        self.metrics = metrics
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let (node, dial, channel) = (node, dial, context.channel)
        let frame = unwrapInboundIn(data)
        guard frame.readableBytes == 0 else {
            guard !isWelcome, Array(frame.readableBytesView) == RemovalNotice.removed else {
                metrics.refused(.unexpected)
                return channel.abort()
            }
            return peerConnections.assumeIsolated { $0.wasRemoved(by: node, dial: dial) }
        }
        guard !isWelcome else { return }
        isWelcome = true
        peerConnections.assumeIsolated { $0.linkIsUp(to: node, dial: dial, channel) }
    }

    func channelWritabilityChanged(context: ChannelHandlerContext) {
        let node = node
        if context.channel.isWritable { peerConnections.assumeIsolated { $0.drain(node) } }
        context.fireChannelWritabilityChanged()
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // The accepting side never sends data, so a framing error counts as an unexpected frame.
        if error is FrameError { metrics.refused(.unexpected) }
        context.channel.abort()
    }

    func channelInactive(context: ChannelHandlerContext) {
        let (node, dial) = (node, dial)
        peerConnections.assumeIsolated { $0.linkIsDown(to: node, dial: dial) }
        context.fireChannelInactive()
    }
}

/// The accepting side of a peer link. It delivers received frames.
final class IncomingLink: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let node: NodeID
    private let peerConnections: PeerConnections
    private let events: any PeerEvents
    private let metrics: PeerMetrics
    /// Whether delivery has stopped, because the link failed or a newer one replaced it.
    private var isOver = false

    init(from node: NodeID, peerConnections: PeerConnections, events: any PeerEvents, metrics: PeerMetrics) {
        self.node = node
        self.peerConnections = peerConnections
        self.events = events
        self.metrics = metrics
    }

    /// Closes the link at once. Undelivered frames are lost, as on a broken connection.
    func end(_ channel: any Channel) {
        isOver = true
        channel.abort()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let frame = unwrapInboundIn(data)
        // An empty frame is a keep-alive.
        guard frame.readableBytes > 0, !isOver else { return }
        metrics.framesIn.increment()
        metrics.bytesIn.increment(by: frame.readableBytes)
        events.received(Array(frame.readableBytesView), from: node)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        if !isOver { metrics.refused(error) }
        end(context.channel)
    }

    func channelInactive(context: ChannelHandlerContext) {
        let (node, channel) = (node, context.channel)
        peerConnections.assumeIsolated { $0.incomingIsDown(from: node, channel) }
        context.fireChannelInactive()
    }
}

/// Sends an empty frame every ``PeerLimits/ping``, and closes the link if nothing arrives for ``PeerLimits/silence``.
///
/// It sits between TLS and the frame decoder, so part of a large frame also counts as activity. Silence is counted in
/// timer ticks, not by the clock. After a pause of this process, pending input is therefore read before a timeout.
final class KeepAliveHandler: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer
    typealias OutboundOut = ByteBuffer

    /// Timer ticks per timeout. More ticks make the timeout more precise.
    private static let beatsPerSilence = 6

    private let limits: PeerLimits
    private var beat: Scheduled<Void>?
    private var silentBeats = 0
    private var sincePing = TimeAmount.zero

    init(limits: PeerLimits) {
        self.limits = limits
    }

    func handlerAdded(context: ChannelHandlerContext) {
        wait(context)
    }

    private func wait(_ context: ChannelHandlerContext) {
        let interval = TimeAmount.nanoseconds(limits.silence.nanoseconds / Int64(Self.beatsPerSilence))
        beat = context.eventLoop.assumeIsolated().scheduleTask(in: interval) { self.passed(interval, context) }
    }

    func handlerRemoved(context: ChannelHandlerContext) { stop() }

    func channelInactive(context: ChannelHandlerContext) {
        stop()
        context.fireChannelInactive()
    }

    private func stop() {
        beat?.cancel()
        beat = nil
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        silentBeats = 0
        context.fireChannelRead(data)
    }

    private func passed(_ interval: TimeAmount, _ context: ChannelHandlerContext) {
        // The timer still fires if it was cancelled in the tick in which it was due.
        guard beat != nil else { return }
        silentBeats += 1
        wait(context)
        guard silentBeats <= Self.beatsPerSilence else {
            stop()
            return context.channel.abort()
        }
        sincePing = sincePing + interval
        guard sincePing >= limits.ping else { return }
        sincePing = .zero
        // A keep-alive is unnecessary while the write buffer is full.
        if context.channel.isWritable { context.writeAndFlush(wrapOutboundOut(.frame([])), promise: nil) }
    }
}

/// Checks the peer's identity when the TLS handshake completes, and blocks all data until then.
///
/// The handshake proves only that the peer holds its key. The `judge` closure decides whether to accept it.
final class PeerAuthenticator: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer

    /// Returns `nil` to accept the connection, or the reason to refuse it.
    typealias Judge = (PresentedIdentity, PeerCertificates.Use?, any Channel) throws -> PeerMetrics.Refusal?

    private enum State {
        case waiting(Judge)
        case accepted
        case refused
    }

    private let metrics: PeerMetrics
    private let isDialling: Bool
    private var state: State

    /// - Parameter isDialling: whether this side dialled. Its verification callback then counts handshake failures.
    init(metrics: PeerMetrics, isDialling: Bool = false, judge: @escaping Judge) {
        self.metrics = metrics
        self.isDialling = isDialling
        state = .waiting(judge)
    }

    func userInboundEventTriggered(context: ChannelHandlerContext, event: Any) {
        guard case .handshakeCompleted(let use)? = event as? TLSUserEvent, case .waiting(let judge) = state else {
            return context.fireUserInboundEventTriggered(event)
        }
        do {
            guard let identity = Self.identity(context) else { return refuse(.cluster, context) }
            if let refusal = try judge(identity, use.flatMap(PeerCertificates.Use.init), context.channel) {
                return refuse(refusal, context)
            }
            state = .accepted
            context.fireUserInboundEventTriggered(event)
            context.pipeline.syncOperations.removeHandler(self, promise: nil)
        } catch {
            // Adding a handler fails if the pipeline is already closing.
            state = .refused
            context.channel.abort()
        }
    }

    private static func identity(_ context: ChannelHandlerContext) -> PresentedIdentity? {
        PresentedIdentity(try? context.pipeline.syncOperations.handler(type: NIOSSLHandler.self).peerCertificate)
    }

    private func refuse(_ reason: PeerMetrics.Refusal, _ context: ChannelHandlerContext) {
        metrics.refused(reason)
        state = .refused
        context.channel.abort()
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        if case .accepted = state { context.fireChannelRead(data) }
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        switch state {
        case .accepted: context.fireErrorCaught(error)
        case .refused: break
        case .waiting:
            // A broken connection does not count as a refused handshake.
            if error.isFailedHandshake, !isDialling {
                refuse(.certificate, context)
            } else {
                state = .refused
                context.channel.abort()
            }
        }
    }
}

/// Redial delay. It doubles from 50 ms to one second. Random jitter shortens it by up to half, so that nodes do not
/// redial a peer at the same moment.
struct BackOff: Sendable {
    static let first = Duration.milliseconds(50)
    static let longest = Duration.seconds(1)

    private var next = first

    /// The wait before the next attempt.
    mutating func wait(using random: inout some RandomNumberGenerator) -> Duration {
        let full = next
        next = min(next * 2, Self.longest)
        return full * Double.random(in: 0.5...1, using: &random)
    }

    /// Returns to the shortest delay after a successful connection.
    mutating func reset() { self = BackOff() }
}
