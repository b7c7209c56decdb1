/// A fixed number of slots with a quota per owner. When no slot is free, the holder that has been idle longest is
/// evicted. Idle time is measured by the order of calls, not by a clock.
@usableFromInline
package struct SlotPool<Holder: Hashable & Sendable, Owner: Hashable & Sendable>: Sendable {
    package enum Entry: Hashable, Sendable {
        case free
        /// This holder was evicted to free the slot.
        case instead(of: Holder)
        /// No slot is free and no holder is idle.
        case full
    }

    @usableFromInline
    struct Place: Sendable {
        var owner: Owner?
        /// `nil` while the holder is busy.
        @usableFromInline var idleSince: UInt64?
    }

    private let limit: Int
    private let share: Int
    @usableFromInline var places: [Holder: Place] = [:]
    private var taken: [Owner: Int] = [:]
    @usableFromInline var turn: UInt64 = 0

    /// - Parameters:
    ///   - limit: The total number of slots.
    ///   - share: The quota per owner.
    package init(limit: Int, share: Int) {
        self.limit = max(1, limit)
        self.share = max(1, share)
    }

    package var count: Int { places.count }

    /// Takes a slot; the holder starts idle. O(1), or O(slots) if an eviction is needed.
    ///
    /// - Parameter owner: `nil` if only the total limit applies, as for a proxy.
    package mutating func enter(_ holder: Holder, of owner: Owner?) -> Entry {
        leave(holder)
        let isShareTaken = owner.map { taken[$0, default: 0] >= share } ?? false
        var entry = Entry.free
        if isShareTaken || places.count >= limit {
            guard let longest = longestIdle(of: isShareTaken ? owner : nil) else { return .full }
            leave(longest)
            entry = .instead(of: longest)
        }
        turn += 1
        places[holder] = Place(owner: owner, idleSince: turn)
        if let owner { taken[owner, default: 0] += 1 }
        return entry
    }

    /// Marks a holder as idle or busy. Ignores a holder without a slot.
    @inlinable
    package mutating func set(_ holder: Holder, isIdle: Bool) {
        turn += 1
        places[holder]?.idleSince = isIdle ? turn : nil
    }

    package func owner(of holder: Holder) -> Owner? { places[holder]?.owner }

    package mutating func leave(_ holder: Holder) {
        guard let owner = places.removeValue(forKey: holder)?.owner, let count = taken[owner] else { return }
        taken[owner] = count > 1 ? count - 1 : nil
    }

    private func longestIdle(of owner: Owner?) -> Holder? {
        var longest: (holder: Holder, since: UInt64)?
        for (holder, place) in places where owner == nil || place.owner == owner {
            guard let since = place.idleSince, since < longest?.since ?? .max else { continue }
            longest = (holder, since)
        }
        return longest?.holder
    }
}
