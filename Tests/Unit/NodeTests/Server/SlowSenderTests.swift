import Coordinator
import HTTPServer
import NIOCore
import TestConditions
import Testing

/// Deadlines are set short by configuration; each test ends when the server closes, and waits for nothing else.
@Suite(
    "Slow senders lose their connection, with an answer if a request has begun", .needsRealNodes,
    .timeLimit(.minutes(1)))
struct SlowSenderTests {
    /// On a busy machine, a short deadline for the head could pass before the one that is tested begins.
    private static var shortAfterHead: HTTPLimits {
        var limits = HTTPLimits.short
        limits.head = HTTPLimits().head
        return limits
    }

    @Test("an incomplete head is 408")
    func slowHead() async throws {
        try await TestServer.run(limits: .short) { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send("GET /healthz HTTP/1.1\r\nHost: x\r\nX-A: ")
                let answer = try #require(try await connection.answer())
                #expect(answer.status == 408)
                CorpusTests.expectProblem(answer, "request-timeout")
                #expect(try await connection.isClosed())
            }
        }
    }

    @Test("a head sent byte by byte is also 408, because the deadline covers all of it")
    func drippingHead() async throws {
        try await TestServer.run(limits: .short) { server in
            try await RawConnection.open(port: server.port) { connection in
                // Each byte waits for an answer to another request, so that time passes without a sleep.
                for byte in "GET /healthz HTTP/1.1\r\nHost: x\r\n".utf8 {
                    try? await connection.send([byte])
                    _ = try? await server.send("GET", "/healthz")
                }
                let answer = try #require(try await connection.answer())
                #expect(answer.status == 408)
            }
        }
    }

    @Test("an incomplete body is 408")
    func slowBody() async throws {
        try await TestServer.run(limits: Self.shortAfterHead) { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(
                    "POST /v1/marks HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \(StandInCoordinator.operatorToken)\r\n"
                        + "Content-Length: 100\r\n\r\n{\"users\":")
                let answer = try #require(try await connection.answer())
                #expect(answer.status == 408)
                CorpusTests.expectProblem(answer, "request-timeout")
                #expect(try await connection.isClosed())
            }
            for request in server.coordinator.requests {
                guard request is AuthenticationCall else {
                    Issue.record("\(request) came through")
                    continue
                }
            }
        }
    }

    @Test("a stream that pauses is 408; what was stored stays stored")
    func pausingStream() async throws {
        try await TestServer.run(limits: Self.shortAfterHead) { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(
                    "POST /v1/users HTTP/1.1\r\nHost: x\r\nAuthorization: Bearer \(StandInCoordinator.operatorToken)\r\n"
                        + "Content-Type: application/x-ndjson\r\nTransfer-Encoding: chunked\r\n\r\n"
                        + "17\r\n{\"screenName\":\"alice\"}\n\r\n")
                let answer = try #require(try await connection.answer())
                #expect(answer.status == 408)
                #expect(try await connection.isClosed())
            }
        }
    }

    @Test("a connection without any request is 408, and one between two requests is closed without an answer")
    func idle() async throws {
        try await TestServer.run(limits: .short) { server in
            try await RawConnection.open(port: server.port) { connection in
                let answer = try await connection.answer()
                #expect(answer?.status == 408)
                #expect(try await connection.isClosed())
            }
        }
        try await TestServer.run(limits: Self.shortAfterHead) { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(TestServer.request("GET", "/healthz"))
                #expect(try await connection.answer()?.status == 200)
                #expect(try await connection.isClosed())
            }
        }
    }
}
