import HashRing
import Logging
import NIOCore
import NIOSSL
import Networking
import Values

/// Manages all connections between this node and its peers.
///
/// It runs on one event loop, so ``PeerEvents`` calls are ordered and its state needs no lock.
actor PeerConnections {
    nonisolated let loop: any EventLoop
    nonisolated let executor: any SerialExecutor
    nonisolated let identity: PeerIdentity
    nonisolated let limits: PeerLimits
    nonisolated let addressBook: AddressBook
    nonisolated let metrics: PeerMetrics
    nonisolated let logger: Logger
    /// Asynchronous work, executed by ``PeerNetwork/run()``.
    nonisolated let jobs: AsyncStream<Job>
    nonisolated let jobQueue: AsyncStream<Job>.Continuation
    nonisolated let datagrams: DatagramSocket

    /// The certificates for new handshakes.
    var certificates: PeerCertificates
    /// `nil` before the start.
    var events: (any PeerEvents)?
    var isStopped = false
    var listener: (any Channel)?
    /// The peers that are dialled.
    var peers: [NodeID: Peer] = [:]
    /// A counter for dial attempts and timers, used to ignore outdated callbacks.
    var dials: UInt64 = 0
    var random = SystemRandomNumberGenerator()
    /// The newest connection of each peer that dialled this node.
    var incoming: [NodeID: Incoming] = [:]
    private var search = Search()
    var unidentified: UnidentifiedConnections
    /// The source of each peer's latest link. Connections from these sources use reserved slots.
    var memberSources: [NodeID: Source] = [:]
    var joinLimiter = JoinLimiter()
    /// The numbers of incoming and outgoing file transfers.
    private var filesIn = 0
    private var filesOut = 0

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(
        identity: PeerIdentity, certificates: PeerCertificates, limits: PeerLimits, addressBook: AddressBook,
        loop: any EventLoop, metrics: PeerMetrics, logger: Logger
    ) {
        self.identity = identity
        self.certificates = certificates
        self.limits = limits
        self.addressBook = addressBook
        unidentified = UnidentifiedConnections(limit: limits.unidentified)
        self.loop = loop
        executor = loop.executor
        self.metrics = metrics
        self.logger = logger
        datagrams = DatagramSocket(loop: loop, addressBook: addressBook, metrics: metrics, logger: logger)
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
            let bound = try await listen(address)
            do {
                try await datagrams.start(events, at: bound)
                return bound.port ?? 0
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
        let open = [listener].compactMap { $0 }
        let strangers = unidentified.channels
        let connections = incoming.values.map(\.channel) + strangers
        for (node, link) in incoming { endIncoming(link.channel, of: node) }
        for channel in strangers { channel.abort() }
        for channel in open { channel.close(promise: nil) }
        await datagrams.stop()
        for channel in open + connections { try? await channel.closeFuture.get() }
    }
}

/// The state of the search for unreachable peers. Each round probes a list of additional addresses.
private struct Search {
    /// The delay between rounds, which doubles up to the maximum. Early rounds are fast for a quick recovery; later
    /// ones are rare, because the member may be gone for good.
    static let pauses = (first: TimeAmount.milliseconds(250), longest: TimeAmount.seconds(5))

    var addresses: [HostPort] = []
    var pause = pauses.first
    var next: Scheduled<Void>?

    mutating func end() {
        next?.cancel()
        self = Search()
    }
}

extension PeerConnections {
    /// Starts probing these addresses for unreachable peers.
    func probe(at addresses: [HostPort]) {
        search.end()
        guard !isStopped, !addresses.isEmpty else { return }
        search.addresses = addresses
        probeAddresses()
    }

    private func probeAddresses() {
        guard !isStopped, !search.addresses.isEmpty else { return }
        var reached: Set<HostPort> = []
        for peer in peers.values { if case .up = peer.phase { reached.insert(peer.address) } }
        if reached.count < peers.count {
            for address in search.addresses where !reached.contains(address) {
                readCertificate(at: address).whenSuccess { shown in
                    self.assumeIsolated { $0.recognise(shown, at: address) }
                }
            }
        }
        search.next = loop.scheduleTask(in: search.pause) { self.assumeIsolated { $0.probeAddresses() } }
        search.pause = min(search.pause * 2, Search.pauses.longest)
    }

    /// Reads the certificate at an address, then aborts the handshake so that the other side sets up no link.
    func readCertificate(at address: HostPort) -> EventLoopFuture<PresentedIdentity> {
        let (context, limits, loop, addressBook) = (certificates.linking, limits, loop, addressBook)
        let identity = loop.makePromise(of: PresentedIdentity.self)
        addressBook.addresses(of: address, on: loop, patience: limits.lookUp).flatMap { addresses in
            Connecting.connect(to: addresses, on: loop, within: limits.dialing) { channel in
                let end = loop.scheduleTask(in: limits.dialing) {
                    identity.fail(DialFailure.silentHandshake)
                    channel.abort()
                }
                channel.closeFuture.whenComplete { _ in
                    end.cancel()
                    identity.fail(DialFailure.closedHandshake)
                }
                let remote = channel.remoteAddress
                identity.futureResult.whenFailure { _ in addressBook.tryLast(remote, of: address) }
                let handler = try NIOSSLClientHandler(
                    context: context, serverHostname: nil,
                    customVerificationCallback: { chain, promise in
                        if let shown = PresentedIdentity(chain.first) { identity.succeed(shown) }
                        promise.succeed(.failed)
                    })
                try channel.pipeline.syncOperations.addHandler(handler)
            }
        }.cascadeFailure(to: identity)
        return identity.futureResult
    }

    /// Reports the address if the certificate has another member's key.
    func recognise(_ shown: PresentedIdentity, at address: HostPort) {
        guard let events, shown.peer.cluster == identity.cluster, shown.peer.node != identity.node,
            events.admits(shown.peer.node, key: shown.key), addressBook.isCurrent(address)
        else { return }
        events.found(shown.peer.node, at: address)
    }
}

extension PeerConnections {
    /// Accepts an incoming file transfer, or answers `busy`.
    func acceptFile(_ node: NodeID, _ channel: any Channel) throws {
        guard filesIn < PeerLimits.filesAtOnce else {
            channel.writeAndFlush(FileAnswer.busy.framed).whenComplete { _ in channel.close(promise: nil) }
            return
        }
        try FileStallHandler.watch(channel, limits)
        let wrapped = try NIOAsyncChannel<ByteBuffer, ByteBuffer>(wrappingChannelSynchronously: channel)
        filesIn += 1
        jobQueue.yield(.file(wrapped, from: node))
    }

    func endIncomingFile() { filesIn -= 1 }

    /// Takes a slot for an outgoing transfer. On success, call ``endOutgoingFile()`` afterwards.
    func beginOutgoingFile() -> Bool {
        guard !isStopped, filesOut < PeerLimits.filesAtOnce else { return false }
        filesOut += 1
        return true
    }

    func endOutgoingFile() { filesOut -= 1 }
}
