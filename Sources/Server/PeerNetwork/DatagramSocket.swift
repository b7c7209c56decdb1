import Foundation
import Logging
import Metrics
import NIOCore
import NIOPosix
import Values

/// The UDP socket for gossip, with its send queue. It runs on the event loop of ``PeerConnections``.
///
/// Nothing tells a sender which of a name's addresses works, so each gets a copy. The receiver drops a repeated datagram.
actor DatagramSocket {
    /// Delay before a failed socket is bound again.
    private static let rebindDelay = TimeAmount.milliseconds(100)

    private let loop: any EventLoop
    private let executor: any SerialExecutor
    private let addressBook: AddressBook
    private let metrics: PeerMetrics
    private let logger: Logger
    private let outbox = BoundedQueue<(bytes: [UInt8], address: HostPort)>(
        countLimit: PeerLimits.queuedDatagrams, byteLimit: PeerLimits.queuedDatagrams * PeerLimits.datagramBytes,
        isOpen: true)
    private var events: (any PeerEvents)?
    private var socket: (channel: any Channel, descriptor: CInt, family: NIOBSDSocket.ProtocolFamily)?
    /// The number of datagrams that wait for the first look-up of a name.
    private var waiting: Int = 0
    /// Why the latest datagram to each host could not be sent. A reason is logged when it is new.
    private var failures: [HostPort: String] = [:]
    private var isStopped = false

    nonisolated var unownedExecutor: UnownedSerialExecutor { executor.asUnownedSerialExecutor() }

    init(loop: any EventLoop, addressBook: AddressBook, metrics: PeerMetrics, logger: Logger) {
        self.addressBook = addressBook
        (self.loop, executor, self.metrics, self.logger) = (loop, loop.executor, metrics, logger)
    }

    /// Binds the socket, and binds it again whenever it fails later.
    func start(_ events: any PeerEvents, at address: SocketAddress) async throws {
        self.events = events
        try await bind(address).get()
    }

    func stop() async {
        isStopped = true
        _ = outbox.close()
        guard let channel = socket?.channel else { return }
        channel.close(promise: nil)
        try? await channel.closeFuture.get()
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

    private func bind(_ address: SocketAddress) -> EventLoopFuture<Void> {
        guard let events else { return loop.makeSucceededVoidFuture() }
        let metrics = metrics
        let descriptor: CInt
        do { descriptor = try address.bindDatagramSocket() } catch { return loop.makeFailedFuture(error) }
        return DatagramBootstrap(group: loop)
            .channelOption(
                .recvAllocator, value: FixedSizeRecvByteBufferAllocator(capacity: DatagramReceiver.bufferBytes)
            )
            .channelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(DatagramReceiver(events: events, metrics: metrics))
                }
            }
            .withBoundSocket(descriptor)
            .map { channel in self.assumeIsolated { $0.handleBound(channel, descriptor, address) } }
    }

    private func handleBound(_ channel: any Channel, _ descriptor: CInt, _ address: SocketAddress) {
        guard !isStopped else { return channel.close(promise: nil) }
        socket = (channel, descriptor, address.protocol)
        channel.closeFuture.whenComplete { _ in self.assumeIsolated { $0.handleClosed(address) } }
    }

    /// Rebinds the socket. A failed read can close it, and gossip must continue.
    private func handleClosed(_ address: SocketAddress) {
        socket = nil
        guard !isStopped else { return }
        logger.warning("the UDP socket failed; binding it again", metadata: ["address": "\(address)"])
        rebind(address)
    }

    private func rebind(_ address: SocketAddress) {
        loop.scheduleTask(in: Self.rebindDelay) {
            self.assumeIsolated { this in
                guard !this.isStopped else { return }
                this.bind(address).whenFailure { _ in self.assumeIsolated { $0.rebind(address) } }
            }
        }
    }

    private func drain() {
        while true {
            let batch = outbox.take(bytes: PeerLimits.batchBytes)
            if batch.isEmpty { break }
            for (bytes, host) in batch { send(bytes, to: host) }
        }
    }

    private func send(_ bytes: [UInt8], to host: HostPort) {
        let known = addressBook.knownAddresses(of: host)
        guard known.isEmpty else { return write(bytes, to: known, of: host) }
        guard waiting < PeerLimits.queuedDatagrams else { return metrics.droppedDatagrams(.full) }
        waiting += 1
        addressBook.addresses(of: host, on: loop, patience: PeerLimits.datagramLookUp).whenComplete { result in
            self.assumeIsolated { this in
                this.waiting -= 1
                guard case .success(let found) = result else { return this.metrics.droppedDatagrams(.unreachable) }
                this.write(bytes, to: found, of: host)
            }
        }
    }

    /// Writes past the channel, which would close at the first address without a route or behind a packet filter. That
    /// would also cost the datagrams of all other peers.
    private func write(_ bytes: [UInt8], to addresses: [SocketAddress], of host: HostPort) {
        guard let socket, socket.channel.isActive else { return metrics.droppedDatagrams(.unreachable) }
        let reachable = addresses.compactMap { $0.reached(from: socket.family) }.prefix(PeerLimits.datagramCopies)
        let errors: [CInt] = reachable.map { address in
            address.withSockAddr { sendto(socket.descriptor, bytes, bytes.count, 0, $0, socklen_t($1)) < 0 ? errno : 0 }
        }
        if errors.contains(0) {
            failures[host] = nil
            return metrics.datagramsOut.increment()
        }
        guard !errors.contains(EAGAIN) else { return metrics.droppedDatagrams(.full) }
        let reason: String =
            errors.first.map { IOError(errnoCode: $0, reason: "sendto").systemText }
            ?? "it has only IPv6 addresses, and --peer is an IPv4 address"
        if failures.count >= PeerLimits.rememberedNames { failures = [:] }
        if failures.updateValue(reason, forKey: host) != reason {
            logger.notice("cannot send gossip", metadata: ["address": "\(host)", "reason": "\(reason)"])
        }
        metrics.droppedDatagrams(.unreachable)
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
