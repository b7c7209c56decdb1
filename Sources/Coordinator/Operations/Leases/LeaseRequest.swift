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

    let request: RequestID
    let client: ClientID
    let secret: SecretHash
    let order: LeaseOrder

    var phase = Phase.queued
    /// The deadline of a long poll.
    var patience = Duration.zero
    var hasWaitTimer = false
    var slotsConfirmed = false
    var rounds = 0
    /// The readiness round of the last attempt.
    var tried: UInt64 = 0
    var wasWoken = false
    /// The shards and lanes in which this request found no bucket, regardless of the hints.
    var exhaustedShards: Set<ExhaustedShard> = []
    /// The shards of each lane in this attempt's random order.
    var urgent: [ShardID] = []
    var normal: [ShardID] = []
    var reserved: ReserveAnswer?
    var slots: [Slot] = []
    /// The number of users requested from the network's budget.
    var wanted = 0
    /// Room that is reserved in the network's budget and not used yet.
    var room = 0
    /// Whether to reserve room in the network's budget after the current check succeeds.
    var countsNext = false
    /// Whether the network's budget is exhausted.
    var isOverBudget = false
    /// The leases granted so far.
    var taken: [LeaseRecord] = []
    /// The number of leases that the client held when the request began.
    var outstanding: Int?
    /// Whether the client is being unregistered. Granted leases are then not returned to it.
    var isEnding = false
    var isAbandoned = false

    init(request: RequestID, client: ClientID, secret: SecretHash, order: LeaseOrder) {
        self.request = request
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

    mutating func advance(_ event: Event, in node: inout NodeState) -> Progress {
        switch event {
        case .begin:
            patience = node.now.monotonic + .seconds(order.waitSeconds)
            guard node.reservations.enter(node.current, client: client, key: order.key?.key) else { return .running }
            return attempt(in: &node)
        case .ready: return becameReady(in: &node)
        case .drained: return attempt(in: &node)
        case .due: return becameDue(in: &node)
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

    private mutating func becameReady(in node: inout NodeState) -> Progress {
        switch phase {
        case .queued: return attempt(in: &node)
        case .waiting:
            wasWoken = true
            rounds = 0
            exhaustedShards = []
            slotsConfirmed = false
            return attempt(in: &node)
        default: return .running
        }
    }

    private mutating func becameDue(in node: inout NodeState) -> Progress {
        guard case .waiting = phase, node.now.monotonic >= patience || node.isDraining else { return .running }
        return leave(with: .success(.leased(emptyAnswer(in: node))), in: &node)
    }

    private mutating func becameEnding(in node: inout NodeState) -> Progress {
        isEnding = true
        return isIdle ? leave(with: .failure(.unauthenticated), in: &node) : .running
    }

    /// Replies, and wakes the next request with the same key.
    mutating func leave(with answer: Result<Response, Refusal>, in node: inout NodeState) -> Progress {
        if case .waiting = phase, !node.readiness.stopWaiting(node.current, for: order.service) {
            // This request was woken but ends without trying, so wake another one.
            node.wakeNextWaiter(order.service)
        }
        giveRoomBack(in: &node)
        node.reply(request, answer)
        if let next = node.reservations.leave(node.current, client: client, key: order.key?.key) {
            node.events.append((next, .ready))
        }
        return .finished
    }
}
