import Checks
import Consensus
import DequeModule
import HashRing

/// A pending query to a local shard.
struct AskedQuery: Sendable {
    let ticket: Ticket
    let shard: ShardID
    /// The command to propose if this admission check passes.
    var admitting: Command?
}

/// The state of a node that operations work with. Its parts are independent of each other. Logic that needs several
/// parts is an extension in the folder of its concept.
struct NodeState: Sendable {
    let identity: NodeIdentity
    /// Empty except in tests.
    let faults: PlantedFaults
    let shards: [ShardID]
    /// All groups, with or without a local replica. Group 0 is first, so a shard's position is its index + 1.
    var groups: [HostedGroup]
    /// The registry that this node acts on.
    var registry = Registry()
    /// Group 0's state as this node's replica has applied it. Older than `registry` only while a newcomer catches up
    /// with the image that it was given when it joined.
    var replicated = Registry()
    var registryImage = LogIndex.zero
    var summaries: [ShardSummary?]
    var readiness: Readiness
    var outboxes = Outboxes()
    var leases: [LeaseClock]
    var callers: [KnownCallers]
    var settlements: Settlements
    var sources: SourceCounts
    var touches: Touches
    var requests = PendingRequests()
    var staleReads = StaleReads()
    var reservations = PendingReservations()
    var upkeep: [Upkeep]
    var operatorUses = OperatorUses()

    var routes: Routes
    var calls = RemoteCalls()
    var parked: ParkedRequests
    var peers = PeerStates()
    var clocks: Clocks
    var gossip: Gossip
    var snapshots = SnapshotQueue()
    /// The payload of a received snapshot, while Raft decides whether to accept it.
    var received: ReceivedFile?
    var receivedRegistry: Registry?
    var ring = RingTarget()
    var rebalancing: [Rebalancing]
    var awaitingVersion: [AwaitedVersion] = []

    var persists = PersistQueue()
    var timers = DeadlineQueue<TimedWork>()
    /// Events queued for operations.
    var events = Deque<(OperationID, Event)>()
    /// New operations, which are registered after the current event.
    var beginning: [(OperationID, any Operation)] = []
    var queries: [QueryID: AskedQuery] = [:]
    var effects: [Effect] = []

    var now: Moment
    /// Random words for operations. Refilled before each event.
    var entropy = Entropy()
    /// The operation that is running.
    var current = OperationID(rawValue: 0)
    /// The groups that need a flush, in order.
    var touched: [Int] = []
    /// Recoveries of shards that wait for the founding.
    var awaitingRegistry: [OperationID] = []
    /// Parked requests whose group now has a leader.
    var released: [ParkedRequests.Parked] = []
    var ending = Ending.none
    /// Whether new requests are refused.
    var isDraining: Bool { ending == .draining }

    private var lastOperation: UInt64 = 0
    private var lastQuery: UInt64 = 0
    private var lastRead: UInt64 = 0

    /// Creates the state from disk. The node leads no group yet.
    init(_ restored: RestoredNode, faults: PlantedFaults, seeds: [UInt64], gossipSeed: UInt64, now: Moment) {
        identity = restored.identity
        self.faults = faults
        shards = ShardID.all(count: restored.identity.shardCount)
        groups = ([.registry] + shards.map { .shard($0) }).map { HostedGroup($0) }
        for (found, seed) in zip(restored.groups, seeds) {
            let position = Int(found.key.number)
            if groups.indices.contains(position) {
                groups[position] = HostedGroup(
                    found, seed: seed, now: now.monotonic, rules: faults.ofConsensus)
            }
        }
        let summaries = shards.map { restored.summaries[$0] }
        self.summaries = summaries
        readiness = Readiness(shards: shards.count)
        leases = Array(repeating: LeaseClock(), count: shards.count)
        callers = Array(repeating: KnownCallers(), count: shards.count)
        upkeep = Array(repeating: Upkeep(), count: shards.count)
        settlements = Settlements(shards: shards.count)
        sources = SourceCounts(shards: shards.count)
        touches = Touches(shards: shards.count)
        routes = Routes(groups: shards.count + 1)
        parked = ParkedRequests(groups: shards.count + 1)
        rebalancing = Array(repeating: Rebalancing(), count: shards.count + 1)
        gossip = Gossip(restored.identity, seed: gossipSeed, now: now.monotonic)
        self.now = now
        clocks = Clocks(now, trustsItself: faults.contains(.trustOwnClock))
    }

    mutating func nextOperation() -> OperationID {
        lastOperation += 1
        return OperationID(rawValue: lastOperation)
    }

    mutating func nextQuery() -> QueryID {
        lastQuery += 1
        return QueryID(rawValue: lastQuery)
    }

    mutating func nextRead() -> ReadID {
        lastRead += 1
        return ReadID(lastRead)
    }

    /// Starts an operation after the current event.
    @discardableResult
    mutating func start(_ operation: any Operation) -> OperationID {
        let id = nextOperation()
        beginning.append((id, operation))
        events.append((id, .begin))
        return id
    }

    /// Sends ``Event/due`` to the current operation at `due`.
    mutating func wake(at due: Duration) { timers.add(.operation(current), due: due) }

    mutating func raise(_ alarm: Alarm) { effects.append(.alarm(alarm)) }
}
