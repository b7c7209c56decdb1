import HTTPServer
import NIOHTTP1
import Testing

@Suite("The fields of a request head")
struct RequestHeadTests {
    private func head(_ fields: (String, String)...) throws -> RequestHead {
        try RequestHead(
            HTTPRequestHead(version: .http1_1, method: .POST, uri: "/", headers: HTTPHeaders([("HOST", "a")] + fields)))
    }

    @Test("a name matches in any case, and blanks after a value are dropped")
    func spelling() throws {
        #expect(try head(("IDEMPOTENCY-key", "k \t")).idempotencyKey == "k")
        #expect(try head(("Idempotency-Keys", "k"), ("Idempotency_Key", "k")).idempotencyKey == nil)
    }

    @Test("neither value of a repeated field counts alone")
    func repeated() throws {
        #expect(try head(("Authorization", "a"), ("authorization", "b")).authorization == "a, b")
    }
}
