import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("7.3 Reporting", .needsRealNodes)
struct ReportingTests {
    @Test("the owner's report is stored once and the bucket is done (7.3.1)")
    func T_7_3_1_owner() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(20))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            let receipt = try await volunteer.report(lease.id, of: lease.names, verdict: "dm")
            #expect(receipt.status == 200)
            #expect(receipt.json["accepted"].int == 20)
            #expect(receipt.json["replayed"].int == 0)
            #expect(receipt.json["discarded"].int == 0)
            #expect(receipt.json["rejected"].array.isEmpty)
            #expect(receipt.json["remaining"].int == 0)
            #expect(receipt.json["state"].string == "done")
            let counts = try await node.counts()
            #expect(counts["done"].int == 20)
            #expect(counts["leased"].int == 0)
            #expect(counts["byVerdict"]["dm"].int == 20)
            let user = try await node.user(lease.names[0])
            #expect(user["tasks"][0]["state"].string == "done")
            #expect(user["verdicts"][0]["verdict"].string == "dm")
            #expect(user["verdicts"][0]["clients"] == [.string(volunteer.id)])
            #expect(user["verdicts"][0]["leases"] == [.string(lease.id)])
            #expect(user["verdicts"][0]["validTo"].isNull)
            let statistics = try await volunteer.record()["statistics"]
            #expect(statistics["bucketsDone"].int == 1)
            #expect(statistics["usersByVerdict"]["dm"].int == 20)
            for answer in [
                try await volunteer.call(.GET, "/v1/leases/\(lease.id)"),
                try await volunteer.call(.POST, "/v1/leases/\(lease.id)/renew"),
                try await volunteer.call(.DELETE, "/v1/leases/\(lease.id)"),
            ] {
                #expect(answer.status == 410)
                #expect(answer.slug == "lease-gone")
            }
        }
    }

    @Test("another client's lease: refused, nothing changes, the fault is counted and logged (7.3.2)")
    func T_7_3_2_notOwned() async throws {
        try await TestNode.run { node in
            try await node.add(names(5))
            let owner = try await node.registered(1)
            let thief = try await node.registered(2)
            let lease = try await owner.take()
            let before = try await node.counts()
            for answer in [
                try await thief.report(lease.id, of: lease.names),
                try await thief.call(.GET, "/v1/leases/\(lease.id)"),
                try await thief.call(.POST, "/v1/leases/\(lease.id)/renew"),
                try await thief.call(.DELETE, "/v1/leases/\(lease.id)"),
            ] {
                #expect(answer.status == 403)
                #expect(answer.slug == "lease-not-yours")
            }
            #expect(try await node.counts() == before)
            #expect(try await thief.record()["statistics"]["faults"]["notOwnBucket"].int == 4)
            let activity = try await node.api.operate(.GET, "/v1/clients/\(thief.id)/activity").json["items"].array
            #expect(activity.contains { $0["kind"].string == "fault" && $0["fault"].string == "notOwnBucket" })
            #expect(try await owner.report(lease.id, of: lease.names).json["accepted"].int == lease.names.count)
        }
    }

    @Test("an unregistered caller changes nothing, on its own former bucket or another's (7.3.3, 7.3.4)")
    func T_7_3_3_and_T_7_3_4_unregistered() async throws {
        try await TestNode.run { node in
            try await node.add(names(5))
            let former = try await node.registered(1)
            let lease = try await former.take()
            #expect(try await former.unregister().status == 204)
            let own = try await former.report(lease.id, of: lease.names)
            #expect(own.status == 401)
            #expect(try await node.counts()["done"].int == 0)
            #expect(try await node.counts()["leased"].int == 0)
            let owner = try await node.registered(2)
            let second = try await owner.take()
            #expect(try await former.report(second.id, of: second.names).status == 401)
            #expect(try await node.volunteer(77).report(second.id, of: second.names).status == 401)
            #expect(try await node.counts()["done"].int == 0)
        }
    }

    @Test("a partial report is durable; the rest stays leased, or is released (7.3.5)")
    func T_7_3_5_partial() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(10))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            let part = try await volunteer.report(lease.id, of: Array(lease.names.prefix(4)))
            #expect(part.json["accepted"].int == 4)
            #expect(part.json["remaining"].int == 6)
            #expect(part.json["state"].string == "open")
            let open = try await volunteer.call(.GET, "/v1/leases/\(lease.id)").json
            #expect(open.names == Array(lease.names.dropFirst(4)))
            #expect(try await node.counts()["done"].int == 4)
            #expect(try await node.counts()["leased"].int == 6)
            let rest = try await volunteer.report(lease.id, of: [lease.names[4]], release: true)
            #expect(rest.json["state"].string == "released")
            #expect(rest.json["accepted"].int == 1)
            #expect(try await node.counts()["bucketed"].int == 5)
            #expect(try await volunteer.record()["statistics"]["bucketsReleased"].int == 1)
            // The released users go to other clients as the same attempt. This client does not get them for now.
            #expect(try await volunteer.lease().json["granted"].int == 0)
            let other = try await node.registered(2)
            let next = try await other.take()
            #expect(Set(next.names) == Set(lease.names.dropFirst(5)))
            #expect(next["attempt"].int == 1)
        }
    }

    @Test("a row for a user that is not in the bucket is rejected by name, the others are stored (7.3.6)")
    func T_7_3_6_userNotInBucket() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(5))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            let receipt = try await volunteer.report(lease.id, of: [lease.names[0], "stranger", lease.names[1]])
            #expect(receipt.status == 200)
            #expect(receipt.json["accepted"].int == 2)
            #expect(receipt.json["rejected"][0]["index"].int == 1)
            #expect(receipt.json["rejected"][0]["screenName"].string == "stranger")
            #expect(receipt.json["rejected"][0]["reason"].string == "notInBucket")
            #expect(receipt.json["remaining"].int == 3)
            #expect(try await volunteer.record()["statistics"]["faults"]["unassignedUser"].int == 1)
        }
    }

    @Test("a report whose answer was lost is all or nothing, and its replay is idempotent (7.3.7)")
    func T_7_3_7_lostAnswer() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(10))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            for delay in [0, 2, 5, 20] {
                let attempt = Task { try await volunteer.report(lease.id, of: lease.names) }
                for _ in 0..<delay { await Task.yield() }
                attempt.cancel()
                _ = try? await attempt.value
            }
            let receipt = try await volunteer.report(lease.id, of: lease.names)
            #expect(receipt.status == 200)
            #expect((receipt.json["accepted"].int ?? 0) + (receipt.json["replayed"].int ?? 0) == 10)
            #expect(receipt.json["state"].string == "done")
            let again = try await volunteer.report(lease.id, of: lease.names)
            #expect(again.json["replayed"].int == 10)
            #expect(again.json["state"].string == "done")
            // If one row differs from the stored one, the answer is 410.
            let different = try await volunteer.report(lease.id, of: [lease.names[0]], verdict: "dm")
            #expect(different.status == 410)
            let statistics = try await volunteer.record()["statistics"]
            #expect(statistics["usersByVerdict"]["non_dm"].int == 10)
            #expect(statistics["bucketsDone"].int == 1)
        }
    }

    @Test(
        "a client that never reports: dead at the deadline, released after the grace period, late writes refused (7.3.8)"
    )
    func T_7_3_8_neverReports() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(5))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            node.clock.advance(by: .seconds(601))
            #expect(try await volunteer.call(.GET, "/v1/leases/\(lease.id)").json["slow"].bool == true)
            node.clock.advance(by: .seconds(600))
            let dead = try await volunteer.call(.GET, "/v1/leases/\(lease.id)").json
            #expect(dead["state"].string == "dead")
            // The lease shows as dead by the clock, but it is counted only when the timer's entry has been applied.
            try await node.settled { try await volunteer.record()["statistics"]["bucketsDead"].int == 1 }
            var statistics = try await volunteer.record()["statistics"]
            #expect(statistics["bucketsHeld"].int == 1)
            // Within the grace period the holder may still deliver.
            #expect(try await volunteer.report(lease.id, of: [lease.names[0]]).json["accepted"].int == 1)
            node.clock.advance(by: .seconds(300))
            try await node.settled { try await node.counts()["leased"].int == 0 }
            let late = try await volunteer.report(lease.id, of: [lease.names[1]])
            #expect(late.status == 410)
            #expect(late.slug == "lease-gone")
            statistics = try await volunteer.record()["statistics"]
            #expect(statistics["bucketsDead"].int == 1)
            #expect(statistics["bucketsReleased"].int == 1)
            #expect(statistics["bucketsHeld"].int == 0)
            #expect(statistics["faults"]["unknownBucket"].int == 0)
            let next = try await (try await node.registered(2)).lease().json["leases"][0]
            #expect(next["attempt"].int == 1)
            #expect(Set(next.names) == Set(lease.names.dropFirst()))
        }
    }
}
