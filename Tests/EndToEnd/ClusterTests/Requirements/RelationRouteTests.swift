import Foundation
import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Lists and relations over HTTP", .needsRealNodes)
struct RelationRouteTests {
    private func row(_ user: String, _ related: [String], part: Int = 0, complete: Bool = true) -> JSON {
        [
            "screenName": .string(user), "related": .array(related.map { ["screenName": .string($0)] }),
            "part": .number(Double(part)), "complete": .bool(complete),
        ]
    }

    /// Runs `body` with a lease of `followings` on the user `a`.
    private func leased(
        _ settings: [String: Int] = ["maxDepth": 0], _ body: (TestNode, Volunteer, JSON) async throws -> Void
    ) async throws {
        try await TestNode.run { node in
            try await node.set(settings, of: "followings")
            let volunteer = try await node.registered(1)
            try await body(node, volunteer, lease("a", to: volunteer, node))
        }
    }

    private func lease(_ user: String, to volunteer: Volunteer, _ node: TestNode) async throws -> JSON {
        try await node.add([user], service: "followings")
        return try #require(try await volunteer.lease(service: "followings").json["leases"].array.first)
    }

    /// The other ends of all pages, as `direction name`.
    private func relations(_ node: TestNode, _ user: String, _ query: String = "limit=1") async throws -> [String] {
        var (items, cursor): ([JSON], String?) = ([], "")
        while let next = cursor {
            let page = try await node.api.operate(.GET, "/v1/users/\(user)/relations?\(query)\(next)")
            #expect(page.status == 200)
            items += page.json["items"].array
            cursor = page.json["nextCursor"].string.map { "&cursor=\($0)" }
        }
        return items.map { "\($0["direction"].string ?? "") \($0["screenName"].string ?? "")" }
    }

    @Test("parts of any size and number are stored once, and the lease says which part is next")
    func parts() async throws {
        try await leased(["maxDepth": 0, "maxConnections": 30_000]) { node, volunteer, lease in
            #expect([lease["schema"], lease["maxConnections"]] == ["users", 30_000])
            let small = (0..<40).map { row("a", ["small\($0)"], part: $0, complete: false) }
            #expect(try await volunteer.report(lease.id, small).json["accepted"] == 40)
            #expect(try await volunteer.report(lease.id, small).json["replayed"] == 40)
            #expect(try await volunteer.call(.GET, "/v1/leases/\(lease.id)").json["users"][0]["nextPart"] == 40)
            let large = row("a", names(2500), part: 40)
            let receipt = try await volunteer.report(lease.id, [large, row("stranger", names(900))]).json
            #expect([receipt["accepted"], receipt["rejected"][0]["index"], receipt["state"]] == [1, 1, "done"])
            #expect(try await volunteer.report(lease.id, [large]).json["replayed"] == 1)
            #expect(try await Set(relations(node, "a", "limit=1000")).count == 2540)
            #expect(try await node.user("a")["relations"].array.count == 100)
        }
    }

    @Test("a user shows its newest relation, also if the name is the first of a long list")
    func newest() async throws {
        try await leased(["maxDepth": 0, "maxConnections": 5000]) { node, volunteer, first in
            _ = try await volunteer.report(first.id, [row("a", ["again"])])
            for list in [names(4500), names(4500) + ["again"]] {
                node.clock.advance(by: .seconds(1))
                _ = try await node.api.operate(.POST, "/v1/rechecks", ["service": "followings", "users": ["a"]])
                _ = try await volunteer.report(lease("a", to: volunteer, node).id, [row("a", list)])
            }
            let shown = try await node.user("a")["relations"].array.map { $0["screenName"].string }
            #expect(shown.first == "again")
            #expect(Set(shown).count == 100)
        }
    }

    @Test("an entry that is not valid costs no other one")
    func badEntry() async throws {
        try await leased { node, volunteer, lease in
            let receipt = try await volunteer.report(lease.id, [row("a", ["b", "no name", "c.example", "d"])])
            #expect(receipt.json["accepted"] == 1)
            #expect(try await relations(node, "a") == ["out b", "out d"])
        }
    }

    @Test("bad rows name their field; rows of the other schema are malformed")
    func badRows() async throws {
        try await leased { node, volunteer, lease in
            let cases: [(row: JSON, reason: JSON, field: JSON)] = [
                (row("a", ["no name", "nor this"]), "invalidScreenName", "related[0].screenName"),
                (row("a", ["b.example"]), "invalidScreenName", "related[0].screenName"),
                (row("a", [], part: -1), "malformedRow", "part"),
                (["screenName": "a", "related": ["b"]], "malformedRow", "related[0]"),
                (["screenName": "a", "outcome": "dm"], "invalidVerdict", .null),
                (["screenName": "a", "outcome": "protected", "complete": false], "malformedRow", "complete"),
                (["screenName": "a", "verdict": "protected"], "malformedRow", "verdict"),
            ]
            let rejected = try await volunteer.report(lease.id, cases.map(\.row)).json["rejected"].array
            #expect(rejected.map { [$0["reason"], $0["field"]] } == cases.map { [$0.reason, $0.field] })
            #expect(try await volunteer.report(lease.id, of: ["a"], release: true).status == 422)
            #expect(try await volunteer.report(lease.id, [["screenName": "a"]]).json["state"] == "done")
            try await node.add(["a"])
            let other = try await volunteer.take()
            #expect(try await volunteer.report(other.id, [row("a", ["b"]), ["screenName": "a"]]).status == 422)
            #expect(try await volunteer.record()["statistics"]["faults"]["malformed"] == 2)
        }
    }

    @Test("relations are read from both ends and exported")
    func reading() async throws {
        try await leased { node, volunteer, first in
            _ = try await volunteer.report(first.id, [row("a", ["b", "c"])])
            node.clock.advance(by: .seconds(1))
            _ = try await volunteer.report(lease("b", to: volunteer, node).id, [row("b", ["a"])])
            #expect(try await relations(node, "a") == ["out b", "out c", "in b"])
            #expect(try await relations(node, "a", "direction=out&limit=2") == ["out b", "out c"])
            #expect(try await relations(node, "c", "direction=in") == ["in a"])
            #expect(try await relations(node, "c", "direction=out").isEmpty)
            #expect(try await relations(node, "a", "service=followers").isEmpty)
            let shown = try await node.user("a")["relations"]
            #expect(shown.array.map { $0["direction"] } == ["in", "out", "out"])
            let time = try #require(shown[1]["validFrom"].string)
            #expect(
                try await node.api.operate(.GET, "/v1/export?what=relations&format=csv&asOf=\(time)").text
                    == "from,to,service,validFrom,validTo\r\na,b,followings,\(time),\r\na,c,followings,\(time),\r\n")
            let lines = try await node.api.operate(.GET, "/v1/export?what=relations").text.split(separator: "\n")
            let edge: JSON = [
                "from": "a", "to": "c", "service": "followings", "validFrom": .string(time), "validTo": .null,
            ]
            #expect(try lines.map { try JSON(text: String($0)) }.contains(edge))
            let graph = try await node.api.operate(.GET, "/v1/export?format=graphml").text
            #expect(["<node ", "<edge ", "</graphml>"].map { graph.ranges(of: $0).count } == [3, 3, 1])
            for (path, status) in [
                ("users/nobody/relations", 404), ("users/a/relations?service=none", 404),
                ("users/a/relations?cursor=AAAAAAAA", 400), ("export?what=users&format=graphml", 400),
            ] {
                #expect(try await node.api.operate(.GET, "/v1/\(path)").status == status, "\(path)")
            }
        }
    }

    @Test("a name that only a list contains is deleted and blocked")
    func deletion() async throws {
        try await leased { node, volunteer, lease in
            _ = try await volunteer.report(lease.id, [row("a", ["b", "c"])])
            #expect(try await node.api.operate(.DELETE, "/v1/users/b?block=true").status == 204)
            #expect(try await relations(node, "a") == ["out c"])
            #expect(try await node.api.operate(.DELETE, "/v1/users/b").status == 404)
            #expect(try await node.add(["d", "b"])["invalid"] == [["line": 2, "value": "b", "reason": "blocked"]])
            let known: JSON = ["users": [["screenName": "b", "verdict": "dm"]]]
            #expect(try await node.api.operate(.POST, "/v1/known", known).json["invalid"][0]["reason"] == "blocked")
            #expect(try await node.api.operate(.DELETE, "/v1/blocks/b").status == 204)
            #expect(try await node.add(["b"])["added"] == 1)
        }
    }

    @Test("counts do not look finished while discovery is under way, and show what it left out")
    func counts() async throws {
        try await leased(["dailyBudget": 10]) { node, volunteer, lease in
            _ = try await volunteer.report(lease.id, [row("a", names(30))])
            let counts = try await node.counts(service: "followings")
            #expect([counts["pending"], counts["bucketed"]] != [0, 0])
            try await node.settled { try await node.counts(service: "followings")["discovery"]["underWay"] == 0 }
            let discovery = try await node.counts(service: "followings")["discovery"]
            #expect([discovery["discovered"], discovery["leftOut"]["dailyBudget"]] == [10, 20])
            try await node.set(["dailyBudget": 25], of: "followings")
            #expect(try await node.api.operate(.POST, "/v1/services/followings/discover").status == 204)
            try await node.settled { try await node.counts(service: "followings")["discovery"]["discovered"] == 25 }
            #expect(try await node.api.operate(.POST, "/v1/services/none/discover").status == 404)
        }
    }
}
