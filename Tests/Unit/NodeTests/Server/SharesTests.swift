import HTTPServer
import NIOCore
import NIOPosix
import ShardMessages
import TestConditions
import Testing
import Values

@Suite("No source can take all connections or claim another's address", .needsRealNodes, .timeLimit(.minutes(1)))
struct SharesTests {
    private static func limits(connections: Int) -> HTTPLimits {
        var limits = HTTPLimits()
        limits.connections = connections
        return limits
    }

    @Test("beyond a source's share the connection that has idled longest is closed, and the newcomer is served")
    func idleConnections() async throws {
        // A share of two.
        try await TestServer.run(limits: Self.limits(connections: 8)) { server in
            try await RawConnection.open(port: server.port) { oldest in
                try await oldest.send(TestServer.request("GET", "/healthz"))
                #expect(try await oldest.answer()?.status == 200)
                try await RawConnection.open(port: server.port) { second in
                    try await second.send(TestServer.request("GET", "/healthz"))
                    #expect(try await second.answer()?.status == 200)
                    #expect(try await server.send("GET", "/healthz")?.status == 200)
                    #expect(try await oldest.isClosed())
                    try await second.send(TestServer.request("GET", "/healthz"))
                    #expect(try await second.answer()?.status == 200)
                }
            }
        }
    }

    @Test(
        "a stalled body from a known or unknown caller does not block others",
        arguments: [("PUT", "/v1/clients/9", nil), ("POST", "/v1/leases", StandInCoordinator.clientToken)]
            as [(String, String, String?)])
    func halfSentBodies(method: String, target: String, token: String?) async throws {
        let head = TestServer.request(
            method, target, token: token, headers: ["Expect: 100-continue", "Content-Length: 10"])
        // A share of two.
        try await TestServer.run(limits: Self.limits(connections: 8)) { server in
            try await RawConnection.open(port: server.port) { first in
                try await first.send(head)
                #expect(try await first.answer(interim: true)?.status == 100)
                try await RawConnection.open(port: server.port) { second in
                    try await second.send(head)
                    #expect(try await second.answer(interim: true)?.status == 100)
                    #expect(try await server.send("GET", "/healthz")?.status == 200)
                    #expect(try await first.isClosed())
                }
            }
        }
    }

    @Test("an operator's upload is not cut off by newcomers")
    func busyConnection() async throws {
        try await TestServer.run(limits: Self.limits(connections: 8)) { server in
            try await RawConnection.open(port: server.port) { busy in
                let body = Array(#"{"users":["alice"]}"#.utf8)
                let request = TestServer.request(
                    "POST", "/v1/marks", token: StandInCoordinator.operatorToken, headers: ["Expect: 100-continue"],
                    body: body)
                try await busy.send(Array(request.dropLast(body.count)))
                #expect(try await busy.answer(interim: true)?.status == 100)
                for _ in 0..<4 { #expect(try await server.send("GET", "/healthz")?.status == 200) }
                try await busy.send(body)
                #expect(try await busy.answer()?.status == 200)
            }
        }
    }

    @Test("at the limit no connection is accepted until another one closes")
    func acceptingLimit() async throws {
        let accepted = Mutable<[any Channel]>([])
        let listener = try await ServerBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            // The limit is checked between reads, and by default one read accepts several connections.
            .serverChannelOption(.maxMessagesPerRead, value: 1)
            .serverChannelInitializer { channel in
                channel.eventLoop.makeCompletedFuture {
                    try channel.pipeline.syncOperations.addHandler(AcceptingLimit(connections: 2))
                }
            }
            .childChannelInitializer { channel in
                accepted.set { $0.append(channel) }
                return channel.eventLoop.makeSucceededVoidFuture()
            }
            .bind(host: "127.0.0.1", port: 0).get()
        var channels: [any Channel] = [listener]
        defer { for channel in channels { channel.close(promise: nil) } }
        let address = try #require(listener.localAddress)
        for _ in 0..<4 {
            // The kernel completes these, whether or not they are accepted.
            let client = ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            channels.append(try await client.connect(to: address).get())
        }
        for closed in 0..<3 {
            while accepted.value.count < closed + 2 { try await Task.sleep(for: .milliseconds(10)) }
            // Time to accept one too many. A slow machine can only hide that.
            try await Task.sleep(for: .milliseconds(100))
            #expect(accepted.value.count == closed + 2)
            try await accepted.value[closed].close().get()
        }
    }

    @Test("registrations are counted by the forwarded address only if the proxy is trusted")
    func forwardedFor() async throws {
        let proxies = TrustedProxies(["127.0.0.1"])
        for (proxies, second) in [(try #require(proxies), 201), (TrustedProxies(), 429)] {
            try await TestServer.run(proxies: proxies) { server in
                server.settings.set { $0.registrationsPerMinutePerSource = 1 }
                for (address, expected) in [("192.0.2.7", 201), ("192.0.2.8", second), ("192.0.2.7", 429)] {
                    let status = try await Self.register(server, for: address)
                    #expect(status == expected, "\(address)")
                }
            }
        }
    }

    private static func register(_ server: TestServer, for address: String) async throws -> Int? {
        let body = #"{"screenName":"alice","secret":"\#(StandInCoordinator.clientSecret)"}"#
        return try await server.send(
            "PUT", "/v1/clients/9", headers: ["X-Forwarded-For: \(address)"], body: Array(body.utf8))?.status
    }

    @Test("a TCP proxy names the client in a PROXY header")
    func proxyProtocol() async throws {
        let proxies = try #require(TrustedProxies(["127.0.0.1"]))
        try await TestServer.run(limits: Self.limits(connections: 8), proxies: proxies) { server in
            try await RawConnection.open(port: server.port) { first in
                try await first.send("PROXY TCP4 192.0.2.7 10.0.0.1 51000 443\r\n")
                try await first.send(TestServer.request("GET", "/healthz"))
                #expect(try await first.answer()?.status == 200)
                // The share of one address is two, and all of these come from the proxy's.
                try await RawConnection.open(port: server.port) { second in
                    try await second.send(
                        Array("PROXY TCP4 192.0.2.8 10.0.0.1 1 443\r\n".utf8) + TestServer.request("GET", "/healthz"))
                    #expect(try await second.answer()?.status == 200)
                    #expect(try await server.send("GET", "/healthz")?.status == 200)
                    #expect(try await server.send("GET", "/healthz")?.status == 200)
                }
                try await first.send(TestServer.request("GET", "/healthz"))
                #expect(try await first.answer()?.status == 200)
            }
        }
    }

    @Test("the Cluster page and metrics need a token, except for direct local requests with a local Host")
    func pages() async throws {
        for path in ["/dashboard/cluster", "/metrics"] {
            try await TestServer.run { server in
                for host in ["localhost", "127.0.0.1:7480", "[::1]:7480", "LOCALHOST:1"] {
                    let status = try await Self.status(server.port, path, "Host: \(host)")
                    #expect(status == 200, "\(host)")
                }
                for host in ["rebound.example:7480", "localhost.evil.example", "127.0.0.1.evil.example", "10.0.0.1"] {
                    let status = try await Self.status(server.port, path, "Host: \(host)")
                    #expect(status == 401, "\(host)")
                }
                for field in ["X-Forwarded-For: 127.0.0.1", "Forwarded: for=127.0.0.1", "Via: 1.1 proxy"] {
                    let status = try await Self.status(server.port, path, "Host: localhost\r\n\(field)")
                    #expect(status == 401, "\(field)")
                }
            }
            try await TestServer.run(protectsPages: true) { server in
                let status = try await Self.status(server.port, path, "Host: localhost")
                #expect(status == 401)
                #expect(try await server.send("GET", path, token: StandInCoordinator.operatorToken)?.status == 200)
            }
        }
    }

    private static func status(_ port: Int, _ path: String, _ fields: String) async throws -> Int? {
        try await RawConnection.open(port: port) { connection in
            try await connection.send("GET \(path) HTTP/1.1\r\n\(fields)\r\n\r\n")
            return try await connection.answer()?.status
        }
    }
}
