import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Values

/// A cluster of one: the node, and the clients who call it.
final class LoneNode {
    let cluster: SimulatedCluster
    private let node: SimulatedNode

    init(seed: UInt64, shards: Int, store: any SimulatedShardStore, design: ClusterDesign = ClusterDesign()) throws {
        var design = design
        design.shardCount = shards
        design.operators = [("root", .simulated(1))]
        cluster = try SimulatedCluster(seed: seed, design: design, store: store)
        node = cluster.nodes[0]
    }

    var identity: NodeIdentity { node.identity }
    var now: Moment { node.now }
    var alarms: [Alarm] { node.alarms }
    var isDrained: Bool { node.isDrained }

    var onEffect: (Effect) -> Void {
        get { { [cluster, node] in cluster.onEffect($0, node) } }
        set { cluster.onEffect = { effect, _ in newValue(effect) } }
    }

    @discardableResult
    func submit<Answer>(_ request: Request<Answer>) -> Pending<Answer>? { cluster.submit(request, at: node) }
    func takeAnswer<Answer>(to id: Pending<Answer>) -> Result<Answer, Refusal>? { cluster.takeAnswer(to: id) }
    func abandon<Answer>(_ id: Pending<Answer>) { cluster.abandon(id) }

    func answer<Answer>(to request: Request<Answer>, within limit: Duration = .seconds(60)) throws -> Result<
        Answer, Refusal
    >? {
        try cluster.answer(to: request, at: node, within: limit)
    }

    func run(for span: Duration) throws { try cluster.run(for: span) }
    func drain() { node.drain() }

    /// Delivers a message from a member.
    func receive(_ message: PeerMessage) { node.feed([.peer(identity.node, message)]) }
    func setWallClock(ahead milliseconds: Int64) { node.setWallClock(ahead: milliseconds) }

    /// `kill -9`; it starts again after a while.
    func crash(for pause: Duration = .milliseconds(500)) {
        node.crash()
        cluster.after(pause) { [node] in try node.boot() }
    }

    /// Starts again with the newest program.
    func upgrade() {
        crash()
        node.identity.stateVersion = StateVersion.newest
    }

    /// Runs the simulation until the node serves.
    func runUntilReady() throws {
        let end = cluster.time + .seconds(30)
        while cluster.time < end {
            if case .success(let obstacles) = try answer(to: ReadinessCall().by(.nobody)), obstacles.isEmpty { return }
            guard try cluster.step() else { return }
        }
    }
}
