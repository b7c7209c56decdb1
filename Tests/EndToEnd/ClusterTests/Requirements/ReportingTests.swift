import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Rows, unknown leases and renewal", .needsRealNodes)
struct ReportingTests {
    @Test("rows are validated one by one; a body with no well-formed row is refused entirely")
    func rowsAreJudgedOneByOne() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(6))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            let name = lease.names.map { JSON.string($0) }
            let receipt = try await volunteer.report(
                lease.id,
                [
                    ["screenName": name[0], "verdict": "dm"], ["screenName": name[1], "verdict": "perhaps"],
                    ["screenName": "no such name!", "verdict": "dm"], 7, ["screenName": name[0], "verdict": "non_dm"],
                    ["screenName": name[0], "verdict": "dm"],
                ])
            #expect(receipt.status == 200, "\(receipt.text)")
            #expect(receipt.json["accepted"].int == 1)
            #expect(receipt.json["replayed"].int == 1)
            #expect(
                receipt.json["rejected"].array.map { $0["reason"].string } == [
                    "invalidVerdict", "invalidScreenName", "malformedRow", "conflictsWithEarlier",
                ])
            let refused = try await volunteer.report(lease.id, [7, ["verdict": "dm"]])
            #expect(refused.status == 422)
            #expect(try await volunteer.record()["statistics"]["faults"]["malformed"].int == 1)
        }
    }

    @Test("an id that was never this client's is gone, and counted")
    func unknownLease() async throws {
        try await TestNode.run { node in
            let volunteer = try await node.registered(1)
            for id in ["AAAAAAAAAAAAAAAAAAAAAAAA", "AAGAAAAAAAAAAAAAAAAAAAAA", "x", String(repeating: "a", count: 128)]
            {
                let answer = try await volunteer.report(id, of: ["somebody"])
                #expect(answer.status == 410 || answer.status == 404, "\(id): \(answer.status)")
            }
            #expect(try await volunteer.record()["statistics"]["faults"]["unknownBucket"].int ?? 0 > 0)
        }
    }

    @Test("renewing moves the deadline up to the longest time, then conflicts")
    func renewing() async throws {
        try await TestNode.run { node in
            try await node.add(names(3))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            #expect(try await volunteer.call(.POST, "/v1/leases/\(lease.id)/renew").status == 409)
            node.clock.advance(by: .seconds(100))
            let renewed = try await volunteer.call(.POST, "/v1/leases/\(lease.id)/renew")
            #expect(renewed.status == 200)
            #expect(renewed.json["deadline"].string == "2026-01-01T00:21:40.000Z")
            // A dead lease opens again.
            node.clock.advance(by: .seconds(1250))
            #expect(try await volunteer.call(.GET, "/v1/leases/\(lease.id)").json["state"].string == "dead")
            #expect(try await volunteer.call(.POST, "/v1/leases/\(lease.id)/renew").status == 200)
            #expect(try await volunteer.call(.GET, "/v1/leases/\(lease.id)").json["state"].string == "open")
            for _ in 0..<5 {
                node.clock.advance(by: .seconds(1100))
                _ = try await volunteer.call(.POST, "/v1/leases/\(lease.id)/renew")
            }
            let last = try await volunteer.call(.GET, "/v1/leases/\(lease.id)").json
            #expect(last["deadline"].string == "2026-01-01T02:00:00.000Z")
        }
    }
}
