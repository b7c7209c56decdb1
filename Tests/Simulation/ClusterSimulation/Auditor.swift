import Coding
import Consensus
import Coordinator
import HashRing
import ShardMessages
import Values

/// Checks the invariants against every entry that a shard applies, in committed order.
///
/// The first time any replica applies an entry, it goes to the checkers, each of which keeps its own model of the
/// state. Every later application of that entry must have the same outcome.
final class Auditor {
    /// A log entry and its outcome.
    private struct Record {
        var entry: CommittedEntry
        var outcome: Outcome?
        /// The node that applied it.
        var node: String
    }

    /// Milliseconds by which an entry's stamp may be ahead of the true time: twice the allowed clock skew of 500 ms,
    /// plus the drift until skew is detected.
    private static let stampTolerance: Int64 = 2_000

    private let findings: Findings
    /// The number of distinct entries applied.
    private(set) var entries = 0

    /// Whether most clocks are right, and have been for long enough. Otherwise no check relies on a stamp.
    var trustsClocks: Bool = true

    private var leases: LeaseChecker
    private var slots: SlotChecker
    private var clients = StatisticsChecker()
    private var credentials: CredentialChecker
    private var users: UserChecker
    private var discovery: DiscoveryChecker
    private var replicas: ReplicaChecker
    /// The complete log of each shard.
    private var logs: [ShardID: [Record]] = [:]
    private var times: [ShardID: Timestamp] = [:]

    init(_ findings: Findings) {
        self.findings = findings
        leases = LeaseChecker(findings)
        slots = SlotChecker(findings)
        users = UserChecker(findings)
        discovery = DiscoveryChecker(findings)
        credentials = CredentialChecker(findings)
        replicas = ReplicaChecker(findings)
    }

    /// Starts observing the cluster.
    func watch(_ cluster: SimulatedCluster) {
        cluster.onApply = { [unowned self, unowned cluster] shard, node, entry, batch in
            observe(shard, entry, batch, at: node.identity.name, cluster.time)
        }
        let others = cluster.onEffect
        cluster.onEffect = { [unowned self] effect, node in
            others(effect, node)
            replicas.observe(effect, of: node)
        }
    }

    /// Every entry of the shard so far.
    func log(of shard: ShardID) -> [CommittedEntry] { (logs[shard] ?? []).map(\.entry) }

    func lastIndex(of shard: ShardID) -> UInt64 { UInt64(logs[shard]?.count ?? 0) }

    /// Handles an entry that a replica has applied.
    private func observe(
        _ shard: ShardID, _ entry: CommittedEntry, _ batch: AppliedBatch, at node: String, _ now: Duration
    ) {
        let index = Int(entry.index.rawValue)
        let outcome = batch.outcomes.first?.outcome
        let known = logs[shard]?.count ?? 0
        if index <= known { return compare(Record(entry: entry, outcome: outcome, node: node), at: index, of: shard) }
        guard index == known + 1 else {
            return findings.report(
                "shard \(shard): \(node) applies entry \(index), but no replica has applied \(known + 1)")
        }
        logs[shard, default: []].append(Record(entry: entry, outcome: outcome, node: node))
        entries += 1
        replicas.note(entry.index, of: shard, at: now)
        guard let outcome, let bytes = entry.command, let envelope = try? CommandEnvelope(encoded: bytes) else {
            return
        }
        let time = max(times[shard] ?? envelope.stamp, envelope.stamp)
        times[shard] = time
        let trueTime = WallClock().reading(after: now).inEra(time.era)
        if trustsClocks { checkStamp(time, trueTime, entry.index, of: shard) }
        runCheckers(
            AppliedEntry(
                shard: shard, term: entry.term, command: envelope.command, outcome: outcome,
                emitted: batch.emitted.map(\.event),
                time: time,
                trueTime: trueTime, isTimeTrusted: trustsClocks))
    }

    private func runCheckers(_ entry: AppliedEntry) {
        slots.observe(entry, wasGranted: leases.wasGranted)
        clients.observe(entry, wasGranted: leases.wasGranted)
        users.observe(entry)
        if case .discovery(let command) = entry.command { discovery.observe(command, entry.outcome, in: entry.shard) }
        credentials.observe(entry)
        leases.observe(entry)
    }

    /// I8: an entry and its outcome are the same on every replica.
    private func compare(_ record: Record, at index: Int, of shard: ShardID) {
        guard let first = logs[shard]?[index - 1] else { return }
        if first.entry.term != record.entry.term || first.entry.command != record.entry.command {
            findings.report("I8: entry \(index) of shard \(shard) differs between \(first.node) and \(record.node)")
        } else if first.outcome != record.outcome {
            findings.report(
                "I8: entry \(index) of shard \(shard) gave \(String(describing: first.outcome)) at \(first.node), "
                    + "but \(String(describing: record.outcome)) at \(record.node)")
        }
    }

    /// I6: a node with a wrong clock must not stamp entries. A stamp in the future would delay all later deadlines.
    private func checkStamp(_ stamp: Timestamp, _ trueTime: Timestamp, _ index: LogIndex, of shard: ShardID) {
        let ahead = stamp.milliseconds - trueTime.milliseconds
        if ahead > Self.stampTolerance {
            findings.report("I6: entry \(index) of shard \(shard) is stamped \(ahead) ms in the future")
        }
    }

    // MARK: Queries

    /// The number of leases granted.
    var grants: Int { leases.grants }

    /// Checks I10 on a healthy cluster, including shards that write no entries.
    func auditExpiry(at time: Duration, servingSince recovery: Duration) {
        for lease in leases.overdue(
            at: WallClock().reading(after: time), servingSince: WallClock().reading(after: recovery))
        {
            findings.report("I10: \(lease) is live long after its grace period, on a healthy cluster")
        }
    }

    /// Compares a client's record with the model. `isSettled` means that its home has had time to receive all events.
    func differences(_ client: ClientRecord, isSettled: Bool) -> [String] {
        clients.differences(client, held: leases.held(by: client.id), isSettled: isSettled)
    }
}

/// A decoded log entry with its outcome, as the checkers receive it.
struct AppliedEntry {
    let shard: ShardID
    /// The term in which it was proposed.
    let term: Term
    let command: Command
    let outcome: Outcome
    let emitted: [OutboxEvent]
    /// The shard's time: the greatest stamp so far.
    let time: Timestamp
    /// The true time at which the first replica applied it.
    let trueTime: Timestamp
    let isTimeTrusted: Bool
}

/// The first 20 violations found in a run.
package final class Findings {
    package private(set) var list: [String] = []

    package init() {}

    package var isEmpty: Bool { list.isEmpty }

    package func report(_ finding: String) {
        if list.count < 20 { list.append(finding) }
    }
}
