import Consensus
import Coordinator
import HashRing
import Shard

extension SimulatedNode {
    /// What its replica of the shard has applied so far; `nil` if it has none.
    package func copy(of shard: ShardID) throws -> [UInt8]? { try process?.appliers[shard]?.machine?.contents() }

    /// Does to the stopped node what `shard recover` does, if its replicas had fallen behind at these copies.
    ///
    /// - Parameter isPrepared: `false` plants a fault: the copies are used as they are.
    package func recover(from copies: [ShardID: [UInt8]], isPrepared: Bool = true) throws {
        let step: UInt64 = 1 << 20
        var machines: [ShardID: ShardMachine] = [:]
        for (shard, copy) in copies {
            let machine: any SimulatedShard = try cluster.store.open(shard, on: identity.node, contents: copy)
            _ = try machine.apply([(machine.appliedIndex + step, 0, nil)])
            machines[shard] = machine as? ShardMachine
        }
        if isPrepared { try ShardMachine.recover(machines, shardCount: cluster.design.shardCount) }
        for (shard, machine) in machines {
            let log: SimulatedLog = valid(disk.logs[.shard(shard)])
            let contents: [UInt8] = try machine.contents()
            disk.files[ShardFileName(shard: shard, generation: log.generation)] = ShardFileContents(
                committed: contents, durable: contents)
            let mark = LogMark(index: LogIndex(machine.appliedIndex), term: Term(log.hardState.term.rawValue + step))
            disk.continueAlone(.shard(shard), after: mark)
        }
    }
}
