// Repairing views when gossip is not enough: after lost rumors, and after a partition.

// MARK: - Starting a comparison

extension Membership {
    /// Starts the periodic comparison of views with a random member. It repairs what gossip missed.
    mutating func startPushPull() {
        timers.pushPull = clock + parameters.pushPullInterval
        guard !phase.isDeparting, let slot = roster.peers(1, using: &random, where: { _ in true }).first else { return }
        offer(to: roster.entries[slot].record.address, joining: false)
    }

    /// Starts a comparison early if the digest in a ping or ack differs although no rumor is pending.
    mutating func compare(_ digest: ViewDigest, with source: MemberID) {
        guard digest != roster.digest, rumors.isEmpty, let slot = roster.slot(of: source) else { return }
        startEarlyPushPull(with: roster.entries[slot].record.address)
    }

    /// Starts a comparison ahead of schedule. The rate is limited to `Parameters.pushPullRows` rows per
    /// ``Parameters/pushPullFloor``.
    mutating func startEarlyPushPull(with address: PeerAddress) {
        guard clock >= timers.earlyPushPull, !phase.isDeparting else { return }
        let intervals = max(1, (roster.count + Parameters.pushPullRows - 1) / Parameters.pushPullRows)
        timers.earlyPushPull = clock + parameters.pushPullFloor * intervals
        offer(to: address, joining: false)
    }

    mutating func offer(to address: PeerAddress, joining: Bool) {
        sendPushPull(.offer(roster.digest, joining: joining), to: address)
    }
}

// MARK: - Exchanging views

extension Membership {
    /// Handles one step of a comparison.
    mutating func handlePushPull(_ message: PushPull) {
        // Read these before the sender's record changes the view.
        let offered = roster.digest
        let wasAlone = roster.liveCount == 1
        if !phase.isDeparting { apply(.alive(message.sender), from: message.sender.id) }
        recordRegistryVersion(message.registryVersion, of: message.sender.id)
        let address = message.sender.address
        switch message.content {
        case .offer(let digest, let joining):
            if joining {
                sendState(wantsAnswer: false, to: address)
            } else if digest == offered || digest == roster.digest {
                sendPushPull(.agreement, to: address)
            } else {
                sendState(wantsAnswer: true, to: address)
            }
        case .agreement: finishJoining()
        case .state(let members, let wantsAnswer):
            merge(members, from: message.sender.id)
            // A newcomer to a large cluster gossips only about itself. In a small cluster it also passes on the rows
            // that it received, because rumors expire quickly there and others may be joining too.
            if wasAlone && members.count > Parameters.newcomerGossipRows {
                rumors.removeAll()
                rumors.enqueue(Roster.own)
            }
            finishJoining()
            if wantsAnswer { sendState(wantsAnswer: false, to: address) }
        }
    }

    private mutating func sendState(wantsAnswer: Bool, to address: PeerAddress) {
        tally.statesSent += 1
        sendPushPull(.state(roster.members, wantsAnswer: wantsAnswer), to: address)
    }

    private mutating func sendPushPull(_ content: PushPull.Content, to address: PeerAddress) {
        effects.append(.pushPull(PushPull(checked: own, registryVersion, content), to: address))
    }

    /// Merges another member's view. Its dead members are only suspected here, as in memberlist: after a partition each
    /// side considers the other dead, and live members need time to refute.
    private mutating func merge(_ members: [Member], from sender: MemberID) {
        for member in members.prefix(Limits.members) {
            let id = member.record.id
            if id == own.id {
                mergeSelf(member)
                continue
            }
            if member.status.isLive || roster.slot(of: id) != nil { apply(.alive(member.record), from: sender) }
            guard !expelled.contains(id), let slot = roster.slot(of: id) else { continue }
            roster.recordRegistryVersion(slot, member.registryVersion)
            switch member.status {
            case .alive: break
            case .suspect, .dead: suspect(slot, at: member.incarnation, by: [sender])
            case .left: applyLeft(slot, at: member.incarnation)
            }
        }
    }

    private mutating func mergeSelf(_ member: Member) {
        switch member.status {
        case .alive: applyToSelf(.alive(member.record))
        case .suspect, .dead: applyToSelf(.dead(own.id, member.incarnation))
        case .left: applyToSelf(.left(own.id, member.incarnation))
        }
    }
}

// MARK: - Reconnecting

extension Membership {
    /// Contacts a few dead members and one seed, in case a partition has healed. The ping carries the rumor of the
    /// recipient's death, which a live recipient refutes. A comparison of views then repairs the rest.
    mutating func reconnect() {
        timers.reconnect = clock + parameters.reconnectInterval
        forgetExpired()
        guard !phase.isDeparting else { return }
        for slot in roster.nextDead(Parameters.reconnectFanout) {
            let target = roster.entries[slot].record.id
            send(.ping(nextSequence(), target: target, digest: roster.digest), to: slot)
        }
        if case .active = phase, let seed = unreachedSeed() { offer(to: seed, joining: false) }
    }

    /// Picks a random seed and returns it unless a live member has its address.
    private mutating func unreachedSeed() -> PeerAddress? {
        guard !seeds.isEmpty else { return nil }
        let seed = seeds[random.index(below: seeds.count)]
        let answered = roster.order.slots.contains { roster.entries[$0].record.address == seed }
        return answered || seed == own.address ? nil : seed
    }
}
