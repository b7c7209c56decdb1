import Logging
import Synchronization

/// Divides `--memory` among the replicas that a node holds, and warns when they alone exceed it.
///
/// A node of a large cluster holds only a few of the shards, so each of them gets a larger page cache.
package final class MemoryBudget: Sendable {
    private let configuration: NodeConfiguration
    private let logger: Logger
    private let replicas: Atomic<Int>
    private let isExceeded: Atomic<Bool> = Atomic(false)

    /// - Parameter replicas: how many to expect until ``note(replicas:)`` is called.
    package init(_ configuration: NodeConfiguration, replicas: Int, logger: Logger) {
        self.configuration = configuration
        self.replicas = Atomic(replicas)
        self.logger = logger
    }

    /// The page cache of each replica. The appliers read it on their own threads.
    package var cacheKiB: Int { configuration.cacheKiB(ofEach: max(1, replicas.load(ordering: .relaxed))) }

    package func note(replicas count: Int) {
        replicas.store(count, ordering: .relaxed)

        let (needed, memory) = (count * NodeConfiguration.replicaKiB / 1024, configuration.memory)
        let wasExceeded = isExceeded.exchange(needed > memory, ordering: .relaxed)
        guard needed > memory, !wasExceeded else { return }
        logger.warning(
            "this node's replicas alone need more than --memory: allow for both, or add nodes; see Operating.md",
            metadata: ["replicas": "\(count)", "replicasMiB": "\(needed)", "memoryMiB": "\(memory)"])
    }
}
