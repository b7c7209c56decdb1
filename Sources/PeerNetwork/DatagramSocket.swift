import Foundation
import Logging
import Metrics
import NIOCore
import NIOPosix
import Values

/// The UDP socket for gossip, with its send queue. It runs on the event loop of ``PeerConnections``.
actor DatagramSocket {
    /// Delay before a failed socket is bound again.
    private static let rebindDelay = TimeAmount.milliseconds(100)

    private let loop: any EventLoop
    private let executor: any SerialExecutor
    private let metrics: PeerMetrics
    private let logger: Logger
    private let outbox = BoundedQueue<(bytes: [UInt8], address: HostPort)>(
        countLimit: PeerLimits.queuedDatagrams, byteLimit: PeerLimits.queuedDatagrams * PeerLimits.datagramBytes,
        isOpen: true)
    private var events: (any PeerEvents)?
    private var socket: (any Channel)?
    private var hosts = HostCache()
    private var isStopped = false

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(loop: any EventLoop, metrics: PeerMetrics, logger: Logger) {
        (self.loop, executor, self.metrics, self.logger) = (loop, loop.executor, metrics, logger)
    }

    /// Binds the socket, and binds it again whenever it fails later.
    func start(_ events: any PeerEvents, at address: HostPort) async throws {
        self.events = events
        try await bind(address).get()
    }

    func stop() async {
        isStopped = true
        _ = outbox.close()
        guard let socket else { return }
        socket.close(promise: nil)
        try? await socket.closeFuture.get()
    }

    /// Queues a datagram, or drops and counts it.
    nonisolated func enqueue(_ bytes: [UInt8], to address: HostPort) {
        guard (1...PeerLimits.datagramBytes).contains(bytes.count) else { return metrics.droppedDatagrams(.size) }
        switch outbox.put((bytes, address), bytes: bytes.count) {
        case .wake: loop.execute { self.assumeIsolated { $0.drain() } }
        case .queued: break
        case .full: metrics.droppedDatagrams(.full)
        case .closed: metrics.droppedDatagrams(.unreachable)
        }
    }

    private func bind(_ address: HostPort) -> EventLoopFuture<Void> {
        guard let events else { return loop.makeSucceededVoidFuture() }
        let metrics = metrics
        return DatagramBootstrap(group: loop)
            .channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: DatagramReceiver.bufferBytes)
            )
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(DatagramReceiver(events: events, metrics: metrics))
                }
            }
            .bind(host: address.host, port: address.port)
            .map { channel in self.assumeIsolated { $0.handleBound(channel, address) } }
    }

    private func handleBound(_ channel: any Channel, _ address: HostPort) {
        guard !isStopped else { return channel.close(promise: nil) }
        socket = channel
        channel.closeFuture.whenComplete { _ in self.assumeIsolated { $0.handleClosed(address) } }
    }

    /// Rebinds the socket. One failed write (no route, a packet filter) closes it, and gossip must continue.
    private func handleClosed(_ address: HostPort) {
        socket = nil
        guard !isStopped else { return }
        logger.warning("the UDP socket failed; binding it again", metadata: ["address": "\(address)"])
        rebind(address)
    }

    private func rebind(_ address: HostPort) {
        loop.scheduleTask(in: Self.rebindDelay) {
            self.assumeIsolated { this in
                guard !this.isStopped else { return }
                this.bind(address).whenFailure { _ in self.assumeIsolated { $0.rebind(address) } }
            }
        }
    }

    /// Sends all queued datagrams with a single flush.
    private func drain() {
        while true {
            let batch = outbox.take(bytes: PeerLimits.batchBytes)
            if batch.isEmpty { break }
            for (bytes, host) in batch { send(bytes, to: host) }
        }
        socket?.flush()
    }

    private func send(_ bytes: [UInt8], to host: HostPort) {
        switch hosts.route(bytes, to: host, at: .now()) {
        case .send(let address): write(bytes, to: address)
        case .sendAndResolve(let address):
            write(bytes, to: address)
            resolve(host)
        case .resolve: resolve(host)
        case .wait: break
        case .full: metrics.droppedDatagrams(.full)
        }
    }

    private func write(_ bytes: [UInt8], to address: SocketAddress) {
        guard let channel = socket, let family = channel.localAddress?.protocol,
            let reached = address.reached(from: family)
        else { return metrics.droppedDatagrams(.unreachable) }
        guard channel.isWritable else { return metrics.droppedDatagrams(.full) }
        metrics.datagramsOut.increment()
        channel.write(AddressedEnvelope(remoteAddress: reached, data: ByteBuffer(bytes: bytes)), promise: nil)
    }

    private func resolve(_ host: HostPort) {
        guard let family = socket?.localAddress?.protocol else {
            return metrics.droppedDatagrams(.unreachable, hosts.found(nil, for: host, at: .now()).count)
        }
        NIOThreadPool.singleton.runIfActive(eventLoop: loop) { HostCache.resolve(host, family) }
            .whenComplete { result in self.assumeIsolated { $0.resolved(host, try? result.get()) } }
    }

    private func resolved(_ host: HostPort, _ address: SocketAddress?) {
        let waited = hosts.found(address, for: host, at: .now())
        guard let address else { return metrics.droppedDatagrams(.unreachable, waited.count) }
        for bytes in waited { write(bytes, to: address) }
        socket?.flush()
    }
}

/// Delivers received UDP datagrams. Drops empty and oversized ones.
private final class DatagramReceiver: ChannelInboundHandler {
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

/// A DNS cache for datagram destinations, with the datagrams that wait for a look-up. Only ``resolve(_:_:)`` does I/O;
/// the caller supplies the time.
package struct HostCache {
    /// What to do with a datagram.
    package enum Route: Equatable {
        case send(SocketAddress)
        /// The cached address has expired: send to it and refresh it.
        case sendAndResolve(SocketAddress)
        /// Start a look-up. The datagram is queued until ``found(_:for:at:)``.
        case resolve
        case wait
        /// The queue or the cache is full.
        case full
    }

    private struct Name {
        var address: SocketAddress?
        var expires = NIODeadline.distantPast
        var isResolving = false
    }

    private var names: [HostPort: Name] = [:]
    private var waiting: [HostPort: [[UInt8]]] = [:]
    private var waitingCount = 0

    package init() {}

    /// Where a datagram goes.
    package mutating func route(_ bytes: [UInt8], to host: HostPort, at now: NIODeadline) -> Route {
        if let address = try? SocketAddress(ipAddress: host.host, port: host.port) { return .send(address) }
        var name = names[host] ?? Name()
        // A name that is refused must not take a place in the cache.
        defer { if name.isResolving { names[host] = name } }
        if let address = name.address {
            if now < name.expires || name.isResolving { return .send(address) }
            name.isResolving = true
            return .sendAndResolve(address)
        }
        guard waitingCount < PeerLimits.queuedDatagrams, names.count < PeerLimits.rememberedNames || names[host] != nil
        else { return .full }
        waiting[host, default: []].append(bytes)
        waitingCount += 1
        defer { name.isResolving = true }
        return name.isResolving ? .wait : .resolve
    }

    /// Records the result of a look-up.
    ///
    /// - Parameter address: `nil` if the look-up failed. A previous address is then kept.
    /// - Returns: the datagrams queued for the host.
    package mutating func found(_ address: SocketAddress?, for host: HostPort, at now: NIODeadline) -> [[UInt8]] {
        let waited = waiting.removeValue(forKey: host) ?? []
        waitingCount -= waited.count
        if let address = address ?? names[host]?.address {
            names[host] = Name(address: address, expires: now + PeerLimits.addressLifetime)
        } else {
            names[host] = nil
        }
        return waited
    }

    /// Resolves a name. It can block for seconds, so do not call it on an event loop.
    ///
    /// - Parameter family: the address family of the sending socket.
    static func resolve(_ host: HostPort, _ family: NIOBSDSocket.ProtocolFamily) -> SocketAddress? {
        var hints = addrinfo()
        hints.ai_family = CInt(family.rawValue)
        hints.ai_flags = family == .inet6 ? AI_V4MAPPED : 0
        var found: UnsafeMutablePointer<addrinfo>?
        guard getaddrinfo(host.host, nil, &hints, &found) == 0, let first = found else { return nil }
        defer { freeaddrinfo(first) }
        guard let raw = first.pointee.ai_addr else { return nil }
        switch CInt(first.pointee.ai_family) {
        case AF_INET:
            var address = raw.withMemoryRebound(to: sockaddr_in.self, capacity: 1) { SocketAddress($0.pointee) }
            address.port = host.port
            return address
        case AF_INET6:
            var address = raw.withMemoryRebound(to: sockaddr_in6.self, capacity: 1) { SocketAddress($0.pointee) }
            address.port = host.port
            return address
        default: return nil
        }
    }
}

extension SocketAddress {
    /// The prefix of an IPv4-mapped IPv6 address (RFC 4291, section 2.5.5.2).
    private static let mapped = "::ffff:"

    /// Converts the address for a socket of `family`; `nil` if that is impossible. Sending to another family would
    /// cause a socket error.
    func reached(from family: NIOBSDSocket.ProtocolFamily) -> SocketAddress? {
        if self.protocol == family { return self }
        guard case .v4 = self, family == .inet6, let host = ipAddress, let port else { return nil }
        return try? SocketAddress(ipAddress: Self.mapped + host, port: port)
    }

    /// The host and port, with an IPv4-mapped address converted to IPv4.
    var hostPort: HostPort? {
        guard let host = ipAddress, let port else { return nil }
        return HostPort(
            host: host.hasPrefix(Self.mapped) ? String(host.dropFirst(Self.mapped.count)) : host, port: port)
    }
}
