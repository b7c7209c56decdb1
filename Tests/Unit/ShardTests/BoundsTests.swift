import HashRing
import ShardMessages
import Testing
import Values

@Suite("Repeated calls of a client do not fill the disk")
struct BoundsTests {
    private let one = Volunteer(11)

    private func activity(of volunteer: Volunteer, in shards: Shards) throws -> [EventRecord] {
        var items: [EventRecord] = []
        var page = Page(limit: 1000)
        while case .activity(let part) = try shards.query(.activity(volunteer.id, from: nil, to: nil, page)) {
            items += part.items
            guard let next = part.next else { break }
            page.after = next
        }
        return items
    }

    @Test("faults and repeated registrations are counted in one entry per hour and kind")
    func repetitions() throws {
        let shards = try Shards()
        for _ in 0..<50 {
            try shards.register(one)
            try shards.apply(.fault(one.id, .notOwnBucket, count: 1, lease: nil))
            try shards.apply(.fault(one.id, .malformed, count: 2, lease: nil))
        }
        let entries = try activity(of: one, in: shards)
        #expect(entries.map(\.kind) == ["registered", "fault", "fault", "registered"])
        #expect(entries.map { $0.details.last?.value } == [nil, .number(50), .number(100), .number(49)])
        #expect(try shards.statistics(one).malformed == 100)
        shards.advance(seconds: 3600)
        try shards.apply(.fault(one.id, .malformed, count: 1, lease: nil))
        #expect(try activity(of: one, in: shards).count == 5)
    }

    @Test("the newest activity entries of each client are kept, also when clients take turns")
    func activityIsBounded() throws {
        let shards = try Shards()
        let clients = [one, Volunteer(12)]
        for client in clients { try shards.register(client) }
        let limit = ShardMessages.Limits.activityPerClient
        let entries = limit + 1000
        for number in 0..<entries {
            for client in clients { try shards.apply(.quarantine(client.id, reason: "\(number)")) }
        }
        for client in clients {
            let kept = try activity(of: client, in: shards)
            // Trims come at random, after 64 entries on average.
            #expect((limit...limit + 400).contains(kept.count))
            #expect(kept.last?.details.last?.value == .text("\(entries - 1)"))
        }
    }

    @Test("only a client's latest idempotency keys are kept")
    func keysAreBounded() throws {
        var settings = ServiceSettings()
        settings.bucketSize = 1
        let shards = try Shards(settings: settings)
        try shards.register(one)
        let keys = ShardMessages.Limits.keysPerClient + 100
        try shards.add((0..<keys + 10).map { "user\($0)" })
        for number in 0..<keys {
            for lease in try shards.lease(one, key: "key-\(number)") { try shards.report(one, lease) }
            shards.now = Timestamp(milliseconds: shards.now.milliseconds + 1)
            try shards.deliver()
        }
        func isReplay(_ number: Int) throws -> Bool {
            guard case .reserved(let answer) = try shards.apply(.reserve(shards.reservation(one, key: "key-\(number)")))
            else { return false }
            return answer.replay != nil
        }
        #expect(try isReplay(keys - 1))
        #expect(try !isReplay(0))
    }
}
