import Checks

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
