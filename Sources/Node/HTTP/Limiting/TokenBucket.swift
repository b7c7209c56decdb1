/// A token bucket that refills at a steady rate. Each request takes one token; the capacity limits bursts.
package struct TokenBucket: Equatable, Sendable {
    /// Capacity and refill rate.
    package struct Policy: Hashable, Sendable {
        /// Tokens of a full bucket; at least 1.
        package var capacity: Int
        /// Time to refill an empty bucket.
        package var windowMilliseconds: Int64

        package init(capacity: Int, windowMilliseconds: Int64) {
            self.capacity = max(1, capacity)
            self.windowMilliseconds = max(1, windowMilliseconds)
        }
    }

    /// The decision for one request.
    package struct Verdict: Equatable, Sendable {
        package var isAllowed: Bool
        package var remaining: Int
        /// Time until the next token; 0 if one is available.
        package var waitMilliseconds: Int64
    }

    /// Counted in parts of a token, so that no fraction is lost: a token is `windowMilliseconds` parts, and each
    /// millisecond adds `capacity` of them.
    private var parts: Int64
    private var updated: Int64

    package init(full policy: Policy, at milliseconds: Int64) {
        parts = Int64(policy.capacity) * policy.windowMilliseconds
        updated = milliseconds
    }

    /// Takes a token if there is one. A clock that moved backwards counts as no elapsed time.
    package mutating func take(_ policy: Policy, at milliseconds: Int64) -> Verdict {
        let full = Int64(policy.capacity) * policy.windowMilliseconds
        let elapsed = min(max(0, milliseconds - updated), policy.windowMilliseconds)
        parts = min(full, parts + elapsed * Int64(policy.capacity))
        updated = max(updated, milliseconds)
        let isAllowed = parts >= policy.windowMilliseconds
        if isAllowed { parts -= policy.windowMilliseconds }
        let missing = policy.windowMilliseconds - parts
        let rate = Int64(policy.capacity)
        return Verdict(
            isAllowed: isAllowed,
            remaining: Int(parts / policy.windowMilliseconds),
            waitMilliseconds: missing > 0 ? (missing + rate - 1) / rate : 0)
    }
}
