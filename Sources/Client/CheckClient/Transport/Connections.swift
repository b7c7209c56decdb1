import AsyncHTTPClient
import Foundation
import NIOCore
import NIOPosix
import NIOSSL
import Synchronization

/// The connections to one host. If one of them goes silent, later requests use none of them.
///
/// A laptop that changes its network loses all its connections, and nobody resets them. An HTTP client would go on
/// using them: each idle one once with HTTP/1.1, and the same one for every request with HTTP/2.
final class Connections: Sendable {
    /// An HTTP client that is shut down with its last reference, so requests under way outlast its replacement.
    final class Pool: Sendable {
        let http: HTTPClient
        private let answered: Atomic<Bool> = Atomic(false)

        fileprivate init(_ configuration: HTTPClient.Configuration, on group: any EventLoopGroup) {
            http = HTTPClient(eventLoopGroup: group, configuration: configuration)
        }

        deinit { close() }

        /// Whether a request was answered, so that it may have kept a connection.
        fileprivate var hasAnswered: Bool { answered.load(ordering: .relaxed) }

        fileprivate func noteAnswer() { answered.store(true, ordering: .relaxed) }

        /// Ends its requests with an error. It does not wait for the sockets, because a silent one takes seconds to close.
        func close() {
            // The only possible error is a second shutdown, which is harmless.
            http.shutdown { _ in }
        }
    }

    private struct Replaced: Sendable {
        weak var pool: Pool?
    }

    private struct State {
        var current: Pool
        var replaced: [Replaced] = []
        var isClosed: Bool = false
    }

    let configuration: HTTPClient.Configuration
    let group: any EventLoopGroup
    private let state: Mutex<State>

    init(_ configuration: HTTPClient.Configuration, on group: any EventLoopGroup = EventLoops.shared) {
        self.configuration = configuration
        self.group = group
        state = Mutex(State(current: Pool(configuration, on: group)))
    }

    /// Whether the next request may go over a connection that an earlier one has opened.
    var mayReuse: Bool { state.withLock { $0.current.hasAnswered } }

    /// Runs a request. A caller that reads the answer after `request` has returned must keep the pool.
    func use<Result>(_ request: (Pool) async throws -> Result) async throws -> Result {
        let pool: Pool = state.withLock { $0.current }
        do {
            let result: Result = try await request(pool)
            pool.noteAnswer()
            return result
        } catch {
            if error is AttemptError { pool.noteAnswer() }
            if NetworkFault(error) == .silence { replace(pool) }
            throw error
        }
    }

    /// Gives later requests another pool, unless that has happened already.
    func replace(_ pool: Pool) {
        state.withLock { state in
            guard state.current === pool, !state.isClosed else { return }
            state.replaced = state.replaced.filter { $0.pool != nil } + [Replaced(pool: pool)]
            state.current = Pool(configuration, on: group)
        }
    }

    /// Ends all requests, and later ones too, with an error.
    func close() {
        let pools: [Pool] = state.withLock { state in
            state.isClosed = true
            return [state.current] + state.replaced.compactMap(\.pool)
        }
        for pool in pools { pool.close() }
    }
}

/// The failures of a connection after which a new one may work.
enum NetworkFault {
    /// Nothing came back, or the way to the host is gone.
    case silence
    /// The other side has closed or reset the connection.
    case closed

    init?(_ error: any Error) {
        let codes: Set<Int32> = error.socketErrorCodes
        switch error {
        case is DeadlineExceeded: self = .silence
        case let error as HTTPClientError where Self.timeouts.contains(error): self = .silence
        case _ where !codes.isDisjoint(with: [ETIMEDOUT, EHOSTUNREACH, ENETUNREACH]): self = .silence
        case let error as HTTPClientError where error == .remoteConnectionClosed: self = .closed
        case let error as NIOSSLError where error == .uncleanShutdown || error == .closedInHandshake: self = .closed
        case _ where !codes.isDisjoint(with: [ECONNRESET, EPIPE]): self = .closed
        default: return nil
        }
    }

    private static let timeouts: [HTTPClientError] = [
        .deadlineExceeded, .connectTimeout, .readTimeout, .writeTimeout, .tlsHandshakeTimeout,
        .httpProxyHandshakeTimeout, .socksHandshakeTimeout, .getConnectionFromPoolTimeout,
    ]
}

extension NIOSSLError {
    static let closedInHandshake: NIOSSLError = .handshakeFailed(.sslError([.eofDuringHandshake]))
}

extension Error {
    /// The values of `errno`: one for each address of the host that was tried.
    var socketErrorCodes: Set<Int32> {
        let causes: [any Error] = (self as? NIOConnectionError)?.connectionErrors.map(\.error) ?? [self]
        return Set(causes.compactMap { ($0 as? IOError)?.errnoCode })
    }

    /// Whether TLS has failed for a reason with these words. NIOSSL gives BoringSSL's reasons only as text.
    func hasTLSReason(_ words: String) -> Bool {
        (self is NIOSSLError || self is BoringSSLError) && String(describing: self).contains(words)
    }

    /// Whether a certificate has an unknown authority, or is not valid by this machine's clock.
    var isUnverifiedCertificate: Bool { hasTLSReason("CERTIFICATE_VERIFY_FAILED") }
}

extension HTTPClient.Configuration {
    /// Makes one attempt at one host: the caller decides about retries, and a redirect could take a token elsewhere.
    static func singleAttempt(proxy: ProxyServer? = nil, connectSeconds: Double = Limits.connectSeconds) -> Self {
        var configuration = Self()
        configuration.redirectConfiguration = .disallow
        configuration.connectionPool.retryConnectionEstablishment = false
        configuration.timeout.connect = .milliseconds(Int64(connectSeconds * 1000))
        configuration.proxy = proxy?.configuration
        configuration.http1_1ConnectionDebugInitializer = { $0.watchForSilence() }
        configuration.http2ConnectionDebugInitializer = { $0.watchForSilence() }
        return configuration
    }
}

extension Channel {
    /// Has the system probe an idle connection, and end one whose packets are no longer acknowledged. So even a request
    /// that may take an hour ends when its connection is lost. The probes also keep a router from forgetting it.
    fileprivate func watchForSilence() -> EventLoopFuture<Void> {
        // A Unix socket refuses the options of TCP, and does not need them.
        try? syncOptions?.setOption(.socketOption(.so_keepalive), value: 1)
        let options: [(name: CInt, value: CInt)] = [
            (TCP_KEEPIDLE, Limits.keepAliveSeconds), (TCP_KEEPINTVL, Limits.keepAliveSeconds),
            (TCP_USER_TIMEOUT, Limits.unacknowledgedSeconds * 1000),
        ]
        for (name, value) in options {
            try? syncOptions?.setOption(.tcpOption(NIOBSDSocket.Option(rawValue: name)), value: .init(value))
        }
        return eventLoop.makeSucceededVoidFuture()
    }
}
