import HashRing

/// Callbacks from the peer network to the rest of the node.
///
/// All except ``receivedFile(header:path:from:)`` and ``join(_:key:)`` run serially and in order on the network's event
/// loop. They must not block.
package protocol PeerEvents: Sendable {
    /// The outgoing link to a peer is up, so frames can be sent.
    func connected(to node: NodeID)
    /// The outgoing link is down. Called at once on a close or reset, otherwise after ``PeerLimits/silence``.
    func disconnected(from node: NodeID)
    /// A frame arrived. The frames of one peer arrive in order.
    func received(_ frame: [UInt8], from node: NodeID)
    /// A datagram arrived. Its sender is unauthenticated until the seal is checked.
    func receivedDatagram(_ bytes: [UInt8], from address: HostPort)
    /// A file arrived, was verified and is durable at `path`. The callee now owns it. If the acknowledgement is lost,
    /// the sender sends the file again.
    func receivedFile(header: [UInt8], path: String, from node: NodeID)
    /// Whether `key` (SHA-256 of a public key) belongs to this member. Connections in both directions require it.
    func admits(_ node: NodeID, key: [UInt8]) -> Bool
    /// Whether a rejected node was removed from the cluster. If so, it is sent a removal notice.
    func hasRemoved(_ node: NodeID) -> Bool
    /// An authenticated member reports that this node was removed from the cluster.
    func wasRemoved(by node: NodeID)
    /// A member was found at this address.
    func found(_ node: NodeID, at address: HostPort)
    /// Answers a join request. The connection proves only possession of the key; the token must authorize the join.
    ///
    /// - Parameter key: the public key as `SubjectPublicKeyInfo`; `nil` without a client certificate.
    func join(_ request: [UInt8], key: [UInt8]?) async -> [UInt8]
}
