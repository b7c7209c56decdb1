import Coordinator
import SeededRandom

extension Scenario {
    /// A cluster whose shape the seed decides: its nodes with their zones, weights and order, its replicas, its shards and
    /// its pinned leaders. Nodes and whole zones fail, and a member may come or go.
    package static func drawnShape(seed: UInt64) -> Scenario {
        var random = SplitMix64(seed: ~seed)
        func draw(_ range: ClosedRange<Int>) -> Int { Int.random(in: range, using: &random) }
        func pick<Value>(_ values: Value...) -> Value { values[draw(0...values.count - 1)] }

        var scenario = Scenario()
        scenario.nodes = draw(1...12)
        scenario.shards = draw(1...scenario.nodes + 4)
        scenario.design.replicationFactor = pick(1, 2, 3, 3, 3, 3, 4, 4, 5, 5, 6, 7)
        scenario.pins = pick(0, 0, 1, 4)

        let three = ["a", "b", "c"]
        let names = pick([""], ["a", "b"], three, three, three, three, three + ["d"], three + ["d", ""])
        let areEven = random.oneIn(2)
        var zones = (0..<scenario.nodes).map { names[areEven ? $0 % names.count : draw(0...names.count - 1)] }
        if random.oneIn(2) { zones.sort() } else { zones.shuffle(using: &random) }
        let heaviest = pick(1, 1, 4, 1000)
        scenario.design.machines = zones.map { ($0, draw(1...heaviest)) }

        let mayLoseDisk = scenario.design.replicationFactor >= 3
        scenario.changes = pick([], [.add], [.remove], [mayLoseDisk ? .replace : .restart])
        scenario.replaceAfterSeconds = pick(3, 60)
        scenario.length = .seconds(20)
        scenario.volunteers = 3
        scenario.users = 100
        scenario.failures.interval = 2_000...8_000
        scenario.failures.crashOfZone = 3
        scenario.failures.isolationOfZone = 3
        scenario.failures.crash = 2
        scenario.failures.partition = 1
        scenario.failures.pause = 1
        return scenario
    }

    /// For the message of a failure.
    package var shape: String {
        let machines = design.machines.map { "\($0.zone):\($0.weight)" }.joined(separator: " ")
        return
            "\(nodes) nodes (\(machines)), \(design.replicationFactor) replicas, \(shards) shards, changes \(changes)"
    }
}

extension SimulatedCluster {
    func pinRandomShard(by caller: Caller) throws {
        guard let shard = allShards.randomElement(using: &random), let node = randomEndpoint() else { return }
        _ = try answer(to: MoveCall(shard: shard, to: node.identity.name).by(caller))
    }
}
