import Coding
import Consensus
import HashRing
import Membership
import ShardMessages
import Values

/// The parts of a node, and the inputs and timers that drive them.
///
/// Each part owns its state and knows no other part, except those that are passed to it. A step that involves several
/// parts is a method of this type, here or in an extension beside one of them. Operations see only a ``NodeContext``.
struct NodeState: ClusterFacts, Sendable {
    let identity: NodeIdentity
    let rules: any NodeRules
    let shards: [ShardID]
    /// The registry that this node acts on, and the placement that follows from it.
    var registry = Registry()
    var ring = RingTarget()

    var agenda: Agenda
    var requests: Requests
    var readiness: Readiness
    /// All groups, with or without a local replica.
    var groups: GroupTable<HostedGroup>
    var commits: GroupTable<CommitHistory>
    /// Whether all its replicas have caught up once since the start.
    var hasCaughtUp: Bool = false
    var hasDigestRound: Bool = false
    var registryReplica = RegistryReplica()
    var snapshots = Snapshots()
    /// The shards led here for which this node has registered a replica that has not caught up yet, and when.
    var copyingShards: [ShardID: Duration] = [:]
    var successors: SuccessorChecks = SuccessorChecks()
    var peers: Peers
    var router: Router
    /// By shard.
    var duties: [ShardDuties]
    var jobTurns: JobTurns
    var outboxes: Outboxes
    var discovery: DiscoverySchedule = DiscoverySchedule()
    var batches: HomeBatches
    var sources: SourceCounts
    /// How many checks in a row have found entries from the future.
    var checksWithClockSetBack: Int = 0
    /// By applier thread: whether it has finished a job since the disks were last checked.
    var haveAppliersAdvanced: [Bool]
    /// 0 until it is measured.
    var bytesOnDisk: Int = 0
    var databaseLoad: DatabaseLoad?
    var warnings: NodeWarnings = NodeWarnings()

    /// Creates the state from disk. The node leads no group yet.
    init(_ restored: RestoredNode, rules: any NodeRules, seeds: [UInt64], peerSeed: UInt64, now: Moment) {
        identity = restored.identity
        self.rules = rules
        shards = ShardID.all(count: identity.shardCount)
        agenda = Agenda(Clocks(now))
        groups = GroupTable(shards: shards, onAccess: rules.onGroupAccess) { HostedGroup($0) }
        commits = GroupTable(shards: shards) { _ in CommitHistory() }
        requests = Requests(shards: shards, applierThreads: identity.applierThreads)
        readiness = Readiness(shards: shards.count)
        peers = Peers(identity, seed: peerSeed, now: now.monotonic)
        router = Router(shards: shards, seed: peerSeed)
        haveAppliersAdvanced = Array(repeating: false, count: identity.applierThreads)
        duties = shards.map(ShardDuties.init)
        jobTurns = JobTurns(threads: identity.applierThreads)
        outboxes = Outboxes(shards: shards.count)
        batches = HomeBatches(shards: shards.count)
        sources = SourceCounts(shards: shards.count, placement: identity.placement)
        for (found, seed) in zip(restored.groups, seeds) where groups.has(found.key) {
            let summary: ShardSummary? =
                if case .shard(let shard) = found.key { restored.summaries[shard] } else { nil }
            groups[found.key] = HostedGroup(found, summary: summary, seed: seed, now: now.monotonic, rules: rules)
        }
        if let image = restored.registry { restoreRegistry(from: image) }
        if let detail = restored.replacedLog { noteFinding(detail, at: .registry) }
        for damage in restored.damage { handleDamage(damage) }
    }

    private mutating func restoreRegistry(from image: RegistryImage) {
        guard let registry = try? Registry(encoded: image.bytes) else {
            preconditionFailure("the registry's image is of a later version than this program, or damaged")
        }
        self.registry = registry
        // A new member uses its join image only until its replica has caught up from the log.
        if image.applied > .zero { registryReplica.install(registry) }
    }

    var now: Moment { agenda.now }
    var operatorUses: OperatorUses { requests.operatorUses }

    /// Whether this node leads the shard, even if it is still recovering.
    func leads(_ shard: ShardID) -> Bool { has(shard) && groups[shard].isEstablishedLeader }

    func staleness(of key: GroupKey) -> Duration? {
        groups[key].staleness(at: agenda.clocks.latest, registryTime: registry.time)
    }

    // MARK: Inputs and timers

    mutating func start() {
        noteLatestEntry()
        if registry.version > 0 {
            agenda.emit(.settingsChanged(registry.settings))
            followRegistry(since: Registry())
        }
        for key in groups.keys {
            groups[key].withReplica { replica in
                // Other groups wait for their election timeout, so a restarted node does not disturb a leader.
                if replica.isOnlyVoter { replica.raft.campaign(now: agenda.now.monotonic) }
                replica.touch(in: &agenda)
            }
        }
        agenda.schedule(.announcement, after: Limits.announcementInterval)
        agenda.schedule(.memberWatch, after: Limits.memberWatchInterval)
        peers.scheduleGossip(registry: registry, in: &agenda)
        agenda.start(AddressReport())
    }

    mutating func handleInput(_ input: Input) {
        switch input {
        case .tick: break
        case .request(let id, let submission): begin(id, submission.call, of: submission)
        case .forwarding(let shard): groups[shard].withReplica { $0.watchLeader(in: &agenda) }
        case .abandoned(let request): requests.abandon(request, in: &agenda)
        case .persisted(let ticket): handlePersisted(through: ticket)
        case .applied(let shard, let batch): handleApplied(batch, of: shard)
        case .answered(let id, let result): answer(id, result)
        case .checkpointed(let shard, let index):
            if has(shard) { handleCheckpoint(at: index, of: .shard(shard)) }
        case .digesting(let shard, let index):
            if has(shard) { groups[shard].digests.begin(at: index) }
        case .digested(let shard, let index, let bytes):
            if has(shard) { groups[shard].digests.end(at: index, with: bytes) }
        case .diskMeasured(let bytes, let load): (bytesOnDisk, databaseLoad) = (bytes, load)
        case .warningsChanged(let present): warnings = present
        case .handOver: handOver(drainsThen: false)
        case .drain: handOver(drainsThen: true)
        case .peer(let node, let message): handleMessage(message, from: node)
        case .connected(let node): connected(to: node)
        case .disconnected(let node): disconnected(from: node)
        case .datagram(let datagram, let address):
            peers.handleDatagram(datagram, from: address, registry: registry, in: &agenda)
        case .found(let node, let address): peers.noteFound(node, at: address, registry: registry, in: &agenda)
        case .contacts(let contacts): peers.learn(contacts, from: identity.node, registry: registry, in: &agenda)
        case .opened(let shard, let summary):
            if has(shard) { groups[shard].handleOpened(summary, in: &agenda) }
        case .damaged(let damage): handleDamage(damage)
        case .snapshotTaken(let transfer, let index):
            snapshots.handleSnapshotTaken(transfer, index: index, groups: &groups, peers: peers, in: &agenda)
        case .snapshotSent(let transfer, let result):
            snapshots.handleSent(transfer, result, groups: &groups, peers: peers, in: &agenda)
        case .snapshotReceived(let node, let header, let path):
            receivedSnapshot(header, at: path, from: node)
        }
    }

    private mutating func answer(_ id: QueryID, _ result: QueryResult?) {
        guard let asked = agenda.takeQuery(id) else { return }
        noteProgress(ofApplierOf: asked.shard)
        if result == nil, !groups[asked.shard].isActive {
            // The replica has stopped, so another one answers.
            let body: Replica.PendingQuery.Body = asked.admitting.map { .admission(of: $0) } ?? .shard(asked.query)
            return forward(Replica.PendingQuery(body: body, ticket: asked.ticket), at: .shard(asked.shard))
        }
        if result == nil { agenda.raise(.storeFault(asked.shard)) }
        if let command = asked.admitting { return handleAdmission(result, admitting: command, of: asked) }
        agenda.complete(asked.ticket, with: result.map(Reply.answer) ?? .lost(.fault))
    }

    mutating func handleTimer(_ work: TimedWork, operations: [OperationID: any Operation]) {
        switch work {
        case .group(let key):
            let leads = groups[key].isEstablishedLeader
            groups[key].withReplica { $0.tick(isEstablishedLeader: leads, in: &agenda) }
        case .proposals(let key): groups[key].withReplica { $0.proposeNow(in: &agenda) }
        case .heldEntries(let key): groups[key].withReplica { $0.releaseOverdueEntries(in: &agenda) }
        case .request(let request):
            guard let id = requests.operation(of: request) else { return }
            requests.reply(.failure(.timeout(operations[id]?.delivery ?? .unknown)), from: id, in: &agenda)
            // The caller may now make the opposite call, such as a deletion after an addition. So the operation must
            // start nothing new.
            agenda.send(.abandoned, to: id)
        case .operation(let ticket): agenda.complete(ticket, with: .done)
        case .settlements(let home): sendSettlements(of: home)
        case .acknowledgements(let source): acknowledgeEvents(of: source)
        case .delivery(let pair): outboxes.handleTimer(of: pair, in: &agenda)
        case .sources: sendSources()
        case .touches(let home):
            if let command = batches.takeTouches(of: home, in: &agenda) { propose(command, to: home) }
        case .expiry(let shard): duties[shard.index].expire(&groups[shard], in: &agenda)
        case .purge(let shard):
            duties[shard.index].purge(&groups[shard], stateVersion: registry.stateVersion, in: &agenda)
        case .discovery: beginDiscoveryRound()
        case .job(let shard): scheduleUpkeep(shard)
        case .call(let id): giveUp(router.take(id))
        case .abandonedCall(let id, let place): giveUp(router.take(id, at: place))
        case .parkedCall(let id): giveUp(router.take(id, at: nil))
        case .awaitedVersion: registryReplica.giveUpAwaitedVersions(in: &agenda)
        case .announcement: announceAll()
        case .succession(let key): groups[key].withReplica { $0.campaignIfLeaderless(in: &agenda) }
        case .rebalancing(let key): rebalance(key)
        case .snapshotOffer: snapshots.offer(groups: &groups, peers: peers, in: &agenda)
        case .gossip: peers.tickGossip(registry: registry, in: &agenda)
        case .memberWatch:
            MemberWatch(registry: registry, identity: identity).run(&groups[.registry], peers: &peers, in: &agenda)
        case .watch(let key): checkLeader(of: key)
        case .proposalOutcome(let key):
            if groups[key].leaderState == .following { groups[key].withReplica { $0.loseProposed(in: &agenda) } }
        case .handover: continueHandover()
        }
    }

    mutating func handleResult(_ result: DutyResult) {
        switch result {
        case .registryRecovered: serve(.registry)
        case .shardRecovered(let shard, let work): resume(work, of: shard)
        case .jobsStepped(let shard, let hasFailed): endJobStep(of: shard, hasFailed: hasFailed)
        case .discoveryRoundEnded(let hasProgressed): endDiscoveryRound(hasProgressed: hasProgressed)
        case .replicaRegistered(let key):
            groups[key].rebalancing.isAsking = false
            groups[key].scheduleRebalancing(soon: true, in: &agenda)
        case .successorAsked(let node, let report):
            for key in successors.takeReady(at: node, by: report) { transferToReadySuccessor(of: key) }
        case .digestRound(let isUnderWay): hasDigestRound = isUnderWay
        case .surveyed(let survey):
            noteProgress(in: survey)
            handleSurvey(survey)
        case .operatorUseLost(let secret): requests.operatorUses.forgetReport(of: secret)
        case .talliesSent(let tallies, areCounted: true): sources.noteCounted(tallies)
        case .talliesSent(let tallies, areCounted: false):
            for tally in tallies { sources.note(tally, budget: sourceBudget, in: &agenda) }
        case .deliveryEnded(let pair, let through):
            if outboxes.endDelivery(pair, through: through, in: &agenda) { acknowledgeEvents(of: pair.source) }
        case .deliverySlotFreed: outboxes.freeDeliverySlot(in: &agenda)
        case .outboxRead(let pair, let events): outboxes.endRead(of: pair, with: events, in: &agenda)
        case .barrierPassed(let waiter): outboxes.finishDrain(of: waiter, in: &agenda)
        }
    }
}
