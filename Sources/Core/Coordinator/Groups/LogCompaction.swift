import Consensus
import HashRing
import ShardMessages
import Values

// When a replica's log drops the entries that its file holds.

/// What the other replicas of a shard still need from this replica's log (I19).
///
/// Every replica keeps those entries, because any voter may lead when an absent one returns. A leader knows how far its
/// followers are. The others learn it from the nodes' reports, which they ask for only while they keep something.
struct LogRetention: Sendable {
    /// Another replica's need for the entries after `position`.
    struct Claim: Sendable {
        /// The last entry that the replica is known to have.
        fileprivate(set) var position: LogIndex
        /// Since when it has kept the log from being compacted without making progress.
        fileprivate(set) var waitsSince: Duration?
        /// Whether its node has missed more bytes than this node keeps.
        fileprivate var isOverBudget: Bool = false
        /// Whether this replica leads, and is sending it the entries as fast as it takes them.
        fileprivate var isBeingFed: Bool = false
    }

    /// The shard's file is durable up to this index.
    fileprivate var checkpoint: LogIndex = .zero
    /// The configuration at `checkpoint`. A compaction must store no later one, because the file may fall back to there.
    fileprivate var configuration: Configuration = Configuration(voters: [])
    fileprivate var claims: [ReplicaID: Claim] = [:]

    /// Progress renews a claim.
    fileprivate mutating func note(_ replica: ReplicaID, has index: LogIndex) {
        if claims[replica].map({ index > $0.position }) ?? (index > .zero) { claims[replica] = Claim(position: index) }
    }
}

extension NodeState {
    /// Compacts a shard's log after its file has become durable up to `index`.
    mutating func handleCheckpoint(at index: LogIndex, of key: GroupKey) {
        guard groups[key].isOpen else { return }
        groups[key].withReplica { replica in
            replica.retention.checkpoint = index
            replica.retention.configuration = replica.raft.configuration
        }
        compactLog(at: key)
    }

    /// Ends the claims that exceed a bound, and compacts what nobody needs. An idle shard has no more checkpoints, so
    /// this is how its deleted names leave the log. Runs once in each ``Limits/announcementInterval``.
    ///
    /// - Returns: whether the reports of other nodes could free more.
    mutating func watchLogs() -> Bool {
        let keeping = groups.keys.filter { groups[$0].keepsCheckpointedEntries }
        limitKeptBytes(of: keeping)
        limitAllBytes(of: keeping)
        var needsReports = false
        for key in keeping {
            compactLog(at: key)
            guard groups[key].keepsCheckpointedEntries else { continue }
            if claims(at: key).contains(where: { peers.isConnected($0.node) }) { needsReports = true }
        }
        renewLapsedClaims()
        return needsReports
    }

    /// A replica whose claim the log has passed may have caught up since, and nobody would ask. So if its node is
    /// connected, it claims what is written from now on.
    private mutating func renewLapsedClaims() {
        for key in groups.keys {
            groups[key].withReplica { own in
                let base = own.raft.log.base.index
                for (replica, claim) in own.retention.claims where claim.position < base {
                    guard registry.node(of: replica, in: key).map(peers.isConnected) == true else { continue }
                    own.retention.claims[replica] = LogRetention.Claim(position: base)
                }
            }
        }
    }

    /// Takes the other replicas' positions from their nodes' reports. An entry is applied only when it is on the disk.
    mutating func noteProgress(in survey: ReportSurvey) {
        for key in groups.keys where groups[key].keepsCheckpointedEntries {
            for holder in registry.replicas(of: key) where holder.node != identity.node {
                guard let replica = survey.replica(of: key, on: holder.node), replica.id == holder.id else { continue }
                groups[key].withReplica { $0.retention.note(holder.id, has: LogIndex(replica.applied)) }
            }
            compactLog(at: key)
        }
    }

    private mutating func compactLog(at key: GroupKey) {
        let needed = claims(at: key).map(\.claim.position).min()
        groups[key].withReplica { [rules] in $0.compactShardLog(keepingAfter: needed, rules: rules, in: &agenda) }
    }

    /// The claims that keep checkpointed entries in the shard's log, and are within their bounds.
    private mutating func claims(at key: GroupKey) -> [(node: NodeID, claim: LogRetention.Claim)] {
        guard let status = groups[key].replica?.raft.status, var retention = groups[key].replica?.retention else {
            return []
        }
        let holders = registry.replicas(of: key)
        let patience = Duration.seconds(registry.settings.replaceAfterSeconds) + Limits.returnGrace
        defer { groups[key].withReplica { $0.retention = retention } }
        retention.claims = retention.claims.filter { known in holders.contains { $0.id == known.key } }
        var valid: [(node: NodeID, claim: LogRetention.Claim)] = []
        for holder in holders where holder.node != identity.node {
            let follower = status.followers.first { $0.id == holder.id }
            if let follower { retention.note(holder.id, has: follower.match) }
            // A replica that has not been heard since this node's start may need all that is left.
            var claim = retention.claims[holder.id] ?? LogRetention.Claim(position: status.base.index)
            defer { retention.claims[holder.id] = claim }
            guard claim.position >= status.base.index, claim.position < retention.checkpoint else { continue }
            let since = claim.waitsSince ?? now.monotonic
            claim.waitsSince = since
            claim.isBeingFed = follower?.isActive == true && now.monotonic - since < Limits.voterLag.log
            let missed = status.applied.rawValue - min(claim.position, status.applied).rawValue
            // The wait is measured anew after each start of this node, but `lost` is in the registry.
            let isLate = now.monotonic - since > patience || registry.member(holder.node)?.state == .lost
            if !isLate, !claim.isOverBudget, missed <= rules.entriesKeptForFollowers {
                valid.append((holder.node, claim))
            }
        }
        return valid
    }

    /// If the logs keep more than the node's memory allows, ends the claims of the node that has missed most.
    /// A follower that is being fed does not count: a snapshot would need the same entries, and the shard's file too.
    private mutating func limitKeptBytes(of keeping: [GroupKey]) {
        var kept = 0
        var missed: [NodeID: Int] = [:]
        for key in keeping {
            var most = 0
            for (node, claim) in claims(at: key) where !claim.isBeingFed {
                let bytes = groups[key].replica?.raft.log.cost(after: claim.position) ?? 0
                missed[node, default: 0] += bytes
                most = max(most, bytes)
            }
            kept += most
        }
        guard kept > identity.keptLogBytes, let node = missed.max(by: { ($0.value, $0.key) < ($1.value, $1.key) })?.key
        else { return }
        for key in groups.keys.dropFirst() {
            guard let replica = registry.replica(of: key, on: node),
                let claim = groups[key].replica?.retention.claims[replica], !claim.isBeingFed,
                let last = groups[key].replica?.raft.log.last, claim.position < last
            else { continue }
            groups[key].withReplica { $0.retention.claims[replica]?.isOverBudget = true }
        }
    }

    /// The nodes for which the clients must wait, because the log that is held for their copies would soon exceed its
    /// bound. Those copies would have to begin again, and might never end (I13).
    var receiversOfSlowCopies: [NodeID] {
        let copied = groups.keys
            .filter {
                groups[$0].keepsCheckpointedEntries && groups[$0].replica?.catchUps.promisingCopies.isEmpty == false
            }
            .compactMap { groups[$0].replica }
        guard copied.reduce(0, { $0 + $1.checkpointedBytes }) > identity.mostLogBytes / 2 else { return [] }
        return copied.flatMap { replica in
            replica.catchUps.promisingCopies.compactMap { registry.node(of: $0, in: replica.key) }
        }
    }

    /// Bounds the memory that slow replicas and copies can take. The largest logs drop all that their files hold.
    private mutating func limitAllBytes(of keeping: [GroupKey]) {
        var logs = keeping.map { (bytes: groups[$0].replica?.checkpointedBytes ?? 0, key: $0) }.sorted { $0 < $1 }
        var total = logs.reduce(0) { $0 + $1.bytes }
        while total > identity.mostLogBytes, let largest = logs.popLast() {
            total -= largest.bytes
            groups[largest.key].withReplica { [rules] replica in
                replica.catchUps.releaseLog()
                replica.compactShardLog(keepingAfter: nil, rules: rules, in: &agenda)
            }
        }
    }
}

extension HostedGroup {
    fileprivate var keepsCheckpointedEntries: Bool {
        guard isOpen, let replica else { return false }
        return replica.raft.log.base.index < replica.retention.checkpoint
    }
}

extension Replica {
    /// The size of the entries that the log keeps only for other replicas.
    fileprivate var checkpointedBytes: Int {
        (raft.log.cost(after: raft.log.base.index) ?? 0) - (raft.log.cost(after: retention.checkpoint) ?? 0)
    }

    fileprivate mutating func compactShardLog(
        keepingAfter needed: LogIndex?, rules: any NodeRules, in agenda: inout Agenda
    ) {
        let status = raft.status
        let held = rules.holdsLogForCopy ? catchUps.held(in: raft.log, for: status.followers) : nil
        let durable = min(retention.checkpoint, status.applied)
        compact(through: min(durable, needed ?? durable, held ?? durable), retention.configuration, in: &agenda)
    }

    /// Compacts the registry's log after its image has become durable. A few entries are kept for lagging followers.
    mutating func handleImage(at index: LogIndex, in agenda: inout Agenda) {
        guard index.rawValue > Limits.registryEntriesKept else { return }
        compact(through: LogIndex(index.rawValue - Limits.registryEntriesKept), raft.configuration, in: &agenda)
    }

    private mutating func compact(through index: LogIndex, _ configuration: Configuration, in agenda: inout Agenda) {
        guard installation == nil, index > raft.log.base.index else { return }
        raft.compact(through: index)
        // A leader has just released the entries that it held for spare voters.
        if raft.isLeader { touch(in: &agenda) }
        agenda.emit(.compact(key, through: index, configuration))
    }
}
