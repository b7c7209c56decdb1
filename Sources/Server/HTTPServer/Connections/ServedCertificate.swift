import NIOCore
import NIOSSL
import Synchronization

/// A certificate for the clients that ask for one of its host names.
package protocol CertificateByName: Sendable {
    /// `nil` if it does not cover the name.
    func tls(for name: String) -> NIOSSLContextConfigurationOverride?
    /// One of its names: `host`, if it covers that.
    func name(preferring host: String) -> String?
    /// Takes up renewals until the task is cancelled.
    func watch() async
}

/// The certificate of the HTTP port. A renewal affects only new connections.
package final class ServedCertificate: Sendable {
    private let context: Mutex<NIOSSLContext>
    /// Replaces the cluster's certificate for the server names that it covers.
    package let publicCertificate: (any CertificateByName)?

    /// - Throws: an NIOSSL error for an invalid certificate or key.
    package init(_ configuration: TLSConfiguration, publicCertificate: (any CertificateByName)? = nil) throws {
        self.publicCertificate = publicCertificate
        context = Mutex(try Self.makeContext(configuration, publicCertificate))
    }

    /// Uses `configuration` for new connections.
    ///
    /// - Throws: an NIOSSL error for an invalid certificate or key. The previous certificate stays in use.
    package func renew(_ configuration: TLSConfiguration) throws {
        let renewed = try Self.makeContext(configuration, publicCertificate)
        context.withLock { $0 = renewed }
    }

    var current: NIOSSLContext { context.withLock { $0 } }

    private static func makeContext(
        _ configuration: TLSConfiguration, _ publicCertificate: (any CertificateByName)?
    ) throws -> NIOSSLContext {
        var configuration = configuration
        if let publicCertificate {
            configuration.sslContextCallback = { hello, promise in
                promise.succeed(hello.serverHostname.flatMap { publicCertificate.tls(for: $0) } ?? .noChanges)
            }
        }
        return try NIOSSLContext(configuration: configuration)
    }
}

/// Answers plain HTTP on a TLS port with a hint to use `https://`. A failed handshake would only tell the caller that
/// the connection was closed.
///
/// The first byte decides: a TLS handshake begins with 0x16, an HTTP request with a letter.
final class PlainRequestHandler: ChannelInboundHandler, RemovableChannelHandler {
    typealias InboundIn = ByteBuffer
    typealias InboundOut = ByteBuffer
    typealias OutboundOut = ByteBuffer

    private let settings: ConnectionSettings
    private var hasAnswered = false

    init(_ settings: ConnectionSettings) { self.settings = settings }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !hasAnswered else { return }
        let letters = UInt8(ascii: "A")...UInt8(ascii: "Z")
        guard let first = unwrapInboundIn(data).readableBytesView.first, letters.contains(first & ~0x20) else {
            context.fireChannelRead(data)
            context.pipeline.syncOperations.removeHandler(context: context, promise: nil)
            return
        }
        hasAnswered = true
        let problem = HTTPProblem.invalidRequest("This port speaks TLS: write https:// instead of http://.")
        let bytes: ByteBuffer = problem.wireBytes(node: settings.node, date: settings.responder.now, trace: .new())
        context.writeAndFlush(wrapOutboundOut(bytes), promise: nil)
        context.close(mode: .output, promise: nil)
        // The connection stays open for a moment, so that the caller can read the answer.
        context.eventLoop.assumeIsolated().scheduleTask(in: settings.limits.linger) { context.close(promise: nil) }
    }

    func channelReadComplete(context: ChannelHandlerContext) {
        // Keep reading and discarding: closing a socket with unread input can lose the response.
        if hasAnswered { context.read() } else { context.fireChannelReadComplete() }
    }
}
