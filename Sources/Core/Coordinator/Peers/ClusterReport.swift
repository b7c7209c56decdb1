import Consensus
import HashRing
import ShardMessages
import Values

extension ClusterView {
    /// Combines the members' reports. Includes the digests of the shards in `digested`.
    init(_ survey: ReportSurvey, in node: NodeState, digested: Set<ShardID>) {
        let registry = node.registry
        let voters = GroupTable(shards: node.shards) { WorkingVoters($0, survey, in: node) }
        let shards = node.shards.map {
            Shard($0, survey, voters[$0], in: node, withDigest: digested.contains($0))
        }
        let leftOut = Self.membersLeftOut(survey, of: registry)
        // A node without shards has no strain, and would seem fast.
        let comparable = survey.reports.filter { _, report in report.replicas.contains { $0.group != .registry } }
        let bottlenecks = Bottleneck.find(in: comparable.mapValues(\.condition))
        let members = registry.members.map { member in
            let isStalled: Bool = survey.isDiskStalled(at: member.node)
            var shown = Member(
                name: member.name, id: member.node, http: member.http, peer: member.peer, state: member.state,
                health: isStalled ? .suspect : node.peers.health(of: member.node), zone: member.zone,
                weight: member.weight,
                shards: shards.count { $0.replicas.contains { $0.node == member.node } },
                leaders: shards.count { $0.leader == member.node },
                clockOffsetMilliseconds: survey.reports[member.node]?.clockOffsetMilliseconds ?? 0,
                programVersion: survey.reports[member.node]?.programVersion ?? "")
            shown.isDiskStalled = isStalled
            shown.isAtCapacity = survey.reports[member.node]?.condition.isAtCapacity == true
            shown.bottleneck = bottlenecks[member.node]
            shown.unheard = survey.reports[member.node]?.condition.unheard ?? []
            shown.findings = survey.reports[member.node]?.condition.findings ?? []
            shown.bytesOnDisk = survey.reports[member.node]?.condition.bytesOnDisk ?? 0
            shown.load = survey.reports[member.node]?.condition.load
            shown.warnings = survey.reports[member.node]?.condition.warnings
            shown.isSilent = survey.reports[member.node] == nil
            shown.isBlocked = shown.isSilent && node.peers.isHeard(member.node, at: node.now.monotonic)
            shown.unlinked = (survey.reports[member.node]?.condition.unlinked ?? []).filter {
                survey.reports[$0] != nil
            }
            shown.isLeftOut = leftOut.contains(member.node)
            shown.holdsVersionBack = node.holdsVersionBack(member)
            if shown.health == .dead, let since = node.peers.gossip.deadSince[member.node] {
                let milliseconds = Int64((node.now.monotonic - since) / .milliseconds(1))
                shown.downSince = Timestamp(milliseconds: node.now.wall.milliseconds - milliseconds)
            }
            return shown
        }
        let registryMoves = survey.leadership(of: .registry).map {
            Self.isAtTarget($0.configuration, .registry, leader: nil, in: node)
        }
        self.init(
            id: registry.cluster.isEmpty ? node.identity.cluster : registry.cluster, registryVersion: registry.version,
            stateVersion: Int(registry.stateVersion), members: members, shards: shards, ringVersion: node.ring.version,
            balanced: shards.allSatisfy { $0.move == nil && $0.leader != nil } && registryMoves ?? false
                && !registry.members.contains { $0.state == .joining || $0.isLeaving },
            healthy: shards.allSatisfy { $0.leader != nil } && survey.leadership(of: .registry) != nil
                && members.allSatisfy { $0.findings.allSatisfy(\.isReplaced) },
            underReplicated: shards.count(where: \.isUnderReplicated))
        registryReplicas = Self.replicas(of: .registry, survey, voters[.registry], in: registry, withDigest: false)
        isRegistryUnderReplicated = voters[.registry].isShort(of: node.ring.voterCount)
        survivesFailures = voters.map(\.spare).min() ?? 0
        zones = Self.zones(of: registry, voters)
        replicationFactor = registry.replicationFactor
        isMinority = node.isMinority
        isBelowFloor = node.isBelowFloor
    }

    private static func zones(of registry: Registry, _ groups: GroupTable<WorkingVoters>) -> [Zone] {
        guard registry.members.contains(where: { !$0.zone.isEmpty }) else { return [] }
        return Dictionary(grouping: registry.members, by: \.zone).map { name, members in
            let nodes = Set(members.map(\.node))
            return Zone(name: name, survivesLoss: groups.allSatisfy { $0.survives(lossOf: nodes, in: registry) })
        }.sorted { $0.name < $1.name }
    }

    /// The silent members whose old folders must not be started. A recovery takes replicas out of their groups, and
    /// leaves them in the registry. Two of them could form a second majority, and one that no group counts helps nobody.
    private static func membersLeftOut(_ survey: ReportSurvey, of registry: Registry) -> Set<NodeID> {
        var counted: Set<NodeID> = Set(survey.reports.keys)
        var uncounted: [[NodeID]] = []
        for key in registry.groups {
            let silent = registry.replicas(of: key).filter { survey.reports[$0.node] == nil }
            guard let configuration = survey.leadership(of: key)?.configuration else {
                counted.formUnion(silent.map(\.node))
                continue
            }
            counted.formUnion(silent.filter { configuration.contains($0.id) }.map(\.node))
            // A member that is just joining or being repaired is not in the registry's group yet, and has no shard.
            if key != .registry { uncounted.append(silent.filter { !configuration.contains($0.id) }.map(\.node)) }
        }
        let lost = registry.members.filter { $0.state == .lost }.map(\.node)
        return Set(uncounted.joined() + lost).subtracting(counted).union(uncounted.filter { $0.count > 1 }.joined())
    }

    /// A group's replicas, in order of nodes. Without a leader, these are all that the registry lists.
    fileprivate static func replicas(
        of key: GroupKey, _ survey: ReportSurvey, _ voters: WorkingVoters, in registry: Registry, withDigest: Bool
    ) -> [Replica] {
        let holders = registry.replicas(of: key)
        // Digests are comparable only at the same index, so older ones are omitted.
        let index = withDigest ? holders.compactMap { survey.replica(of: key, on: $0.node)?.digest?.index }.max() : nil
        let stalls = survey.leader(of: key).flatMap { survey.reports[$0.node]?.stalls } ?? []
        return holders.filter { voters.configuration.contains($0.id) }.map { holder in
            let found = survey.replica(of: key, on: holder.node)
            let digest = found?.digest.flatMap { $0.index == index ? $0.bytes : nil }
            var replica = Replica(
                node: holder.node, role: voters.configuration.isVoter(holder.id) ? .voter : .learner,
                applied: found?.applied ?? 0, digest: digest,
                stalledSeconds: stalls.first { $0.group == key && $0.replica == holder.id }?.seconds)
            replica.isDigesting = withDigest && survey.isDigesting(key, at: holder.node)
            replica.fault = voters.faults[holder.id]
            return replica
        }.sorted { $0.node < $1.node }
    }

    /// Whether a group has its target replicas and leader. Any leader is accepted if the preferred one has a skewed
    /// clock.
    fileprivate static func isAtTarget(
        _ configuration: Configuration, _ key: GroupKey, leader: NodeID?, in node: NodeState
    ) -> Bool {
        let target = node.ring.target(of: key)
        func nodes(_ replicas: [ReplicaID]) -> Set<NodeID> {
            Set(replicas.compactMap { node.registry.node(of: $0, in: key) })
        }
        return !configuration.isJoint && nodes(configuration.voters) == Set(target.voters)
            && nodes(configuration.learners) == Set(target.learners)
            && Set(node.registry.replicas(of: key).map(\.node)) == Set(target.nodes)
            && (leader == nil || target.leader.map { $0 == leader || node.isClockSkewed(at: $0) } ?? true)
    }
}

extension ClusterView.Shard {
    fileprivate init(
        _ shard: ShardID, _ survey: ReportSurvey, _ voters: WorkingVoters, in node: NodeState, withDigest: Bool
    ) {
        let key = GroupKey.shard(shard)
        let leader = survey.leader(of: key)
        self.init(
            id: shard, leader: leader?.node, term: leader?.term ?? 0,
            replicas: ClusterView.replicas(of: key, survey, voters, in: node.registry, withDigest: withDigest),
            target: node.ring.target(of: key).nodes,
            move: leader.flatMap { ClusterView.Move(shard, $0.node, $0.leadership, in: node) })
        isUnderReplicated = voters.isShort(of: node.ring.voterCount)
    }
}

extension ClusterView.Move {
    /// A shard's current move, derived from its leader's configuration; `nil` if it is at its target. Steps that can
    /// proceed are reported first, so `waiting` means that only blocked steps remain.
    fileprivate init?(_ shard: ShardID, _ leader: NodeID, _ leadership: NodeReport.Leadership, in node: NodeState) {
        let key = GroupKey.shard(shard)
        let configuration = leadership.configuration
        let target = node.ring.target(of: key)
        func isReached(_ wanted: NodeID) -> Bool { wanted == node.identity.node || node.peers.isConnected(wanted) }
        // A permanent learner is in the configuration long before it has a full copy of the shard.
        let uncopied: [NodeID] = leadership.catchingUp
            .filter { $0.match == 0 || $0.match + Limits.copiedLag < leadership.lastIndex }
            .compactMap { node.registry.node(of: $0.replica, in: key) }.filter(isReached)
        guard !uncopied.isEmpty || !ClusterView.isAtTarget(configuration, key, leader: leader, in: node) else {
            return nil
        }
        if configuration.isJoint {
            self.init(to: nil, stage: .joint)
            return
        }
        var missing: NodeID?
        for wanted in target.nodes {
            let replica = node.registry.replica(of: key, on: wanted).flatMap { configuration.contains($0) ? $0 : nil }
            let lacksVote = target.voters.contains(wanted) && !(replica.map(configuration.voters.contains) ?? false)
            guard replica == nil || lacksVote || uncopied.contains(wanted) else { continue }
            guard isReached(wanted) else {
                missing = missing ?? wanted
                continue
            }
            let match = replica.flatMap { id in leadership.catchingUp.first { $0.replica == id }?.match }
            self.init(
                to: wanted, stage: replica == nil ? .adding : .copying,
                percent: match.map { leadership.lastIndex == 0 ? 100 : Int($0 * 100 / leadership.lastIndex) })
            return
        }
        let successor = target.leader.flatMap { $0 == leader || node.isClockSkewed(at: $0) ? nil : $0 }
        if let successor, isReached(successor) {
            self.init(to: successor, stage: .leading)
        } else if let missing = missing ?? successor {
            self.init(to: missing, stage: .waiting)
        } else if target.voters.count < node.ring.voterCount,
            let lost = node.registry.members.first(where: { $0.state == .lost })
        {
            // No node can take over from the lost one, so the shard keeps its voters.
            self.init(to: lost.node, stage: .waiting)
        } else {
            self.init(to: nil, stage: .removing)
        }
    }
}

extension Coordinator {
    /// The readiness message of a node that reaches no other member.
    package static let cutOff =
        "no other member answers at its known address; if they have moved, start it with --join HOST:PORT, the "
        + "peer address of one of them"
}

extension HostedGroup {
    var stalls: [NodeReport.Stall] {
        replica?.catchUps.stalled.map { NodeReport.Stall(group: key, replica: $0.replica, seconds: $0.seconds) } ?? []
    }

    /// This node's replica and its leadership; `nil` if it has no replica.
    var report: NodeReport.Replica? {
        guard let raft = replica?.raft else { return nil }
        let status = raft.status
        var leadership: NodeReport.Leadership?
        if isEstablishedLeader {
            let catchingUp = status.followers.filter { $0.isLearner && !$0.isCaughtUp }
            leadership = NodeReport.Leadership(
                configuration: status.configuration, catchingUp: catchingUp.map { ($0.id, $0.match.rawValue) },
                lastIndex: status.lastIndex.rawValue)
        }
        let applied = key == .registry ? status.applied.rawValue : summary?.applied ?? 0
        return NodeReport.Replica(
            group: key, id: raft.id, term: status.term.rawValue, applied: applied, digest: digests.latest,
            leadership: leadership)
    }
}
