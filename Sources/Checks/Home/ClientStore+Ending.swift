/// Unregistration has three steps. The client becomes *ending* and gets no new slots. Each open slot is closed after
/// its lease's shard has committed a cancellation. Then the client is unregistered. So a report is either accepted
/// before the cancellation or refused after it (I3).
extension ClientStore {
    /// Starts to end the registration `generation`. Refused if the client has registered again since, for example after
    /// a timeout.
    func beginUnregister(_ id: ClientID, by cause: EndingCause, generation: UInt64) throws -> Outcome {
        if let refusal = try objection(toEnding: id, by: cause) { return .refused(refusal) }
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
    func objection(toEnding id: ClientID, by cause: EndingCause) throws -> CheckRefusal? {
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
        if context.faults.contains(.endLaterRegistrations), !open.isEmpty {
            return .ending(generation: generation, open: open)
        }
        guard var client = try clients.find(id), client.generation == generation, client.status == .ending else {
            return .done
        }
        guard open.isEmpty else { return .ending(generation: generation, open: open) }
        client.status = client.endsInReset ? .reset : .unregistered
        if client.endsInReset {
            client.reason = nil
            client.throttledUntil = nil
            try reputations.clear(id)
        }
        try clients.save(client)
        try activity.add(client.endsInReset ? "reset" : "unregistered", of: id, at: context.now)
        return .done
    }
}
