import Foundation
import NIOCore
import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("An account is its id, over HTTP (I12)", .needsRealNodes)
struct AccountRouteTests {
    /// A node with one volunteer, and the platform that it reads: accounts on X by their ids.
    private struct World {
        let node: TestNode
        let volunteer: Volunteer
        var names = ["1": "amy", "2": "ben", "3": "cat"]
        var follows = ["1": ["2", "3"], "2": ["3"]]

        init(_ node: TestNode) async throws {
            (self.node, volunteer) = (node, node.volunteer(1))
            let capability: JSON = ["usersPerWindow": 100_000, "windowSeconds": 900, "byID": true]
            #expect(try await volunteer.register(capability).status == 201)
        }

        func add(_ file: String, as dataset: String = "people") async throws {
            let answer = try await node.api.raw(
                .PUT, "/v1/datasets/\(dataset)?ask=dm,followings", token: node.api.operatorToken,
                body: ByteBuffer(string: file))
            #expect(answer.status == 201, "\(answer.text)")
        }

        func work() async throws {
            node.clock.advance(by: .seconds(2))
            for service in ["dmcheck", "followings"] {
                while let lease = try await volunteer.lease(service: service).json["leases"].array.first {
                    let rows = lease["users"].array.map { row(about: $0, isList: service == "followings") }
                    #expect(try await volunteer.report(lease.id, rows).json["state"] == "done")
                }
            }
        }

        func checkAgain() async throws {
            #expect(try await node.api.operate(.POST, "/v1/datasets/people/rechecks").status == 200)
            try await work()
        }

        /// Only the account 1 takes messages.
        private func row(about user: JSON, isList: Bool) -> JSON {
            let id = user["accountID"].string ?? names.first { $0.value == user["screenName"].string }?.key ?? "0"
            var row: [String: JSON] = ["screenName": user["screenName"], "accountID": .string(id)]
            row["currentName"] = names[id].map(JSON.string)
            let related: [JSON] = (follows[id] ?? []).map { other in
                names[other].map { ["screenName": .string($0), "accountID": .string(other)] }
                    ?? ["accountID": .string(other)]
            }
            if isList { row["related"] = .array(related) } else { row["verdict"] = id == "1" ? "dm" : "non_dm" }
            return .object(row)
        }

        func table(_ dataset: String = "people") async throws -> [String] {
            try await node.api.operate(.GET, "/v1/datasets/\(dataset)/rows").json["items"].array.map { row in
                ["accountID", "currentName", "verdict", "flags"].compactMap { row[$0].string }.filter { !$0.isEmpty }
                    .joined(separator: " ")
            }
        }

        func edges() async throws -> [String] {
            let text = try await node.api.operate(.GET, "/v1/export?what=follows&format=csv").text
            return text.split(whereSeparator: \.isNewline).dropFirst()
                .map { $0.split(separator: ",").prefix(2).joined(separator: " ") }.sorted()
        }
    }

    private func checked(_ body: (inout World) async throws -> Void) async throws {
        try await TestNode.run { node in
            var world = try await World(node)
            try await world.add("username\namy\nben\n")
            try await world.work()
            try await body(&world)
        }
    }

    @Test("a renamed account keeps its row and its follows, and answers to both names and its id")
    func I12_rename() async throws {
        try await checked { world in
            (world.names["1"], world.names["3"]) = ("amy_new", nil)
            try await world.checkAgain()
            #expect(try await world.table() == ["1 amy_new dm renamed", "2 ben non_dm"])
            #expect(try await world.edges() == ["amy_new ben", "amy_new cat", "ben cat"])
            for name in ["amy_new", "id:1", "amy"] {
                let node = world.node
                try await node.settled { try await node.user(name)["accountID"] == "1" }
                let user = try await node.user(name)
                #expect(user["currentName"] == "amy_new")
                #expect(user["relations"].array.map { $0["validTo"] } == [.null, .null])
            }
        }
    }

    @Test("an account answers to a new name that only a list has shown")
    func I12_listedName() async throws {
        try await checked { world in
            world.names["2"] = "ben_new"
            _ = try await world.node.api.operate(.POST, "/v1/rechecks", ["service": "followings", "users": ["amy"]])
            try await world.work()
            #expect(try await world.node.user("ben_new")["screenName"] == "ben")
        }
    }

    @Test("a name means its new owner, but not in the rows that came before")
    func I12_takeover() async throws {
        try await checked { world in
            (world.names["1"], world.names["9"], world.follows["9"]) = ("amy_new", "amy", ["2"])
            try await world.checkAgain()
            try await world.add("username\namy\n", as: "later")
            try await world.work()
            #expect(try await world.table() == ["1 amy_new dm renamed", "2 ben non_dm"])
            #expect(try await world.table("later") == ["9 amy non_dm"])
            #expect(try await world.node.user("amy")["accountID"] == "9")
            #expect(try await world.edges() == ["amy ben", "amy_new ben", "amy_new cat", "ben cat"])
        }
    }

    @Test("a dataset of ids goes only to a client that asks by id, and its accounts stay out of listings")
    func I12_onlyIDs() async throws {
        try await TestNode.run { node in
            var world = try await World(node)
            world.names["2"] = nil
            try await world.add("user_id\n1\n2\n")
            #expect(try await node.registered(2).lease().json["leases"] == [])
            try await world.work()
            #expect(try await world.table() == ["1 amy dm", "2 non_dm"])
            #expect(try await world.edges() == ["amy cat", "amy id:2", "id:2 cat"])
            #expect(try await !node.api.operate(.GET, "/v1/export?format=csv").text.contains("id:"))
        }
    }

    @Test("a block by the new name erases the row of the old one, and keeps the account out under a third")
    func I12_block() async throws {
        try await checked { world in
            world.names["2"] = "ben_new"
            try await world.checkAgain()
            let node = world.node
            try await node.settled { try await node.user("ben_new")["accountID"] == "2" }
            #expect(try await world.node.api.operate(.DELETE, "/v1/users/ben_new?block=true").status == 204)
            world.names["2"] = "ben_third"
            try await world.checkAgain()
            #expect(try await world.table() == ["1 amy dm"])
            #expect(try await world.edges() == ["amy cat"])
            #expect(try await world.node.add(["ben", "ben_new"])["invalidCount"] == 2)
        }
    }
}
