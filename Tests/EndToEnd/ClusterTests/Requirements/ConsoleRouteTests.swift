import NIOCore
import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("What the console and the page for volunteers ask of the API", .needsRealNodes)
struct ConsoleRouteTests {
    private func register(_ number: Int, _ more: [String: JSON], _ node: TestNode) async throws -> Answer {
        let volunteer = node.volunteer(number)
        let body = more.merging(["screenName": "friend", "secret": .string(volunteer.secret)]) { own, _ in own }
        return try await volunteer.call(.PUT, "/v1/clients/\(volunteer.id)", .object(body))
    }

    @Test("invites are listed with their uses, and a revoked one admits nobody")
    func invites() async throws {
        try await TestNode.run { node in
            var made: [JSON] = []
            for (uses, seconds) in [(1, 600), (5, 600), (5, 10), (5, 600)] {
                let body: JSON = ["uses": .number(Double(uses)), "expiresInSeconds": .number(Double(seconds))]
                made.append(try await node.api.operate(.POST, "/v1/invites", body).json)
                #expect(try await register(made.count, ["invite": made[made.count - 1]["invite"]], node).status == 201)
            }
            #expect(made[0]["localOnly"] == true && made[0]["browsersWarn"] == true)
            node.clock.advance(by: .seconds(11))
            _ = try await node.api.operate(.PATCH, "/v1/settings", ["enrollment": "invite"])
            for _ in 0..<2 {
                #expect(try await node.api.operate(.DELETE, "/v1/invites/\(made[1]["id"].string ?? "")").status == 204)
            }
            #expect(try await register(9, ["invite": made[1]["invite"]], node).slug == "invite-required")
            #expect(try await register(2, [:], node).status == 200)
            let listed = try await node.api.operate(.GET, "/v1/invites").json["items"].array
            #expect(listed.map { $0["state"] } == ["open", "expired", "revoked", "usedUp"])
            #expect(listed.allSatisfy { $0["used"] == 1 && $0["invite"] == .null })
            for id in ["00000000", "odd"] {
                #expect(try await node.api.operate(.DELETE, "/v1/invites/\(id)").status == 404)
            }
        }
    }

    @Test("a display name is kept, changed and removed, and the page says who asks as text")
    func names() async throws {
        try await TestNode.run { node in
            #expect(try await register(1, ["displayName": " Anna\nMüller"], node).json["displayName"] == "Anna Müller")
            #expect(try await register(1, [:], node).json["displayName"] == "Anna Müller")
            #expect(try await register(1, ["displayName": ""], node).json["displayName"] == .null)
            #expect(try await register(2, ["screenName": "Anna Müller"], node).status == 422)
            let settings: JSON = [
                "publicPage": true, "publicTitle": "<i>{{about}}", "publicAbout": "One\nTwo & th\u{200D}ree",
            ]
            #expect(try await node.api.operate(.PATCH, "/v1/settings", settings).json["publicTitle"] == "<i>{{about}}")
            let page = try await node.api.call(.GET, "/volunteer?fbclid=1").text
            #expect(
                ["<h1>&lt;i&gt;{{about}}</h1>", ">One</p>", ">Two &amp; th\u{200D}ree</p>"].allSatisfy(page.contains))
        }
    }

    @Test("two questions about an account make it no two accounts, and a client sees no other's name")
    func progress() async throws {
        try await TestNode.run(shards: 1) { node in
            _ = try await node.api.raw(
                .PUT, "/v1/datasets/people?ask=dm,followings", token: node.api.operatorToken,
                body: .init(string: "@ann\n@bob\n"))
            let volunteer = try await node.registered(1)
            let lease = try await volunteer.take()
            _ = try await volunteer.report(lease.id, of: lease.names)
            for figures in [
                try await node.api.operate(.GET, "/v1/progress").json,
                try await volunteer.call(.GET, "/v1/progress").json,
            ] {
                #expect(["accounts", "finished", "remaining", "volunteers"].map { figures[$0] } == [2, 2, 2, []])
            }
            #expect(try await node.volunteer(2).call(.GET, "/v1/progress").status == 401)
        }
    }

    @Test("a preview refuses invalid bytes below its first rows, but not a character that its end cuts off")
    func previewOfInvalidBytes() async throws {
        try await TestNode.run { node in
            let rows: String = "Handle,Name\n" + String(repeating: "@ann.example.com,Ann\n", count: 5000)
            func preview(endingIn end: [UInt8]) async throws -> Answer {
                try await node.api.raw(
                    .POST, "/v1/dataset-previews", token: node.api.operatorToken,
                    body: .init(bytes: Array(rows.utf8) + end))
            }
            let refused: Answer = try await preview(endingIn: [0xE9, 0x0A])
            #expect(refused.status == 422)
            #expect(refused.json["field"] == "encoding")
            #expect(try await preview(endingIn: [0xC3]).status == 200)
        }
    }

    @Test("a preview shows the column that a dataset would take, and stores nothing")
    func preview() async throws {
        try await TestNode.run { node in
            func preview(_ query: String, _ file: String) async throws -> Answer {
                try await node.api.raw(
                    .POST, "/v1/dataset-previews\(query)", token: node.api.operatorToken, body: .init(string: file))
            }
            let taken = try await preview("", "Name,Handle\nAnn,@Ann.example.com\nBob,n/a\n").json
            #expect(taken["column"] == 2 && taken["columns"] == ["Name", "Handle"])
            #expect(taken["rows"].array.map { $0["account"] } == ["ann.example.com", .null])
            let both = "Twitter,Bluesky\n" + String(repeating: "@ann,@ann.example.com\n", count: 30)
            #expect(try await preview("", both).status == 422)
            #expect(
                try await preview("?column=1", both).json["rows"].array.map { $0["account"] }
                    == Array(repeating: "ann", count: 8))
            #expect(try await node.api.operate(.GET, "/v1/stats").json["users"] == 0)
        }
    }
}
