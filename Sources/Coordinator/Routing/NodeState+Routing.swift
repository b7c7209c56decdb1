import Checks
import Consensus
import HashRing

extension NodeState {
    /// The current destination of a group's commands and queries.
    enum Route {
        case here
        /// This node was elected and does not serve yet.
        case soon
        case elsewhere(NodeID)
        case unknown
    }

    func route(to position: Int) -> Route {
        if groups[position].isEstablishedLeader { return .here }
        if groups[position].leads { return .soon }
        if let node = routes.leader(of: position), node != identity.node, peers.isConnected(node) {
            return .elsewhere(node)
        }
        return .unknown
    }

    /// Whether the group's leader is this node or a connected peer.
    func reaches(_ position: Int) -> Bool {
        switch route(to: position) {
        case .here, .elsewhere: true
        case .soon, .unknown: false
        }
    }

    /// Whether the shard has a reachable leader that is not known to be recovering.
    func serves(_ shard: ShardID) -> Bool {
        guard let position = position(of: shard) else { return false }
        if case .recovering = groups[position].leaderState { return false }
        return reaches(position)
    }

    /// Whether this node leads the shard and has finished recovery.
    func servesHere(_ shard: ShardID) -> Bool {
        guard let position = position(of: shard), case .serving = groups[position].leaderState else { return false }
        return true
    }

    /// Updates the route from the leader that the local replica follows.
    mutating func followLeader(of position: Int, _ status: Status) {
        guard let leader = status.leader, let node = registry.node(of: leader, in: groups[position].key),
            node != identity.node, !isSilent(position)
        else { return }
        noteLeader(node, term: status.term.rawValue, of: position)
    }

    /// Records a leader hint. If it is new, handles the calls to the old leader and resumes parked work.
    mutating func noteLeader(_ node: NodeID, term: UInt64, of position: Int) {
        guard routes.note(node, term: term, of: position) else { return }
        abandonCalls(to: position, butNotAt: node)
        releaseParked(at: position)
    }

    /// Resumes the group's parked requests and calls if its leader is reachable.
    mutating func releaseParked(at position: Int) {
        guard reaches(position) else { return }
        for parked in parked.takeAll(at: position) { released.append(parked) }
        for call in calls.takeParked(at: position) { dispatch(call) }
    }
}
