import DequeModule

// Sending rumors (SWIM, section 4.1). Every datagram carries pending rumors, and gossip rounds spread them faster.

extension Membership {
    /// Whether rumors or notices to suspects are pending.
    var hasGossip: Bool { !rumors.isEmpty || suspects.hasPendingNotices }

    /// Runs one round of gossip: notifies suspects and sends rumors to a few random members. Recently dead members are
    /// included, so that they can refute.
    mutating func gossip() {
        timers.gossip = clock + parameters.gossipInterval
        for slot in suspects.takeNotices(in: &roster) { send(.gossip, to: slot) }
        let targets = gossipTargets()
        // Retry less often while there are no peers.
        if targets.isEmpty { timers.gossip = clock + parameters.protocolPeriod }
        for slot in targets where !rumors.isEmpty { send(.gossip, to: slot) }
    }

    private mutating func gossipTargets() -> [Int] {
        let reachable = roster.order.count + roster.dead.count
        guard reachable > parameters.gossipFanout else { return roster.order.slots + recentlyDead(roster.dead) }
        var targets: [Int] = []
        for _ in 0..<(3 * parameters.gossipFanout) where targets.count < parameters.gossipFanout {
            let position = random.index(below: reachable)
            let live = roster.order.slots
            let slot = position < live.count ? live[position] : roster.dead[position - live.count]
            if targets.contains(slot) || (position >= live.count && recentlyDead([slot]).isEmpty) { continue }
            targets.append(slot)
        }
        return targets
    }

    private func recentlyDead(_ slots: [Int]) -> [Int] {
        slots.filter { slot in
            guard case .dead(let since) = roster.entries[slot].state else { return false }
            return clock - since <= parameters.gossipToTheDead
        }
    }
}

// MARK: - Filling datagrams

extension Membership {
    /// Sends a message with piggybacked rumors.
    mutating func send(_ message: Message, to slot: Int) {
        let address = roster.entries[slot].record.address
        effects.append(.send(pack(message, for: slot), to: address))
    }

    /// Replies to the address that a datagram came from.
    mutating func answer(_ message: Message, to source: MemberID, at address: PeerAddress) {
        effects.append(.send(pack(message, for: roster.slot(of: source)), to: address))
    }

    /// Fills a datagram up to ``Limits/plainBytes``, in this order:
    ///
    /// 1. This member's record, if the receiver's information about it is wrong.
    /// 2. The receiver's own status, unless it is alive (Lifeguard's buddy system, IV-C).
    /// 3. Pending rumors, least sent first.
    mutating func pack(_ message: Message, for receiver: Int?) -> Datagram {
        var packed: [Rumor] = []
        var room = Limits.plainBytes - Datagram.headerSize - message.encodedSize
        if senderNeedsOwnRecord { Self.add(roster.entries[Roster.own].rumor, to: &packed, within: &room) }
        if let receiver, roster.entries[receiver].state.status != .alive {
            Self.add(roster.entries[receiver].rumor, to: &packed, within: &room)
        }
        if !rumors.isEmpty {
            let limit = Parameters.retransmitMultiplier * Logarithm.digits(roster.liveCount)
            let roster = roster
            let includesOwnRecord = senderNeedsOwnRecord
            rumors.draw(limit: limit) { slot in
                if slot == receiver || (includesOwnRecord && slot == Roster.own) { return .skipped }
                return Self.add(roster.entries[slot].rumor, to: &packed, within: &room) ? .taken : .tooLarge
            }
        }
        return Datagram(packed: own.id, registryVersion, message, packed)
    }

    @discardableResult
    private static func add(_ rumor: Rumor, to packed: inout [Rumor], within room: inout Int) -> Bool {
        let size = rumor.encodedSize
        guard size <= room else { return false }
        room -= size
        packed.append(rumor)
        return true
    }
}

/// The members with pending rumors, least sent first (SWIM, section 4.1).
///
/// The queue holds roster slots, and a rumor is built when it is sent. So a new rumor replaces an older one about the
/// same member, and there is at most one per member.
struct RumorQueue {
    private struct Ticket {
        let slot: Int
        let serial: UInt32
    }

    /// The result of offering a slot for a datagram.
    enum Outcome {
        case taken
        /// The rumor does not fit in the remaining space.
        case tooLarge
        /// The receiver does not need the rumor. It does not count as sent.
        case skipped
    }

    /// Tickets, indexed by how often they were sent. A ticket with an outdated serial is skipped.
    private var tiers: [Deque<Ticket>] = []
    /// The serial of each slot's valid ticket; 0 for none.
    private var serials: [UInt32] = []
    private var lastSerial: UInt32 = 0
    private(set) var count = 0

    var isEmpty: Bool { count == 0 }

    func contains(_ slot: Int) -> Bool { slot < serials.count && serials[slot] != 0 }

    /// Queues a rumor about `slot` and resets its send count.
    mutating func enqueue(_ slot: Int) {
        while serials.count <= slot { serials.append(0) }
        if serials[slot] == 0 { count += 1 }
        lastSerial = lastSerial == .max ? 1 : lastSerial + 1
        serials[slot] = lastSerial
        if tiers.isEmpty { tiers.append([]) }
        tiers[0].append(Ticket(slot: slot, serial: lastSerial))
    }

    /// Drops the pending rumor about `slot`.
    mutating func withdraw(_ slot: Int) {
        guard contains(slot) else { return }
        serials[slot] = 0
        count -= 1
    }

    mutating func removeAll() {
        for slot in serials.indices { serials[slot] = 0 }
        tiers.removeAll()
        count = 0
    }

    /// Offers slots, least sent first, until two were too large. A slot is dropped after it was taken `limit` times.
    mutating func draw(limit: Int, _ offer: (Int) -> Outcome) {
        guard count > 0 else { return }
        var moved: [(ticket: Ticket, tier: Int)] = []
        var refusals = 0
        tiering: for tier in tiers.indices {
            for _ in 0..<tiers[tier].count {
                guard let ticket = tiers[tier].popFirst() else { break }
                guard serials[ticket.slot] == ticket.serial else { continue }
                switch offer(ticket.slot) {
                case .taken: moved.append((ticket, tier + 1))
                case .skipped: tiers[tier].append(ticket)
                case .tooLarge:
                    tiers[tier].append(ticket)
                    refusals += 1
                    if refusals == 2 { break tiering }
                }
            }
        }
        for (ticket, tier) in moved {
            if tier >= limit {
                withdraw(ticket.slot)
            } else {
                while tiers.count <= tier { tiers.append([]) }
                tiers[tier].append(ticket)
            }
        }
    }
}
