import ShardMessages
import TrustRules
import Values

// A quarantined client gets no leases until an operator reinstates it. Two rules lead there: the client malfunctions,
// or its results are unreliable. An operator can also order it.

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
        try addStrike(id, .bucketsDied(dead, ended: ended))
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
        try addStrike(id, .askedTooOften(times: refused))
    }

    private func addStrike(_ id: ClientID, _ cause: SanctionCause) throws {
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
        client.sanction = Sanction(cause, in: context)
        if client.conduct.strikes >= Self.strikesUntilQuarantine {
            client.status = .quarantined
            client.throttledUntil = nil
            try activity.add("quarantined", of: id, at: context.now, details: [Self.reason(cause.sentence)])
        } else {
            let isNew = !client.isThrottled(at: context.now)
            client.status = .throttled
            client.throttledUntil = context.now.adding(seconds: window)
            if isNew { try activity.add("throttled", of: id, at: context.now, details: [Self.reason(cause.sentence)]) }
        }
        try clients.save(client)
    }

    private static func reason(_ text: String) -> EventRecord.Detail { .init(name: "reason", value: .text(text)) }
}

/// The rule for unreliable results. ``TrackRecord`` weighs the evidence.
extension ClientStore {
    /// Records the evidence, and updates the client's trust or quarantines it.
    func recordEvidence(_ evidence: Evidence, about id: ClientID, hasRoot: Bool) throws {
        try update(id) { client in
            client.counters.agreeing += evidence.total.agreed
            client.counters.judged += evidence.total.compared
        }
        let contestedSince: Timestamp? = try reputations.startOfContest(of: id)
        let finding: TrackRecord.Finding? = try reputations.add(evidence, about: id, hasRoot: hasRoot)
        // Its verdicts lose their flag, although nobody was found out. Being right now says nothing about them.
        if let contestedSince, try reputations.startOfContest(of: id) == nil {
            try requeueUnconfirmed(of: id, since: contestedSince)
        }
        switch finding {
        case nil: break
        case .trusted: try activity.add("trusted", of: id, at: context.now, service: evidence.service)
        case .trustLost(let since):
            try activity.add("trustLost", of: id, at: context.now, service: evidence.service)
            try requeueUnconfirmed(of: id, since: since)
        case .unreliable(let since):
            _ = try quarantine(id, for: .unreliable(evidence.service))
            try requeueUnconfirmed(of: id, since: since)
        }
    }

    /// Revises the judgements that rest on a client which is now quarantined. Its allies lose the trust that they earned
    /// from it, and the clients that it has outvoted are reinstated.
    func revisit(allies: [ClientID]) throws {
        for id in allies {
            guard let since = try reputations.withdrawBorrowedTrust(of: id) else { continue }
            try activity.add("trustLost", of: id, at: context.now)
            try requeueUnconfirmed(of: id, since: since)
        }
        try reputations.reviewContested()
        try reinstateVictims()
    }

    func reinstateVictims() throws {
        // An operator's own order stands.
        for (id, service) in try reputations.victims() where try clients.find(id)?.cause == .unreliable(service) {
            _ = try reinstate(id)
        }
    }

    /// After a quarantine, distrusts the work of the client and its allies, if mostly quarantined clients have
    /// confirmed it.
    func distrustAllies(of client: ClientID, _ status: TrustStatus) throws {
        for id in [client] + status.allies where status.isQuarantined {
            if let start = try reputations.startOfCollusion(of: id) { try requeueUnconfirmed(of: id, since: start) }
        }
    }
}

/// What an operator can order.
extension ClientStore {
    func quarantine(_ id: ClientID, for cause: SanctionCause) throws -> Outcome {
        guard let client = try clients.find(id), client.status != .reset else { return .refused(.unknownClient) }
        try update(id) { client in
            if client.isRegistered { client.status = .quarantined }
            client.sanction = Sanction(cause, in: context)
            client.throttledUntil = nil
        }
        try reputations.quarantine(id)
        try activity.add("quarantined", of: id, at: context.now, details: [Self.reason(cause.sentence)])
        return .done
    }

    func vouch(_ vouching: Vouching, for id: ClientID) throws -> Outcome {
        guard context.version.includes(.roots) else { return .refused(.notConfigured) }
        guard let client = try clients.find(id), client.status != .reset else { return .refused(.unknownClient) }
        if try reputations.vouch(vouching, for: id) {
            try activity.add(vouching == .withdrawn ? "unvouched" : "vouched", of: id, at: context.now)
        }
        // The operator's word outweighs that of other clients.
        if vouching == .given || vouching == .own, case .unreliable(let service) = client.cause,
            context.service(service) != nil
        {
            return try reinstate(id)
        }
        return .done
    }

    func reinstate(_ id: ClientID) throws -> Outcome {
        guard let client = try clients.find(id), client.status != .reset else { return .refused(.unknownClient) }
        try update(id) { client in
            if client.isRegistered { client.status = .active }
            client.sanction = nil
            client.throttledUntil = nil
            client.conduct = HomeClient.Conduct()
        }
        try reputations.reinstate(id)
        try activity.add("reinstated", of: id, at: context.now)
        return .done
    }
}
