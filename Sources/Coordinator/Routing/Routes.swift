import HashRing

/// The last known leader of each group. These are hints: a node that is not the leader rejects the call.
struct Routes: Sendable {
    /// A presumed leader and its term.
    struct Hint: Hashable, Sendable {
        var node: NodeID
        var term: UInt64
    }

    private var hints: [Hint?]

    init(groups: Int) { hints = Array(repeating: nil, count: groups) }

    /// The last known leader of the group at this position.
    func leader(of position: Int) -> NodeID? { hints[position]?.node }

    func hint(of position: Int) -> Hint? { hints[position] }

    /// Stores a hint unless a newer one is known. Returns whether the route changed.
    mutating func note(_ node: NodeID, term: UInt64, of position: Int) -> Bool {
        if let known = hints[position], known.term > term || known == Hint(node: node, term: term) { return false }
        hints[position] = Hint(node: node, term: term)
        return true
    }

    /// Drops the group's hint if it names `node`.
    mutating func forget(_ node: NodeID, of position: Int) {
        if hints[position]?.node == node { hints[position] = nil }
    }

    /// Drops all hints that name `node`.
    mutating func forget(_ node: NodeID) {
        for position in hints.indices { forget(node, of: position) }
    }
}
