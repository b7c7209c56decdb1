import HashRing
import Logging
import Metrics
import NIOCore
import Networking
import ServiceLifecycle
import Synchronization
import Values

/// The network between nodes: links, datagrams, file transfers and join requests. Payloads are opaque to it.
///
/// Each node dials every other node for sending, so a pair of nodes has two one-way connections. This needs no
/// tie-breaking, and a closed connection shows which direction has failed.
///
/// Call ``start(_:)``, then run it as a service that stops after the services that use it.
package final class PeerNetwork: ServiceLifecycle.Service {
    private let listen: HostPort
    private let inbox: Inbox
    private let peerConnections: PeerConnections
    private let metrics: PeerMetrics
    /// The address and send queue of each peer.
    private let peers = Mutex<[NodeID: (address: HostPort, queue: FrameQueue)]>([:])

    /// - Parameters:
    ///   - listen: the address for both TCP and UDP; port 0 lets the system choose.
    ///   - inbox: a private folder for received files. Partial files of an earlier run are deleted.
    package init(
        identity: NodeID, cluster: String, listen: HostPort, certificates: PeerCertificates, inbox: String,
        eventLoopGroup: any EventLoopGroup, logger: Logger, metrics: any MetricsFactory,
        limits: PeerLimits = PeerLimits(), addressBook: AddressBook = AddressBook()
    ) {
        self.listen = listen
        self.inbox = Inbox(folder: inbox)
        self.metrics = PeerMetrics(factory: metrics)
        peerConnections = PeerConnections(
            identity: PeerIdentity(cluster: cluster, node: identity), certificates: certificates, limits: limits,
            addressBook: addressBook, loop: eventLoopGroup.next(), metrics: self.metrics, logger: logger)
    }

    /// Starts listening and reporting to `events`. Call it once, before ``run()``.
    ///
    /// - Returns: the bound port.
    /// - Throws: if the port cannot be bound.
    package func start(_ events: any PeerEvents) async throws -> Int {
        inbox.removeUnfinished()
        return try await peerConnections.start(events, at: listen)
    }

    /// Sets the peers to dial and redial. Closes links to all others, and connections from nodes that
    /// ``PeerEvents/admits(_:key:)`` now rejects.
    package func setPeers(_ wanted: [NodeID: HostPort]) {
        peers.withLock { peers in
            var next: [NodeID: (address: HostPort, queue: FrameQueue)] = [:]
            for (node, address) in wanted {
                if let known = peers[node], known.address == address {
                    next[node] = known
                } else {
                    let queue = FrameQueue(
                        countLimit: PeerLimits.queuedFrames, byteLimit: PeerLimits.queuedBytes, isOpen: false)
                    next[node] = (address, queue)
                }
            }
            peers = next
            peerConnections.onLoop { [next] in $0.setPeers(next) }
        }
    }

    /// Sets additional addresses to probe for unreachable peers. Results go to ``PeerEvents/found(_:at:)``.
    package func probe(at addresses: [HostPort]) {
        peerConnections.onLoop { $0.probe(at: addresses) }
    }

    /// Finds out who answers at an address, without setting up a link.
    package func occupant(of address: HostPort) async -> Occupant {
        let cluster = peerConnections.identity.cluster
        let occupant = await peerConnections.readCertificate(at: address).map { Occupant($0.peer, seenFrom: cluster) }
        do {
            return try await occupant.getUnlessCancelled()
        } catch {
            return .nobody(DialFailure(error, dialling: address))
        }
    }

    /// Queues a frame for ordered delivery. It never blocks: if the link is down or the queue is full, the frame is
    /// dropped and counted.
    ///
    /// - Returns: whether the frame was queued. If so, it arrives or ``PeerEvents/disconnected(from:)`` follows.
    @discardableResult
    package func send(_ frame: [UInt8], to node: NodeID) -> Bool {
        // Empty frames are reserved for keep-alives.
        guard (1...PeerLimits.frameBytes).contains(frame.count) else { return dropped(.size) }
        guard let queue = peers.withLock({ $0[node]?.queue }) else { return dropped(.unreachable) }
        switch queue.put(frame, bytes: frame.count) {
        case .wake: peerConnections.onLoop { $0.drain(node) }
        case .queued: break
        case .full: return dropped(.full)
        case .closed: return dropped(.unreachable)
        }
        return true
    }

    private func dropped(_ reason: PeerMetrics.Drop) -> Bool {
        metrics.droppedFrames(reason)
        return false
    }

    /// Sends a datagram of up to ``PeerLimits/datagramBytes``. Never blocks. A host name is looked up in the
    /// background, and each of its addresses gets a copy.
    package func sendDatagram(_ bytes: [UInt8], to address: HostPort) {
        peerConnections.datagrams.enqueue(bytes, to: address)
    }

    /// Sends a file over a separate, rate-limited connection. Returns once the receiver has synced and delivered it.
    ///
    /// - Parameter name: the text of the node's id.
    /// - Throws: ``FileTransferError``. The receiver then keeps nothing, unless only the acknowledgement was lost.
    package func sendFile(header: [UInt8], path: String, to name: String) async throws(FileTransferError) {
        guard let sender = sender(to: name) else { throw .unreachable("it is not a known peer") }
        try await sender.send(header: header, path: path)
    }

    private func sender(to name: String) -> FileSender? {
        guard let node = NodeID(name), let address = peers.withLock({ $0[node]?.address }) else { return nil }
        return FileSender(peerConnections: peerConnections, node: node, address: address)
    }

    /// Uses these certificates for new handshakes. Open connections are not affected.
    package func renew(_ certificates: PeerCertificates) {
        peerConnections.onLoop { $0.renew(certificates) }
    }

    /// Serves until a graceful shutdown, then closes everything.
    package func run() async throws {
        await withDiscardingTaskGroup { group in
            await withTaskCancellationOrGracefulShutdownHandler {
                for await job in peerConnections.jobs { group.addTask { await self.perform(job) } }
            } onCancelOrGracefulShutdown: { [peerConnections] in
                peerConnections.jobQueue.finish()
            }
            await peerConnections.stop()
            group.cancelAll()
        }
    }

    private func perform(_ job: PeerConnections.Job) async {
        guard let events = await peerConnections.events else { return }
        switch job {
        case .join(let channel, let request, let key):
            let answer = await events.join(request, key: key)
            guard answer.count <= PeerLimits.frameBytes else { return channel.abort() }
            try? await channel.writeAndFlush(ByteBuffer.frame(answer))
            await peerConnections.releaseJoinSlot(channel)
            try? await channel.close()
        case .file(let channel, let node):
            await FileReceiver(inbox: inbox, events: events, metrics: metrics).receive(channel, from: node)
            await peerConnections.endIncomingFile()
        }
    }
}

/// Who answers at an address, by the certificate that it shows. Nothing proves the claim, so use it only for advice.
package enum Occupant: Equatable, Sendable {
    case member(id: String)
    /// A node with an empty folder, which looks for a cluster.
    case newcomer
    case otherCluster
    case nobody(DialFailure)

    fileprivate init(_ shown: PeerIdentity, seenFrom cluster: String) {
        let id = shown.node.description
        // A newcomer names itself as its cluster.
        self = shown.cluster == cluster ? .member(id: id) : shown.cluster == id ? .newcomer : .otherCluster
    }
}

/// Callbacks from the peer network to the rest of the node.
///
/// All except ``receivedFile(header:path:from:)`` and ``join(_:key:)`` run serially and in order on the network's event
/// loop. They must not block.
package protocol PeerEvents: Sendable {
    /// The outgoing link to a peer is up, so frames can be sent.
    func connected(to node: NodeID)
    /// The outgoing link is down. Called at once on a close or reset, otherwise after ``PeerLimits/silence``.
    func disconnected(from node: NodeID)
    /// A frame arrived. The frames of one peer arrive in order.
    func received(_ frame: [UInt8], from node: NodeID)
    /// A datagram arrived. Its sender is unauthenticated until the seal is checked.
    func receivedDatagram(_ bytes: [UInt8], from address: HostPort)
    /// A file arrived, was verified and is durable at `path`. The callee now owns it. If the acknowledgement is lost,
    /// the sender sends the file again.
    func receivedFile(header: [UInt8], path: String, from node: NodeID)
    /// Whether `key` (SHA-256 of a public key) belongs to this member. Connections in both directions require it.
    func admits(_ node: NodeID, key: [UInt8]) -> Bool
    /// Whether a rejected node was removed from the cluster. If so, it is sent a removal notice.
    func hasRemoved(_ node: NodeID) -> Bool
    /// An authenticated member reports that this node was removed from the cluster.
    func wasRemoved(by node: NodeID)
    /// A member was found at this address.
    func found(_ node: NodeID, at address: HostPort)
    /// Answers a join request. The connection proves only possession of the key; the token must authorize the join.
    ///
    /// - Parameter key: the public key as `SubjectPublicKeyInfo`; `nil` without a client certificate.
    func join(_ request: [UInt8], key: [UInt8]?) async -> [UInt8]
}
