import Checks
import HashRing
import Logging
import NIOCore

/// Manages all connections between this node and its peers.
///
/// It runs on one event loop, so ``PeerEvents`` calls are ordered and its state needs no lock.
actor PeerConnections {
    nonisolated let loop: any EventLoop
    nonisolated let executor: any SerialExecutor
    nonisolated let identity: PeerIdentity
    nonisolated let limits: PeerLimits
    nonisolated let metrics: PeerMetrics
    nonisolated let logger: Logger
    /// Asynchronous work, executed by ``PeerNetwork/run()``.
    nonisolated let jobs: AsyncStream<Job>
    nonisolated let jobQueue: AsyncStream<Job>.Continuation
    nonisolated let outbox = DatagramQueue(
        countLimit: PeerLimits.queuedDatagrams, byteLimit: PeerLimits.queuedDatagrams * PeerLimits.datagramBytes,
        isOpen: true)

    /// The certificates for new handshakes.
    var certificates: PeerCertificates
    /// `nil` before the start.
    var events: (any PeerEvents)?
    var isStopped = false
    var listener: (any Channel)?
    var datagrams: (any Channel)?
    var hosts = HostCache()
    /// The peers that are dialled.
    var peers: [NodeID: Peer] = [:]
    /// A counter for dial attempts and timers, used to ignore outdated callbacks.
    var dials: UInt64 = 0
    var random = SystemRandomNumberGenerator()
    /// The newest connection of each peer that dialled this node.
    var incoming: [NodeID: Incoming] = [:]
    var search = Search()
    var unidentified: UnidentifiedConnections
    /// The source of each peer's latest link. Connections from these sources use reserved slots.
    var memberSources: [NodeID: Source] = [:]
    var joinLimiter = JoinLimiter()
    /// The numbers of incoming and outgoing file transfers.
    var filesIn = 0
    var filesOut = 0

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(
        identity: PeerIdentity, certificates: PeerCertificates, limits: PeerLimits, loop: any EventLoop,
        metrics: PeerMetrics, logger: Logger
    ) {
        self.identity = identity
        self.certificates = certificates
        self.limits = limits
        unidentified = UnidentifiedConnections(limit: limits.unidentified)
        self.loop = loop
        executor = loop.executor
        self.metrics = metrics
        self.logger = logger
        (jobs, jobQueue) = AsyncStream.makeStream()
    }

    /// Work that must not block the event loop.
    enum Job: Sendable {
        case file(NIOAsyncChannel<ByteBuffer, ByteBuffer>, from: NodeID)
        case join(any Channel, request: [UInt8], key: [UInt8]?)
    }

    /// An incoming link and the fingerprint of the peer's key.
    struct Incoming {
        let channel: any Channel
        let key: [UInt8]
    }

    /// Schedules `body` on the event loop, in order of submission.
    nonisolated func onLoop(_ body: @escaping @Sendable (isolated PeerConnections) -> Void) {
        loop.execute { self.assumeIsolated(body) }
    }

    /// Binds TCP and UDP on the same port, and starts reporting to `events`.
    func start(_ events: any PeerEvents, at address: HostPort) async throws -> Int {
        self.events = events
        var attempt = 1
        while true {
            let port = try await listen(address)
            do {
                try await bindDatagrams(HostPort(host: address.host, port: port)).get()
                return port
            } catch {
                try? await listener?.close()
                listener = nil
                // The port that the system picked for TCP may be in use for UDP. Try another one.
                guard address.port == 0, attempt < PeerLimits.portAttempts else { throw error }
                attempt += 1
            }
        }
    }

    func renew(_ certificates: PeerCertificates) { self.certificates = certificates }

    /// Closes everything and reports the links that this breaks; nothing is reported afterwards.
    func stop() async {
        guard !isStopped else { return }
        setPeers([:])
        isStopped = true
        search.end()
        jobQueue.finish()
        _ = outbox.close()
        let open = [listener, datagrams].compactMap { $0 }
        let strangers = unidentified.channels
        let connections = incoming.values.map(\.channel) + strangers
        for (node, link) in incoming { endIncoming(link.channel, of: node) }
        for channel in strangers { channel.abort() }
        for channel in open { channel.close(promise: nil) }
        for channel in open + connections { try? await channel.closeFuture.get() }
    }
}
