import HashRing
import Logging
import Metrics
import NIOCore
import NIOPosix
import NIOSSL
import Networking
import Values

/// The state of the outgoing link to a peer.
struct Peer {
    enum Phase {
        /// Waiting for the next attempt.
        case waiting(UInt64, Scheduled<Void>)
        /// Connecting or waiting for the welcome frame. `end` is the timeout.
        case dialing(UInt64, end: Scheduled<Void>, (any Channel)?)
        case up(UInt64, any Channel)
    }

    let address: HostPort
    /// The send queue; open only while the link is up.
    let queue: FrameQueue
    var phase: Phase
    var backOff = BackOff()
    /// The fingerprint of the key that the peer presented.
    var key: [UInt8]?
}

typealias FrameQueue = BoundedQueue<[UInt8]>

extension PeerConnections {
    /// Sets the peers to dial, with their send queues. Closes links to outdated addresses, and links with nodes that
    /// are no longer admitted.
    func setPeers(_ wanted: [NodeID: (address: HostPort, queue: FrameQueue)]) {
        guard !isStopped else { return }
        for (node, peer) in peers where wanted[node]?.address != peer.address || !isStillAdmitted(node, peer.key) {
            peers[node] = nil
            end(peer, node)
        }
        for (node, link) in incoming where !isStillAdmitted(node, link.key) { endIncoming(link.channel, of: node) }
        memberSources = memberSources.filter { wanted[$0.key] != nil }
        for (node, peer) in wanted where peers[node] == nil && node != identity.node {
            dial(node, peer.address, peer.queue, BackOff())
        }
    }

    private func isStillAdmitted(_ node: NodeID, _ key: [UInt8]?) -> Bool {
        key.map { events?.admits(node, key: $0) ?? false } ?? true
    }

    /// Creates a TLS handler that verifies the peer's key during the handshake. If a different member answers at this
    /// address, the handshake must fail. Otherwise that member would replace its working link from this node.
    nonisolated func handshake(
        _ context: NIOSSLContext, with node: NodeID, at address: HostPort
    ) throws -> NIOSSLClientHandler {
        try NIOSSLClientHandler(
            context: context, serverHostname: nil,
            customVerificationCallback: { chain, promise in
                let shown = PresentedIdentity(chain.first)
                let refusal = self.assumeIsolated { $0.refusal(of: shown, dialling: node, at: address) }
                if let refusal { self.metrics.refused(refusal) }
                promise.succeed(refusal == nil ? .certificateVerified : .failed)
            })
    }

    private func refusal(
        of shown: PresentedIdentity?, dialling node: NodeID, at address: HostPort
    ) -> PeerMetrics.Refusal? {
        guard let shown, let events else { return .certificate }
        guard shown.peer.cluster == identity.cluster else { return .cluster }
        guard shown.peer.node == node else {
            recognise(shown, at: address)
            return .node
        }
        guard events.admits(node, key: shown.key) else { return .member }
        if peers[node]?.address == address { peers[node]?.key = shown.key }
        return nil
    }

    private func end(_ peer: Peer, _ node: NodeID) {
        switch peer.phase {
        case .waiting(_, let scheduled): scheduled.cancel()
        case .dialing(_, let end, let channel):
            end.cancel()
            channel?.abort()
        case .up(_, let channel):
            channel.abort()
            reportDown(peer, node)
        }
    }

    private func dial(_ node: NodeID, _ address: HostPort, _ queue: FrameQueue, _ backOff: BackOff) {
        dials += 1
        let dial = dials
        let end = loop.scheduleTask(in: limits.dialing) { self.assumeIsolated { $0.dialFailed(node, dial) } }
        peers[node] = Peer(address: address, queue: queue, phase: .dialing(dial, end: end, nil), backOff: backOff)
        let (certificates, metrics) = (certificates, metrics)
        let limits = limits
        ClientBootstrap(group: loop)
            .connectTimeout(limits.dialing)
            .channelOption(.tcpOption(.tcp_nodelay), value: 1)
            .channelOption(
                .writeBufferWaterMark,
                value: .init(low: PeerLimits.writeBufferBytes / 2, high: PeerLimits.writeBufferBytes)
            )
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers([
                        try self.handshake(certificates.linking, with: node, at: address),
                        // The accepting side sends only empty frames or a removal notice.
                        ByteToMessageHandler(FrameDecoder(limit: RemovalNotice.removed.count)),
                        PeerAuthenticator(metrics: metrics, isDialling: true) { _, use, channel in
                            guard use == .link else { return .use }
                            let frames = try channel.pipeline.syncOperations.handler(
                                type: ByteToMessageHandler<FrameDecoder>.self)
                            try channel.pipeline.syncOperations.addHandler(
                                KeepAliveHandler(limits: limits), position: .before(frames))
                            return nil
                        },
                        OutgoingLink(to: node, dial: dial, peerConnections: self, metrics: metrics),
                    ])
                }
            }
            .connect(host: address.host, port: address.port)
            .whenComplete { result in
                self.assumeIsolated { peerConnections in
                    switch result {
                    case .success(let channel): peerConnections.connected(node, dial, channel)
                    case .failure: peerConnections.dialFailed(node, dial)
                    }
                }
            }
    }

    private func connected(_ node: NodeID, _ dial: UInt64, _ channel: any Channel) {
        // The welcome frame cannot have arrived yet, but the attempt may already have ended.
        guard case .dialing(dial, let end, _)? = peers[node]?.phase, channel.isActive else { return channel.abort() }
        peers[node]?.phase = .dialing(dial, end: end, channel)
    }

    private func dialFailed(_ node: NodeID, _ dial: UInt64) {
        guard case .dialing(dial, let end, let channel)? = peers[node]?.phase else { return }
        end.cancel()
        channel?.abort()
        metrics.dialsFailed.increment()
        dialLater(node)
    }

    private func dialLater(_ node: NodeID) {
        guard var peer = peers[node] else { return }
        let wait = peer.backOff.wait(using: &random)
        dials += 1
        let dial = dials
        peer.phase = .waiting(
            dial, loop.scheduleTask(in: TimeAmount(wait)) { self.assumeIsolated { $0.dialAgain(node, dial) } })
        peers[node] = peer
    }

    /// Redials unless the timer is outdated. A timer cancelled in the tick in which it is due still fires.
    private func dialAgain(_ node: NodeID, _ dial: UInt64) {
        guard let peer = peers[node], case .waiting(dial, _) = peer.phase else { return }
        self.dial(node, peer.address, peer.queue, peer.backOff)
    }

    /// Handles the peer's welcome frame.
    func linkIsUp(to node: NodeID, dial: UInt64, _ channel: any Channel) {
        guard var peer = peers[node], case .dialing(dial, let end, _) = peer.phase else { return channel.abort() }
        end.cancel()
        peer.phase = .up(dial, channel)
        peer.backOff.reset()
        peers[node] = peer
        memberSources[node] = channel.source
        peer.queue.open()
        metrics.links.increment()
        logger.info("link up", metadata: ["peer": "\(node)", "address": "\(peer.address)"])
        events?.connected(to: node)
    }

    /// Handles the peer's removal notice.
    func wasRemoved(by node: NodeID, dial: UInt64) {
        guard case .dialing(dial, _, _)? = peers[node]?.phase else { return }
        events?.wasRemoved(by: node)
    }

    /// Handles the close of an outgoing connection in any phase.
    func linkIsDown(to node: NodeID, dial: UInt64) {
        switch peers[node]?.phase {
        case .up(dial, _)?:
            if let peer = peers[node] { reportDown(peer, node) }
            dialLater(node)
        case .dialing(dial, _, _)?: dialFailed(node, dial)
        case .up?, .dialing?, .waiting?, nil: break
        }
    }

    private func reportDown(_ peer: Peer, _ node: NodeID) {
        metrics.droppedFrames(.unreachable, peer.queue.close())
        metrics.links.decrement()
        logger.info("link down", metadata: ["peer": "\(node)", "address": "\(peer.address)"])
        events?.disconnected(from: node)
    }

    /// Writes a peer's queued frames in batches while its connection is writable.
    func drain(_ node: NodeID) {
        guard let peer = peers[node], case .up(_, let channel) = peer.phase else { return }
        while channel.isWritable {
            let batch = peer.queue.take(bytes: PeerLimits.batchBytes)
            if batch.isEmpty { return }
            let bytes = batch.reduce(0) { $0 + $1.count }
            var buffer = channel.allocator.buffer(capacity: bytes + batch.count * FrameDecoder.headBytes)
            for frame in batch { buffer.writeFrame(frame) }
            metrics.framesOut.increment(by: batch.count)
            metrics.bytesOut.increment(by: bytes)
            channel.writeAndFlush(buffer, promise: nil)
        }
    }
}
