import Coding
import Consensus
import HashRing
import ShardMessages
import Values

// How a node finds that one of its replicas differs from the others, and how a damaged replica is replaced.
//
// The replica stops, and its node removes it from the registry. The group's leader then adds a replica with a new id, as
// it does for a new node. Nothing is deleted before the group has committed an entry without the damaged replica.

/// Damage in a file of this node.
package struct FoundDamage: Hashable, Sendable {
    package enum Severity: Sendable {
        /// A background check has found it. The replica works as long as nobody reads the damaged page.
        case latent
        /// A query or a copy has failed. The replica can still apply entries.
        case failedRead
        /// The replica cannot continue.
        case unusable
    }

    /// The shard of the file. The registry stands for `node.db`, on which all replicas of the node depend.
    package var group: GroupKey
    /// The generation of the shard's file.
    package var generation: UInt64
    package var severity: Severity
    /// The file and what is wrong with it.
    package var detail: String

    package init(_ group: GroupKey, generation: UInt64 = 0, _ severity: Severity, detail: String) {
        self.group = group
        self.generation = generation
        self.severity = severity
        self.detail = detail
    }
}

extension NodeState {
    mutating func handleDamage(_ damage: FoundDamage) {
        let key = damage.group
        guard groups.has(key), let replica = groups[key].life.activeID,
            damage.group == .registry || damage.generation == groups[key].generation
        else { return }
        if groups[key].life.damagedID == nil { noteFinding(damage.detail, at: key) }
        groups[key].noteDamage()
        switch damage.severity {
        case .latent: break
        case .failedRead where !hasConnectedMajority(besides: replica, at: key):
            // Keep the replica: the group needs its vote, and most calls still work. Hand over the leadership, because
            // another replica may be able to read the page.
            if let next = successor(at: key) {
                groups[key].withReplica { $0.transferLeadership(to: next, in: &agenda) }
            }
        case .unusable where registry.replicas(of: damage.group).count <= 1:
            groups[key].withReplica { $0.loseAwaited(as: .fault, in: &agenda) }
            agenda.raise(.cannotContinue(damage.group))
        case .failedRead, .unusable: stopReplica(at: key)
        }
    }

    mutating func noteFinding(_ detail: String, at key: GroupKey) {
        groups[key].finding = (detail, now.monotonic)
        agenda.raise(.damaged(key, detail: detail))
    }

    var findings: [NodeReport.Finding] {
        groups.compactMap { group in
            let isReplaced: Bool = group.life.damagedID == nil && !group.digests.isDisputed
            guard let finding = group.finding, !isReplaced || now.monotonic - finding.time < Limits.findingLifetime
            else { return nil }
            return NodeReport.Finding(group: group.key, detail: finding.detail, isReplaced: isReplaced)
        }
    }

    private func hasConnectedMajority(besides own: ReplicaID, at key: GroupKey) -> Bool {
        guard let status = groups[key].replica?.raft.status else { return false }
        // Only the leader can notice that a replica has stopped while its node is still connected.
        let silent: [ReplicaID] = status.followers.filter { !$0.isActive }.map(\.id) + [own]
        return status.configuration.hasQuorum { replica in
            !silent.contains(replica)
                && registry.node(of: replica, in: key).map(peers.isConnected) == true
        }
    }

    private mutating func stopReplica(at key: GroupKey) {
        if let next = successor(at: key), let raft = groups[key].replica?.raft {
            // Tell the successor to campaign now, so that the group need not wait for the election timeout.
            let order = Consensus.Message(from: raft.id, to: next, term: raft.term, body: .campaignNow)
            peers.post([order], of: key, registry: registry)
        }
        if groups[key].leaderState != .following { stepDown(at: key) }
        groups[key].stopReplica(in: &agenda)
    }

    // MARK: Periodic work

    /// Starts the digests that are due, and notices replicas whose logs have diverged. Runs once in each
    /// ``Limits/announcementInterval``.
    ///
    /// - Returns: whether a comparison or a replacement needs the reports of the other nodes.
    mutating func watchIntegrity() -> Bool {
        guard requests.ending == .none, registry.members.count > 1 else { return false }
        var needsReports: Bool = false
        let isDigesting = groups.contains { $0.digests.running != nil }
        for key in groups.keys {
            requestDigestIfDue(at: key, isDigesting: isDigesting)
            noteDivergence(at: key)
            if isComparisonDue(at: key) || groups[key].life.damagedID != nil { needsReports = true }
        }
        return needsReports
    }

    /// A node cannot replace its replica of the registry alone. It keeps running until all its replicas can be spared.
    private mutating func noteDivergence(at key: GroupKey) {
        guard let index = groups[key].replica?.raft.diverged else { return }
        let detail = "its entry \(index) differs from the leader's, as after a rollback of several machines"
        handleDamage(
            FoundDamage(
                key, generation: groups[key].generation, key == .registry ? .latent : .unusable, detail: detail))
    }

    /// Stops this node if the cluster knows it by a later replica of the registry. Its folder is then a copy from before
    /// a ``RejoinCall``, and no group would ever send its replicas anything.
    mutating func checkFolder(against contacts: Contacts) {
        guard let own = groups[.registry].life.activeID,
            let known = contacts.members.first(where: { $0.node == identity.node })?.replica, known > own
        else { return }
        agenda.raise(.outdatedFolder)
    }

    private mutating func isComparisonDue(at key: GroupKey) -> Bool {
        groups[key].digests.isComparisonDue(at: agenda.now.monotonic) && groups[key].isActive
    }

    /// No digest is begun while this node computes another one, which bounds the load.
    private mutating func requestDigestIfDue(at key: GroupKey, isDigesting: Bool) {
        let due: Duration =
            groups[key].digests.nextDigest
            ?? now.monotonic + Limits.firstDigest.delay + Limits.firstDigest.spacing * key.number
        groups[key].digests.nextDigest = due
        guard due <= now.monotonic, case .shard(let shard) = key, servesHere(shard),
            registry.replicas(of: .shard(shard)).count > 1, !isDigesting
        else { return }
        groups[key].digests.nextDigest = now.monotonic + Limits.digestInterval.retry
        propose(.digest, to: shard)
    }

    mutating func handleSurvey(_ survey: ReportSurvey) {
        for key in groups.keys {
            if isComparisonDue(at: key) { compareDigest(at: key, with: survey) }
            guard let replica = groups[key].life.damagedID else { continue }
            switch key {
            case .registry:
                guard groups.keys.allSatisfy({ maySpareReplica(at: $0, survey) }), !handLeadershipOver() else {
                    continue
                }
                agenda.raise(.cannotContinue(.registry))
            case .shard(let shard):
                guard maySpareReplica(at: key, survey) else { continue }
                if let next = successor(at: key) {
                    groups[key].withReplica { $0.transferLeadership(to: next, in: &agenda) }
                } else {
                    stopReplica(at: key)
                    agenda.start(ReplicaRemoval(shard: shard, replica: replica))
                }
            }
        }
    }

    /// Whether this replica can be discarded: the other voters are a working majority and have an intact copy. If two damaged
    /// replicas still run, the one with the lower node id is replaced first.
    private func maySpareReplica(at key: GroupKey, _ survey: ReportSurvey) -> Bool {
        guard let configuration = survey.leadership(of: key)?.configuration else { return false }
        let voters = WorkingVoters(key, survey, in: self)
        let running: [Registry.Replica] = registry.replicas(of: key).filter {
            $0.node != identity.node && (voters.works($0.id) || voters.faults[$0.id] == .damaged)
                && survey.replica(of: key, on: $0.node)?.id == $0.id
        }
        let staying: [ReplicaID] = running.filter {
            !survey.isDamaged(key, at: $0.node) || $0.node > identity.node || !groups[key].isActive
        }.map(\.id)
        return configuration.hasQuorum(staying.contains) && running.contains { !survey.isDamaged(key, at: $0.node) }
    }

    private mutating func compareDigest(at key: GroupKey, with survey: ReportSurvey) {
        let holders: ArraySlice<Registry.Replica> = registry.replicas(of: key)
        let own: NodeReport.Digest? = survey.replica(of: key, on: identity.node)?.digest
        let digests: [NodeReport.Digest] = holders.compactMap { survey.replica(of: key, on: $0.node)?.digest }
            .filter { $0.index == own?.index }
        let majority: NodeReport.Digest? = digests.first { digest in digests.count { $0 == digest } > holders.count / 2
        }
        let isComplete: Bool = majority != nil || digests.count == holders.count
        groups[key].digests.noteComparison(isComplete: isComplete, at: agenda.now.monotonic)
        guard isComplete, let own else { return }
        if groups[key].digests.isDisputed, groups[key].life.damagedID == nil {
            groups[key].finding = nil
        }
        groups[key].digests.isDisputed = majority == nil
        guard own != majority else { return }
        let others: String = majority == nil ? "the other replicas, and no majority agrees" : "the majority"
        let detail: String = "the digest of shard \(key.number) at entry \(own.index) differs from that of \(others)"
        // Without a majority nobody knows which copy is right, so all of them are kept.
        guard majority != nil else { return noteFinding(detail, at: key) }
        handleDamage(FoundDamage(key, generation: groups[key].generation, .unusable, detail: detail))
    }
}

/// Removes a stopped replica from the registry, once its shard has committed an empty command without it. After a
/// failure, the next survey starts it again.
private struct ReplicaRemoval: Duty {
    enum Step { case committed, removed }

    let shard: ShardID
    let replica: ReplicaID

    func begin(in node: inout NodeContext) { node.propose(.touch([]), to: shard, then(.committed)) }

    func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        guard step == .committed, reply.loss == nil else { return node.end() }
        node.propose(.removeReplica(.shard(shard), replica), then(.removed))
    }
}

/// Readmits a member whose `node.db` is damaged, and answers with the registry.
///
/// The member has forgotten its votes and entries, so it must never act as one of its replicas again. They are all
/// removed, if every group commits without them. The member then starts like a new node, with a new replica of the registry.
package struct RejoinCall: CoordinatorCall, Operation {
    package typealias Answer = [UInt8]
    enum Step { case refreshed, committed, removed, added }

    /// The fingerprint of the key that the member has proved.
    let key: [UInt8]
    private var replicas: [Registry.Replica] = []
    private var outstanding: Int = 0

    package init(key: [UInt8]) { self.key = key }

    package func plan(for caller: Caller, in cluster: some ClusterFacts) -> Plan<[UInt8]> {
        Plan(self, as: nil, needs: .belowFloor())
    }

    var delivery: DeliveryOutcome { .unknown }
    /// The member may have asked another node since.
    var endsIfAbandoned: Bool { true }

    func begin(in node: inout NodeContext) { node.refreshRegistry(then(.refreshed)) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) throws(Refusal) {
        if step == .refreshed { try reply.expect(registry: .current) }
        guard let member = node.registry.members.first(where: { $0.key == key && !$0.isLeaving })?.node else {
            throw .forbidden("this node is not a member")
        }
        switch step {
        case .refreshed:
            // A delayed request must not remove the replicas that the member has received since.
            guard member != node.identity.node, !node.connectedPeers.contains(member) else {
                throw .conflict("this node still seems to be running")
            }
            replicas = node.registry.replicas.filter { $0.node == member }
            for case .shard(let shard) in replicas.map(\.group) {
                outstanding += 1
                node.propose(.touch([]), to: shard, then(.committed))
            }
            outstanding += 1
            node.wakeNow(then(.committed))
        case .committed:
            guard reply.loss == nil else { throw .conflict("a shard has no majority without this node") }
            outstanding -= 1
            guard outstanding == 0 else { return }
            for replica in replicas { node.propose(.removeReplica(replica.group, replica.id), then(.removed)) }
            outstanding = replicas.count + 1
            node.wakeNow(then(.removed))
        case .removed:
            guard reply.loss == nil else { throw reply.failure }
            outstanding -= 1
            if outstanding == 0 { node.propose(.addReplica(.registry, member), then(.added)) }
        case .added:
            try reply.expect(registry: .done)
            finish(node.registry.encoded(), in: &node)
        }
    }
}

extension Refusal {
    /// Whether the call failed because of an error in a shard's store.
    package var isStoreFault: Bool { self == Loss.fault.refusal }
}
