import SeededRandom

/// The view: all known members. Other types refer to a member by its *slot*, an index into `entries`. A slot is reused
/// only after its member was forgotten.
struct Roster {
    /// This member's own slot.
    static let own = 0

    private(set) var entries: [RosterEntry]
    private var slots: [MemberID: Int]
    /// Slots of forgotten members, to be used again.
    private var free: [Int] = []
    /// The live members except this one.
    private(set) var order = ProbeOrder()
    /// The dead members, least recently contacted first. Members that left are not included.
    private(set) var dead: [Int] = []
    private(set) var digest = ViewDigest.empty

    init(own record: MemberRecord, registryVersion: UInt64) {
        entries = []
        slots = [:]
        let recordHash = ViewDigest.recordHash(of: record)
        entries.append(
            RosterEntry(
                record: record, incarnation: record.incarnation, state: .alive, registryVersion: registryVersion,
                recordHash: recordHash))
        slots[record.id] = Self.own
        digest.toggle(recordHash)
    }

    /// The number of alive or suspect members, including this one.
    var liveCount: Int { order.count + 1 }
    /// The number of known members in any status, including this one.
    var count: Int { slots.count }

    func slot(of id: MemberID) -> Int? { slots[id] }

    /// Whether the slot is in use.
    func isInUse(_ slot: Int) -> Bool { slots[entries[slot].record.id] == slot }

    /// All members, sorted by id.
    var members: [Member] {
        entries.indices.filter(isInUse).map { entries[$0].member }.sorted { $0.record.id < $1.record.id }
    }

    /// Adds a new member as alive. Returns its slot, or `nil` if the view is full.
    mutating func insert(_ record: MemberRecord, using random: inout RandomSource) -> Int? {
        guard count < Limits.members else { return nil }
        let recordHash = ViewDigest.recordHash(of: record)
        let entry = RosterEntry(
            record: record, incarnation: record.incarnation, state: .alive, registryVersion: 0, recordHash: recordHash)
        let slot: Int
        if let reused = free.popLast() {
            slot = reused
            entries[slot] = entry
        } else {
            slot = entries.count
            entries.append(entry)
        }
        slots[record.id] = slot
        order.insert(slot, using: &random)
        digest.toggle(recordHash)
        return slot
    }

    /// Replaces a member's record and updates the digest.
    mutating func replaceRecord(_ slot: Int, with record: MemberRecord) {
        let recordHash = ViewDigest.recordHash(of: record)
        if entries[slot].state.isLive {
            digest.toggle(entries[slot].recordHash)
            digest.toggle(recordHash)
        }
        entries[slot].record = record
        entries[slot].recordHash = recordHash
    }

    /// Changes a member's state and updates `order`, `digest` and `dead`.
    mutating func setState(
        _ slot: Int, _ state: MemberState, at incarnation: Incarnation, using random: inout RandomSource
    ) {
        let wasLive = entries[slot].state.isLive
        if case .dead = entries[slot].state { dead.removeAll { $0 == slot } }
        entries[slot].state = state
        entries[slot].incarnation = incarnation
        if case .dead = state { dead.append(slot) }
        guard wasLive != state.isLive else { return }
        digest.toggle(entries[slot].recordHash)
        guard slot != Self.own else { return }
        if wasLive {
            order.remove(slot)
        } else {
            order.insert(slot, using: &random)
        }
    }

    /// Changes a suspicion in place; nothing if the member is not suspect.
    mutating func updateSuspicion(_ slot: Int, _ change: (inout Suspicion) -> Void) {
        guard case .suspect(var suspicion) = entries[slot].state else { return }
        change(&suspicion)
        entries[slot].state = .suspect(suspicion)
    }

    func suspicion(_ slot: Int) -> Suspicion? {
        guard case .suspect(let suspicion) = entries[slot].state else { return nil }
        return suspicion
    }

    /// Remembers the newest registry version heard from a member.
    mutating func recordRegistryVersion(_ slot: Int, _ version: UInt64) {
        if entries[slot].registryVersion < version { entries[slot].registryVersion = version }
    }

    /// Removes another member and frees its slot.
    mutating func remove(_ slot: Int) {
        precondition(slot != Self.own, "a member cannot remove itself from its view")
        if entries[slot].state.isLive {
            digest.toggle(entries[slot].recordHash)
            order.remove(slot)
        }
        dead.removeAll { $0 == slot }
        slots.removeValue(forKey: entries[slot].record.id)
        free.append(slot)
    }

    /// Returns up to `count` dead members, round robin.
    mutating func nextDead(_ count: Int) -> [Int] {
        let chosen = Array(dead.prefix(count))
        dead.removeFirst(chosen.count)
        dead.append(contentsOf: chosen)
        return chosen
    }

    mutating func nextToProbe(using random: inout RandomSource) -> Int? { order.next(using: &random) }

    /// Returns up to `count` distinct random live peers that satisfy `isEligible`. Stops after `3 * count` draws.
    func peers(_ count: Int, using random: inout RandomSource, where isEligible: (Int) -> Bool) -> [Int] {
        let slots = order.slots
        if slots.count <= count + 1 { return Array(slots.filter(isEligible).prefix(count)) }
        var chosen: [Int] = []
        for _ in 0..<(3 * count) where chosen.count < count {
            let slot = slots[random.index(below: slots.count)]
            if !chosen.contains(slot), isEligible(slot) { chosen.append(slot) }
        }
        return chosen
    }
}

// MARK: - Entries

/// The local information about one member.
struct RosterEntry {
    var record: MemberRecord
    /// The incarnation that `state` refers to. It exceeds the record's if a suspicion arrived before the record.
    var incarnation: Incarnation
    var state: MemberState
    var registryVersion: UInt64
    /// The record's hash, which is part of the digest while the member is live.
    var recordHash: UInt64

    /// The member's row in a full state.
    var member: Member {
        Member(record: record, status: state.status, incarnation: incarnation, registryVersion: registryVersion)
    }

    /// The rumor that describes the current state.
    var rumor: Rumor {
        switch state {
        case .alive: .alive(record)
        case .suspect(let suspicion): .suspect(record.id, incarnation, by: suspicion.suspecters)
        case .dead: .dead(record.id, incarnation)
        case .left: .left(record.id, incarnation)
        }
    }
}

/// A member's status, with the data of that status.
enum MemberState {
    case alive
    indirect case suspect(Suspicion)
    case dead(since: Duration)
    case left(since: Duration)

    var status: MemberStatus {
        switch self {
        case .alive: .alive
        case .suspect: .suspect
        case .dead: .dead
        case .left: .left
        }
    }

    /// Alive or suspect.
    var isLive: Bool {
        switch self {
        case .alive, .suspect: true
        case .dead, .left: false
        }
    }
}

// MARK: - Probe order

/// The live peers in probing order: a shuffled round robin, in which two probes of a member are at most 2n - 1 periods
/// apart (SWIM, section 4.3).
///
/// Positions before `cursor` were probed in this round. All operations are O(1), except the shuffle between rounds.
struct ProbeOrder {
    /// Roster slots in probing order.
    private(set) var slots: [Int] = []
    /// The position of each slot in `slots`, or -1.
    private var positions: [Int] = []
    private var cursor = 0

    var count: Int { slots.count }

    /// Inserts a slot at a random position in the rest of this round.
    mutating func insert(_ slot: Int, using random: inout RandomSource) {
        while positions.count <= slot { positions.append(-1) }
        slots.append(slot)
        positions[slot] = slots.count - 1
        exchange(slots.count - 1, cursor + random.index(below: slots.count - cursor))
    }

    /// Removes a slot without moving another across the cursor.
    mutating func remove(_ slot: Int) {
        guard slot < positions.count, positions[slot] >= 0 else { return }
        var position = positions[slot]
        if position < cursor {
            cursor -= 1
            exchange(position, cursor)
            position = cursor
        }
        exchange(position, slots.count - 1)
        slots.removeLast()
        positions[slot] = -1
    }

    /// Returns the next slot to probe, if there is any. Shuffles before each new round.
    mutating func next(using random: inout RandomSource) -> Int? {
        guard !slots.isEmpty else { return nil }
        if cursor >= slots.count {
            cursor = 0
            for position in stride(from: slots.count - 1, to: 0, by: -1) {
                exchange(position, random.index(below: position + 1))
            }
        }
        defer { cursor += 1 }
        return slots[cursor]
    }

    private mutating func exchange(_ left: Int, _ right: Int) {
        guard left != right else { return }
        slots.swapAt(left, right)
        positions[slots[left]] = left
        positions[slots[right]] = right
    }
}

// MARK: - Digest

/// The XOR of the hashes of all live members' records, so an update is O(1). It ignores suspicions, which are
/// temporary, and dead members, which views forget at different times.
package struct ViewDigest: RawRepresentable, Hashable, Sendable {
    /// The bits.
    package internal(set) var rawValue: UInt64

    /// Wraps a number.
    package init(rawValue: UInt64) { self.rawValue = rawValue }

    static let empty = ViewDigest(rawValue: 0)

    /// Adds or removes a record's hash.
    mutating func toggle(_ recordHash: UInt64) { rawValue ^= recordHash }

    static func recordHash(of record: MemberRecord) -> UInt64 {
        var hash = SplitMix64.mix(UInt64(truncatingIfNeeded: record.id.rawValue))
        func absorb(_ word: UInt64) { hash = SplitMix64.mix(hash &* 31 &+ word) }
        absorb(UInt64(truncatingIfNeeded: record.id.rawValue >> 64))
        absorb(record.incarnation.rawValue)
        absorb(UInt64(record.address.port))
        for byte in record.address.host.utf8 { absorb(UInt64(byte)) }
        absorb(UInt64(record.application.count))
        for byte in record.application { absorb(UInt64(byte)) }
        return hash
    }
}
