/// A suspicion and its timeout. Independent confirmations shorten the timeout (Lifeguard, IV-B).
struct Suspicion {
    /// The members whose probes failed, in order; 1 to ``Limits/suspecters``.
    private(set) var suspecters: [MemberID]
    /// The number of confirmations that reduce the timeout to `shortest`.
    let neededConfirmations: Int
    let shortest: Duration
    /// The start time, shifted by local pauses.
    private(set) var started: Duration
    /// The number of reviews so far.
    private(set) var reviews = 0
    /// Notices left to send to the suspect. Only a member whose own probe failed sends them.
    var notices = 0

    /// Whether another member has declared the suspect dead. The timeout is then `shortest`.
    private let hasExpiredElsewhere: Bool

    /// `members` is the number of live members, including the suspect and this member.
    init(
        by suspecters: [MemberID], members: Int, timeout: Duration, at now: Duration, hasExpiredElsewhere: Bool = false
    ) {
        self.hasExpiredElsewhere = hasExpiredElsewhere
        self.suspecters = []
        neededConfirmations = min(Parameters.confirmations, max(members - 2, 0))
        shortest = timeout * max(1, Logarithm.decimal(members))
        started = now
        confirm(by: suspecters)
    }

    /// started + longest - (longest - shortest) * log(c + 1) / log(k + 1), for c of k confirmations.
    var deadline: Duration {
        if hasExpiredElsewhere { return started + shortest }
        let spread = Parameters.suspicionSpread
        guard neededConfirmations > 0 else { return started + shortest * Parameters.unconfirmableSpread }
        let confirmations = min(suspecters.count - 1, neededConfirmations)
        let share = Logarithm.decimal(confirmations + 1) / Logarithm.decimal(neededConfirmations + 1)
        return started + shortest * (Double(spread) - Double(spread - 1) * share)
    }

    /// The next time to consider a second opinion.
    var nextReview: Duration { started + shortest * (reviews + 1) }

    /// Adds new suspecters up to the limit. Returns whether any was added.
    @discardableResult
    mutating func confirm(by others: [MemberID]) -> Bool {
        let before = suspecters.count
        for other in others where suspecters.count < Limits.suspecters && !suspecters.contains(other) {
            suspecters.append(other)
        }
        return suspecters.count > before
    }

    mutating func countReview() { reviews += 1 }

    mutating func postpone(by delay: Duration) { started += delay }
}

// MARK: - From suspect to dead

extension Membership {
    /// Starts or confirms a suspicion, because the probes of `suspecters` failed. `hasExpiredElsewhere` means that
    /// another member has already declared the suspect dead.
    mutating func suspect(
        _ slot: Int, at incarnation: Incarnation, by suspecters: [MemberID], hasExpiredElsewhere: Bool = false
    ) {
        let known = roster.entries[slot].incarnation
        guard incarnation >= known else { return }
        switch roster.entries[slot].state {
        case .suspect(var suspicion) where incarnation == known:
            guard suspicion.confirm(by: suspecters) else { return }
            if suspecters.contains(own.id) { suspicion.notices = Limits.suspicionNotices }
            roster.updateSuspicion(slot) { $0 = suspicion }
        case .dead where incarnation == known, .left where incarnation == known: return
        case .alive, .suspect, .dead, .left:
            startSuspicion(slot, at: incarnation, by: suspecters, hasExpiredElsewhere: hasExpiredElsewhere)
        }
        rumors.enqueue(slot)
        suspects.refresh(from: roster)
    }

    private mutating func startSuspicion(
        _ slot: Int, at incarnation: Incarnation, by suspecters: [MemberID], hasExpiredElsewhere: Bool
    ) {
        var suspicion = Suspicion(
            by: suspecters, members: roster.liveCount, timeout: parameters.suspicionTimeout, at: clock,
            hasExpiredElsewhere: hasExpiredElsewhere)
        let isOwn = suspecters.contains(own.id)
        if isOwn { suspicion.notices = Limits.suspicionNotices }
        let wasLive = roster.entries[slot].state.isLive
        roster.setState(slot, .suspect(suspicion), at: incarnation, using: &random)
        suspects.insert(slot)
        // The member came back with a new incarnation, and this view missed that.
        if !wasLive { effects.append(.event(.alive(roster.entries[slot].record))) }
        effects.append(.event(.suspected(roster.entries[slot].record.id)))
        if !isOwn { considerSecondOpinion(slot, expected: parameters.secondOpinions) }
    }

    /// Probes a suspect with a probability such that about `expected` members do so. The round robin alone would take n
    /// periods to confirm a suspicion.
    private mutating func considerSecondOpinion(_ slot: Int, expected: Int) {
        if random.chance(expected, in: max(roster.liveCount - 2, 1)) { startProbe(slot) }
    }

    /// Declares suspects dead when their time is up. Until then, each review makes a second opinion more likely, so
    /// that a member that missed a refutation asks the suspect directly.
    mutating func runSuspicions() {
        guard let earliest = suspects.earliest, clock >= earliest else { return }
        for slot in suspects.slots {
            guard let suspicion = roster.suspicion(slot) else { continue }
            if clock >= suspicion.deadline {
                tally.declaredDead += 1
                declareDead(slot, at: roster.entries[slot].incarnation)
            } else if clock >= suspicion.nextReview {
                var expected = parameters.secondOpinions
                for _ in 0..<suspicion.reviews { expected *= Parameters.secondOpinionGrowth }
                roster.updateSuspicion(slot) { $0.countReview() }
                considerSecondOpinion(slot, expected: expected)
            }
        }
        suspects.refresh(from: roster)
    }

    mutating func declareDead(_ slot: Int, at incarnation: Incarnation) {
        endSuspicion(slot)
        roster.setState(slot, .dead(since: clock), at: incarnation, using: &random)
        rumors.enqueue(slot)
        effects.append(.event(.dead(roster.entries[slot].record.id)))
    }

    mutating func endSuspicion(_ slot: Int) {
        guard roster.suspicion(slot) != nil else { return }
        suspects.remove(slot)
        roster.setState(slot, .alive, at: roster.entries[slot].incarnation, using: &random)
        suspects.refresh(from: roster)
    }
}

/// An index of the suspected members and their earliest deadline. The suspicions themselves are in the roster.
struct Suspects {
    /// Roster slots, oldest suspicion first.
    private(set) var slots: [Int] = []
    /// The earliest timeout or review.
    private(set) var earliest: Duration?
    /// Whether any suspect still has to be notified.
    private(set) var hasPendingNotices = false

    mutating func insert(_ slot: Int) {
        if !slots.contains(slot) { slots.append(slot) }
    }

    mutating func remove(_ slot: Int) {
        slots.removeAll { $0 == slot }
    }

    /// Call this after a suspicion starts, changes or ends. O(suspects).
    mutating func refresh(from roster: Roster) {
        earliest = nil
        hasPendingNotices = false
        for slot in slots {
            guard let suspicion = roster.suspicion(slot) else { continue }
            let due = min(suspicion.deadline, suspicion.nextReview)
            earliest = earliest.map { min($0, due) } ?? due
            if suspicion.notices > 0 { hasPendingNotices = true }
        }
    }

    /// Returns the suspects to notify now, and counts those notices as sent.
    mutating func takeNotices(in roster: inout Roster) -> [Int] {
        guard hasPendingNotices else { return [] }
        let notified = slots.filter { (roster.suspicion($0)?.notices ?? 0) > 0 }
        for slot in notified { roster.updateSuspicion(slot) { $0.notices -= 1 } }
        hasPendingNotices = notified.contains { (roster.suspicion($0)?.notices ?? 0) > 0 }
        return notified
    }
}
