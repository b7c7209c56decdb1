import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Waiting for leases, asking again, and the client's capability", .needsRealNodes)
struct LeasingTests {
    @Test("a long poll answers as soon as there is work")
    func N4_longPollWakes() async throws {
        try await TestNode.run { node in
            let volunteer = try await node.registered(1)
            async let answer = volunteer.lease(wait: 30)
            // Whether the poll or the users come first must not matter: virtual time stands still either way.
            try await node.add(names(3))
            #expect(try await answer.json["granted"].int == 1)
        }
    }

    @Test("a long poll without work ends at its timeout")
    func N4_longPollEnds() async throws {
        try await TestNode.run { node in
            let volunteer = try await node.registered(1)
            let ended = Flag()
            async let answer = ended.after { try await volunteer.lease(wait: 2) }
            // Virtual time passes only here; the poll may arrive at any moment in between.
            for _ in 0..<10_000 where !ended.isSet {
                node.clock.advance(by: .seconds(1))
                _ = try await node.counts()
            }
            #expect(try await answer.json["granted"].int == 0)
        }
    }

    @Test("the same key finds the same lease, another body is refused")
    func idempotencyKey() async throws {
        try await TestNode.run { node in
            try await node.set(["bucketSize": 10])
            try await node.add(names(200))
            let volunteer = try await node.registered(1)
            let first = try await volunteer.lease(count: 2, key: "k1")
            let again = try await volunteer.lease(count: 2, key: "k1")
            #expect(again.status == 200)
            #expect(again.json["leases"].array.map(\.id) == first.json["leases"].array.map(\.id))
            #expect(again.json["leases"].array.map(\.names) == first.json["leases"].array.map(\.names))
            let other = try await volunteer.lease(count: 3, key: "k1")
            #expect(other.status == 422)
            #expect(other.slug == "idempotency-mismatch")
            // The replay shows each lease as granted, regardless of its current state.
            let lease = first.json["leases"][0]
            _ = try await volunteer.report(lease.id, of: lease.names)
            let later = try await volunteer.lease(count: 2, key: "k1")
            #expect(later.json["leases"][0].names == lease.names)
            #expect(try await volunteer.record()["statistics"]["bucketsAssigned"].int == 2)
            for bad in ["", String(repeating: "k", count: 65), "a b"] {
                #expect(try await volunteer.lease(key: bad).status == 400)
            }
        }
    }

    @Test("beyond the window nothing is granted until it has passed")
    func F4_window() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(1000))
            let volunteer = node.volunteer(1)
            try await volunteer.register(["usersPerWindow": 360, "windowSeconds": 900])
            #expect(try await volunteer.lease(count: 5).json["granted"].int == 2)
            let refused = try await volunteer.lease()
            #expect(refused.json["granted"].int == 0)
            let wait = try #require(refused.headers.first(name: "retry-after").flatMap(Int.init))
            #expect((1...900).contains(wait))
            #expect(try await volunteer.record()["statistics"]["usersInWindow"].int == 360)
            node.clock.advance(by: .seconds(wait))
            #expect(try await volunteer.lease().json["granted"].int == 1)
        }
    }

    @Test("a service that the capability does not list is forbidden, an unknown one is not found")
    func F4_services() async throws {
        try await TestNode.run { node in
            try await node.set([:], of: "other")
            let volunteer = node.volunteer(1)
            try await volunteer.register(["services": ["dmcheck"]])
            let forbidden = try await volunteer.lease(service: "other")
            #expect(forbidden.status == 403)
            #expect(forbidden.slug == "forbidden")
            #expect(try await volunteer.lease(service: "nothing").status == 404)
            #expect(try await volunteer.lease(service: "Not A Name").status == 422)
        }
    }
}
