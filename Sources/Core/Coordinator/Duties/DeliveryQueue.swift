import DequeModule
import HashRing

/// The channels whose events are due, by target. It starts their deliveries.
///
/// Of the deliveries that may wait, only a few are under way at a time. The others gather more events meanwhile, so a busy
/// cluster gets fewer and larger log entries, and no backlog that would delay its heartbeats.
struct DeliveryQueue: Sendable {
    private var sources: [ShardID: Deque<ShardID>] = [:]
    /// The targets whose delivery is started, but has not taken its sources yet.
    private var starting: Set<ShardID> = []
    private var waitingTargets: Deque<ShardID> = []
    private var freeSlots: Int = Limits.deliverySlots

    /// Adds a channel that may wait for a slot.
    mutating func add(_ pair: OutboxPair, in agenda: inout Agenda) {
        if sources[pair.target] == nil { waitingTargets.append(pair.target) }
        sources[pair.target, default: []].append(pair.source)
        fillSlots(in: &agenda)
    }

    /// Delivers without a slot: the events of these sources, and all that already wait for the target.
    mutating func deliverNow(from added: some Sequence<ShardID>, to target: ShardID, in agenda: inout Agenda) {
        for source in added { sources[target, default: []].append(source) }
        deliverNow(to: target, in: &agenda)
    }

    /// Delivers the events that wait for the target, without a slot.
    mutating func deliverNow(to target: ShardID, in agenda: inout Agenda) {
        startDelivery(to: target, inSlot: false, in: &agenda)
    }

    mutating func takeSources(of target: ShardID) -> Deque<ShardID> {
        starting.remove(target)
        return sources.removeValue(forKey: target) ?? []
    }

    mutating func freeSlot(in agenda: inout Agenda) {
        freeSlots += 1
        fillSlots(in: &agenda)
    }

    private mutating func fillSlots(in agenda: inout Agenda) {
        while freeSlots > 0, let target = waitingTargets.popFirst() {
            startDelivery(to: target, inSlot: true, in: &agenda)
        }
    }

    private mutating func startDelivery(to target: ShardID, inSlot: Bool, in agenda: inout Agenda) {
        guard sources[target] != nil, starting.insert(target).inserted else { return }
        if inSlot { freeSlots -= 1 }
        agenda.start(Delivery(target: target, holdsSlot: inSlot))
    }
}
