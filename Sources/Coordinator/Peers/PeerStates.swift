import Checks
import HashRing
import Membership

/// The state of this node's links to its peers.
struct PeerStates: Sendable {
    /// The peers with a working link.
    private(set) var connected: Set<NodeID> = []
    /// The peers that this node dials and accepts.
    var dialed: [NodeID: KnownPeer] = [:]
    /// Contacts from newer registries, by sender.
    var contacts: [NodeID: Contacts] = [:]
    /// Members that were discovered at new addresses.
    var found: [NodeID: Found] = [:]

    /// An address at which a member proved its key, and its incarnation at that time. Gossip with a higher incarnation
    /// overrides it.
    struct Found: Hashable, Sendable {
        var address: PeerAddress
        var incarnation: UInt64
    }

    /// Messages of this turn, by receiver.
    var outgoing: [NodeID: [PeerMessage]] = [:]
    /// Raft messages of this turn, by receiver.
    var consensus: [NodeID: [GroupMessage]] = [:]

    func isConnected(_ node: NodeID) -> Bool { connected.contains(node) }

    /// The connected peers, sorted.
    var nodes: [NodeID] { connected.sorted() }

    mutating func connect(_ node: NodeID) { connected.insert(node) }

    mutating func disconnect(_ node: NodeID) {
        connected.remove(node)
        outgoing[node] = nil
        consensus[node] = nil
    }
}
