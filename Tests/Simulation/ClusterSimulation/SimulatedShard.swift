import HashRing
import PlantedFaults
import Shard
import ShardChecks
import ShardMessages
import Values

/// A shard's state machine: the real one or a test double.
package protocol SimulatedShard: AnyObject {
    /// The last entry applied.
    var appliedIndex: UInt64 { get }
    func apply(_ entries: [(index: UInt64, term: UInt64, command: [UInt8]?)]) throws -> AppliedBatch
    func query(_ query: Query, at moment: Timestamp?) throws -> QueryResult
    func summary() throws -> ShardSummary
    /// The applied state as the bytes of a file.
    func contents() throws -> [UInt8]
}

extension SimulatedShard {
    func query(_ query: Query) throws -> QueryResult { try self.query(query, at: nil) }
}

/// A factory for shard state machines.
package protocol SimulatedShardStore: AnyObject {
    /// Opens a state machine from the bytes of its file, or an empty one if `contents` is `nil`.
    func open(_ shard: ShardID, on node: NodeID, contents: [UInt8]?) throws -> any SimulatedShard
}

// MARK: The real state machine

extension ShardMachine: SimulatedShard {
    package func contents() throws -> [UInt8] { try snapshot() }
}

/// Opens the real state machines in memory. The simulated disk stores their contents.
package final class MachineShards: SimulatedShardStore {
    private static let keys = ShardKeys(tombstone: [UInt8](repeating: 7, count: 32)) { fnv(Array($0.folded.utf8)) }

    private let fault: PlantedFault?

    package init(fault: PlantedFault? = nil) { self.fault = fault }

    package func open(_ shard: ShardID, on node: NodeID, contents: [UInt8]?) throws -> any SimulatedShard {
        let machine =
            try contents.map { try ShardMachine(snapshot: $0, shard: shard, keys: Self.keys) }
            ?? ShardMachine(path: nil, shard: shard, keys: Self.keys)
        if let fault {
            machine.follow(fault)
        } else if !node.rawValue.isMultiple(of: 2) {
            // The check flushes more often than a real shard. The other replicas show that this hides nothing.
            machine.follow(RefusalCheck())
        }
        return machine
    }
}
