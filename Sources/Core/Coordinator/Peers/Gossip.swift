import Consensus
import HashRing
import Membership
import ShardMessages

/// This node's state in the membership protocol: the liveness and addresses of members.
struct Gossip: Sendable {
    var membership: Membership
    var timer = EarliestTimer()
    /// The registry version that all members need before the next key rotation step, and when the wait began.
    var awaitedVersion: (version: UInt64, since: Duration)?
    /// Since when members are dead.
    var deadSince: [NodeID: Duration] = [:]

    init(_ identity: NodeIdentity, seed: UInt64, now: Duration) {
        // Invalid addresses are rejected before startup, so the fallback is never dialled.
        let address = PeerAddress(text: identity.peer) ?? .unreachable
        // Each start uses a higher incarnation than all messages of the previous run, including its departure. So peers
        // accept a new address at once, even if they cannot reach the old one.
        let incarnation = (try? Incarnation(identity.starts << Self.incarnationBits)) ?? .first
        guard let own = try? MemberRecord(id: MemberID(identity.node), address: address, incarnation: incarnation)
        else {
            preconditionFailure("a record without application bytes is one")
        }
        membership = Membership(own: own, seed: seed, now: now)
    }

    /// Incarnations of one start: a million refutations, one every other minute for two years.
    private static let incarnationBits: UInt64 = 20

    func address(of node: NodeID) -> PeerAddress? {
        guard let member = membership.member(MemberID(node)), member.status == .alive else { return nil }
        return member.record.address
    }

    /// A node's incarnation, which increases with each new address; 0 for an unknown node.
    func incarnation(of node: NodeID) -> UInt64 {
        membership.member(MemberID(node))?.record.incarnation.rawValue ?? 0
    }

    /// The registry's version that a node was last known to hold.
    func registryVersion(of node: NodeID) -> UInt64 { membership.member(MemberID(node))?.registryVersion ?? 0 }

    /// Whether a node has said that it is about to stop.
    func hasLeft(_ node: NodeID) -> Bool {
        if case .left = membership.member(MemberID(node))?.status { true } else { false }
    }

    func health(of node: NodeID) -> ClusterView.Health {
        switch membership.member(MemberID(node))?.status {
        case .alive: .alive
        case .suspect: .suspect
        case .dead, .left, nil: .dead
        }
    }
}

extension MemberID {
    init(_ node: NodeID) { self.init(rawValue: node.rawValue) }
}

extension PeerAddress {
    /// An address without a host, from the documentation range of RFC 5737.
    static let unreachable: PeerAddress = {
        guard let address = try? PeerAddress(host: "192.0.2.0", port: 9) else {
            preconditionFailure("nine bytes make a host")
        }
        return address
    }()

    /// `HOST:PORT`, `[HOST]:PORT` for IPv6; `nil` for anything else.
    init?(text: String) {
        guard let colon = text.lastIndex(of: ":"), let port = UInt16(text[text.index(after: colon)...]) else {
            return nil
        }
        var host = String(text[..<colon])
        if host.hasPrefix("["), host.hasSuffix("]") { host = String(host.dropFirst().dropLast()) }
        guard let address = try? PeerAddress(host: host, port: port) else { return nil }
        self = address
    }
}
