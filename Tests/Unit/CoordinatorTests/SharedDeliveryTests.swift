import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

@Suite("The channels between shards share log entries")
struct SharedDeliveryTests {
    private typealias Entries = (deliveries: [[EventBatch]], acknowledgements: [[Watermark]])

    private static let shards = ShardID.all(count: 24)

    /// Lets every shard send two events of discovery to every shard. Returns the commands that carry and acknowledge them.
    private func exchange(rows: Int = 1, losesFirstEntry: Bool = false) throws -> Entries {
        let script = Script()
        let node = try LoneNode(seed: 1, shards: Self.shards.count, store: script)
        try node.runUntilReady()
        let event = OutboxEvent.graph(.budgetGranted(.init(service: .dmcheck, first: 1, count: rows), allowed: 0))
        script.onEmit = { command, _ in
            if case .reinstate = command { Self.shards.flatMap { [($0, event), ($0, event)] } } else { [] }
        }
        var mustLose = losesFirstEntry
        script.onCommand = { command, _ in
            guard case .inboxes(let batches) = command, mustLose else { return nil }
            mustLose = false
            let applied = batches.dropFirst().map { Watermark(peer: $0.source, through: 2) }
            return .inboxes([Watermark(peer: batches[0].source, through: 0)] + applied)
        }

        for shard in Self.shards {
            let call = CommandCall(.reinstate(ClientID(rawValue: 1)), to: .shard(shard))
            node.submit(call.by(.operator(name: "root", .simulated(1))))
        }
        try node.run(for: .seconds(10))
        return entries(of: script)
    }

    /// The same for one event that every shard has in its outbox for every shard when the node starts.
    private func exchangeStored(version: UInt32 = StateVersion.newest) throws -> Entries {
        var design = ClusterDesign()
        design.stateVersion = version
        let script = Script()
        let heads = Self.shards.map { OutboxHead(target: $0, first: 5, last: 5) }
        script.onQuery = { query, _ in
            switch query {
            case .openWork: .openWork(OpenWork(undecided: [], ending: [], outbox: heads, jobs: false))
            case .outbox: .outbox(first: 5, events: [.graph(.listsInUse)])
            default: nil
            }
        }
        let node = try LoneNode(seed: 1, shards: Self.shards.count, store: script, design: design)
        try node.run(for: .seconds(10))
        return entries(of: script)
    }

    private func entries(of script: Script) -> Entries {
        (script.commands.compactMap { batches(in: $0.command) }, script.commands.compactMap { marks(in: $0.command) })
    }

    private func batches(in command: Command) -> [EventBatch]? {
        switch command {
        case .inbox(let source, let first, let events): [EventBatch(source: source, first: first, events: events)]
        case .inboxes(let batches): batches
        default: nil
        }
    }

    private func marks(in command: Command) -> [Watermark]? {
        switch command {
        case .outboxDelivered(let target, let through): [Watermark(peer: target, through: through)]
        case .outboxesDelivered(let watermarks): watermarks
        default: nil
        }
    }

    @Test("the entries grow with the shards, and not with their pairs")
    func shared() throws {
        let (deliveries, acknowledgements) = try exchange()
        #expect(deliveries.joined().map(\.events.count) == Array(repeating: 2, count: 24 * 24))
        #expect(acknowledgements.joined().map(\.through) == Array(repeating: 2, count: 24 * 24))
        #expect(deliveries.count <= 2 * 24)
        #expect(acknowledgements.count <= 2 * 24)
    }

    @Test("a shared entry has no more rows than any other")
    func bounded() throws {
        let deliveries = try exchange(rows: 100).deliveries
        #expect(deliveries.joined().count == 24 * 24)
        #expect(deliveries.map(\.count).max() == 2)
    }

    @Test("of a shared entry, only the batch that was not applied is sent again")
    func partly() throws {
        let (deliveries, acknowledgements) = try exchange(losesFirstEntry: true)
        #expect(deliveries.joined().count == 24 * 24 + 1)
        #expect(acknowledgements.joined().count == 24 * 24)
    }

    @Test("the events that new leaders find in their outboxes share entries too")
    func stored() throws {
        let deliveries = try exchangeStored().deliveries
        #expect(deliveries.joined().map(\.first) == Array(repeating: 5, count: 24 * 24))
        #expect(deliveries.count <= 3 * 24)
    }

    @Test("at a state version without shared entries, each pair has its own")
    func duringUpgrade() throws {
        let (deliveries, acknowledgements) = try exchangeStored(version: StateVersion.sharedDeliveries - 1)
        #expect(deliveries.map(\.count) == Array(repeating: 1, count: 24 * 24))
        #expect(acknowledgements.map(\.count) == Array(repeating: 1, count: 24 * 24))
    }
}
