import Consensus
import HashRing
import Membership

/// A peer's address and the key that it must present.
package struct KnownPeer: Hashable, Sendable {
    package var address: PeerAddress
    /// SHA-256 of its public key.
    package var key: [UInt8]

    package init(address: PeerAddress, key: [UInt8]) {
        self.address = address
        self.key = key
    }
}

/// The members' addresses and keys. Sent first on every link, for nodes with an outdated registry.
///
/// It is only a hint and contains no secrets. The receiver accepts links from these nodes, but only to replicate the
/// registry. Members, keys, operators and settings come only from its own replica of the registry.
package struct Contacts: Hashable, Sendable {
    package struct Contact: Hashable, Sendable {
        package var node: NodeID
        package var peer: KnownPeer
        /// The member's replica of the registry, for addressing Raft replies.
        package var replica: ReplicaID?
    }

    /// The registry's version.
    package var version: UInt64
    package var members: [Contact]
}

extension Registry {
    /// The addresses and keys of all members.
    package var contacts: Contacts {
        Contacts(
            version: version,
            members: members.compactMap { member in
                guard let address = PeerAddress(text: member.peer) else { return nil }
                return Contacts.Contact(
                    node: member.node, peer: KnownPeer(address: address, key: member.key),
                    replica: replica(of: .registry, on: member.node))
            })
    }
}

extension NodeState {
    /// Sends the contacts, because a node that was away may know few of the current members.
    mutating func tellContacts(to node: NodeID) {
        if registry.version > 0 { post(.contacts(registry.contacts), to: node) }
    }

    /// Accepts contacts from a newer registry. `sender` must be a member in this node's registry.
    mutating func learn(_ contacts: Contacts, from sender: NodeID) {
        guard contacts.version > registry.version, registry.member(sender) != nil,
            contacts.members.count <= Limits.members,
            contacts.members.contains(where: { $0.node == identity.node })
        else { return }
        peers.contacts[sender] = contacts
        updatePeers()
    }

    /// Drops contacts that are no newer than the registry or came from former members.
    mutating func forgetContacts() {
        let kept = peers.contacts.filter { registry.member($0.key) != nil && $0.value.version > registry.version }
        guard kept.count < peers.contacts.count else { return }
        peers.contacts = kept
        updatePeers()
    }

    /// Records that a disconnected member proved its key at `address`.
    mutating func found(_ node: NodeID, at address: PeerAddress) {
        guard registry.member(node) != nil, !peers.isConnected(node) else { return }
        peers.found[node] = PeerStates.Found(address: address, incarnation: gossip.incarnation(of: node))
        updatePeers()
    }

    /// Updates the set of links: all other members at their newest known addresses, and the nodes from contacts.
    mutating func updatePeers() {
        var known: [NodeID: KnownPeer] = [:]
        for sender in peers.contacts.keys.sorted() {
            for contact in peers.contacts[sender]?.members ?? [] { known[contact.node] = contact.peer }
        }
        for member in registry.members {
            known[member.node] = address(of: member).map { KnownPeer(address: $0, key: member.key) }
        }
        known[identity.node] = nil
        guard known != peers.dialed else { return }
        peers.dialed = known
        effects.append(.peers(known))
    }

    /// A member's best known address. Gossip overrides the registry, and a discovered address overrides older gossip.
    private func address(of member: Registry.Member) -> PeerAddress? {
        if let found = peers.found[member.node], found.incarnation >= gossip.incarnation(of: member.node) {
            return found.address
        }
        return gossip.address(of: member.node) ?? PeerAddress(text: member.peer)
    }

    /// The node that holds a replica. Replicas of the registry are also looked up in the contacts.
    func node(of replica: ReplicaID, in key: GroupKey) -> NodeID? {
        if let node = registry.node(of: replica, in: key) { return node }
        guard key == .registry else { return nil }
        return peers.contacts.values.lazy.flatMap(\.members).first { $0.replica == replica }?.node
    }

    /// Whether `node` may send messages for the replica: it is the holder, or the holder is unknown.
    func speaks(_ node: NodeID, for replica: ReplicaID, in key: GroupKey) -> Bool {
        self.node(of: replica, in: key).map { $0 == node } ?? true
    }
}
