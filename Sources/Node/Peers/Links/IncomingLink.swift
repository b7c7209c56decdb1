import HashRing
import Metrics
import NIOCore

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
