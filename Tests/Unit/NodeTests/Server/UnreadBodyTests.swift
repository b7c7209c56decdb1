import Coordinator
import HTTPServer
import Routes
import ShardMessages
import TestConditions
import Testing
import Values

@Suite(
    "A body is read only for callers that the node knows, and while there is room for it", .needsRealNodes,
    .timeLimit(.minutes(1)))
struct UnreadBodyTests {
    private static let stranger = "op-root.\(String(repeating: "x", count: 43))"
    /// Larger than the body size that a source may always send.
    private static let large = 100_000

    /// Names of users in a body of `length` bytes.
    private static func marks(_ length: Int) -> [UInt8] {
        let text = Array(#"{"users":["a"]"#.utf8)
        return text + Array(repeating: UInt8(ascii: " "), count: length - text.count - 1) + [UInt8(ascii: "}")]
    }

    private static func announced(_ length: Int, token: String, more: String = "") -> String {
        head("/v1/marks", token: token, "Content-Length: \(length)\r\n\(more)")
    }

    private static func head(_ target: String, token: String, _ fields: String) -> String {
        "POST \(target) HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \(token)\r\n\(fields)\r\n"
    }

    @Test(
        "a stranger is refused before it has sent the body, whatever its length, and the connection ends",
        arguments: [
            "Content-Length: 1\r\n", "Content-Length: 1000\r\n", "Content-Length: \(large)\r\n",
            "Content-Length: 1000\r\nExpect: 100-continue\r\n", "Transfer-Encoding: chunked\r\n",
            "Transfer-Encoding: chunked\r\nContent-Type: application/x-ndjson\r\n",
        ])
    func refusedFromTheHead(fields: String) async throws {
        try await TestServer.run { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(Self.head("/v1/users", token: Self.stranger, fields))
                let answer = try #require(try await connection.answer(interim: true))
                #expect(answer.status == 401)
                #expect(answer.closes)
            }
        }
    }

    @Test(
        "a call that takes no body does not wait for one",
        arguments: [
            "/healthz", "/readyz", "/startupz", "/authority", "/openapi.json", "/metrics", "/dashboard/cluster",
        ])
    func bodyOfGet(target: String) async throws {
        try await TestServer.run { server in
            for fields in ["Content-Length: 1", "Content-Length: 65536", "Transfer-Encoding: chunked"] {
                try await RawConnection.open(port: server.port) { connection in
                    try await connection.send(TestServer.request("GET", target, headers: [fields]))
                    let answer = try #require(try await connection.answer())
                    #expect(answer.status == (target == "/authority" ? 503 : 200))
                    #expect(answer.closes)
                }
            }
        }
    }

    @Test("a stranger that sends a large body anyway can still read the answer")
    func answerIsNotLost() async throws {
        try await TestServer.run { server in
            let answer = try await server.send(
                "POST", "/v1/users", token: Self.stranger, body: Self.marks(HTTPLimits.usersBody / 2))
            #expect(answer?.status == 401)
        }
    }

    @Test("the connection stays open if the body arrived with its head")
    func wholeBodyIsDropped() async throws {
        try await TestServer.run { server in
            try await RawConnection.open(port: server.port) { connection in
                for _ in 0..<3 {
                    try await connection.send(
                        TestServer.request("POST", "/v1/marks", token: Self.stranger, body: Self.marks(1000)))
                    #expect(try await connection.answer()?.status == 401)
                }
                try await connection.send(TestServer.request("GET", "/healthz"))
                #expect(try await connection.answer()?.status == 200)
            }
        }
    }

    @Test("a recently authenticated client is checked again only for another kind of call")
    func confirmedOnce() async throws {
        try await TestServer.run { server in
            let token = StandInCoordinator.clientToken
            for _ in 0..<3 {
                let answer = try await server.send("POST", "/v1/leases", token: token, body: Array("{}".utf8))
                #expect(answer?.status == 200)
            }
            var questions = 0
            for request in server.coordinator.requests {
                if request is AuthenticationCall { questions += 1 }
            }
            #expect(questions == 1)
            let answer = try await server.send("POST", "/v1/marks", token: token, body: Self.marks(1000))
            #expect(answer?.status == 403)
        }
    }

    @Test("made-up tokens do not block a client from the same address that the node has not seen yet")
    func strangersHarmNobody() async throws {
        try await TestServer.run { server in
            try await RawConnection.open(port: server.port) { connection in
                for _ in 0..<RateLimits.unverifiedTokensPerSecond + 2 {
                    try await connection.send(TestServer.request("GET", "/v1/settings", token: Self.stranger))
                    _ = try await connection.answer()
                }
            }
            let answer = try await server.send("GET", "/v1/leases", token: StandInCoordinator.clientToken)
            #expect(answer?.status == 200)
        }
    }

    @Test("the rate limit for made-up tokens does not affect operators or newly registered clients")
    func strangersAreLimited() async throws {
        try await TestServer.run { server in
            try await RawConnection.open(port: server.port) { connection in
                var last: RawAnswer?
                // The first request of a connection is not limited.
                for _ in 0..<RateLimits.unverifiedTokensPerSecond + 2 {
                    try await connection.send(TestServer.request("GET", "/v1/settings", token: Self.stranger))
                    last = try await connection.answer()
                }
                #expect(last?.status == 429)
                #expect(last?.header("Retry-After") == "1")
                try await connection.send(
                    TestServer.request("GET", "/v1/settings", token: StandInCoordinator.operatorToken))
                #expect(try await connection.answer()?.status == 200)

                // An unknown client is checked again after it registers.
                let body = #"{"screenName":"ann","secret":"\#(StandInCoordinator.clientSecret)"}"#
                try await connection.send(TestServer.request("PUT", "/v1/clients/7", body: Array(body.utf8)))
                #expect(try await connection.answer()?.status == 201)
                try await connection.send(
                    TestServer.request("GET", "/v1/leases", token: StandInCoordinator.clientToken))
                #expect(try await connection.answer()?.status == 200)
            }
        }
    }

    @Test("beyond the budget for bodies a request is refused unread with Retry-After; small ones are accepted")
    func noRoom() async throws {
        var limits = HTTPLimits()
        limits.bodyMemory = Self.large
        limits.bodyMemoryPerSource = limits.bodyMemory
        try await TestServer.run(limits: limits) { server in
            let token = StandInCoordinator.operatorToken
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(Self.announced(Self.large, token: token, more: "Expect: 100-continue\r\n"))
                #expect(try await connection.answer(interim: true)?.status == 100)

                let refused = try #require(
                    try await server.send("POST", "/v1/marks", token: token, body: Self.marks(Self.large)))
                #expect(refused.status == 503)
                #expect(refused.header("Retry-After") == "1")
                #expect(refused.text.contains(#""outcome":"notApplied""#))
                let chunk =
                    String(Self.large, radix: 16) + "\r\n" + String(decoding: Self.marks(Self.large), as: UTF8.self)
                let chunked = TestServer.request(
                    "POST", "/v1/marks", token: token, headers: ["Transfer-Encoding: chunked"])
                let alsoRefused = try await RawConnection.open(port: server.port) { other in
                    try await other.send(chunked + Array("\(chunk)\r\n0\r\n\r\n".utf8))
                    return try await other.answer()
                }
                #expect(alsoRefused?.status == 503)
                let small = try await server.send(
                    "POST", "/v1/marks", token: token, body: Self.marks(HTTPLimits.uncountedBody))
                #expect(small?.status == 200)

                try await connection.send(Self.marks(Self.large))
                #expect(try await connection.answer()?.status == 200)
            }
            let later = try await server.send("POST", "/v1/marks", token: token, body: Self.marks(Self.large))
            #expect(later?.status == 200, "the budget was released")
        }
    }

    @Test("an announced body uses no budget until it arrives")
    func announcedByClient() async throws {
        var limits = HTTPLimits()
        limits.bodyMemory = Self.large
        limits.bodyMemoryPerSource = limits.bodyMemory
        try await TestServer.run(limits: limits) { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(
                    TestServer.request(
                        "POST", "/v1/leases/x/results", token: StandInCoordinator.clientToken,
                        headers: ["Content-Length: \(Self.large)", "Expect: 100-continue"]))
                #expect(try await connection.answer(interim: true)?.status == 100)
                let answer = try await server.send(
                    "POST", "/v1/marks", token: StandInCoordinator.operatorToken, body: Self.marks(Self.large))
                #expect(answer?.status == 200)
            }
        }
    }

    @Test("a source is limited to its share; one that uses almost nothing is served even by a full node")
    func shares() throws {
        let budget = BodyBudget(total: 300_000, share: 200_000)
        let sources = try (1...4).map { try #require(Source("192.0.2.\($0)")) }
        #expect(budget.take(200_000, for: sources[0]))
        #expect(!budget.take(1, for: sources[0]))
        #expect(budget.take(100_000, for: sources[1]))
        #expect(!budget.take(HTTPLimits.smallBody + 1, for: sources[2]))
        #expect(budget.take(HTTPLimits.smallBody, for: sources[2]))
        #expect(!budget.take(1, for: sources[2]))
        budget.giveBack(200_000, of: sources[0])
        #expect(budget.take(100_000, for: sources[3]))
        for (source, bytes) in zip(sources[1...], [100_000, HTTPLimits.smallBody, 100_000]) {
            budget.giveBack(bytes, of: source)
        }
        #expect(budget.count == 0)
    }

    @Test(
        "forwarded calls beyond the node's byte budget are returned as not applied"
    )
    func forwardedBodies() async throws {
        let calls = ForwardedCalls()
        calls.connect(NeverAnswering())
        let call = ForwardedCall(
            method: "POST", path: "/v1/users", headers: [], peer: "192.0.2.1",
            body: Array(repeating: 0, count: HTTPLimits.usersBody))
        let refused = Mutable(0)
        for number in 0..<UInt8(20) {
            let bytes = Array(repeating: UInt8(0), count: 7) + [number]
            let id = try #require(CallNumber.take(from: bytes)?.0)
            calls.serve(id, from: "n2", call) { answer in
                if case .notExecuted = answer { refused.set { $0 += 1 } }
            }
        }
        #expect(refused.value == 20 - ForwardedCalls.byteLimit / HTTPLimits.usersBody)
        // Their sender is gone, which frees the budget.
        calls.lose(at: "n2")
        let id = try #require(CallNumber.take(from: Array(repeating: 1, count: 8))?.0)
        calls.serve(id, from: "n3", call) { answer in
            if case .notExecuted = answer { Issue.record("it is refused although there is room") }
        }
        calls.lose(at: "n3")
    }

    /// Keeps every call open until it is cancelled.
    private struct NeverAnswering: ForwardedCallResponding {
        func answer(_ call: ForwardedCall) async -> ForwardedAnswer {
            let (ended, _) = AsyncStream.makeStream(of: Void.self)
            for await _ in ended {}
            return .lost
        }
    }
}
