import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Tasks and clients that keep failing", .needsRealNodes)
struct ExpiryTests {
    @Test("after its last attempt a task is failed, visible, and may be rechecked")
    func attemptsEnd() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.set(["maxAttempts": 2, "leaseSeconds": 5, "graceSeconds": 0])
            let volunteer = try await node.registered(1)
            try await node.add(["fine"])
            let first = try await volunteer.take()
            _ = try await volunteer.report(first.id, of: first.names)
            try await node.settled { try await volunteer.record()["statistics"]["bucketsDone"].int == 1 }
            try await node.add(["poison"])
            for attempt in 1...2 {
                #expect(try await volunteer.take()["attempt"].int == attempt)
                node.clock.advance(by: .seconds(6))
                try await node.settled { try await node.counts()["leased"].int == 0 }
            }
            #expect(try await volunteer.lease().json["granted"].int == 0)
            #expect(try await node.counts()["failed"].int == 1)
            let failed = try await node.api.operate(.GET, "/v1/users?state=failed").json["items"].array
            #expect(failed.map { $0["screenName"].string } == ["poison"])
            #expect(failed.map { $0["reason"].string } == ["attempts"])
            let again = try await node.api.operate(.POST, "/v1/rechecks", ["users": ["poison"]])
            #expect(again.json["requeued"].int == 1)
            #expect(try await volunteer.lease().json["leases"][0].names == ["poison"])
        }
    }

    @Test("a client whose buckets mostly die is throttled, then quarantined, with the reason, and may be reinstated")
    func malfunction() async throws {
        try await TestNode.run(shards: 1) { node in
            let rule: JSON = ["malfunction": ["minimumBuckets": 3]]
            #expect(try await node.api.operate(.PATCH, "/v1/settings", rule).status == 200)
            try await node.set(["bucketSize": 1, "leaseSeconds": 10, "graceSeconds": 0, "maxAttempts": 100])
            try await node.add(names(50))
            let bad = try await node.registered(1)
            var states: [String] = []
            for _ in 0..<12 {
                _ = try await bad.lease(count: 5)
                node.clock.advance(by: .seconds(11))
                try await node.settled { try await node.counts()["leased"].int == 0 }
                let state = try await bad.record()["state"].string ?? ""
                if states.last != state { states.append(state) }
                node.clock.advance(by: .seconds(900))
            }
            #expect(states.contains("throttled"), "\(states)")
            #expect(states.last == "quarantined", "\(states)")
            let record = try await bad.record()
            #expect(record["reason"].string?.isEmpty == false)
            let refused = try await bad.lease()
            #expect(refused.status == 403)
            #expect(refused.slug == "quarantined")
            #expect(try await node.api.operate(.POST, "/v1/clients/\(bad.id)/reinstate").status / 100 == 2)
            #expect(try await bad.record()["state"].string == "active")
            #expect(try await bad.lease().json["granted"].int == 1)
        }
    }
}
