import Consensus
import HashRing
import ShardMessages
import Values

/// The decision logic of a node: a synchronous state machine that takes inputs with the time and returns effects.
///
/// It owns no thread, has no clock and never waits for a disk. The same inputs, times and random numbers give the same
/// effects. After each call, execute the effects in order. Call again with ``Input/tick`` no later than
/// ``nextDeadline``.
///
/// Each request runs as an *operation*, a small state machine that talks to shards. It uses the local Raft group if
/// this node leads a shard, and a remote call otherwise. Proposals are batched once per call, so a burst of inputs
/// costs one persist effect per group.
package struct Coordinator: Sendable {
    private var context: NodeContext
    private var operations: [OperationID: any Operation] = [:]
    /// The table that was published last.
    private var leaders: LeaderTable
    private var hasStarted = false

    /// Creates a coordinator from the state on disk. `restored` lists group 0 first, then the node's shards in order.
    /// Call ``start(now:using:)`` next.
    package init(
        _ restored: RestoredNode, rules: any NodeRules = StandardNodeRules(), now: Moment,
        using random: inout some RandomNumberGenerator
    ) {
        let keys = restored.groups.map(\.key)
        precondition(keys.first == .registry && keys == keys.sorted(), "a node holds group 0 and shards, in order")
        let seeds = restored.groups.map { _ in random.next() as UInt64 }
        let node = NodeState(restored, rules: rules, seeds: seeds, peerSeed: random.next(), now: now)
        leaders = LeaderTable(node.shards.map { _ in .unknown }, placement: node.identity.placement)
        context = NodeContext(node)
    }

    /// Starts the node. It campaigns at once in groups where it is the only voter, and waits for a leader in the
    /// others.
    package mutating func start(now: Moment, using random: inout some RandomNumberGenerator) -> [Effect] {
        context.node.agenda.clocks.read(now)
        hasStarted = true
        context.node.start()
        let first = leaders
        return [.leadersChanged(first)] + work(using: &random)
    }

    /// Handles one input.
    package mutating func handle(
        _ input: Input, now: Moment, using random: inout some RandomNumberGenerator
    ) -> [Effect] {
        handle([input], now: now, using: &random)
    }

    /// Handles a burst of inputs in order and returns their combined effects.
    package mutating func handle(
        _ inputs: [Input], now: Moment, using random: inout some RandomNumberGenerator
    ) -> [Effect] {
        precondition(hasStarted, "the coordinator gets no input before it has started")
        context.node.agenda.clocks.read(now)
        for input in inputs { context.node.handleInput(input) }
        while let work = context.node.agenda.takeDue() { context.node.handleTimer(work, operations: operations) }
        return work(using: &random)
    }

    /// When the next ``Input/tick`` is due; `nil` if time alone changes nothing.
    package private(set) var nextDeadline: Duration?

    /// The registry as this node has applied it.
    package var registry: Registry { context.node.registry }

    /// The peers' time at the last input; `nil` if this node's clock agrees with it. It is stored, because a
    /// computed property would copy the whole coordinator.
    package private(set) var correctedTime: Moment?

    /// The shard's placement on this node's ring.
    package func placement(of shard: ShardID) -> [NodeID] { context.node.ring.placement(of: shard) }

    /// Whether this node leads the shard and has finished recovery. Its file then has every acknowledged write.
    package func serves(_ shard: ShardID) -> Bool { context.node.servesHere(shard) }

    /// How many groups this node leads, the registry's among them, as far as it knows.
    package var leaderships: Int { context.node.groups.count { $0.leads } }

    /// The shards that the registry has placed on this node.
    package var heldShards: [ShardID] {
        let own = context.node.identity.node
        return registry.replicas.compactMap { replica in
            guard replica.node == own, case .shard(let shard) = replica.group else { return nil }
            return shard
        }
    }

    /// The type of each operation under way, by its number. The simulation checks that every one ends.
    package var unfinished: [UInt64: any Sendable.Type] {
        // The wait watch runs for as long as the node leads.
        operations.filter { !($0.value is WaitWatch) }.reduce(into: [:]) { $0[$1.key.rawValue] = type(of: $1.value) }
    }

    /// The total number of entries that this node's groups have applied; `nil` while an entry is being written.
    package var appliedEntries: UInt64? { context.node.groups.appliedEntries }

    /// A violated invariant of a hosted group or a route. Only the simulation asks. It is `mutating` so that no group is copied.
    package mutating func violation() -> String? {
        for key in context.node.groups.keys {
            guard let name = context.node.groups[key].violation() else { continue }
            return "\(name) (group \(key.number))"
        }
        return leaders.updateLeaders(from: context.node) ? "every change of a route is published" : nil
    }

    /// Runs operations and Raft groups until neither has work left.
    private mutating func work(using random: inout some RandomNumberGenerator) -> [Effect] {
        repeat {
            while let event = context.node.agenda.takeEvent(for: &operations) {
                let id = context.node.agenda.current
                context.node.agenda.entropy.fill(using: &random)
                do throws(Refusal) {
                    try operations[id]?.advance(event, in: &context)
                } catch {
                    context.finish(.failure(error))
                }
                if exchange(&context.hasEnded, with: false) { operations[id] = nil }
            }
            context.node.flush(using: &random)
        } while context.node.agenda.hasWork
        context.leasing.node.peers.sendPosted(in: &context.leasing.node.agenda)
        let effects = context.node.agenda.takeEffects()
        nextDeadline = context.node.agenda.nextDeadline
        correctedTime = context.node.agenda.isClockSkewed ? context.node.agenda.now : nil
        return leaders.update(from: context.node) ? [.leadersChanged(leaders)] + effects : effects
    }
}

/// The interface through which an operation reads the node's state and acts. It has no direct access to the node's
/// parts. Each method that takes a ``Continuation`` later delivers a ``Reply``.
///
/// The context stores the node's state, so handing it to an operation copies nothing. It is in this file because only
/// the coordinator may look inside.
struct NodeContext: Sendable {
    var leasing: LeasingContext
    /// Whether the current operation has ended.
    fileprivate var hasEnded = false

    fileprivate init(_ node: NodeState) { leasing = LeasingContext(node: node) }

    fileprivate var node: NodeState {
        _read { yield leasing.node }
        _modify { yield &leasing.node }
    }
    private var current: OperationID { node.agenda.current }
    private func ticket(_ next: Continuation) -> Ticket { Ticket(operation: current, next: next) }

    var now: Moment { node.now }
    var identity: NodeIdentity { node.identity }
    var registry: Registry { node.registry }
    var shards: [ShardID] { node.shards }
    func leads(_ shard: ShardID) -> Bool { node.leads(shard) }
    func home(of client: ClientID) -> ShardID { node.home(of: client) }
    func shard(of user: ScreenName) -> ShardID { node.shard(of: user) }
    /// Whether the node is shutting down and refuses new requests.
    var isDraining: Bool { node.requests.ending == .draining }
    var random: Entropy {
        get { node.agenda.entropy }
        set { node.agenda.entropy = newValue }
    }

    // MARK: Replying and waiting

    /// Ends the operation and answers its request, if it has one that is still open.
    fileprivate mutating func finish(_ answer: Result<any Sendable, Refusal>) {
        leasing.node.requests.reply(answer, from: current, in: &leasing.node.agenda)
        end()
    }

    /// Ends a ``Duty``, which has no request to answer.
    mutating func end() { hasEnded = true }

    mutating func start(_ operation: any Operation) { node.agenda.start(operation) }

    mutating func wake(after delay: Duration, _ next: Continuation) {
        node.agenda.schedule(.operation(ticket(next)), after: delay)
    }

    mutating func wakeNow(_ next: Continuation) { node.agenda.complete(ticket(next), with: .done) }

    /// Waits until the pending events for `home` have been delivered.
    mutating func drain(toward home: ShardID, _ next: Continuation) { node.drain(toward: home, ticket: ticket(next)) }

    /// Returns how many shards may have jobs. The operation resumes once for each, when its jobs have ended.
    mutating func awaitJobs(_ next: Continuation) -> Int {
        let busy = shards.filter { !leads($0) || node.groups[$0].summary?.jobs == true }
        for shard in busy { node.duties[shard.index].awaitJobs(ticket(next)) }
        return busy.count
    }

    /// Returns whether the shard lacks a reachable leader. The operation receives ``Notice/ready`` when it has one.
    mutating func awaitLeader(of shard: ShardID) -> Bool {
        if node.reaches(.shard(shard)) { return false }
        node.requests.awaitingLeader[shard].insert(current)
        return true
    }

    mutating func stopAwaitingLeader(of shard: ShardID) {
        node.requests.awaitingLeader[shard].remove(current)
    }

    // MARK: Commands and queries

    /// Without a continuation, the operation does not wait for the outcome.
    mutating func propose(_ command: Command, to shard: ShardID, _ next: Continuation? = nil) {
        node.propose(command, to: shard, ticket: next.map(ticket))
    }

    mutating func propose(_ command: RegistryCommand, _ next: Continuation? = nil) {
        node.propose(command, ticket: next.map(ticket))
    }

    /// Queries `shard`, linearizably unless the request allows stale reads.
    mutating func ask(_ query: Query, of shard: ShardID, _ next: Continuation) {
        node.ask(query, of: shard, ticket: ticket(next))
    }

    /// Waits until `registry` includes everything committed so far. A stale read uses the local copy without waiting.
    mutating func refreshRegistry(_ next: Continuation) {
        if readsStale, node.staleness(of: .registry) != nil {
            noteStaleness(of: [.registry])
            node.agenda.complete(ticket(next), with: .registry(.current))
        } else {
            node.refreshRegistry(ticket: ticket(next))
        }
    }

    /// Proposes the first command of a request, unless the shard would refuse it. Then nothing is logged, and the
    /// operation receives the refusal.
    ///
    /// A report that needs a preview is not proposed. The operation receives the ``ReportPreview`` and proposes the
    /// rows that must be written.
    mutating func admit(_ command: Command, to shard: ShardID, _ next: Continuation) {
        node.admit(command, to: shard, ticket: ticket(next))
    }

    /// Proposes an unauthenticated caller's registry command, unless a dry run on the local registry refuses it. A
    /// refusal is not logged. Call ``refreshRegistry(_:)`` first.
    mutating func admit(_ command: RegistryCommand, _ next: Continuation) {
        var trial = registry
        let outcome = trial.apply(command, at: now.wall)
        if case .refused = outcome {
            node.agenda.complete(ticket(next), with: .registry(outcome))
        } else {
            propose(command, next)
        }
    }

    /// Records the access of an authenticated client that its home shard would not otherwise see.
    ///
    /// Below the floor, the shard's log must stay silent, so that the time counts as downtime and fails no account.
    mutating func touch(_ client: ClientID) {
        guard !readsStale, !node.isBelowFloor else { return }
        leasing.node.batches.touch(client, at: home(of: client), in: &leasing.node.agenda)
    }

    // MARK: Stale reads

    /// Whether the operation allows stale reads. It then avoids writes and waits for other nodes only if it must.
    var readsStale: Bool { node.requests.readsStale(current) }

    /// Adds the staleness of these groups' local replicas to the operation's bound.
    mutating func noteStaleness(of groups: [GroupKey]) {
        for group in groups {
            if let age = node.staleness(of: group) { node.requests.noteStaleness(age, of: current) }
        }
    }

    // MARK: Duties

    func leads(_ group: GroupKey, in term: Term) -> Bool {
        node.groups[group].leaderState.leadership?.term == term
    }
    mutating func note(_ result: DutyResult) { node.handleResult(result) }
    mutating func end(with result: DutyResult) {
        note(result)
        end()
    }
    mutating func raise(_ alarm: Alarm) { node.agenda.raise(alarm) }
    /// Waits until there is a registry.
    mutating func awaitFounding(_ next: Continuation) { node.registryReplica.awaitFounding(ticket(next)) }
    mutating func takeBatches(toward target: ShardID) -> [EventBatch] { node.takeBatches(toward: target) }
    mutating func send(_ tallies: [SourceTally], to shard: ShardID, _ next: Continuation) {
        node.send(tallies, to: shard, ticket: ticket(next))
    }

    // Calls of other nodes: see `ServedCall`.
    mutating func begin(_ call: CallBody, from peer: NodeID, _ next: Continuation) -> CallAnswer? {
        node.begin(call, from: peer, ticket: Ticket(operation: current, next: next, isForwarded: true))
    }
    func notLeaderAnswer(of call: CallBody) -> CallAnswer { node.notLeaderAnswer(of: call) }
    var replicatedVersion: UInt64 { node.registryReplica.state.version }
    /// Ends the operation with this answer.
    mutating func answer(_ call: CallID, of peer: NodeID, with answer: CallAnswer) {
        node.peers.post(.answer(call, answer), to: peer)
        end()
    }

    // MARK: The cluster

    var report: NodeReport { node.report }
    func health(of member: NodeID) -> ClusterView.Health { node.peers.health(of: member) }
    func view(from survey: ReportSurvey, digested: Set<ShardID>) -> ClusterView {
        ClusterView(survey, in: node, digested: digested)
    }

    var connectedPeers: [NodeID] { node.peers.nodes }

    mutating func askForReport(of peer: NodeID, _ next: Continuation) {
        node.call(.report, at: peer, ticket: ticket(next), within: Limits.reportTimeout)
    }
}

extension Operation {
    /// Ends the operation and answers its caller, if it has one that still waits.
    func finish(_ answer: Answer, in node: inout NodeContext) { node.finish(.success(answer)) }

    func finish(with result: Result<Answer, Refusal>, in node: inout NodeContext) { node.finish(result.map { $0 }) }
}

extension Operation where Answer == Void {
    func finish(in node: inout NodeContext) { finish((), in: &node) }
}

/// What only the lease exchange needs: the queue of a client's requests, hints of work, long polls and budgets.
struct LeasingContext: Sendable {
    fileprivate var node: NodeState
    private var current: OperationID { node.agenda.current }

    /// Whether a lease request may run now. Otherwise it receives ``Notice/ready`` after the others with its key.
    mutating func enterQueue(of client: ClientID, key: String?) -> Bool {
        node.requests.reservations.enter(current, client: client, key: key)
    }

    mutating func leaveQueue(of client: ClientID, key: String?) {
        guard let next = node.requests.reservations.leave(current, client: client, key: key) else { return }
        node.agenda.send(.ready, to: next)
    }

    mutating func endRequests(of client: ClientID) {
        for operation in node.requests.reservations.operations(of: client) { node.agenda.send(.ending, to: operation) }
    }

    /// Whether the client's credentials are cached.
    func isAdmitted(_ reservation: Reservation, at home: ShardID) -> Bool {
        node.duties[home.index].callers.covers(.mayLease(reservation))
    }

    mutating func noteAdmitted(_ reservation: Reservation, at home: ShardID) {
        if node.leads(home) { node.duties[home.index].callers.noteAdmitted(reservation) }
    }

    // Requests without a preview: see `KnownCallers`.
    mutating func noteGranted(_ reservation: Reservation, at home: ShardID) {
        node.duties[home.index].callers.noteGranted(reservation)
    }
    mutating func takeGrant(before reservation: Reservation, at home: ShardID) -> Bool {
        node.duties[home.index].callers.takeGrant(before: reservation)
    }

    func hintedBuckets(of service: ServiceName, at place: ShardLane) -> Int {
        node.readiness.buckets(of: service, at: place)
    }

    /// The reachable shards that may have work in that lane.
    func shardsWithWork(for service: ServiceName, lane: Lane, without exhausted: Set<ShardLane>) -> [ShardID] {
        node.readiness.shards(of: service, lane: lane)
            .filter { node.serves($0) && !exhausted.contains(ShardLane(shard: $0, lane: lane)) }
    }

    /// The shards that may have work, in a random order that nothing a client sends can influence.
    mutating func shuffledShards(of service: ServiceName, lane: Lane, without exhausted: Set<ShardLane>)
        -> [ShardID]
    {
        node.agenda.entropy.permutation(of: shardsWithWork(for: service, lane: lane, without: exhausted))
    }

    /// Asks the order's shard what it would do.
    mutating func preview(_ order: GrantOrder, _ next: Continuation) {
        node.ask(.mayGrant(order), of: order.lease.shard, ticket: node.agenda.ticket(next))
    }

    mutating func retrySeconds(of client: ClientID, in crowd: RetrySchedule.Crowd) -> Int {
        node.requests.retries.book(client, in: crowd, at: node.now.monotonic, random: node.agenda.entropy.word())
    }

    // Overload: see `ClientLoad`. `takeTurn` returns whether the operation may go on at once, and otherwise replies.
    mutating func takeTurn(toLease count: Int, _ next: Continuation) -> Bool {
        node.requests.load.leases.enter(node.agenda.ticket(next), leases: count, in: &node.agenda)
    }
    mutating func endTurn(unusedLeases: Int) { node.requests.load.leases.makeRoom(for: unusedLeases, in: &node.agenda) }
    mutating func takeTurn(toReportTo shard: ShardID, cost: Int, _ next: Continuation) -> Bool {
        // A report that waits for another node must not take the room of those that this one can apply.
        guard node.leads(shard) else { return true }
        return node.requests.load.enter(node.agenda.ticket(next), reportingTo: shard, cost: cost, in: &node.agenda)
    }

    // Long polls: see `Readiness`.
    func workRound(of service: ServiceName) -> UInt64 { node.readiness.round(of: service) }
    mutating func wait(for service: ServiceName, triedIn round: UInt64) -> Bool {
        node.readiness.wait(current, for: service, triedIn: round)
    }
    func hasNewWork(in service: ServiceName, since: Duration) -> Bool { node.readiness.hasRisen(service, since: since) }
    mutating func watchOthers(than service: ServiceName, since: Duration, isFirst: Bool) {
        node.readiness.watchOthers(current, than: service, since: since, isFirst: isFirst)
    }
    mutating func stopWaiting(for service: ServiceName) -> Bool { node.readiness.stopWaiting(current, for: service) }
    mutating func wakeNextWaiter(_ service: ServiceName) { node.readiness.wake(1, for: service, in: &node.agenda) }

    // The budgets of networks: see `SourceCounts`.
    mutating func requestRoom(for users: Int, from source: Source, _ next: Continuation) {
        let ticket: Ticket = node.agenda.ticket(next)
        if node.sources.takeCredit(users, for: source) { return node.agenda.complete(ticket, with: .room(users)) }
        node.send([SourceTally(source: source, wanted: users)], to: node.sources.shard(of: source), ticket: ticket)
    }
    /// The room that a reply gives its request; `nil` if nobody has counted. The node keeps the rest as credit.
    mutating func takeRoom(for wanted: Int, from source: Source, in reply: Reply) -> Int? {
        guard case .room(let users) = reply else { return nil }
        if users > wanted {
            node.sources.keepCredit(users - wanted, for: source, budget: node.sourceBudget, in: &node.agenda)
        }
        return min(users, wanted)
    }
    mutating func roomWithoutCount(for users: Int, from source: Source) -> Int {
        node.sources.roomWithoutCount(users, for: source, budget: node.sourceBudget, in: &node.agenda)
    }
    mutating func note(_ tally: SourceTally) { node.sources.note(tally, budget: node.sourceBudget, in: &node.agenda) }

    /// Tells the home shard of a grant, with its next batch.
    mutating func settle(slot: SlotID, granted lease: LeaseRecord, at home: ShardID) {
        if node.batches.settle(slot, lease, at: home, in: &node.agenda) { sendSettlements(of: home) }
    }

    mutating func sendSettlements(of home: ShardID) { node.sendSettlements(of: home) }
}
