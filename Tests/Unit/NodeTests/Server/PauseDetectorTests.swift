import Coordinator
import Routes
import TestConditions
import Testing

@Suite("After a pause, a node does not apply the calls that waited during it", .needsRealNodes, .timeLimit(.minutes(1)))
struct PauseDetectorTests {
    private let clock = Mutable(ContinuousClock.now)

    private func run(
        forwardedCalls: ForwardedCalls? = nil, _ body: @escaping @Sendable (TestServer) async throws -> Void
    ) async throws {
        try await TestServer.run(
            pauseDetector: PauseDetector { [clock] in clock.value }, forwardedCalls: forwardedCalls, body)
    }

    private static func unregister(_ server: TestServer) async throws -> RawAnswer? {
        try await server.send("DELETE", "/v1/clients/7", token: StandInCoordinator.clientToken)
    }

    @Test(
        "buffered writes are answered as not applied; reads and later calls are served"
    )
    func waiting() async throws {
        try await run { [clock] server in
            #expect(try await Self.unregister(server)?.status == 204)
            clock.set { $0 += .seconds(3) }

            let answer = try #require(try await Self.unregister(server))
            #expect(answer.status == 503)
            #expect(answer.header("Retry-After") == "1")
            #expect(answer.text.contains(#""outcome":"notApplied""#))
            let question = try await server.send("GET", "/v1/leases", token: StandInCoordinator.clientToken)
            #expect(question?.status == 200)

            clock.set { $0 += .seconds(1) }
            #expect(try await Self.unregister(server)?.status == 204)
        }
    }

    @Test("a partly received call is not applied either")
    func halfRead() async throws {
        try await run { [clock] server in
            try await RawConnection.open(port: server.port) { connection in
                let body = Array(#"{"users":["alice"]}"#.utf8)
                let request = TestServer.request(
                    "POST", "/v1/marks", token: StandInCoordinator.operatorToken, headers: ["Expect: 100-continue"],
                    body: body)
                try await connection.send(Array(request.dropLast(body.count)))
                #expect(try await connection.answer(interim: true)?.status == 100)
                // This answer shows that the process is running.
                #expect(try await Self.unregister(server)?.status == 204)
                clock.set { $0 += .seconds(60) }
                try await connection.send(body)
                #expect(try await connection.answer()?.status == 503)
            }
        }
    }

    @Test("a forwarded call is returned to its sender")
    func forwardedCalls() async throws {
        let calls = ForwardedCalls()
        try await run(forwardedCalls: calls) { [clock] server in
            let call = ForwardedCall(
                method: "DELETE", path: "/v1/clients/7",
                headers: [("Authorization", "Bearer \(StandInCoordinator.clientToken)")], peer: "192.0.2.7", body: [])
            let number = try #require(CallNumber.take(from: Array(repeating: 1, count: 8))?.0)
            let answer: @Sendable () async -> ForwardedAnswer = {
                await withCheckedContinuation { continuation in
                    calls.serve(number, from: "n2", call) { continuation.resume(returning: $0) }
                }
            }
            guard case .answered(204, _, _, _) = await answer() else {
                Issue.record("the call was not executed")
                return
            }
            clock.set { $0 += .seconds(3) }
            guard case .notExecuted = await answer() else {
                Issue.record("the call was not returned to its sender")
                return
            }
        }
    }
}
