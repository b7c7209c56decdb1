import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("A call without a service means the question dm on each user's platform", .needsRealNodes)
struct BothPlatformsTests {
    private static let onX = ["ann", "bob", "cy"]
    private static let onBluesky = (0..<5).map { "sky\($0).example" }

    /// Runs `body` with users of both platforms that are not marked.
    private func withUsers(_ body: (TestNode) async throws -> Void) async throws {
        try await TestNode.run(shards: 2) { node in
            let users: [JSON] = (Self.onX + Self.onBluesky).map { ["screenName": .string($0)] }
            #expect(try await node.api.operate(.POST, "/v1/users", ["users": .array(users)]).json["added"] == 8)
            try await body(node)
        }
    }

    /// Gives all marked users of a service one verdict.
    private func check(_ service: String, as verdict: String, by volunteer: Volunteer) async throws {
        for lease in try await volunteer.lease(count: 10, service: service).json["leases"].array {
            #expect(try await volunteer.report(lease.id, of: lease.names, verdict: verdict).json["state"] == "done")
        }
    }

    /// The users of all pages, as `name state`, sorted.
    private func listed(_ node: TestNode, _ query: String) async throws -> [String] {
        var (rows, cursor): ([String], String?) = ([], "")
        while let next = cursor {
            let page = try await node.api.operate(.GET, "/v1/users?\(query)\(next)")
            try #require(page.status == 200, "\(page.text)")
            rows += page.json["items"].array.map { "\($0["screenName"].string ?? "") \($0["state"].string ?? "")" }
            cursor = page.json["nextCursor"].string.map { "&cursor=\($0)" }
        }
        return rows.sorted()
    }

    @Test("marks, counts, origins, rechecks and the dashboard cover both platforms")
    func wholeWay() async throws {
        try await withUsers { node in
            #expect(try await node.api.operate(.GET, "/v1/counts").json["unmarked"] == 8)
            #expect(try await node.api.operate(.POST, "/v1/marks", ["users": "unmarked"]).json["marked"] == 8)
            let volunteer = try await node.registered(1)
            try await check("dmcheck", as: "dm", by: volunteer)
            try await check("dmcheck-bluesky", as: "non_dm", by: volunteer)
            #expect(try await node.api.operate(.DELETE, "/v1/users/cy").status == 204)

            let counts = try await node.api.operate(.GET, "/v1/counts").json
            #expect([counts["done"], counts["unmarked"], counts["deleted"]] == [7, 0, 1])
            #expect([counts["byVerdict"]["dm"], counts["byVerdict"]["non_dm"]] == [2, 5])
            #expect(try await node.counts(service: "dmcheck")["done"] == 2)
            let origin = try await node.api.operate(.GET, "/v1/users/sky1.example/origin").json
            #expect([origin["service"], origin["verdict"]] == ["dmcheck-bluesky", "non_dm"])
            let page = try await node.api.operate(.GET, "/dashboard/users").text
            #expect(page.contains("sky1.example") && !page.contains(">unmarked<"))
            #expect(try await node.api.operate(.GET, "/dashboard/cluster").text.contains("of 7 marked users checked"))

            let named: JSON = ["users": ["gone.example", "sky0.example", "ann", "gone"]]
            let again = try await node.api.operate(.POST, "/v1/rechecks", named).json
            #expect([again["requeued"], again["unknown"], again["unsuitable"]] == [2, ["gone.example", "gone"], []])
            node.clock.advance(by: .seconds(5))
            #expect(try await node.api.operate(.POST, "/v1/rechecks", ["olderThanSeconds": 1]).json["requeued"] == 5)
        }
    }

    @Test("a listing has each user once with its own state, whatever the size of a page")
    func listing() async throws {
        try await withUsers { node in
            _ = try await node.api.operate(.POST, "/v1/marks", ["users": ["ann", "sky0.example", "sky3.example"]])
            let volunteer = try await node.registered(1)
            try await check("dmcheck", as: "dm", by: volunteer)
            try await check("dmcheck-bluesky", as: "dm", by: volunteer)
            let done = ["ann done", "sky0.example done", "sky3.example done"]
            let unmarked = ["bob", "cy", "sky1.example", "sky2.example", "sky4.example"].map { "\($0) unmarked" }
            for limit in [1, 2, 100] {
                #expect(try await listed(node, "limit=\(limit)") == (done + unmarked).sorted())
                #expect(try await listed(node, "limit=\(limit)&state=done") == done)
                #expect(try await listed(node, "limit=\(limit)&priority=normal") == done)
                #expect(try await listed(node, "limit=\(limit)&state=unmarked") == unmarked)
                #expect(try await listed(node, "limit=\(limit)&prefix=sky3") == ["sky3.example done"])
            }
            #expect(try await listed(node, "state=done&service=dmcheck") == ["ann done"])
        }
    }

    @Test("questions choose the service of each user's platform, and a named service stays exact")
    func asking() async throws {
        try await withUsers { node in
            func mark(_ body: JSON) async throws -> Answer { try await node.api.operate(.POST, "/v1/marks", body) }
            #expect(try await mark(["users": ["ann", "sky0.example"], "ask": "dm,followers"]).json["marked"] == 4)
            for (name, suffix) in [("ann", ""), ("sky0.example", "-bluesky")] {
                let services = try await node.user(name)["tasks"].array.map { $0["service"].string }
                #expect(services == ["dmcheck\(suffix)", "followers\(suffix)"])
            }
            let exact = try await mark(["users": ["bob", "sky1.example"], "service": "dmcheck"]).json
            #expect([exact["marked"], exact["unsuitable"]] == [1, ["sky1.example"]])
            #expect(try await mark(["users": "unmarked", "ask": "friends"]).status == 422)
            #expect(try await mark(["users": "unmarked", "ask": "dm", "service": "dmcheck"]).status == 422)

            for service in ["dmcheck-bluesky", "followings-bluesky"] {
                #expect(try await node.api.operate(.POST, "/v1/services/\(service)/revoke").status == 200)
            }
            #expect(try await mark(["users": "unmarked"]).json["marked"] == 1)
            #expect(try await mark(["users": ["cy", "sky2.example"], "ask": "followings"]).status == 409)
            #expect(try await node.counts(service: "followings")["unmarked"] == 3)
        }
    }

    @Test("paths and marks take a name in every form that an import takes")
    func typedNames() async throws {
        try await withUsers { node in
            #expect(try await node.user("@Ann")["screenName"] == "ann")
            #expect(
                try await node.user("https%3A%2F%2Fbsky.app%2Fprofile%2Fsky1.example")["screenName"] == "sky1.example")
            let typed: JSON = ["users": [" @ann ", "https://x.com/Bob?s=20", "@sky0.example"]]
            #expect(try await node.api.operate(.POST, "/v1/marks", typed).json["marked"] == 3)
            let refused = try await node.api.operate(.POST, "/v1/marks", ["users": ["cy", "two words"]])
            #expect(refused.status == 422 && refused.json["field"] == "users[1]")
        }
    }

    @Test("known answers go to the service of their platform")
    func knownAnswers() async throws {
        try await TestNode.run(shards: 2) { node in
            #expect(try await node.api.operate(.DELETE, "/v1/users/no.example?block=true").status == 404)
            let users: [JSON] = ["ann", "a.example", "no.example", "b.example"].map {
                ["screenName": .string($0), "verdict": "dm"]
            }
            let outcome = try await node.api.operate(.POST, "/v1/known", ["users": .array(users)]).json
            #expect(outcome["added"] == 3)
            #expect(outcome["invalid"].array.map { [$0["line"], $0["reason"]] } == [[3, "blocked"]])
            let services = try await node.api.operate(.GET, "/v1/trust").json["services"].array
            #expect(services.map { [$0["service"], $0["knownUsers"]] } == [["dmcheck", 1], ["dmcheck-bluesky", 2]])
        }
    }
}
