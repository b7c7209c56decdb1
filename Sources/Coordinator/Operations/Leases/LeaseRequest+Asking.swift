import Checks
import HashRing

extension LeaseRequest {
    /// One slot of the request and its state.
    struct Slot: Sendable {
        enum State: Sendable {
            /// The grant is in flight.
            case granting
            /// The grant's outcome is unknown, so the lease id is being fenced.
            case fencing
            /// The home shard is committing an ask at the next shard.
            case moving
            /// The lease of an earlier request with the same key is being read. If `undecided`, it may never have been
            /// granted.
            case recalling(undecided: Bool)
            case granted(LeaseRecord)
            /// Without a bucket, or left to recovery.
            case closed
        }

        var ask: SlotAsk
        var state = State.granting
        var asked: [ShardID] = []

        var isDecided: Bool {
            switch state {
            case .granted, .closed: true
            case .granting, .fencing, .moving, .recalling: false
            }
        }
    }

    /// Proposes the grant for an ask that the home shard has committed.
    mutating func grant(_ position: Int, in node: inout NodeState) {
        let ask = slots[position].ask
        slots[position].state = .granting
        slots[position].asked.append(ask.lease.shard)
        let order = GrantOrder(
            lease: ask.lease, client: client, secret: secret, service: order.service, lane: ask.lane,
            allowance: ask.allowance, home: node.home(of: client), slot: ask.slot,
            notAfter: node.now.wall.adding(seconds: Int(Limits.requestTimeout.components.seconds)),
            isProven: reserved?.isProven ?? false, network: order.source.network)
        node.propose(.grant(order), to: ask.lease.shard, step: Step.slot + position)
    }

    mutating func handleOutcome(
        _ result: Result<Outcome, Loss>, ofSlot position: Int, in node: inout NodeState
    ) -> Progress {
        guard slots.indices.contains(position) else { return .running }
        switch (slots[position].state, result) {
        case (.granting, .success(.granted(let lease))), (.granting, .success(.fenced(.some(let lease)))),
            (.fencing, .success(.fenced(.some(let lease)))):
            take(lease, at: position, in: &node)
        case (.granting, .success(.nothingToGrant)), (.granting, .success(.fenced(.none))),
            (.fencing, .success(.fenced(.none))):
            move(position, in: &node)
        case (.granting, _) where node.faults.contains(.skipFence): move(position, in: &node)
        case (.granting, _):
            slots[position].state = .fencing
            let lease = slots[position].ask.lease
            node.propose(.fence(lease, client: client), to: lease.shard, step: Step.slot + position)
        case (.moving, .success(.asked(let ask))):
            slots[position].ask = ask
            grant(position, in: &node)
        case (.moving, .success):
            // The slot has a newer ask or the client is ending. Another operation is responsible for it.
            slots[position].state = .closed
        case (.fencing, _), (.moving, .failure):
            slots[position].state = .closed
            // The lease may have been granted, so its users count as shown.
            room = max(0, room - slots[position].ask.allowance)
            node.start(SlotSettlement(client: client, ask: slots[position].ask))
        default: break
        }
        return concludeIfDecided(in: &node)
    }

    private mutating func take(_ lease: LeaseRecord, at position: Int, in node: inout NodeState) {
        slots[position].state = .granted(lease)
        room = max(0, room - lease.users.count)
        node.settle(slot: slots[position].ask.slot, granted: lease, at: node.home(of: client))
    }

    /// After a shard has permanently refused the ask, tries the next shard or closes the slot.
    private mutating func move(_ position: Int, in node: inout NodeState) {
        let ask = slots[position].ask
        exhaustedShards.insert(ExhaustedShard(shard: ask.lease.shard, lane: ask.lane))
        let home = node.home(of: client)
        if let next = nextShard(for: position, in: node), !isEnding {
            slots[position].state = .moving
            node.propose(.ask(slot: ask.slot, after: ask.lease, shard: next), to: home, step: Step.slot + position)
        } else {
            slots[position].state = .closed
            node.propose(.exhausted(slot: ask.slot, lease: ask.lease), to: home)
        }
    }

    private func nextShard(for position: Int, in node: NodeState) -> ShardID? {
        let slot = slots[position]
        let order = slot.ask.lane == .urgent ? urgent : normal
        let present = node.readiness.shards(of: self.order.service, lane: slot.ask.lane)
        return order.first { shard in
            !slot.asked.contains(shard) && present.contains(shard)
                && !exhaustedShards.contains(ExhaustedShard(shard: shard, lane: slot.ask.lane)) && node.serves(shard)
        }
    }

    // MARK: Replay

    /// Replays an earlier request with the same key. Granted leases are returned as granted, and undecided asks are
    /// resumed.
    mutating func takeUp(_ replay: [ReplayedSlot], in node: inout NodeState) -> Progress {
        phase = .asking
        slots = replay.map { slot in
            let isOpen = slot.granted || slot.undecided
            return Slot(ask: slot.ask, state: isOpen ? .recalling(undecided: slot.undecided) : .closed)
        }
        for (position, slot) in slots.enumerated() where !slot.isDecided {
            node.ask(.leaseAsGranted(slot.ask.lease, client), of: slot.ask.lease.shard, step: Step.slot + position)
        }
        return concludeIfDecided(in: &node)
    }

    mutating func handleRecord(
        _ result: Result<QueryResult, Loss>, ofSlot position: Int, in node: inout NodeState
    ) -> Progress {
        guard slots.indices.contains(position), case .recalling(let undecided) = slots[position].state else {
            return .running
        }
        switch result {
        case .success(.lease(let lease)):
            slots[position].state = .granted(lease)
            if undecided { node.settle(slot: slots[position].ask.slot, granted: lease, at: node.home(of: client)) }
        case .success where undecided: grant(position, in: &node)
        case .success: slots[position].state = .closed
        case .failure(let loss): return leave(with: .failure(loss.refusal), in: &node)
        }
        return concludeIfDecided(in: &node)
    }
}
