import Consensus
import Coordinator
import HashRing
import PlantedFaults
import SeededRandom
import ShardMessages

/// A deterministic simulation of a whole cluster. Equal seeds give equal runs.
///
/// The coordinators and shard state machines are the real ones. Disks, network and clocks are simulated: disks are slow
/// and lose unsynced data, and the network delays, drops and duplicates messages. The seed decides the order of all
/// events that a real runtime could reorder.
///
/// ``Scenario`` adds clients, failures and the checks of the invariants.
package final class SimulatedCluster {
    package let seed: UInt64
    /// The only source of randomness.
    var random: SplitMix64
    package var latencies = Latencies()
    /// The true time since the simulation began.
    package private(set) var time: Duration = .zero
    package private(set) var steps = 0
    /// All nodes in order of creation, including crashed and removed ones.
    package private(set) var nodes: [SimulatedNode] = []
    package let findings: Findings
    /// Called whenever a replica applies an entry, also when it replays one.
    package var onApply: (ShardID, SimulatedNode, CommittedEntry, AppliedBatch) -> Void = { _, _, _, _ in }
    /// Called for every effect before it is carried out.
    package var onEffect: (Effect, SimulatedNode) -> Void = { _, _ in }
    /// Called for every input before a coordinator handles it.
    var onInput: (Input, SimulatedNode) -> Void = { _, _ in }
    /// Called with a description of every start, failure and repair.
    var onEvent: (String) -> Void = { _ in }
    /// Applied to each peer message on delivery, for example to encode and decode it.
    package var transformMessage: (PeerMessage) throws -> PeerMessage = { $0 }

    let design: ClusterDesign
    let store: any SimulatedShardStore
    /// The bug planted in the coordinators.
    let fault: PlantedFault?
    private(set) lazy var network = SimulatedNetwork(cluster: self)
    var events = EventQueue()
    private(set) var actors: [any SimulatedActor] = []
    var calls = CallTable()
    package internal(set) var counters = RunCounters()
    private var stepsAtSameTime = 0

    /// Founds a cluster of one node and starts it.
    package init(
        seed: UInt64, design: ClusterDesign, store: any SimulatedShardStore, findings: Findings = Findings(),
        fault: PlantedFault? = nil
    ) throws {
        self.seed = seed
        random = SplitMix64(seed: seed)
        self.design = design
        self.store = store
        self.findings = findings
        self.fault = fault
        try found()
    }

    // MARK: Nodes

    /// Starts the first node, which is the only voter of every group.
    private func found() throws {
        let groups: [GroupKey] = [.registry] + ShardID.all(count: design.shardCount).map { .shard($0) }
        let node = addNode(name: "n1") { _ in SimulatedDisk(founding: groups, replica: Layout.firstReplica) }
        try node.boot()
    }

    /// Creates a node with a new identity, without starting it.
    func addNode(name: String, disk: (NodeIdentity) throws -> SimulatedDisk) rethrows -> SimulatedNode {
        let id = NodeID(rawValue: UInt128(random.next() as UInt64) << 64 | UInt128(random.next() as UInt64))
        let identity = design.identity(id, name: name, number: nodes.count)
        let node = SimulatedNode(number: nodes.count, identity: identity, disk: try disk(identity), cluster: self)
        nodes.append(node)
        return node
    }

    package func node(_ id: NodeID) -> SimulatedNode? { nodes.first { $0.identity.node == id } }

    /// The newest node with this name. A name can be reused after its node was removed.
    package func node(named name: String) -> SimulatedNode? { nodes.last { $0.identity.name == name } }

    /// The nodes that clients call: all that are not retired.
    package var endpoints: [SimulatedNode] { nodes.filter { !$0.isRetired } }

    /// Whether the node is a member according to the newest registry on any node.
    func hasMember(_ node: SimulatedNode) -> Bool {
        let newest = nodes.compactMap(\.registry).max { $0.version < $1.version }
        return newest?.member(node.identity.node) != nil || newest?.version == 0
    }

    func randomEndpoint() -> SimulatedNode? { endpoints.randomElement(using: &random) }

    func name(of node: NodeID) -> String { self.node(node)?.identity.name ?? "\(node)" }

    var allShards: [ShardID] { ShardID.all(count: design.shardCount) }

    // MARK: Time

    /// Runs the next timer or event. Returns `false` if there is none.
    @discardableResult
    package func step() throws -> Bool {
        steps += 1
        if let (due, node) = nextDeadline, events.next.map({ $0 > due }) ?? true {
            try advance(to: due)
            node.feed([.tick])
            return true
        }
        guard let (due, event) = events.popNext() else { return false }
        try advance(to: due)
        try event()
        return true
    }

    /// Runs everything that is due within `span`.
    package func run(for span: Duration) throws {
        let end = time + span
        while let next = nextTime, next <= end { try step() }
        try advance(to: end)
    }

    /// Runs until `condition` holds. Returns whether it did within `limit`.
    package func run(within limit: Duration, until condition: () throws -> Bool) throws -> Bool {
        let end = time + limit
        while try !condition() {
            guard let next = nextTime, next <= end else { return false }
            try step()
        }
        return true
    }

    private var nextTime: Duration? {
        guard let timer = nextDeadline?.due else { return events.next }
        return min(timer, events.next ?? timer)
    }

    /// The earliest timer of any node.
    private var nextDeadline: (due: Duration, node: SimulatedNode)? {
        var first: (due: Duration, node: SimulatedNode)?
        for node in nodes {
            guard let due = node.nextDeadline else { continue }
            if let known = first, known.due <= due { continue }
            first = (due, node)
        }
        return first
    }

    private func advance(to due: Duration) throws {
        stepsAtSameTime = due > time ? 0 : stepsAtSameTime + 1
        time = max(time, due)
        // No burst of messages is this long. Some code keeps setting timers that are due immediately.
        if stepsAtSameTime > 100_000 { throw SimulationError.livelock }
    }

    /// Schedules an event.
    package func after(_ delay: Duration, _ event: @escaping () throws -> Void) {
        events.add(at: time + delay, event)
    }

    /// Returns a random duration in the range.
    func draw(_ milliseconds: ClosedRange<Int>) -> Duration {
        .milliseconds(Int.random(in: milliseconds, using: &random))
    }

    /// Decides whether a step of a snapshot fails without a cause.
    func failsByChance(oneIn times: Int) -> Bool { latencies.snapshotsFailByChance && random.oneIn(times) }

    // MARK: Actors

    /// Adds an actor, which takes its first step after `delay`.
    package func add(_ actor: any SimulatedActor, after delay: Duration = .zero) {
        actors.append(actor)
        wake(actors.count - 1, after: delay)
    }

    /// Schedules the actor's next step.
    package func wake(_ actor: Int, after delay: Duration) {
        after(delay) { [unowned self] in try actors[actor].act(as: actor, in: self) }
    }
}

enum SimulationError: Error {
    /// Events keep running, but the time does not advance.
    case livelock
}

extension SplitMix64 {
    /// Returns `true` with probability 1 / `times`.
    mutating func oneIn(_ times: Int) -> Bool { Int.random(in: 0..<times, using: &self) == 0 }
}
