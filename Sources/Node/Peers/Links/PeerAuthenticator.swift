import NIOCore
import NIOSSL
import NIOTLS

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
