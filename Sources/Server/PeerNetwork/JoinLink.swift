import NIOCore
import Networking
import Values

/// Limits join connections per source and minute, and concurrent join requests. The caller supplies the time.
struct JoinLimiter: Sendable {
    private static let policy = TokenBucket.Policy(capacity: PeerLimits.joinsPerMinute, windowMilliseconds: 60_000)

    private var sources = RateLimiter<Source>(limit: PeerLimits.joinSources)
    private var requests = SlotPool<ObjectIdentifier, Source>(
        limit: PeerLimits.joinsAtOnce, share: PeerLimits.joinsAtOncePerSource)

    /// Whether `source` may start another handshake.
    mutating func allowsHandshake(_ source: Source, at milliseconds: Int64) -> Bool {
        sources.take(source, policy: Self.policy, at: milliseconds).isAllowed
    }

    /// Takes a slot for a request; call ``leave(_:)`` afterwards. A connection without a request takes no slot.
    mutating func enter(_ request: ObjectIdentifier, from source: Source) -> Bool {
        guard requests.enter(request, of: source) == .free else { return false }
        requests.set(request, isIdle: false)
        return true
    }

    mutating func leave(_ request: ObjectIdentifier) { requests.leave(request) }
}

/// The server side of a join connection, which carries one request and one response.
final class JoinLink: ChannelInboundHandler {
    typealias InboundIn = ByteBuffer

    private let metrics: PeerMetrics
    private let asked: (any Channel, [UInt8]) -> Void
    private var hasAsked = false

    /// - Parameter asked: called with the request. It must answer and close the connection.
    init(metrics: PeerMetrics, asked: @escaping (any Channel, [UInt8]) -> Void) {
        self.metrics = metrics
        self.asked = asked
    }

    func channelRead(context: ChannelHandlerContext, data: NIOAny) {
        guard !hasAsked else {
            metrics.refused(.unexpected)
            return context.channel.abort()
        }
        hasAsked = true
        asked(context.channel, Array(unwrapInboundIn(data).readableBytesView))
    }

    func errorCaught(context: ChannelHandlerContext, error: any Error) {
        metrics.refused(error)
        context.channel.abort()
    }
}
