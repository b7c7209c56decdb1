/// This member's lifecycle.
enum Phase {
    /// Waiting for a seed to answer. The rest of the protocol already runs.
    case joining(attempts: Int, retryAt: Duration)
    case active
    /// Gossiping its departure, until the rumor was sent often enough or the deadline passes.
    case leaving(until: Duration)
    case left

    /// Whether the member still runs the protocol.
    var isPresent: Bool {
        if case .left = self { false } else { true }
    }

    var isDeparting: Bool {
        switch self {
        case .leaving, .left: true
        case .joining, .active: false
        }
    }

    var deadline: Duration? {
        switch self {
        case .joining(_, let retryAt): retryAt
        case .leaving(let until): until
        case .active, .left: nil
        }
    }
}

// MARK: - Joining, updating and leaving

extension Membership {
    /// Joins a cluster, or rejoins it after ``leave(now:)``. `addresses` replace the previous seeds. A few are tried at
    /// a time until one answers, which causes ``Event/joined``.
    ///
    /// Throws ``MembershipError/seedCount(_:)`` for no seeds or more than ``Limits/seeds``.
    package mutating func join(through addresses: [PeerAddress], now: Duration) throws(MembershipError) -> [Effect] {
        guard (1...Limits.seeds).contains(addresses.count) else { throw .seedCount(addresses.count) }
        begin(now)
        seeds = addresses
        if phase.isDeparting {
            timers = Timers(from: clock, parameters: parameters, random: &random)
            phase = .active
            var record = own
            record.incarnation = own.incarnation.next
            announce(record)
        }
        phase = .joining(attempts: 0, retryAt: clock)
        return finish()
    }

    mutating func runJoining() {
        guard case .joining(let attempts, let retryAt) = phase, clock >= retryAt else { return }
        let delay = min(parameters.joinRetry * (1 << min(attempts, 10)), parameters.joinRetryCeiling)
        // Half of the delay is jitter, so that members started together do not retry together.
        phase = .joining(attempts: attempts + 1, retryAt: clock + delay / 2 + random.duration(below: delay / 2))
        var candidates = seeds
        for _ in 0..<min(Limits.seedsAtOnce, candidates.count) {
            let seed = candidates.remove(at: random.index(below: candidates.count))
            if seed != own.address { offer(to: seed, joining: true) }
        }
    }

    mutating func finishJoining() {
        guard case .joining = phase else { return }
        phase = .active
        effects.append(.event(.joined))
    }

    /// Changes this member's record and gossips it with a new incarnation. A `nil` argument keeps the current value.
    ///
    /// Throws ``MembershipError/applicationLength(_:)``, or ``MembershipError/departed`` after ``leave(now:)``.
    package mutating func update(
        address: PeerAddress? = nil, application: [UInt8]? = nil, now: Duration
    ) throws(MembershipError) -> [Effect] {
        guard !phase.isDeparting else { throw .departed }
        let record = try MemberRecord(
            id: own.id, address: address ?? own.address, incarnation: own.incarnation.next,
            application: application ?? own.application)
        begin(now)
        announce(record)
        return finish()
    }

    /// Announces that this member leaves. It keeps answering until ``Event/departed``, for at most
    /// `Parameters.leaveTimeout`. A second call changes nothing.
    package mutating func leave(now: Duration) -> [Effect] {
        begin(now)
        if !phase.isDeparting {
            phase = .leaving(until: clock + parameters.leaveTimeout)
            probes.removeAll()
            roster.setState(Roster.own, .left(since: clock), at: own.incarnation, using: &random)
            rumors.enqueue(Roster.own)
        }
        return finish()
    }

    mutating func runLeaving() {
        guard case .leaving(let until) = phase else { return }
        guard clock >= until || roster.order.count == 0 || !rumors.contains(Roster.own) else { return }
        phase = .left
        rumors.removeAll()
        relayed.removeAll()
        effects.append(.event(.departed))
    }
}

// MARK: - Removing other members

extension Membership {
    /// Removes a member permanently. Messages from it and rumors about it are ignored.
    package mutating func expel(_ id: MemberID, now: Duration) -> [Effect] {
        begin(now)
        if id != own.id {
            expelled.insert(id)
            if let slot = roster.slot(of: id) { forget(slot) }
        }
        return finish()
    }

    /// Forgets members that died or left at least `Parameters.deadRetention` ago.
    mutating func forgetExpired() {
        for slot in roster.entries.indices where slot != Roster.own && roster.isInUse(slot) {
            switch roster.entries[slot].state {
            case .alive, .suspect: continue
            case .dead(let since), .left(let since):
                if clock - since >= parameters.deadRetention { forget(slot) }
            }
        }
    }

    /// Removes a member and all references to its slot.
    private mutating func forget(_ slot: Int) {
        let id = roster.entries[slot].record.id
        suspects.remove(slot)
        rumors.withdraw(slot)
        probes.removeAll { $0.target == id }
        roster.remove(slot)
        effects.append(.event(.forgotten(id)))
    }
}

/// The most recent ``Limits/expelled`` ids of expelled members.
struct ExpelledIDs {
    private var ids: Set<MemberID> = []
    private var order: [MemberID] = []

    func contains(_ id: MemberID) -> Bool { !ids.isEmpty && ids.contains(id) }

    mutating func insert(_ id: MemberID) {
        guard ids.insert(id).inserted else { return }
        order.append(id)
        if order.count > Limits.expelled { ids.remove(order.removeFirst()) }
    }
}
