import HTTPTypes
import HummingbirdCore
import Logging
import NIOCore
import NIOHTTP1
import NIOSSL
import ServiceLifecycle

/// The configuration of the HTTP server.
package struct HTTPFaceConfiguration: Sendable {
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

/// The node's HTTP server: Hummingbird with ``GuardedHTTP1`` connections.
///
/// On graceful shutdown it stops accepting, closes idle connections and finishes the requests in progress.
package struct HTTPFace: Service {
    /// Heartbeat interval for detecting process pauses.
    private static let beat = TimeAmount.milliseconds(500)

    private let server: any Service
    private let pauseDetector: PauseDetector
    private let eventLoop: any EventLoop

    /// - Parameters:
    ///   - routes: the calls it answers.
    ///   - running: called with the port once it listens.
    package init(
        configuration: HTTPFaceConfiguration, environment: HTTPEnvironment, routes: RouteTable,
        eventLoopGroup: any EventLoopGroup, running: @escaping @Sendable (Int) async -> Void
    ) {
        pauseDetector = environment.pauseDetector
        eventLoop = eventLoopGroup.next()
        let bodies = BodyBudget(
            total: configuration.limits.bodyMemory, share: configuration.limits.bodyMemoryPerSource)
        let connections = OpenConnections(
            limits: configuration.limits, proxies: configuration.proxies, protectsPages: configuration.protectsPages,
            logger: environment.logger)
        let responder = NodeResponder(table: routes, environment: environment, bodies: bodies, connections: connections)
        environment.forwardedCalls?.connect(responder)
        let http = GuardedHTTP1(
            limits: configuration.limits, node: configuration.node, connections: connections,
            isStream: { routes.isStream($0) }, responder: responder.respond)
        let listening = ServerConfiguration(
            address: configuration.socket.map { .unixDomainSocket(path: $0) }
                ?? .hostname(configuration.host, port: configuration.port),
            availableConnectionsDelegate: MaximumAvailableConnections(
                configuration.limits.connections + HTTPLimits.closingConnections))
        let logger = environment.logger
        let report: @Sendable (any Channel) async -> Void = { channel in
            try? await AcceptingPause.guardSocket(channel, option: "--http", logger: logger)
            await running(channel.localAddress?.port ?? 0)
        }
        if let certificate = configuration.certificate {
            server = CountedConnection(
                base: TLSConnection(
                    base: http, certificate: certificate, node: configuration.node, linger: configuration.limits.linger),
                connections: connections
            ).server(
                configuration: listening, onServerRunning: report, eventLoopGroup: eventLoopGroup, logger: logger)
        } else {
            server = CountedConnection(base: http, connections: connections).server(
                configuration: listening, onServerRunning: report, eventLoopGroup: eventLoopGroup, logger: logger)
        }
    }

    package func run() async throws {
        let beats = eventLoop.scheduleRepeatedTask(initialDelay: .zero, delay: Self.beat) { [pauseDetector] _ in
            pauseDetector.beat()
        }
        defer { beats.cancel() }
        try await server.run()
    }
}

extension RouteTable {
    /// Whether a request's body is a stream of rows, which may take as long as it needs.
    func isStream(_ head: HTTPRequestHead) -> Bool {
        let type = MediaType(head.headers.first(name: "Content-Type"))
        guard type == .ndjson || type == .csv, let method = HTTPRequest.Method(head.method.rawValue),
            let target = try? RequestTarget(head.uri),
            case .route(let position, _) = match(method, target.segments),
            case .jsonOrRows = routes[position].body
        else { return false }
        return true
    }
}
