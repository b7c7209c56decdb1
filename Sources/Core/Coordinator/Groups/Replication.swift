import Coding
import Consensus
import HashRing
import ShardMessages

// Handles a Raft group's output: writes, messages, committed entries, reads and snapshots.

extension NodeState {
    /// Passes queued proposals and reads to Raft and turns Raft's output into effects.
    mutating func flush(using random: inout some RandomNumberGenerator) {
        while let positions = agenda.takeGroupsToFlush() {
            for position in positions {
                groups[position].beginFlush()
                updateLeaderState(of: position)
                guard groups[position].raft != nil else { continue }
                for proposal in groups[position].proposeGathered(using: &random, in: &agenda) {
                    forward(proposal, at: position)
                }
                for question in groups[position].requestReadIndex(in: &agenda) { forward(question, at: position) }
                processReady(of: position)
                serveReads(at: position)
                updateLeaderState(of: position)
                groups[position].setTimer(in: &agenda)
            }
        }
    }

    /// Processes all pending Raft output of a group.
    private mutating func processReady(of position: Int) {
        while let ready = groups[position].raft?.takeReady() { handleReady(ready, of: position) }
    }

    private mutating func handleReady(_ ready: Ready, of position: Int) {
        let key = groups[position].key
        if let persist = ready.persist, let replica = groups[position].raft?.id {
            var write = GroupWrite(
                group: key, hardState: persist.hardState, truncateFrom: persist.truncateFrom, entries: persist.entries)
            if let snapshot = persist.snapshot {
                snapshots.install(snapshot, persist.id, into: &write, of: &groups[position], in: &agenda)
            }
            agenda.persist(write, as: .log(key, replica, persist.id))
        }
        peers.post(ready.messages, of: key, registry: registry)
        for request in ready.snapshots { startSnapshot(request, at: position) }
        if let last = ready.committed.last {
            groups[position].handedOut = last.index
            groups[position].settleProposals(with: ready.committed, in: &agenda)
            switch key {
            case .registry:
                if registryReplica.apply(
                    ready.committed, of: &groups[0], known: registry.version, rules: rules, in: &agenda)
                {
                    adoptReplicated()
                }
            case .shard(let shard): agenda.emit(.apply(shard, ready.committed.map(CommittedEntry.init)))
            }
        }
        for read in ready.reads {
            for question in groups[position].handleRead(read) { forward(question, at: position) }
        }
    }

    private mutating func serveReads(at position: Int) {
        for question in groups[position].takeReadable() {
            switch (question.body, groups[position].key) {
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
        guard let position = position(of: shard), groups[position].raft != nil, groups[position].opening == 0 else {
            return
        }
        noteProgress(ofApplierOf: shard)
        if let committed = groups[position].oldestCommit {
            requests.load.noteApplied(in: shard, after: agenda.now.monotonic - committed)
        }
        let before = groups[position].summary
        groups[position].handleApplied(batch, in: &agenda)
        if groups[position].isEstablishedLeader {
            duties[shard.index].noteLeases(batch.leases, in: &agenda)
        }
        guard groups[position].leads else { return }
        for change in batch.credentials { duties[shard.index].callers.apply(change) }
        for case .leaseEnded in batch.credentials { requests.load.leases.makeRoom(for: 1, in: &agenda) }
        if leads(shard) { outboxes.noteEmitted(batch.emitted, by: shard, isServing: servesHere(shard), in: &agenda) }
        readiness.note(batch.summary.ready, of: shard, in: &agenda)
        if needsAnnouncement(batch.summary, after: before) { announce(position) }
        if groups[position].leaderState.leadership != nil { scheduleUpkeep(shard) }
    }

    /// Whether to announce immediately: an empty lane has work, or jobs started or ended.
    private func needsAnnouncement(_ summary: ShardSummary, after before: ShardSummary?) -> Bool {
        guard let before, summary.jobs == before.jobs else { return true }
        return summary.ready.contains { ready in
            !before.ready.contains { $0.service == ready.service && $0.lane == ready.lane }
        }
    }

    /// Handles the writes that have become durable.
    mutating func handlePersisted(through ticket: PersistTicket) {
        while let write = agenda.takeDurable(through: ticket) {
            switch write {
            case .log(let key, let replica, let id):
                guard let position = position(of: key), groups[position].raft?.id == replica else { continue }
                groups[position].raft?.persisted(id, now: agenda.now.monotonic)
                groups[position].touch(in: &agenda)
                guard let image = groups[position].finishInstallation(through: id, in: &agenda) else { continue }
                registryReplica.install(image)
                adoptReplicated()
            case .image(let index): groups[0].handleImage(at: index, in: &agenda)
            case .removal(let key): groups[key.position].finishDrop(in: &agenda)
            case .other: break
            }
        }
    }

    // MARK: Snapshots

    /// Starts a snapshot for a follower that needs compacted entries.
    private mutating func startSnapshot(_ request: SnapshotRequest, at position: Int) {
        guard let node = registry.node(of: request.to, in: groups[position].key), peers.isConnected(node) else {
            return groups[position].snapshotEnded(to: request.to, through: nil, in: &agenda)
        }
        switch groups[position].key {
        case .registry:
            registryReplica.sendSnapshot(to: request.to, at: node, of: &groups[0], over: &peers, in: &agenda)
        case .shard: snapshots.send(position, to: request.to, at: node, groups: &groups, peers: peers, in: &agenda)
        }
    }

    /// Checks the replicas that are behind in the groups led here. Runs once in each ``Limits/announcementInterval``.
    mutating func watchCatchUps() {
        for position in groups.indices where groups[position].leads {
            guard let status = groups[position].raft?.status else { continue }
            let key = groups[position].key
            groups[position].catchUps.keep(only: status.configuration)
            for follower in status.followers {
                let copy = snapshots.copy(of: position, to: follower.id)
                guard copy != .none || !follower.isCaughtUp || groups[position].catchUps.follows(follower.id) else {
                    continue
                }
                let node = registry.node(of: follower.id, in: key)
                let seconds = groups[position].catchUps.check(
                    follower, in: status, copy: copy, isReachable: node.map(peers.isConnected) ?? false,
                    kept: rules.entriesKeptForFollowers)
                if let node, let seconds { agenda.raise(.catchUpStalled(key, node, seconds: seconds)) }
            }
        }
    }

    /// Handles a received snapshot file. If Raft accepts it, it is installed atomically; otherwise it is discarded.
    mutating func receivedSnapshot(_ header: SnapshotHeader, at path: String, from node: NodeID) {
        guard let position = position(of: header.shard), registry.member(node) != nil,
            takesSnapshot(header.message, from: node, at: position)
        else { return agenda.emit(.discardReceived(path: path)) }
        receive(.file(path: path, header.shard), with: header.message, at: position)
    }

    mutating func receiveRegistry(_ message: Consensus.Message, image: [UInt8], from node: NodeID) {
        guard takesSnapshot(message, from: node, at: 0), let image = try? Registry(encoded: image) else { return }
        receive(.image(image), with: message, at: 0)
    }

    private func takesSnapshot(_ message: Consensus.Message, from node: NodeID, at position: Int) -> Bool {
        groups[position].raft?.id == message.to && groups[position].installing == nil
            && peers.maySend(node, for: message.from, in: groups[position].key, registry: registry)
    }

    private mutating func receive(_ payload: Snapshots.Payload, with message: Consensus.Message, at position: Int) {
        snapshots.receive(payload, with: message, by: &groups[position], in: &agenda)
        processReady(of: position)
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
