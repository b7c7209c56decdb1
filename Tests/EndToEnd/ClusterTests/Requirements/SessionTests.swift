import NIOCore
import NIOHTTP1
import TestConditions
import TestSupport
import Testing

@Suite("Signing in to the console", .needsRealNodes)
struct SessionTests {
    private let page = [("accept", "text/html,*/*")]

    private func cookie(for token: String, _ node: TestNode) async throws -> (String, String) {
        let field = try #require(
            await node.api.call(.POST, "/v1/sessions", token: token).headers.first(name: "set-cookie"))
        #expect(["HttpOnly", "Secure", "SameSite=Lax"].allSatisfy(field.contains))
        #expect(!field.contains(token.suffix(20)))
        return ("cookie", "other=1; " + field.prefix { $0 != ";" })
    }

    @Test("a session reads, and changes only from the node's own pages")
    func otherSites() async throws {
        try await TestNode.run { node in
            let cookie = try await cookie(for: node.api.operatorToken, node)
            #expect(try await node.api.call(.GET, "/v1/settings", headers: [cookie]).status == 200)
            let cases: [([(String, String)], Int)] = [
                ([], 401), ([("origin", "https://other.example")], 401), ([("origin", "null")], 401),
                ([("origin", node.api.base), ("sec-fetch-site", "same-site")], 401),
                ([("origin", node.api.base)], 200), ([("sec-fetch-site", "same-origin")], 200),
            ]
            for (fields, status) in cases {
                let answer = try await node.api.call(.POST, "/v1/services/dmcheck/pause", headers: [cookie] + fields)
                #expect(answer.status == status, "\(fields)")
            }
            let forged = (cookie.0, cookie.1.dropLast(4) + "AAAA")
            #expect(
                try await node.api.call(.GET, "/v1/settings", headers: [(forged.0, String(forged.1))]).status == 401)
            #expect(try await node.registered(1).call(.POST, "/v1/sessions").status == 403)
        }
    }

    @Test("a session ends with its token, with signing out, and after a week", arguments: ["revoke", "leave", "wait"])
    func ending(how: String) async throws {
        try await TestNode.run { node in
            let token = try #require(
                await node.api.operate(.POST, "/v1/operators", ["name": "anna"]).json["token"].string)
            let cookie = try await cookie(for: token, node)
            #expect(try await node.api.call(.GET, "/dashboard/datasets", headers: [cookie]).status == 200)
            switch how {
            case "revoke": _ = try await node.api.operate(.DELETE, "/v1/operators/anna")
            case "leave":
                _ = try await node.api.call(.DELETE, "/v1/sessions", headers: [cookie, ("origin", node.api.base)])
            default: node.clock.advance(by: .seconds(7 * 86_400 + 1))
            }
            #expect(try await node.api.call(.GET, "/dashboard/datasets", headers: [cookie]).status == 401)
        }
    }

    @Test("a link works once, and for ten minutes")
    func link() async throws {
        try await TestNode.run { node in
            func path() async throws -> String {
                let link = try #require(await node.api.operate(.POST, "/v1/sign-in-links").json["link"].string)
                return String(link.trimmingPrefix(node.api.base))
            }
            let (first, second) = (try await path(), try await path())
            for method in [HTTPMethod.HEAD, .GET] {
                #expect(try await node.api.call(method, first, headers: page).status == 200)
            }
            #expect(try await node.api.call(.GET, first, headers: page).text.contains("used already"))
            node.clock.advance(by: .seconds(601))
            #expect(try await node.api.call(.GET, second, headers: page).status == 401)
        }
    }

    @Test("fetching a link that was sent signs nobody in and does not spend it, but its button does")
    func linkToSend() async throws {
        try await TestNode.run { node in
            let link = try #require(await node.api.operate(.POST, "/v1/sign-in-links").json["linkToSend"].string)
            let path = String(link.trimmingPrefix(node.api.base))
            for fields in [page, [], page] {
                let fetched = try await node.api.call(.GET, path, headers: fields)
                #expect(fetched.text.contains("method=\"post\" action=\"\(path)\""))
                #expect(fetched.headers.first(name: "set-cookie") == nil)
            }
            // The client follows the redirection, without the cookie.
            #expect(try await node.api.call(.POST, path, headers: page).status == 200)
            for method in [HTTPMethod.POST, .GET] {
                let text = try await node.api.call(method, path, headers: page).text
                #expect(text.contains("used already") && text.contains("ask them for a new link"))
            }
            let session = try await cookie(for: node.api.operatorToken, node)
            #expect(try await node.api.call(.GET, path, headers: page + [session]).status == 200)
        }
    }

    @Test("loopback shows no dataset and no button, and a browser gets a page for every problem")
    func withoutSession() async throws {
        try await TestNode.run { node in
            _ = try await node.registered(1)
            _ = try await node.api.raw(
                .PUT, "/v1/datasets/people?title=%3Cb%3EPrivate", token: node.api.operatorToken,
                body: .init(string: "handle\n@ann\n"))
            for path in ["/", "/dashboard/clients"] {
                let text = try await node.api.call(.GET, path).text
                #expect(!text.contains("Private") && !text.contains("data-call"))
            }
            #expect(try await node.api.operate(.GET, "/").text.contains("&lt;b&gt;Private"))
            for (path, status) in [
                ("/dashboard/datasets/people", 401), ("/volunteer", 404), ("/nothing", 404),
                ("/dashboard/users?service=%21", 400),
            ] {
                let answer = try await node.api.call(.GET, path, headers: page)
                #expect(answer.status == status && answer.text.hasPrefix("<!doctype html>"), "\(path)")
                #expect(try await node.api.call(.GET, path).slug != nil)
            }
        }
    }
}
