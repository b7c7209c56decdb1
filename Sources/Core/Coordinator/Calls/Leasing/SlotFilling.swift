import HashRing
import Invariants
import ShardMessages
import Values

/// One slot of a lease request, from its first ask until it has a lease or is closed.
///
/// Until the slot is decided or fails the request, it awaits exactly one reply, which is the next event. The slot
/// moves to another shard only after the previous one has committed a permanent refusal, so it never gets two leases.
/// A move costs two log entries, so it previews that shard first.
package struct SlotFilling: Equatable, Sendable {
    package enum State: Equatable, Sendable {
        /// The grant is in flight.
        case granting
        /// The grant's outcome is unknown, so the lease id is being fenced.
        case fencing
        /// The ask was refused, and this shard is saying whether it has work.
        case previewing(ShardID)
        /// The home shard is committing an ask at the next shard.
        case moving
        /// The lease of an earlier request with the same key is being read. If `isUndecided`, the home shard does not
        /// know whether it was granted.
        case recalling(isUndecided: Bool)
        case granted(LeaseRecord)
        /// Without a bucket, or left to another operation.
        case closed
    }

    package enum Event: Equatable, Sendable {
        /// The shard has granted the ask, now or before the fence.
        case granted(LeaseRecord)
        /// The shard will never grant the ask, or its preview shows no work. The slot may try the `alternatives`, in this
        /// order.
        case refused(alternatives: [ShardID])
        /// The preview shows work.
        case foundWork
        /// The home shard has committed the slot's next ask.
        case moved(SlotAsk)
        /// A command had any other outcome.
        case otherOutcome
        /// The outcome of a command is unknown.
        case lost
        /// The shard has said which lease it granted to the earlier request, if any.
        case recalled(LeaseRecord?)
        /// The shard could not be asked about that lease.
        case recallFailed(Refusal)
    }

    /// What the exchange must do for the slot's current ask.
    package enum Action: Equatable, Sendable {
        case grant
        case fence
        case recall
        case preview(ShardID)
        /// Tell the home shard that the ask was refused, and that this shard is next.
        case move(to: ShardID)
        /// Tell the home shard that the ask was refused, and that no shard is left.
        case giveUp
        /// Count a new lease's users against the network's budget, and tell the home shard of the grant.
        case take(LeaseRecord)
        /// Tell the home shard of a grant to the earlier request, which has counted its users.
        case settle(LeaseRecord)
        /// Let a ``SlotSettlement`` find out whether the ask was granted.
        case leaveToSettlement
        /// End the whole request.
        case fail(Refusal)
    }

    /// The latest ask that this request knows. The home shard has committed it, and all earlier asks were refused.
    package private(set) var ask: SlotAsk
    package private(set) var state: State
    /// The shards that have refused this slot during this request.
    private var refusers: [ShardID] = []

    /// A slot that the home shard has just opened.
    package init(_ ask: SlotAsk) {
        self.ask = ask
        state = .granting
    }

    /// A slot of an earlier request with the same key.
    package init(replaying slot: ReplayedSlot) {
        ask = slot.ask
        state = slot.granted || slot.undecided ? .recalling(isUndecided: slot.undecided) : .closed
    }

    /// What a slot that was just created begins with.
    package var firstAction: Action? {
        switch state {
        case .granting: .grant
        case .recalling: .recall
        case .fencing, .previewing, .moving, .granted, .closed: nil
        }
    }

    var isDecided: Bool {
        switch state {
        case .granted, .closed: true
        case .granting, .fencing, .previewing, .moving, .recalling: false
        }
    }

    var lease: LeaseRecord? {
        if case .granted(let lease) = state { lease } else { nil }
    }

    /// The allowance minus the granted users; 0 without a lease.
    var unusedAllowance: Int { lease.map { ask.allowance - $0.users.count } ?? 0 }

    package mutating func handle(_ event: Event) -> Action? {
        switch (state, event) {
        case (.granting, .granted(let lease)), (.fencing, .granted(let lease)):
            return enter(.granted(lease), with: .take(lease))
        case (.granting, .refused(let alternatives)), (.fencing, .refused(let alternatives)):
            return leave(ask.lease.shard, for: alternatives)
        case (.granting, .lost), (.granting, .otherOutcome), (.granting, .moved):
            return enter(.fencing, with: .fence)
        case (.fencing, .lost), (.fencing, .otherOutcome), (.fencing, .moved), (.moving, .lost):
            return enter(.closed, with: .leaveToSettlement)

        case (.previewing(let shard), .foundWork): return enter(.moving, with: .move(to: shard))
        case (.previewing(let shard), .refused(let alternatives)): return leave(shard, for: alternatives)

        case (.moving, .moved(let next)):
            ask = next
            return enter(.granting, with: .grant)
        case (.moving, .otherOutcome), (.moving, .granted), (.moving, .refused):
            // The slot has a newer ask or the client is ending. Another operation is responsible for it.
            return enter(.closed, with: nil)

        case (.recalling(let isUndecided), .recalled(let lease?)):
            return enter(.granted(lease), with: isUndecided ? .settle(lease) : nil)
        case (.recalling(let isUndecided), .recalled(nil)):
            return isUndecided ? enter(.granting, with: .grant) : enter(.closed, with: nil)
        case (.recalling, .recallFailed(let refusal)):
            // The slot stays undecided, so the request is not answered a second time.
            return .fail(refusal)

        case (.granting, .recalled), (.granting, .recallFailed), (.fencing, .recalled), (.fencing, .recallFailed),
            (.moving, .recalled), (.moving, .recallFailed), (.recalling, .granted), (.recalling, .refused),
            (.recalling, .moved), (.recalling, .otherOutcome), (.recalling, .lost), (_, .foundWork), (.previewing, _),
            (.granted, _), (.closed, _):
            Invariant.check(false, "a slot gets only the reply that it awaits")
            return nil
        }
    }

    private mutating func leave(_ refuser: ShardID, for alternatives: [ShardID]) -> Action? {
        refusers.append(refuser)
        guard let next = alternatives.first(where: { !refusers.contains($0) }) else {
            return enter(.closed, with: .giveUp)
        }
        return enter(.previewing(next), with: .preview(next))
    }

    private mutating func enter(_ next: State, with action: Action?) -> Action? {
        state = next
        return action
    }
}

extension SlotFilling.Event {
    /// The event for the reply to a grant, a fence or a move.
    init(commandReply reply: Reply, alternatives: () -> [ShardID]) {
        self =
            switch reply {
            case .outcome(.granted(let lease)), .outcome(.fenced(.some(let lease))): .granted(lease)
            case .outcome(.nothingToGrant), .outcome(.fenced(.none)): .refused(alternatives: alternatives())
            case .outcome(.asked(let ask)): .moved(ask)
            case .outcome: .otherOutcome
            default: .lost
            }
    }

    init(recallReply reply: Reply) {
        self =
            switch reply {
            case .lost(let loss): .recallFailed(loss.refusal)
            case .answer(.lease(let lease)): .recalled(lease)
            default: .recalled(nil)
            }
    }
}
