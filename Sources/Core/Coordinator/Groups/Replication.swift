import Coding
import Consensus
import HashRing
import ShardMessages

// Handles a Raft group's output: writes, messages, committed entries, reads and snapshots.

extension NodeState {
    /// Passes queued proposals and reads to Raft and turns Raft's output into effects.
    mutating func flush(using random: inout some RandomNumberGenerator) {
        while let keys = agenda.takeGroupsToFlush() {
            for key in keys {
                groups[key].withReplica { $0.beginFlush() }
                updateLeaderState(of: key)
                guard groups[key].isActive else { continue }
                let shares = groups[key].summary?.spotCheckShares ?? []
                let rejected = groups[key].withReplica { $0.proposeGathered(with: shares, using: &random, in: &agenda) }
                for proposal in rejected ?? [] { forward(proposal, at: key) }
                let unasked = groups[key].withReplica { $0.requestReadIndex(in: &agenda) }
                for question in unasked ?? [] { forward(question, at: key) }

                processReady(of: key)
                serveReads(at: key)
                updateLeaderState(of: key)
                groups[key].withReplica { $0.setTimer(in: &agenda) }
            }
        }
    }

    /// Processes all pending Raft output of a group.
    private mutating func processReady(of key: GroupKey) {
        while case let ready?? = groups[key].withReplica({ $0.raft.takeReady() }) { handleReady(ready, of: key) }
    }

    private mutating func handleReady(_ ready: Ready, of key: GroupKey) {
        if let persist = ready.persist, let replica = groups[key].life.activeID {
            var write = GroupWrite(
                group: key, hardState: persist.hardState, truncateFrom: persist.truncateFrom, entries: persist.entries)
            if let snapshot = persist.snapshot {
                snapshots.install(snapshot, persist.id, into: &write, of: &groups[key], in: &agenda)
            }
            agenda.persist(write, as: .log(key, replica, persist.id))
        }
        peers.post(ready.messages, of: key, registry: registry)
        for request in ready.snapshots { startSnapshot(request, at: key) }
        if !ready.committed.isEmpty {
            groups[key].withReplica { $0.handOut(ready.committed, in: &agenda) }
            switch key {
            case .registry:
                if registryReplica.apply(
                    ready.committed, of: &groups[.registry], known: registry.version, rules: rules, in: &agenda)
                {
                    adoptReplicated()
                }
            case .shard(let shard): agenda.emit(.apply(shard, ready.committed.map(CommittedEntry.init)))
            }
        }
        for read in ready.reads {
            for question in groups[key].withReplica({ $0.handleRead(read) }) ?? [] { forward(question, at: key) }
        }
    }

    private mutating func serveReads(at key: GroupKey) {
        for question in groups[key].withReplica({ $0.takeReadable() }) ?? [] {
            switch (question.body, key) {
            case (.shard(let query), .shard(let shard)):
                agenda.query(query, to: shard, ticket: question.ticket)
            case (.admission(let command), .shard(let shard)): check(command, at: shard, ticket: question.ticket)
            case (.registry, _), (_, .registry):
                agenda.complete(question.ticket, with: .registry(.current))
            }
        }
    }

    /// Handles an applied batch: delivers outcomes to their operations and updates the leader's state.
    mutating func handleApplied(_ batch: AppliedBatch, of shard: ShardID) {
        guard has(shard), groups[shard].isOpen else { return }
        noteProgress(ofApplierOf: shard)
        if case let committed?? = groups[shard].withReplica({ $0.proposals.oldestCommit }) {
            requests.load.noteApplied(in: shard, after: agenda.now.monotonic - committed)
        }
        let before = groups[shard].summary
        groups[shard].handleApplied(batch, in: &agenda)
        if groups[shard].isEstablishedLeader {
            duties[shard.index].noteLeases(batch.leases, in: &agenda)
        }
        guard groups[shard].withReplica({ $0.raft.isLeader }) == true else { return }
        for change in batch.credentials { duties[shard.index].callers.apply(change) }
        for case .leaseEnded in batch.credentials { requests.load.leases.makeRoom(for: 1, in: &agenda) }
        if leads(shard) { outboxes.noteEmitted(batch.emitted, by: shard, isServing: servesHere(shard), in: &agenda) }
        readiness.note(batch.summary.ready, of: shard, in: &agenda)
        announceNewWork(in: shard, ready: batch.summary.ready, after: before?.ready ?? [])
        if duties[shard.index].endsAwaitedJobs(batch) { announce(.shard(shard)) }
        if groups[shard].leaderState.leadership != nil { scheduleUpkeep(shard) }
    }

    /// Handles the writes that have become durable.
    mutating func handlePersisted(through ticket: PersistTicket) {
        while let write = agenda.takeDurable(through: ticket) {
            switch write {
            case .log(let key, let writer, let id):
                guard groups[key].life.activeID == writer else { continue }
                groups[key].withReplica { replica in
                    replica.raft.persisted(id, now: agenda.now.monotonic)
                    replica.touch(in: &agenda)
                }
                guard let image = groups[key].finishInstallation(through: id, in: &agenda) else { continue }
                registryReplica.install(image)
                adoptReplicated()
            case .image(let index): groups[.registry].withReplica { $0.handleImage(at: index, in: &agenda) }
            case .removal(let key): groups[key].finishDrop(in: &agenda)
            case .other: break
            }
        }
    }

    // MARK: Snapshots

    /// Starts a snapshot for a follower that needs compacted entries.
    private mutating func startSnapshot(_ request: SnapshotRequest, at key: GroupKey) {
        guard let node = registry.node(of: request.to, in: key), peers.isConnected(node) else {
            return groups[key].snapshotEnded(to: request.to, through: nil, in: &agenda)
        }
        switch key {
        case .registry:
            registryReplica.sendSnapshot(to: request.to, at: node, of: &groups[.registry], over: &peers, in: &agenda)
        case .shard: snapshots.send(key, to: request.to, at: node, groups: &groups, peers: peers, in: &agenda)
        }
    }

    /// Checks the replicas that are behind in the groups led here. Runs once in each ``Limits/announcementInterval``.
    mutating func watchCatchUps() {
        for key in groups.keys where groups[key].leads {
            groups[key].withReplica { [rules] replica in
                let status = replica.raft.status
                replica.catchUps.keep(only: status.configuration)
                for follower in status.followers {
                    let copy = snapshots.copy(of: key, to: follower.id)
                    guard copy != .none || !follower.isCaughtUp || replica.catchUps.follows(follower.id) else {
                        continue
                    }
                    let node = registry.node(of: follower.id, in: key)
                    let seconds = replica.catchUps.check(
                        follower, in: status, copy: copy, isReachable: node.map(peers.isConnected) ?? false,
                        kept: rules.entriesKeptForFollowers)
                    if let node, let seconds { agenda.raise(.catchUpStalled(key, node, seconds: seconds)) }
                }
            }
        }
    }

    /// Handles a received snapshot file. If Raft accepts it, it is installed atomically; otherwise it is discarded.
    mutating func receivedSnapshot(_ header: SnapshotHeader, at path: String, from node: NodeID) {
        guard has(header.shard), registry.member(node) != nil,
            takesSnapshot(header.message, from: node, at: .shard(header.shard))
        else { return agenda.emit(.discardReceived(path: path)) }
        receive(.file(path: path, header.shard), with: header.message, at: .shard(header.shard))
    }

    mutating func receiveRegistry(_ message: Consensus.Message, image: [UInt8], from node: NodeID) {
        guard takesSnapshot(message, from: node, at: .registry), let image = try? Registry(encoded: image) else {
            return
        }
        receive(.image(image), with: message, at: .registry)
    }

    private func takesSnapshot(_ message: Consensus.Message, from node: NodeID, at key: GroupKey) -> Bool {
        groups[key].life.activeID == message.to && groups[key].replica?.installation == nil
            && peers.maySend(node, for: message.from, in: key, registry: registry)
    }

    private mutating func receive(_ payload: Snapshots.Payload, with message: Consensus.Message, at key: GroupKey) {
        snapshots.receive(payload, with: message, by: &groups[key], in: &agenda)
        processReady(of: key)
        snapshots.discardReceived(in: &agenda)
    }
}

extension CommittedEntry {
    fileprivate init(_ entry: Entry) {
        var command: [UInt8]?
        if case .command(let bytes) = entry.payload { command = bytes }
        self.init(index: entry.index, term: entry.term, command: command)
    }
}
