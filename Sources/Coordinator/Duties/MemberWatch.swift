import Checks
import Consensus
import HashRing

// The registry leader's supervision of members. Joining members become active when they have caught up. Members that
// are dead for too long become lost, and active again when they return. Leaving members are removed when they hold no
// replica.

extension NodeState {
    mutating func watchMembers() {
        agenda.schedule(.memberWatch, after: Limits.memberWatchInterval)
        guard case .serving = groups[0].leaderState else { return }
        // Remove one member at a time, because each authority is cross-signed by the previous one. A second successor
        // of the same authority could restore trust that the first was meant to end.
        let gone = registry.members.first(where: isGone)
        if let gone { agenda.start(MemberRemoval(member: gone)) }
        for member in registry.members {
            peers.noteHealth(of: member.node, at: now.monotonic)
            if isGone(member) { continue }
            guard let command = dueChange(of: member) else { continue }
            propose(command, ticket: nil)
            if case .setMemberState(let node, .lost, _, _) = command { agenda.raise(.memberLost(node)) }
        }
        moveIfChanged()
        if let step = peers.dueGossipStep(registry: registry, at: now.monotonic) { propose(step, ticket: nil) }
        raiseStateVersion()
    }

    private func dueChange(of member: Registry.Member) -> RegistryCommand? {
        switch member.state {
        case .joining:
            return isCaughtUp(member.node) ? .setMemberState(member.node, .active, leaving: false) : nil
        case .active where member.node != identity.node:
            guard isDeadTooLong(member.node), mayLoseOneMore else { return nil }
            return .setMemberState(member.node, .lost, leaving: false)
        case .lost where peers.isConnected(member.node) && !member.isLeaving:
            return .setMemberState(member.node, .active, leaving: false)
        case .active, .lost, .draining: return nil
        }
    }

    /// Whether a leaving member has no replica left.
    private func isGone(_ member: Registry.Member) -> Bool {
        member.isLeaving && !registry.holdsAnything(member.node)
    }

    /// Whether the node's replica of the registry has caught up.
    private func isCaughtUp(_ node: NodeID) -> Bool {
        guard let replica = registry.replica(of: .registry, on: node), let raft = groups[0].raft else { return false }
        return raft.status.followers.first { $0.id == replica }?.isCaughtUp ?? false
    }

    private func isDeadTooLong(_ node: NodeID) -> Bool {
        guard peers.health(of: node) == .dead, let since = peers.gossip.deadSince[node] else { return false }
        return now.monotonic - since >= .seconds(registry.settings.replaceAfterSeconds)
    }

    /// Only a minority of the members may be marked lost.
    private var mayLoseOneMore: Bool {
        let counted = registry.members.filter { $0.state == .active || $0.state == .lost }
        return counted.count { $0.state == .lost } + 1 <= (counted.count - 1) / 2
    }

    private mutating func moveIfChanged() {
        if let moved = registry.unreportedMove(of: identity) { propose(.putMember(moved), ticket: nil) }
    }

    /// Raises the state version when all members support it. This includes members that are down, because they must
    /// apply the new commands when they return.
    private mutating func raiseStateVersion() {
        let common = registry.commonStateVersion
        if common > registry.stateVersion { propose(.raiseStateVersion(common), ticket: nil) }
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
