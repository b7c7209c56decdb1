import Consensus
import HashRing
import ShardMessages
import Values

// Applies changes of the registry, and moves a leader's group to the nodes that the ring names.

extension NodeState {
    /// Adopts the state of the local replica of group 0. A new member keeps its join image until the replica has caught
    /// up.
    mutating func adoptReplicated() {
        guard registryReplica.state.version >= registry.version else { return }
        let before = registry
        registry = registryReplica.state
        registryReplica.noteFounded(in: &agenda)
        if registry.settings != before.settings || before.version == 0 {
            agenda.emit(.settingsChanged(registry.settings))
        }
        followRegistry(since: before)
        // A new state version may bring services. A new era needs an entry in each shard, which also renews its
        // readiness hints. A shard without a leader is configured by its next one.
        if before.version > 0, registry.stateVersion > before.stateVersion || registry.clocks != before.clocks {
            for shard in shards where leads(shard) { propose(.configure(registry.domain), to: shard) }
        }
    }

    /// Updates this node's replicas and links after a change of the registry.
    mutating func followRegistry(since before: Registry) {
        followEra()
        peers.noteRegistry(version: registry.version)
        if registry.members != before.members || registry.pins != before.pins
            || registry.shardCount != before.shardCount
        {
            ring.update(registry, choosesByZone: rules.choosesVotersByZone) { [rules, peers] in
                rules.isOnRing($0, health: peers.health(of: $0.node))
            }
            peers.updatePeers(registry: registry, in: &agenda)
            for member in before.members where registry.member(member.node) == nil {
                peers.expel(member.node, registry: registry, in: &agenda)
            }
        }
        if registry.replicas != before.replicas {
            ring.updateCopies(registry)
            reconcileReplicas()
        }
        peers.forgetContacts(registry: registry, in: &agenda)
        agenda.emit(.registryChanged(registry))
        registryReplica.serveAwaitedVersions(upTo: registry.version, in: &agenda)
        for key in groups.keys where groups[key].isEstablishedLeader {
            groups[key].scheduleRebalancing(soon: true, in: &agenda)
        }
    }

    /// Creates and drops local replicas to match the registry.
    private mutating func reconcileReplicas() {
        for key in groups.keys {
            let wanted = registry.replica(of: key, on: identity.node)
            let held = groups[key].life.heldID
            guard wanted != held else { continue }
            if held != nil {
                // A newly founded registry lists no replicas until its layout is applied.
                guard !registry.replicas(of: key).isEmpty else { continue }
                if groups[key].leaderState != .following { stepDown(at: key) }
                groups[key].dropReplica(in: &agenda)
            }
            if let wanted { groups[key].createReplica(wanted, on: identity.node, rules: rules, in: &agenda) }
        }
    }

    // MARK: Rebalancing

    /// Compares the group's replicas with the ring's placement and makes one change.
    mutating func rebalance(_ key: GroupKey) {
        guard groups[key].rebalancing.timer.fire(at: now.monotonic) else {
            return
        }
        guard case .serving = groups[key].leaderState, requests.ending == .none else { return }
        noteEndOfCopy(at: key)
        let step = nextStep(at: key)
        groups[key].take(step, registry: registry, commits: commits[key], successors: &successors, in: &agenda)
        if case .register = step, case .shard(let shard) = key { copyingShards[shard] = now.monotonic }
        groups[key].scheduleRebalancing(soon: step != .rest, in: &agenda)
    }

    /// Hands the leadership to the preferred node, which has applied enough, unless the plan has changed meanwhile.
    mutating func transferToReadySuccessor(of key: GroupKey) {
        guard case .serving = groups[key].leaderState, requests.ending == .none else { return }
        groups[key].rebalancing.lastTransfer = nil
        guard case .transfer(let successor) = nextStep(at: key) else { return }
        groups[key].rebalancing.lastTransfer = agenda.now.monotonic
        groups[key].rebalancing.commitAtTransfer = groups[key].replica?.raft.commit
        groups[key].withReplica { $0.transferLeadership(to: successor, in: &agenda) }
    }

    /// The next step for a group that this node leads.
    private func nextStep(at key: GroupKey) -> RebalancingStep {
        guard let status = groups[key].replica?.raft.status, status.isEstablished, registry.shardCount > 0,
            !status.isChanging, status.transferee == nil, !groups[key].rebalancing.isAsking
        else { return .wait }
        return plan(for: key, status).next
    }

    private func plan(for key: GroupKey, _ status: Status) -> RebalancingPlan {
        let target = ring.target(of: key)
        var reachable = Set(peers.nodes.filter { !peers.gossip.hasLeft($0) })
        reachable.insert(identity.node)
        let lastTransfer = groups[key].rebalancing.lastTransfer
        let leaderSince = groups[key].leaderState.leadership?.since
        return RebalancingPlan(
            target: target, zones: ring.zones, holders: registry.replicas(of: key).map { ($0.id, $0.node) },
            configuration: status.configuration, followers: status.followers, committed: status.commit,
            own: identity.node,
            reachable: reachable,
            leaving: Set(registry.members.filter { $0.isLeaving || $0.state == .draining }.map(\.node)),
            dead: Set(registry.members.map(\.node).filter { peers.health(of: $0) == .dead }),
            skewed: reachable.filter(agenda.clocks.isSkewed),
            mayCopy: mayCopy(key),
            mayTransfer: !isClockSkewed
                && lastTransfer.map { now.monotonic - $0 >= Limits.transferRetry } ?? true
                && leaderSince.map { now.monotonic - $0 >= Limits.minimumLeadership } ?? true,
            rules: rules)
    }

    // MARK: The copies under way

    private func mayCopy(_ key: GroupKey) -> Bool {
        guard case .shard(let shard) = key else { return true }
        return copyingShards.count < Limits.copiesAtOnce || copyingShards[shard] != nil
    }

    private mutating func noteEndOfCopy(at key: GroupKey) {
        guard case .shard(let shard) = key, let began = copyingShards[shard] else { return }
        if now.monotonic - began > Limits.copyTurn || !isCopying(key) { copyingShards[shard] = nil }
    }

    /// Whether a reachable node waits for its copy. A permanent learner may lag for ever, so it counts only while it is empty.
    private func isCopying(_ key: GroupKey) -> Bool {
        guard !groups[key].rebalancing.isAsking, let status = groups[key].replica?.raft.status else { return true }
        let target = ring.target(of: key)
        return registry.replicas(of: key).contains { holder in
            guard target.nodes.contains(holder.node), peers.isConnected(holder.node) else { return false }
            guard let follower = status.followers.first(where: { $0.id == holder.id }) else { return true }
            guard follower.isLearner, !follower.isCaughtUp else { return false }
            return target.voters.contains(holder.node) || follower.match == .zero
        }
    }
}
