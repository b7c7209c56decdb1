import Checks
import Consensus
import HashRing
import Membership

extension Coordinator {
    mutating func handleInput(_ input: Input) {
        switch input {
        case .tick: break
        case .request(let id, let request): begin(id, request)
        case .forwarded(let id, let request): begin(id, request, isForwarded: true)
        case .abandoned(let request): abandon(request)
        case .persisted(let ticket): node.handlePersisted(through: ticket)
        case .applied(let shard, let batch): node.handleApplied(batch, of: shard)
        case .answered(let id, let result): answer(id, result)
        case .checkpointed(let shard, let index): node.handleCheckpoint(at: index, of: shard)
        case .handOver: handOver(drainsThen: false)
        case .drain: drain()
        case .peer(let node, let message): self.node.handleMessage(message, from: node)
        case .connected(let node): self.node.connected(to: node)
        case .disconnected(let node): self.node.disconnected(from: node)
        case .datagram(let datagram, let address): node.handleDatagram(datagram, from: address)
        case .found(let node, let address): self.node.found(node, at: address)
        case .contacts(let contacts): node.learn(contacts, from: node.identity.node)
        case .opened(let shard, let summary): node.opened(shard, summary)
        case .snapshotTaken(let transfer, let index): node.tookSnapshot(transfer, index: index)
        case .snapshotSent(let transfer, let isReceived): node.sentSnapshot(transfer, isReceived: isReceived)
        case .snapshotReceived(let node, let header, let path):
            self.node.receivedSnapshot(header, at: path, from: node)
        }
    }

    private mutating func abandon(_ request: RequestID) {
        if node.parked.drop(request) { refuseAtOnce(request, .timeout(.notApplied)) }
        guard let operation = node.requests.operation(of: request) else { return }
        node.events.append((operation, .abandoned))
    }

    private mutating func answer(_ id: QueryID, _ result: QueryResult?) {
        guard let asked = node.queries.removeValue(forKey: id) else { return }
        if result == nil { node.raise(.storeFault(asked.shard)) }
        if let command = asked.admitting { return node.handleAdmission(result, admitting: command, of: asked) }
        let answer: Result<QueryResult, Loss> = result.map { .success($0) } ?? .failure(.fault)
        node.events.append((asked.ticket.operation, .answer(asked.ticket.step, answer)))
    }

    /// Runs all timers that are due.
    mutating func takeDueWork() {
        while let work = node.timers.takeDue(at: node.now.monotonic) { handleTimer(due: work) }
    }

    private mutating func handleTimer(due work: TimedWork) {
        switch work {
        case .group(let key):
            // Ignore a timer that was replaced by an earlier one.
            guard let position = node.position(of: key), let timer = node.groups[position].timer,
                timer <= node.now.monotonic
            else { return }
            node.groups[position].timer = nil
            node.tick(position)
        case .request(let request):
            guard let id = node.requests.operation(of: request) else { return }
            node.refuse(request, .timeout(operations[id]?.delivery ?? .unknown))
            // The caller may now make the opposite call, so the operation must start nothing new.
            node.events.append((id, .abandoned))
        case .operation(let id): node.events.append((id, .due))
        case .settlements(let home): node.sendSettlements(of: home)
        case .acknowledgement(let pair): node.acknowledge(pair)
        case .delivery(let pair): node.deliver(pair)
        case .sources: node.sendSources()
        case .touches(let home): node.sendTouches(of: home)
        case .expiry(let shard): node.expire(shard)
        case .purge(let shard): node.purge(shard)
        case .job(let shard): node.scheduleUpkeep(shard)
        case .call(let id): node.giveUp(id)
        case .abandonedCall(let id, let place): node.giveUp(id, at: place)
        case .parkedCall(let id): node.giveUpParked(id)
        case .parkedRequest(let id, let position): giveUpParked(id, at: position)
        case .awaitedVersion: node.giveUpAwaitedVersions()
        case .announcement: node.announceAll()
        case .succession(let key): node.campaignIfLeaderless(key)
        case .rebalancing(let key): node.rebalance(key)
        case .gossip: node.tickGossip()
        case .memberWatch: node.watchMembers()
        case .watch(let key): node.checkLeader(of: key)
        case .proposalOutcome(let key): node.giveUpProposed(of: key)
        case .handover: goOnHandingOver()
        }
    }
}
