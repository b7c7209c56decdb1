// Applying received rumors to the view (SWIM, section 4.2).

extension Membership {
    /// Applies a rumor by SWIM's precedence. The greater incarnation wins. Within an incarnation the order is left,
    /// dead, suspect, alive. For an unknown member only *alive* counts.
    mutating func apply(_ rumor: Rumor, from source: MemberID) {
        let id = rumor.subject
        guard !expelled.contains(id) else { return }
        if id == own.id { return applyToSelf(rumor) }
        guard let slot = roster.slot(of: id) else {
            if case .alive(let record) = rumor { addMember(record) }
            return
        }
        switch rumor {
        case .alive(let record): applyAlive(record, of: slot)
        case .suspect(_, let incarnation, let suspecters): suspect(slot, at: incarnation, by: suspecters)
        case .dead(_, let incarnation): applyDead(slot, at: incarnation, from: source)
        case .left(_, let incarnation): applyLeft(slot, at: incarnation)
        }
    }

    private mutating func addMember(_ record: MemberRecord) {
        guard let slot = roster.insert(record, using: &random) else {
            tally.refusedMembers += 1
            return
        }
        rumors.enqueue(slot)
        effects.append(.event(.alive(record)))
    }

    private mutating func applyAlive(_ record: MemberRecord, of slot: Int) {
        let before = roster.entries[slot]
        let replaces = before.record.isSuperseded(by: record)
        let revives = record.incarnation > before.incarnation
        guard replaces || revives else { return }
        if replaces { roster.replaceRecord(slot, with: record) }
        let status = before.state.status
        if revives {
            endSuspicion(slot)
            roster.setState(slot, .alive, at: record.incarnation, using: &random)
            if status == .suspect { effects.append(.event(.refuted(record.id))) }
        }
        rumors.enqueue(slot)
        if revives && !before.state.isLive {
            effects.append(.event(.alive(record)))
            // A partition may have healed, so other members are probably back too.
            if status == .dead { startEarlyPushPull(with: record.address) }
        } else if before.record.address != record.address || before.record.application != record.application {
            effects.append(.event(.updated(record)))
        }
    }

    /// Accepts a death only if the member is already suspected here. Otherwise it gets the shortest timeout to refute,
    /// because the accuser may be the faulty one. SWIM accepts the death at once.
    private mutating func applyDead(_ slot: Int, at incarnation: Incarnation, from source: MemberID) {
        let entry = roster.entries[slot]
        guard incarnation >= entry.incarnation, entry.state.isLive || incarnation > entry.incarnation else { return }
        if case .suspect = entry.state, incarnation == entry.incarnation {
            declareDead(slot, at: incarnation)
        } else {
            suspect(slot, at: incarnation, by: [source], hasExpiredElsewhere: true)
        }
    }

    mutating func applyLeft(_ slot: Int, at incarnation: Incarnation) {
        let entry = roster.entries[slot]
        guard incarnation >= entry.incarnation else { return }
        if case .left = entry.state, incarnation == entry.incarnation { return }
        endSuspicion(slot)
        roster.setState(slot, .left(since: clock), at: incarnation, using: &random)
        rumors.enqueue(slot)
        if entry.state.status != .left { effects.append(.event(.left(entry.record.id))) }
    }
}

// MARK: - Refutation

extension Membership {
    /// Handles a rumor about this member. The sender of a wrong rumor gets the correct record. Unless the rumor is
    /// outdated, it is also refuted with a new incarnation (SWIM, section 4.2).
    mutating func applyToSelf(_ rumor: Rumor) {
        guard !phase.isDeparting else {
            // Tell the sender that this member is leaving.
            if case .left = rumor {} else { senderNeedsOwnRecord = true }
            return
        }
        switch rumor {
        case .alive(let record):
            // A different record with this or a later incarnation usually dates from before a restart.
            guard record.incarnation >= own.incarnation, record != own else { return }
            effects.append(.event(.contested(record)))
            // Limit the rate: two processes with the same id would refute each other without end.
            guard clock >= timers.idConflict else { return }
            timers.idConflict = clock + parameters.gossipInterval
            refute(record.incarnation)
        case .suspect(_, let incarnation, _), .dead(_, let incarnation), .left(_, let incarnation):
            if incarnation >= own.incarnation {
                health.record(.refuted)
                refute(incarnation)
            }
        }
        senderNeedsOwnRecord = true
    }

    private mutating func refute(_ incarnation: Incarnation) {
        tally.refutations += 1
        var record = own
        record.incarnation = incarnation.next
        announce(record)
    }

    /// Replaces this member's record and gossips it.
    mutating func announce(_ record: MemberRecord) {
        roster.replaceRecord(Roster.own, with: record)
        roster.setState(Roster.own, .alive, at: record.incarnation, using: &random)
        rumors.enqueue(Roster.own)
    }
}
