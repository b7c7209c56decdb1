import Checks
import Consensus
import DequeModule
import HashRing

/// The decision logic of a node: a synchronous state machine that takes inputs with the time and returns effects.
///
/// It owns no thread, has no clock and never waits for a disk. The same inputs, times and random numbers give the same
/// effects (I9). After each call, execute the effects in order. Call again with ``Input/tick`` no later than
/// ``nextDeadline``.
///
/// Each request runs as an *operation*, a small state machine that talks to shards. It uses the local Raft group if
/// this node leads a shard, and a remote call otherwise. Proposals are batched once per call, so a burst of inputs
/// costs one persist effect per group.
package struct Coordinator: Sendable {
    var node: NodeState
    var operations: [OperationID: any Operation] = [:]

    /// Creates a coordinator from the state on disk. `restored` lists group 0 first, then the node's shards in order.
    /// Call ``start(now:using:)`` next.
    package init(_ restored: RestoredNode, now: Moment, using random: inout some RandomNumberGenerator) {
        self.init(restored, faults: [], now: now, using: &random)
    }

    /// The same with deliberate faults.
    package init(
        _ restored: RestoredNode, faults: PlantedFaults, now: Moment, using random: inout some RandomNumberGenerator
    ) {
        let keys = restored.groups.map(\.key)
        precondition(keys.first == .registry && keys == keys.sorted(), "a node holds group 0 and shards, in order")
        let seeds = restored.groups.map { _ in random.next() as UInt64 }
        node = NodeState(restored, faults: faults, seeds: seeds, gossipSeed: random.next(), now: now)
        guard let image = restored.registry else { return }
        guard let registry = try? Registry(image: image.bytes) else {
            preconditionFailure("the registry's image is of a later version than this program, or damaged")
        }
        node.registry = registry
        // A new member uses its join image only until its replica has caught up from the log.
        if image.applied > .zero { node.replicated = registry }
        node.registryImage = image.applied
    }

    /// Starts the node. It campaigns at once in groups where it is the only voter, and waits for a leader in the
    /// others.
    package mutating func start(now: Moment, using random: inout some RandomNumberGenerator) -> [Effect] {
        node.read(now)
        if node.registry.version > 0 {
            node.effects.append(.settingsChanged(node.registry.settings))
            node.followRegistry(since: Registry())
        }
        for position in node.groups.indices where node.groups[position].raft != nil {
            // Other groups wait for their election timeout, so a restarted node does not disturb a leader.
            if node.groups[position].isAlone { node.groups[position].raft?.campaign(now: now.monotonic) }
            node.touch(position)
        }
        node.startClocks()
        return work(using: &random)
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
        node.read(now)
        for input in inputs { handleInput(input) }
        takeDueWork()
        return work(using: &random)
    }

    /// When the next ``Input/tick`` is due; `nil` if time alone changes nothing.
    package var nextDeadline: Duration? { node.timers.next }

    /// The registry as this node has applied it.
    package var registry: Registry { node.registry }

    /// The shard's placement on this node's ring.
    package func placement(of shard: ShardID) -> [NodeID] { node.ring.placement(of: shard) }

    /// How many groups this node leads, the registry's among them, as far as it knows.
    package var leaderships: Int { node.groups.count { $0.leads } }

    /// The type of each operation under way, by its number. The simulation checks that every one ends.
    package var unfinished: [UInt64: any Sendable.Type] {
        // The wait watch runs for as long as the node leads.
        operations.filter { !($0.value is WaitWatch) }.reduce(into: [:]) { $0[$1.key.rawValue] = type(of: $1.value) }
    }

    /// What consensus found broken; ends the process but with a planted fault.
    package var broken: String? { node.groups.lazy.compactMap { $0.raft?.broken }.first }

    /// Runs operations and Raft groups until neither has work left.
    private mutating func work(using random: inout some RandomNumberGenerator) -> [Effect] {
        repeat {
            beginReleased()
            runOperations(using: &random)
            node.flush(using: &random)
        } while !node.events.isEmpty || !node.touched.isEmpty || !node.released.isEmpty
        node.sendPosted()
        var effects: [Effect] = []
        swap(&effects, &node.effects)
        return effects
    }

    private mutating func runOperations(using random: inout some RandomNumberGenerator) {
        while let (id, event) = node.events.popFirst() {
            adopt()
            node.current = id
            node.entropy.fill(using: &random)
            if case .finished = operations[id]?.advance(event, in: &node) { operations[id] = nil }
        }
        adopt()
    }

    private mutating func adopt() {
        guard !node.beginning.isEmpty else { return }
        for (id, operation) in node.beginning { operations[id] = operation }
        node.beginning = []
    }
}
