/// Handles events from user shards about this shard's clients. Each event takes effect exactly once.
extension ClientStore {
    func take(_ event: OutboxEvent) throws {
        switch event {
        case .graph, .revert, .datasetDropped: break
        case .trustChanged(let client, let status):
            for id in [client] + status.allies where status.isQuarantined {
                if let start = try reputations.startOfCollusion(of: id) { try requeueUnconfirmed(of: id, since: start) }
            }
        case .leaseDead(_, let slot, let lease, _): try leaseDied(slot, lease)
        case .leaseEnded(_, let slot, let lease, let ending, let users, _):
            try leaseEnded(slot, lease, ending, users: users)
        case .resultsAccepted(let id, let counts, let conclusive, let agreeing, let judged, let at):
            try update(id) { client in
                for count in counts { client.counters.verdicts[Int(count.verdict.rawValue) - 1] += count.count }
                client.counters.conclusive += conclusive
                client.counters.agreeing += agreeing
                client.counters.judged += judged
                client.lastAccessAt = max(client.lastAccessAt, at)
            }
        case .compared(let id, let evidence): try recordEvidence(evidence, about: id)
        case .faults(let id, let fault, let count, let lease, _):
            _ = try countFault(id, fault, count: count, lease: lease)
        }
    }

    /// Records the evidence, and updates the client's trust or quarantines it.
    private func recordEvidence(_ evidence: Evidence, about id: ClientID) throws {
        try update(id) { client in
            client.counters.agreeing += evidence.total.agreed
            client.counters.judged += evidence.total.compared
        }
        switch try reputations.add(evidence, about: id) {
        case nil: break
        case .trusted: try activity.add("trusted", of: id, at: context.now, service: evidence.service)
        case .trustLost(let since):
            try activity.add("trustLost", of: id, at: context.now, service: evidence.service)
            try requeueUnconfirmed(of: id, since: since)
        case .unreliable(let since):
            // The client sees the reason, so it has no figures.
            _ = try quarantine(id, reason: "the agreement of its results for \(evidence.service) is too low")
            try requeueUnconfirmed(of: id, since: since)
        }
    }

    private func leaseDied(_ id: SlotID, _ lease: LeaseID) throws {
        guard var slot = try slots.find(id), slot.lease == lease, !slot.isDead, slot.isOpen else { return }
        // This event can arrive before the `granted` command.
        try count(&slot, users: slot.allowance)
        slot.state = .granted
        slot.isDead = true
        slots.save(slot)
        try update(slot.client) { client in
            client.counters.dead += 1
            client.conduct.dead += 1
        }
        try activity.add("leaseDead", of: slot.client, at: context.now, service: slot.service, lease: lease)
        try judgeDeaths(slot.client)
    }

    private func leaseEnded(_ id: SlotID, _ lease: LeaseID, _ ending: OutboxEvent.Ending, users: Int) throws {
        guard var slot = try slots.find(id), slot.lease == lease else { return }
        let wasReleased = slot.state == .cancelled && slot.isCounted
        guard slot.isOpen || slot.state == .cancelled else { return }
        try count(&slot, users: users)
        slot.state = .ended
        slot.endedAt = slot.endedAt ?? context.now
        slots.save(slot)
        try update(slot.client) { client in
            client.conduct.ended += 1
            switch (ending, wasReleased) {
            case (.done, true):
                // The lease was done before the cancellation that closed the slot. Correct the counters.
                client.counters.released -= 1
                client.counters.done += 1
            case (.done, false): client.counters.done += 1
            case (.released, true): break
            case (.released, false): client.counters.released += 1
            }
        }
        guard !wasReleased else { return }
        try activity.add(
            "leaseEnded", of: slot.client, at: context.now, service: slot.service, lease: lease,
            details: [.init(name: "ending", value: .text(ending == .done ? "done" : "released"))])
        if slot.isDead { try judgeDeaths(slot.client) }
    }
}

/// The malfunction rules: warn, throttle, quarantine, each with its reason in the activity log, each reversible.
extension ClientStore {
    /// The number of successive windows with an offence that leads to quarantine.
    private static let strikesUntilQuarantine = 3

    /// Records an offence if too many of the client's ended buckets died.
    func judgeDeaths(_ id: ClientID) throws {
        guard let client = try clients.find(id), client.isRegistered else { return }
        let rule = context.configuration.settings.malfunction
        let (dead, ended) = (client.conduct.dead, client.conduct.ended)
        if dead == 1, ended == 0 {
            try activity.add("warned", of: id, at: context.now, details: [Self.reason("a bucket died")])
        }
        guard rule.enabled, ended >= rule.minimumBuckets, dead * 1000 > ended * rule.deadShareThousandths else {
            return
        }
        try addStrike(id, "\(dead) of \(ended) buckets died")
    }

    /// A request was refused because the window is used up: the client asks faster than it can check.
    func countRefusal(_ id: ClientID, cap: Int) throws {
        let rule = context.configuration.settings.malfunction
        var refused = 0
        try update(id) { client in
            client.lastAccessAt = context.now
            if client.conduct.refusedFrom.adding(seconds: client.capability.windowSeconds) <= context.now {
                client.conduct.refusedFrom = context.now
                client.conduct.refused = 0
            }
            client.conduct.refused += 1
            refused = client.conduct.refused
        }
        guard rule.enabled, refused > rule.windowFactor * cap else { return }
        try update(id) { $0.conduct.refused = 0 }
        try addStrike(id, "asked \(refused) times in one window after its users were used up")
    }

    private func addStrike(_ id: ClientID, _ reason: String) throws {
        guard var client = try clients.find(id), client.status == .active || client.status == .throttled else {
            return
        }
        let window = client.capability.windowSeconds
        let sinceStrike = context.now.milliseconds - client.conduct.strikeAt.milliseconds
        if client.conduct.strikes == 0 || sinceStrike > Int64(window) * 3000 {
            client.conduct.strikes = 1
            client.conduct.strikeAt = context.now
        } else if sinceStrike >= Int64(window) * 1000 {
            client.conduct.strikes += 1
            client.conduct.strikeAt = context.now
        }
        client.reason = reason
        if client.conduct.strikes >= Self.strikesUntilQuarantine {
            client.status = .quarantined
            client.throttledUntil = nil
            try activity.add("quarantined", of: id, at: context.now, details: [Self.reason(reason)])
        } else {
            let isNew = !client.isThrottled(at: context.now)
            client.status = .throttled
            client.throttledUntil = context.now.adding(seconds: window)
            if isNew { try activity.add("throttled", of: id, at: context.now, details: [Self.reason(reason)]) }
        }
        try clients.save(client)
    }

    private static func reason(_ text: String) -> EventRecord.Detail { .init(name: "reason", value: .text(text)) }
}
