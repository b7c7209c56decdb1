import Coordinator
import Routes
import Synchronization
import TestConditions
import Testing

@Suite("A call that is forwarded again after its link broke", .needsRealNodes, .timeLimit(.minutes(1)))
struct RepeatedForwardingTests {
    /// Reports one result. The other node gives these answers to successive attempts.
    private func report(_ answers: [ForwardedAnswer]) async throws -> RawAnswer? {
        let left = Mutable(answers)
        return try await TestServer.run(
            forward: { _, _ in
                let next = left.value.first ?? .notExecuted
                left.set { $0 = Array($0.dropFirst()) }
                return next
            },
            // Other tests run at the same time, and a third attempt may come late.
            forwardingRetryTime: .seconds(60),
            { server in
                server.coordinator.leader.withLock { $0 = .peer }
                let body = Array(#"{"results":[{"screenName":"ann","verdict":"dm"}]}"#.utf8)
                return try await server.send(
                    "POST", "/v1/leases/\(Self.lease)/results", token: StandInCoordinator.clientToken, body: body)
            })
    }

    private static let lease = "AAEAAAAAAAAAAAAAAAAAAAAA"

    private func refusal(_ status: Int) -> ForwardedAnswer {
        let body = #"{"status":\#(status),"outcome":"notApplied"}"#
        return .answered(
            status: status, headers: [], contentType: "application/problem+json", body: Array(body.utf8))
    }

    @Test(
        "a refusal leaves the outcome unknown, because the earlier attempt may have caused it",
        arguments: [401, 404, 409, 410, 503, 504])
    func lostBefore(status: Int) async throws {
        let answer = try #require(try await report([.lost, refusal(status)]))
        #expect(answer.status == 503)
        #expect(answer.text.contains(#""outcome":"unknown""#), "\(answer.text)")
    }

    @Test("the same holds when this node leads by then")
    func lostBeforeLeading() async throws {
        let coordinator = Mutable<StandInCoordinator?>(nil)
        let answer = try await TestServer.run(
            forward: { _, _ in
                coordinator.value?.leader.withLock { $0 = .here }
                return .lost
            },
            { server in
                coordinator.set { $0 = server.coordinator }
                server.coordinator.leader.withLock { $0 = .peer }
                return try await server.send(
                    "DELETE", "/v1/leases/\(Self.lease)", token: StandInCoordinator.clientToken)
            })
        #expect(answer?.status == 503, "the earlier attempt may have ended the lease")
        #expect(answer?.text.contains(#""outcome":"unknown""#) == true)
    }

    @Test("a refusal is final if no other attempt was delivered", arguments: [410, 503, 504])
    func elsewhereBefore(status: Int) async throws {
        let answer = try #require(try await report([.notExecuted, refusal(status)]))
        #expect(answer.status == status)
        #expect(answer.text.contains(#""outcome":"notApplied""#), "\(answer.text)")
    }

    @Test("a successful answer is returned to the caller")
    func answered() async throws {
        let yes = ForwardedAnswer.answered(status: 204, headers: [], contentType: nil, body: [])
        #expect(try await report([.lost, .notExecuted, yes])?.status == 204)
    }
}
