import Coordinator
import Networking
import ShardMessages
import Synchronization
import Values

/// A node's rate limits: registrations and unknown tokens per source, requests per client.
///
/// Each lock is held for one look-up.
package final class RateLimits: Sendable {
    /// Sources and clients remembered: at about 150 bytes each, 10 MB together.
    package static let keys = 32_768

    /// Tokens are keyed by id *and* secret, so that a stranger who knows an id cannot use up its requests.
    private let clients = Mutex(RateLimiter<Caller>(limit: keys))
    private let sources = Mutex(RateLimiter<Source>(limit: keys))

    private let strangers = Mutex(RateLimiter<Source>(limit: keys))

    /// Calls per second with unverified tokens from one source. This limits the load that guessing puts on other nodes.
    package static let unverifiedTokensPerSecond = 500

    package init() {}

    /// Counts a call with a token that is probably wrong.
    package func unverifiedToken(from source: Source, at milliseconds: Int64) -> TokenBucket.Verdict {
        let policy = TokenBucket.Policy(capacity: Self.unverifiedTokensPerSecond, windowMilliseconds: 1000)
        return strangers.withLock { $0.take(source, policy: policy, at: milliseconds) }
    }

    package func registration(
        from source: Source, perMinute: Int, at milliseconds: Int64
    ) -> TokenBucket.Verdict {
        let policy = TokenBucket.Policy(capacity: perMinute, windowMilliseconds: 60_000)
        return sources.withLock { $0.take(source, policy: policy, at: milliseconds) }
    }

    package func request(
        of caller: Caller, perSecond: Int, at milliseconds: Int64
    ) -> TokenBucket.Verdict {
        let policy = TokenBucket.Policy(capacity: perSecond, windowMilliseconds: 1000)
        return clients.withLock { $0.take(caller, policy: policy, at: milliseconds) }
    }
}

/// A limit and how much is left of it, in the fields of the IETF draft "RateLimit header fields for HTTP".
struct RatePolicy: Sendable {
    var name: String
    var quota: Int
    var windowSeconds: Int
    var verdict: TokenBucket.Verdict

    /// `"client";q=100;w=1`
    var policyField: String { "\"\(name)\";q=\(quota);w=\(windowSeconds)" }

    /// `"client";r=99;t=1`: remaining requests, and seconds until more are allowed.
    var limitField: String { "\"\(name)\";r=\(verdict.remaining);t=\(waitSeconds)" }

    var waitSeconds: Int { max(1, Int((verdict.waitMilliseconds + 999) / 1000)) }
}
