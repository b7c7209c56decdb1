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
        guard let configuration = groups[key].raft?.configuration, groups[key].opening == 0 else { return }
        groups[key].retention.checkpoint = index
        groups[key].retention.configuration = configuration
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
            guard let base = groups[key].raft?.log.base.index else { continue }
            for (replica, claim) in groups[key].retention.claims where claim.position < base {
                guard registry.node(of: replica, in: key).map(peers.isConnected) == true else {
                    continue
                }
                groups[key].retention.claims[replica] = LogRetention.Claim(position: base)
            }
        }
    }

    /// Takes the other replicas' positions from their nodes' reports. An entry is applied only when it is on the disk.
    mutating func noteProgress(in survey: ReportSurvey) {
        for key in groups.keys where groups[key].keepsCheckpointedEntries {
            for holder in registry.replicas(of: key) where holder.node != identity.node {
                guard let replica = survey.replica(of: key, on: holder.node), replica.id == holder.id else { continue }
                groups[key].retention.note(holder.id, has: LogIndex(replica.applied))
            }
            compactLog(at: key)
        }
    }

    private mutating func compactLog(at key: GroupKey) {
        let needed = claims(at: key).map(\.claim.position).min()
        groups[key].compactShardLog(keepingAfter: needed, rules: rules, in: &agenda)
    }

    /// The claims that keep checkpointed entries in the shard's log, and are within their bounds.
    private mutating func claims(at key: GroupKey) -> [(node: NodeID, claim: LogRetention.Claim)] {
        guard let status = groups[key].raft?.status else { return [] }
        let holders = registry.replicas(of: key)
        let patience = Duration.seconds(registry.settings.replaceAfterSeconds) + Limits.returnGrace
        var retention = groups[key].retention
        defer { groups[key].retention = retention }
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
                let bytes = groups[key].raft?.log.cost(after: claim.position) ?? 0
                missed[node, default: 0] += bytes
                most = max(most, bytes)
            }
            kept += most
        }
        guard kept > identity.keptLogBytes, let node = missed.max(by: { ($0.value, $0.key) < ($1.value, $1.key) })?.key
        else { return }
        for key in groups.keys.dropFirst() {
            guard let replica = registry.replica(of: key, on: node),
                let claim = groups[key].retention.claims[replica], !claim.isBeingFed,
                let last = groups[key].raft?.log.last, claim.position < last
            else { continue }
            groups[key].retention.claims[replica]?.isOverBudget = true
        }
    }

    /// The nodes for which the clients must wait, because the log that is held for their copies would soon exceed its
    /// bound. Those copies would have to begin again, and might never end (I13).
    var receiversOfSlowCopies: [NodeID] {
        let copied = groups.keys.filter {
            !groups[$0].catchUps.promisingCopies.isEmpty && groups[$0].keepsCheckpointedEntries
        }
        guard copied.reduce(0, { $0 + groups[$1].checkpointedBytes }) > identity.mostLogBytes / 2 else { return [] }
        return copied.flatMap { key in
            groups[key].catchUps.promisingCopies.compactMap { registry.node(of: $0, in: key) }
        }
    }

    /// Bounds the memory that slow replicas and copies can take. The largest logs drop all that their files hold.
    private mutating func limitAllBytes(of keeping: [GroupKey]) {
        var logs = keeping.map { (bytes: groups[$0].checkpointedBytes, key: $0) }.sorted { $0 < $1 }
        var total = logs.reduce(0) { $0 + $1.bytes }
        while total > identity.mostLogBytes, let largest = logs.popLast() {
            total -= largest.bytes
            groups[largest.key].catchUps.releaseLog()
            groups[largest.key].compactShardLog(keepingAfter: nil, rules: rules, in: &agenda)
        }
    }
}

extension HostedGroup {
    fileprivate var keepsCheckpointedEntries: Bool {
        guard let base = raft?.log.base.index else { return false }
        return base < retention.checkpoint && opening == 0
    }

    /// The size of the entries that the log keeps only for other replicas.
    fileprivate var checkpointedBytes: Int {
        guard let log = raft?.log else { return 0 }
        return (log.cost(after: log.base.index) ?? 0) - (log.cost(after: retention.checkpoint) ?? 0)
    }

    fileprivate mutating func compactShardLog(
        keepingAfter needed: LogIndex?, rules: any NodeRules, in agenda: inout Agenda
    ) {
        guard let status = raft?.status else { return }
        let held = (raft?.log).flatMap { rules.holdsLogForCopy ? catchUps.held(in: $0, for: status.followers) : nil }
        let durable = min(retention.checkpoint, status.applied)
        compact(through: min(durable, needed ?? durable, held ?? durable), retention.configuration, in: &agenda)
    }

    /// Compacts the registry's log after its image has become durable. A few entries are kept for lagging followers.
    mutating func handleImage(at index: LogIndex, in agenda: inout Agenda) {
        guard index.rawValue > Limits.registryEntriesKept, let configuration = raft?.configuration else { return }
        compact(through: LogIndex(index.rawValue - Limits.registryEntriesKept), configuration, in: &agenda)
    }

    private mutating func compact(through index: LogIndex, _ configuration: Configuration, in agenda: inout Agenda) {
        guard let base = raft?.log.base.index, installing == nil, index > base else { return }
        raft?.compact(through: index)
        agenda.emit(.compact(key, through: index, configuration))
    }
}
