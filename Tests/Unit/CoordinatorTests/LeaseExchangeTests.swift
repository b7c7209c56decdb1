import ClusterSimulation
import Coordinator
import HashRing
import ShardMessages
import Testing
import Values

/// The lease exchange of the Protocols page, step by step; each of these orders was found to matter by
/// exhaustive model checking.
@Suite("The lease exchange")
struct LeaseExchangeTests {
    /// A node on which every lease request is granted by `shard`.
    private func nodeWithWork() throws -> (TestNode, shard: ShardID) {
        let test = try TestNode()
        let shard = test.shards[2]
        let deadline = test.node.now.wall.adding(seconds: 1200)
        test.script.onCommand = { command, _ in
            switch command {
            case .reserve: .reserved(ReserveAnswer(cap: 10, outstanding: 0, slots: [ask(1, at: shard, secret: 5)]))
            case .grant(let order): .granted(lease(order.lease, deadline: deadline))
            default: nil
            }
        }
        try test.announce([shard])
        return (test, shard)
    }

    @Test("the reserve is applied before a shard is asked, and the grant is settled at the home afterwards")
    func reserveFirst() throws {
        let (test, shard) = try nodeWithWork()
        let answer = try test.answer(to: test.order())
        #expect(answer.leases?.map(\.id) == [LeaseID(shard: shard, secret: 5)])
        #expect(test.script.exchange.map { name(of: $0.command) } == ["reserve", "grant"])
        try test.node.run(for: .seconds(2))
        #expect(test.script.exchange.map { name(of: $0.command) } == ["reserve", "grant", "granted"])
        #expect(test.script.exchange.last?.shard == test.home)
    }

    @Test("a replay that the home's check finds says how many leases the client held before")
    func outstandingInReplay() throws {
        let (test, shard) = try nodeWithWork()
        let earlier = ask(1, at: shard, secret: 5)
        var replay = ReserveAnswer(cap: 10, outstanding: 3, slots: [])
        replay.replay = [ReplayedSlot(ask: earlier, granted: true, undecided: false)]
        test.script.onQuery = { query, _ in
            switch query {
            case .mayLease: .mayLease(replay)
            case .leaseAsGranted(let id, _): .lease(lease(id, deadline: Timestamp(milliseconds: 9000)))
            default: nil
            }
        }
        let answer = try test.answer(to: test.order(count: 2, key: "again")).get()
        #expect(answer.leases.map(\.id) == [earlier.lease])
        #expect(answer.outstanding == 3)
    }

    @Test("a node that stops writes the grants that it has not settled yet")
    func settledAtShutdown() throws {
        let (test, _) = try nodeWithWork()
        _ = try test.answer(to: test.order())
        var written: [GroupKey] = []
        test.node.onEffect = { if case .persist(_, let write) = $0 { written.append(write.group) } }
        test.node.drain()
        while !test.node.isDrained, try test.node.cluster.step() {}
        #expect(written.contains(.shard(test.home)))
    }

    @Test(
        "the next shard is asked only after the previous one has committed that it has no work; then the slot ends")
    func oneShardAfterTheOther() throws {
        let test = try TestNode()
        test.script.onCommand = { command, _ in
            if case .reserve(let reservation) = command, let first = reservation.normalShards.first {
                return .reserved(ReserveAnswer(cap: 10, outstanding: 0, slots: [ask(1, at: first, secret: 5)]))
            }
            return nil
        }
        try test.announce(test.shards)
        let answer = try test.answer(to: test.order())
        #expect(answer.leases == [])
        let steps = test.script.exchange.map { name(of: $0.command) }
        #expect(
            steps == ["reserve", "grant", "ask", "grant", "ask", "grant", "ask", "grant"] || steps.last == "exhausted")
        let asked = test.script.exchange.compactMap { entry -> ShardID? in
            if case .grant(let order) = entry.command { order.lease.shard } else { nil }
        }
        #expect(Set(asked) == Set(test.shards))
        #expect(asked.count == test.shards.count, "no shard is asked twice")
        try test.node.run(for: .seconds(1))
        #expect(test.script.exchange.contains { name(of: $0.command) == "exhausted" })
    }

    @Test("a request that loses the race at one shard after another is answered in time", arguments: [0, 5])
    func I24_losesEveryRace(waitSeconds: Int) throws {
        let test = try TestNode(shards: 64)
        test.script.onCommand = { command, _ in
            guard case .reserve(let reservation) = command, let first = reservation.normalShards.first else {
                return nil
            }
            return .reserved(ReserveAnswer(cap: 10, outstanding: 0, slots: [ask(1, at: first, secret: 5)]))
        }
        try test.announce(test.shards)
        test.node.cluster.nodes[0].diskSlowdown = 200

        let answer = try test.answer(to: test.order(waitSeconds: waitSeconds))
        let grants = test.script.exchange.count { name(of: $0.command) == "grant" }
        #expect(answer.leases == [])
        #expect((2..<64).contains(grants), "the time does not suffice for all shards")
    }

    @Test("the slots of one request are granted in parallel, under one lease id each")
    func slotsInParallel() throws {
        let test = try TestNode()
        let shards = test.shards
        let deadline = test.node.now.wall.adding(seconds: 1200)
        test.script.onCommand = { command, _ in
            switch command {
            case .reserve:
                .reserved(
                    ReserveAnswer(
                        cap: 10, outstanding: 0,
                        slots: [ask(1, at: shards[0], secret: 5), ask(2, at: shards[1], secret: 6)]))
            case .grant(let order): .granted(lease(order.lease, deadline: deadline))
            default: nil
            }
        }
        try test.announce(test.shards)
        let answer = try test.answer(to: test.order(count: 2))
        #expect(Set(answer.leases?.map(\.id) ?? []).count == 2)
    }

    @Test("a request for many leases reserves no more of the network's budget than its home would allow")
    func budgetForOthers() throws {
        let test = try TestNode()
        let deadline = test.node.now.wall.adding(seconds: 1200)
        test.script.onQuery = { query, _ in
            if case .mayLease = query { .mayLease(mayLease(users: 180)) } else { nil }
        }
        test.script.onCommand = { command, _ in
            switch command {
            case .reserve(let reservation):
                let number = reservation.client.rawValue
                let slot = ask(number, at: reservation.normalShards[0], secret: UInt128(number))
                return .reserved(ReserveAnswer(cap: 10, outstanding: 0, slots: [slot]))
            case .grant(let order): return .granted(lease(order.lease, deadline: deadline))
            default: return nil
            }
        }
        try test.announce(test.shards)
        let requests = try (10..<20 as Range<UInt64>).map { number in
            let order = LeaseOrder(service: .dmcheck, count: 10, waitSeconds: 0, key: nil)
            let caller = Caller.client(ClientID(rawValue: number), .simulated(2))
            return try #require(test.node.submit(order.by(caller)))
        }
        try test.node.run(for: .seconds(2))
        for request in requests { #expect(test.node.takeAnswer(to: request)?.leases?.count == 1) }
    }

    @Test("a grant with an unexpected outcome is fenced, and the fence decides the outcome")
    func strangeGrantIsFenced() throws {
        let test = try TestNode()
        let shard = test.shards[1]
        let deadline = test.node.now.wall.adding(seconds: 1200)
        test.script.onCommand = { command, _ in
            switch command {
            case .reserve: .reserved(ReserveAnswer(cap: 10, outstanding: 0, slots: [ask(1, at: shard, secret: 5)]))
            case .grant: .refused(.unknownService)
            case .fence(let id, _): .fenced(granted: lease(id, deadline: deadline))
            default: nil
            }
        }
        try test.announce([shard])
        let answer = try test.answer(to: test.order())
        #expect(answer.leases?.count == 1)
        #expect(test.script.exchange.map { name(of: $0.command) }.prefix(3) == ["reserve", "grant", "fence"])
    }

    @Test("if the hints show no work, nothing is committed, and the answer is empty at once")
    func nothingCommitted() throws {
        let test = try TestNode()
        let answer = try test.answer(to: test.order())
        #expect(answer.leases == [])
        #expect(test.script.exchange.isEmpty)
        guard case .success(let empty) = answer else { return }
        #expect(empty.retryAfterSeconds != nil)
    }

    @Test("if the hints show work, but no preview does, nothing is committed, and the first cool-down's end is told")
    func I24_previewsWithoutWork() throws {
        let test = try TestNode()
        test.script.onQuery = { query, shard in
            guard case .mayGrant = query else { return nil }
            return .mayGrant(
                GrantPreview(.none, coolDownEnd: Timestamp(milliseconds: 9000 + Int64(shard.index))))
        }
        try test.announce(test.shards)
        test.script.forget()
        let answer = try test.answer(to: test.order()).get()
        try test.node.run(for: .seconds(1))
        #expect(answer.leases == [])
        #expect(answer.coolDownEnd == Timestamp(milliseconds: 9000))
        #expect(test.script.commands.map { name(of: $0.command) } == [])
    }

    @Test("work that only a proven client may take is found, and a slot is reserved only where it is")
    func workForProvenClient() throws {
        let (test, shard) = try nodeWithWork()
        _ = try test.answer(to: test.order())
        var proven = mayLease(users: 180)
        proven.isProven = true
        test.script.onQuery = { query, asked in
            switch query {
            case .mayLease: .mayLease(proven)
            case .mayGrant(let order): .mayGrant(GrantPreview(order.isProven && asked == shard ? .usual : .none))
            default: nil
            }
        }
        try test.announce(test.shards)
        test.script.forget()
        #expect(try test.answer(to: test.order()).leases?.count == 1)
        let named = test.script.exchange.compactMap {
            if case .reserve(let asked) = $0.command { asked.normalShards } else { nil }
        }
        #expect(named.map(\.first) == [shard])
    }

    @Test("users that the client has given back are asked for only if no shard has others", arguments: [false, true])
    func givenBackUsersComeLast(hasOthers: Bool) throws {
        let (test, shard) = try nodeWithWork()
        test.script.onQuery = { query, asked in
            guard case .mayGrant = query else { return nil }
            return .mayGrant(GrantPreview(hasOthers && asked == shard ? .usual : .givenBack))
        }
        try test.announce(test.shards)
        _ = try test.answer(to: test.order())
        let named = test.script.exchange.compactMap {
            if case .reserve(let asked) = $0.command { asked.normalShards } else { nil }
        }
        #expect(named.map { $0.sorted() } == [hasOthers ? [shard] : test.shards])
    }

    @Test("a refusal for the window is committed, so that it is counted")
    func windowRefusalIsCounted() throws {
        let test = try TestNode()
        let refused = ReserveAnswer(cap: 10, outstanding: 0, slots: [], retryAfterSeconds: 300)
        test.script.onQuery = { query, _ in
            if case .mayLease = query { .mayLease(refused) } else { nil }
        }
        test.script.onCommand = { command, _ in
            if case .reserve = command { .reserved(refused) } else { nil }
        }
        let answer = try test.answer(to: test.order())
        guard case .success(let empty) = answer else {
            Issue.record("\(answer)")
            return
        }
        #expect(empty.retryAfterSeconds == 300)
        #expect(test.script.exchange.map { name(of: $0.command) } == ["reserve"])
    }

    @Test("before it refuses for the cap, the home learns of every lease that ended")
    func capIsConfirmed() throws {
        let test = try TestNode()
        let shard = try #require(test.shards.first { $0 != test.home })
        var delivered = false
        test.script.onEmit = { command, at in
            guard case .giveBack(let id, let client, _) = command, at == shard else { return [] }
            let ended = OutboxEvent.leaseEnded(
                client: client, slot: SlotID(rawValue: 1), lease: id, ending: .released, users: 3,
                at: Timestamp(milliseconds: 1))
            return [(test.home, ended)]
        }
        test.script.onCommand = { command, _ in
            switch command {
            case .reserve(let reservation):
                if !reservation.slotsConfirmed { return .refused(.confirmSlots) }
                #expect(delivered, "the outbox is drained before the reserve is repeated")
                return .reserved(ReserveAnswer(cap: 1, outstanding: 1, slots: []))
            case .inbox(let source, let first, let events):
                delivered = true
                return .inbox(source: source, through: first + UInt64(events.count) - 1)
            default: return nil
            }
        }
        try test.announce([shard])
        _ = try test.answer(to: LeaseCall.giveBack(LeaseID(shard: shard, secret: 5)).by(test.caller))
        let answer = try test.answer(to: test.order())
        #expect(answer.leases == [])
        #expect(delivered)
    }

    @Test("the order of shards comes from the node's randomness and from nothing that a client sends")
    func orderIsRandom() throws {
        var firsts: Set<ShardID> = []
        for seed in 1...20 as ClosedRange<UInt64> {
            let test = try TestNode(seed: seed)
            test.script.onCommand = { command, _ in
                if case .reserve(let reservation) = command {
                    firsts.insert(reservation.normalShards[0])
                    #expect(Set(reservation.normalShards) == Set(test.shards))
                    #expect(reservation.urgentShards.isEmpty)
                    return .reserved(ReserveAnswer(cap: 1, outstanding: 1, slots: []))
                }
                return nil
            }
            try test.announce(test.shards)
            _ = try test.answer(to: test.order())
        }
        #expect(firsts.count >= 3, "twenty seeds draw at least three of four shards first")
    }
}

/// The command's name without its payload.
func name(of command: Command) -> String { String("\(command)".prefix { $0 != "(" }) }
