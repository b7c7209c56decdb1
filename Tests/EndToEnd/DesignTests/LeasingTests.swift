import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("7.2 Taking leases", .needsRealNodes)
struct LeasingTests {
    @Test("one bucket (7.2.1)")
    func T_7_2_1_oneBucket() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(400))
            let volunteer = try await node.registered(1)
            let answer = try await volunteer.lease()
            #expect(answer.status == 200)
            #expect(answer.json["requested"].int == 1)
            #expect(answer.json["granted"].int == 1)
            #expect(answer.json["cap"].int == 10)
            #expect(answer.json["outstanding"].int == 0)
            let lease = answer.json["leases"][0]
            #expect(lease["service"].string == "dmcheck")
            #expect(lease["state"].string == "open")
            #expect(lease["slow"].bool == false)
            #expect(lease["attempt"].int == 1)
            #expect(lease["grantedAt"].string == "2026-01-01T00:00:00.000Z")
            #expect(lease["deadline"].string == "2026-01-01T00:20:00.000Z")
            #expect(lease["remaining"].int == 180)
            #expect(Set(lease.names).count == 180)
            #expect(try await volunteer.record()["statistics"]["bucketsHeld"].int == 1)
        }
    }

    @Test("several buckets are disjoint and no more than asked for (7.2.2)")
    func T_7_2_2_severalBuckets() async throws {
        try await TestNode.run { node in
            try await node.add(names(2000))
            let volunteer = try await node.registered(1)
            let answer = try await volunteer.lease(count: 3)
            #expect(answer.json["granted"].int == 3)
            let users = answer.json["leases"].array.flatMap(\.names)
            #expect(Set(users).count == users.count)
            let other = try await node.registered(2)
            let theirs = try await other.lease(count: 3).json["leases"].array.flatMap(\.names)
            #expect(Set(users).isDisjoint(with: theirs))
        }
    }

    @Test("too many are clamped to the cap, and the answer says so (7.2.3)")
    func T_7_2_3_tooManyBuckets() async throws {
        try await TestNode.run { node in
            try await node.set(["bucketSize": 5])
            try await node.add(names(600))
            let volunteer = try await node.registered(1)
            let answer = try await volunteer.lease(count: 50)
            #expect(answer.json["requested"].int == 50)
            #expect(answer.json["cap"].int == 10)
            #expect(answer.json["granted"].int == 10)
            let more = try await volunteer.lease()
            #expect(more.status == 200)
            #expect(more.json["granted"].int == 0)
            #expect(more.json["outstanding"].int == 10)
            // A lease that ended a moment ago makes room at once.
            let lease = answer.json["leases"][0]
            #expect(try await volunteer.report(lease.id, of: lease.names).json["state"].string == "done")
            #expect(try await volunteer.lease().json["granted"].int == 1)
        }
    }

    @Test("an unregistered caller is refused for any request (7.2.4)")
    func T_7_2_4_unregistered() async throws {
        try await TestNode.run { node in
            try await node.add(names(5))
            let stranger = node.volunteer(1)
            for answer in [
                try await stranger.lease(), try await node.api.call(.POST, "/v1/leases", body: [:]),
                try await node.api.call(.POST, "/v1/leases", token: "nonsense", body: [:]),
            ] {
                #expect(answer.status == 401)
                #expect(answer.slug == "unauthenticated")
            }
            #expect(try await node.api.operate(.POST, "/v1/leases", [:]).slug == "forbidden")
            #expect(try await node.counts()["leased"].int == 0)
        }
    }

    @Test("without work the answer is an empty list with a time to retry (7.2.5)")
    func T_7_2_5_noneAvailable() async throws {
        try await TestNode.run { node in
            let volunteer = try await node.registered(1)
            let answer = try await volunteer.lease()
            #expect(answer.status == 200)
            #expect(answer.json["granted"].int == 0)
            #expect(answer.json["leases"].array.isEmpty)
            #expect(answer.json["retryAfterSeconds"].int ?? 0 > 0)
            #expect(answer.headers.first(name: "retry-after").flatMap(Int.init) ?? 0 > 0)
        }
    }
}
