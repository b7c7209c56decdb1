import CheckClient
import TestConditions
import Testing

@Suite("A client that nobody closes", .needsRealNodes)
struct ClientLifetimeTests {
    @Test("dropping it after an error leaves that error to the caller")
    func dropped() async throws {
        try await StubNode.with([.problem("forbidden", 403)]) { stub in
            let error = await #expect(throws: ClientError.self) {
                try await ClusterClient(nodes: [stub.address]).send(.counts())
            }
            #expect(error?.slug == "forbidden")
        }
    }

    @Test("a stream keeps it alive")
    func stream() async throws {
        try await StubNode.with([.json(200, "line")]) { stub in
            weak var released: ClusterClient?
            func export() async throws -> some AsyncSequence<[UInt8], any Error> {
                let client = try ClusterClient(nodes: [stub.address])
                released = client
                return try await client.export(format: .ndjson)
            }
            var bytes: [UInt8] = []
            for try await piece in try await export() {
                #expect(released != nil)
                bytes += piece
            }
            #expect(bytes == Array("line".utf8))
        }
    }

    @Test("the scoped form can be used from an actor")
    @MainActor
    func scoped() async throws {
        var calls = 0
        try await ClusterClient.with(ClusterClient(nodes: [StubNode.nobody()])) { _ in calls += 1 }
        #expect(calls == 1)
    }

    @Test("a random credential is valid, and new each time")
    func credential() {
        let (first, second) = (Credential.random(), Credential.random())
        #expect(first.id.wholeMatch(of: /[1-9][0-9]{0,18}/) != nil)
        #expect(first.secret.wholeMatch(of: /[A-Za-z0-9_-]{43}/) != nil)
        #expect(first.id != second.id)
        #expect(first.secret != second.secret)
    }
}
