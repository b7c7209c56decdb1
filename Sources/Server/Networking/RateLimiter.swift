/// A fixed-size table of token buckets that evicts the least recently used key. The caller supplies the time. An
/// evicted key starts again with a full bucket, as it would after a long idle time.
@usableFromInline
package struct RateLimiter<Key: Hashable & Sendable>: Sendable {
    @usableFromInline
    struct Entry: Sendable {
        var key: Key
        @usableFromInline var bucket: TokenBucket
        var newer: Int
        var older: Int
    }

    private static var none: Int { -1 }
    private let limit: Int
    @usableFromInline var entries: [Entry] = []
    @usableFromInline var places: [Key: Int] = [:]
    @usableFromInline var newest = -1
    private var oldest = -1

    /// - Parameter limit: keys remembered at a time.
    package init(limit: Int) {
        self.limit = max(1, limit)
    }

    package var count: Int { entries.count }

    /// Takes a token of the key's bucket, in constant time.
    @inlinable
    package mutating func take(
        _ key: Key, policy: TokenBucket.Policy, at milliseconds: Int64
    ) -> TokenBucket.Verdict {
        let place = places[key] ?? add(key, policy, milliseconds)
        if place != newest {
            unlink(place)
            linkAsNewest(place)
        }
        return entries[place].bucket.take(policy, at: milliseconds)
    }

    @usableFromInline
    mutating func add(_ key: Key, _ policy: TokenBucket.Policy, _ milliseconds: Int64) -> Int {
        let entry = Entry(
            key: key, bucket: TokenBucket(full: policy, at: milliseconds), newer: Self.none, older: Self.none)
        let place: Int
        if entries.count < limit {
            place = entries.count
            entries.append(entry)
        } else {
            place = oldest
            unlink(place)
            places[entries[place].key] = nil
            entries[place] = entry
        }
        places[key] = place
        linkAsNewest(place)
        return place
    }

    @usableFromInline
    mutating func unlink(_ place: Int) {
        let (newer, older) = (entries[place].newer, entries[place].older)
        if newer == Self.none { newest = older } else { entries[newer].older = older }
        if older == Self.none { oldest = newer } else { entries[older].newer = newer }
    }

    @usableFromInline
    mutating func linkAsNewest(_ place: Int) {
        entries[place].newer = Self.none
        entries[place].older = newest
        if newest != Self.none { entries[newest].newer = place }
        newest = place
        if oldest == Self.none { oldest = place }
    }
}

/// A token bucket that refills at a steady rate. Each request takes one token; the capacity limits bursts.
@usableFromInline
package struct TokenBucket: Equatable, Sendable {
    /// Capacity and refill rate.
    @usableFromInline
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
    @usableFromInline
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
    @usableFromInline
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
