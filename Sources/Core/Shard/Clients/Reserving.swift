import Cryptography
import HashRing
import ShardMessages
import Values

extension ClientStore {
    /// A reservation of an authenticated client, with what its home shard knows about it.
    struct Claim {
        let reservation: Reservation
        let client: HomeClient
        let service: Service
        /// The client's open slots, of all services.
        let openSlots: [Slot]
        /// The client's cap and outstanding leases, without new slots.
        let answer: ReserveAnswer
    }

    /// The decision about a reservation. Computing it changes nothing.
    enum Admission {
        case refused(CheckRefusal)
        case replay(ReserveAnswer)
        /// No slots: the cap, the usage window or the network's budget is exhausted, or the service is paused.
        case nothing(ReserveAnswer)
        /// At most `slots`, with `room` users left in the window.
        case open(Claim, slots: Int, room: Int)
    }

    func admission(_ reservation: Reservation) throws -> Admission {
        guard let client = try clients.find(reservation.client), client.isRegistered,
            client.secret.matches(reservation.secret)
        else { return .refused(.unauthenticated) }
        guard let service = context.service(reservation.service) else { return .refused(.unknownService) }
        if let services = client.capability.services, !services.contains(service.name) {
            return .refused(.serviceNotInCapability)
        }
        let open = slots.open(of: client.id)
        let outstanding = open.count { $0.service == service.name }
        let cap = min(service.settings.maxOutstanding, client.capability.maxBuckets ?? service.settings.maxOutstanding)
        var answer = ReserveAnswer(cap: cap, outstanding: outstanding, slots: [])
        answer.isProven = client.isProven
        answer.isByID = client.capability.byID
        answer.isVouched = reputations.isRoot(client.id)
        answer.isOfNode = reputations.isVolunteerOfNode(client.id)
        let claim = Claim(reservation: reservation, client: client, service: service, openSlots: open, answer: answer)
        if let key = reservation.key, let known = try earlierRequest(key, of: client.id) {
            guard !reservation.continues else { return continuing(claim) }
            guard known.body == key.body else { return .refused(.idempotencyMismatch) }
            answer.replay = known.replay
            // Report the count from before the original request, without the slots that it opened.
            answer.outstanding -= open.count { slot in
                slot.service == service.name && known.replay.contains { $0.ask.slot == slot.id }
            }
            return .replay(answer)
        }
        if service.state == .revoked { return .refused(.revokedService) }
        if client.status == .quarantined {
            return .refused(.quarantined(reason: client.cause?.sentence ?? "quarantined by an operator"))
        }
        if client.isThrottled(at: context.now), let until = client.throttledUntil {
            let wait = (until.milliseconds - context.now.milliseconds + 999) / 1000
            return .refused(.throttled(retryAfterSeconds: max(1, Int(wait))))
        }
        return room(for: claim)
    }

    /// Decides a later round of an admitted request that the usage window limited.
    private func continuing(_ claim: Claim) -> Admission {
        claim.service.state == .active && claim.client.status == .active ? room(for: claim) : .nothing(claim.answer)
    }

    private func room(for claim: Claim) -> Admission {
        let client = claim.client
        let reservation = claim.reservation
        var answer = claim.answer
        if claim.service.state == .paused { return .nothing(answer) }
        guard answer.outstanding < answer.cap else {
            return reservation.slotsConfirmed ? .nothing(answer) : .refused(.confirmSlots)
        }
        let pending = claim.openSlots.reduce(0) { $1.state == .asking ? $0 + $1.allowance : $0 }
        let used = client.window.users(within: client.capability.windowSeconds, at: context.now)
        let room = client.capability.usersPerWindow - used - pending
        guard room > 0 else {
            // A slot whose grant is not confirmed yet counts as a full bucket. The real bucket may be smaller and leave
            // room.
            if used < client.capability.usersPerWindow, !reservation.slotsConfirmed { return .refused(.confirmSlots) }
            answer.retryAfterSeconds = client.window.secondsUntilRoom(
                for: client.capability,
                pending: claim.openSlots.filter { $0.state == .asking }.map {
                    UsageWindow.Bin(first: $0.requestedAt, last: $0.requestedAt, users: $0.allowance)
                }, at: context.now)
            return .nothing(answer)
        }
        // An exhausted network budget is not this client's fault and does not count against it.
        guard reservation.room != 0 else { return .nothing(answer) }
        let slots = min(max(1, reservation.count), answer.cap - answer.outstanding, Limits.slotsPerReserve)
        return .open(claim, slots: slots, room: min(room, reservation.room ?? room))
    }

    /// The slots of an earlier request with this key. `nil` if the key has expired or no slot was, or may still be,
    /// granted.
    private func earlierRequest(
        _ key: Reservation.Key, of client: ClientID
    ) throws -> (body: [UInt8], replay: [ReplayedSlot])? {
        guard let row = try keys.find(key.key, of: client) else { return nil }
        let found = try row.slots.compactMap { try slots.find($0) }
        let isOpen = found.contains(where: \.isOpen)
        guard isOpen || row.at.adding(seconds: Limits.memorySeconds) > context.now else { return nil }
        guard found.contains(where: { $0.wasGranted || $0.state == .asking }) else { return nil }
        let replay = found.map {
            ReplayedSlot(ask: $0.ask, granted: $0.wasGranted, undecided: $0.state == .asking)
        }
        return (row.body, replay)
    }

    func reserve(_ reservation: Reservation) throws -> Outcome {
        switch try admission(reservation) {
        case .refused(let refusal):
            context.note(.openedNothing(reservation.client))
            return .refused(refusal)
        case .replay(let answer): return .reserved(answer)
        case .nothing(let answer):
            context.note(.openedNothing(reservation.client))
            if answer.retryAfterSeconds != nil { try countRefusal(reservation.client, cap: answer.cap) }
            return .reserved(answer)
        case .open(let claim, let count, let room):
            try reputations.noteVisit(of: claim.client.id, to: claim.service.name)
            if claim.service.settings.trust == .sampled {
                try reputations.noteWork(of: claim.client.id, isAsking: true)
            }
            return .reserved(try open(slots: count, room: room, for: claim))
        }
    }

    private func open(slots count: Int, room: Int, for claim: Claim) throws -> ReserveAnswer {
        let client = claim.client
        let reservation = claim.reservation
        var answer = claim.answer
        var room = room
        for position in 0..<count where room > 0 {
            guard
                let lane = lanes.next(
                    urgentWaits: !reservation.urgentShards.isEmpty, normalWaits: !reservation.normalShards.isEmpty)
            else { break }
            let shards = lane == .urgent ? reservation.urgentShards : reservation.normalShards
            let allowance = min(claim.service.settings.bucketSize, room)
            let id = slots.makeID()
            let slot = Slot(
                id: id, client: client.id, service: claim.service.name, lane: lane,
                lease: LeaseNaming.lease(context.seed, slot: id, ask: 1, at: shards[position % shards.count]),
                allowance: allowance, requestedAt: context.now, isKeyed: reservation.key != nil)
            slots.save(slot)
            answer.slots.append(slot.ask)
            room -= allowance
        }
        answer.more = answer.slots.count < count && !answer.slots.isEmpty
        try update(client.id) { client in
            client.lastAccessAt = context.now
            if client.status == .throttled { client.status = .active }
        }
        if let key = reservation.key, !answer.slots.isEmpty {
            let earlier = reservation.continues ? try keys.find(key.key, of: client.id) : nil
            let row = KeysTable.Row(
                body: key.body, at: earlier?.at ?? context.now, slots: (earlier?.slots ?? []) + answer.slots.map(\.slot)
            )
            try keys.save(row, key.key, of: client.id)
            // Trimming the idempotency keys reads all keys of the client, so it is done for only one request in 16.
            if context.happens(oneIn: 16) {
                for id in try keys.shorten(client.id) { try slots.forgetClosed(id) }
            }
        }
        return answer
    }
}

/// Chooses the lane while both have work: three of four successive grants are urgent, starting with the first.
/// All clients of a home share one turn.
struct LaneTurn: Hashable {
    /// Grants since both lanes began to wait, modulo ``period``.
    private(set) var turn = 0

    private static let period = 4

    init(turn: Int = 0) { self.turn = turn % Self.period }

    /// The lane of the next slot; `nil` when neither waits.
    mutating func next(urgentWaits: Bool, normalWaits: Bool) -> Lane? {
        switch (urgentWaits, normalWaits) {
        case (true, true):
            defer { turn = (turn + 1) % Self.period }
            return turn < Self.period - 1 ? .urgent : .normal
        case (true, false):
            turn = 0
            return .urgent
        case (false, true):
            turn = 0
            return .normal
        case (false, false): return nil
        }
    }
}

/// Derives lease ids: the first 128 bits of SHA-256 over the entry's random seed, the slot and the ask number. So each
/// ask has a unique id that outsiders cannot guess.
enum LeaseNaming {
    static func lease(_ seed: RandomSeed, slot: SlotID, ask: UInt64, at shard: ShardID) -> LeaseID {
        var hash = SHA256()
        withUnsafeBytes(of: seed.rawValue.bigEndian) { hash.update($0) }
        withUnsafeBytes(of: slot.rawValue.bigEndian) { hash.update($0) }
        withUnsafeBytes(of: ask.bigEndian) { hash.update($0) }
        let secret = hash.finalize().prefix(16).reduce(UInt128(0)) { $0 << 8 | UInt128($1) }
        return LeaseID(shard: shard, secret: secret)
    }
}
