import HashRing
import ShardMessages
import Values

/// Executes a ``LeaseOrder`` (see the Protocols page).
///
/// The home shard commits the reservation first. Then the slots are granted in parallel, each at the shard that it
/// names. A slot moves to another shard only after the previous one has committed a permanent refusal of the lease id.
/// The client is answered as soon as the grants are committed; the home shard records them shortly afterwards.
///
/// Nothing that the client sends influences which shards are asked, in which order, or which bucket is drawn.
struct LeaseExchange: Operation {
    typealias Answer = LeaseAnswer

    enum Phase: Sendable {
        /// Another request with the same key is under way.
        case queued
        /// Reserving room in the network's budget.
        case counting
        /// The reservation is in flight to the home shard.
        case reserving
        /// The home shard is checking the request without committing anything.
        case checking
        /// The cap seems to be reached. Delivering pending events, because leases may have just ended.
        case draining
        /// Slots are being granted.
        case asking
        /// A long poll is waiting for work.
        case waiting
    }

    enum Step {
        case counted, reserved, checked, drained, due
        /// A command for the slot at this position has an outcome.
        case slot(Int)
        /// The shard has said whether it granted the slot's lease to an earlier request.
        case recalled(Int)
    }

    let client: ClientID
    let home: ShardID
    let secret: SecretHash
    let order: LeaseOrder

    private var phase = Phase.queued
    /// The deadline of a long poll.
    private var patience = Duration.zero
    private var hasWaitTimer = false
    private var slotsConfirmed = false
    private var rounds = 0
    /// The readiness round of the last attempt.
    private var tried: UInt64 = 0
    private var wasWoken = false
    /// The shards and lanes in which this request found no bucket, regardless of the hints.
    private var exhaustedShards: Set<ExhaustedShard> = []
    /// The shards of each lane in this attempt's random order.
    private var urgent: [ShardID] = []
    private var normal: [ShardID] = []
    private var reserved: ReserveAnswer?
    private var slots: [Slot] = []
    /// The number of users requested from the network's budget.
    private var wanted = 0
    /// Room that is reserved in the network's budget and not used yet.
    private var room = 0
    /// Whether to reserve room in the network's budget after the current check succeeds.
    private var countsNext = false
    /// Whether the network's budget is exhausted.
    private var isOverBudget = false
    /// The leases granted so far.
    private var taken: [LeaseRecord] = []
    /// The number of leases that the client held when the request began.
    private var outstanding: Int?
    /// Whether the client is being unregistered. Granted leases are then not returned to it.
    private var isEnding = false
    private var isAbandoned = false

    init(client: ClientID, home: ShardID, secret: SecretHash, order: LeaseOrder) {
        self.client = client
        self.home = home
        self.secret = secret
        self.order = order
    }

    var delivery: DeliveryOutcome {
        switch phase {
        case .queued, .counting, .checking, .draining, .waiting: .notApplied
        case .reserving, .asking: .unknown
        }
    }
    var extraTime: Duration { .seconds(order.waitSeconds) }

    mutating func begin(in node: inout NodeContext) {
        patience = node.now.monotonic + .seconds(order.waitSeconds)
        if node.leasing.enterQueue(of: client, key: order.key?.key) { attempt(in: &node) }
    }

    mutating func resume(at step: Step, with reply: Reply, in node: inout NodeContext) {
        switch step {
        case .counted: handleRoom(reply, in: &node)
        case .reserved: handleReserve(reply, in: &node)
        case .checked: handleCheck(reply, in: &node)
        case .drained: attempt(in: &node)
        case .due: becameDue(in: &node)
        case .slot(let position): handleOutcome(reply, ofSlot: position, in: &node)
        case .recalled(let position): handleRecord(reply, ofSlot: position, in: &node)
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
        case .counting, .reserving, .checking, .draining, .asking: false
        }
    }

    private mutating func becameReady(in node: inout NodeContext) {
        switch phase {
        case .queued: attempt(in: &node)
        case .waiting:
            wasWoken = true
            rounds = 0
            exhaustedShards = []
            slotsConfirmed = false
            attempt(in: &node)
        case .counting, .reserving, .checking, .draining, .asking: break
        }
    }

    private mutating func becameDue(in node: inout NodeContext) {
        guard case .waiting = phase, node.now.monotonic >= patience || node.isDraining else { return }
        leave(with: .success(emptyAnswer(in: node)), in: &node)
    }

    /// Replies, and wakes the next request with the same key.
    private mutating func leave(with answer: Result<LeaseAnswer, Refusal>, in node: inout NodeContext) {
        if case .waiting = phase, !node.leasing.stopWaiting(for: order.service) {
            // This request was woken but ends without trying, so wake another one.
            node.leasing.wakeNextWaiter(order.service)
        }
        releaseRoom(in: &node)
        finish(with: answer, in: &node)
        node.leasing.leaveQueue(of: client, key: order.key?.key)
    }

    // MARK: Reserving

    /// Starts one attempt: a reservation if the hints show work, otherwise only a read-only check.
    private mutating func attempt(in node: inout NodeContext) {
        urgent = node.leasing.shuffledShards(of: order.service, lane: .urgent, without: exhaustedShards)
        normal = node.leasing.shuffledShards(of: order.service, lane: .normal, without: exhaustedShards)
        tried = node.leasing.workRound(of: order.service)
        slots = []
        countsNext = false
        isOverBudget = false
        // No check is needed if the home shard has just opened slots for this client, or its credentials are cached.
        let isKnown = reserved?.slots.isEmpty == false || node.leasing.isAdmitted(reservation, at: home)
        if urgent.isEmpty, normal.isEmpty {
            check(in: &node)
        } else if isKnown, room > 0 {
            reserve(in: &node)
        } else if isKnown, order.count == 1 {
            count(node.registry.service(order.service)?.settings.bucketSize ?? 1, in: &node)
        } else {
            // Network usage is logged, so an unknown caller is authenticated first. A request for several leases asks
            // the home shard for its maximum size, so that it reserves no more of the budget than needed.
            countsNext = true
            check(in: &node)
        }
    }

    /// Reserves `users` in the network's budget.
    private mutating func count(_ users: Int, in node: inout NodeContext) {
        phase = .counting
        countsNext = false
        wanted = users
        node.leasing.requestRoom(for: users, from: order.source, then(.counted))
    }

    private mutating func check(in node: inout NodeContext) {
        phase = .checking
        var question = reservation
        question.room = nil
        node.ask(.mayLease(question), of: home, then(.checked))
    }

    /// Handles the room reserved in the network's budget. Without room the home shard is still queried, because the
    /// request may be a replay or be refused for another reason.
    private mutating func handleRoom(_ reply: Reply, in node: inout NodeContext) {
        guard case .counting = phase else { return }
        let found: Int? = if case .room(let users) = reply { users } else { nil }
        if isEnding || isAbandoned {
            room = found ?? 0
            return concludeEmpty(in: &node)
        }
        room = found ?? node.leasing.roomWithoutCount(for: wanted, from: order.source)
        isOverBudget = room == 0
        if isOverBudget { check(in: &node) } else { reserve(in: &node) }
    }

    /// Returns reserved room to the network's budget, except for `kept` users.
    private mutating func releaseRoom(keeping kept: Int = 0, in node: inout NodeContext) {
        guard room > kept else { return }
        node.leasing.note(SourceTally(source: order.source, returned: room - kept))
        room = kept
    }

    private mutating func reserve(in node: inout NodeContext) {
        phase = .reserving
        node.admit(.reserve(reservation), to: home, then(.reserved))
    }

    private var reservation: Reservation {
        var reservation = Reservation(
            client: client, secret: secret, service: order.service,
            count: min(order.count, Limits.leasesPerRequest) - taken.count, key: order.key, urgentShards: urgent,
            normalShards: normal, slotsConfirmed: slotsConfirmed || !taken.isEmpty)
        reservation.continues = !taken.isEmpty
        reservation.room = room
        return reservation
    }

    private mutating func handleReserve(_ reply: Reply, in node: inout NodeContext) {
        guard case .outcome(.reserved(let answer)) = reply else {
            return taken.isEmpty ? failed(reply, in: &node) : handOut(in: &node)
        }
        reserved = answer
        if outstanding == nil { outstanding = answer.outstanding }
        if let replay = answer.replay { return resumeSlots(replay, in: &node) }
        guard !answer.slots.isEmpty else { return concludeEmpty(in: &node) }
        phase = .asking
        slots = answer.slots.map { Slot(ask: $0) }
        releaseRoom(keeping: answer.slots.reduce(0) { $0 + $1.allowance }, in: &node)
        for position in slots.indices { grant(position, in: &node) }
    }

    private mutating func handleCheck(_ reply: Reply, in node: inout NodeContext) {
        guard case .answer(.mayLease(let answer)) = reply else { return failed(reply, in: &node) }
        reserved = answer
        if let replay = answer.replay { return resumeSlots(replay, in: &node) }
        // A refusal for a full usage window is committed so that it is counted, if the malfunction rules are on.
        let isCounted = answer.retryAfterSeconds != nil && node.registry.settings.malfunction.enabled
        guard isCounted || countsNext && answer.users > 0 else { return concludeEmpty(in: &node) }
        node.leasing.noteAdmitted(reservation, at: home)
        if isCounted || room > 0 { reserve(in: &node) } else { count(answer.users, in: &node) }
    }

    private mutating func failed(_ reply: Reply, in node: inout NodeContext) {
        guard reply.refusal == .confirmSlots, !slotsConfirmed else {
            return leave(with: .failure(reply.failure), in: &node)
        }
        slotsConfirmed = true
        phase = .draining
        node.drain(toward: home, then(.drained))
    }

    // MARK: Asking

    /// One slot of the request and its state.
    struct Slot: Sendable {
        enum State: Sendable {
            /// The grant is in flight.
            case granting
            /// The grant's outcome is unknown, so the lease id is being fenced.
            case fencing
            /// The home shard is committing an ask at the next shard.
            case moving
            /// The lease of an earlier request with the same key is being read. If `undecided`, it may never have been
            /// granted.
            case recalling(undecided: Bool)
            case granted(LeaseRecord)
            /// Without a bucket, or left to recovery.
            case closed
        }

        var ask: SlotAsk
        var state = State.granting
        var asked: [ShardID] = []

        var isDecided: Bool {
            switch state {
            case .granted, .closed: true
            case .granting, .fencing, .moving, .recalling: false
            }
        }
    }

    /// Proposes the grant for an ask that the home shard has committed.
    private mutating func grant(_ position: Int, in node: inout NodeContext) {
        let ask = slots[position].ask
        slots[position].state = .granting
        slots[position].asked.append(ask.lease.shard)
        var grant = GrantOrder(
            lease: ask.lease, client: client, secret: secret, service: order.service, lane: ask.lane,
            allowance: min(ask.allowance, order.maxUsers ?? .max), home: home, slot: ask.slot,
            notAfter: node.now.wall.adding(seconds: Int(Limits.requestTimeout.components.seconds)),
            isProven: reserved?.isProven ?? false, network: order.source.network,
            isByID: reserved?.isByID ?? false)
        if node.registry.stateVersion >= StateVersion.shortLeases { grant.seconds = order.leaseSeconds }
        node.propose(.grant(grant), to: ask.lease.shard, then(.slot(position)))
    }

    private mutating func handleOutcome(_ reply: Reply, ofSlot position: Int, in node: inout NodeContext) {
        guard slots.indices.contains(position) else { return }
        switch (slots[position].state, reply) {
        case (.granting, .outcome(.granted(let lease))), (.granting, .outcome(.fenced(.some(let lease)))),
            (.fencing, .outcome(.fenced(.some(let lease)))):
            handleGrant(lease, at: position, in: &node)
        case (.granting, .outcome(.nothingToGrant)), (.granting, .outcome(.fenced(.none))),
            (.fencing, .outcome(.fenced(.none))):
            move(position, in: &node)
        case (.granting, _):
            slots[position].state = .fencing
            let lease = slots[position].ask.lease
            node.propose(.fence(lease, client: client), to: lease.shard, then(.slot(position)))
        case (.moving, .outcome(.asked(let ask))):
            slots[position].ask = ask
            grant(position, in: &node)
        case (.moving, .outcome):
            // The slot has a newer ask or the client is ending. Another operation is responsible for it.
            slots[position].state = .closed
        case (.fencing, _), (.moving, _):
            slots[position].state = .closed
            // The lease may have been granted, so its users count as shown.
            room = max(0, room - slots[position].ask.allowance)
            node.start(SlotSettlement(client: client, ask: slots[position].ask))
        case (.recalling, _), (.granted, _), (.closed, _): break
        }
        concludeIfDecided(in: &node)
    }

    private mutating func handleGrant(_ lease: LeaseRecord, at position: Int, in node: inout NodeContext) {
        slots[position].state = .granted(lease)
        room = max(0, room - lease.users.count)
        node.leasing.settle(slot: slots[position].ask.slot, granted: lease, at: home)
    }

    /// After a shard has permanently refused the ask, tries the next shard or closes the slot.
    private mutating func move(_ position: Int, in node: inout NodeContext) {
        let ask = slots[position].ask
        exhaustedShards.insert(ExhaustedShard(shard: ask.lease.shard, lane: ask.lane))
        if let next = nextShard(for: position, in: node), !isEnding {
            slots[position].state = .moving
            node.propose(.ask(slot: ask.slot, after: ask.lease, shard: next), to: home, then(.slot(position)))
        } else {
            slots[position].state = .closed
            node.propose(.exhausted(slot: ask.slot, lease: ask.lease), to: home)
        }
    }

    private func nextShard(for position: Int, in node: NodeContext) -> ShardID? {
        let slot = slots[position]
        let order = slot.ask.lane == .urgent ? urgent : normal
        let present = node.leasing.shardsWithWork(
            for: self.order.service, lane: slot.ask.lane, without: exhaustedShards)
        return order.first { !slot.asked.contains($0) && present.contains($0) }
    }

    // MARK: Replay

    /// Replays an earlier request with the same key. Granted leases are returned as granted, and undecided asks are
    /// resumed.
    private mutating func resumeSlots(_ replay: [ReplayedSlot], in node: inout NodeContext) {
        phase = .asking
        slots = replay.map { slot in
            let isOpen = slot.granted || slot.undecided
            return Slot(ask: slot.ask, state: isOpen ? .recalling(undecided: slot.undecided) : .closed)
        }
        for (position, slot) in slots.enumerated() where !slot.isDecided {
            node.ask(.leaseAsGranted(slot.ask.lease, client), of: slot.ask.lease.shard, then(.recalled(position)))
        }
        concludeIfDecided(in: &node)
    }

    private mutating func handleRecord(_ reply: Reply, ofSlot position: Int, in node: inout NodeContext) {
        guard slots.indices.contains(position), case .recalling(let undecided) = slots[position].state else { return }
        if let loss = reply.loss { return leave(with: .failure(loss.refusal), in: &node) }
        if case .answer(.lease(let lease)) = reply {
            slots[position].state = .granted(lease)
            if undecided {
                node.leasing.settle(slot: slots[position].ask.slot, granted: lease, at: home)
            }
        } else if undecided {
            grant(position, in: &node)
        } else {
            slots[position].state = .closed
        }
        concludeIfDecided(in: &node)
    }

    // MARK: Answering

    /// Answers once every slot has an outcome.
    private mutating func concludeIfDecided(in node: inout NodeContext) {
        guard case .asking = phase, slots.allSatisfy(\.isDecided) else { return }
        let leases = slots.compactMap { slot -> LeaseRecord? in
            if case .granted(let lease) = slot.state { lease } else { nil }
        }
        if isEnding { return leave(with: .failure(.unauthenticated), in: &node) }
        taken += leases
        rounds += 1
        guard taken.isEmpty else { return leases.isEmpty ? handOut(in: &node) : continueIfCheap(in: &node) }
        if rounds < Limits.reserveRounds, mayFindMore(in: node) { return attempt(in: &node) }
        reserved?.retryAfterSeconds = nil
        concludeEmpty(in: &node)
    }

    private mutating func handOut(in node: inout NodeContext) {
        let answer = LeaseAnswer(
            requested: order.count, cap: reserved?.cap ?? 0, outstanding: outstanding ?? 0,
            leases: taken, retryAfterSeconds: nil)
        leave(with: .success(answer), in: &node)
    }

    /// Starts another round if the usage window limited the reservation and the buckets were smaller than assumed. The
    /// real sizes are proposed to the home shard first.
    private mutating func continueIfCheap(in node: inout NodeContext) {
        let saved = slots.reduce(0) { sum, slot in
            if case .granted(let lease) = slot.state { sum + slot.ask.allowance - lease.users.count } else { sum }
        }
        guard reserved?.more == true, saved > 0, rounds < Limits.reserveRounds, taken.count < order.count,
            mayFindMore(in: node)
        else { return handOut(in: &node) }
        node.leasing.sendSettlements(of: home)
        attempt(in: &node)
    }

    private func mayFindMore(in node: NodeContext) -> Bool {
        Lane.allCases.contains {
            !node.leasing.shardsWithWork(for: order.service, lane: $0, without: exhaustedShards).isEmpty
        }
    }

    /// Handles a round without grants. A long poll waits if new work could help. Otherwise the answer has a retry
    /// delay.
    private mutating func concludeEmpty(in node: inout NodeContext) {
        if isEnding { return leave(with: .failure(.unauthenticated), in: &node) }
        if !taken.isEmpty { return handOut(in: &node) }
        if isAbandoned { return leave(with: .failure(.timeout(.notApplied)), in: &node) }
        let wantsWork = reserved?.retryAfterSeconds == nil && !isCapReached && !isOverBudget
        guard wantsWork, !node.isDraining, node.now.monotonic < patience,
            node.leasing.wait(for: order.service, triedIn: tried)
        else { return leave(with: .success(emptyAnswer(in: node)), in: &node) }
        releaseRoom(in: &node)
        phase = .waiting
        if !hasWaitTimer {
            hasWaitTimer = true
            node.wake(after: patience - node.now.monotonic, then(.due))
        }
        if tried < node.leasing.workRound(of: order.service) {
            // New work arrived during this attempt.
            node.leasing.wakeNextWaiter(order.service)
        } else if wasWoken {
            wasWoken = false
            node.leasing.wakeNextWaiter(order.service)
        }
    }

    private var isCapReached: Bool {
        guard let reserved else { return false }
        return reserved.outstanding >= reserved.cap
    }

    private func emptyAnswer(in node: NodeContext) -> LeaseAnswer {
        let retry =
            reserved?.retryAfterSeconds
            ?? (isCapReached
                ? Limits.capRetrySeconds : isOverBudget ? Limits.sourceRetrySeconds : Limits.emptyRetrySeconds)
        var answer = LeaseAnswer(
            requested: order.count, cap: reserved?.cap ?? 0, outstanding: reserved?.outstanding ?? 0, leases: [],
            retryAfterSeconds: retry)
        answer.refusingShards = Set(exhaustedShards.map(\.shard)).sorted()
        let others: [Service] = node.registry.services.filter { $0.name != order.service && $0.state == .active }
        answer.servicesWithWork = others.map(\.name).filter { service in
            Lane.allCases.contains { !node.leasing.shardsWithWork(for: service, lane: $0, without: []).isEmpty }
        }
        return answer
    }
}
