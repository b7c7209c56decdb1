import HashRing
import Logging
import Metrics
import NIOCore
import NIOSSL
import Networking
import Values

/// The state of the outgoing link to a peer.
struct Peer {
    enum Phase {
        /// Waiting for the next attempt.
        case waiting(UInt64, Scheduled<Void>)
        /// Waiting for the addresses of its name.
        case lookingUp(UInt64)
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
    /// The address that has accepted the current connection.
    var remote: SocketAddress?
    /// The failures that were logged since the link was last up.
    var logged: Set<DialFailure> = []
    /// When an attempt first failed since the link was last up.
    var failingSince: NIODeadline?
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
            dial(node, Peer(address: peer.address, queue: peer.queue, phase: .lookingUp(dials)))
        }
    }

    private func isStillAdmitted(_ node: NodeID, _ key: [UInt8]?) -> Bool {
        key.map { events?.admits(node, key: $0) ?? false } ?? true
    }

    /// Creates a TLS handler that verifies the peer's key during the handshake. If a different member answers at this
    /// address, the handshake must fail. Otherwise that member would replace its working link from this node.
    ///
    /// - Parameter dial: the attempt that a refusal ends, if the connection is for a link.
    nonisolated func handshake(
        _ context: NIOSSLContext, with node: NodeID, at address: HostPort, dial: UInt64? = nil
    ) throws -> NIOSSLClientHandler {
        try NIOSSLClientHandler(
            context: context, serverHostname: nil,
            customVerificationCallback: { chain, promise in
                let shown = PresentedIdentity(chain.first)
                let refusal = self.assumeIsolated { $0.refusal(of: shown, dialling: node, at: address) }
                if let refusal {
                    self.metrics.refused(refusal)
                    let failure: DialFailure =
                        refusal == .node ? .otherNode : refusal == .member ? .otherKey : .otherCluster
                    if let dial { self.assumeIsolated { $0.dialFailed(node, dial, failure) } }
                }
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
        case .lookingUp: break
        case .dialing(_, let end, let channel):
            end.cancel()
            channel?.abort()
        case .up(_, let channel):
            channel.abort()
            reportDown(peer, node)
        }
    }

    private func dial(_ node: NodeID, _ before: Peer) {
        dials += 1
        let (dial, address) = (dials, before.address)
        peers[node] = Peer(
            address: address, queue: before.queue, phase: .lookingUp(dial), backOff: before.backOff,
            logged: before.logged, failingSince: before.failingSince)
        addressBook.addresses(of: address, on: loop, patience: limits.lookUp).whenComplete { result in
            self.assumeIsolated { peerConnections in
                switch result {
                case .success(let addresses): peerConnections.connect(node, dial, to: addresses)
                case .failure(let error): peerConnections.dialFailed(node, dial, DialFailure(error, dialling: address))
                }
            }
        }
    }

    private func connect(_ node: NodeID, _ dial: UInt64, to addresses: [SocketAddress]) {
        guard let peer = peers[node], case .lookingUp(dial) = peer.phase else { return }
        let end = loop.scheduleTask(in: limits.dialing) { self.assumeIsolated { $0.dialTimedOut(node, dial) } }
        peers[node]?.phase = .dialing(dial, end: end, nil)
        let address = peer.address
        Connecting.connect(to: addresses, on: loop, within: limits.dialing) { channel in
            try self.assumeIsolated { try $0.connected(node, dial, channel) }
        }.whenFailure { error in
            self.assumeIsolated { $0.dialFailed(node, dial, DialFailure(error, dialling: address)) }
        }
    }

    /// Starts the handshake, unless the attempt has ended meanwhile.
    private func connected(_ node: NodeID, _ dial: UInt64, _ channel: any Channel) throws {
        guard let peer = peers[node], case .dialing(dial, let end, _) = peer.phase else { return channel.abort() }
        peers[node]?.phase = .dialing(dial, end: end, channel)
        peers[node]?.remote = channel.remoteAddress
        let limits = limits
        try channel.syncOptions?.setOption(
            .writeBufferWaterMark,
            value: .init(low: PeerLimits.writeBufferBytes / 2, high: PeerLimits.writeBufferBytes))
        // TLS is added last, because it starts at once and the others must not miss its events.
        try channel.pipeline.syncOperations.addHandlers([
            // The accepting side sends only empty frames or a removal notice.
            ByteToMessageHandler(FrameDecoder(limit: RemovalNotice.removed.count)),
            PeerAuthenticator(metrics: metrics, isDialling: true) { _, use, channel in
                guard use == .link else { return .use }
                let frames = try channel.pipeline.syncOperations.handler(type: ByteToMessageHandler<FrameDecoder>.self)
                try channel.pipeline.syncOperations.addHandler(
                    KeepAliveHandler(limits: limits), position: .before(frames))
                return nil
            },
            OutgoingLink(to: node, dial: dial, peerConnections: self, metrics: metrics),
        ])
        try channel.pipeline.syncOperations.addHandler(
            handshake(certificates.linking, with: node, at: peer.address, dial: dial), position: .first)
    }

    private func dialTimedOut(_ node: NodeID, _ dial: UInt64) {
        dialFailed(node, dial, peers[node]?.remote == nil ? .timedOut : .silentHandshake)
    }

    private func dialFailed(_ node: NodeID, _ dial: UInt64, _ failure: DialFailure) {
        guard let peer = peers[node] else { return }
        switch peer.phase {
        case .lookingUp(dial), .dialing(dial, _, _): end(peer, node)
        case .lookingUp, .dialing, .up, .waiting: return
        }
        metrics.dialsFailed.increment()
        let since = peer.failingSince ?? loop.now
        peers[node]?.failingSince = since
        let mayBeStarting = failure.isUsualAtStart && loop.now - since < limits.starting
        if !mayBeStarting, !peer.logged.contains(failure) {
            peers[node]?.logged.insert(failure)
            logger.notice(
                "cannot reach a peer",
                metadata: ["peer": "\(node)", "address": "\(peer.address)", "reason": "\(failure)"])
        }
        dialLater(node)
    }

    private func dialLater(_ node: NodeID) {
        guard var peer = peers[node] else { return }
        addressBook.tryLast(peer.remote, of: peer.address)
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
        self.dial(node, peer)
    }

    /// Handles the peer's welcome frame.
    func linkIsUp(to node: NodeID, dial: UInt64, _ channel: any Channel) {
        guard var peer = peers[node], case .dialing(dial, let end, _) = peer.phase else { return channel.abort() }
        end.cancel()
        peer.phase = .up(dial, channel)
        peer.backOff.reset()
        peer.logged = []
        peer.failingSince = nil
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
        case .dialing(dial, _, _)?: dialFailed(node, dial, .closedHandshake)
        case .up?, .dialing?, .lookingUp?, .waiting?, nil: break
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
