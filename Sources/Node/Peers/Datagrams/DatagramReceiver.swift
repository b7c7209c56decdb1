import Metrics
import NIOCore

/// Delivers received UDP datagrams. Drops empty and oversized ones.
final class DatagramReceiver: ChannelInboundHandler {
    typealias InboundIn = AddressedEnvelope<ByteBuffer>

    /// The extra byte reveals an oversized datagram.
    static let bufferBytes = PeerLimits.datagramBytes + 1

    private let events: any PeerEvents
    private let metrics: PeerMetrics

    init(events: any PeerEvents, metrics: PeerMetrics) {
        self.events = events
        self.metrics = metrics
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        let datagram = unwrapInboundIn(data)
        guard (1...PeerLimits.datagramBytes).contains(datagram.data.readableBytes),
            let source = datagram.remoteAddress.hostPort
        else { return metrics.datagramsRefused.increment() }
        metrics.datagramsIn.increment()
        events.receivedDatagram(Array(datagram.data.readableBytesView), from: source)
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        // The error concerns one datagram. If it closes the socket, the code that bound the socket binds it again.
    }
}
