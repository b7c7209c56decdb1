import Cryptography
import Foundation
import NIOCore
import NIOHTTP1
import NIOPosix

/// One login at X: the authorization code flow with PKCE (RFC 7636) and a redirect to loopback (RFC 8252).
package struct XLogin: Sendable {
    private let clientID: String
    private let site: String
    private let verifier = Self.randomText()
    /// Tells X's redirect from a request that another page makes the browser send.
    private let state = Self.randomText()

    /// - Parameter site: The base address of X's pages.
    package init(clientID: String, site: String) {
        self.clientID = clientID
        self.site = site
    }

    /// Waits until the browser comes back from X, and exchanges its code for a token.
    ///
    /// - Parameters:
    ///   - port: Where to listen on 127.0.0.1; 0 takes a free port.
    ///   - show: Gets the address that the volunteer has to open.
    /// - Throws: ``PlatformFailure``, or `CancellationError`.
    package func run(
        port: Int, api: any PlatformAPI, show: @Sendable (String) async throws -> Void
    ) async throws -> XToken {
        let (redirects, feed) = AsyncStream.makeStream(of: [String: String].self, bufferingPolicy: .bufferingOldest(1))
        let listener = try await listen(on: port, feed: feed)
        defer { listener.close(promise: nil) }
        let callback = "http://127.0.0.1:\(listener.localAddress?.port ?? port)/callback"
        let query = PlatformRequest.encode([
            ("response_type", "code"), ("client_id", clientID), ("redirect_uri", callback),
            ("scope", "users.read tweet.read follows.read list.read offline.access"), ("state", state),
            ("code_challenge", Self.challenge(for: verifier)), ("code_challenge_method", "S256"),
        ])
        try await show("\(site)/i/oauth2/authorize?\(query)")
        var iterator = redirects.makeAsyncIterator()
        guard let redirect = await iterator.next() else { throw CancellationError() }
        guard let code = redirect["code"] else {
            let reason = (redirect["error"] ?? "no code").prefix(200)
            throw PlatformFailure.permanent("X did not grant access (\(reason)); log in again and authorize the app")
        }
        let grant = [
            ("grant_type", "authorization_code"), ("code", code), ("redirect_uri", callback),
            ("code_verifier", verifier),
        ]
        return try await XToken.request(grant: grant, clientID: clientID, at: api, now: Date())
    }

    private func listen(on port: Int, feed: AsyncStream<[String: String]>.Continuation) async throws -> any Channel {
        do {
            return try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
                .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
                .childChannelInitializer { channel in
                    channel.eventLoop.makeCompletedFuture {
                        try channel.pipeline.syncOperations.configureHTTPServerPipeline()
                        try channel.pipeline.syncOperations.addHandler(RedirectHandler(state: state, feed: feed))
                    }
                }
                .bind(host: "127.0.0.1", port: port).get()
        } catch {
            throw PlatformFailure.permanent(
                "cannot listen on 127.0.0.1:\(port) (\(error.inWords)); give another --port")
        }
    }

    /// The method `S256` of RFC 7636, section 4.2.
    package static func challenge(for verifier: String) -> String {
        Base64URL.encode(SHA256.hash(Array(verifier.utf8)))
    }

    private static func randomText() -> String { Base64URL.encode([UInt8].secret(count: 32)) }
}

/// Answers the browser, and passes on the query of a redirect that has the right `state`.
private final class RedirectHandler: ChannelInboundHandler {
    typealias InboundIn = HTTPServerRequestPart
    typealias OutboundOut = HTTPServerResponsePart

    private let state: String
    private let feed: AsyncStream<[String: String]>.Continuation

    init(state: String, feed: AsyncStream<[String: String]>.Continuation) {
        self.state = state
        self.feed = feed
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard case .head(let request) = unwrapInboundIn(data) else { return }
        let items = URLComponents(string: request.uri)?.queryItems ?? []
        let query = Dictionary(items.map { ($0.name, $0.value ?? "") }) { first, _ in first }
        let isExpected = query["state"] == state
        let text =
            isExpected
            ? "You can close this tab and return to dmcheck.\n" : "This is not the login that dmcheck began.\n"
        let head = HTTPResponseHead(
            version: .http1_1, status: isExpected ? .ok : .badRequest,
            headers: ["content-type": "text/plain", "content-length": "\(text.utf8.count)", "connection": "close"])
        context.write(wrapOutboundOut(.head(head)), promise: nil)
        context.write(wrapOutboundOut(.body(.byteBuffer(ByteBuffer(string: text)))), promise: nil)
        context.writeAndFlush(wrapOutboundOut(.end(nil))).whenComplete { [channel = context.channel, feed] _ in
            channel.close(promise: nil)
            if isExpected { feed.yield(query) }
        }
    }
}
