import Coding
import HashRing
import ShardMessages
import ShardStore
import Values

/// Snapshots: a whole shard at one index, for a replica that needs entries which were compacted. A snapshot is a file
/// or an in-memory image. Both open as a machine with the same digest.
extension ShardMachine {
    /// Commits and keeps the file unchanged until ``thaw()``, so that it can be copied while the machine continues.
    /// O(changes since the last checkpoint).
    ///
    /// - Throws: ``StoreError``, for example if the file is already frozen. The machine stays usable unless the commit
    ///   failed.
    package func freeze() throws -> FrozenFile {
        try commit()
        return try file.freeze()
    }

    /// Ends a freeze after the snapshot was copied or abandoned.
    package func thaw() { file.thaw() }

    /// Whether the file is frozen. Checkpoints have no effect while it is.
    package var isFrozen: Bool { file.isFrozen }

    /// Commits and returns the database image, for nodes without files.
    ///
    /// - Throws: ``StoreError``. If the commit failed, the machine accepts no more entries.
    package func snapshot() throws -> [UInt8] {
        try commit()
        return try file.connection.image()
    }

    /// Opens a snapshot that was taken as bytes, in memory.
    ///
    /// - Throws: ``StoreError`` when the bytes are damaged or of another shard or cluster.
    package convenience init(
        snapshot: [UInt8], shard: ShardID, keys: ShardKeys, cluster: String? = nil
    ) throws {
        let file = try ShardFile(
            image: snapshot, shard: shard.rawValue, cluster: cluster, migrations: ShardSchema.migrations)
        try self.init(file, shard: shard, keys: keys)
    }

    /// Whether the file still holds parts of a user or dataset that was deleted: rows that a job has yet to erase, or
    /// events on their way to other shards. So may a recovered shard that waits for the others. That ends by itself.
    package func holdsDeletedData() throws -> Bool {
        if context.lastRecovery?.awaited.isEmpty == false { return true }
        if try parts.graph.jobs.isErasingUsers || parts.datasets.isErasing { return true }
        return try channels.heads.contains { head in
            try channels.events(head.target, after: head.first - 1, limit: .max).events.contains { event in
                // A backup copies the catalog first, so the other shards must have heard from it by then.
                if case .datasetDropped = event { return true }
                if case .account(let event) = event { return event.concernsOtherUsers }
                if case .contactsFiled(_, let contacts) = event {
                    return try contacts.contains { try parts.graph.deleted.hides(parts.graph.key($0.key)) }
                }
                guard case .graph(.found(let findings)) = event else { return false }
                return try findings.flatMap(\.users).contains { try parts.graph.hides($0.screenName, $0.accountID) }
            }
        }
    }
}

/// Restoring shards from a backup. Each shard is consistent in itself, but the shards were copied seconds apart and can
/// disagree with each other.
extension ShardMachine {
    /// Assigns the file to another cluster. Durable after the next ``checkpoint()``.
    package func adopt(by cluster: String) throws { try file.adopt(by: cluster) }

    /// Checks the integrity of every page. O(size of the file).
    package func checkFile() throws(StoreError) { try file.check() }

    /// The shard's copy of the services and settings.
    package var configuration: DomainConfiguration { context.configuration }

    /// The datasets in the catalog; none in the other shards.
    package func listedDatasets() throws -> [DatasetRecord] {
        try context.version.includes(.datasets) ? parts.datasets.catalog.publishedRecords() : []
    }

    /// Whether the shard has all its rows of a dataset.
    package func holdsWhole(_ dataset: DatasetID) -> Bool { parts.datasets.whole(dataset) != nil }

    /// Makes the channels and slots of a backup's shards consistent, in shard order, and commits. All shards must be
    /// open and otherwise unused.
    ///
    /// - A channel continues after the last event that either side counts as delivered. If the target's copy is older,
    ///   the events in between are lost. They carry client statistics and the ends of leases.
    /// - Therefore a slot is closed if its lease's shard shows the lease as ended or never granted. Otherwise it would
    ///   count against its client's cap for ever.
    /// - They also carry deletions and ids. ``AccountWork`` and ``GraphWork`` repeat those.
    /// - A shard can lack the users that a later copy counts as discovered. ``GraphWork`` then follows the lists again.
    /// - They also carry the contacts of uploaded files, which ``FiledContacts`` hands over again.
    /// - They also carry the trust in clients and the states of aliases, which are sent again.
    /// - A dataset that some shards do not hold whole is dropped.
    /// - Every revert is ordered again, so that it ends the same in all shards.
    package static func reconcile(_ machines: [ShardID: ShardMachine]) throws {
        for home in machines.keys.sorted() {
            guard let machine = machines[home] else { continue }
            try machine.closeSlots(by: machines)
        }
        var losesEvents = false
        for source in machines.keys.sorted() {
            for target in machines.keys.sorted() {
                guard let from = machines[source], let to = machines[target] else { continue }
                try from.file.openTransaction()
                let (sent, taken) = (from.channels.sent(to: target), to.channels.taken(source))
                losesEvents = losesEvents || taken < sent.delivered || taken > sent.last
                if target == DatasetID.catalog {
                    try from.parts.datasets.filed.repeatEvents(after: taken, through: sent.delivered)
                }
                try from.channels.skip(to: to.channels.taken(source), toward: target)
                to.channels.take(source, through: from.channels.sent(to: target).delivered)
            }
        }
        let parts: [ShardParts] = machines.sorted { $0.key < $1.key }.map(\.value.parts)
        if losesEvents { try AccountWork.reconcile(parts.map(\.accountWork)) }
        try GraphWork.reconcile(parts.map(\.graphWork), losesEvents: losesEvents)
        try Datasets.reconcile(parts)
        let orders = try machines.keys.sorted().flatMap { try machines[$0]?.parts.revertJobs.orders() ?? [] }
        for shard in machines.keys.sorted() {
            guard let machine = machines[shard] else { continue }
            try machine.file.openTransaction()
            try machine.home.reverts.adopt(orders)
            try machine.home.reverts.repeatAll()
            for peer in machines.keys.sorted() where losesEvents && peer != shard {
                try machine.inventoryExchange.repeatCopies(to: peer)
            }
            try machine.commit()
        }
    }

    private func closeSlots(by machines: [ShardID: ShardMachine]) throws {
        try file.openTransaction()
        context.begin(stamp: context.now, seed: RandomSeed(rawValue: 0), spotCheckShares: [])
        for slot in home.slots.living {
            guard let keeper = machines[slot.lease.shard] else { continue }
            let open = OpenWork.ClientSlot(client: slot.client, ask: slot.ask)
            if let ending = try keeper.inventoryExchange.ending(of: open, isGranted: slot.isCounted) {
                try home.take(ending)
            }
        }
    }
}
