import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("7.6 Slow and silent clients", .needsRealNodes)
struct ExpiryTests {
    @Test("a bucket that takes too long is flagged, then dead, and the accounts stay in balance (7.6)")
    func T_7_6_tooLong() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(10))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            var seen: [String] = []
            for _ in 0..<5 {
                let now = try await volunteer.call(.GET, "/v1/leases/\(lease.id)").json
                seen.append("\(now["state"].string ?? "gone") \(now["slow"].bool ?? false)")
                // The operator sees the same, and who holds it.
                let listed = try await node.api.operate(.GET, "/v1/live-leases").json["items"].array
                #expect(listed.map { $0["client"].string } == [volunteer.id])
                for field in ["state", "slow", "deadline", "remaining"] {
                    #expect(listed.map { $0[field] } == [now[field]], "\(field)")
                }
                let slow = try await node.api.operate(.GET, "/v1/live-leases?slow=true").json["items"].array
                #expect(slow == listed.filter { $0["slow"].bool == true })
                #expect(try await node.api.operate(.GET, "/v1/stats").json["leasesSlow"].int == slow.count)
                _ = try await volunteer.record()
                node.clock.advance(by: .seconds(310))
            }
            #expect(seen == ["open false", "open false", "open true", "open true", "dead true"])
            try await node.settled { try await volunteer.record()["statistics"]["bucketsReleased"].int == 1 }
            #expect(try await volunteer.call(.GET, "/v1/leases").json["items"].array.isEmpty)
            #expect(try await node.api.operate(.GET, "/v1/live-leases").json["items"] == .array([]))
        }
    }

    @Test("dead clients' lists come back within seconds of their time (7.6, N6)")
    func N6_listsComeBack() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.set(["leaseSeconds": 5, "graceSeconds": 2])
            try await node.add(names(4))
            let silent = try await node.registered(1)
            let other = try await node.registered(2)
            #expect(try await silent.lease().json["granted"].int == 1)
            node.clock.advance(by: .seconds(6))
            #expect(try await other.lease().json["granted"].int == 0)
            node.clock.advance(by: .seconds(2))
            try await node.settled { try await node.counts()["leased"].int == 0 }
            // It counts as an attempt only under a client that has finished a bucket before.
            #expect(try await other.lease().json["leases"][0]["attempt"].int == 1)
        }
    }
}
