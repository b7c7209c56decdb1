import TestConditions
import Testing

@Suite("The dashboard's pages for users and clients, on a whole node", .needsRealNodes, .timeLimit(.minutes(5)))
struct DashboardTests {
    private let volunteer = FolderVolunteer(id: "7")
    private let hostile = "<script>'&"
    private let escaped = "&lt;script&gt;&#39;&amp;"

    /// Runs `body` after the volunteer has reported that ada follows 60 accounts.
    private func withNode(_ body: (FolderNode) async throws -> Void) async throws {
        try await withScratchFolder { folder in
            try await FolderNode.run(in: folder) { node in
                try await volunteer.register(at: node)
                _ = try await node.json("PUT", "/v1/services/followings", #"{"maxDepth":0}"#)
                _ = try await node.json(
                    "POST", "/v1/users", #"{"users":[{"screenName":"ada"}],"mark":{"service":"followings"}}"#)
                let granted = try await node.json(
                    "POST", "/v1/leases", token: volunteer.token, #"{"service":"followings","waitSeconds":30}"#)
                let lease = try #require(FolderVolunteer.leases(granted, "leases").first)
                let related = (0..<60).map { #"{"screenName":"friend\#($0)"}"# }.joined(separator: ",")
                _ = try await node.json(
                    "POST", "/v1/leases/\(lease.id)/results", token: volunteer.token,
                    #"{"results":[{"screenName":"ada","note":"\#(hostile)","related":[\#(related)]}]}"#)
                try await body(node)
            }
        }
    }

    /// The users in the tables of a page and of the pages that its links "Next page" lead to, sorted.
    private func users(at path: String, query: String = "", _ node: FolderNode) async throws -> [String] {
        let page = try await node.call("GET", path + query)
        try #require(page.status == 200, "\(page.text)")
        let names = page.text.matches(of: #/<td><a href="/dashboard/users/(\w+)"/#).map { String($0.1) }
        #expect(names.count <= 25)
        guard let next = page.text.firstMatch(of: #/rel="next" href="([^#]+)/#) else { return names.sorted() }
        return try await (names + users(at: path, query: String(next.1).replacing("&amp;", with: "&"), node)).sorted()
    }

    @Test("relations are paged, and links lead to the other end and to the client and back")
    func relations() async throws {
        try await withNode { node in
            let friends = try await users(at: "/dashboard/users/Ada", node)
            #expect(friends == (0..<60).map { "friend\($0)" }.sorted())
            #expect(try await users(at: "/dashboard/users/friend3", node) == ["ada"])
            #expect(try await node.call("GET", "/dashboard/users/ada").text.contains("/dashboard/clients/7"))
            #expect(try await users(at: "/dashboard/clients/7", node) == ["ada"])
        }
    }

    @Test("the search finds the beginning of a name on all pages, and takes a profile's address")
    func search() async throws {
        try await withNode { node in
            try await node.add(40, prefix: "user")
            #expect(
                try await users(at: "/dashboard/users", query: "?q=+%40US", node)
                    == (0..<40).map { "user\($0)" }.sorted())
            #expect(try await users(at: "/dashboard/users", query: "?q=https%3A%2F%2Fx.com%2Fada", node) == ["ada"])
            #expect(try await users(at: "/dashboard/users", query: "?q=", node).count == 41)
        }
    }

    @Test("notes, reasons and search text are escaped, and a client cannot read its own page")
    func strangers() async throws {
        try await withNode { node in
            _ = try await node.json("POST", "/v1/clients/7/quarantine", #"{"reason":"\#(hostile)"}"#)
            for path in ["users/ada", "clients/7", "users?q=%3Cscript%3E%27%26"] {
                let page = try await node.call("GET", "/dashboard/\(path)").text
                #expect(page.contains(escaped) && !page.contains("<script>"), "\(path)")
                #expect(try await node.call("GET", "/dashboard/\(path)", token: volunteer.token).status == 403)
            }
            #expect(try await node.call("GET", "/dashboard/clients/8").status == 404)
        }
    }

    @Test(
        "every page needs a token where the overview does", arguments: ["users", "users/ada", "clients", "clients/7"])
    func access(path: String) async throws {
        try await TestServer.run(protectsPages: true) { server in
            let answer = try await server.send("GET", "/dashboard/\(path)")
            #expect(answer?.status == 401)
        }
    }
}
