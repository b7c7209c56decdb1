import ShardMessages
import TrustRules
import Values

/// Handles events from user shards about this shard's clients. Each event takes effect exactly once.
extension ClientStore {
    func take(_ event: OutboxEvent) throws {
        switch event {
        case .graph, .revert, .datasetDropped, .datasetChanged, .contactsFiled, .account, .review, .recovery: break
        case .rootChanged(_, let status): if status.camp == .contested { try reinstateVictims() }
        case .trustChanged(let client, let status):
            try distrustAllies(of: client, status)
            if status.isQuarantined, context.version.includes(.roots) { try revisit(allies: status.allies) }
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
        case .compared(let id, let evidence): try recordEvidence(evidence, about: id, hasRoot: false)
        case .measured(let id, let evidence): try recordEvidence(evidence, about: id, hasRoot: true)
        case .faults(let id, let fault, let count, let lease, _):
            _ = try countFault(id, fault, count: count, lease: lease)
        }
    }

    private func leaseDied(_ id: SlotID, _ lease: LeaseID) throws {
        guard var slot = try slots.find(id), slot.lease == lease, !slot.isDead, slot.isOpen else { return }
        // This event can arrive before the `granted` command.
        try count(&slot, users: slot.allowance)
        slot.state = .granted
        slot.isDead = true
        slots.save(slot)
        var isCounted: Bool = false
        try update(slot.client) { isCounted = $0.recordDeath(of: slot, in: context) }
        try activity.add("leaseDead", of: slot.client, at: context.now, service: slot.service, lease: lease)
        if isCounted { try judgeDeaths(slot.client) }
    }

    private func leaseEnded(_ id: SlotID, _ lease: LeaseID, _ ending: OutboxEvent.Ending, users: Int) throws {
        guard var slot = try slots.find(id), slot.lease == lease else { return }
        let wasReleased = slot.state == .cancelled && slot.isCounted
        guard slot.isOpen || slot.state == .cancelled else { return }
        try count(&slot, users: users)
        slot.state = .ended
        slot.endedAt = slot.endedAt ?? context.now
        slots.save(slot)
        var isCounted: Bool = false
        try update(slot.client) { client in
            isCounted = client.recordEnd(of: slot)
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
        if slot.isDead, isCounted { try judgeDeaths(slot.client) }
    }
}
