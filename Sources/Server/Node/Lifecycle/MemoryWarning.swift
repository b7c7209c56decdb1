import Logging

/// Warns when a node comes to hold so many replicas that they alone exceed `--memory`.
package struct MemoryWarning: Sendable {
    private let memory: Int
    private let logger: Logger
    private var isExceeded: Bool = false

    /// - Parameter memory: in MiB.
    package init(memory: Int, logger: Logger) {
        self.memory = memory
        self.logger = logger
    }

    package mutating func note(replicas: Int) {
        let needed = replicas * NodeConfiguration.replicaKiB / 1024
        defer { isExceeded = needed > memory }
        guard needed > memory, !isExceeded else { return }
        logger.warning(
            "this node's replicas alone need more than --memory: allow for both, or add nodes; see Operating.md",
            metadata: ["replicas": "\(replicas)", "replicasMiB": "\(needed)", "memoryMiB": "\(memory)"])
    }
}
