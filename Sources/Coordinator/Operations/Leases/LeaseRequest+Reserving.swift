import Checks
import HashRing

extension LeaseRequest {
    /// Starts one attempt: a reservation if the hints show work, otherwise only a read-only check.
    mutating func attempt(in node: inout NodeState) -> Progress {
        urgent = node.shuffledShards(of: order.service, lane: .urgent, without: exhaustedShards)
        normal = node.shuffledShards(of: order.service, lane: .normal, without: exhaustedShards)
        tried = node.readiness.round(of: order.service)
        slots = []
        countsNext = false
        isOverBudget = false
        // No check is needed if the home shard has just opened slots for this client, or its credentials are cached.
        let isKnown =
            reserved?.slots.isEmpty == false
            || node.callers[node.home(of: client).index].covers(.mayLease(reservation))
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
    private mutating func count(_ users: Int, in node: inout NodeState) {
        phase = .counting
        countsNext = false
        wanted = users
        node.askRoom(for: users, from: order.source)
    }

    private mutating func check(in node: inout NodeState) {
        phase = .checking
        var question = reservation
        question.room = nil
        node.ask(.mayLease(question), of: node.home(of: client), step: Step.check)
    }

    /// Handles the room reserved in the network's budget. Without room the home shard is still queried, because the
    /// request may be a replay or be refused for another reason.
    mutating func handleRoom(_ found: Int?, in node: inout NodeState) -> Progress {
        guard case .counting = phase else { return .running }
        if isEnding || isAbandoned {
            room = found ?? 0
            return concludeEmpty(in: &node)
        }
        room = found ?? node.roomWithoutCount(for: wanted, from: order.source)
        isOverBudget = room == 0
        if isOverBudget { check(in: &node) } else { reserve(in: &node) }
        return .running
    }

    /// Returns reserved room to the network's budget, except for `kept` users.
    mutating func giveRoomBack(keeping kept: Int = 0, in node: inout NodeState) {
        guard room > kept else { return }
        node.note(SourceTally(source: order.source, returned: room - kept))
        room = kept
    }

    private mutating func reserve(in node: inout NodeState) {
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

    mutating func handleReserve(_ result: Result<Outcome, Loss>, in node: inout NodeState) -> Progress {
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

    mutating func handleCheck(_ result: Result<QueryResult, Loss>, in node: inout NodeState) -> Progress {
        switch result {
        case .success(.mayLease(let answer)):
            reserved = answer
            if let replay = answer.replay { return takeUp(replay, in: &node) }
            // A refusal for a full usage window is committed so that it is counted, but only if the malfunction rules
            // are on.
            let isCounted = answer.retryAfterSeconds != nil && node.registry.settings.malfunction.enabled
            guard isCounted || countsNext && answer.users > 0 else { return concludeEmpty(in: &node) }
            let home = node.home(of: client)
            if node.leads(home) { node.callers[home.index].noteAdmitted(reservation) }
            if isCounted || room > 0 { reserve(in: &node) } else { count(answer.users, in: &node) }
            return .running
        case .success(.refused(let refusal)): return refused(refusal, in: &node)
        case .success: return leave(with: .failure(.unexpectedReply), in: &node)
        case .failure(let loss): return leave(with: .failure(loss.refusal), in: &node)
        }
    }

    private mutating func refused(_ refusal: CheckRefusal, in node: inout NodeState) -> Progress {
        guard refusal == .confirmSlots, !slotsConfirmed else {
            return leave(with: .failure(Refusal(refusal)), in: &node)
        }
        slotsConfirmed = true
        phase = .draining
        node.drain(toward: node.home(of: client))
        return .running
    }
}
