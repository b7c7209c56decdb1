import Metrics
import NIOCore
import NIOSSL

extension PeerConnections {
    /// Sets up a join connection. Its client has a key but no certificate from the authority.
    func acceptJoinConnection(_ channel: any Channel) throws {
        let now = NIODeadline.now().uptimeNanoseconds / 1_000_000
        guard joinLimiter.allowsHandshake(channel.source, at: Int64(clamping: now)) else {
            metrics.refused(.busy)
            return channel.abort()
        }
        try channel.pipeline.syncOperations.addHandlers([
            NIOSSLServerHandler.provingKeys(certificates.admitting),
            ByteToMessageHandler(FrameDecoder(limit: PeerLimits.joinRequestBytes)),
            JoinLink(metrics: metrics) { channel, request in
                self.assumeIsolated { $0.handleJoinRequest(channel, request) }
            },
        ])
    }

    private func handleJoinRequest(_ channel: any Channel, _ request: [UInt8]) {
        isIdentified(channel)
        let id = ObjectIdentifier(channel)
        guard joinLimiter.enter(id, from: channel.source) else {
            metrics.refused(.busy)
            return channel.abort()
        }
        channel.closeFuture.whenComplete { _ in self.assumeIsolated { $0.joinLimiter.leave(id) } }
        metrics.joins.increment()
        let end = loop.scheduleTask(in: limits.joinAnswer) { channel.abort() }
        channel.closeFuture.whenComplete { _ in end.cancel() }
        let tls = try? channel.pipeline.syncOperations.handler(type: NIOSSLHandler.self)
        let key = try? tls?.peerCertificate?.extractPublicKey().toSPKIBytes()
        jobQueue.yield(.join(channel, request: request, key: key))
    }

    /// Frees the join slot after the answer, without waiting for the client to close.
    func isAnswered(_ channel: any Channel) { joinLimiter.leave(ObjectIdentifier(channel)) }
}
