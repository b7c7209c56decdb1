import Consensus
import HashRing
import ShardMessages
import Values

// Handles the messages and links of other nodes, and sends this node's announcements.

extension NodeState {
    mutating func handleMessage(_ message: PeerMessage, from node: NodeID) {
        guard registry.member(node) != nil || registry.version == 0 else { return handleContactMessage(message, node) }
        switch message {
        case .raft(let messages): for message in messages { receive(message, from: node) }
        case .registrySnapshot(let message, let image): receiveRegistry(message, image: image, from: node)
        case .call(let id, let body): agenda.start(ServedCall(peer: node, call: id, body: body))
        case .answer(let id, let answer): handleAnswer(answer, to: id, from: node)
        case .leading(let announcement): handleAnnouncement(announcement, from: node)
        case .pushPull(let part): peers.handlePushPull(part, from: node, registry: registry, in: &agenda)
        case .contacts(let contacts):
            peers.learn(contacts, from: node, registry: registry, in: &agenda)
            checkFolder(against: contacts)
        case .strain(let strain): requests.load.note(strain, of: node, at: agenda.now.monotonic)
        }
    }

    /// Handles a message from a node that is known only from contacts. It may only replicate the registry.
    private mutating func handleContactMessage(_ message: PeerMessage, _ node: NodeID) {
        guard peers.dialed[node] != nil else { return }
        switch message {
        case .raft(let messages):
            for message in messages where message.group == .registry { receive(message, from: node) }
        case .registrySnapshot(let message, let image): receiveRegistry(message, image: image, from: node)
        case .call, .answer, .leading, .pushPull, .contacts, .strain: break
        }
    }

    /// Passes a Raft message to its replica. A message for an unknown replica is dropped and never creates one.
    private mutating func receive(_ message: GroupMessage, from node: NodeID) {
        // A snapshot message is valid only together with its data.
        if case .snapshot = message.message.body { return }
        guard groups.has(message.group),
            peers.maySend(node, for: message.message.from, in: message.group, registry: registry)
        else { return }
        groups[message.group].receive(message.message, in: &agenda)
    }

    // MARK: Links

    mutating func connected(to node: NodeID) {
        peers.connect(node, at: now.monotonic)
        router.noteChange()
        peers.sendContacts(to: node, registry: registry)
        announce(groups.keys.compactMap(lead), to: [node])
        peers.gossipConnected(to: node, registry: registry, in: &agenda)
        for key in groups.keys where sharesLeaderless(key, with: node) {
            groups[key].withReplica { $0.planSuccession(in: &agenda) }
        }
        for key in groups.keys { releaseParked(at: key) }
    }

    private func sharesLeaderless(_ key: GroupKey, with node: NodeID) -> Bool {
        guard let raft = groups[key].replica?.raft, raft.leaderID == nil else { return false }
        return registry.replica(of: key, on: node) != nil
    }

    /// Handles a broken link. Routes to the node are dropped, and its followers campaign without waiting for the
    /// election timeout.
    mutating func disconnected(from node: NodeID) {
        peers.disconnect(node)
        agenda.clocks.forget(node)
        abandonCalls(at: node)
        snapshots.abandon(to: node, groups: &groups, in: &agenda)
        for key in groups.keys {
            guard let replica = registry.replica(of: key, on: node) else { continue }
            groups[key].withReplica { $0.loseContact(with: replica, in: &agenda) }
        }
    }

    // MARK: Announcements of leaderships and available work

    /// Sends the periodic announcement of all leaderships to all peers.
    mutating func announceAll() {
        agenda.schedule(.announcement, after: Limits.announcementInterval)
        watchClock()
        watchEra()
        catchUpWithClock()
        watchDisk()
        watchSparing()
        watchCatchUps()
        watchLoad()
        watchCommits()
        readiness.tellMoreWatchers(in: &agenda)
        router.forgetUnconfirmedLeaders(except: identity.node)
        let needsReports = [watchIntegrity(), watchLogs()]
        if needsReports.contains(true) { agenda.start(UpkeepSurvey()) }
        announce(groups.keys.compactMap(lead), to: peers.nodes)
    }

    private mutating func watchLoad() {
        var strain = requests.load.strain(at: now.monotonic)
        let check = StrainHistory.Check(
            isStrained: strain != .light, writeWait: agenda.writeWait, slowCopiesTo: receiversOfSlowCopies)
        requests.load.history.note(check)

        if !check.slowCopiesTo.isEmpty { strain = .congested }
        if groups.isDiskStalled { strain = .stalled }
        requests.load.check(own: strain, in: &agenda)
        guard strain != .light else { return }
        for node in peers.nodes { peers.post(.strain(strain), to: node) }
    }

    /// Announces one group to all peers immediately.
    mutating func announce(_ key: GroupKey) {
        if let lead = lead(key) { announce([lead], to: peers.nodes) }
    }

    /// Announces the shard immediately if a lane that was empty has work.
    ///
    /// A peer wakes its long polls only when a hint rises, and it may not have heard that the lane had become empty. So
    /// the earlier state comes first in the same message.
    mutating func announceNewWork(
        in shard: ShardID, ready: [ShardSummary.Readiness], after before: [ShardSummary.Readiness]
    ) {
        let hasNewLane = ready.contains { new in !before.contains { $0.service == new.service && $0.lane == new.lane } }
        guard hasNewLane, let current = lead(.shard(shard)) else { return }
        var earlier = current
        earlier.ready = before
        announce([earlier, current], to: peers.nodes)
    }

    private mutating func announce(_ leads: [Announcement.LedGroup], to nodes: [NodeID]) {
        for node in nodes { peers.post(.leading(Announcement(wall: agenda.clocks.wall, leads: leads)), to: node) }
    }

    private func lead(_ key: GroupKey) -> Announcement.LedGroup? {
        guard case .serving(let leadership) = groups[key].leaderState else { return nil }
        let summary = groups[key].summary
        return Announcement.LedGroup(
            group: key, term: leadership.term.rawValue, ready: summary?.ready ?? [],
            jobs: summary?.jobs ?? false,
            confirmed: groups[key].replica?.reads.confirmed.map { isClockSkewed ? $0.undated : $0 })
    }

    private mutating func handleAnnouncement(_ announcement: Announcement, from node: NodeID) {
        agenda.clocks.note(node, wall: announcement.wall)
        peers.noteSignOfLife(from: node, at: agenda.now.monotonic)
        for lead in announcement.leads {
            guard groups.has(lead.group) else { continue }
            if let confirmed = lead.confirmed {
                groups[lead.group].withReplica { $0.learn(confirmed, told: announcement.wall, in: &agenda) }
                commits[lead.group].note(confirmed.index, at: agenda.now.monotonic)
            }
            guard !groups[lead.group].isEstablishedLeader else { continue }
            noteLeader(node, term: lead.term, of: lead.group)
            guard router.leader(of: lead.group) == node, case .shard(let shard) = lead.group else { continue }
            readiness.note(lead.ready, of: shard, in: &agenda)
            if !lead.jobs { duties[shard.index].finishJobs(in: &agenda) }
        }
    }

    /// This node's replicas and leaderships.
    var report: NodeReport {
        var report = NodeReport(
            replicas: groups.compactMap(\.report), clockOffsetMilliseconds: Int(agenda.clocks.ownOffset),
            programVersion: identity.programVersion, stalls: groups.flatMap(\.stalls))
        report.condition.isDiskStalled = groups.isDiskStalled
        report.condition.isAtCapacity = requests.load.leases.isPacing
        if report.condition.isAtCapacity { requests.load.history.describe(in: &report.condition) }
        report.condition.digesting =
            hasDigestRound ? groups.keys : groups.filter { $0.digests.running != nil }.map(\.key)
        report.condition.findings = findings
        report.condition.bytesOnDisk = bytesOnDisk
        report.condition.load = databaseLoad
        report.condition.warnings = warnings
        report.condition.unheard = peers.unheard(registry: registry, at: now.monotonic)
        report.condition.followers = followerReports
        report.condition.unlinked = registry.members.map(\.node).filter {
            $0 != identity.node && !peers.isConnected($0)
        }
        return report
    }

    // MARK: The clock

    /// Whether this node's clock skew is so large that another node should lead.
    var isClockSkewed: Bool { agenda.isClockSkewed }

    /// The same for any node.
    func isClockSkewed(at node: NodeID) -> Bool {
        node == identity.node ? agenda.clocks.isSkewed : agenda.clocks.isSkewed(node)
    }

    /// Raises an alarm if the local clock is skewed, and gives up leadership if there is a better clock.
    private mutating func watchClock() {
        noteLatestEntry()
        guard isClockSkewed, !agenda.clocks.mayBeDelay else { return }
        agenda.raise(.clockSkewed(milliseconds: Int(agenda.clocks.ownOffset)))
        if agenda.clocks.followsPeers { _ = handLeadershipOver() }
    }
}
