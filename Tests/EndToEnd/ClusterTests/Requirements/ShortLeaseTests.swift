import NIOHTTP1
import Node
import TestConditions
import TestSupport
import Testing

@Suite("Short leases, and the time that a dataset has left", .needsRealNodes)
struct ShortLeaseTests {
    private func lease(_ volunteer: Volunteer, _ body: JSON) async throws -> Answer {
        try await volunteer.call(.POST, "/v1/leases", body)
    }

    @Test("the work of a volunteer that has asked for 60 seconds is free 90 seconds after its last renewal")
    func death() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(5))
            let (first, second) = (try await node.registered(1), try await node.registered(2))
            #expect(try await lease(first, ["leaseSeconds": 29]).status == 422)
            let held = try await lease(first, ["leaseSeconds": 60, "maxUsers": 3]).json["leases"][0]
            #expect(held["users"].array.count == 3)
            node.clock.advance(by: .seconds(40))
            #expect(try await first.call(.POST, "/v1/leases/\(held.id)/renew").status == 200)
            node.clock.advance(by: .seconds(89))
            _ = try await node.running.rest()
            #expect(try await node.counts()["leased"] == 3)
            node.clock.advance(by: .seconds(1))
            try await node.settled { try await node.counts()["leased"] == 0 }
            let long = try await lease(second, ["leaseSeconds": 99_999, "count": 2]).json["leases"].array
            #expect(long.flatMap { $0["users"].array }.count == 5)
            node.clock.advance(by: .seconds(1500))
            try await node.settled { try await node.counts()["leased"] == 0 }
        }
    }

    @Test("a vouched volunteer gets again what it has given back, but after everything else")
    func coolDown() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(names(2))
            let volunteer = try await node.registered(1)
            let first = try await lease(volunteer, ["maxUsers": 1]).json["leases"][0]
            _ = try await volunteer.call(.DELETE, "/v1/leases/\(first.id)")
            _ = try await node.api.operate(.POST, "/v1/clients/\(volunteer.id)/vouch")
            _ = try await node.running.rest()
            #expect(try await lease(volunteer, [:]).json["leases"][0]["users"] != first["users"])
            var again = JSON.null
            try await node.settled {
                again = try await lease(volunteer, [:]).json["leases"][0]["users"]
                return !again.isNull
            }
            #expect(again == first["users"])
        }
    }

    @Test("a vouched volunteer of release 0.1.0 does not pay again for what it has given back")
    func olderVolunteer() async throws {
        try await TestNode.run(shards: 1) { node in
            let volunteer = try await Office(node).volunteer
            try await node.add(names(1))
            _ = try await node.api.operate(.POST, "/v1/clients/\(volunteer.id)/vouch")
            _ = try await node.running.rest()
            _ = try await volunteer.call(.DELETE, "/v1/leases/\(lease(volunteer, [:]).json["leases"][0].id)")
            _ = try await node.running.rest()
            #expect(try await lease(volunteer, [:]).json["granted"] == 0)
            try await node.settled { try await lease(volunteer, ["leaseSeconds": 60]).json["granted"] == 1 }
        }
    }

    /// Answers all verdicts at once, and then so many lists, one in ten seconds.
    private func answer(lists: Int, in office: Office, _ sky: inout Sky) async throws {
        for (question, leases) in [("dm", 4), ("followers", lists)] {
            for _ in 0..<leases {
                let size = JSON.number(question == "dm" ? 180 : 1)
                let service = JSON.string(Office.services[question] ?? "")
                let held = try await lease(office.volunteer, ["service": service, "maxUsers": size]).json["leases"][0]
                guard !held.isNull else { continue }
                office.pass(seconds: question == "dm" ? 0 : 10)
                let rows = held["users"].array.map { sky.result(for: $0, question: question) }
                _ = try await office.volunteer.report(held.id, rows)
            }
        }
    }

    /// The time left while a volunteer holds a list.
    private func timeLeft(of name: String, in office: Office) async throws -> Int {
        _ = try await lease(office.volunteer, ["service": "followers-bluesky", "maxUsers": 1])
        return try #require(try await office.show(name)["timeLeftSeconds"].int)
    }

    private let accounts = (1...40).map { "h\($0).example" }

    @Test("the time left goes by lists, not by quick verdicts, and a dataset behind another says so")
    func timeLeft() async throws {
        try await TestNode.run { node in
            let office = try await Office(node)
            var sky = Sky(count: 44)
            try await office.add("large?ask=dm,followers", accounts)
            try await answer(lists: 10, in: office, &sky)
            #expect((210...390).contains(try await timeLeft(of: "large", in: office)))
            let small = try await office.add("small?ask=followers", ["h44.example"])
            #expect(small["timeLeftSeconds"].isNull)
            #expect(small["waitingFor"][0].string?.contains("--name small --ask followers --replace --urgent") == true)
        }
    }

    @Test("the time left counts neither reused answers nor a night as work")
    func timeLeftAfterReuse() async throws {
        try await TestNode.run { node in
            let office = try await Office(node)
            var sky = Sky(count: 44)
            try await office.add("verdicts", accounts)
            try await office.work(in: &sky)
            try await office.add("lists?ask=dm,followers", accounts)
            try await answer(lists: 10, in: office, &sky)
            office.pass(seconds: 8 * 3600)
            try await answer(lists: 10, in: office, &sky)
            #expect((140...260).contains(try await timeLeft(of: "lists", in: office)))
        }
    }
}
