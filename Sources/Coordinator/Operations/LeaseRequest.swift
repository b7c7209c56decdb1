import Checks
import HashRing

/// A client's request for leases (see the LeaseExchange article).
///
/// The home shard commits the reservation first. Then the slots are granted in parallel, each at the shard that it
/// names. A slot moves to another shard only after the previous one has committed a permanent refusal of the lease id.
/// The client is answered as soon as the grants are committed; the home shard records them shortly afterwards.
///
/// Nothing that the client sends influences which shards are asked, or in which order.
struct LeaseRequest: Operation {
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
        static let reserve = 0
        static let check = 1
        /// The base step number. The slot's index is added to it.
        static let slot = 2
    }

    let client: ClientID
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

    init(client: ClientID, secret: SecretHash, order: LeaseOrder) {
        self.client = client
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

    mutating func advance(_ event: Event, in node: inout NodeContext) -> Progress {
        switch event {
        case .begin:
            patience = node.now.monotonic + .seconds(order.waitSeconds)
            guard node.leasing.enterQueue(of: client, key: order.key?.key) else { return .running }
            return attempt(in: &node)
        case .ready: return becameReady(in: &node)
        case .drained: return attempt(in: &node)
        case .due, .shuttingDown: return becameDue(in: &node)
        case .ending: return becameEnding(in: &node)
        case .abandoned:
            isAbandoned = true
            return isIdle ? leave(with: .failure(.timeout(.notApplied)), in: &node) : .running
        case .outcome(Step.reserve, let result): return handleReserve(result, in: &node)
        case .answer(Step.check, let result): return handleCheck(result, in: &node)
        case .outcome(let step, let result): return handleOutcome(result, ofSlot: step - Step.slot, in: &node)
        case .answer(let step, let result): return handleRecord(result, ofSlot: step - Step.slot, in: &node)
        case .room(let room): return handleRoom(room, in: &node)
        case .registry, .report, .silent: return .running
        }
    }

    /// Whether the request has no command, query or call in flight.
    private var isIdle: Bool {
        switch phase {
        case .queued, .waiting: true
        case .counting, .reserving, .checking, .draining, .asking: false
        }
    }

    private mutating func becameReady(in node: inout NodeContext) -> Progress {
        switch phase {
        case .queued: return attempt(in: &node)
        case .waiting:
            wasWoken = true
            rounds = 0
            exhaustedShards = []
            slotsConfirmed = false
            return attempt(in: &node)
        case .counting, .reserving, .checking, .draining, .asking: return .running
        }
    }

    private mutating func becameDue(in node: inout NodeContext) -> Progress {
        guard case .waiting = phase, node.now.monotonic >= patience || node.isDraining else { return .running }
        return leave(with: .success(.leased(emptyAnswer(in: node))), in: &node)
    }

    private mutating func becameEnding(in node: inout NodeContext) -> Progress {
        isEnding = true
        return isIdle ? leave(with: .failure(.unauthenticated), in: &node) : .running
    }

    /// Replies, and wakes the next request with the same key.
    private mutating func leave(with answer: Result<Response, Refusal>, in node: inout NodeContext) -> Progress {
        if case .waiting = phase, !node.leasing.stopWaiting(for: order.service) {
            // This request was woken but ends without trying, so wake another one.
            node.leasing.wakeNextWaiter(order.service)
        }
        giveRoomBack(in: &node)
        node.reply(answer)
        node.leasing.leaveQueue(of: client, key: order.key?.key)
        return .finished
    }

    // MARK: Reserving

    /// Starts one attempt: a reservation if the hints show work, otherwise only a read-only check.
    private mutating func attempt(in node: inout NodeContext) -> Progress {
        urgent = node.leasing.shuffledShards(of: order.service, lane: .urgent, without: exhaustedShards)
        normal = node.leasing.shuffledShards(of: order.service, lane: .normal, without: exhaustedShards)
        tried = node.leasing.workRound(of: order.service)
        slots = []
        countsNext = false
        isOverBudget = false
        // No check is needed if the home shard has just opened slots for this client, or its credentials are cached.
        let isKnown = reserved?.slots.isEmpty == false || node.leasing.isAdmitted(reservation)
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
        return .running
    }

    /// Reserves `users` in the network's budget.
    private mutating func count(_ users: Int, in node: inout NodeContext) {
        phase = .counting
        countsNext = false
        wanted = users
        node.leasing.askRoom(for: users, from: order.source)
    }

    private mutating func check(in node: inout NodeContext) {
        phase = .checking
        var question = reservation
        question.room = nil
        node.ask(.mayLease(question), of: node.home(of: client), step: Step.check)
    }

    /// Handles the room reserved in the network's budget. Without room the home shard is still queried, because the
    /// request may be a replay or be refused for another reason.
    private mutating func handleRoom(_ found: Int?, in node: inout NodeContext) -> Progress {
        guard case .counting = phase else { return .running }
        if isEnding || isAbandoned {
            room = found ?? 0
            return concludeEmpty(in: &node)
        }
        room = found ?? node.leasing.roomWithoutCount(for: wanted, from: order.source)
        isOverBudget = room == 0
        if isOverBudget { check(in: &node) } else { reserve(in: &node) }
        return .running
    }

    /// Returns reserved room to the network's budget, except for `kept` users.
    private mutating func giveRoomBack(keeping kept: Int = 0, in node: inout NodeContext) {
        guard room > kept else { return }
        node.leasing.note(SourceTally(source: order.source, returned: room - kept))
        room = kept
    }

    private mutating func reserve(in node: inout NodeContext) {
        phase = .reserving
        node.admit(.reserve(reservation), to: node.home(of: client), step: Step.reserve)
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

    private mutating func handleReserve(_ result: Result<Outcome, Loss>, in node: inout NodeContext) -> Progress {
        switch result {
        case .success(.reserved(let answer)):
            reserved = answer
            if outstanding == nil { outstanding = answer.outstanding }
            if let replay = answer.replay { return takeUp(replay, in: &node) }
            guard !answer.slots.isEmpty else { return concludeEmpty(in: &node) }
            phase = .asking
            slots = answer.slots.map { Slot(ask: $0) }
            giveRoomBack(keeping: answer.slots.reduce(0) { $0 + $1.allowance }, in: &node)
            for position in slots.indices { grant(position, in: &node) }
            return .running
        case _ where !taken.isEmpty: return handOut(in: &node)
        case .success(.refused(let refusal)): return refused(refusal, in: &node)
        case .success: return leave(with: .failure(.unexpectedReply), in: &node)
        case .failure(let loss): return leave(with: .failure(loss.refusal), in: &node)
        }
    }

    private mutating func handleCheck(_ result: Result<QueryResult, Loss>, in node: inout NodeContext) -> Progress {
        switch result {
        case .success(.mayLease(let answer)):
            reserved = answer
            if let replay = answer.replay { return takeUp(replay, in: &node) }
            // A refusal for a full usage window is committed so that it is counted, but only if the malfunction rules
            // are on.
            let isCounted = answer.retryAfterSeconds != nil && node.registry.settings.malfunction.enabled
            guard isCounted || countsNext && answer.users > 0 else { return concludeEmpty(in: &node) }
            node.leasing.noteAdmitted(reservation)
            if isCounted || room > 0 { reserve(in: &node) } else { count(answer.users, in: &node) }
            return .running
        case .success(.refused(let refusal)): return refused(refusal, in: &node)
        case .success: return leave(with: .failure(.unexpectedReply), in: &node)
        case .failure(let loss): return leave(with: .failure(loss.refusal), in: &node)
        }
    }

    private mutating func refused(_ refusal: CheckRefusal, in node: inout NodeContext) -> Progress {
        guard refusal == .confirmSlots, !slotsConfirmed else {
            return leave(with: .failure(Refusal(refusal)), in: &node)
        }
        slotsConfirmed = true
        phase = .draining
        node.drain(toward: node.home(of: client))
        return .running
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
        let order = GrantOrder(
            lease: ask.lease, client: client, secret: secret, service: order.service, lane: ask.lane,
            allowance: ask.allowance, home: node.home(of: client), slot: ask.slot,
            notAfter: node.now.wall.adding(seconds: Int(Limits.requestTimeout.components.seconds)),
            isProven: reserved?.isProven ?? false, network: order.source.network)
        node.propose(.grant(order), to: ask.lease.shard, step: Step.slot + position)
    }

    private mutating func handleOutcome(
        _ result: Result<Outcome, Loss>, ofSlot position: Int, in node: inout NodeContext
    ) -> Progress {
        guard slots.indices.contains(position) else { return .running }
        switch (slots[position].state, result) {
        case (.granting, .success(.granted(let lease))), (.granting, .success(.fenced(.some(let lease)))),
            (.fencing, .success(.fenced(.some(let lease)))):
            take(lease, at: position, in: &node)
        case (.granting, .success(.nothingToGrant)), (.granting, .success(.fenced(.none))),
            (.fencing, .success(.fenced(.none))):
            move(position, in: &node)
        case (.granting, _):
            slots[position].state = .fencing
            let lease = slots[position].ask.lease
            node.propose(.fence(lease, client: client), to: lease.shard, step: Step.slot + position)
        case (.moving, .success(.asked(let ask))):
            slots[position].ask = ask
            grant(position, in: &node)
        case (.moving, .success):
            // The slot has a newer ask or the client is ending. Another operation is responsible for it.
            slots[position].state = .closed
        case (.fencing, _), (.moving, .failure):
            slots[position].state = .closed
            // The lease may have been granted, so its users count as shown.
            room = max(0, room - slots[position].ask.allowance)
            node.start(SlotSettlement(client: client, ask: slots[position].ask))
        case (.recalling, _), (.granted, _), (.closed, _): break
        }
        return concludeIfDecided(in: &node)
    }

    private mutating func take(_ lease: LeaseRecord, at position: Int, in node: inout NodeContext) {
        slots[position].state = .granted(lease)
        room = max(0, room - lease.users.count)
        node.leasing.settle(slot: slots[position].ask.slot, granted: lease, at: node.home(of: client))
    }

    /// After a shard has permanently refused the ask, tries the next shard or closes the slot.
    private mutating func move(_ position: Int, in node: inout NodeContext) {
        let ask = slots[position].ask
        exhaustedShards.insert(ExhaustedShard(shard: ask.lease.shard, lane: ask.lane))
        let home = node.home(of: client)
        if let next = nextShard(for: position, in: node), !isEnding {
            slots[position].state = .moving
            node.propose(.ask(slot: ask.slot, after: ask.lease, shard: next), to: home, step: Step.slot + position)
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
    private mutating func takeUp(_ replay: [ReplayedSlot], in node: inout NodeContext) -> Progress {
        phase = .asking
        slots = replay.map { slot in
            let isOpen = slot.granted || slot.undecided
            return Slot(ask: slot.ask, state: isOpen ? .recalling(undecided: slot.undecided) : .closed)
        }
        for (position, slot) in slots.enumerated() where !slot.isDecided {
            node.ask(.leaseAsGranted(slot.ask.lease, client), of: slot.ask.lease.shard, step: Step.slot + position)
        }
        return concludeIfDecided(in: &node)
    }

    private mutating func handleRecord(
        _ result: Result<QueryResult, Loss>, ofSlot position: Int, in node: inout NodeContext
    ) -> Progress {
        guard slots.indices.contains(position), case .recalling(let undecided) = slots[position].state else {
            return .running
        }
        switch result {
        case .success(.lease(let lease)):
            slots[position].state = .granted(lease)
            if undecided {
                node.leasing.settle(slot: slots[position].ask.slot, granted: lease, at: node.home(of: client))
            }
        case .success where undecided: grant(position, in: &node)
        case .success: slots[position].state = .closed
        case .failure(let loss): return leave(with: .failure(loss.refusal), in: &node)
        }
        return concludeIfDecided(in: &node)
    }

    // MARK: Answering

    /// Answers once every slot has an outcome.
    private mutating func concludeIfDecided(in node: inout NodeContext) -> Progress {
        guard case .asking = phase, slots.allSatisfy(\.isDecided) else { return .running }
        let leases = slots.compactMap { slot -> LeaseRecord? in
            if case .granted(let lease) = slot.state { lease } else { nil }
        }
        if isEnding { return leave(with: .failure(.unauthenticated), in: &node) }
        taken += leases
        rounds += 1
        guard taken.isEmpty else { return leases.isEmpty ? handOut(in: &node) : continueIfCheap(in: &node) }
        if rounds < Limits.reserveRounds, mayFindMore(in: node) { return attempt(in: &node) }
        reserved?.retryAfterSeconds = nil
        return concludeEmpty(in: &node)
    }

    private mutating func handOut(in node: inout NodeContext) -> Progress {
        let answer = LeaseAnswer(
            requested: order.count, cap: reserved?.cap ?? 0, outstanding: outstanding ?? 0,
            leases: taken, retryAfterSeconds: nil)
        return leave(with: .success(.leased(answer)), in: &node)
    }

    /// Starts another round if the usage window limited the reservation and the buckets were smaller than assumed. The
    /// real sizes are proposed to the home shard first.
    private mutating func continueIfCheap(in node: inout NodeContext) -> Progress {
        let saved = slots.reduce(0) { sum, slot in
            if case .granted(let lease) = slot.state { sum + slot.ask.allowance - lease.users.count } else { sum }
        }
        guard reserved?.more == true, saved > 0, rounds < Limits.reserveRounds, taken.count < order.count,
            mayFindMore(in: node)
        else { return handOut(in: &node) }
        node.leasing.sendSettlements(of: node.home(of: client))
        return attempt(in: &node)
    }

    private func mayFindMore(in node: NodeContext) -> Bool {
        Lane.allCases.contains {
            !node.leasing.shardsWithWork(for: order.service, lane: $0, without: exhaustedShards).isEmpty
        }
    }

    /// Handles a round without grants. A long poll waits if new work could help. Otherwise the answer has a retry
    /// delay.
    private mutating func concludeEmpty(in node: inout NodeContext) -> Progress {
        if isEnding { return leave(with: .failure(.unauthenticated), in: &node) }
        if !taken.isEmpty { return handOut(in: &node) }
        if isAbandoned { return leave(with: .failure(.timeout(.notApplied)), in: &node) }
        let wantsWork = reserved?.retryAfterSeconds == nil && !isCapReached && !isOverBudget
        guard wantsWork, !node.isDraining, node.now.monotonic < patience,
            node.leasing.wait(for: order.service, triedIn: tried)
        else { return leave(with: .success(.leased(emptyAnswer(in: node))), in: &node) }
        giveRoomBack(in: &node)
        phase = .waiting
        if !hasWaitTimer {
            hasWaitTimer = true
            node.wake(after: patience - node.now.monotonic)
        }
        if tried < node.leasing.workRound(of: order.service) {
            // New work arrived during this attempt.
            node.leasing.wakeNextWaiter(order.service)
        } else if wasWoken {
            wasWoken = false
            node.leasing.wakeNextWaiter(order.service)
        }
        return .running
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
        return LeaseAnswer(
            requested: order.count, cap: reserved?.cap ?? 0, outstanding: reserved?.outstanding ?? 0, leases: [],
            retryAfterSeconds: retry)
    }
}
