import Coding
import Consensus
import DequeModule
import HashRing
import ShardMessages
import Values

/// A Raft group, this node's replica of it if there is one, and its pending proposals and reads. Only ``isOnlyVoter``
/// depends on the number of voters.
struct HostedGroup: Sendable {
    let key: GroupKey
    /// This node's replica; `nil` where it holds none.
    var raft: RaftGroup?
    /// The generation of the shard's file.
    var generation: UInt64 = 0
    /// The number of pending `openShard` effects. While it is positive, inputs about the shard refer to an older file.
    var opening = 0
    /// A snapshot that is being written to disk.
    var installing: Installing?
    var digests = ReplicaDigests()
    /// The replica that is damaged and not yet replaced. If ``raft`` is `nil`, it has stopped and must not be created again.
    var damagedReplica: ReplicaID?
    /// The latest damage that was found here, and when on the monotonic clock.
    var finding: (detail: String, time: Duration)?
    /// The shard's state after the last applied batch.
    var summary: ShardSummary?
    var rebalancing = Rebalancing()
    var disk = DiskWatch()
    var catchUps: CatchUps = CatchUps()
    var retention: LogRetention = LogRetention()
    var leaderState = LeaderState.following

    /// Commands that ``NodeState/flush(using:)`` stamps and proposes, all with one persist effect.
    private var unproposed: [Proposal] = []
    /// Whether the queued commands are proposed at the next flush.
    private var isProposalDue = false
    /// The timer that ends the batching delay of background commands.
    private var proposalTimer = EarliestTimer()
    /// Proposed and not committed, in order of the log.
    private var proposed = Deque<Awaited>()
    /// Committed and handed to the applier, in order of the log.
    private var applying = Deque<Awaited>()
    /// Queries for which the next flush requests a read index.
    private var unread: [PendingQuery] = []
    /// Batches of queries that wait for their read index, or for the entries up to it to reach the applier.
    private var reading: [Reading] = []
    /// The last index passed to the applier.
    var handedOut: LogIndex
    /// Whether the group waits for a flush.
    private var isTouched = false
    /// When a request was last sent to the group's remote leader, and whether a timer monitors that leader.
    var asked = Duration.zero
    var isWatched = false
    private var timer = EarliestTimer()
    /// The pending ReadIndex request that was sent with this leader's last heartbeat, and its start time.
    private var confirming: (id: ReadID, asked: Moment)?
    /// The result of the last such request.
    private(set) var confirmed: Announcement.Confirmation?
    /// The time up to which this replica is known to have all committed entries.
    private var safeTime = SafeTime()

    /// The stages of this node's leadership of the group.
    enum LeaderState: Hashable, Sendable {
        /// This node is not the leader.
        case following
        /// Elected; the first entry of its own term is not applied yet.
        case elected
        /// Applying the registry's configuration and resuming the work of previous leaders.
        case recovering(Leadership)
        case serving(Leadership)

        var leadership: Leadership? {
            switch self {
            case .following, .elected: nil
            case .recovering(let leadership), .serving(let leadership): leadership
            }
        }
    }

    /// The term of this node's leadership and its start on the monotonic clock.
    struct Leadership: Hashable, Sendable {
        var term: Term
        var since: Duration
    }

    struct Proposal: Sendable {
        enum Body: Sendable {
            case shard(Command)
            case registry(RegistryCommand)
        }
        var body: Body
        var ticket: Ticket?

        func encoded(at stamp: Timestamp, using random: inout some RandomNumberGenerator) -> [UInt8] {
            switch body {
            case .shard(let command):
                let seed = RandomSeed(
                    rawValue: UInt128(random.next() as UInt64) << 64 | UInt128(random.next() as UInt64))
                return CommandEnvelope(stamp: stamp, seed: seed, command: command).encoded()
            case .registry(let command): return RegistryEntry(stamp: stamp, command: command).encoded()
            }
        }
    }

    private struct Awaited: Sendable {
        var index: LogIndex
        var term: Term
        var ticket: Ticket?
        var committedAt: Duration?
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

    private struct Reading: Sendable {
        var id: ReadID
        /// The read index; `nil` until Raft has confirmed it.
        var index: LogIndex?
        var questions: [PendingQuery]
    }

    /// A snapshot that Raft has accepted and that is not durable yet.
    struct Installing: Sendable {
        var persist: PersistID
        var generation: UInt64
        /// The registry's image, for group 0.
        var image: Registry?
        var through: LogIndex
    }

    /// A group without a replica on this node.
    init(_ key: GroupKey) {
        self.key = key
        handedOut = .zero
    }

    init(_ restored: RestoredNode.Group, seed: UInt64, now: Duration, rules: any RaftRules) {
        key = restored.key
        handedOut = restored.restored.applied
        generation = restored.generation
        raft = RaftGroup(
            id: restored.replica, settings: Limits.raftSettings(for: restored.key),
            restored: restored.restored, seed: seed, now: now, rules: rules)
    }

    /// Proposals whose outcome is not known yet.
    var inFlight: Int { unproposed.count + proposed.count + applying.count }
    /// When the oldest proposal that waits for the applier was committed.
    var oldestCommit: Duration? { applying.first?.committedAt }
    /// Whether a command waits for the disk or the applier.
    var isWriting: Bool { !proposed.isEmpty || !applying.isEmpty }
    var leads: Bool { raft?.isLeader ?? false }
    /// Whether this node is the only voter.
    var isOnlyVoter: Bool {
        guard let raft else { return false }
        let configuration = raft.status.configuration
        return !configuration.isJoint && configuration.voters == [raft.id]
    }
    /// Whether this node is the established leader and accepts commands and queries.
    var isEstablishedLeader: Bool { leaderState.leadership != nil }

    /// Schedules a flush of the group in this turn of the coordinator.
    mutating func touch(in agenda: inout Agenda) {
        if !isTouched { agenda.requestFlush(of: key) }
        isTouched = true
    }

    mutating func beginFlush() { isTouched = false }

    // MARK: Invariants

    /// The first invariant that does not hold. They all hold whenever the coordinator has handled its inputs.
    mutating func violation() -> String? {
        guard opening >= 0 else { return "a file opens only when it was asked to" }
        guard damagedReplica == nil || finding != nil else { return "a damaged replica has a finding" }
        guard leads == (leaderState != .following) else { return "the node leads exactly if its replica does" }
        guard isEstablishedLeader || unproposed.isEmpty && unread.isEmpty && reading.isEmpty else {
            return "only an established leader queues commands and queries"
        }
        guard !isTouched else { return "a replica that has changed is flushed" }
        guard let raft else { return inFlight == 0 ? nil : "a stopped replica awaits no proposal" }

        guard damagedReplica ?? raft.id == raft.id else { return "damage ends with its replica" }
        guard leaderState.leadership?.term ?? raft.term == raft.term else { return "a leadership ends with its term" }
        guard raft.applied <= handedOut, handedOut <= raft.commit else {
            return "entries are committed, handed out and applied, in this order"
        }
        guard applying.last?.index ?? .zero <= handedOut, proposed.first?.index ?? handedOut.next > handedOut else {
            return "a proposal waits for the applier exactly if its entry was handed out"
        }
        return raft.broken
    }

    // MARK: Proposals

    /// - Parameter mayWait: whether the command may wait a moment for another one, with which it then shares a write, a
    ///   message and a turn of the applier. The order of commands is kept.
    mutating func propose(_ body: Proposal.Body, ticket: Ticket?, mayWait: Bool = false, in agenda: inout Agenda) {
        unproposed.append(Proposal(body: body, ticket: ticket))
        guard mayWait else { return proposeNow(in: &agenda) }
        proposalTimer.set(.proposals(key), at: agenda.now.monotonic.rounded(upTo: Limits.proposalGrid), in: &agenda)
    }

    /// Proposes the queued commands at the next flush, without waiting for the batching delay.
    mutating func proposeNow(in agenda: inout Agenda) {
        _ = proposalTimer.fire(at: agenda.now.monotonic)
        guard !unproposed.isEmpty else { return }
        isProposalDue = true
        touch(in: &agenda)
    }

    /// Stamps the queued commands and gives them to Raft. Returns those that must go to another leader.
    mutating func proposeGathered(using random: inout some RandomNumberGenerator, in agenda: inout Agenda) -> [Proposal]
    {
        guard isProposalDue, let status = raft?.status,
            // During a leadership transfer, proposals wait for the next leader.
            status.transferee == nil
        else { return [] }
        isProposalDue = false
        var rejected: [Proposal] = []
        for proposal in unproposed.takeAll() {
            let bytes = proposal.encoded(at: agenda.now.wall, using: &random)
            do throws(ProposalError) {
                guard let index = try raft?.propose(bytes, now: agenda.now.monotonic) else {
                    throw ProposalError.notLeader(hint: nil)
                }
                proposed.append(Awaited(index: index, term: status.term, ticket: proposal.ticket))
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

    /// Matches committed entries to proposals. If another term's entry took a proposal's index, that proposal has
    /// failed.
    mutating func settleProposals(with committed: [Entry], in agenda: inout Agenda) {
        for entry in committed {
            while var first = proposed.first, first.index <= entry.index {
                proposed.removeFirst()
                if first.index == entry.index, first.term == entry.term {
                    first.committedAt = agenda.now.monotonic
                    applying.append(first)
                } else {
                    agenda.fail(first.ticket, .noLeader.at(key))
                }
            }
        }
    }

    /// Delivers the outcomes of a shard's applied batch to their operations.
    mutating func handleApplied(_ batch: AppliedBatch, in agenda: inout Agenda) {
        summary = batch.summary
        for applied in batch.outcomes {
            if case .digest(let bytes) = applied.outcome { digests.take(bytes, at: LogIndex(applied.index)) }
            let ticket = takeTicket(at: LogIndex(applied.index), in: &agenda)
            agenda.complete(ticket, with: .outcome(applied.outcome))
        }
        noteApplied(through: LogIndex(batch.summary.applied), in: &agenda)
    }

    /// The recipient of the outcome of the entry at `index`. Earlier proposals that got no outcome fail.
    mutating func takeTicket(at index: LogIndex, in agenda: inout Agenda) -> Ticket? {
        while let first = applying.first, first.index <= index {
            applying.removeFirst()
            if first.index == index { return first.ticket }
            agenda.fail(first.ticket, .fault)
        }
        return nil
    }

    /// Tells Raft what has been applied. Proposals up to `index` that got no outcome fail.
    mutating func noteApplied(through index: LogIndex, in agenda: inout Agenda) {
        let unanswered = takeTicket(at: index, in: &agenda)
        agenda.fail(unanswered, .fault)
        raft?.applied(through: index, now: agenda.now.monotonic)
        touch(in: &agenda)
    }

    /// Limits the wait for proposed commands. A leader that stepped down for lack of a quorum will not learn their
    /// outcome soon, so it fails them at once.
    mutating func noteEndOfLeadership(of term: Term?, in agenda: inout Agenda) {
        guard !proposed.isEmpty else { return }
        if let raft, raft.status.term == term {
            loseProposed(in: &agenda)
        } else {
            agenda.schedule(.proposalOutcome(key), after: Limits.proposalOutcomeTimeout)
        }
    }

    /// Fails all uncommitted proposals with an unknown outcome.
    mutating func loseProposed(as loss: Loss = .deposed, in agenda: inout Agenda) {
        for awaited in proposed { agenda.fail(awaited.ticket, loss.at(key)) }
        proposed = []
    }

    /// Fails all proposed and committed commands with an unknown outcome, because the replica or its file was replaced.
    mutating func loseAwaited(as loss: Loss = .deposed, in agenda: inout Agenda) {
        for awaited in applying { agenda.fail(awaited.ticket, loss.at(key)) }
        applying = []
        loseProposed(as: loss, in: &agenda)
    }

    /// Removes and returns the work that is not in the log, which another leader can safely do.
    mutating func takeUnsent() -> ([Proposal], [PendingQuery]) {
        (unproposed.takeAll(), unread.takeAll() + reading.takeAll().flatMap(\.questions))
    }

    // MARK: Reads

    mutating func ask(_ body: PendingQuery.Body, ticket: Ticket, in agenda: inout Agenda) {
        unread.append(PendingQuery(body: body, ticket: ticket))
        touch(in: &agenda)
    }

    /// Requests one read index for the queued questions. Returns those that must go to another leader.
    mutating func requestReadIndex(in agenda: inout Agenda) -> [PendingQuery] {
        guard !unread.isEmpty else { return [] }
        let gathered = unread.takeAll()
        let id = agenda.nextRead()
        do throws(ReadError) {
            try raft?.read(id, now: agenda.now.monotonic)
            reading.append(Reading(id: id, index: nil, questions: gathered))
        } catch {
            guard error == .overloaded else { return gathered }
            for question in gathered { agenda.fail(question.ticket, .overloaded) }
        }
        return []
    }

    /// Handles the result of a ReadIndex request. Returns the questions that must go to another leader.
    mutating func handleRead(_ read: ReadState) -> [PendingQuery] {
        if let (id, asked) = confirming, id == read.id {
            confirming = nil
            guard let index = read.index else { return [] }
            confirmed = Announcement.Confirmation(index: index.rawValue, at: asked.wall.onCalendar)
            safeTime.learn(SafeTime.Confirmation(index: index, moment: asked.monotonic), handedOut: handedOut)
        } else if let waiting = reading.firstIndex(where: { $0.id == read.id }) {
            guard let index = read.index else { return reading.remove(at: waiting).questions }
            reading[waiting].index = index
        }
        return []
    }

    /// Removes and returns the questions whose read index has reached the applier.
    mutating func takeReadable() -> [PendingQuery] {
        var readable: [PendingQuery] = []
        for batch in reading.takeAll() {
            if let index = batch.index, index <= handedOut {
                readable += batch.questions
            } else {
                reading.append(batch)
            }
        }
        return readable
    }

    /// Attaches a ReadIndex request to the leader's heartbeat, if one is due.
    private mutating func confirmLeadership(in agenda: inout Agenda) {
        guard isEstablishedLeader, confirming == nil,
            let raft,
            let due = raft.nextDeadline, due <= agenda.now.monotonic
        else { return }
        let id = agenda.nextRead()
        guard (try? self.raft?.read(id, now: agenda.now.monotonic)) != nil else { return }
        confirming = (id, agenda.now)
    }

    /// Handles a leader's confirmation. `told` is the leader's wall time in the announcement.
    mutating func learn(_ confirmed: Announcement.Confirmation, told: Timestamp, in agenda: inout Agenda) {
        guard raft != nil, confirmed.isDated else { return }
        // This node's clock may be slow.
        let present = max(told, agenda.clocks.latest.wall.onCalendar)
        let age = Duration.milliseconds(max(0, present.milliseconds - confirmed.at.milliseconds))
        safeTime.learn(
            SafeTime.Confirmation(
                index: LogIndex(confirmed.index), moment: agenda.now.monotonic - age - Limits.clockDistance),
            handedOut: handedOut)
    }

    /// The maximum staleness of the local replica. Returns `nil` if the replica is missing, being opened or empty. Also
    /// returns `nil` if this node is the only voter, because a linearizable read is then local.
    ///
    /// Without a confirmation since startup, the time of the last applied entry is used. No later entry is older.
    func staleness(at now: Moment, registryTime: Timestamp) -> Duration? {
        guard raft != nil, opening == 0, installing == nil,
            !isOnlyVoter
        else { return nil }
        if let moment = safeTime.moment(handedOut: handedOut) {
            return max(.zero, now.monotonic - moment)
        }
        let time = key == .registry ? registryTime : summary?.time
        guard let time, time.milliseconds > 0 else { return nil }
        // The age of an entry is unknown if the clocks were set back since.
        guard time.era == now.wall.era, time <= now.wall.adding(seconds: Limits.clockSetBackSeconds) else { return nil }
        return .milliseconds(max(0, now.wall.milliseconds - time.milliseconds)) + Limits.clockDistance
    }

    // MARK: Time

    /// Sets the group's timer unless an earlier one is set. A follower's deadline moves with every heartbeat, so it is
    /// cheaper to let the timer fire early and set it again.
    mutating func setTimer(in agenda: inout Agenda) {
        guard var due = nextTick(in: agenda) else { return }
        // Align the timers of all leaders on this node, so that their heartbeats share a message.
        if leads { due = due.rounded(upTo: Limits.heartbeatGrid) }
        timer.set(.group(key), at: due, in: &agenda)
    }

    mutating func receive(_ message: Consensus.Message, in agenda: inout Agenda) {
        // No `let raft` here: while that copy lives, each append would copy the whole log.
        guard raft?.id == message.to, raft?.forgotten == nil, !isTooBusy(for: message.body) else { return }
        raft?.receive(message, now: agenda.now.monotonic)
        if let index = raft?.forgotten { agenda.raise(.forgotten(key, through: index)) }
        touch(in: &agenda)
    }

    /// A replica with a skewed clock or a stalled disk lets the others campaign first. It must campaign in the end, because
    /// they may all be like it, or lack entries that it has (I18). It is `mutating` only so that the group is not copied.
    private mutating func nextTick(in agenda: borrowing Agenda) -> Duration? {
        guard let deadline = raft?.nextDeadline else { return nil }
        let isPoorLeader = agenda.isClockSkewed || disk.isStalled
        return isPoorLeader && !leads && !isOnlyVoter ? deadline + Limits.lateCampaign : deadline
    }

    mutating func tick(in agenda: inout Agenda) {
        guard timer.fire(at: agenda.now.monotonic), raft != nil else { return }
        if let due = nextTick(in: agenda), due <= agenda.now.monotonic {
            confirmLeadership(in: &agenda)
            raft?.tick(now: agenda.now.monotonic)
        }
        noteSilence(in: &agenda)
        touch(in: &agenda)
    }

    /// Fails the pending work of a leader that has lost contact with its quorum. It stays leader until Raft decides
    /// otherwise, because contact may return soon.
    private mutating func noteSilence(in agenda: inout Agenda) {
        guard isSilent(at: agenda.now.monotonic), leads else { return }
        loseProposed(in: &agenda)
        let (proposals, questions) = takeUnsent()
        for proposal in proposals { agenda.fail(proposal.ticket, .noLeader.at(key)) }
        for question in questions { agenda.fail(question.ticket, .noLeader.at(key)) }
    }

    /// Whether the group's leader, or for a leader its quorum, has been silent for too long.
    func isSilent(at now: Duration) -> Bool { raft?.silence(now: now).map { $0 > Limits.silence } ?? false }
}
