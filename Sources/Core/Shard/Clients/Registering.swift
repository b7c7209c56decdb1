import Coding
import ShardMessages
import Values

extension ClientStore {
    func register(_ id: ClientID, _ registration: Registration) throws -> Outcome {
        if let refusal = try rejection(to: registration, of: id) { return .refused(refusal) }
        var capability = registration.capability ?? Capability()
        if !context.version.includes(.accounts) { capability.byID = false }
        context.note(.registered(id, registration.secret))
        // After a reset, another person may register with this id, so the old display name is removed.
        if context.version.includes(.roots),
            let name = try registration.displayName ?? (clients.find(id)?.status == .reset ? "" : nil)
        {
            try clients.setDisplayName(name, of: id)
        }
        guard var client = try clients.find(id) else {
            let client = HomeClient(
                id: id, screenName: registration.screenName, secret: registration.secret, capability: capability,
                at: context.now)
            try clients.save(client)
            if context.lastRecovery != nil, context.version.includes(.recoveryEvents) {
                // The other shards may still trust a lost client that had this id.
                for shard in context.shards { try reputations.repeatStatus(of: id, to: shard) }
            }
            if let invite = registration.invite { try reputations.setInvite(invite, of: id) }
            if !context.sampledServices.isEmpty { try reputations.noteWork(of: id, isAsking: false) }
            try activity.add("registered", of: id, at: context.now)
            return .registered(try record(of: client), created: true)
        }
        if !client.isRegistered { client.resume() }
        client.generation += 1
        client.screenName = registration.screenName
        client.secret = registration.secret
        client.capability = capability
        client.lastRegisteredAt = context.now
        client.lastAccessAt = context.now
        try clients.save(client)
        try activity.count(
            "registered", .init(name: "again", value: .flag(true)), times: 1, of: id, at: context.now)
        return .registered(try record(of: client), created: false)
    }

    /// Why the registration is refused; `nil` if it is allowed.
    func rejection(to registration: Registration, of id: ClientID) throws -> CheckRefusal? {
        guard let client = try clients.find(id) else { return registration.invited ? nil : .inviteRequired }
        switch client.status {
        case .ending: return .notFinished
        case .reset: return nil
        case .active, .throttled, .quarantined, .unregistered:
            if registration.isByNode { return nil }
            guard client.secret.matches(registration.secret) else { return .identityTaken(field: "secret") }
            return Self.isSame(client.screenName, registration.screenName) ? nil : .identityTaken(field: "screenName")
        }
    }

    /// Screen names are compared folded.
    private static func isSame(_ one: String, _ other: String) -> Bool {
        guard let one = ScreenName(one), let other = ScreenName(other) else { return one == other }
        return one == other
    }

    func touch(_ ids: [ClientID]) throws -> Outcome {
        for id in ids {
            try update(id) { $0.lastAccessAt = max($0.lastAccessAt, context.now) }
        }
        return .done
    }

    func countFault(_ id: ClientID, _ fault: ClientFault, count: Int, lease: LeaseID?) throws -> Outcome {
        guard try clients.find(id) != nil, count > 0 else { return .done }
        try update(id) { client in
            client.counters.faults[Int(fault.rawValue) - 1] += count
            client.lastAccessAt = context.now
        }
        try activity.count(
            "fault", .init(name: "fault", value: .text(fault.storedName)), times: count, of: id, at: context.now,
            lease: lease
        )
        return .done
    }
}

/// Unregistration has three steps. The client becomes *ending* and gets no new slots. Each open slot is closed after
/// its lease's shard has committed a cancellation. Then the client is unregistered. So a report is either accepted
/// before the cancellation or refused after it.
extension ClientStore {
    /// Starts to end the registration `generation`. Refused if the client has registered again since, for example after
    /// a timeout.
    func beginUnregister(_ id: ClientID, by cause: EndingCause, generation: UInt64) throws -> Outcome {
        if let refusal = try rejection(toEnding: id, by: cause) { return .refused(refusal) }
        guard var client = try clients.find(id) else { return .refused(.unknownClient) }
        guard client.generation == generation else { return .refused(.registeredAgain) }
        let reset = cause == .operatorResets
        context.note(.ended(id))
        switch client.status {
        case .active, .throttled, .quarantined:
            client.status = .ending
            client.endsInReset = reset
            try clients.save(client)
        case .ending where reset && !client.endsInReset:
            client.endsInReset = true
            try clients.save(client)
        case .unregistered where reset:
            client.status = .ending
            client.endsInReset = true
            try clients.save(client)
        case .ending, .unregistered, .reset: break
        }
        return .ending(generation: client.generation, open: slots.open(of: id).map(\.ask))
    }

    /// Why the unregistration is refused; `nil` if it is allowed.
    func rejection(toEnding id: ClientID, by cause: EndingCause) throws -> CheckRefusal? {
        let client = try clients.find(id)
        guard case .client(let secret) = cause else { return client == nil ? .unknownClient : nil }
        guard let client, client.isRegistered || client.status == .ending, client.secret.matches(secret) else {
            return .unauthenticated
        }
        return nil
    }

    func slotCancelled(_ id: SlotID, lease: LeaseID) throws -> Outcome {
        guard var slot = try slots.find(id), slot.isOpen, slot.lease == lease else { return .done }
        if slot.state == .granted {
            try update(slot.client) { $0.counters.released += 1 }
            try activity.add(
                "leaseEnded", of: slot.client, at: context.now, service: slot.service, lease: lease,
                details: [.init(name: "ending", value: .text("released"))])
        }
        slot.state = .cancelled
        slot.endedAt = context.now
        slots.save(slot)
        return .done
    }

    /// Completes an unregistration. Also returns `done`, without a change, if another operation completed it or the
    /// client has registered again.
    func finishUnregister(_ id: ClientID, generation: UInt64) throws -> Outcome {
        let open = slots.open(of: id).map(\.ask)
        guard var client = try clients.find(id), client.generation == generation, client.status == .ending else {
            return .done
        }
        guard open.isEmpty else { return .ending(generation: generation, open: open) }
        client.status = client.endsInReset ? .reset : .unregistered
        if client.endsInReset {
            client.sanction = nil
            client.throttledUntil = nil
            try reputations.clear(id, keepingVouch: false)
        }
        try clients.save(client)
        try reputations.noteLeaving(of: id)
        try activity.add(client.endsInReset ? "reset" : "unregistered", of: id, at: context.now)
        return .done
    }
}
