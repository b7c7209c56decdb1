import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("The flags of a result, and the direction of a service", .needsRealNodes)
struct FlagsAndDirectionTests {
    @Test("known flags are stored and shown, others are dropped, and a repeated report is a replay")
    func flags() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.add(["a", "b", "c", "d"])
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            let rows: [JSON] = [
                ["screenName": "a", "verdict": "non_dm", "flags": ["demo", "=cmd", "followingOnly", "demo"]],
                ["screenName": "b", "verdict": "dm", "flags": "listShort  conditional"],
                ["screenName": "c", "verdict": "dm", "flags": ["invalid"]],
                ["screenName": "d", "verdict": "dm", "flags": [1]],
            ]
            let receipt = try await volunteer.report(lease.id, rows).json
            #expect(receipt["accepted"] == 3 && receipt["rejected"].array.map { $0["field"] } == ["flags"])
            #expect(try await volunteer.report(lease.id, rows).json["replayed"] == 3)
            let expected: [String: JSON] = [
                "a": ["followingOnly", "demo"], "b": ["conditional", "listShort"], "c": .null,
            ]
            for (name, flags) in expected {
                #expect(try await node.user(name)["verdicts"].array.map { $0["flags"] } == [flags])
            }
            let events = try await node.api.operate(.GET, "/v1/users/a/events").json["items"].array
            #expect(events.compactMap { $0["flags"].string } == ["followingOnly demo"])
        }
    }

    @Test("results with different flags agree", arguments: ["dmcheck", "followings"])
    func agreement(service: String) async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.set(["redundancy": 2, "maxDepth": 0], of: service)
            try await node.add(["a"], service: service)
            for (number, flag) in [JSON.string("demo"), "listShort"].enumerated() {
                let volunteer = try await node.registered(number)
                let lease = try #require(try await volunteer.lease(service: service).json["leases"].array.first)
                var row: [String: JSON] = ["screenName": "a", "flags": [flag]]
                if service == "dmcheck" { row["verdict"] = "dm" } else { row["related"] = [["screenName": "b"]] }
                #expect(try await volunteer.report(lease.id, [.object(row)]).json["accepted"] == 1)
            }
            #expect(try await node.user("a")["verdicts"].array.map { $0["flags"] } == [["listShort"]])
        }
    }

    @Test("a direction is shown, offered and leased, and refused against the name or the schema")
    func direction() async throws {
        try await TestNode.run(shards: 1) { node in
            func set(_ name: String, _ body: JSON) async throws -> Answer {
                try await node.api.operate(.PUT, "/v1/services/\(name)", body)
            }
            #expect(try await set("fans", ["schema": "users"]).json["direction"] == .null)
            #expect(try await set("fans", ["direction": "followers"]).json["direction"] == "followers")
            #expect(try await set("fans", ["maxDepth": 0]).json["direction"] == "followers")
            #expect(try await set("followers", ["direction": "followers"]).status == 200)
            let refused: [(String, JSON)] = [
                ("followings", "followers"), ("dmcheck", "followers"), ("new", "followers"), ("fans", "dm"),
            ]
            for (name, direction) in refused {
                let answer = try await set(name, ["direction": direction])
                #expect(answer.status == 422 && answer.json["field"] == "direction", "\(name)")
            }
            try await node.add(["star"], service: "fans")
            let volunteer = try await node.registered(1)
            let offered = try await volunteer.call(.GET, "/v1/clients/\(volunteer.id)/services").json["items"].array
            #expect(offered.first { $0["name"] == "fans" }?["direction"] == "followers")
            #expect(try await volunteer.lease(service: "fans").json["leases"].array.first?["direction"] == "followers")
        }
    }
}
