import HashRing
import Logging
import Synchronization

/// Divides `--memory` among the replicas that a node holds, and warns when they alone exceed it.
///
/// A node of a large cluster holds only a few of the shards, and these get the page caches of the others too. A cache
/// passes only between shards of one applier thread, because malloc reuses freed memory only within its thread's arena.
package final class MemoryBudget: Sendable {
    private struct Holdings: Sendable {
        var replicasByThread: [Int]
        var exceedBudget: Bool = false
    }

    /// In MiB.
    private let memory: Int
    private let cacheKiBByThread: [Int]
    private let holdings: Mutex<Holdings>
    private let logger: Logger

    /// The node counts as holding all `shards` until ``note(held:)`` is called.
    package init(_ configuration: NodeConfiguration, shards: Int, threads: Int, logger: Logger) {
        let shardsByThread = Self.count(ShardID.all(count: shards), byThreadOf: threads)
        memory = configuration.memory
        cacheKiBByThread = shardsByThread.map { $0 * configuration.cacheKiB(ofEach: shards) }
        holdings = Mutex(Holdings(replicasByThread: shardsByThread))
        self.logger = logger
    }

    package func cacheKiB(of shard: ShardID) -> Int {
        let thread = NodeThreads.applierIndex(of: shard, among: cacheKiBByThread.count)
        return cacheKiBByThread[thread] / max(1, holdings.withLock { $0.replicasByThread[thread] })
    }

    package func note(held shards: [ShardID]) {
        let needed = shards.count * NodeConfiguration.replicaKiB / 1024
        let current = Holdings(
            replicasByThread: Self.count(shards, byThreadOf: cacheKiBByThread.count), exceedBudget: needed > memory)
        let before = holdings.withLock { exchange(&$0, with: current) }

        guard current.exceedBudget, !before.exceedBudget else { return }
        logger.warning(
            "this node's replicas alone need more than --memory: allow for both, or add nodes; see Operating.md",
            metadata: ["replicas": "\(shards.count)", "replicasMiB": "\(needed)", "memoryMiB": "\(memory)"])
    }

    private static func count(_ shards: [ShardID], byThreadOf threads: Int) -> [Int] {
        var counts = Array(repeating: 0, count: threads)
        for shard in shards { counts[NodeThreads.applierIndex(of: shard, among: threads)] += 1 }
        return counts
    }
}
