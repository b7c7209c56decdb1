import Checks
import Consensus
import HashRing

extension NodeState {
    // MARK: Sending

    /// Queues a message for the end of this turn.
    mutating func post(_ message: PeerMessage, to node: NodeID) {
        guard peers.isConnected(node) else { return }
        peers.outgoing[node, default: []].append(message)
    }

    /// Queues a group's Raft messages. All Raft messages of a turn for one node are sent as one batch.
    mutating func post(_ messages: [Consensus.Message], of key: GroupKey) {
        for message in messages {
            guard let node = node(of: message.to, in: key), node != identity.node,
                peers.isConnected(node)
            else { continue }
            peers.consensus[node, default: []].append(GroupMessage(group: key, message: message))
        }
    }

    /// Sends the queued messages at the end of a turn, ordered by receiver.
    mutating func sendPosted() {
        guard !peers.outgoing.isEmpty || !peers.consensus.isEmpty else { return }
        var outgoing: [NodeID: [PeerMessage]] = [:]
        var consensus: [NodeID: [GroupMessage]] = [:]
        swap(&outgoing, &peers.outgoing)
        swap(&consensus, &peers.consensus)
        for (node, messages) in consensus { outgoing[node, default: []].append(.raft(messages)) }
        for node in outgoing.keys.sorted() { effects.append(.send(node, outgoing[node] ?? [])) }
    }

    // MARK: Receiving

    mutating func handleMessage(_ message: PeerMessage, from node: NodeID) {
        guard registry.member(node) != nil || registry.version == 0 else { return handleContactMessage(message, node) }
        switch message {
        case .raft(let messages): for message in messages { receive(message, from: node) }
        case .registrySnapshot(let message, let image): receiveRegistry(message, image: image, from: node)
        case .call(let id, let body): start(ServedCall(peer: node, call: id, body: body))
        case .answer(let id, let answer): handleAnswer(answer, to: id, from: node)
        case .leading(let announcement): handleAnnouncement(announcement, from: node)
        case .pushPull(let part): handlePushPull(part, from: node)
        case .contacts(let contacts): learn(contacts, from: node)
        }
    }

    /// Handles a message from a node that is known only from contacts. It may only replicate the registry.
    private mutating func handleContactMessage(_ message: PeerMessage, _ node: NodeID) {
        guard peers.dialed[node] != nil else { return }
        switch message {
        case .raft(let messages):
            for message in messages where message.group == .registry { receive(message, from: node) }
        case .registrySnapshot(let message, let image): receiveRegistry(message, image: image, from: node)
        case .call, .answer, .leading, .pushPull, .contacts: break
        }
    }

    /// Passes a Raft message to its replica. A message for an unknown replica is dropped and never creates one.
    private mutating func receive(_ message: GroupMessage, from node: NodeID) {
        // A snapshot message is valid only together with its data.
        if case .snapshot = message.message.body { return }
        guard let position = position(of: message.group), let raft = groups[position].raft,
            raft.id == message.message.to, raft.forgotten == nil,
            speaks(node, for: message.message.from, in: message.group)
        else { return }
        groups[position].raft?.receive(message.message, now: now.monotonic)
        if let index = groups[position].raft?.forgotten { raise(.forgotten(message.group, through: index)) }
        touch(position)
    }

    // MARK: Links

    mutating func connected(to node: NodeID) {
        peers.connect(node)
        tellContacts(to: node)
        announceAll(to: node)
        gossipConnected(to: node)
        for position in groups.indices where sharesLeaderless(position, with: node) { planSuccession(at: position) }
        for position in groups.indices { releaseParked(at: position) }
    }

    private func sharesLeaderless(_ position: Int, with node: NodeID) -> Bool {
        guard let raft = groups[position].raft, raft.leaderID == nil else { return false }
        return registry.replica(of: groups[position].key, on: node) != nil
    }

    /// Handles a broken link. Routes to the node are dropped, and its followers campaign without waiting for the
    /// election timeout.
    mutating func disconnected(from node: NodeID) {
        peers.disconnect(node)
        clocks.forget(node)
        now = clocks.corrected
        routes.forget(node)
        abandonCalls(at: node)
        abandonSnapshots(to: node)
        for position in groups.indices {
            guard let replica = registry.replica(of: groups[position].key, on: node),
                groups[position].raft?.lostContact(with: replica) == true
            else { continue }
            planSuccession(at: position)
        }
    }

    /// Schedules a campaign. Voters use different delays to avoid a split vote.
    private mutating func planSuccession(at position: Int) {
        guard let raft = groups[position].raft, !raft.isLeader else { return }
        let voters = raft.status.configuration.voters
        guard let rank = voters.firstIndex(of: raft.id) else { return }
        // Shards begin with different voters, so that one node does not inherit all of them.
        let turn = (rank + position) % voters.count
        timers.add(
            .succession(groups[position].key),
            due: now.monotonic + Limits.successionDelay + Limits.successionStep * turn)
    }

    /// Campaigns if the group still has no leader.
    mutating func campaignIfLeaderless(_ key: GroupKey) {
        guard let position = position(of: key), let raft = groups[position].raft, raft.leaderID == nil,
            raft.status.role == .follower, !isClockSkewed
        else { return }
        groups[position].raft?.campaign(now: now.monotonic)
        touch(position)
        // Retry, because a voter may refuse until it has noticed the broken link too.
        timers.add(.succession(key), due: now.monotonic + Limits.successionRetry)
    }

    /// Ticks a Raft group. A node with a skewed clock does not campaign.
    mutating func tick(_ position: Int) {
        guard let raft = groups[position].raft else { return }
        if isClockSkewed, !raft.isLeader, !groups[position].isAlone {
            if raft.nextDeadline.map({ $0 <= now.monotonic }) ?? false {
                groups[position].timer = now.monotonic + Limits.clockRetry
                timers.add(.group(groups[position].key), due: now.monotonic + Limits.clockRetry)
            }
            return
        }
        confirmLeadership(at: position)
        groups[position].raft?.tick(now: now.monotonic)
        noteSilence(at: position)
        touch(position)
    }
}
