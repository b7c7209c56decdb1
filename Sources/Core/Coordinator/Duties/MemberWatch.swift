import Consensus
import HashRing
import ShardMessages
import Values

/// The registry leader's supervision of members. Joining members become active when they have caught up. Members that
/// are dead for too long become lost, and active again when they return. Leaving members are removed when they hold no
/// replica.
struct MemberWatch {
    let registry: Registry
    let identity: NodeIdentity

    /// Proposes the changes that are due, if this node leads the registry's group.
    func run(_ group: inout HostedGroup, peers: inout Peers, in agenda: inout Agenda) {
        agenda.schedule(.memberWatch, after: Limits.memberWatchInterval)
        guard case .serving = group.leaderState else { return }
        let now = agenda.now.monotonic
        // Remove one member at a time, because each authority is cross-signed by the previous one. A second successor
        // of the same authority could restore trust that the first was meant to end.
        if let gone = registry.members.first(where: isGone) { agenda.start(MemberRemoval(member: gone)) }
        var commands: [RegistryCommand] = []
        for member in registry.members {
            peers.noteHealth(of: member.node, at: now)
            guard !isGone(member), let state = dueState(of: member, group, peers, at: now) else { continue }
            commands.append(.setMemberState(member.node, state, leaving: false))
            if state == .lost { agenda.raise(.memberLost(member.node)) }
        }
        if let moved = registry.unreportedMove(of: identity) { commands.append(.putMember(moved)) }
        if let step = peers.dueGossipStep(registry: registry, at: now) { commands.append(step) }
        // Members that are down count too, because they must apply the new commands when they return.
        let common = registry.commonStateVersion
        if common > registry.stateVersion { commands.append(.raiseStateVersion(common)) }
        for command in commands { group.withReplica { $0.propose(.registry(command), ticket: nil, in: &agenda) } }
    }

    private func dueState(of member: Registry.Member, _ group: HostedGroup, _ peers: Peers, at now: Duration)
        -> ClusterView.MemberState?
    {
        switch member.state {
        case .joining: isCaughtUp(member.node, in: group) ? .active : nil
        case .active where member.node != identity.node:
            isDeadTooLong(member.node, peers, at: now) && mayLoseOneMore ? .lost : nil
        // A member that has returned may lead the registry by now, and has no link to itself.
        case .lost where !member.isLeaving:
            member.node == identity.node || peers.isConnected(member.node) ? .active : nil
        case .active, .lost, .draining: nil
        }
    }

    /// Whether a leaving member has no replica left.
    private func isGone(_ member: Registry.Member) -> Bool {
        member.isLeaving && !registry.holdsAnything(member.node)
    }

    /// Whether the node's replica of the registry has caught up.
    private func isCaughtUp(_ node: NodeID, in group: HostedGroup) -> Bool {
        guard let replica = registry.replica(of: .registry, on: node), let raft = group.replica?.raft else {
            return false
        }
        return raft.status.followers.first { $0.id == replica }?.isCaughtUp ?? false
    }

    private func isDeadTooLong(_ node: NodeID, _ peers: Peers, at now: Duration) -> Bool {
        guard peers.health(of: node) == .dead, let since = peers.gossip.deadSince[node] else { return false }
        return now - since >= .seconds(registry.settings.replaceAfterSeconds)
    }

    /// Only a minority of the members may be marked lost.
    private var mayLoseOneMore: Bool {
        let counted = registry.members.filter { $0.state == .active || $0.state == .lost }
        return counted.count { $0.state == .lost } + 1 <= (counted.count - 1) / 2
    }
}

extension Registry {
    /// The node's member record if the registry's copy is outdated, for example after a start at a new address.
    func unreportedMove(of identity: NodeIdentity) -> Member? {
        guard let known = member(identity.node) else { return nil }
        let own = updated(known, by: Member(identity))
        return own == known ? nil : own
    }
}

/// Reports this node's changed addresses to the registry.
struct AddressReport: Duty {
    enum Step { case proposed, rested }

    func begin(in node: inout NodeContext) {
        guard let moved = node.registry.unreportedMove(of: node.identity) else { return node.end() }
        node.propose(.putMember(moved), then(.proposed))
    }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        switch step {
        case .proposed:
            if reply.loss == nil { node.end() } else { node.wake(after: Limits.recoveryRetry, then(.rested)) }
        case .rested: begin(in: &node)
        }
    }
}

/// Removes a member permanently, and rotates the gossip key and the authority because the member knows their keys.
struct MemberRemoval: Duty {
    let member: Registry.Member

    func begin(in node: inout NodeContext) {
        if let authority = node.identity.nextAuthority(node.registry.secrets, member.isCompromised, node.now.wall) {
            let gossipKey = node.random.key()
            node.propose(.removeMember(member.node, gossipKey: gossipKey, authority: authority))
        }
        node.end()
    }

    func resume(at _: Never, with _: Reply, in node: inout NodeContext) {}
}
