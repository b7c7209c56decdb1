import Checks
import Consensus
import HashRing

// The registry leader's supervision of members. Joining members become active when they have caught up. Members that
// are dead for too long become lost, and active again when they return. Leaving members are removed when they hold no
// replica.

extension NodeState {
    mutating func watchMembers() {
        timers.add(.memberWatch, due: now.monotonic + Limits.memberWatchInterval)
        guard case .serving = groups[0].leaderState else { return }
        // Remove one member at a time, because each authority is cross-signed by the previous one. A second successor
        // of the same authority could restore trust that the first was meant to end.
        let gone = registry.members.first(where: isGone)
        if let gone { start(MemberRemoval(member: gone)) }
        for member in registry.members {
            noteHealth(of: member.node)
            if isGone(member) { continue }
            guard let command = dueChange(of: member) else { continue }
            propose(command, ticket: nil)
            if case .setMemberState(let node, .lost, _, _) = command { raise(.memberLost(node)) }
        }
        moveIfChanged()
        promoteGossipKey()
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
        default: return nil
        }
    }

    /// Whether a leaving member has no replica left.
    private func isGone(_ member: Registry.Member) -> Bool {
        member.isLeaving && !registry.holdsAnything(member.node, faults)
    }

    /// Whether the node's replica of the registry has caught up.
    private func isCaughtUp(_ node: NodeID) -> Bool {
        guard let replica = registry.replica(of: .registry, on: node), let raft = groups[0].raft else { return false }
        return raft.status.followers.first { $0.id == replica }?.isCaughtUp ?? false
    }

    /// Updates `deadSince`. Gossip reports no death for a member that it has never seen, so that member counts as dead
    /// from this leader's first check.
    private mutating func noteHealth(of node: NodeID) {
        if health(of: node) != .dead {
            gossip.deadSince[node] = nil
        } else if gossip.deadSince[node] == nil {
            gossip.deadSince[node] = now.monotonic
        }
    }

    private func isDeadTooLong(_ node: NodeID) -> Bool {
        guard health(of: node) == .dead, let since = gossip.deadSince[node] else { return false }
        return now.monotonic - since >= .seconds(registry.settings.replaceAfterSeconds)
    }

    /// Only a minority of the members may be marked lost.
    private var mayLoseOneMore: Bool {
        let counted = registry.members.filter { $0.state == .active || $0.state == .lost }
        return counted.count { $0.state == .lost } + 1 <= (counted.count - 1) / 2
    }

    private mutating func moveIfChanged() {
        if let moved = unreportedMove { propose(.putMember(moved), ticket: nil) }
    }

    /// This node's member record if the registry's copy is outdated, for example after a start at a new address.
    var unreportedMove: Registry.Member? {
        guard let known = registry.member(identity.node) else { return nil }
        let own = registry.updated(known, by: Registry.Member(identity))
        return own == known ? nil : own
    }
}

/// Reports this node's changed addresses to the registry.
struct AddressReport: Operation {
    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin, .due:
            guard let moved = node.unreportedMove else { return .finished }
            node.propose(.putMember(moved), step: 0)
            return .running
        case .registry(_, .success): return .finished
        case .registry(_, .failure):
            node.wake(at: node.now.monotonic + Limits.recoveryRetry)
            return .running
        default: return .running
        }
    }
}

/// Removes a member permanently, and rotates the gossip key and the authority because the member knows their keys.
struct MemberRemoval: Operation {
    let member: Registry.Member

    var delivery: DeliveryOutcome { .unknown }

    func advance(_ event: Event, in node: inout NodeState) -> Progress {
        guard case .begin = event,
            let authority = node.identity.nextAuthority(node.registry.secrets, member.isCompromised, node.now.wall)
        else { return .finished }
        node.propose(
            .removeMember(member.node, gossipKey: node.entropy.key(), authority: authority), ticket: nil)
        return .finished
    }
}
