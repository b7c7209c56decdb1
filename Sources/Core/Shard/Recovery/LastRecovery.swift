import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// What a shard remembers of its last recovery from a copy that may have been behind.
struct LastRecovery: PackedRecord {
    /// How far a recovery advances a counter that rises at most once in a log entry. No copy lacks that many entries.
    static let skippedNumbers: Int = 1 << 20
    /// The same for events, of which one entry can emit many.
    static let skippedEvents: UInt64 = 1 << 32

    /// The log index of the recovery, which tells it from earlier ones.
    let number: UInt64
    /// The lowest revision of a note that is edited from now on.
    let firstRevision: Int
    /// The shards whose inventories have not arrived yet.
    var awaited: [ShardID]

    static func code(_ coder: inout PackedCoder<Self>) throws(CodingError) -> Self {
        try Self(
            number: coder.next(\.number), firstRevision: coder.next(\.firstRevision), awaited: coder.next(\.awaited))
    }
}

extension ShardContext {
    /// Whether the shard does not know yet which datasets have survived its recovery. Until then it changes none, so
    /// that the inventories stay true.
    var areDatasetsInDoubt: Bool {
        guard let awaited = lastRecovery?.awaited else { return false }
        return shard == DatasetID.catalog ? !awaited.isEmpty : awaited.contains(DatasetID.catalog)
    }
}

extension ShardMachine {
    /// Prepares copies that may lack acknowledged writes to serve again, and commits. They must be otherwise unused.
    ///
    /// The counters whose values others may remember jump ahead. If these are all shards of the cluster, they are
    /// reconciled at once. Otherwise each begins an ``InventoryExchange``, which goes on when its node starts.
    package static func recover(_ machines: [ShardID: ShardMachine], shardCount: Int) throws {
        let hasAllShards: Bool = machines.count == shardCount
        if hasAllShards { try reconcile(machines) }
        for (shard, machine) in machines {
            try machine.recover(asking: hasAllShards ? [] : ShardID.all(count: shardCount).filter { $0 != shard })
        }
    }

    private func recover(asking others: [ShardID]) throws {
        try file.openTransaction()
        var firstRevision: Int = 0
        if shard == DatasetID.catalog, context.version.includes(.datasets) {
            try DatasetRecovery(stores: parts.stores).skipIDs()
            firstRevision = try parts.datasets.catalog.contacts.skipNumbers()
        }
        try context.remember(LastRecovery(number: appliedIndex, firstRevision: firstRevision, awaited: others))
        for other in others {
            channels.leaveGap(of: LastRecovery.skippedEvents, toward: other)
            try inventoryExchange.send(to: other, answering: nil)
        }
        try parts.datasets.finishEntry(in: parts.observations, parts.datasetNeeds)
        try commit()
    }
}
