import Coding
import Consensus
import ShardMessages
import Values

/// An active replica of a group: its Raft state, and the commands and queries that wait for it. ``HostedGroup`` creates
/// and ends it.
struct Replica: Sendable {
    struct Proposal: Sendable {
        enum Body: Sendable {
            case shard(Command)
            case registry(RegistryCommand)
        }
        var body: Body
        var ticket: Ticket?

        func encoded(at stamp: Timestamp, with shares: [SpotCheckShare], using random: inout some RandomNumberGenerator)
            -> [UInt8]
        {
            switch body {
            case .shard(let command):
                let seed = RandomSeed(
                    rawValue: UInt128(random.next() as UInt64) << 64 | UInt128(random.next() as UInt64))
                return CommandEnvelope(stamp: stamp, seed: seed, spotCheckShares: shares, command: command).encoded()
            case .registry(let command): return RegistryEntry(stamp: stamp, command: command).encoded()
            }
        }
    }

    struct PendingQuery: Sendable {
        enum Body: Sendable {
            case shard(Query)
            /// An admission check. The command is proposed if it passes.
            case admission(of: Command)
            case registry
        }
        var body: Body
        var ticket: Ticket
    }

    /// A snapshot that Raft has accepted and that is not durable yet.
    struct Installation: Sendable {
        let persist: PersistID
        let through: LogIndex
        /// The registry's image, for group 0.
        let image: Registry?
    }

    let key: GroupKey
    var raft: RaftGroup
    private(set) var proposals: ProposalQueue<Proposal, Ticket?> = ProposalQueue()
    private(set) var reads: ReadQueue<PendingQuery> = ReadQueue()
    /// The last index passed to the applier.
    private(set) var handedOut: LogIndex
    private(set) var installation: Installation?

    var disk: DiskWatch = DiskWatch()
    var catchUps: CatchUps = CatchUps()
    var retention: LogRetention = LogRetention()
    /// When a request was last sent to the group's remote leader; `nil` unless a timer monitors that leader.
    var leaderAskedAt: Duration?

    /// Whether the replica waits for a flush.
    private var isTouched: Bool = false
    private var timer: EarliestTimer = EarliestTimer()
    /// Ends the batching delay of background commands.
    private var proposalTimer: EarliestTimer = EarliestTimer()
    /// Ends a leader's patience with its prompt voters.
    private var holdTimer: EarliestTimer = EarliestTimer()

    init(_ id: ReplicaID, of key: GroupKey, restored: Restored, seed: UInt64, now: Duration, rules: any RaftRules) {
        self.key = key
        raft = RaftGroup(
            id: id, settings: Limits.raftSettings(for: key), restored: restored, seed: seed, now: now, rules: rules)
        handedOut = restored.applied
    }

    var hasWaiters: Bool { proposals.count > 0 || !reads.isEmpty }
    var isOnlyVoter: Bool { !raft.configuration.isJoint && raft.configuration.voters == [raft.id] }

    /// Schedules a flush of the group in this turn of the coordinator.
    mutating func touch(in agenda: inout Agenda) {
        if !isTouched { agenda.requestFlush(of: key) }
        isTouched = true
    }

    mutating func beginFlush() { isTouched = false }

    /// See ``HostedGroup/violation()``. It is `mutating` only so that the replica is not copied.
    mutating func violation(in state: HostedGroup.LeaderState) -> String? {
        guard raft.isLeader == (state != .following) else { return "the node leads exactly if its replica does" }
        if let leadership = state.leadership {
            guard leadership.term == raft.term else { return "a leadership ends with its term" }
        } else if proposals.hasUnproposed || !reads.isEmpty {
            return "only an established leader queues commands and queries"
        }

        guard !isTouched else { return "a replica that has changed is flushed" }
        guard raft.applied <= handedOut, handedOut <= raft.commit else {
            return "entries are committed, handed out and applied, in this order"
        }
        guard proposals.isCommitted(exactlyThrough: handedOut) else {
            return "a proposal waits for the applier exactly if its entry was handed out"
        }
        return raft.broken
    }

    // MARK: Proposals

    /// - Parameter mayWait: whether the command may wait a moment for another one, with which it then shares a write, a
    ///   message and a turn of the applier. The order of commands is kept.
    mutating func propose(_ body: Proposal.Body, ticket: Ticket?, mayWait: Bool = false, in agenda: inout Agenda) {
        proposals.add(Proposal(body: body, ticket: ticket))
        guard mayWait else { return proposeNow(in: &agenda) }
        proposalTimer.set(.proposals(key), at: agenda.now.monotonic.rounded(upTo: Limits.proposalGrid), in: &agenda)
    }

    /// Proposes the queued commands at the next flush, without waiting for the batching delay.
    mutating func proposeNow(in agenda: inout Agenda) {
        _ = proposalTimer.fire(at: agenda.now.monotonic)
        if proposals.makeDue() { touch(in: &agenda) }
    }

    /// Stamps the queued commands and gives them to Raft. Returns those that must go to another leader.
    mutating func proposeGathered(
        with shares: [SpotCheckShare], using random: inout some RandomNumberGenerator, in agenda: inout Agenda
    ) -> [Proposal] {
        // During a leadership transfer, proposals wait for the next leader.
        guard proposals.isDue, raft.transferee == nil else { return [] }
        var rejected: [Proposal] = []
        for proposal in proposals.takeDue() {
            let bytes = proposal.encoded(at: agenda.now.wall, with: shares, using: &random)
            do throws(ProposalError) {
                let index = try raft.propose(bytes, now: agenda.now.monotonic)
                proposals.noteProposed(at: index, in: raft.term, for: proposal.ticket)
            } catch {
                switch error {
                case .notLeader, .transferring: rejected.append(proposal)
                case .overloaded: agenda.fail(proposal.ticket, .overloaded)
                case .tooLarge: agenda.fail(proposal.ticket, .tooLarge)
                }
            }
        }
        return rejected
    }

    /// Notes that committed entries go to the applier. A proposal whose index another term's entry took has failed.
    mutating func handOut(_ committed: [Entry], in agenda: inout Agenda) {
        for entry in committed {
            handedOut = entry.index
            for ticket in proposals.commit(entry.index, of: entry.term, at: agenda.now.monotonic) {
                agenda.fail(ticket, .noLeader.at(key))
            }
        }
    }

    /// Answers the proposal of this entry, if it was made here. Earlier proposals that got no outcome fail.
    mutating func deliver(_ reply: Reply, ofEntry index: LogIndex, in agenda: inout Agenda) {
        let (waiter, skipped) = proposals.takeApplied(at: index)
        for ticket in skipped { agenda.fail(ticket, .fault) }
        if let waiter { agenda.complete(waiter, with: reply) }
    }

    /// Tells Raft what has been applied. Proposals up to `index` that got no outcome fail.
    mutating func noteApplied(through index: LogIndex, in agenda: inout Agenda) {
        deliver(.lost(.fault), ofEntry: index, in: &agenda)
        raft.applied(through: index, now: agenda.now.monotonic)
        touch(in: &agenda)
    }

    // MARK: Giving up

    /// Ends a leadership. Returns the work that is not in the log, which another leader can safely do.
    ///
    /// Proposed commands get a short time to be committed by the next leader. If the term has not changed, the leader has
    /// lost its quorum or is about to stop. It will not learn their outcome soon, so it fails them at once.
    mutating func endLeadership(of term: Term?, in agenda: inout Agenda) -> ([Proposal], [PendingQuery]) {
        catchUps = CatchUps()
        if raft.term == term {
            loseProposed(in: &agenda)
        } else if proposals.hasUncommitted {
            agenda.schedule(.proposalOutcome(key), after: Limits.proposalOutcomeTimeout)
        }
        return (proposals.takeUnproposed(), reads.takeAll())
    }

    /// Fails all uncommitted proposals with an unknown outcome.
    mutating func loseProposed(as loss: Loss = .deposed, in agenda: inout Agenda) {
        for ticket in proposals.takeUncommitted() { agenda.fail(ticket, loss.at(key)) }
    }

    /// Fails all proposed and committed commands with an unknown outcome, because they will not be applied here.
    mutating func loseAwaited(as loss: Loss = .deposed, in agenda: inout Agenda) {
        for ticket in proposals.takeApplying() { agenda.fail(ticket, loss.at(key)) }
        loseProposed(as: loss, in: &agenda)
    }

    /// Fails the pending work of a leader that has lost contact with its quorum. It stays leader until Raft decides
    /// otherwise, because contact may return soon.
    private mutating func noteSilence(in agenda: inout Agenda) {
        guard raft.isLeader, isSilent(at: agenda.now.monotonic) else { return }
        loseProposed(in: &agenda)
        for proposal in proposals.takeUnproposed() { agenda.fail(proposal.ticket, .noLeader.at(key)) }
        for question in reads.takeAll() { agenda.fail(question.ticket, .noLeader.at(key)) }
    }

    // MARK: Snapshots

    /// The entries that the snapshot covers are never applied here, so their outcomes are unknown.
    mutating func restart(from snapshot: Installation, in agenda: inout Agenda) {
        loseAwaited(in: &agenda)
        installation = snapshot
        handedOut = snapshot.through
    }

    mutating func takeInstallation(durableThrough id: PersistID) -> Installation? {
        guard let persist = installation?.persist, persist <= id else { return nil }
        retention = LogRetention()
        return installation.take()
    }

    // MARK: Reads

    mutating func ask(_ body: PendingQuery.Body, ticket: Ticket, in agenda: inout Agenda) {
        reads.add(PendingQuery(body: body, ticket: ticket))
        touch(in: &agenda)
    }

    /// Requests one read index for the queued questions. Returns those that must go to another leader.
    mutating func requestReadIndex(in agenda: inout Agenda) -> [PendingQuery] {
        let gathered = reads.takeUnasked()
        guard !gathered.isEmpty else { return [] }
        let id = agenda.nextRead()
        do throws(ReadError) {
            try raft.read(id, now: agenda.now.monotonic)
            reads.noteAsked(id, for: gathered)
        } catch {
            guard error == .overloaded else { return gathered }
            for question in gathered { agenda.fail(question.ticket, .overloaded) }
        }
        return []
    }

    /// Handles the result of a ReadIndex request. Returns the questions that must go to another leader.
    mutating func handleRead(_ read: ReadState) -> [PendingQuery] {
        reads.noteAnswer(to: read.id, index: read.index, handedOut: handedOut)
    }

    mutating func takeReadable() -> [PendingQuery] { reads.takeReadable(handedOut: handedOut) }

    /// Attaches a ReadIndex request to the leader's heartbeat.
    private mutating func confirmLeadership(in agenda: inout Agenda) {
        guard !reads.isConfirming else { return }
        let id = agenda.nextRead()
        guard (try? raft.read(id, now: agenda.now.monotonic)) != nil else { return }
        reads.noteConfirming(id, at: agenda.now)
    }

    /// Handles a leader's confirmation. `told` is the leader's wall time in the announcement.
    mutating func learn(_ confirmed: Announcement.Confirmation, told: Timestamp, in agenda: inout Agenda) {
        guard confirmed.isDated else { return }
        // This node's clock may be slow.
        let present = max(told, agenda.clocks.latest.wall.onCalendar)
        let age = Duration.milliseconds(max(0, present.milliseconds - confirmed.at.milliseconds))
        reads.learn(
            SafeTime.Confirmation(
                index: LogIndex(confirmed.index), moment: agenda.now.monotonic - age - Limits.clockDistance),
            handedOut: handedOut)
    }

    // MARK: Time

    /// Sets the group's timer unless an earlier one is set. A follower's deadline moves with every heartbeat, so it is
    /// cheaper to let the timer fire early and set it again.
    mutating func setTimer(in agenda: inout Agenda) {
        setHoldTimer(in: &agenda)
        guard var due = nextTick(in: agenda) else { return }
        // Align the timers of all leaders on this node, so that their heartbeats share a message.
        if raft.isLeader { due = due.rounded(upTo: Limits.heartbeatGrid) }
        timer.set(.group(key), at: due, in: &agenda)
    }

    /// The hold timer shares its moments with the timers of background commands, which a busy node has anyway.
    private mutating func setHoldTimer(in agenda: inout Agenda) {
        guard let due = raft.holdDeadline else { return }
        holdTimer.set(.heldEntries(key), at: due.rounded(upTo: Limits.proposalGrid), in: &agenda)
    }

    mutating func releaseOverdueEntries(in agenda: inout Agenda) {
        guard holdTimer.fire(at: agenda.now.monotonic) else { return }
        if raft.releaseOverdueEntries(now: agenda.now.monotonic) { touch(in: &agenda) }
        setHoldTimer(in: &agenda)
    }

    mutating func receive(_ message: Consensus.Message, in agenda: inout Agenda) {
        guard raft.id == message.to, raft.forgotten == nil, !isTooBusy(for: message.body) else { return }
        raft.receive(message, now: agenda.now.monotonic)
        if let index = raft.forgotten { agenda.raise(.forgotten(key, through: index)) }
        touch(in: &agenda)
    }

    /// A replica with a skewed clock or a stalled disk lets the others campaign first. It must campaign in the end, because
    /// they may all be like it, or lack entries that it has (I18). It is `mutating` only so that the replica is not copied.
    private mutating func nextTick(in agenda: borrowing Agenda) -> Duration? {
        guard let deadline = raft.nextDeadline else { return nil }
        let isPoorLeader = agenda.isClockSkewed || disk.isStalled
        return isPoorLeader && !raft.isLeader && !isOnlyVoter ? deadline + Limits.lateCampaign : deadline
    }

    mutating func tick(isEstablishedLeader: Bool, in agenda: inout Agenda) {
        guard timer.fire(at: agenda.now.monotonic) else { return }
        if let due = nextTick(in: agenda), due <= agenda.now.monotonic {
            if isEstablishedLeader { confirmLeadership(in: &agenda) }
            raft.tick(now: agenda.now.monotonic)
        }
        noteSilence(in: &agenda)
        touch(in: &agenda)
    }

    /// Whether the group's leader, or for a leader its quorum, has been silent for too long.
    func isSilent(at now: Duration) -> Bool { raft.silence(now: now).map { $0 > Limits.silence } ?? false }
}
