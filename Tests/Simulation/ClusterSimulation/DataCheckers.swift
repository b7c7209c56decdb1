import Consensus
import Coordinator
import CrawlModel
import HashRing
import ShardMessages
import Values

// MARK: Users

/// Checks that added users exist (I2) and deleted users do not (I5).
struct UserChecker {
    private let findings: Findings
    private var present: Set<ScreenName> = []

    init(_ findings: Findings) { self.findings = findings }

    mutating func observe(_ entry: AppliedEntry) {
        switch (entry.command, entry.outcome) {
        // The workload of accounts has an audit of its own.
        case (.addUsers(let references, _, _), _) where references.allSatisfy({ SimulatedPlatform.has($0.screenName) }):
            break
        case (.deleteUser(let name), _) where SimulatedPlatform.has(name): break
        case (.addUsers(let references, _, _), .added(let counts)):
            let new = Set(references.map(\.screenName)).subtracting(present)
            if counts.added < new.count {
                findings.report("I5: \(new.count - counts.added) deleted users were there when they were added again")
            } else if counts.added > new.count {
                findings.report("I2: \(counts.added - new.count) users that had been added were not there")
            }
            present.formUnion(new)
        // Discovery adds the users of the crawl, which checks them itself.
        case (.deleteUser(let name), _) where Island.contains(name.folded): break
        // Datasets add and check theirs too.
        case (.deleteUser(let name), _) where DatasetModel.isMember(name): break
        case (.deleteUser(let name), .done), (.deleteUser(let name), .nameDeleted):
            if present.remove(name) == nil {
                findings.report("I5: \(name) existed when it was deleted, but was never added")
            }
        case (.deleteUser(let name), .refused(.unknownUser)), (.deleteUser(let name), .refused(.possiblyListed)):
            if present.contains(name) { findings.report("I2: \(name) was added, but its deletion did not find it") }
        default: break
        }
    }
}

// MARK: Replicas

/// Checks changes of replicas: a replica id is never reused on another node, a learner becomes a voter only after it
/// has caught up, and a member is removed only when it holds no replica.
struct ReplicaChecker {
    private struct ReplicaKey: Hashable {
        let group: GroupKey
        let replica: ReplicaID
    }

    /// A learner that is promoted must have stored everything that was committed this long ago.
    private static let lag = Duration.seconds(5)

    private let findings: Findings
    /// The node on which each replica was created.
    private var origins: [ReplicaKey: Int] = [:]
    private var voters: Set<ReplicaKey> = []
    /// The applied index of each shard, sampled once per second.
    private var progress: [ShardID: [(time: Duration, index: UInt64)]] = [:]

    init(_ findings: Findings) { self.findings = findings }

    mutating func note(_ index: LogIndex, of shard: ShardID, at time: Duration) {
        if let last = progress[shard]?.last, time - last.time < .seconds(1) { return }
        progress[shard, default: []].append((time, index.rawValue))
    }

    mutating func observe(_ effect: Effect, of node: SimulatedNode) {
        switch effect {
        case .persist(_, let write):
            if let replica = write.create { checkCreation(ReplicaKey(group: write.group, replica: replica), on: node) }
            for entry in write.entries {
                guard case .configuration(let configuration) = entry.payload else { continue }
                for replica in configuration.voters {
                    checkPromotion(ReplicaKey(group: write.group, replica: replica), in: node.cluster)
                }
            }
        case .registryChanged(let registry):
            for replica in registry.replicas where registry.member(replica.node) == nil && registry.version > 0 {
                findings.report(
                    "\(node.cluster.name(of: replica.node)) was removed, but still has a replica of \(replica.group)")
            }
        default: break
        }
    }

    /// A voter that has lost its state must never vote again, so a new replica needs a new id.
    private mutating func checkCreation(_ name: ReplicaKey, on node: SimulatedNode) {
        if let origin = origins[name], origin != node.number {
            findings.report(
                "I2: replica \(name.replica) of \(name.group) begins at \(node.identity.name) without the state that it "
                    + "had at \(node.cluster.nodes[origin].identity.name)")
        }
        origins[name] = node.number
    }

    private mutating func checkPromotion(_ name: ReplicaKey, in cluster: SimulatedCluster) {
        guard name.replica != Layout.firstReplica, voters.insert(name).inserted, case .shard(let shard) = name.group
        else { return }
        let node = cluster.nodes.first { $0.disk.logs[name.group]?.replica == name.replica }
        let stored = node?.disk.logs[name.group]?.last.rawValue ?? 0
        let due = progress[shard]?.last { $0.time <= cluster.time - Self.lag }?.index ?? 0
        if stored < due {
            findings.report(
                "I2: \(node?.identity.name ?? "nobody") is given a vote in \(name.group) with \(stored) of \(due) entries"
            )
        }
    }
}
