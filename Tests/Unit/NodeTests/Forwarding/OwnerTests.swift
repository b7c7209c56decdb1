import Coordinator
import Routes
import ShardMessages
import Synchronization
import TestConditions
import Testing

@Suite("Finding a call's owner from its head", .needsRealNodes, .timeLimit(.minutes(1)))
struct OwnerTests {
    private static let lease = "/v1/leases/AAEAAAAAAAAAAAAAAAAAAAAA"
    private static let token = StandInCoordinator.clientToken
    /// The other node answers with a status that no route has.
    private static let remote = 299
    private let sent = Mutable<[(call: ForwardedCall, timeout: RouteTimeout)]>([])

    /// Runs a server whose shard another node leads.
    private func run(
        losesFirst: Bool = false, incoming: ForwardedCalls? = nil,
        _ body: @escaping @Sendable (TestServer) async throws -> Void
    ) async throws {
        try await TestServer.run(
            forwardedCalls: incoming,
            forward: { call, timeout in
                sent.set { $0.append((call, timeout)) }
                if losesFirst, sent.value.count == 1 { return .lost }
                return .answered(status: Self.remote, headers: [], contentType: "text/plain", body: [])
            },
            { server in
                server.coordinator.leader.withLock { $0 = .peer }
                try await body(server)
            })
    }

    @Test("a body is forwarded without being decoded, and only for a known caller")
    func undecoded() async throws {
        try await run { server throws in
            let (path, body) = (Self.lease + "/results", Array("not JSON".utf8))
            #expect(try await server.send("POST", path, token: Self.token + "x", body: body)?.status == 401)
            #expect(try await server.send("POST", path, token: Self.token, body: body)?.status == Self.remote)
            #expect(sent.value.map(\.call.body) == [body])
        }
    }

    @Test(
        "stale reads, malformed ids and unknown shards stay here, but a snapshot is always at its leader",
        arguments: [
            (lease, true), (lease + "?consistency=stale", false), ("/v1/leases/nonsense", false), ("/v1/leases", true),
            ("/v1/clients/7", true), ("/v1/services", false), ("/v1/backup/shards/1/a?consistency=stale", true),
            ("/v1/backup/shards/2/a", false),
        ])
    func owners(path: String, isForwarded: Bool) async throws {
        try await run { server in
            let answer = try #require(try await server.send("GET", path, token: Self.token))
            #expect((answer.status == Self.remote) == isForwarded)
        }
    }

    @Test("a lost lease request is repeated only with an idempotency key", arguments: [false, true])
    func lostLeaseRequest(hasKey: Bool) async throws {
        try await run(losesFirst: true) { server in
            let answer = try await server.send(
                "POST", "/v1/leases", token: Self.token, headers: hasKey ? ["Idempotency-Key: k"] : [],
                body: Array("{}".utf8))
            #expect(answer?.status == (hasKey ? Self.remote : 503))
            #expect(answer?.text.contains(#""outcome":"unknown""#) == !hasKey)
            #expect(sent.value.map(\.timeout) == (hasKey ? [.longPoll, .longPoll] : [.longPoll]))
        }
    }

    @Test("without a leader a call waits for one election")
    func election() async throws {
        try await run { server in
            server.coordinator.leader.withLock { $0 = .unknown }
            let refused = try await server.send("DELETE", Self.lease, token: Self.token)
            #expect(refused?.text.contains(#""outcome":"notApplied""#) == true)
            server.coordinator.elected.withLock { $0 = .peer }
            #expect(try await server.send("DELETE", Self.lease, token: Self.token)?.status == Self.remote)
        }
    }

    @Test("a call is not forwarded twice")
    func oneHop() async throws {
        let calls = ForwardedCalls()
        try await run(incoming: calls) { server in
            let call = ForwardedCall(
                method: "DELETE", path: Self.lease, headers: [("Authorization", "Bearer \(Self.token)")],
                peer: "192.0.2.7", body: [])
            let number = try #require(CallNumber.take(from: Array(repeating: 1, count: 8))?.0)
            let isTurnedAway: Bool = await withCheckedContinuation { continuation in
                calls.serve(number, from: "n3", call) {
                    if case .notExecuted = $0 {
                        continuation.resume(returning: true)
                    } else {
                        continuation.resume(returning: false)
                    }
                }
            }
            #expect(isTurnedAway && sent.value.isEmpty && server.coordinator.requests.isEmpty)
        }
    }

    @Test(
        "without a leader a malformed body is still refused as malformed",
        arguments: [("{x", 400), ("{}", 422), (#"{"results":[]}"#, 503)])
    func malformedWithoutLeader(body: String, status: Int) async throws {
        try await run { server in
            server.coordinator.leader.withLock { $0 = .unknown }
            let answer = try await server.send(
                "POST", Self.lease + "/results", token: Self.token, body: Array(body.utf8))
            #expect(answer?.status == status)
            let faults = server.coordinator.requests.count { ($0 as? AuthenticationCall)?.fault == .malformed }
            #expect(faults == (status == 503 ? 0 : 1))
        }
    }
}
