import HummingbirdCore
import Logging
import NIOCore
import NIOSSL
import Synchronization

/// The certificate that clients are shown: a renewed one to every new connection, while those that are open keep the one
/// that they have seen.
package final class ServedCertificate: Sendable {
    private let context: Mutex<NIOSSLContext>
    /// Replaces the cluster's certificate for the server names that it covers.
    let publicCertificate: PublicCertificate?

    /// - Throws: what NIOSSL says of certificate or key.
    package init(_ configuration: TLSConfiguration, publicCertificate: PublicCertificate? = nil) throws {
        self.publicCertificate = publicCertificate
        context = Mutex(try Self.makeContext(configuration, publicCertificate))
    }

    /// From now on new connections see this one.
    ///
    /// - Throws: what NIOSSL says of certificate or key; then the one before is still shown.
    package func renew(_ configuration: TLSConfiguration) throws {
        let renewed = try Self.makeContext(configuration, publicCertificate)
        context.withLock { $0 = renewed }
    }

    var current: NIOSSLContext { context.withLock { $0 } }

    private static func makeContext(
        _ configuration: TLSConfiguration, _ publicCertificate: PublicCertificate?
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

/// TLS around another kind of connection, with the certificate of the moment at which it is accepted.
struct TLSConnection<Base: ServerChildChannel>: ServerChildChannel {
    let base: Base
    let certificate: ServedCertificate
    /// The node's name, and how long it waits after an answer to a caller that does not speak TLS.
    let node: String
    let linger: TimeAmount

    func setup(channel: any Channel, logger: Logger) -> EventLoopFuture<Base.Value> {
        let (base, context, node, linger) = (base, certificate.current, node, linger)
        return channel.eventLoop.makeCompletedFuture {
            try channel.pipeline.syncOperations.addHandler(PlainRequestHandler(node: node, linger: linger))
            try channel.pipeline.syncOperations.addHandler(NIOSSLServerHandler(context: context))
        }.flatMap {
            base.setup(channel: channel, logger: logger)
        }
    }

    func handle(value: Base.Value, logger: Logger) async { await base.handle(value: value, logger: logger) }
}
