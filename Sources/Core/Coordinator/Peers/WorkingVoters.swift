import Consensus
import HashRing
import ShardMessages

// Which voters work. The status, the failures that the cluster survives and the repairs all count only these (I17).

/// What a group had committed in the last seconds, as its leaders announced it. Every release announces that.
struct CommitHistory: Sendable {
    /// Oldest first. Times are on this node's monotonic clock.
    private var samples: [(time: Duration, index: UInt64)] = []

    mutating func note(_ index: UInt64, at now: Duration) {
        if !isCurrent(at: now) { samples = [] }
        // A leader also announces out of turn, as often as work appears.
        if let last = samples.last, now - last.time < Limits.announcementInterval / 2 { return }
        samples.append((now, index))
        if samples.count > 1, now - samples[1].time > Limits.voterLag.file + Limits.reportTimeout {
            samples.removeFirst()
        }
    }

    /// An index that was committed at least `age` before `time`, or else the oldest that is known.
    /// Returns `nil` if no leader was heard lately.
    func committed(_ age: Duration, before time: Duration) -> UInt64? {
        guard isCurrent(at: time) else { return nil }
        return (samples.last { time - $0.time >= age } ?? samples.first)?.index
    }

    /// After a gap, the old samples would hide all that was committed during it.
    private func isCurrent(at time: Duration) -> Bool {
        samples.last.map { time - $0.time <= Limits.voterLag.log } ?? false
    }
}

/// The voters of one group, as the reports of the nodes show them.
struct WorkingVoters {
    /// Without a leader the configuration is unknown. Every replica in the registry then counts as a voter.
    let configuration: Configuration
    private(set) var faults: [ReplicaID: ClusterView.Fault] = [:]

    private let key: GroupKey
    private let survey: ReportSurvey
    private let leader: ReportSurvey.Leader?
    private let history: CommitHistory

    init(_ key: GroupKey, _ survey: ReportSurvey, in node: NodeState) {
        self.key = key
        self.survey = survey
        history = node.commits[key]
        let leader = survey.leader(of: key)
        self.leader = leader
        configuration =
            leader?.leadership.configuration ?? Configuration(voters: node.registry.replicas(of: key).map(\.id))
        // Those that work must also reach each other, or they could elect nobody after the leader's death.
        var working: [NodeID] = leader.map { [$0.node] } ?? []
        for voter in voters {
            guard let holder = node.registry.node(of: voter, in: key) else {
                faults[voter] = .missing
                continue
            }
            if let fault = fault(of: voter, on: holder) {
                faults[voter] = fault
            } else if working.allSatisfy({ survey.areLinked($0, holder) }) {
                working.append(holder)
            } else {
                faults[voter] = .cutOff
            }
        }
    }

    private var voters: [ReplicaID] { configuration.replicas.filter(configuration.isVoter) }

    func works(_ replica: ReplicaID) -> Bool { configuration.isVoter(replica) && faults[replica] == nil }

    /// Whether a voter does not work, or there are fewer than `wanted`.
    func isShort(of wanted: Int) -> Bool { !faults.isEmpty || voters.count < wanted }

    /// How many more voters work than a majority needs. While the voters change, the old and the new ones each need one.
    var spare: Int {
        guard leader != nil else { return 0 }
        return [configuration.voters, configuration.outgoing].filter { !$0.isEmpty }
            .map { max(0, $0.count(where: works) - ($0.count / 2 + 1)) }.min() ?? 0
    }

    /// Whether a majority works without these nodes.
    func survives(lossOf nodes: Set<NodeID>, in registry: Registry) -> Bool {
        let others = registry.replicas(of: key).filter { !nodes.contains($0.node) }.map(\.id)
        return leader != nil && configuration.hasQuorum { works($0) && others.contains($0) }
    }

    private func fault(of voter: ReplicaID, on holder: NodeID) -> ClusterView.Fault? {
        guard survey.reports[holder] != nil else { return .silent }
        if survey.isDamaged(key, at: holder) { return .damaged }
        if survey.isDiskStalled(at: holder) { return .diskStalled }
        guard let replica = survey.replica(of: key, on: holder), replica.id == voter else { return .missing }
        guard let leader, leader.node != holder, let report = survey.reports[leader.node] else { return nil }
        guard let follower = report.followers(in: key).first(where: { $0.replica == voter }) else {
            // A leader that has just handed over says nothing about its voters. Only a tight limit keeps one that needs a
            // copy out.
            return replica.applied < due(Limits.announcementInterval, under: leader) ? .behind : nil
        }
        if follower.isSilent { return .cutOff }
        if follower.needsSnapshot { return .copying }
        // A new leader does not know yet what its followers hold.
        let held = max(follower.match, replica.applied)
        let isBehind =
            held < due(Limits.voterLag.log, under: leader) || replica.applied < due(Limits.voterLag.file, under: leader)
        return isBehind ? .behind : nil
    }

    /// The index that a voter must have reached if it may lag by `age`. It need not be further than its leader, because
    /// an entry that takes long to apply holds up every replica.
    private func due(_ age: Duration, under leader: ReportSurvey.Leader) -> UInt64 {
        let applied = survey.replica(of: key, on: leader.node)?.applied ?? 0
        return min(applied, history.committed(age, before: survey.began) ?? applied - min(applied, Limits.transferLag))
    }
}

extension NodeState {
    /// What this node knows about the other voters of the groups that it leads.
    var followerReports: [NodeReport.Follower] {
        groups.keys.flatMap { key -> [NodeReport.Follower] in
            guard groups[key].isEstablishedLeader, let status = groups[key].replica?.raft.status else { return [] }
            return status.followers.filter { $0.id != status.leader && status.configuration.isVoter($0.id) }.map {
                NodeReport.Follower(
                    group: key, replica: $0.id, match: $0.match.rawValue,
                    isSilent: $0.silence > Limits.voterLag.log, needsSnapshot: $0.needsSnapshot)
            }
        }
    }

    /// Notes what the groups that are led here have committed, and whether this node has caught up since its start.
    /// Runs once in each ``Limits/announcementInterval``.
    mutating func watchCommits() {
        for key in groups.keys where groups[key].isEstablishedLeader {
            guard let commit = groups[key].replica?.raft.commit else { continue }
            commits[key].note(commit.rawValue, at: agenda.now.monotonic)
        }
        hasCaughtUp = startupObstacles.isEmpty
    }

    var startupObstacles: [String] {
        guard !hasCaughtUp else { return [] }
        guard let state = registry.member(identity.node)?.state, state != .joining, state != .lost else {
            return ["this node is not an active member yet"]
        }
        let behind = groups.keys.filter(isCatchingUp)
        var reasons: [String] = behind.contains(.registry) ? ["this node has not caught up with the registry"] : []
        let shards = behind.filter { $0 != .registry }.map { "\($0.number)" }
        if !shards.isEmpty {
            reasons.append("this node has not caught up with shards " + shards.joined(separator: ", "))
        }
        return reasons
    }

    /// Whether the group counts on this node, or soon will, and its replica lacks what was committed a moment ago.
    private func isCatchingUp(at key: GroupKey) -> Bool {
        let status = groups[key].replica?.raft.status
        let votes = (groups[key].replica?.raft).map { $0.configuration.isVoter($0.id) } ?? false
        guard votes || ring.target(of: key).nodes.contains(identity.node) else { return false }
        if groups[key].isEstablishedLeader { return false }
        guard let status, status.leader != nil,
            let due = commits[key].committed(Limits.voterLag.log, before: now.monotonic)
        else { return true }
        return status.applied.rawValue < due
    }
}
