import HashRing
import NIOCore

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
