import Checks
import HashRing
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS

extension PeerConnections {
    /// Listens for peers and newcomers.
    ///
    /// - Returns: the port.
    func listen(_ address: HostPort) async throws -> Int {
        let channel = try await ServerBootstrap(group: loop)
            .serverChannelOption(.backlog, value: PeerLimits.backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { [logger] channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptingPause(option: "--peer", logger: logger))
                }
            }
            .childChannelOption(.tcpOption(.tcp_nodelay), value: 1)
            .childChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture { try self.assumeIsolated { try $0.greet(channel) } }
            }
            .bind(host: address.host, port: address.port).get()
        listener = channel
        return channel.localAddress?.port ?? 0
    }

    /// Sets up a new connection. Its SNI name distinguishes a joining node from a member.
    private func greet(_ channel: any Channel) throws {
        guard !isStopped else { throw ChannelError.operationUnsupported }
        let source = channel.source
        let end = loop.scheduleTask(in: limits.introduction) { self.assumeIsolated { $0.isLate(channel) } }
        let isMember = memberSources.values.contains(source)
        giveUp(unidentified.add(channel, from: source, isMember: isMember, end: end))
        channel.closeFuture.whenComplete { _ in self.assumeIsolated { $0.isIdentified(channel) } }
        let names = SNIHandler { name in
            channel.eventLoop.makeCompletedFuture {
                try self.assumeIsolated { peerConnections in
                    peerConnections.giveUp(peerConnections.unidentified.hasStartedHandshake(channel))
                    if name == .hostname(Joining.serverName) {
                        try peerConnections.acceptJoinConnection(channel)
                    } else {
                        try peerConnections.acceptPeerConnection(channel)
                    }
                }
            }
        }
        try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(names))
    }

    private func isLate(_ channel: any Channel) {
        guard unidentified.remove(channel) else { return }
        metrics.refused(.late)
        channel.abort()
    }

    /// Closes an evicted connection.
    private func giveUp(_ channel: (any Channel)?) {
        guard let channel else { return }
        metrics.refused(.busy)
        channel.abort()
    }

    /// Stops tracking a connection as unauthenticated and cancels its timeout.
    func isIdentified(_ channel: any Channel) { _ = unidentified.remove(channel) }

    private func acceptPeerConnection(_ channel: any Channel) throws {
        try channel.pipeline.syncOperations.addHandlers([
            NIOSSLServerHandler.provingKeys(certificates.serving),
            ByteToMessageHandler(FrameDecoder(limit: PeerLimits.frameBytes)),
            PeerAuthenticator(metrics: metrics) { peer, use, channel in
                try self.assumeIsolated { try $0.judge(peer, use, channel) }
            },
        ])
    }

    /// Accepts a connection with a member's key, or returns the reason to refuse it.
    private func judge(_ shown: PresentedIdentity, _ use: PeerCertificates.Use?, _ channel: any Channel) throws
        -> PeerMetrics.Refusal?
    {
        let peer = shown.peer
        guard let events, !isStopped, peer.cluster == identity.cluster else { return .cluster }
        // A peer with this node's identity means that a data folder was copied.
        guard peer.node != identity.node else { return .node }
        guard events.admits(peer.node, key: shown.key) else {
            if events.hasRemoved(peer.node) {
                channel.writeAndFlush(ByteBuffer.frame(RemovalNotice.removed), promise: nil)
            }
            return .member
        }
        switch use {
        case .link: try takeLink(shown, channel, events)
        case .file: try takeFile(peer.node, channel)
        case .join, nil: return .use
        }
        isIdentified(channel)
        return nil
    }

    private func takeLink(_ shown: PresentedIdentity, _ channel: any Channel, _ events: any PeerEvents) throws {
        let node = shown.peer.node
        let pipeline = channel.pipeline.syncOperations
        let frames = try pipeline.handler(type: ByteToMessageHandler<FrameDecoder>.self)
        try pipeline.addHandler(KeepAliveHandler(limits: limits), position: .before(frames))
        try pipeline.addHandler(IncomingLink(from: node, peerConnections: self, events: events, metrics: metrics))
        // A peer that dials anew has lost the old connection, even if this side has not noticed yet.
        if let old = incoming[node] { endIncoming(old.channel, of: node) }
        incoming[node] = Incoming(channel: channel, key: shown.key)
        memberSources[node] = channel.source
        channel.writeAndFlush(ByteBuffer.frame([]), promise: nil)
    }

    /// Closes an incoming link and stops delivering its frames.
    func endIncoming(_ channel: any Channel, of node: NodeID) {
        if incoming[node]?.channel === channel { incoming[node] = nil }
        if let link = try? channel.pipeline.syncOperations.handler(type: IncomingLink.self) {
            link.end(channel)
        } else {
            channel.abort()
        }
    }

    func incomingIsDown(from node: NodeID, _ channel: any Channel) {
        if incoming[node]?.channel === channel { incoming[node] = nil }
    }
}

extension Channel {
    /// The remote address, as the key for per-source limits.
    var source: Source { remoteAddress?.ipAddress.flatMap { Source($0) } ?? .local }
}
