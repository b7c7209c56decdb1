import HashRing
import ShardMessages
import Values

/// Executes a ``LeaseOrder``: queue, preview, count, reserve, fill, answer (see the Protocols page).
///
/// Nothing is logged until a shard's preview shows work for the client, unless its last request was granted (I24).
/// The home shard commits the reservation first. Then the slots are filled in parallel, each at the shard that it
/// names. The client is answered as soon as the grants are committed; the home shard records them shortly afterwards.
/// One pass through these steps is an *attempt*.
///
/// Nothing that the client sends influences which shards are asked, in which order, or which bucket is drawn.
struct LeaseExchange: Operation {
    typealias Answer = LeaseAnswer

    /// Whether ``LeasePacing`` lets the request take leases.
    private enum Turn { case notAsked, notNeeded, given, refused }

    let client: ClientID
    let home: ShardID
    let secret: SecretHash
    let order: LeaseOrder

    /// No reply is awaited except those that the phase names, and the timer of the long poll.
    private var phase: Phase = .queued
    /// Asked for when there first is work, and again after each wait.
    private var turn: Turn = .notAsked
    /// Its deadline is set when the request begins.
    private var poll: LongPoll = LongPoll(until: .zero)
    /// Holds nothing while the request is queued or waits.
    private var budget: BudgetHold = BudgetHold()
    /// Starts anew when new work wakes the request.
    private var search: ShardSearch
    /// The attempts whose slots were all decided since the request began or was woken. At most `Limits.reserveRounds`.
    private var filledAttempts: Int = 0
    /// Whether pending events were delivered to the home shard since the request began or was woken. That happens once.
    private var hasAwaitedEvents: Bool = false
    /// The home shard's latest answer to a check or a reservation.
    private var homeAnswer: ReserveAnswer?
    /// The number of leases that the client held before the request. The first reservation or replay sets it.
    private var outstanding: Int?
    /// The leases of finished attempts. Once there is one, the request no longer waits, and a failed reservation only
    /// ends the attempts.
    private var taken: [LeaseRecord] = []
    /// Whether a shard has granted a lease to this request, and not only to an earlier one with its key.
    private var hasNewLease: Bool = false
    /// Whether the client is being unregistered. Its leases are being cancelled, so no further one is taken. It is never
    /// reset.
    private var isEnding: Bool = false
    /// Whether the caller has given up. Open slots are still filled, but the request no longer waits. It is never reset.
    private var isAbandoned: Bool = false

    init(client: ClientID, home: ShardID, secret: SecretHash, order: LeaseOrder) {
        self.client = client
        self.home = home
        self.secret = secret
        self.order = order
        search = ShardSearch(for: order.service)
    }

    var delivery: DeliveryOutcome {
        switch phase {
        case .queued, .paced, .checking, .previewing, .counting, .draining, .waiting: .notApplied
        case .reserving, .filling: .unknown
        }
    }
    var extraTime: Duration { .seconds(order.waitSeconds) }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        switch step {
        case .turn: handleTurn(reply, in: &node)
        case .checked: handleCheck(reply, in: &node)
        case .previewed(let place): handlePreview(GrantPreview(reply), of: place, in: &node)
        case .counted: handleRoom(reply, in: &node)
        case .reserved: handleReserve(reply, in: &node)
        case .drained: attempt(in: &node)
        case .due: becameDue(in: &node)
        case .slot(let position): handleOutcome(reply, ofSlot: position, in: &node)
        case .slotPreviewed(let position, let place):
            handlePreview(GrantPreview(reply), of: place, forSlot: position, in: &node)
        case .recalled(let position): advanceSlot(position, by: SlotFilling.Event(recallReply: reply), in: &node)
        }
    }

    mutating func handle(_ notice: Notice, in node: inout NodeContext) {
        switch notice {
        case .ready: becameReady(in: &node)
        case .shuttingDown: becameDue(in: &node)
        case .ending:
            isEnding = true
            if isIdle { leave(with: .failure(.unauthenticated), in: &node) }
        case .abandoned:
            isAbandoned = true
            if isIdle { leave(with: .failure(.timeout(.notApplied)), in: &node) }
        }
    }

    /// Whether the request has no command, query or call in flight.
    private var isIdle: Bool {
        switch phase {
        case .queued, .waiting: true
        case .paced, .checking, .previewing, .counting, .reserving, .draining, .filling: false
        }
    }

    // MARK: Queue

    mutating func begin(in node: inout NodeContext) {
        poll = LongPoll(until: node.now.monotonic + .seconds(order.waitSeconds))
        search.followsGrant = node.leasing.takeGrant(before: reservation, at: home)
        if node.leasing.enterQueue(of: client, key: order.key?.key) { attempt(in: &node) }
    }

    private mutating func becameReady(in node: inout NodeContext) {
        switch phase {
        case .queued: attempt(in: &node)
        case .waiting:
            search = ShardSearch(for: order.service)
            filledAttempts = 0
            hasAwaitedEvents = false
            attempt(in: &node)
        case .paced, .checking, .previewing, .counting, .reserving, .draining, .filling: break
        }
    }

    /// Starts one attempt: previews if the hints show work, otherwise only a read-only check.
    private mutating func attempt(in node: inout NodeContext) {
        search.beginAttempt(in: &node.leasing)
        poll.beginAttempt(inRound: node.leasing.workRound(of: order.service))
        budget.beginAttempt()
        // The results of all others wait for the vouched, so a request for confirmations does not queue behind them.
        if !search.isEmpty, turn == .notAsked, !order.onlyConfirms {
            phase = .paced
            guard node.leasing.takeTurn(toLease: leasesOfTurn, then(.turn)) else { return }
            turn = .notNeeded
        }

        // No check is needed if the home shard has just opened slots for this client, or its credentials are cached.
        let hasOpenedSlots: Bool = homeAnswer?.slots.isEmpty == false
        let isKnown = hasOpenedSlots || node.leasing.isAdmitted(reservation, at: home)
        if search.isEmpty || turn == .refused {
            check(thenReserves: false, in: &node)
        } else if isKnown, budget.room > 0 || order.count == 1 {
            preview(wanting: order.bucketSize(in: node), knowsClient: hasOpenedSlots, in: &node)
        } else {
            // Network usage is logged, so an unknown caller is authenticated first. A request for several leases asks
            // the home shard for its maximum size, so that it reserves no more of the budget than needed.
            check(thenReserves: true, in: &node)
        }
    }

    /// Without a turn the home shard is still asked, because the request may repeat one that was granted.
    private mutating func handleTurn(_ reply: Reply, in node: inout NodeContext) {
        turn = reply.loss == nil ? .given : .refused
        if isEnding || isAbandoned { concludeEmpty(in: &node) } else { attempt(in: &node) }
    }

    private var leasesOfTurn: Int { min(order.count, Limits.leasesPerTurn) }

    /// Otherwise a request that gets no lease would keep the others waiting.
    private mutating func endTurn(in node: inout NodeContext) {
        if turn == .given { node.leasing.endTurn(unusedLeases: max(0, leasesOfTurn - taken.count)) }
        turn = .notAsked
    }

    // MARK: Preview

    private mutating func check(thenReserves: Bool, in node: inout NodeContext) {
        phase = .checking(thenReserves: thenReserves)
        var question = reservation
        question.room = nil
        node.ask(.mayLease(question), of: home, then(.checked))
    }

    private mutating func handleCheck(_ reply: Reply, in node: inout NodeContext) {
        guard case .checking(let thenReserves) = phase else { return }
        guard case .answer(.mayLease(let answer)) = reply else { return handleFailure(reply, in: &node) }
        homeAnswer = answer
        if let replay = answer.replay {
            if outstanding == nil { outstanding = answer.outstanding }
            return fill(replay.map(SlotFilling.init(replaying:)), in: &node)
        }
        // A refusal for a full usage window is committed so that it is counted, if the malfunction rules are on.
        let isCounted = answer.retryAfterSeconds != nil && node.registry.settings.malfunction.enabled
        // Only the home shard could tell that the budget does not apply.
        let isExempt: Bool = answer.isOfNode && budget.isExhausted
        if isExempt { budget.beginAttempt() }
        guard isCounted || (thenReserves || isExempt) && answer.users > 0 else { return concludeEmpty(in: &node) }
        node.leasing.noteAdmitted(reservation, at: home)
        if isCounted { reserve(in: &node) } else { preview(wanting: answer.users, knowsClient: true, in: &node) }
    }

    /// Previews the shards in their order, until each lane has one with work or none is left. Then the attempt goes on.
    private mutating func preview(wanting users: Int, knowsClient: Bool, in node: inout NodeContext) {
        search.fallBackIfEmpty()
        if search.isEmpty { return concludeEmpty(in: &node) }
        if search.isPreviewed { return budget.room > 0 || isOfNode ? reserve(in: &node) : count(users, in: &node) }
        let places: [ShardLane] = search.takeNextPreviews()
        phase = .previewing(pending: places.count, users: users, knowsClient: knowsClient)
        for place in places { preview(place, then(.previewed(place)), in: &node) }
    }

    private func preview(_ place: ShardLane, _ next: Continuation, in node: inout NodeContext) {
        let ask = SlotAsk(
            slot: SlotID(rawValue: 0), lease: LeaseID(shard: place.shard, secret: 0), lane: place.lane,
            allowance: order.bucketSize(in: node))
        node.leasing.preview(grantOrder(for: ask, in: node), next)
    }

    private mutating func handlePreview(_ answer: GrantPreview, of place: ShardLane, in node: inout NodeContext) {
        guard case .previewing(let pending, let users, let knowsClient) = phase else { return }
        if answer.work == .usual || knowsClient { search.note(answer, of: place) }
        phase = .previewing(pending: pending - 1, users: users, knowsClient: knowsClient)
        guard pending == 1 else { return }
        if isEnding || isAbandoned {
            concludeEmpty(in: &node)
        } else if knowsClient || search.isPreviewed {
            preview(wanting: users, knowsClient: knowsClient, in: &node)
        } else {
            // There may be work for a client that is proven, or asks by id. Only its home shard knows that.
            check(thenReserves: true, in: &node)
        }
    }

    // MARK: Count

    /// Reserves `users` in the network's budget.
    private mutating func count(_ users: Int, in node: inout NodeContext) {
        phase = .counting(wanted: users)
        node.leasing.requestRoom(for: users, from: order.source, then(.counted))
    }

    /// Handles the room reserved in the network's budget. Without room the home shard is still queried, because the
    /// request may be a replay or be refused for another reason.
    private mutating func handleRoom(_ reply: Reply, in node: inout NodeContext) {
        guard case .counting(let wanted) = phase else { return }
        let counted: Int? = node.leasing.takeRoom(for: wanted, from: order.source, in: reply)
        if isEnding || isAbandoned {
            budget.receive(counted ?? 0)
            return concludeEmpty(in: &node)
        }
        budget.receive(counted ?? node.leasing.roomWithoutCount(for: wanted, from: order.source))
        if budget.isExhausted { check(thenReserves: false, in: &node) } else { reserve(in: &node) }
    }

    /// Returns reserved room to the network's budget, except for `kept` users.
    private mutating func releaseRoom(keeping kept: Int = 0, in node: inout NodeContext) {
        let released = budget.release(keeping: kept)
        if released > 0 { node.leasing.note(SourceTally(source: order.source, returned: released)) }
    }

    // MARK: Reserve

    private var reservation: Reservation {
        var reservation = Reservation(
            client: client, secret: secret, service: order.service,
            count: min(order.count, Limits.leasesPerRequest) - taken.count, key: order.key, urgentShards: search.urgent,
            normalShards: search.normal, slotsConfirmed: hasAwaitedEvents || !taken.isEmpty)
        reservation.continues = !taken.isEmpty
        reservation.room = isOfNode ? nil : budget.room
        return reservation
    }

    private mutating func reserve(in node: inout NodeContext) {
        phase = .reserving
        node.admit(.reserve(reservation), to: home, then(.reserved))
    }

    private mutating func handleReserve(_ reply: Reply, in node: inout NodeContext) {
        guard case .outcome(.reserved(let answer)) = reply else {
            return taken.isEmpty ? handleFailure(reply, in: &node) : handOut(in: &node)
        }
        homeAnswer = answer
        if outstanding == nil { outstanding = answer.outstanding }
        if let replay = answer.replay { return fill(replay.map(SlotFilling.init(replaying:)), in: &node) }
        guard !answer.slots.isEmpty else { return concludeEmpty(in: &node) }
        releaseRoom(keeping: isOfNode ? 0 : answer.slots.reduce(0) { $0 + $1.allowance }, in: &node)
        fill(answer.slots.map { SlotFilling($0) }, in: &node)
    }

    /// Handles a check or a reservation that the home shard has refused or not answered.
    private mutating func handleFailure(_ reply: Reply, in node: inout NodeContext) {
        guard reply.refusal == .confirmSlots, !hasAwaitedEvents else {
            return leave(with: .failure(reply.failure), in: &node)
        }
        hasAwaitedEvents = true
        phase = .draining
        node.drain(toward: home, then(.drained))
    }

    // MARK: Fill

    private mutating func fill(_ slots: [SlotFilling], in node: inout NodeContext) {
        phase = .filling(slots)
        for (position, slot) in slots.enumerated() {
            if let action = slot.firstAction { perform(action, for: slot.ask, at: position, in: &node) }
        }
        concludeIfDecided(slots, in: &node)
    }

    private mutating func handleOutcome(_ reply: Reply, ofSlot position: Int, in node: inout NodeContext) {
        guard case .filling(let slots) = phase else { return }
        let event = SlotFilling.Event(commandReply: reply) { alternatives(in: slots[position].ask.lane, in: node) }
        if case .refused = event { search.noteRefusal(of: slots[position].ask) }
        advanceSlot(position, by: event, in: &node)
    }

    private mutating func handlePreview(
        _ answer: GrantPreview, of place: ShardLane, forSlot position: Int, in node: inout NodeContext
    ) {
        search.note(answer, of: place)
        let event: SlotFilling.Event =
            answer.work == .usual ? .foundWork : .refused(alternatives: alternatives(in: place.lane, in: node))
        advanceSlot(position, by: event, in: &node)
    }

    private func alternatives(in lane: Lane, in node: NodeContext) -> [ShardID] {
        guard !isEnding, poll.leavesTimeToSearch(at: node.now.monotonic) else { return [] }
        return search.remaining(in: lane, by: node.leasing)
    }

    private mutating func advanceSlot(_ position: Int, by event: SlotFilling.Event, in node: inout NodeContext) {
        guard case .filling(var slots) = phase else { return }
        let action = slots[position].handle(event)
        phase = .filling(slots)
        if let action { perform(action, for: slots[position].ask, at: position, in: &node) }
        concludeIfDecided(slots, in: &node)
    }

    private mutating func perform(
        _ action: SlotFilling.Action, for ask: SlotAsk, at position: Int, in node: inout NodeContext
    ) {
        let shard = ask.lease.shard
        switch action {
        case .grant: node.propose(.grant(grantOrder(for: ask, in: node)), to: shard, then(.slot(position)))
        case .fence: node.propose(.fence(ask.lease, client: client), to: shard, then(.slot(position)))
        case .recall: node.ask(.leaseAsGranted(ask.lease, client), of: shard, then(.recalled(position)))
        case .preview(let next):
            let place = ShardLane(shard: next, lane: ask.lane)
            preview(place, then(.slotPreviewed(position, place)), in: &node)
        case .move(let next):
            node.propose(.ask(slot: ask.slot, after: ask.lease, shard: next), to: home, then(.slot(position)))
        case .giveUp: node.propose(.exhausted(slot: ask.slot, lease: ask.lease), to: home)
        case .take(let lease):
            budget.spend(lease.users.count)
            hasNewLease = true
            node.leasing.settle(slot: ask.slot, granted: lease, at: home)
        case .settle(let lease): node.leasing.settle(slot: ask.slot, granted: lease, at: home)
        case .leaveToSettlement:
            // The lease may have been granted, so its users count as shown.
            budget.spend(ask.allowance)
            node.start(SlotSettlement(client: client, ask: ask))
        case .fail(let refusal): leave(with: .failure(refusal), in: &node)
        }
    }

    private func grantOrder(for ask: SlotAsk, in node: NodeContext) -> GrantOrder {
        var grant = GrantOrder(
            lease: ask.lease, client: client, secret: secret, service: order.service, lane: ask.lane,
            allowance: min(ask.allowance, order.maxUsers ?? .max), home: home, slot: ask.slot,
            notAfter: node.now.wall.adding(seconds: Int(Limits.requestTimeout.components.seconds)),
            isProven: isProven, network: order.source.network,
            isByID: homeAnswer?.isByID ?? false)
        grant.seconds = order.leaseSeconds
        grant.onlyConfirms = order.onlyConfirms
        return grant
    }

    // MARK: Answer

    /// Once every slot is decided, answers or starts another attempt.
    private mutating func concludeIfDecided(_ slots: [SlotFilling], in node: inout NodeContext) {
        guard slots.allSatisfy(\.isDecided) else { return }
        if isEnding { return leave(with: .failure(.unauthenticated), in: &node) }
        taken += slots.compactMap(\.lease)
        filledAttempts += 1
        if taken.isEmpty {
            if mayTryAgain(in: node) { attempt(in: &node) } else { concludeEmpty(in: &node) }
        } else if hasWindowLeft(after: slots), mayTryAgain(in: node) {
            // The home shard must know the real sizes of the buckets first.
            node.leasing.sendSettlements(of: home)
            attempt(in: &node)
        } else {
            handOut(in: &node)
        }
    }

    private func mayTryAgain(in node: NodeContext) -> Bool {
        filledAttempts < Limits.reserveRounds && poll.leavesTimeToSearch(at: node.now.monotonic)
            && search.mayFindMore(by: node.leasing)
    }

    /// Whether the usage window cut the reservation short, and the buckets were smaller than it assumed.
    private func hasWindowLeft(after slots: [SlotFilling]) -> Bool {
        let unused = slots.reduce(0) { $0 + $1.unusedAllowance }
        return homeAnswer?.more == true && unused > 0 && taken.count < order.count
    }

    private mutating func handOut(in node: inout NodeContext) {
        // Without a preview, a vouched client could get what it has given back while other shards have other work.
        if hasNewLease, !search.hasMissed, !isVouched { node.leasing.noteGranted(reservation, at: home) }
        let answer = LeaseAnswer(
            requested: order.count, cap: homeAnswer?.cap ?? 0, outstanding: outstanding ?? 0, leases: taken,
            retryAfterSeconds: nil)
        leave(with: .success(answer), in: &node)
    }

    /// Ends an attempt without grants. A long poll waits if new work could help. Otherwise the answer has a retry delay.
    private mutating func concludeEmpty(in node: inout NodeContext) {
        if isEnding { return leave(with: .failure(.unauthenticated), in: &node) }
        if !taken.isEmpty { return handOut(in: &node) }
        if isAbandoned { return leave(with: .failure(.timeout(.notApplied)), in: &node) }
        if turn == .refused, reachedLimit == nil {
            let busy = Refusal.unavailable(
                .notApplied, retryAfterSeconds: Limits.leaseTurn.retrySeconds, cause: .capacity)
            return leave(with: .failure(busy), in: &node)
        }
        let since: Duration = poll.startOfNews(waitSeconds: order.waitSeconds)
        guard reachedLimit == nil, !poll.isOver(at: node.now.monotonic, isDraining: node.isDraining),
            !order.hasNews(since: since, in: node),
            node.leasing.wait(for: order.service, triedIn: poll.triedRound)
        else {
            if poll.hasWaited { passWakingOn(in: &node) }
            return answerEmpty(in: &node)
        }
        if order.watchesOthers { node.leasing.watchOthers(than: order.service, since: since, isFirst: isVouched) }
        releaseRoom(in: &node)
        endTurn(in: &node)
        phase = .waiting
        let wait = poll.beginWait(at: node.now.monotonic, inRound: node.leasing.workRound(of: order.service))
        if let delay = wait.timer { node.wake(after: delay, then(.due)) }
        if wait.wakesNext { passWakingOn(in: &node) }
    }

    /// Another client may be able to take the work that this one could not.
    private func passWakingOn(in node: inout NodeContext) {
        if ShardSearch(for: order.service).mayFindMore(by: node.leasing) { node.leasing.wakeNextWaiter(order.service) }
    }

    private var isVouched: Bool { homeAnswer?.isVouched ?? false }
    private var isOfNode: Bool { homeAnswer?.isOfNode ?? false }
    private var isProven: Bool { homeAnswer?.isProven ?? false }

    private mutating func becameDue(in node: inout NodeContext) {
        guard case .waiting = phase, poll.isOver(at: node.now.monotonic, isDraining: node.isDraining) else { return }
        answerEmpty(in: &node)
    }

    /// The limit that has stopped the attempt, and when to ask again.
    private var reachedLimit: (limit: LeaseAnswer.Limit, retrySeconds: Int)? {
        if let seconds = homeAnswer?.retryAfterSeconds { return (.capability, seconds) }
        if let homeAnswer, homeAnswer.outstanding >= homeAnswer.cap { return (.cap, Limits.capRetrySeconds) }
        return budget.isExhausted ? (.network, Limits.sourceRetrySeconds) : nil
    }

    private mutating func answerEmpty(in node: inout NodeContext) {
        let crowd = RetrySchedule.Crowd(service: order.service, isVouched: isVouched, isProven: isProven)
        var answer = LeaseAnswer(
            requested: order.count, cap: homeAnswer?.cap ?? 0, outstanding: homeAnswer?.outstanding ?? 0, leases: [],
            retryAfterSeconds: reachedLimit?.retrySeconds ?? node.leasing.retrySeconds(of: client, in: crowd))
        (answer.limit, answer.isVouched) = (reachedLimit?.limit, homeAnswer?.isVouched)
        if answer.outstanding == 0 { answer.coolDownEnd = search.coolDownEnd }
        answer.servicesWithWork = order.otherServicesWithWork(in: node)
        leave(with: .success(answer), in: &node)
    }

    /// Replies, and wakes the next request with the same key.
    private mutating func leave(with answer: Result<LeaseAnswer, Refusal>, in node: inout NodeContext) {
        if case .waiting = phase, !node.leasing.stopWaiting(for: order.service) {
            // This request was woken but ends without trying, so wake another one.
            node.leasing.wakeNextWaiter(order.service)
        }
        releaseRoom(in: &node)
        endTurn(in: &node)
        finish(with: answer, in: &node)
        node.leasing.leaveQueue(of: client, key: order.key?.key)
    }
}
