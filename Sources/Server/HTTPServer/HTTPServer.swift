import Logging
import NIOCore
import NIOHTTP1
import NIOPosix
import NIOSSL
import Networking
import ServiceLifecycle
import Values

/// The configuration of the HTTP server.
package struct HTTPServerConfiguration: Sendable {
    package var host: String
    /// 0 lets the system choose.
    package var port: Int
    /// A Unix socket to listen on instead of `host` and `port`.
    package var socket: String?
    /// The node's name, in every answer.
    package var node: String
    /// `nil` is plain HTTP, which the caller allows on loopback only.
    package var certificate: ServedCertificate?
    package var limits = HTTPLimits()
    package var proxies = TrustedProxies()
    /// Whether dashboard and metrics need an operator's token from this machine as well.
    package var protectsPages = false

    package init(
        host: String, port: Int, node: String, certificate: ServedCertificate?, limits: HTTPLimits = HTTPLimits()
    ) {
        self.host = host
        self.port = port
        self.node = node
        self.certificate = certificate
        self.limits = limits
    }

    /// The server's TLS configuration: TLS 1.2 or later, with HTTP/1.1.
    package static func tls(certificates: [NIOSSLCertificate], key: NIOSSLPrivateKey) -> TLSConfiguration {
        var tls = TLSConfiguration.makeServerConfiguration(
            certificateChain: certificates.map { .certificate($0) }, privateKey: .privateKey(key))
        tls.minimumTLSVersion = .tlsv12
        tls.applicationProtocols = ["http/1.1"]
        tls.shutdownTimeout = HTTPLimits.tlsShutdownTimeout
        return tls
    }
}

/// What all connections of a server share.
struct ConnectionSettings: Sendable {
    let limits: HTTPLimits
    let node: String
    let responder: any RequestResponding
}

/// Answers the requests of an ``HTTPServer``, which knows no route.
package protocol RequestResponding: Sendable {
    /// The time for the field `Date`. Clients read the deadlines of their leases by it.
    var now: Timestamp { get }
    /// Whether a request's body is a stream of rows, which may take as long as it needs.
    func isStream(_ head: RequestHead) -> Bool
    /// Writes the answer to the request's connection. An error closes that.
    func respond(to request: IncomingRequest) async throws
    /// Called twice a second on an event loop, so that a pause of the process can be detected.
    func beat()
}

/// The node's HTTP server. Each connection has a pipeline of handlers, and a task that answers its requests:
///
///     (PROXY header) | TLS | ConnectionGate | NIO's decoder | HTTPConnection → RequestResponding
///
/// On graceful shutdown it stops accepting, closes idle connections and finishes the requests in progress.
package struct HTTPServer: ServiceLifecycle.Service {
    private struct Accepted {
        let channel: any Channel
        let presence: PeerPresence
        let requests: AsyncStream<IncomingRequest>
    }

    /// Heartbeat interval for detecting process pauses.
    private static let beat = TimeAmount.milliseconds(500)

    private let configuration: HTTPServerConfiguration
    private let settings: ConnectionSettings
    private let logger: Logger
    private let connections: OpenConnections
    private let group: any EventLoopGroup
    private let running: @Sendable (Int) async -> Void

    /// - Parameters:
    ///   - running: called with the port once it listens.
    ///   - responder: makes what answers the requests, from the server's connections.
    package init(
        configuration: HTTPServerConfiguration, logger: Logger,
        eventLoopGroup: any EventLoopGroup, running: @escaping @Sendable (Int) async -> Void,
        responder: (OpenConnections) -> any RequestResponding
    ) {
        let limits = configuration.limits
        (self.configuration, self.logger, self.running) = (configuration, logger, running)
        group = eventLoopGroup
        connections = OpenConnections(
            limits: limits, proxies: configuration.proxies, protectsPages: configuration.protectsPages,
            logger: logger)
        settings = ConnectionSettings(limits: limits, node: configuration.node, responder: responder(connections))
    }

    package func run() async throws {
        let beats = group.next().scheduleRepeatedTask(initialDelay: .zero, delay: Self.beat) { _ in
            settings.responder.beat()
        }
        defer { beats.cancel() }
        let (accepted, accept) = AsyncStream.makeStream(of: Accepted.self)
        let listener = try await listen { channel in
            if case .terminated = accept.yield(try open(channel)) { channel.abort() }
        }
        listener.closeFuture.whenComplete { _ in accept.finish() }
        await running(listener.localAddress?.port ?? 0)
        await withGracefulShutdownHandler {
            await withDiscardingTaskGroup { tasks in
                for await connection in accepted {
                    let executor = EventLoopTasks(connection.channel.eventLoop)
                    tasks.addTask(executorPreference: executor) { await serve(connection) }
                }
            }
        } onGracefulShutdown: {
            listener.close(promise: nil)
            connections.quiesce()
        }
        // After a cancellation the listener is still open.
        try? await listener.close()
    }

    private func listen(_ accept: @escaping @Sendable (any Channel) throws -> Void) async throws -> any Channel {
        let buffers = AdaptiveRecvByteBufferAllocator(minimum: 64, initial: 2048, maximum: HTTPLimits.readBytes)
        let bootstrap = ServerBootstrap(group: group)
            .serverChannelOption(.backlog, value: HTTPLimits.backlog)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandlers(
                        AcceptingPause(option: "--http", logger: logger),
                        AcceptingLimit(connections: settings.limits.connections + HTTPLimits.closingConnections))
                }
            }
            .childChannelOption(.allowRemoteHalfClosure, value: true)
            .childChannelOption(.recvAllocator, value: buffers)
            .childChannelInitializer { channel in channel.eventLoop.makeCompletedFuture { try accept(channel) } }
        guard let socket = configuration.socket else {
            return try await bootstrap.bind(host: configuration.host, port: configuration.port).get()
        }
        return try await bootstrap.bind(unixDomainSocketPath: socket, cleanupExistingSocketFile: true).get()
    }

    /// Builds the pipeline of a new connection. It uses the certificate that is current now.
    private func open(_ channel: any Channel) throws -> Accepted {
        let (pipeline, id, linger) = (
            channel.pipeline.syncOperations, ObjectIdentifier(channel), settings.limits.linger
        )
        try connections.add(channel)
        if let certificate = configuration.certificate {
            try pipeline.addHandlers(
                PlainRequestHandler(settings),
                NIOSSLServerHandler(context: certificate.current))
        }
        var limits = NIOHTTPDecoderLimitConfiguration()
        limits.maxHeaderFieldSize = HTTPLimits.headFieldBytes
        limits.maxHeaderListSize = HTTPLimits.headBytes
        limits.maxHeaderFieldCount = HTTPLimits.headFields
        let gate = ConnectionGate(linger: linger)
        let reportIdle: @Sendable (Bool) -> Void = { [connections] in connections.set(id, isIdle: $0) }
        let presence = PeerPresence(waits: reportIdle)
        let (requests, continuation) = AsyncStream.makeStream(of: IncomingRequest.self)
        // The decoder also keeps bytes that count against none of its limits: blanks, and what follows an upgrade.
        let decoder = ByteToMessageHandler(
            HTTPRequestDecoder(limitConfiguration: limits), maximumBufferSize: HTTPLimits.headBytes)
        try pipeline.addHandlers(
            gate, decoder,
            HTTPConnection(settings, gate: gate, presence: presence, requests: continuation, reportIdle: reportIdle))
        return Accepted(channel: channel, presence: presence, requests: requests)
    }

    /// Answers the requests of a connection until it has closed. An error closes it, so that a client cannot mistake a
    /// part of a streamed answer for the whole.
    private func serve(_ connection: Accepted) async {
        await PeerPresence.$current.withValue(connection.presence) {
            await withTaskCancellationHandler {
                for await request in connection.requests {
                    do { try await settings.responder.respond(to: request) } catch {
                        connection.channel.close(promise: nil)
                    }
                }
            } onCancel: {
                connection.channel.abort()
            }
        }
    }
}
