import Consensus
import HashRing
import Membership
import ShardMessages

/// The other nodes: their links, addresses and health, and the messages that are queued for them.
struct Peers: Sendable {
    private let own: NodeID
    private(set) var gossip: Gossip
    /// The peers with a working link.
    private var connected: Set<NodeID> = []
    /// When each linked peer's latest datagram came, or else its link.
    private var heard: [NodeID: Duration] = [:]
    /// When anything last came from each member, since its link last broke.
    private var signsOfLife: [NodeID: Duration] = [:]
    /// The peers that this node dials and accepts.
    private(set) var dialed: [NodeID: KnownPeer] = [:]
    /// Contacts from newer registries, by sender.
    private var contacts: [NodeID: Contacts] = [:]
    /// Members that were discovered at new addresses.
    private var found: [NodeID: Found] = [:]

    /// An address at which a member proved its key, and its incarnation at that time. Gossip with a higher incarnation
    /// overrides it.
    private struct Found: Hashable, Sendable {
        var address: PeerAddress
        var incarnation: UInt64
    }

    /// Messages of this turn, by receiver.
    private var outgoing: [NodeID: [PeerMessage]] = [:]
    /// Raft messages of this turn, by receiver.
    private var consensus: [NodeID: [GroupMessage]] = [:]

    init(_ identity: NodeIdentity, seed: UInt64, now: Duration) {
        own = identity.node
        gossip = Gossip(identity, seed: seed, now: now)
    }

    func isConnected(_ node: NodeID) -> Bool { connected.contains(node) }

    /// The connected peers, sorted.
    var nodes: [NodeID] { connected.sorted() }

    /// The members with a working link from which no datagram arrives, sorted.
    func unheard(registry: Registry, at now: Duration) -> [NodeID] {
        let patience: Duration = Limits.gossipSilence + .seconds(2 * registry.members.count)
        return nodes.filter { registry.member($0) != nil && now - (heard[$0] ?? now) > patience }
    }

    /// Whether the member evidently runs, even if it answers no call: gossip hears it, or one of the two links works.
    /// Gossip alone would not do, because a node learns its first view over a link.
    func isHeard(_ node: NodeID, at now: Duration) -> Bool {
        gossip.health(of: node) == .alive || isConnected(node)
            || signsOfLife[node].map { now - $0 < Limits.signOfLife } ?? false
    }

    mutating func noteSignOfLife(from node: NodeID, at now: Duration) { signsOfLife[node] = now }

    mutating func connect(_ node: NodeID, at now: Duration) {
        connected.insert(node)
        heard[node] = now
    }

    mutating func disconnect(_ node: NodeID) {
        connected.remove(node)
        heard[node] = nil
        signsOfLife[node] = nil
        outgoing[node] = nil
        consensus[node] = nil
    }

    // MARK: Sending

    /// Queues a message for the end of this turn.
    mutating func post(_ message: PeerMessage, to node: NodeID) {
        guard isConnected(node) else { return }
        outgoing[node, default: []].append(message)
    }

    /// Queues a group's Raft messages. Those of a turn for one node are sent together.
    mutating func post(_ messages: [Consensus.Message], of key: GroupKey, registry: Registry) {
        for message in messages {
            guard let node = node(of: message.to, in: key, registry: registry), node != own,
                isConnected(node)
            else { continue }
            consensus[node, default: []].append(GroupMessage(group: key, message: message))
        }
    }

    /// Sends the queued messages at the end of a turn, ordered by receiver.
    mutating func sendPosted(in agenda: inout Agenda) {
        guard !outgoing.isEmpty || !consensus.isEmpty else { return }
        for (node, messages) in consensus { outgoing[node, default: []] += Self.batches(of: messages) }
        for node in outgoing.keys.sorted() { agenda.emit(.send(node, outgoing[node] ?? [])) }
        outgoing = [:]
        consensus = [:]
    }

    /// A node that returns gets the missed entries of all groups in one turn, which may be more than a link's largest frame.
    private static func batches(of messages: [GroupMessage]) -> [PeerMessage] {
        var batches: [PeerMessage] = []
        var (start, bytes) = (0, 0)
        for place in messages.indices {
            if bytes >= Limits.raftBatchBytes {
                batches.append(.raft(Array(messages[start..<place])))
                (start, bytes) = (place, 0)
            }
            if case .append(let append) = messages[place].message.body {
                bytes += append.entries.reduce(0) { $0 + $1.cost }
            }
        }
        batches.append(.raft(start == 0 ? messages : Array(messages[start...])))
        return batches
    }

    // MARK: Addresses

    /// Sends the contacts, because a node that was away may know few of the current members.
    mutating func sendContacts(to node: NodeID, registry: Registry) {
        if registry.version > 0 { post(.contacts(registry.contacts), to: node) }
    }

    /// Accepts contacts from a newer registry. `sender` must be a member in this node's registry.
    mutating func learn(_ contacts: Contacts, from sender: NodeID, registry: Registry, in agenda: inout Agenda) {
        guard contacts.version > registry.version, registry.member(sender) != nil,
            contacts.members.count <= Limits.members,
            contacts.members.contains(where: { $0.node == own })
        else { return }
        self.contacts[sender] = contacts
        updatePeers(registry: registry, in: &agenda)
    }

    /// Drops contacts that are no newer than the registry or came from former members.
    mutating func forgetContacts(registry: Registry, in agenda: inout Agenda) {
        let kept = contacts.filter { registry.member($0.key) != nil && $0.value.version > registry.version }
        guard kept.count < contacts.count else { return }
        contacts = kept
        updatePeers(registry: registry, in: &agenda)
    }

    /// Records that a disconnected member proved its key at `address`.
    mutating func noteFound(_ node: NodeID, at address: PeerAddress, registry: Registry, in agenda: inout Agenda) {
        guard registry.member(node) != nil, !isConnected(node) else { return }
        found[node] = Found(address: address, incarnation: gossip.incarnation(of: node))
        updatePeers(registry: registry, in: &agenda)
    }

    /// Updates the set of links: all other members at their newest known addresses, and the nodes from contacts.
    mutating func updatePeers(registry: Registry, in agenda: inout Agenda) {
        var known: [NodeID: KnownPeer] = [:]
        for sender in contacts.keys.sorted() {
            for contact in contacts[sender]?.members ?? [] { known[contact.node] = contact.peer }
        }
        for member in registry.members {
            known[member.node] = address(of: member).map { KnownPeer(address: $0, key: member.key) }
        }
        known[own] = nil
        guard known != dialed else { return }
        dialed = known
        agenda.emit(.peers(known))
    }

    /// A member's best known address. Gossip overrides the registry, and a discovered address overrides older gossip.
    private func address(of member: Registry.Member) -> PeerAddress? {
        if let found = found[member.node], found.incarnation >= gossip.incarnation(of: member.node) {
            return found.address
        }
        return gossip.address(of: member.node) ?? PeerAddress(text: member.peer)
    }

    /// The node that holds a replica. Replicas of the registry are also looked up in the contacts.
    private func node(of replica: ReplicaID, in key: GroupKey, registry: Registry) -> NodeID? {
        if let node = registry.node(of: replica, in: key) { return node }
        guard key == .registry else { return nil }
        return contacts.values.lazy.flatMap(\.members).first { $0.replica == replica }?.node
    }

    /// Whether `node` may send messages for the replica: it is the holder, or the holder is unknown.
    func maySend(_ node: NodeID, for replica: ReplicaID, in key: GroupKey, registry: Registry) -> Bool {
        self.node(of: replica, in: key, registry: registry).map { $0 == node } ?? true
    }

    // MARK: Gossip

    mutating func noteRegistry(version: UInt64) { gossip.membership.registryVersion = version }

    mutating func handleDatagram(
        _ datagram: Datagram, from address: PeerAddress, registry: Registry, in agenda: inout Agenda
    ) {
        let sender = NodeID(rawValue: datagram.source.rawValue)
        guard registry.member(sender) != nil else { return }
        noteSignOfLife(from: sender, at: agenda.now.monotonic)
        if isConnected(sender) { heard[sender] = agenda.now.monotonic }
        carryOut(
            gossip.membership.receive(datagram, from: address, now: agenda.now.monotonic), registry: registry,
            in: &agenda)
    }

    mutating func handlePushPull(_ part: PushPull, from node: NodeID, registry: Registry, in agenda: inout Agenda) {
        guard part.sender.id == MemberID(node) else { return }
        carryOut(gossip.membership.receive(part, now: agenda.now.monotonic), registry: registry, in: &agenda)
    }

    mutating func tickGossip(registry: Registry, in agenda: inout Agenda) {
        guard gossip.timer.fire(at: agenda.now.monotonic) else { return }
        guard registry.members.count > 1 else { return }
        carryOut(gossip.membership.tick(now: agenda.now.monotonic), registry: registry, in: &agenda)
    }

    /// Starts a push-pull exchange on a new link, so that a changed address is known at once.
    mutating func gossipConnected(to node: NodeID, registry: Registry, in agenda: inout Agenda) {
        guard let address = dialed[node]?.address else { return }
        guard let effects = try? gossip.membership.join(through: [address], now: agenda.now.monotonic) else { return }
        carryOut(effects, registry: registry, in: &agenda)
    }

    mutating func leaveGossip(registry: Registry, in agenda: inout Agenda) {
        guard registry.members.count > 1 else { return }
        carryOut(gossip.membership.leave(now: agenda.now.monotonic), registry: registry, in: &agenda)
    }

    mutating func expel(_ node: NodeID, registry: Registry, in agenda: inout Agenda) {
        carryOut(gossip.membership.expel(MemberID(node), now: agenda.now.monotonic), registry: registry, in: &agenda)
        gossip.deadSince[node] = nil
        found[node] = nil
        signsOfLife[node] = nil
    }

    mutating func scheduleGossip(registry: Registry, in agenda: inout Agenda) {
        guard registry.members.count > 1 else { return }
        let due = gossip.membership.nextDeadline
        gossip.timer.set(.gossip, at: due, in: &agenda)
    }

    private mutating func carryOut(_ wanted: [Membership.Effect], registry: Registry, in agenda: inout Agenda) {
        for effect in wanted {
            switch effect {
            case .send(let datagram, let address): agenda.emit(.datagram(datagram, to: address))
            case .pushPull(let part, let address): push(part, to: address)
            case .event(let event): handleEvent(event, registry: registry, in: &agenda)
            }
        }
        scheduleGossip(registry: registry, in: &agenda)
    }

    private mutating func push(_ part: PushPull, to address: PeerAddress) {
        for (node, dialed) in dialed where dialed.address == address && isConnected(node) {
            post(.pushPull(part), to: node)
        }
    }

    private mutating func handleEvent(_ event: Membership.Event, registry: Registry, in agenda: inout Agenda) {
        switch event {
        case .alive(let record), .updated(let record):
            gossip.deadSince[NodeID(rawValue: record.id.rawValue)] = nil
            updatePeers(registry: registry, in: &agenda)
        case .dead(let id), .left(let id):
            let node = NodeID(rawValue: id.rawValue)
            if gossip.deadSince[node] == nil { gossip.deadSince[node] = agenda.now.monotonic }
        case .suspected, .refuted, .forgotten, .registryVersion, .contested, .joined, .departed: break
        }
    }

    /// A member's health from gossip and link state. A working link overrides `dead`. A broken link gives `suspect` a
    /// few seconds before gossip does.
    func health(of node: NodeID) -> ClusterView.Health {
        if node == own { return .alive }
        return switch gossip.health(of: node) {
        case .alive: isConnected(node) ? .alive : .suspect
        case .suspect: .suspect
        case .dead: isConnected(node) ? .alive : .dead
        }
    }

    /// Updates `deadSince`. Gossip reports no death for a member that it has never seen, so that member counts as dead
    /// from this leader's first check.
    mutating func noteHealth(of node: NodeID, at now: Duration) {
        if health(of: node) != .dead {
            gossip.deadSince[node] = nil
        } else if gossip.deadSince[node] == nil {
            gossip.deadSince[node] = now
        }
    }

    /// Advances a gossip key rotation when all live members are ready or the timeout has passed. First the new key is
    /// used for encryption. Then the old key, which a removed node still has, is dropped.
    mutating func dueGossipStep(registry: Registry, at now: Duration) -> RegistryCommand? {
        guard let (number, version) = registry.secrets.gossipStep else {
            gossip.awaitedVersion = nil
            return nil
        }
        let since = gossip.awaitedVersion.flatMap { $0.version == version ? $0.since : nil } ?? now
        gossip.awaitedVersion = (version, since)
        let isEverywhere = registry.members.allSatisfy { member in
            member.node == own || health(of: member.node) == .dead
                || gossip.registryVersion(of: member.node) >= version
        }
        return isEverywhere || now - since >= Limits.gossipKeyTimeout ? .promoteGossipKey(number) : nil
    }
}
