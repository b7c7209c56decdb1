import HashRing
import Metrics
import NIOCore
import NIOPosix
import NIOSSL
import NIOTLS
import Networking
import Values

extension PeerConnections {
    /// Listens for peers and newcomers.
    ///
    /// - Returns: the address that was bound.
    func listen(_ address: HostPort) async throws -> SocketAddress {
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
                channel.eventLoop.makeCompletedFuture { try self.assumeIsolated { try $0.accept(channel) } }
            }
            .bind(host: address.host, port: address.port).get()
        listener = channel
        guard let bound = channel.localAddress else { throw ChannelError.unknownLocalAddress }
        return bound
    }

    /// Sets up a new connection. Its SNI name distinguishes a joining node from a member.
    private func accept(_ channel: any Channel) throws {
        guard !isStopped else { throw ChannelError.operationUnsupported }
        let source = channel.source
        let end = loop.scheduleTask(in: limits.introduction) { self.assumeIsolated { $0.closeIfUnidentified(channel) } }
        let isMember = memberSources.values.contains(source)
        evict(unidentified.add(channel, from: source, isMember: isMember, end: end))
        channel.closeFuture.whenComplete { _ in self.assumeIsolated { $0.markIdentified(channel) } }
        let names = SNIHandler { name in
            channel.eventLoop.makeCompletedFuture {
                try self.assumeIsolated { peerConnections in
                    peerConnections.evict(peerConnections.unidentified.moveToHandshakes(channel))
                    if name == .hostname(PeerCertificates.joinServerName) {
                        try peerConnections.acceptJoinConnection(channel)
                    } else {
                        try peerConnections.acceptPeerConnection(channel)
                    }
                }
            }
        }
        try channel.pipeline.syncOperations.addHandler(ByteToMessageHandler(names))
    }

    private func closeIfUnidentified(_ channel: any Channel) {
        guard unidentified.remove(channel) else { return }
        metrics.refused(.late)
        channel.abort()
    }

    /// Closes an evicted connection.
    private func evict(_ channel: (any Channel)?) {
        guard let channel else { return }
        metrics.refused(.busy)
        channel.abort()
    }

    /// Stops tracking a connection as unauthenticated and cancels its timeout.
    private func markIdentified(_ channel: any Channel) { _ = unidentified.remove(channel) }

    private func acceptPeerConnection(_ channel: any Channel) throws {
        try channel.pipeline.syncOperations.addHandlers([
            NIOSSLServerHandler.provingKeys(certificates.serving),
            ByteToMessageHandler(FrameDecoder(limit: PeerLimits.frameBytes)),
            PeerAuthenticator(metrics: metrics) { peer, use, channel in
                try self.assumeIsolated { try $0.admit(peer, use, channel) }
            },
        ])
    }

    /// Accepts a connection with a member's key, or returns the reason to refuse it.
    private func admit(_ shown: PresentedIdentity, _ use: PeerCertificates.Use?, _ channel: any Channel) throws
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
        case .link: try acceptLink(shown, channel, events)
        case .file: try acceptFile(peer.node, channel)
        case .join, nil: return .use
        }
        markIdentified(channel)
        return nil
    }

    private func acceptLink(_ shown: PresentedIdentity, _ channel: any Channel, _ events: any PeerEvents) throws {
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

extension PeerConnections {
    /// Sets up a join connection. Its client has a key but no certificate from the authority.
    private func acceptJoinConnection(_ channel: any Channel) throws {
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
        markIdentified(channel)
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
    func releaseJoinSlot(_ channel: any Channel) { joinLimiter.leave(ObjectIdentifier(channel)) }
}

/// Limits the unauthenticated connections of the peer port.
///
/// Any host can open one, so members' addresses have reserved slots. Beyond a quota the oldest connection is evicted. A
/// silent connection never evicts one that has started its handshake. So a member can connect even during a flood of
/// silent connections from its own address.
struct UnidentifiedConnections {
    private struct Connection {
        var channel: any Channel
        var source: Source
        var isMember: Bool
        /// The authentication timeout.
        var end: Scheduled<Void>
    }

    /// Connections of one kind share a pool of slots.
    private struct Kind: Hashable {
        var isMember: Bool
        var hasStartedHandshake: Bool
    }

    private var connections: [ObjectIdentifier: Connection] = [:]
    private var places: [Kind: SlotPool<ObjectIdentifier, Source>] = [:]

    /// - Parameter limit: connections in all; each kind has a quarter.
    init(limit: Int) {
        let quarter = limit / 4
        for hasStartedHandshake in [false, true] {
            places[Kind(isMember: true, hasStartedHandshake: hasStartedHandshake)] = SlotPool(
                limit: quarter, share: quarter)
            places[Kind(isMember: false, hasStartedHandshake: hasStartedHandshake)] = SlotPool(
                limit: quarter, share: quarter / 4)
        }
    }

    var channels: [any Channel] { connections.values.map(\.channel) }

    /// - Returns: the evicted connection, which the caller must close.
    mutating func add(_ channel: any Channel, from source: Source, isMember: Bool, end: Scheduled<Void>) -> (
        any Channel
    )? {
        connections[ObjectIdentifier(channel)] = Connection(
            channel: channel, source: source, isMember: isMember, end: end)
        return place(channel, hasStartedHandshake: false)
    }

    /// Records that the connection has started its handshake.
    ///
    /// - Returns: the evicted connection, which the caller must close.
    mutating func moveToHandshakes(_ channel: any Channel) -> (any Channel)? {
        place(channel, hasStartedHandshake: true)
    }

    private mutating func place(_ channel: any Channel, hasStartedHandshake: Bool) -> (any Channel)? {
        let id = ObjectIdentifier(channel)
        guard let connection = connections[id] else { return nil }
        places[Kind(isMember: connection.isMember, hasStartedHandshake: false)]?.leave(id)
        let entry = places[Kind(isMember: connection.isMember, hasStartedHandshake: hasStartedHandshake)]?.enter(
            id, of: connection.source)
        guard case .instead(of: let oldest) = entry, let evicted = connections[oldest]?.channel else { return nil }
        _ = remove(evicted)
        return evicted
    }

    /// Removes a connection that has authenticated or closed.
    ///
    /// - Returns: whether it was still tracked.
    mutating func remove(_ channel: any Channel) -> Bool {
        let id = ObjectIdentifier(channel)
        guard let connection = connections.removeValue(forKey: id) else { return false }
        connection.end.cancel()
        for hasStartedHandshake in [false, true] {
            places[Kind(isMember: connection.isMember, hasStartedHandshake: hasStartedHandshake)]?.leave(id)
        }
        return true
    }
}
