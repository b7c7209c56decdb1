import HashRing
import ShardMessages
import Values

/// Makes a recovered shard agree with the others while the cluster runs.
///
/// The shard has forgotten events that it had acknowledged, and events that it had sent. Nobody has kept them. So both
/// sides send again what follows from their present state, and then a ``ShardInventory``. All of it may be repeated, and
/// both sides may have been recovered.
struct InventoryExchange: UsesLeases, UsesChannels, UsesDatasets, UsesGraph {
    let parts: ShardParts
    let home: ClientStore

    var stores: Stores { parts.stores }
    private var datasetRecovery: DatasetRecovery { DatasetRecovery(stores: stores) }

    private func awaits(_ peer: ShardID) -> Bool { context.lastRecovery?.awaited.contains(peer) == true }

    // MARK: Sending

    func send(to peer: ShardID, answering asked: ShardInventory?) throws {
        try datasetRecovery.repeatTerms(to: peer)
        try repeatDeletions(to: peer)
        if let asked, peer == DatasetID.catalog {
            try datasets.filed.repeatEvents(after: asked.lastEvent, through: channels.sent(to: peer).last)
            try datasets.filed.send()
        }
        try repeatCopies(to: peer)
        for slot in home.slots.living where slot.lease.shard == peer {
            let open = OpenWork.ClientSlot(client: slot.client, ask: slot.ask)
            channels.emit(.recovery(.openSlot(open, isGranted: slot.isCounted)), to: peer)
        }
        for order in try parts.revertJobs.orders() where order.id.home == peer {
            channels.emit(.recovery(.revert(order)), to: peer)
        }
        let inventory = ShardInventory(
            question: awaits(peer) ? context.lastRecovery?.number : nil, answers: asked?.question,
            lastEvent: channels.taken(peer), wholeDatasets: datasets.wholeParts.map(\.id),
            partialDatasets: datasets.liveParts.filter { $0.state != .whole }.map(\.id).sorted())
        channels.emit(.recovery(.inventory(inventory)), to: peer)
    }

    /// Renews the peer's copies of this shard's clients and aliases.
    func repeatCopies(to peer: ShardID) throws {
        for client in try home.reputations.clients() { try home.reputations.repeatStatus(of: client, to: peer) }
        try parts.accountWork.repeatAliases(to: peer)
    }

    private func repeatDeletions(to peer: ShardID) throws {
        if graph.isInUse { try graph.send(.listsInUse, to: peer) }
        for deletion in try graph.deleted.deletions() {
            channels.emit(.account(.deleted(deletion, users: [])), to: peer)
        }
        for names in try graph.deleted.all().pieces(of: Limits.rowsPerEntry) { try graph.send(.names(names), to: peer) }
    }

    // MARK: Receiving

    func take(_ event: RecoveryEvent, from peer: ShardID) throws {
        switch event {
        case .dataset(let id, let terms, let end): try datasetRecovery.catchUp(id, terms: terms, endOfRows: end)
        case .openSlot(let slot, let isGranted):
            if let ending = try ending(of: slot, isGranted: isGranted) { channels.emit(ending, to: peer) }
        case .revert(let order): try home.reverts.adopt([order])
        case .inventory(let inventory): try take(inventory, from: peer)
        }
    }

    /// The event that closes a slot whose lease has ended in this shard, or is lost.
    func ending(of slot: OpenWork.ClientSlot, isGranted: Bool) throws -> OutboxEvent? {
        let lease: Lease? = try leases.find(slot.ask.lease)
        // An ask without an outcome is settled by the leader of its home.
        guard lease?.state != .live, lease != nil || isGranted else { return nil }
        return .leaseEnded(
            client: slot.client, slot: slot.ask.slot, lease: slot.ask.lease,
            ending: lease?.state == .done ? .done : .released, users: lease?.userCount ?? slot.ask.allowance,
            at: context.now)
    }

    private func take(_ inventory: ShardInventory, from peer: ShardID) throws {
        let isAnswer: Bool = awaits(peer) && inventory.answers == context.lastRecovery?.number
        let isQuestion: Bool = inventory.question != nil
        // If neither side has waited, datasets may have been added since the inventory was made.
        guard isAnswer || isQuestion else { return }
        if context.shard == DatasetID.catalog { try datasetRecovery.dropDatasets(thatDifferFrom: inventory) }
        if isAnswer, var recovery = context.lastRecovery {
            recovery.awaited.removeAll { $0 == peer }
            try context.remember(recovery)
        }
        if isQuestion { try send(to: peer, answering: inventory) }
        if context.lastRecovery?.awaited.isEmpty ?? true { try restartSharedWork() }
    }

    /// Begins the work again that passes between all shards, because any of its steps may be lost.
    private func restartSharedWork() throws {
        parts.accountWork.announceAgain()
        try home.reverts.repeatAll()
        if graph.isInUse { try Discovery(stores: stores).restartWhileRunning() }
    }
}

extension ShardMachine {
    var inventoryExchange: InventoryExchange { InventoryExchange(parts: parts, home: home) }
}
