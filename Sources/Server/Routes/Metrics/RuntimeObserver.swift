import Coordinator
import HashRing
import Logging
import Metrics
import ShardMessages
import ShardStore
import Synchronization
import Values

/// Collects the runtime's statistics, alarms, current settings and fatal fault for the rest of the node.
package final class RuntimeObserver: Sendable {
    private struct State {
        var settings = ClusterSettings()
        var fault: (any Error)?
        /// The latest damage of each group, oldest first.
        var damage: [(group: GroupKey, error: any Error)] = []
        var log = LogFigures()
        var shards: [ShardID: StoreCost] = [:]
        /// The totals of closed shard files.
        var closed = StoreCost()
        var shardCheckpoints: UInt64 = 0
        var results = 0
    }

    /// The counters of one shard file since it was opened.
    private struct StoreCost {
        var statements: UInt64 = 0
        var rows: UInt64 = 0

        static func + (left: StoreCost, right: StoreCost) -> StoreCost {
            StoreCost(statements: left.statements + right.statements, rows: left.rows + right.rows)
        }
    }

    /// A checkpoint syncs the write-ahead file, the database and its checksums.
    private static let fsyncsPerCheckpoint: UInt64 = 3

    private let state = Mutex(State())
    private let logger: Logger
    /// Whether any damage stops the node. The node of `dmcheck check` has no operator who would see a finding.
    private let stopsAtDamage: Bool
    /// Yields the fatal fault, if one occurs.
    package let faults: AsyncStream<any Error>
    private let faulted: AsyncStream<any Error>.Continuation
    private let bursts: Counter
    private let transactions: Counter
    private let entries: Counter
    private let bytes: Counter
    private let alarms: Counter

    package init(logger: Logger, metrics: any MetricsFactory, stopsAtDamage: Bool = false) {
        self.stopsAtDamage = stopsAtDamage
        self.logger = logger
        (faults, faulted) = AsyncStream.makeStream(bufferingPolicy: .bufferingOldest(1))
        bursts = Counter(label: "dmcheck_coordinator_inputs_total", factory: metrics)
        transactions = Counter(label: "dmcheck_log_transactions_total", factory: metrics)
        entries = Counter(label: "dmcheck_log_entries_total", factory: metrics)
        bytes = Counter(label: "dmcheck_log_bytes_total", factory: metrics)
        alarms = Counter(label: "dmcheck_alarms_total", factory: metrics)
    }

    /// The settings in force, for limits that are kept outside the coordinator.
    package var settings: ClusterSettings { state.withLock { $0.settings } }

    /// The fault that ends the node, if there is one.
    package var firstFault: (any Error)? { state.withLock { $0.fault } }

    package func settingsChanged(_ settings: ClusterSettings) { state.withLock { $0.settings = settings } }

    /// Says when an upgrade has changed the operator's settings.
    package func registryChanged(from before: Registry, to after: Registry) {
        guard before.version > 0, before.stateVersion < StateVersion.safeDefaults,
            after.stateVersion >= StateVersion.safeDefaults
        else { return }
        logger.notice(
            "the upgrade has set enrollment=invite, and trust=sampled for every service; registered clients and verdicts stay"
        )
    }

    package func burst(_ count: Int) { bursts.increment(by: count) }

    /// Records one log transaction, which is one fsync. `figures` are the totals since the log was opened.
    package func logged(entries count: Int, bytes size: Int, figures: LogFigures) {
        transactions.increment()
        entries.increment(by: count)
        bytes.increment(by: size)
        state.withLock { $0.log = figures }
    }

    /// Records an applied batch. `results` is an increment; `statements` and `rows` are totals of the open file.
    package func applied(_ shard: ShardID, results: Int, statements: UInt64, rows: UInt64) {
        state.withLock { state in
            state.results += results
            // A lower total means that the file was replaced. Keep its counts, so that the sums never decrease.
            if let last = state.shards[shard], last.statements > statements { state.closed = state.closed + last }
            state.shards[shard] = StoreCost(statements: statements, rows: rows)
        }
    }

    /// A shard's file was checkpointed.
    package func checkpointed() { state.withLock { $0.shardCheckpoints += 1 } }

    /// Remembers the error if it is damage, and then returns a description of it.
    package func noteDamage(_ error: any Error, of group: GroupKey) -> String? {
        guard case StoreError.corrupt(let file, let detail) = error else { return nil }
        state.withLock { $0.damage = $0.damage.filter { $0.group != group } + [(group, error)] }
        if stopsAtDamage { fail(error) }
        return "\(file): \(detail)"
    }

    /// The latest damage of that group, or of any group.
    package func damage(of group: GroupKey? = nil) -> (any Error)? {
        state.withLock { $0.damage.last { group == nil || $0.group == group }?.error }
    }

    package func snapshotFailed(of shard: ShardID, _ error: any Error) {
        logger.warning("a snapshot could not be taken", metadata: ["shard": "\(shard)", "error": "\(error)"])
    }

    package func digestFailed(of shard: ShardID, _ error: any Error) {
        logger.warning("a digest could not be taken", metadata: ["shard": "\(shard)", "error": "\(error)"])
    }

    /// Storage counters since the process started.
    package var storeFigures: StoreFigures {
        state.withLock { state in
            let checkpoints = state.log.checkpoints + state.shardCheckpoints
            let shards = state.shards.values.reduce(state.closed, +)
            return StoreFigures(
                statements: Int64(state.log.statements + shards.statements),
                rows: Int64(state.log.rows + shards.rows),
                bytesWritten: ProcessDisk.bytesWritten(),
                fsyncs: Int64(state.log.transactions + checkpoints * Self.fsyncsPerCheckpoint),
                results: Int64(state.results))
        }
    }

    package func raise(_ alarm: Alarm) {
        switch alarm {
        case .waitExceeded(let service, let oldest):
            logger.warning(
                "a task waits longer than its service allows",
                metadata: ["service": "\(service)", "oldest": "\(oldest.onCalendar.milliseconds)"]
            )
        case .atCapacity: logger.warning("the cluster is at its capacity, so volunteers wait for new leases")
        case .clockSkewed(let milliseconds):
            logger.error(
                "clock skew too large: until its clock is corrected, this node leads only if no other can",
                metadata: ["aheadMilliseconds": "\(milliseconds)"])
        case .clockSetBack(let latest, let now, let isHandled):
            let outcome: String =
                isHandled
                ? "work goes on by the new time, and sessions and invites have ended"
                : "nothing is leased until it reaches the latest record; correct it if it is wrong, or else upgrade all nodes"
            logger.warning(
                "the clock was set back: \(outcome)",
                metadata: ["clock": "\(now.text)", "latestRecord": "\(latest.text)"])
        case .diskStalled(let group):
            logger.error(
                "disk stalled: this node hands leadership to another replica if possible",
                metadata: ["group": "\(group)"])
        case .catchUpStalled(let group, let node, let seconds):
            logger.error(
                "a replica makes no progress: check the disks of both nodes and the network between them",
                metadata: ["group": "\(group)", "node": "\(node)", "seconds": "\(seconds)"])
        case .memberLost(let node):
            logger.warning(
                "a node has been dead too long: its replicas move if another node can take over",
                metadata: ["node": "\(node)"])
        case .storeFault(let shard):
            logger.error("a shard's store failed a query", metadata: ["shard": "\(shard)"])
        case .damaged(let group, let detail):
            logger.error(
                "found damage: the replica is replaced if a majority is healthy; otherwise see dmcheck node list",
                metadata: ["group": "\(group)", "damage": "\(detail)"])
        case .cannotContinue(let group):
            Task {
                // Wait a moment, so that the failed calls are answered before the node stops.
                try? await Task.sleep(for: .milliseconds(300))
                if let error = damage(of: group) { fail(error) }
            }
        case .outdatedFolder:
            logger.critical("this data folder is an old copy: the cluster has replaced its replicas since it was made")
        case .forgotten(let group, let index):
            logger.critical(
                "the log has lost entries that this node acknowledged",
                metadata: ["group": "\(group)", "through": "\(index)"])
        }
        alarms.increment()
    }

    /// Reports a fatal fault, which stops the node. A failed write is never retried, because the disk's state is
    /// unknown.
    package func fail(_ error: any Error) {
        state.withLock { if $0.fault == nil { $0.fault = error } }
        faulted.yield(error)
    }
}
