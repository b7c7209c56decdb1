import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("The deliveries of rounds are made a few at a time")
struct DeliverySlotTests {
    private let shards = ShardID.all(count: 256)
    private let script = Script()
    private let node: LoneNode
    private let discovery = OutboxEvent.graph(.settled([]))
    private let urgent = OutboxEvent.graph(.names([]))

    init() throws {
        node = try LoneNode(seed: 1, shards: shards.count, store: script)
        try node.runUntilReady()
        try node.run(for: .seconds(5))
    }

    /// The targets of the deliveries so far.
    private var reached: [ShardID] {
        script.commands.compactMap { shard, command in
            if case .inbox = command { shard } else if case .inboxes = command { shard } else { nil }
        }
    }

    private func send(_ event: OutboxEvent, from source: ShardID, to targets: [ShardID]) {
        let others = script.onEmit
        script.onEmit = { command, shard in
            if case .reinstate = command, shard == source {
                targets.map { ($0, event) }
            } else {
                others(command, shard)
            }
        }
        let call = CommandCall(.reinstate(ClientID(rawValue: 1)), to: .shard(source))
        node.submit(call.by(.operator(name: "root", .simulated(1))))
    }

    @Test("an urgent event does not wait for slow shards")
    func urgentEvent() throws {
        node.cluster.latencies.turn = 3000...3000
        send(discovery, from: shards[0], to: shards)
        try node.run(for: .milliseconds(1500))
        send(urgent, from: shards[255], to: [shards[127]])
        try node.run(for: .seconds(7))
        #expect(reached.count == 64 + 1)
        #expect(reached.last == shards[127])
        try node.run(for: .seconds(30))
        #expect(reached.sorted() == shards)
    }

    @Test("nor does it when its delivery is repeated")
    func repeatedUrgentEvent() throws {
        let (source, target) = (shards[254], shards[255])
        script.onCommand = { _, shard in shard == target ? .inbox(source: source, through: 0) : nil }
        node.cluster.latencies.turn = 3000...3000
        send(discovery, from: shards[0], to: shards.dropLast())
        send(urgent, from: source, to: [target])
        try node.run(for: .seconds(11))
        #expect(reached.count { $0 == target } == 2)
    }

    @Test("events that become due during a slow delivery wait for a slot too")
    func steadyEvents() throws {
        node.cluster.latencies.turn = 3000...3000
        for _ in 0..<30 {
            send(discovery, from: shards[0], to: shards)
            try node.run(for: .seconds(1))
        }
        #expect(Set(reached).count == shards.count)
        #expect(reached.count <= 64 * 30 / 3)
    }

    @Test("the news of the first list waits for no round")
    func firstList() throws {
        node.cluster.latencies.slowWrite = node.cluster.latencies.write
        for target in shards[1...4] {
            send(.graph(.listsInUse), from: shards[0], to: [target])
            try node.run(for: .milliseconds(200))
            #expect(reached.last == target)
        }
    }
}
