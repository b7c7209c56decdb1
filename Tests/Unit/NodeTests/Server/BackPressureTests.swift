import Coordinator
import HTTPServer
import NIOCore
import Routes
import Synchronization
import TestConditions
import Testing

@Suite("A connection goes no faster than its peer", .needsRealNodes, .timeLimit(.minutes(1)))
struct BackPressureTests {
    /// A request with a large answer, and one that the coordinator records.
    private static let pair = TestServer.request("GET", "/openapi.json") + TestServer.request("GET", "/readyz")

    @Test("a peer that reads no answers gets no more of them, and its connection is closed")
    func unreadAnswers() async throws {
        var limits = HTTPLimits()
        limits.unread = .milliseconds(300)
        try await TestServer.run(limits: limits) { server in
            let burst = Array(repeatElement(Self.pair, count: 1000).joined())
            await #expect(throws: (any Error).self) {
                // Far more than the sockets can buffer.
                try await RawConnection.open(port: server.port) { connection in
                    for _ in 0..<1000 { try await connection.send(burst) }
                }
            }
            #expect((1..<500).contains(server.coordinator.requests.count))
        }
    }

    @Test("a streamed answer that is never read stops being produced, and its connection is closed")
    func unreadStream() async throws {
        var limits = HTTPLimits()
        limits.unread = .milliseconds(300)
        let (producing, production) = AsyncStream<Void>.makeStream()
        let endless = Answer.stream("text/plain") { write in
            defer { production.finish() }
            let piece = [UInt8](repeating: 0, count: 64 << 10)
            while true { try await write(piece) }
        }
        try await TestServer.run(limits: limits, answers: ["/healthz": endless]) { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(
                    TestServer.request("GET", "/healthz", headers: ["Dmcheck-End-Mark: 0123456789abcdef"]))
                // Only a failed write ends the producer. Each of these waits fails by the time limit.
                for await _ in producing {}
                // Discards what the sockets have buffered.
                while try await !connection.isClosed() {}
            }
        }
    }

    @Test("a request that waits behind another is dropped if the peer resets the connection")
    func resetDuringAnswer() async throws {
        let (held, release) = AsyncStream<Void>.makeStream()
        let (forwarded, note) = AsyncStream<Void>.makeStream()
        let coordinator = try await TestServer.run(
            forward: { _, _ in
                note.yield()
                for await _ in held {}
                return .answered(status: 204, headers: [], contentType: nil, body: [])
            },
            { server in
                server.coordinator.leader.withLock { $0 = .peer }
                try await RawConnection.open(port: server.port) { connection in
                    defer { release.finish() }
                    try await connection.send(
                        TestServer.request("GET", "/v1/leases", token: StandInCoordinator.clientToken)
                            + TestServer.request("GET", "/readyz"))
                    for await _ in forwarded { break }
                    try await connection.reset()
                    // By the time of this answer the reset has reached the node's socket.
                    _ = try await server.send("GET", "/healthz")
                }
                // A shutdown drops waiting requests too, so the node first gets time to go on.
                #expect(try await server.send("GET", "/readyz")?.status == 200)
                return server.coordinator
            })
        // The server has stopped, so nothing is still on its way to a route.
        var probes = 0
        for request in coordinator.requests {
            if request is ReadinessCall { probes += 1 }
        }
        #expect(probes == 1, "only the one from the other connection")
    }

    @Test("endless blanks in a field are 431, although they count against no field's length")
    func blanks() async throws {
        try await TestServer.run { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send("GET / HTTP/1.1\r\nX:" + String(repeating: " ", count: 100_000))
                #expect(try await connection.answer()?.status == 431)
            }
        }
    }

    @Test("what follows a request for an upgrade is not read into memory while the request waits")
    func afterUpgrade() async throws {
        try await TestServer.run { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(
                    TestServer.request(
                        "POST", "/v1/leases", token: StandInCoordinator.clientToken,
                        headers: ["Connection: upgrade", "Upgrade: x"], body: Array(#"{"waitSeconds":30}"#.utf8)))
                for await _ in server.coordinator.longPolls.stream { break }
                // 64 MiB are more than the sockets can buffer, so the last bytes leave only if the node reads on.
                let sent = await connection.send([UInt8](repeating: 0, count: 64 << 20), within: .seconds(2))
                #expect(!sent)
            }
        }
    }

    @Test("a head that begins while an answer is pending gets its deadline after the answer")
    func headDuringAnswer() async throws {
        var limits = HTTPLimits()
        limits.head = .seconds(2)
        let (held, release) = AsyncStream<Void>.makeStream()
        let (forwarded, note) = AsyncStream<Void>.makeStream()
        try await TestServer.run(
            limits: limits,
            forward: { _, _ in
                note.yield()
                for await _ in held {}
                return .answered(status: 204, headers: [("A", "b\r\nInjected: c")], contentType: nil, body: [])
            },
            { server in
                server.coordinator.leader.withLock { $0 = .peer }
                try await RawConnection.open(port: server.port) { connection in
                    try await connection.send(
                        TestServer.request("GET", "/v1/leases", token: StandInCoordinator.clientToken))
                    for await _ in forwarded { break }
                    try await connection.send("GET /healthz HT")
                    // By the time of this answer the node has very likely read those bytes.
                    _ = try await server.send("GET", "/healthz")
                    release.finish()
                    let answer = try #require(try await connection.answer())
                    #expect(answer.status == 204)
                    #expect(answer.header("Injected") == nil, "a field cannot hold another one")
                    #expect(try await connection.answer()?.status == 408)
                }
            })
    }

    @Test("when the peer reads again, all waiting requests are answered in order")
    func resumes() async throws {
        try await TestServer.run { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(Array(repeatElement(Self.pair, count: 200).joined()))
                connection.finishSending()
                var areLarge: [Bool] = []
                while let answer = try await connection.answer() { areLarge.append(answer.body.count > 10_000) }
                #expect(areLarge == (0..<400).map { $0.isMultiple(of: 2) })
            }
        }
    }

    @Test("a body that is many times the buffer arrives whole, and the next request is answered after it")
    func largeBody() async throws {
        try await TestServer.run { server in
            try await RawConnection.open(port: server.port) { connection in
                let body = Array(#"{"users":["a"]"#.utf8) + repeatElement(UInt8(ascii: " "), count: 4 << 20) + [0x7D]
                try await connection.send(
                    TestServer.request("POST", "/v1/marks", token: StandInCoordinator.operatorToken, body: body)
                        + TestServer.request("GET", "/nothing"))
                #expect(try await connection.answer()?.status == 200)
                #expect(try await connection.answer()?.status == 404)
            }
        }
    }

    @Test("a streamed answer ends with its caller's mark, or else states its length")
    func streams() async throws {
        try await TestServer.run { server in
            try await RawConnection.open(port: server.port) { connection in
                let export = TestServer.request("GET", "/v1/export", token: StandInCoordinator.operatorToken)
                let mark = "0123456789abcdef"
                let marked = TestServer.request(
                    "GET", "/v1/export", token: StandInCoordinator.operatorToken, headers: ["Dmcheck-End-Mark: \(mark)"]
                )
                try await connection.send(marked + export + export.replacing("HTTP/1.1".utf8, with: "HTTP/1.0".utf8))
                let chunked = try #require(try await connection.answer())
                #expect(chunked.header("Transfer-Encoding") == "chunked" && !chunked.closes)
                for closes in [false, true] {
                    let plain = try #require(try await connection.answer())
                    #expect(plain.header("Transfer-Encoding") == nil && plain.closes == closes)
                    #expect(!plain.body.isEmpty && plain.body + mark.utf8 == chunked.body)
                    #expect(plain.header("Content-Length") == String(plain.body.count))
                }
            }
        }
    }

    @Test("I31: a stream that fails is an error and not a short file")
    func failingStream() async throws {
        let failing: Answer = .stream("text/plain") { write in
            try await write(Array("a row\n".utf8))
            throw HTTPProblem.unavailable("A shard is lost.")
        }
        try await TestServer.run(answers: ["/healthz": failing]) { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(TestServer.request("GET", "/healthz"))
                #expect(try await connection.answer()?.status == 503)
            }
        }
    }

    @Test("a peer that reads slowly gets all of a piece that takes longer than the limit")
    func slowPeer() async throws {
        var limits = HTTPLimits()
        limits.unread = .seconds(2)
        let size: Int = 64 << 20
        let large: Answer = .stream("text/plain") { try await $0([UInt8](repeating: 0, count: size)) }
        try await TestServer.run(limits: limits, answers: ["/healthz": large]) { server in
            try await RawConnection.open(port: server.port) { connection in
                try await connection.send(TestServer.request("GET", "/healthz"))
                for _ in 1...6 {
                    try await Task.sleep(for: .milliseconds(500))
                    _ = await connection.discard(4 << 20)
                }
                // The sockets cannot have buffered so much.
                let isOpen: Bool = await connection.discard(size / 2)
                #expect(isOpen)
            }
        }
    }
}
