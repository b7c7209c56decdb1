import CheckClient
import TestConditions
import Testing

@Suite("A proxy in front of a node", .needsRealNodes)
struct ProxyTests {
    /// Answers like a node whose stream a proxy has ended properly, with these bytes of it.
    private func export(_ body: @escaping @Sendable (_ mark: String) -> String, repeatsField: Bool = true) async throws
        -> String
    {
        let script = StubScript { _, request in
            let mark = request.headers["dmcheck-end-mark"] ?? ""
            return .json(200, body(mark), headers: repeatsField ? ["Dmcheck-End-Mark": mark] : [:])
        }
        return try await StubNode.with(script) { node in
            try await ClusterClient.with(ClusterClient(nodes: [node.address])) { client in
                String(decoding: try await client.export(format: .csv).reduce([], +), as: UTF8.self)
            }
        }
    }

    @Test("an export without its end is an error, and the end is no part of a whole one")
    func end() async throws {
        #expect(try await export { "a\nb\n" + $0 } == "a\nb\n")
        #expect(try await export { $0 } == "")
        #expect(try await export({ _ in "a\n" }, repeatsField: false) == "a\n")
        await #expect(throws: ClientError.self) { try await export { _ in String(repeating: "a\n", count: 100) } }
        await #expect(throws: ClientError.self) { try await export { "a\n" + $0.dropLast() } }
    }

    @Test("a reader is blamed for a broken export only as far as its pauses allow")
    func slowReader() {
        var reader: SlowReader = SlowReader()
        reader.notePause(.seconds(20))
        #expect(!reader.mayHaveEndedStream)
        reader.notePause(.seconds(20))
        #expect(reader.mayHaveEndedStream && reader.description.contains("or the node stopped"))
        reader.notePause(.seconds(45))
        #expect(reader.description.hasPrefix("because nothing read it for 45 s"))
    }

    @Test("its 413 is explained")
    func tooLarge() async throws {
        try await StubNode.with([.json(413, "<html>413 Request Entity Too Large</html>")]) { node in
            let error = await #expect(throws: ClientError.self) {
                try await ClusterClient.with(ClusterClient(nodes: [node.address])) { try await $0.send(.dataset("a")) }
            }
            #expect(error?.description.contains("client_max_body_size") == true)
        }
    }
}
