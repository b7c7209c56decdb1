import TestConditions
import Testing

@Suite("The headers of every answer", .needsRealNodes, .timeLimit(.minutes(1)))
struct AnswerFieldTests {
    @Test("the answer continues the caller's trace, or starts one if that is missing or invalid")
    func trace() async throws {
        try await TestServer.run { server in
            let given = "00-\(String(repeating: "a", count: 32))-\(String(repeating: "b", count: 16))-01"
            let answer = try #require(try await server.send("GET", "/nothing", headers: ["traceparent: \(given)"]))
            #expect(answer.header("traceparent") == given)
            for headers in [[], ["traceparent: 00-0-0-0"]] {
                let answer = try #require(try await server.send("GET", "/v1/counts", headers: headers))
                #expect(answer.status == 401)
                let trace = try #require(answer.header("traceparent"))
                #expect(trace.wholeMatch(of: /00-[0-9a-f]{32}-[0-9a-f]{16}-00/) != nil)
            }
        }
    }

    @Test(
        "every stale read gives a bound on its age",
        arguments: [
            "/v1/users", "/v1/users/known", "/v1/users/known/events", "/v1/counts", "/v1/clients", "/v1/clients/7",
            "/v1/clients/7/activity", "/v1/services", "/v1/services/dmcheck", "/v1/operators", "/v1/settings",
            "/v1/cluster", "/v1/live-leases",
            "/v1/limits", "/v1/stats", "/v1/export", "/v1/cluster?digest=true", "/v1/users?limit=1",
        ])
    func staleness(path: String) async throws {
        try await TestServer.run { server in
            let token = StandInCoordinator.operatorToken
            let mark = path.contains("?") ? "&" : "?"
            let stale = try #require(try await server.send("GET", "\(path)\(mark)consistency=stale", token: token))
            #expect(stale.status == 200)
            #expect(stale.header("X-Dmcheck-Staleness-Seconds") == "\(StandInCoordinator.staleness)")
            for exact in [path, "\(path)\(mark)consistency=linearizable"] {
                let answer = try #require(try await server.send("GET", exact, token: token))
                #expect(answer.status == 200)
                #expect(answer.header("X-Dmcheck-Staleness-Seconds") == nil)
            }
        }
    }

    @Test("a refusal of a stale read gives no bound")
    func refusedStaleRead() async throws {
        try await TestServer.run { server in
            let token = StandInCoordinator.operatorToken
            let answer = try #require(
                try await server.send("GET", "/v1/users/nobody?consistency=stale", token: token))
            #expect(answer.status == 404)
            #expect(answer.header("X-Dmcheck-Staleness-Seconds") == nil)
        }
    }
}
