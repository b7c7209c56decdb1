import Consensus
import HashRing
import ShardMessages

extension ClusterView {
    /// Combines the members' reports. Includes the digests of the shards in `digested`.
    init(_ survey: ReportSurvey, in node: NodeState, digested: Set<ShardID>) {
        let registry = node.registry
        let shards = node.shards.map { Shard($0, survey, in: node, withDigest: digested.contains($0)) }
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
            shown.unheard = survey.reports[member.node]?.condition.unheard ?? []
            shown.findings = survey.reports[member.node]?.condition.findings ?? []
            shown.bytesOnDisk = survey.reports[member.node]?.condition.bytesOnDisk ?? 0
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
        survivesFailures = registry.groups.map { Self.spareVoters(of: $0, survey, in: node) }.min() ?? 0
        replicationFactor = registry.replicationFactor
        isMinority = node.isMinority
    }

    /// How many more voters the group has than it needs for a majority. Voters that are silent or cannot keep up are
    /// not counted.
    private static func spareVoters(of key: GroupKey, _ survey: ReportSurvey, in node: NodeState) -> Int {
        guard let leader = survey.leader(of: key) else { return 0 }
        let stalled: [ReplicaID] = survey.reports[leader.node]?.stalls.filter { $0.group == key }.map(\.replica) ?? []
        func isWorking(_ replica: ReplicaID) -> Bool {
            guard let holder = node.registry.node(of: replica, in: key) else { return false }
            return survey.reports[holder] != nil && !survey.isDiskStalled(at: holder) && !stalled.contains(replica)
                && !survey.isDamaged(key, at: holder)
        }
        // While the voters change, both the old and the new ones need a majority.
        let configuration: Configuration = leader.leadership.configuration
        return [configuration.voters, configuration.outgoing].filter { !$0.isEmpty }
            .map { max(0, $0.count(where: isWorking) - ($0.count / 2 + 1)) }.min() ?? 0
    }

    /// Whether a voter of the shard does not answer, or there are fewer than there should be.
    fileprivate static func isUnderReplicated(_ shard: Shard, _ survey: ReportSurvey, in node: NodeState) -> Bool {
        let alive = shard.replicas.count {
            $0.role == .voter && node.peers.health(of: $0.node) != .dead && !survey.isDiskStalled(at: $0.node)
                && !survey.isDamaged(.shard(shard.id), at: $0.node)
        }
        return alive < max(node.ring.voterCount, shard.replicas.count { $0.role == .voter })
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
    fileprivate init(_ shard: ShardID, _ survey: ReportSurvey, in node: NodeState, withDigest: Bool) {
        let key = GroupKey.shard(shard)
        let leader = survey.leader(of: key)
        let configuration = leader?.leadership.configuration
        let holders = node.registry.replicas(of: key)
        // Digests are comparable only at the same index, so older ones are omitted.
        let index = withDigest ? holders.compactMap { survey.replica(of: key, on: $0.node)?.digest?.index }.max() : nil
        let stalls = leader.flatMap { survey.reports[$0.node]?.stalls } ?? []
        let replicas = holders.compactMap { holder -> ClusterView.Replica? in
            // Without a leader the configuration is unknown. Show all replicas from the registry.
            guard configuration?.contains(holder.id) ?? true else { return nil }
            let found = survey.replica(of: key, on: holder.node)
            let digest = found?.digest.flatMap { $0.index == index ? $0.bytes : nil }
            var replica = ClusterView.Replica(
                node: holder.node, role: configuration?.isVoter(holder.id) ?? true ? .voter : .learner,
                applied: found?.applied ?? 0, digest: digest,
                stalledSeconds: stalls.first { $0.group == key && $0.replica == holder.id }?.seconds)
            replica.isDigesting = withDigest && survey.isDigesting(key, at: holder.node)
            return replica
        }
        self.init(
            id: shard, leader: leader?.node, term: leader?.term ?? 0,
            replicas: replicas.sorted { $0.node < $1.node }, target: node.ring.target(of: key).nodes,
            move: leader.flatMap { ClusterView.Move(shard, $0.node, $0.leadership, in: node) })
        isUnderReplicated = ClusterView.isUnderReplicated(self, survey, in: node)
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
        } else if target.voters.count <= node.ring.voterCount / 2,
            let lost = node.registry.members.first(where: { $0.state == .lost })
        {
            // A leaving node keeps its vote, because too few voters would remain without it and the lost nodes.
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
        catchUps.stalled.map { NodeReport.Stall(group: key, replica: $0.replica, seconds: $0.seconds) }
    }

    /// This node's replica and its leadership; `nil` if it has no replica.
    var report: NodeReport.Replica? {
        guard let raft else { return nil }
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
