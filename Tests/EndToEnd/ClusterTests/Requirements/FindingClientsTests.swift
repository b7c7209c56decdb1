import NIOHTTP1
import Node
import TestConditions
import TestSupport
import Testing

@Suite("An operator finds the client that misbehaves", .needsRealNodes)
struct FindingClientsTests {
    /// Of forty volunteers, 39 is quarantined, 38 is too and has unregistered, 37 is throttled, 36 has a fault, and 35
    /// has unregistered.
    private func run(_ body: (TestNode, [Volunteer]) async throws -> Void) async throws {
        try await TestNode.run { node in
            let all = try await node.registered(many: 40)
            try await node.add(names(20))
            for volunteer in all[38...] {
                _ = try await node.api.operate(.POST, "/v1/clients/\(volunteer.id)/quarantine", ["reason": "odd"])
            }
            for number in [38, 35] { _ = try await all[number].unregister() }
            _ = try await all[37].register(["usersPerWindow": 1, "windowSeconds": 900, "maxBuckets": 1])
            let lease = try await all[37].take()
            _ = try await all[37].report(lease.id, of: lease.names)
            try await node.settled { try await all[37].lease().status == 429 }
            _ = try await all[36].call(.GET, "/v1/leases/unknown")
            try await node.settled { try await all[36].record()["statistics"]["faults"]["unknownBucket"] == 1 }
            try await body(node, all)
        }
    }

    /// The text of a page, and of the pages that its links "Next page" of this section lead to.
    private func pages(_ path: String, query: String = "", section: String, _ node: TestNode) async throws -> [String] {
        let answer = try await node.api.operate(.GET, "/dashboard/\(path)\(query)")
        try #require(answer.status == 200, "\(answer.text)")
        let links = answer.text.matches(of: #/rel="next" href="([^#]+)#(\w+)/#)
        guard let next = links.first(where: { $0.2 == section }) else { return [answer.text] }
        let query = String(next.1).replacing("&amp;", with: "&")
        return try await [answer.text] + pages(path, query: query, section: section, node)
    }

    private func listedClients(_ query: String, _ node: TestNode) async throws -> [String] {
        try await pages("clients", query: query, section: "clients", node).joined()
            .matches(of: /<tr id="client-(\d+)"/).map { String($0.1) }
    }

    @Test("the API lists the named states in its usual order, in full pages", arguments: [1, 7, 100])
    func listing(limit: Int) async throws {
        try await run { node, _ in
            let all = try await node.api.operate(.GET, "/v1/clients").json["items"].array
            for states in ["quarantined", "throttled,unregistered", "active"] {
                var (found, cursor): ([JSON], String?) = ([], nil)
                repeat {
                    let query = "state=\(states)&limit=\(limit)" + (cursor.map { "&cursor=\($0)" } ?? "")
                    let page = try await node.api.operate(.GET, "/v1/clients?\(query)").json
                    found += page["items"].array.map { $0["id"] }
                    cursor = page["nextCursor"].string
                    if cursor != nil { #expect(page["items"].array.count == limit) }
                } while cursor != nil
                #expect(!found.isEmpty)
                #expect(found == all.filter { states.contains($0["state"].string ?? "?") }.map { $0["id"] })
            }
            for states in ["", "gone", "active,", "active,Throttled"] {
                #expect(try await node.api.operate(.GET, "/v1/clients?state=\(states)").status == 400, "\(states)")
            }
        }
    }

    @Test("the Volunteers page begins with those that misbehave, and its counts lead to each state")
    func volunteersPage() async throws {
        try await run { node, all in
            let order: [Int] = [39, 38, 37, 36] + Array(0...35)
            #expect(try await listedClients("", node) == order.map { all[$0].id })
            let page = try await node.api.operate(.GET, "/dashboard/clients").text
            for (state, count) in ["quarantined": 2, "throttled": 1, "active": 36, "unregistered": 2] {
                #expect(page.contains("<a href=\"?state=\(state)\">\(count) \(state)</a>"))
                #expect(try await listedClients("?state=\(state)", node).count == count)
            }
            let gone = try await node.api.operate(.GET, "/dashboard/clients/\(all[38].id)").text
            #expect(gone.contains(#"<span class="pill bad">quarantined</span>"#))
            #expect(gone.contains(">Reinstate</button>"))
        }
    }

    @Test("a client's page shows its faults, and its newest events first")
    func clientPage() async throws {
        try await run { node, all in
            for number in 1...30 {
                _ = try await node.api.operate(
                    .POST, "/v1/clients/\(all[36].id)/quarantine", ["reason": .string("case \(number)")])
            }
            let text = try await pages("clients/\(all[36].id)", section: "activity", node).joined()
            #expect(text.contains("calls on an unknown bucket (1)"))
            #expect(text.matches(of: /reason: case (\d+)/).map { Int($0.1) } == (1...30).reversed().map(\.self))
        }
    }

    @Test("a volunteer that has gone is not green, and an ended throttle is not counted")
    func later() async throws {
        try await run { node, all in
            let (path, green) = ("/dashboard/clients/\(all[0].id)", #"<span class="pill good">active</span>"#)
            func throttled() async throws -> JSON {
                try await node.api.operate(.GET, "/v1/stats").json["clientsByState"]["throttled"]
            }
            #expect(try await node.api.operate(.GET, path).text.contains(green))
            #expect(try await throttled() == 1)
            node.clock.advance(by: .seconds(1000))
            // A write moves the shard's time on.
            _ = try await node.add(names(40, prefix: "late"))
            try await node.settled { try await throttled() == 0 }
            #expect(try await node.api.operate(.GET, path).text.contains(">idle</span>"))
            #expect(try await node.api.operate(.GET, "/v1/clients/\(all[0].id)").json["state"] == "active")
        }
    }

    @Test("the Accounts page filters by state, and the waiting include those in buckets")
    func accountsPage() async throws {
        try await TestNode.run(shards: 1) { node in
            try await node.set(["bucketSize": 20])
            try await node.add(names(70))
            let volunteer = try await node.registered(1)
            let (done, leased) = (try await volunteer.take(), try await volunteer.take())
            _ = try await volunteer.report(done.id, of: done.names)
            try await node.settled { try await node.counts()["bucketed"] == 20 }
            let waiting = names(70).filter { !(done.names + leased.names).contains($0) }
            for (state, expected) in ["done": done.names, "leased": leased.names, "pending": waiting, "failed": []] {
                let listed = try await pages("users", query: "?state=\(state)", section: "users", node).joined()
                    .matches(of: #/<td><a href="/dashboard/users/(\w+)"/#).map { String($0.1) }
                #expect(listed.sorted() == expected.sorted(), "\(state)")
            }
        }
    }
}
